// The test of catching up with a real browser: messages with unique words are copied and withdrawn, and an observer looks
// for the words in every view and in all of the storage. `--seed` selects what happens, and `--patience SECONDS` limits
// the wait for each check. With `--from PROGRAM`, the first round uses that release, whose storage the others inherit.
// ALPHORN_BIN and E2E_BUILD select the server and the client, as in other browser tests.
import { rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { Browser, program, until } from "../harness.mjs";
import { bundle } from "../simulation/bundle.mjs";
import { generator } from "../simulation/plan.mjs";
import { Colleagues } from "./colleagues.mjs";
import { Front } from "./front.mjs";
import { ABSENCES, Shift } from "./shift.mjs";
import { singleServer } from "./site.mjs";

const { values: options } = parseArgs({
    options: {
        seed: { type: "string", default: "1" },
        patience: { type: "string", default: "90" },
        from: { type: "string" },
    },
});
const seed = Number(options.seed);
const present = { ALPHORN_BIN: program(), E2E_BUILD: process.env.E2E_BUILD ?? "" };

/** Each absence happens once. One room expires without the server, and another one in a different round. */
function plan(ward) {
    const rounds = ABSENCES.map((_, index) => ({
        absence: ABSENCES[(index + seed) % ABSENCES.length],
        isInspected: !options.from || index > 0,
    }));
    const withoutServer = rounds.find(({ absence }) => absence === "starts without the server");
    const [, ...expiring] = ward.rooms;

    withoutServer.expiring = ward.pick(expiring);
    ward.pick(rounds.slice(1).filter((round) => round !== withoutServer)).expiring = expiring.find(
        (room) => room !== withoutServer.expiring,
    );
    ward.pick(rounds).erases = true;
    ward.pick(rounds.slice(1, 3)).departure = "sign-out";
    rounds.findLast(({ departure }) => !departure).departure = "closing";

    return rounds;
}

/** Replaces the release by the present server and client. The service worker serves the earlier one until it has updated. */
async function upgrade({ ward, screen, front }) {
    const { server } = ward.site;
    await screen.close();
    await server.kill("SIGTERM");

    Object.assign(process.env, present);
    await server.up();
    if (present.E2E_BUILD) await server.serveBuild();
    await ward.command("upgrade", "finalise", "--yes", "--force");

    const [entry] = /\/assets\/[^"]+\.js/.exec(await (await fetch(front.url)).text());
    await until("the page runs the present client", async () => {
        await screen.open();
        if ((await screen.page.content()).includes(entry)) return true;

        await screen.page.evaluate(async () => (await navigator.serviceWorker.ready).update().then(() => {}));
        await screen.close();
    });
    await screen.catchUp();
}

async function play(shift) {
    const { ward, inspector } = shift;
    const rounds = plan(ward);

    for (const [index, round] of rounds.entries()) {
        await shift.write();
        if (round.departure) await shift.deleteAndLeave(round.departure === "sign-out");

        if (round.isInspected) await shift.inspect();
        else await inspector.explorer.tour(() => {});
        if (index === 0) await inspector.checkSightOfStorage();

        await shift.beAbsent(round);
        if (!round.isInspected) await upgrade(shift);
        await shift.inspectAtOnce(`after she ${round.absence}`);

        const figures = `${ward.words.withdrawn.length} words and traces withdrawn, ${inspector.explorer.presses} presses`;
        console.log(`round ${index + 1} (she ${round.absence}): ${figures}, ${inspector.checks} checks`);
    }

    await shift.inspect({ isComplete: true });
    inspector.checkAddresses();
}

if (options.from) Object.assign(process.env, { ALPHORN_BIN: options.from, E2E_BUILD: "" });

const client = await bundle(fileURLToPath(new URL("../../", import.meta.url)));
const site = await singleServer();
const browser = await Browser.start({ shell: true });
let shift;
let hasPassed = false;
try {
    const ward = new Colleagues(site, client.url, generator(seed));
    await ward.open();
    shift = await Shift.begin(ward, browser, await Front.start(site.server), 1000 * Number(options.patience));
    await play(shift);

    for (const fault of browser.faults) console.log(`broken: ${fault}`);
    hasPassed = shift.inspector.faults.length + browser.faults.length === 0;
} catch (error) {
    console.error(error);
    await shift?.screen.page
        .screenshot({ path: fileURLToPath(new URL("../../test-results/withdrawn.png", import.meta.url)) })
        .catch(() => {});
} finally {
    await browser.stop();
    await site.stop();
    rmSync(client.folder, { recursive: true });
}
console.log(`withdrawn words: ${Number(hasPassed)} passed, ${Number(!hasPassed)} failed`);
process.exit(hasPassed ? 0 : 1);
