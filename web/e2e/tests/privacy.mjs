// What is kept about a user, their download, and an erasure by a privacy officer.
import assert from "node:assert/strict";
import { join } from "node:path";
import { readFileSync } from "node:fs";
import { crc32 } from "node:zlib";
import { expect } from "../signs.mjs";
import { accessible } from "./accessibility.mjs";
import { act } from "./admin.mjs";
import { conversation } from "./talking.mjs";
import { program, run, say, signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";

/** Reads an archive without compression through its directory, and checks each file. */
function unzip(bytes) {
    const files = new Map();
    let at = bytes.readUInt32LE(bytes.length - 6);
    for (let left = bytes.readUInt16LE(bytes.length - 12); left > 0; left--) {
        const nameLength = bytes.readUInt16LE(at + 28);
        const start = bytes.readUInt32LE(at + 42) + 30 + nameLength;
        const content = bytes.subarray(start, start + bytes.readUInt32LE(at + 24));
        assert.equal(crc32(content), bytes.readUInt32LE(at + 16));
        files.set(bytes.toString("utf8", at + 46, at + 46 + nameLength), content.toString());
        at += 46 + nameLength;
    }
    return files;
}

async function download(page, label) {
    const started = page.waitForEvent("download");
    await page.click(`button:has-text("${label}")`);
    const files = unzip(readFileSync(await (await started).path()));
    return (prefix) => [...files].flatMap(([name, text]) => (name.startsWith(prefix) ? [text] : [])).join();
}

async function open(page, path) {
    await page.evaluate((path) => {
        history.pushState(null, "", path);
        dispatchEvent(new PopStateEvent("popstate"));
    }, path);
}

async function openSettings(page, name) {
    await open(page, "/settings");
    await page.click(`.settings-place nav a:has-text("${name}")`);
}

export const tests = {
    "privacy: a user downloads their decrypted messages, and an officer erases them": async (world) => {
        const { server, browser } = world;
        const alphorn = (...words) => run(program(), ["--data-dir", join(server.folder, "data"), ...words]);
        const { a, b, beat } = await conversation(world);
        await a.waitForSelector('.main[data-members="2"]');
        await say(a, "Bed 12 has a fever");
        const file = { name: "curve.txt", mimeType: "text/plain", buffer: Buffer.from("38.9 degrees") };
        await a.setInputFiles('.cmp input[type="file"]', file);
        await a.waitForSelector('.tile:has-text("curve.txt")');
        await a.press(".cmp textarea", "Enter");
        await b.waitForSelector('.msg:has-text("curve.txt")');
        await b.close();
        await openSettings(a, "What is kept about me");
        await a.click('[data-category="messages"] summary:has-text("2 entries")');
        assert.equal(await a.locator('nav a:has-text("Privacy requests")').count(), 0);
        await lookAtBothWidths(a, "my-data");
        await accessible(a, "my-data");
        const own = await download(a, "Download my data");
        assert.match(own("messages/"), /Bed 12 has a fever/);
        assert.match(own("entries.jsonl"), /"ciphertext".*"decrypted":.*Bed 12 has a fever/);
        assert.equal(own("files/"), "38.9 degrees");
        await lookAtBothWidths(a, "my-data-copy", ".settings section:last-child");
        await a.close();

        await alphorn("role", "set", "beat", "--privacy-officer");
        const o = await browser.visit(server);
        await signIn(o, beat);
        await openSettings(o, "Privacy requests");
        await alphorn("user", "deactivate", "anna");
        await o.fill('.settings input[type="search"]', "ann");
        await o.waitForSelector('.data-list button:has-text("anna")');
        await lookAtBothWidths(o, "privacy-requests");
        await o.click('.data-list button:has-text("anna")');
        assert.doesNotMatch((await download(o, "Download a copy"))(""), /fever|degrees/);
        await lookAtBothWidths(o, "person-file");
        await accessible(o, "person-file");
        await o.click('button:has-text("Erase this person")');
        await o.fill('.dlg input[name="reason"]', "Request 17");
        await o.fill('.dlg input[name="username"]', "anna");
        await lookAtBothWidths(o, "erase");
        await act(o, "Erase for good");
        await o.waitForSelector('[role=status]:has-text("Erased on")');

        // The name leaves a device that has known it.
        await o.click('nav.rail a:has-text("Chats")');
        await o.click(".rrow");
        for (const next of [() => o.reload(), () => {}]) {
            await o.waitForSelector('.msg:has-text("deleted")');
            await expect(o.locator(".tl")).not.toContainText("Anna Meier");
            await next();
        }

        // A new device receives the erased messages.
        const c = await browser.visit(server);
        await signIn(c, beat);
        await c.click(".rrow");
        await c.waitForSelector('.msg:has-text("deleted")');
    },
};
