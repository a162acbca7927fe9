// The states of a call, judged by what the speakers play. Each person's microphone has a pitch of its own.
import assert from "node:assert/strict";
import { openMicrophones, plays, playsWithout, plug, withAudioDevices } from "../audioDevices.mjs";
import { allowOnly, wayOf } from "../firewall.mjs";
import { signIn, until } from "../harness.mjs";
import { startHttpProxy } from "../httpProxy.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { hears } from "../media.mjs";
import { accessible } from "./accessibility.mjs";
import { press, withCalls, withTls } from "./calls.mjs";
import { alertTo } from "./sound.mjs";
import { letTimePass } from "../signs.mjs";

const VOICE = { Anna: 1_100, Beat: 1_300, Cleo: 1_550, headset: 2_000 };
/** One pitch of each tone. */
const TONE = {
    ring: 698,
    ringback: 425,
    callWaiting: 425,
    busy: 620,
    held: 659,
    reconnecting: 300,
    waitingForPeer: 380,
    ended: 330,
    failed: 1_400,
    siren: 945,
};
const LIFT_MS = 60_000;

const says = (page, text) => page.waitForSelector(`:is([role=status], [role=alert]):has-text("${text}")`);
const onCard = (page, label) => page.locator(".call-card").getByRole("button", { name: label, exact: true }).click();

async function arrive({ server, browser }, name, { headsetHz, shared, ...options } = {}) {
    const person = await server.person(name.toLowerCase(), { shown: name });
    const devices = withAudioDevices({ hz: VOICE[name], headsetHz });
    const page = await browser.visit(server, { width: 1366, height: 768, ...devices, ...options });

    if (shared) await page.check('input[name="shared"]');
    await signIn(page, person);

    return Object.assign(page, { person });
}

/** Starts a chat to which Beat is only invited, and calls him. */
async function callBeat({ server }, page) {
    const beat = `@beat:${server.name}`;
    const ask = await server.as(page.person);
    const { room_id: room } = await ask("POST", "/createRoom", {
        preset: "trusted_private_chat",
        is_direct: true,
        invite: [beat],
        initial_state: [{ type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } }],
    });
    await ask("PUT", `/user/${page.person.id}/account_data/m.direct`, { [beat]: [room] });

    await page.click('.rrow:has-text("Beat")');
    // Until the page knows that the chat is direct, it would start the call of a group.
    await page.waitForSelector('.tl-note:has-text("accepted your message request")');
    await page.click('button[aria-label="Call"]');
}

function talk(a, b, when) {
    const tones = Object.values(TONE);

    return Promise.all([
        playsWithout(a, `Anna hears only Beat ${when}`, VOICE.Beat, VOICE.Anna, VOICE.Cleo, ...tones),
        playsWithout(b, `Beat hears only Anna ${when}`, VOICE.Anna, VOICE.Beat, VOICE.Cleo, ...tones),
    ]);
}

/** Anna's network has no UDP, and its proxy reaches only the web client and the HTTPS port. */
async function behindProxy(world) {
    const { server } = world;
    const webPort = Number(new URL(server.url).port);
    const httpsPort = Number(new URL(server.extra.at(-1)).port);
    const proxy = await startHttpProxy(webPort, [webPort, httpsPort]);
    server.guests.push(proxy);

    const [a, b] = await Promise.all([arrive(world, "Anna", { proxy: { server: proxy.url } }), arrive(world, "Beat")]);
    await allowOnly(a, "turn-tls");

    return { a, b, proxy, webPort, httpsPort };
}

/** Runs in the page. A browser without a screen grants no wake lock. */
function countWakeLocks() {
    globalThis.wakeLocks = 0;
    navigator.wakeLock.request = async () => {
        globalThis.wakeLocks++;
        return { release: async () => globalThis.wakeLocks-- };
    };
}

/** Runs in the page: the server accepts WebSockets, but says nothing while `isServerBusy` is set. */
function delayGreeting() {
    globalThis.isServerBusy = true;
    globalThis.WebSocket = class extends WebSocket {
        constructor(...given) {
            super(...given);
            if (globalThis.isServerBusy) this.addEventListener("message", (event) => event.stopImmediatePropagation());
        }
    };
}

