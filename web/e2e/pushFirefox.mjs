// `npm run e2e:push`: an unmodified Firefox, which only a policy points to the server, shows a random word from an
// encrypted room while the page is closed. It writes a policy file for all Firefox installations, so run it as root on a
// test machine.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { Firefox } from "./firefox.mjs";
import { Browser, say, Server, signIn, until } from "./harness.mjs";

const POLICY = "/etc/firefox/policies/policies.json";
/** A document of the same origin that does not run the client. */
const INSPECTOR = "/_matrix/client/versions";

/** Runs in the page: a hash of all records of the key store. */
async function hashKeyStore() {
    const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const records = [];
    for (const { name } of (await indexedDB.databases()).filter((one) => one.name.startsWith("alphorn-crypto"))) {
        const database = await result(indexedDB.open(name));
        for (const store of database.objectStoreNames)
            for (const record of await result(database.transaction(store).objectStore(store).getAll()))
                records.push(`${name} ${store} ${JSON.stringify(record)}`);
        database.close();
    }
    const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(records.sort().join("\n")));
    return { count: records.length, hash: Array.from(new Uint8Array(hash)).join() };
}

/** Runs in the page. */
async function notifications() {
    const shown = await (await navigator.serviceWorker.getRegistration("/")).getNotifications();
    return shown.map((one) => `${one.title}: ${one.body}`).join("\n");
}

const server = await Server.start({ tls: true });
const tlsAddress = server.extra.at(-1);
const firefox = new Firefox();
let browser;
mkdirSync(dirname(POLICY), { recursive: true });
const policies = {
    Preferences: { "dom.push.serverURL": `${tlsAddress.replace("https", "wss")}/_alphorn/v1/push/browser` },
    Certificates: { Install: [`${server.folder}/data/tls/ca.pem`] },
    Permissions: { Notifications: { Allow: [server.url] } },
};
// This fails instead of replacing an existing policy.
writeFileSync(POLICY, JSON.stringify({ policies }), { flag: "wx" });
try {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const beat = await server.person("beat", { shown: "Beat Lüthi" });
    // Marionette would switch push off. Without a desktop, Firefox has to display notifications itself.
    const preferences = {
        "dom.push.connection.enabled": true,
        "alerts.useSystemBackend": false,
        "devtools.jsonview.enabled": false,
    };
    await firefox.start({ sound: false, preferences });
    await firefox.goto(server.url);
    await firefox.signIn(anna);

    browser = await Browser.start({ shell: true });
    const sender = await browser.visit(server);
    await signIn(sender, beat);
    await sender.click('button[aria-label="New chat"]');
    await sender.fill('input[name="person"]', "anna");
    await sender.click('.dlg footer button:has-text("Start")');
    await firefox.click('.rrow.invitation button:has-text("Accept")');
    await sender.waitForSelector('.main[data-members="2"]');
    await say(sender, "The page has seen this key.");
    await firefox.waitForSelector('.msg:has-text("The page has seen this key.")');

    await firefox.evaluate(() => {
        history.pushState(null, "", "/settings/notifications");
        dispatchEvent(new PopStateEvent("popstate"));
    });
    await firefox.click('.settings [role="switch"]');
    await firefox.waitForSelector('.devices .tag.ok:has-text("Connected")');
    const ask = await server.as(anna);
    const device = async () => (await ask("GET", "/../../../_alphorn/v1/push/devices")).devices[0];
    assert.equal((await device()).way, "browser");
    console.log("ok 1 - Firefox subscribes at this server, and activates its pusher");

    await firefox.goto(server.url + INSPECTOR);
    const before = await firefox.evaluate(hashKeyStore);
    assert.ok(before.count > 5);
    /** Sends a random word while no page of the client is open, and returns whether a notification shows it. */
    const rings = async (send) => {
        await firefox.goto("about:blank");
        const word = randomBytes(6).toString("hex");
        const confirmed = (await device()).confirmed_at;
        await send(word);
        await until("Firefox has confirmed", async () => (await device()).confirmed_at > confirmed);
        await firefox.goto(server.url + INSPECTOR);
        await until("the word is shown", async () => (await firefox.evaluate(notifications)).includes(word));
        return word;
    };
    const word = await rings((text) => say(sender, text));
    assert.match(await firefox.evaluate(notifications), new RegExp(`Beat Lüthi: ${word}`));
    const events = JSON.stringify(await server.events(sender));
    assert.ok(events.includes("m.room.encrypted") && !events.includes(word));
    console.log("ok 2 - with the page closed, Firefox shows a word that the server cannot read");
    assert.deepEqual(await firefox.evaluate(hashKeyStore), before);
    console.log(`ok 3 - the ${before.count} records of the key store are unchanged`);

    await ask("PUT", `/user/${anna.id}/account_data/io.alphorn.quiet_hours`, { until: Date.now() + 3_600_000 });
    await rings(async (text) => {
        await sender.locator(".cmp textarea").pressSequentially("@room");
        await sender.click('[role="option"]:has-text("@room")');
        await sender.locator(".cmp textarea").pressSequentially(text);
        await sender.press(".cmp textarea", "Enter");
    });
    assert.match(await firefox.evaluate(notifications), /Priority: Beat Lüthi/);
    console.log("ok 4 - an encrypted priority message rings during quiet hours");
} finally {
    rmSync(POLICY);
    await firefox.stop();
    await browser?.stop();
    await server.stop();
}
