// Which browser tests there are, and how each is run. The lists name tests by the start of "FILE NAME".
import { readdirSync } from "node:fs";

// What most people do. `./test` runs these.
const JOURNEYS = [
    "admin.mjs an administrator invites a user by link",
    "alerts.mjs",
    "approvals.mjs",
    "calls.mjs one press calls somebody",
    "catching-up.mjs a nurse returns",
    "demo.mjs the tour",
    "files.mjs images and files arrive",
    "first-start.mjs an empty server is set up",
    "keyring.mjs keyring: messages wait for somebody who is signed out",
    "messages.mjs reactions, replies",
    "next-person.mjs the next user of a device",
    "talking.mjs two users exchange",
];
// `./test --full` adds these, which mostly guard against lost messages, leaked secrets and silent alerts. It has a quarter of an hour
// for browsers on two slow cores, so only `./test --all` runs the rest.
const IN_FULL = [
    ...JOURNEYS,
    "accessibility.mjs axe finds no serious problems on the main screens",
    "add-phone.mjs one scan",
    "add-phone.mjs the account page",
    "addresses.mjs",
    "admin-acts.mjs members of a closed room",
    "admin.mjs each person sees",
    "admin.mjs other users see no link",
    "announcements.mjs readers of announcements",
    "archive.mjs",
    "backups.mjs",
    "beginning.mjs",
    "bridges.mjs",
    "broken-parts.mjs",
    "call-ringing.mjs a first call rings",
    "call-states.mjs a reload asks first",
    "cases.mjs",
    "catching-up.mjs",
    "content-checks.mjs",
    "crisis.mjs",
    "crowds.mjs a busy server",
    "crowds.mjs a member who leaves",
    "crowds.mjs a sign-in",
    "device.mjs a device without free space",
    "directory.mjs",
    "drills.mjs",
    "duty-chats.mjs a problem waits",
    "duty-chats.mjs a question from before",
    "everyday.mjs colleagues talk",
    "everyday.mjs the sign-in page",
    "entry.mjs",
    "evidence.mjs",
    "files.mjs a file that is sent offline",
    "first-start.mjs the setup page only accepts",
    "folder.mjs a phone that has opened nothing",
    "habits.mjs at a computer",
    "habits.mjs on a phone",
    "help.mjs",
    "hooks.mjs",
    "hostile.mjs",
    "incidents.mjs",
    "interruptions.mjs interruptions lose nothing on a shared",
    "key-promises.mjs",
    "keyring.mjs keyring: a copy of an old message",
    "keyring.mjs keyring: a key outlasts a window",
    "keyring.mjs keyring: an administrator who resets",
    "kinds.mjs a location",
    "kinds.mjs a poll",
    "legible.mjs lists and tables",
    "legible.mjs the buttons",
    "links-and-stickers.mjs a link preview",
    "manual.mjs on a phone, an old address",
    "leaving.mjs a locked leaver",
    "leaving.mjs an administrator cuts",
    "many-people.mjs an export",
    "meetings.mjs a guest joins",
    "move-in.mjs",
    "next-person.mjs",
    "notifications.mjs",
    "onCall.mjs a rota decides",
    "operation.mjs",
    "operator.mjs",
    "passkeys.mjs",
    "passwords.mjs a server that asks",
    "passwords.mjs no request in a whole life",
    "phone-tasks.mjs Back leads home from settings",
    "phone.mjs",
    "privacy.mjs",
    "providers.mjs",
    "records.mjs",
    "recovery.mjs",
    "restores.mjs",
    "ring.mjs",
    "ringing.mjs",
    "rooms.mjs members get roles",
    "searching.mjs",
    "security.mjs security: a second device decrypts",
    "sign-ins.mjs a sign-in with the id",
    "sites-alerts.mjs",
    "sites-move.mjs",
    "sites.mjs people at two sites talk",
    "sound.mjs",
    "sources.mjs",
    "spaces.mjs a mute",
    "supervision.mjs",
    "talking.mjs a chat and its draft",
    "talking.mjs a sent message stays",
    "talking.mjs a wrong password",
    "talking.mjs hostile HTML",
    "talking.mjs signing out",
    "templates.mjs",
    "unlocking.mjs unlocking: a shared computer locks",
    "working-day.mjs a pasted table",
    "writing.mjs a dose below",
    "writing.mjs the longest",
];
// Each other file has a test in `--full`, which `harness.test.mjs` checks.
const REAL_TIME = "judges sound, pictures or speed in real time";
const OTHER_CLIENT = "needs matrix-rust-sdk: `npm run e2e:interop`";
const NOT_IN_FULL = {
    "call-codecs.mjs": REAL_TIME,
    "call-effects.mjs": REAL_TIME,
    "day-one.mjs": "repeats the first start, invitations, alerts, approvals and backups in one long story",
    "element-call.mjs": "needs Element Call: `npm run e2e:calls`",
    "large.mjs": REAL_TIME,
    "others-keyring.mjs": OTHER_CLIENT,
    "others-keys.mjs": OTHER_CLIENT,
    "others-kinds.mjs": OTHER_CLIENT,
    "others-phone.mjs": OTHER_CLIENT,
    "others-talk.mjs": OTHER_CLIENT,
    "places.mjs": "runs axe on every dialog in two themes; --full has the main screens in accessibility.mjs",
    "sites-calls.mjs": REAL_TIME,
    "upgrade.mjs": "needs builds of the released versions: `./test --only web-upgrade`",
};
// These judge sound and pictures in real time, or measure, so nothing else runs meanwhile.
const ALONE = [
    "announcements.mjs readers of announcements",
    "call",
    "crowds.mjs a sign-in",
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
    "demo.mjs",
    "device.mjs a device whose clock is an hour fast",
    "files.mjs a file that is sent offline",
    "first-start.mjs",
    "folder.mjs",
    "interruptions.mjs outbox: signing out",
    "interruptions.mjs outbox: what is refused",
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

// A first start prints the address of this machine in its network.
const TO_LOOPBACK = "--host-resolver-rules=MAP * 127.0.0.1";

export const GROUPS = new Map([
    ["--journeys", (test) => test.isJourney],
    ["--slowest", (test) => !test.isInFull && !test.scene.missing],
    ["--all", (test) => !test.scene.missing],
]);

/** Returns the tests of the groups, and those whose title contains one of the words. Without words, those of `--full`. */
export async function select(words) {
    const all = [];
    for (const file of readdirSync(new URL("./tests/", import.meta.url)).filter((name) => name.endsWith(".mjs"))) {
        const { tests, needsFullBrowser } = await import(`./tests/${file}`);
        for (const [name, scene] of Object.entries(tests)) {
            const title = `${file} ${name}`;
            const isIn = (list) => list.some((start) => title.startsWith(start));
            all.push({
                file,
                title,
                scene,
                project: isIn(ALONE) ? "alone" : "parallel",
                isJourney: isIn(JOURNEYS),
                isInFull: isIn(IN_FULL),
                browserOptions: {
                    shell: !needsFullBrowser,
                    serviceWorker: isIn(WITH_SERVICE_WORKER),
                    flags: scene.browserFlags ?? (scene.unnamed ? [TO_LOOPBACK] : undefined),
                    overloads: scene.overloads,
                },
            });
        }
    }
    for (const start of [...IN_FULL, ...ALONE, ...WITH_SERVICE_WORKER])
        if (!all.some(({ title }) => title.startsWith(start))) throw new Error(`no test starts with "${start}"`);
    if (words.length === 0) return all.filter((test) => !test.scene.missing && test.isInFull);
    return all.filter((test) => words.some((word) => GROUPS.get(word)?.(test) ?? test.title.includes(word)));
}

/**
 * Names the files that have neither a test in `--full` nor a reason, and the reasons that are outdated.
 * @param {{ file: string, isInFull: boolean }[]} tests
 * @param {Record<string, string>} reasons
 * @returns {string[]}
 */
export function findGaps(tests, reasons = NOT_IN_FULL) {
    const inFull = new Set(tests.filter((test) => test.isInFull).map((test) => test.file));
    const leftOut = [...new Set(tests.map((test) => test.file))].filter((file) => !inFull.has(file));

    const unexplained = leftOut.filter((file) => !reasons[file]);
    const outdated = Object.keys(reasons).filter((file) => !leftOut.includes(file));
    return [
        ...unexplained.map((file) => `${file} needs a test in IN_FULL, or a reason in NOT_IN_FULL`),
        ...outdated.map((file) => `${file} does not belong into NOT_IN_FULL`),
    ];
}
