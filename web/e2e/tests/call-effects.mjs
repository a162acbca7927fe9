// Background blur and noise suppression, judged by the frames and sounds that reach the other participant.
import assert from "node:assert/strict";
import { offlineReady, until } from "../harness.mjs";
import { enterWard, framesOfWard, heardInWard, hearsInWard, seesInWard, watchWard } from "../ward.mjs";
import { accessible } from "./accessibility.mjs";
import { choose, groupCall, join, press, withCalls } from "./calls.mjs";

const EFFECT_FILES = /blur\.worker|litert|tflite|gtcrn|worklet/;

/** Beat switches both effects on before the call. His page remembers that. */
async function chooseEffects(page) {
    const chat = page.url();
    await page.click('nav.rail a:has-text("Calls")');
    await page.dispatchEvent('button[aria-label="Camera and sound"]', "click");
    await page.waitForSelector("video.lobby-picture");
    const loaded = await page.evaluate(async () => [
        await (await fetch("/sw.js")).text(),
        ...performance.getEntriesByType("resource").map(({ name }) => name),
    ]);
    assert.doesNotMatch(loaded.join(), EFFECT_FILES);
    await accessible(page, "camera and sound");
    await page.getByLabel("Suppress noise").check();
    await page.getByLabel("Blur background").check();
    await page.goto(chat);
}

/** Until `repair()` is called in the page, it asks for files of the effects that the server does not have. */
function breakDownloads() {
    const { fetch, Worker } = globalThis;
    const missing = (url) => (/gtcrn|blur\.worker/.test(url) ? "/assets/missing.js" : url);
    globalThis.fetch = (url, options) => fetch(missing(url), options);
    globalThis.Worker = class extends Worker {
        constructor(url, options) {
            super(missing(url), options);
        }
    };
    globalThis.repair = () => Object.assign(globalThis, { fetch, Worker });
}

async function changeDevices(page) {
    await choose(page, "Camera and sound");
    for (const kind of ["microphone", "camera"]) {
        const [id] = await page.selectOption(`.lobby select[name="${kind}"]`, { index: 2 });
        await until(
            `the other ${kind}`,
            async () => id === (await page.evaluate(() => globalThis.openedDevices.at(-1).id)),
        );
    }
    await page.click('.dlg button[aria-label="Close"]');
}

/** The fake camera only claims to blur. So a sharp poster shows that the client leaves the work to it. */
async function blurWithCamera(a, b) {
    await press(b, "Camera");
    await b.evaluate(() => (globalThis.cameraBlurs = true));
    await press(b, "Camera");
    await seesInWard(a, "person poster");
    await b.evaluate(() => {
        globalThis.cameraBlurs = false;
        globalThis.openedDevices.at(-1).track.dispatchEvent(new Event("configurationchange"));
    });
    await seesInWard(a, "person");
}

async function hidesTheWard(world) {
    const { a, b } = await groupCall(world);
    await watchWard(a);
    await chooseEffects(b);
    await enterWard(b);
    await b.evaluate(breakDownloads);
    await join(b);
    await press(b, "Camera");
    await b.waitForSelector('.call-status:has-text("so your camera is off"):has-text("Noise suppression isn’t")');
    await hearsInWard(a, "voice beep");
    assert.deepEqual(await framesOfWard(a), []);

    await b.evaluate(() => void globalThis.repair());
    await press(b, "Mute");
    await press(b, "Camera");
    await Promise.all([seesInWard(a, "person"), hearsInWard(a, "")]);
    await changeDevices(b);
    assert.equal(await heardInWard(a), "", "the other microphone is not muted");
    await press(b, "Muted");
    await Promise.all([seesInWard(a, "person"), hearsInWard(a, "voice")]);

    await offlineReady(a, b);
    await world.server.kill();
    await press(b, "Camera");
    await b.waitForSelector('.call[data-status="reconnecting"]');
    await press(b, "Camera");
    await world.server.up();
    await Promise.all([seesInWard(a, "person"), hearsInWard(a, "voice")]);
    assert.doesNotMatch((await framesOfWard(a)).join(), /poster/);

    await blurWithCamera(a, b);
    await choose(b, "Blur background");
    await choose(b, "Suppress noise");
    await Promise.all([seesInWard(a, "person poster"), hearsInWard(a, "voice beep")]);
    await press(b, "Leave");
    const allClosed = () => globalThis.openedDevices.every(({ track }) => track.readyState === "ended");
    await until("all devices are closed", () => b.evaluate(allClosed));
}

export const tests = {
    "blur and noise suppression hide the ward, through failures and changes of devices": Object.assign(
        withCalls(hidesTheWard),
        { browserFlags: ["--use-fake-device-for-media-stream=device-count=2"] },
    ),
};
