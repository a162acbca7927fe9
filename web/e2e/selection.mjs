// Which browser tests there are, and how each is run. The lists name tests by the start of "FILE NAME".
import { readdirSync } from "node:fs";

// What most people do. `./test` runs these.
const JOURNEYS = [
    "admin.mjs an administrator invites a user by link",
    "alerts.mjs",
    "approvals.mjs",
    "calls.mjs one press calls somebody",
    "files.mjs images and files arrive",
    "first-start.mjs an empty server is set up",
    "keyring.mjs keyring: messages wait for somebody who is signed out",
    "messages.mjs reactions, replies",
    "next-person.mjs the next user of a device",
    "talking.mjs two users exchange",
];
// These judge sound and pictures in real time, or measure, so nothing else runs meanwhile.
const ALONE = ["call", "element-call.mjs", "large.mjs", "meetings.mjs", "sites-calls.mjs"];
// The service worker copies the whole client, which takes each user a second and a half. Only these tests need it: they
// use the client without a server, show notifications, or check what it stores or intercepts.
const WITH_SERVICE_WORKER = [
    "admin.mjs the overview",
    "approvals.mjs",
    "beginning.mjs",
    "call-effects.mjs",
    "calls.mjs nothing offers",
    "calls.mjs people raise hands",
    "content-checks.mjs",
    "device.mjs a device whose clock is an hour fast",
    "files.mjs a file that is sent offline",
    "first-start.mjs",
    "large.mjs",
    "manual.mjs",
    "move-in.mjs",
    "next-person.mjs",
    "notifications.mjs",
    "passkeys.mjs",
    "recovery.mjs",
    "ring.mjs",
    "security.mjs security: devices that are missing",
    "talking.mjs a second window",
];

/** Returns the tests whose title contains one of the words. Without words, those that need no other program. */
export async function select(words) {
    const all = [];
    for (const file of readdirSync(new URL("./tests/", import.meta.url)).filter((name) => name.endsWith(".mjs"))) {
        const { tests, needsFullBrowser } = await import(`./tests/${file}`);
        for (const [name, scene] of Object.entries(tests)) {
            const title = `${file} ${name}`;
            const isIn = (list) => list.some((start) => title.startsWith(start));
            all.push({
                title,
                scene,
                project: isIn(ALONE) ? "alone" : "parallel",
                isJourney: isIn(JOURNEYS),
                browserOptions: {
                    shell: !needsFullBrowser,
                    serviceWorker: isIn(WITH_SERVICE_WORKER),
                    flags: scene.browserFlags,
                    overloads: scene.overloads,
                },
            });
        }
    }
    for (const start of [...JOURNEYS, ...ALONE, ...WITH_SERVICE_WORKER])
        if (!all.some(({ title }) => title.startsWith(start))) throw new Error(`no test starts with "${start}"`);
    if (words.length === 0) return all.filter(({ scene }) => !scene.missing);
    return all.filter((test) =>
        words.some((word) => (word === "--journeys" ? test.isJourney : test.title.includes(word))),
    );
}
