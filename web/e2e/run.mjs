// `npm run e2e [-- WORDS]`: runs the tests whose name contains one of the words, or all but the slowest.
// `npm run e2e -- --all` includes the slowest, and `--slowest` runs only them.
import { mkdirSync, readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Browser, Server } from "./harness.mjs";

const folder = fileURLToPath(new URL("./tests/", import.meta.url));
const words = process.argv.slice(2).filter((word) => !word.startsWith("--"));
// Only `./test --all` runs these. Together they take too long for CI on two cores.
const SLOWEST = [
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
const skipsSlowest = process.argv.length === 2;
const files = readdirSync(folder)
    .filter((name) => name.endsWith(".mjs"))
    .sort();
let passed = 0;
const failures = [];

for (const file of files) {
    const { tests, needsFullBrowser } = await import(`./tests/${file}`);
    for (const [name, test] of Object.entries(tests)) {
        if (words.length > 0 && !words.some((word) => `${file} ${name}`.includes(word))) continue;
        const isSlow = SLOWEST.some((start) => name.startsWith(start));
        if (isSlow ? skipsSlowest : process.argv.includes("--slowest")) continue;
        const title = `web::${file.replace(".mjs", "")}::${name.replace(/\W+/g, "_")}`;
        const started = Date.now();
        const serviceWorker = WITH_SERVICE_WORKER.some((start) => `${file} ${name}`.startsWith(start));
        const error = await once(test, name, { shell: !needsFullBrowser, serviceWorker });
        if (error) {
            failures.push(title);
            console.log(`${title}: ${error.stack ?? error}`);
        } else passed += 1;
        console.log(`test ${title} ... ${error ? "FAILED" : "ok"} (${((Date.now() - started) / 1000).toFixed(1)} s)`);
    }
}
if (failures.length > 0) console.log(`\nfailures:\n${failures.map((title) => `    ${title}`).join("\n")}`);
const result = failures.length === 0 && passed > 0 ? "ok" : "FAILED";
console.log(`\ntest result: ${result}. ${passed} passed; ${failures.length} failed`);
process.exit(result === "ok" ? 0 : 1);

/** Runs a test with its own server and browser. Returns the error, or null. */
async function once(test, name, options) {
    const browser = await Browser.start({ ...options, flags: test.browserFlags, overloads: test.overloads });
    let server;
    try {
        server = await (test.start?.() ?? (test.unnamed ? Server.unnamed(test.settings) : Server.start(test.server)));
        await test({ server, browser });
        if (browser.faults.length > 0) throw new Error(browser.faults.join("\n"));
        return null;
    } catch (error) {
        await keepPictures(browser, name);
        return error;
    } finally {
        await browser.stop();
        await server?.stop();
    }
}

/** Saves screenshots of a failed test. */
async function keepPictures(browser, name) {
    const target = fileURLToPath(new URL("../screens/failed/", import.meta.url));
    mkdirSync(target, { recursive: true });
    let number = 0;
    for (const context of browser.chromium.contexts()) {
        for (const page of context.pages()) {
            const path = `${target}${name.replace(/\W+/g, "-").slice(0, 60)}-${number++}.png`;
            await page.screenshot({ path }).catch(() => undefined);
            console.log(`  ${path}`);
        }
    }
}
