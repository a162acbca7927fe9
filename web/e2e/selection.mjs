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
// By the start of their name alone. Only `./test --all` runs these, so that CI stays well within its time on two cores.
const SLOWEST = [
    "a crowd gets the key",
    "a device whose clock is an hour fast",
    "a full device loses neither",
    "a large account scrolls",
    "a link preview is sent",
    "a location is shared",
    "a message is sent later",
    "a poll is created",
    "a room has its own stickers",
    "a second window offers",
    "a space is created",
    "a user who cannot talk declines",
    "a voice message is recorded",
    "an administrator imports 300 people",
    "an incident ends with a signed report",
    "an operator sees operation",
    "locked, suspended and promoted",
    "members of a closed room",
    "nothing offers calls",
    "older messages are loaded while scrolling",
    "people raise hands",
    "rooms are tagged in the list",
    "security: a passphrase works",
    "security: a restored server receives",
    "the calendar of backups",
    "the longest single message",
    "an e-mail address is added",
    "axe finds no serious problems in rooms, people",
    "blur and noise suppression",
    "calls pass firewalls",
    "content checks: ",
    "evidence: ",
    "failover drills: ",
    "members get roles",
    "sites: ",
    "pinned and forwarded messages",
    "records: ",
    "privacy: ",
    "recovery: two officers restore",
    "security: a device is verified with a QR code",
    "security: a session continues after signing in again",
    "security: devices that are missing on a restored server",
];
// These judge sound and pictures in real time, or measure, so nothing else runs meanwhile.
const ALONE = [
    "announcements.mjs readers of announcements",
    "call",
    "element-call.mjs",
    "large.mjs",
    "meetings.mjs",
    "sites-calls.mjs",
];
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

export const GROUPS = new Map([
    ["--journeys", (test) => test.isJourney],
    ["--slowest", (test) => test.isSlow],
    ["--all", (test) => !test.scene.missing],
]);

/** Returns the tests of the groups, and those whose title contains one of the words. Without words, those of CI. */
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
                isSlow: SLOWEST.some((start) => name.startsWith(start)),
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
    if (words.length === 0) return all.filter((test) => !test.scene.missing && !test.isSlow);
    return all.filter((test) => words.some((word) => GROUPS.get(word)?.(test) ?? test.title.includes(word)));
}