export const tests = {
    "a second call knocks, and the first one is held without hearing it": withCalls(async (world) => {
        const [a, b, c] = await Promise.all(["Anna", "Beat", "Cleo"].map((name) => arrive(world, name)));
        await callBeat(world, a);
        await Promise.all([plays(a, "the ringback", TONE.ringback), plays(b, "the ringing", TONE.ring)]);
        await onCard(b, "Answer");
        await talk(a, b, "at first");

        await callBeat(world, c);
        await Promise.all([
            says(c, "Beat is in another call"),
            plays(c, "the busy tone", TONE.busy),
            plays(b, "the knock", TONE.callWaiting),
        ]);
        await lookAtBothWidths(b, "call-waiting");

        await onCard(b, "Hold and answer");
        await plays(c, "Cleo hears Beat", VOICE.Beat);
        await Promise.all([
            says(a, "Beat has put you on hold"),
            playsWithout(a, "Anna hears only the hold tone", TONE.held, VOICE.Beat, VOICE.Cleo),
            playsWithout(b, "Beat hears only Cleo", VOICE.Cleo, VOICE.Anna),
        ]);
        await lookAtBothWidths(b, "call-held");

        await onCard(b, "Swap");
        await Promise.all([talk(a, b, "after the swap"), playsWithout(c, "Cleo is held", TONE.held, VOICE.Beat)]);

        await press(a, "Leave");
        await until("no microphone is open", async () => (await openMicrophones(b)) === 0);
        await onCard(b, "Resume");
        await Promise.all([plays(c, "Cleo hears Beat again", VOICE.Beat), plays(b, "and he her", VOICE.Cleo)]);
    }),

    "a reload asks first, and one click rejoins": withCalls(async (world) => {
        const [a, b] = await Promise.all([arrive(world, "Anna"), arrive(world, "Beat")]);
        await a.evaluate(countWakeLocks);
        await callBeat(world, a);
        await onCard(b, "Answer");
        await talk(a, b, "at first");
        assert.equal(await a.evaluate(() => globalThis.wakeLocks), 1);

        const questions = [];
        b.on("dialog", (dialog) => questions.push(dialog.type()) && dialog.accept());
        await b.reload();
        assert.deepEqual(questions, ["beforeunload"]);
        await says(a, "Beat has lost the connection");
        await b.getByRole("button", { name: "Rejoin" }).waitFor();
        assert.equal(await openMicrophones(b), 0);
        await lookAtBothWidths(b, "call-rejoin");

        await onCard(b, "Rejoin");
        await talk(a, b, "after the reload");

        await b.reload();
        await Promise.all([says(a, "The call has ended"), onCard(b, "Leave")]);
        assert.equal(await a.evaluate(() => globalThis.wakeLocks), 0);
    }),

    "a call outlasts a refused microphone, an unplugged headset and an alert": withCalls(async (world) => {
        const [a, b] = await Promise.all([arrive(world, "Anna", { headsetHz: VOICE.headset }), arrive(world, "Beat")]);
        const usesHeadset = (when) =>
            Promise.all([
                plays(b, `the headset's microphone ${when}`, VOICE.headset),
                plays(a, `the headset's speaker ${when}`, VOICE.Beat, "headset"),
            ]);

        await a.evaluate(() => (globalThis.refusesMicrophone = true));
        await callBeat(world, a);
        await plays(a, "the ringback in the headset", TONE.ringback, "headset");
        await onCard(b, "Answer");
        await says(a, "Your browser is blocking the microphone");
        await plays(a, "Anna can listen", VOICE.Beat, "headset");
        await a.evaluate(() => (globalThis.refusesMicrophone = false));
        await press(a, "Muted");
        await usesHeadset("at first");

        await plug(a, "builtin");
        await Promise.all([plays(b, "the built-in microphone", VOICE.Anna), plays(a, "and speaker", VOICE.Beat)]);
        await plug(a, "builtin", "headset");
        await usesHeadset("in place of the built-in one");

        await plug(a);
        await says(a, "No microphone found");
        await plug(a, "headset");
        await usesHeadset("as the only one");

        await alertTo(world.server, await world.server.person("root", { admin: true }), a.person);
        await plays(a, "the siren in the room", TONE.siren);
        await plays(a, "the siren in the headset", TONE.siren, "headset");
        await usesHeadset("during the alert");
        await a.getByRole("alertdialog").getByRole("button", { name: "Coming" }).click();
        await playsWithout(a, "the call after the alert", VOICE.Beat, TONE.siren);
    }),

    "a locked computer rings and shows its call, which ends with the session": withCalls(async (world) => {
        const [a, b] = await Promise.all([arrive(world, "Anna"), arrive(world, "Beat", { shared: true })]);
        const lock = () =>
            until("the screen is locked", async () => {
                await b.evaluate(() => sessionStorage.setItem("alphorn.active-at", "0"));
                return b.isVisible('h1:text-is("Locked")');
            });
        await (await world.server.as(b.person))("POST", "/createRoom", { name: "Bed 12" });
        await b.waitForSelector('.rrow:has-text("Bed 12")');
        await lock();

        await callBeat(world, a);
        await plays(b, "the ringing", TONE.ring);
        await lookAtBothWidths(b, "call-locked-ringing");
        await onCard(b, "Answer");
        await talk(a, b, "on the locked screen");
        assert.doesNotMatch(await b.content(), /Bed 12/);

        await b.fill('input[name="password"]', b.person.password);
        await b.keyboard.press("Enter");
        await press(b, "Share");
        await a.waitForSelector(".call-screen");
        await lock();
        await a.waitForSelector(".call-screen", { state: "detached" });
        await says(b, "The microphone is on");
        await accessible(b, "a call on a locked screen");
        await lookAtBothWidths(b, "call-locked");

        await onCard(b, "Mute");
        await until("Anna hears nothing", () => hears(a));
        await Promise.all([
            says(a, "The call has ended"),
            plays(a, "the tone of the end", TONE.ended),
            b.getByRole("button", { name: "Sign in as someone else" }).click(),
        ]);
    }),

    "a call passes an HTTP proxy, and outlasts a minute in a lift": withTls(async (world) => {
        const { a, b, proxy } = await behindProxy(world);
        await callBeat(world, a);
        await onCard(b, "Answer");
        await talk(a, b, "through the proxy");
        assert.equal(await wayOf(a), "turn-tls");

        proxy.cut();
        await letTimePass(LIFT_MS);
        await Promise.all([
            says(a, "Reconnecting"),
            says(b, "Anna has lost the connection"),
            playsWithout(a, "the tone of reconnecting", TONE.reconnecting, VOICE.Beat),
            playsWithout(b, "the tone of waiting", TONE.waitingForPeer, VOICE.Anna),
        ]);

        proxy.restore();
        await talk(a, b, "after the lift");
    }),

    "a call that cannot connect names the proxy, the firewall or the busy server": withTls(async (world) => {
        const { a, b, proxy, webPort, httpsPort } = await behindProxy(world);
        const retry = () => a.getByRole("button", { name: "Try again" }).click();

        proxy.tunnelPorts = [];
        await callBeat(world, a);
        await Promise.all([says(a, "seems to block WebSockets"), plays(a, "the tone of failure", TONE.failed)]);

        proxy.tunnelPorts = [webPort];
        await retry();
        await says(a, "seems to block the sound");
        await lookAtBothWidths(a, "call-failed");

        proxy.tunnelPorts = [webPort, httpsPort];
        await a.evaluate(delayGreeting);
        await retry();
        await says(a, "The server is busy");
        await a.evaluate(() => (globalThis.isServerBusy = false));
        await onCard(b, "Answer");
        await talk(a, b, "in the end");
    }),
};

// The sound of several pages keeps a small machine busy.
for (const test of Object.values(tests)) test.overloads = true;
