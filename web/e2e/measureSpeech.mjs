// `node e2e/measureSpeech.mjs [--people 2000] [--seconds 30]`: measures the gaps in a call, first on an idle server, and
// then while it alerts everybody. Each recipient waits in a sync request. The browsers share the server's machine.
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { CHEAP_PASSWORDS, gather } from "./crowd.mjs";
import { Browser, Server } from "./harness.mjs";
import { connectionStatistics, longestSilences, recordPitches } from "./media.mjs";
import { ANNA, groupCall, hearEachOther, join } from "./tests/calls.mjs";

const { values } = parseArgs({
    options: { people: { type: "string", default: "2000" }, seconds: { type: "string", default: "30" } },
});
const OBSERVED_MS = 1_000 * Number(values.seconds);
const SETTLING_MS = 10_000;
const SAMPLES_PER_MS = 48;
const TITLE = "Fire in the east wing";

async function voiceStatistics(page) {
    const all = await connectionStatistics(page);
    return all.find(({ type, kind, packetsReceived }) => type === "inbound-rtp" && kind === "audio" && packetsReceived);
}

/**
 * The browser conceals late and lost packets with invented sound, which is the exact figure. The page samples silence
 * every 40 ms, so that figure also contains the time in which it is busy.
 */
async function observe(page, work) {
    const since = Date.now();
    const before = await voiceStatistics(page);
    await Promise.all([work?.(), sleep(OBSERVED_MS)]);

    const after = await voiceStatistics(page);
    const growth = (name) => (after?.id === before.id ? after[name] - before[name] : Number.NaN);
    return {
        seconds: Math.round((Date.now() - since) / 1_000),
        "longest silence, ms": (await longestSilences(page, since))[ANNA.hz],
        "concealed, ms": Math.round(growth("concealedSamples") / SAMPLES_PER_MS),
        concealments: growth("concealmentEvents"),
        "packets lost": growth("packetsLost"),
    };
}

async function awaitAlert(member, hall) {
    const filter = JSON.stringify({ room: { not_rooms: [hall] }, presence: { types: [] } });

    for (let since = ""; ;) {
        const response = await member
            .ask("GET", `/sync?timeout=30000&set_presence=offline&filter=${filter}${since}`)
            .catch((error) => {
                if (!/: (429|503) /.test(error.message)) throw error;
                return sleep(1_000);
            });
        if (!response) continue;
        if (JSON.stringify(response).includes(TITLE)) return;
        since = `&since=${response.next_batch}`;
    }
}

async function measure(server, browser) {
    const root = await server.person("root", { admin: true });
    const admin = await server.admin(root);
    await admin("PUT", `/../../v1/alerts/roles/${root.id}`, { sender: "critical" });

    const { room_id: hall } = await (await server.as(root))("POST", "/createRoom", { preset: "public_chat" });
    const crowd = await gather(server, hall, Number(values.people));
    const delivered = Promise.all(crowd.map((member) => awaitAlert(member, hall)));

    const { a, b } = await groupCall({ server, browser });
    await join(b);
    await hearEachOther(a, b, "before the alert");
    await recordPitches(b, [ANNA.hz]);
    await sleep(SETTLING_MS);

    const alertEverybody = async () => {
        const start = Date.now();
        const steps = [{ audience: [{ kind: "everybody" }], wait_seconds: 600 }];
        const plan = { severity: "critical", title: TITLE, answers: ["Coming"], lifetime_seconds: 3_600, steps };

        await admin("POST", "/../../v1/alerts", { transaction_id: "fire", plan });
        await delivered;
        console.log(`${crowd.length} people had the alert after ${Date.now() - start} ms`);
    };

    console.table({ idle: await observe(b), alert: await observe(b, alertEverybody) });
}

const server = await Server.start(CHEAP_PASSWORDS);
const browser = await Browser.start({ shell: true, serviceWorker: false });
try {
    await measure(server, browser);
} finally {
    await browser.stop();
    await server.stop();
}
