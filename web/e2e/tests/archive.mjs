// The client sends the sealed archive its keys, and says so in the room.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import * as rust from "@matrix-org/matrix-sdk-crypto-wasm";
import { inOrganisation, program, run, say, signIn, until } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name, exact: true }).first().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();
const see = (page, text) => page.getByText(text).first().waitFor();

async function submit(page, name) {
    await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

function startArchiver(server, ...options) {
    const file = (name) => join(server.folder, name);
    const keys = ["--manifest", file("ceremony/archive.json"), "--key", file("ceremony/archiver.key")];
    const words = ["archive", "run", "--server", server.api, "--state-dir", file("archiver"), ...keys, ...options];
    server.guests.push(spawn(program(), words, { stdio: "ignore" }));
}

/** Holds a ceremony, and starts the journal and the archiver, with further options. Returns a function that runs commands. */
export async function setUpArchive(server, ...options) {
    const file = (name) => join(server.folder, name);
    const command = async (...words) =>
        JSON.parse(await run(program(), ["--json", "--data-dir", file("data"), ...words]));
    const officers = ["Ada Roth", "Ben Graf", "Cem Aydin", "Dora Frei", "Emil Suter"].map(
        (name) => `--officer=${name}`,
    );
    await command("archive", "ceremony", "--out", file("ceremony"), ...officers);
    await command("archive", "install", file("ceremony/archive.json"), "--grace-seconds", "1");
    startArchiver(server, ...options);
    mkdirSync(file("journal"));
    await command("journal", "plan", "--to", file("journal"));
    await until("the archiver has connected", async () => (await command("archive", "status")).archive.archivers[0]);
    return command;
}

/** Asks the cryptography of matrix-rust-sdk whether the archive's identity has signed its device. */
async function isCrossSigned(keys, person, archive) {
    await rust.initAsync();
    const machine = await rust.OlmMachine.initialize(new rust.UserId(person), new rust.DeviceId("STRICT"));
    const request = machine.queryKeysForUsers([new rust.UserId(archive)]);
    await machine.markRequestAsSent(request.id, request.type, JSON.stringify(keys));
    const devices = (await machine.getUserDevices(new rust.UserId(archive))).devices();
    return devices.length === 1 && devices[0].isCrossSignedByOwner();
}

/** The client asks before it sends the archive the key of a message from before the room was archived. */
async function passOnEarlierKeys(page, command) {
    const missing = async () => (await command("archive", "status")).earlier[0].missing;
    await see(page, "The archive lacks the key of 1 earlier message.");
    await lookAtBothWidths(page, "archive-earlier");
    await press(page, "Pass on…");
    await lookAtBothWidths(page, "archive-earlier-question");
    await accessible(page, "keys of earlier messages");
    assert.equal(await missing(), 1);
    await submit(page, "Pass on keys");
    await until("the archive has the key of the earlier message", async () => (await missing()) === 0);
}

/** Replaces the key with three old shares, and restarts the archiver with the new manifest. */
async function replaceKey(server) {
    const file = (name) => join(server.folder, name);
    const shares = [1, 2, 3].map((number) => `--share=${file(`ceremony/share-${number}.txt`)}`);
    const officers = ["Ada Roth", "Fritz Amrein", "Gina Conti"].map((name) => `--officer=${name}`);
    const files = ["--manifest", file("ceremony/archive.json"), "--out", file("new")];
    const words = ["archive", "replace-key", ...files, ...shares, ...officers, "--threshold=2", "--yes"];
    const [, fingerprint] = (await run(program(), words)).match(/The new fingerprint of the archive is (.*?)\./);
    copyFileSync(file("new/archive.json"), file("ceremony/archive.json"));
    const archiver = server.guests.find(({ spawnargs }) => spawnargs.includes("--state-dir"));
    archiver.kill();
    await once(archiver, "exit");
    startArchiver(server);
    return fingerprint;
}

async function scene({ server, browser }) {
    const rita = await server.person("rita", { shown: "Rita Keller" });
    const command = await setUpArchive(server);
    await command("role", "set", "rita", "--records-manager");
    const counted = (messages, missing) =>
        until(`${messages} messages are counted, ${missing} without a key`, async () => {
            const [found] = (await command("archive", "status")).classes;
            return found.messages === messages && found.missing === missing;
        });
    const page = await browser.visit({ url: `${server.url}/records/classes` }, { width: 1280, height: 800 });
    await signIn(page, rita);
    await press(page, "New class");
    await field(page, "Name").fill("Trading");
    await field(page, "Keep messages for").selectOption({ label: "10 years" });
    await field(page, "Archived").check();
    await lookAtBothWidths(page, "archive-class");
    await submit(page, "Save");
    await see(page, "Kept for 10 years · Archived");

    await open(page, "Chats");
    await page.click('button[aria-label="New chat"]');
    await page.click('.dlg .segm button:has-text("Room")');
    await page.fill('input[name="room-name"]', "Bond desk");
    await field(page, "Class").selectOption({ label: "Trading" });
    await submit(page, "Create room");
    await see(page, "Kept for 10 years. Three officers together can open it.");
    await see(page, "This room is archived");
    await say(page, "Buy 500 at 101.2");
    await counted(1, 0);
    await lookAtBothWidths(page, "archive-room");
    await accessible(page, "archived room");

    // Clients that send keys only to cross-signed devices include the archive.
    const ask = await server.as(rita, "OLDPHONE");
    const archive = `@archive:${server.name}`;
    const keys = await ask("POST", "/keys/query", { device_keys: { [archive]: [] } });
    assert.equal(await isCrossSigned(keys, rita.id, archive), true);
    assert.equal(await isCrossSigned({ ...keys, self_signing_keys: {} }, rita.id, archive), false);
    const [room] = (await ask("GET", "/joined_rooms")).joined_rooms;
    await page.getByRole("button", { name: "Archive", exact: true }).first().click();
    await see(page, "a service of your organisation, not a person");
    await lookAtBothWidths(page, "archive-account");
    await page.keyboard.press("Escape");

    await ask("PUT", `/rooms/${encodeURIComponent(room)}/send/m.room.encrypted/1`, {
        algorithm: "m.megolm.v1.aes-sha2",
    });
    await counted(2, 1);
    await command("journal", "flush");
    await open(page, "Records");
    await open(page, "Archive");
    await see(page, /[1-9]\d* entries were written\./);
    await see(page, "The server can’t lock the journal in this storage.");
    await see(page, "50% of 2 encrypted messages could be opened. 1 lacks a key.");
    await see(page, "OLDPHONE");
    const manifest = join(server.folder, "ceremony/archive.json");
    const { proof } = await command("archive", "check-share", join(manifest, "../share-2.txt"), "--manifest", manifest);
    await press(page, "Record proof");
    await field(page, "Proof").fill(proof);
    await submit(page, "Save");
    const { shares } = (await command("archive", "status")).archive;
    assert.ok(shares[1].proved_at_ms > shares[0].proved_at_ms);
    await lookAtBothWidths(page, "archive-page");
    await lookAtBothWidths(page, "archive-journal", 'section.card:has(h2:text-is("Journal"))');
    await accessible(page, "records, archive");

    // The client can still encrypt for a room that it knew before the room was archived.
    await page.getByRole("link", { name: "Chats" }).first().click();
    await page.click('button[aria-label="New chat"]');
    await page.click('.dlg .segm button:has-text("Room")');
    await page.fill('input[name="room-name"]', "Older desk");
    await submit(page, "Create room");
    await page.locator('main header h2:has-text("Older desk")').waitFor();
    await say(page, "Before the archive");
    const older = await until("the message is stored", async () => {
        const { join: rooms } = (await ask("GET", "/sync")).rooms;
        const hasMessage = (id) => rooms[id].timeline.events.some(({ type }) => type === "m.room.encrypted");
        return Object.keys(rooms).find((id) => id !== room && hasMessage(id));
    });
    await command("class", "assign", (await command("archive", "status")).classes[0].class_id, older);
    await see(page, "Three officers together can open it.");
    await page.reload();
    await see(page, "This room is archived");
    await say(page, "After the archive");
    await counted(3, 1);
    await passOnEarlierKeys(page, command);

    const fingerprint = await replaceKey(server);
    await until(
        "the server has the new key",
        async () => (await command("archive", "status")).archive.fingerprint === fingerprint,
    );
    await open(page, "Records");
    await open(page, "Archive");
    await see(page, `Fingerprint: ${fingerprint}`);
    await see(page, "2 of these 3 officers together can open the archive.");
    await see(page, "Its shares still open what was sealed with it.");
    await lookAtBothWidths(page, "archive-replaced", 'section.card:has-text("Earlier key")');
    await lookAtBothWidths(
        page,
        "archive-earlier-rooms",
        'section.card:has(h2:text-is("Earlier messages")):has-text("Older desk")',
    );

    // The preview of an erasure says what the journal keeps.
    const paul = await server.as(await server.person("paul"));
    await paul("POST", "/createRoom", { "io.alphorn.class": (await command("archive", "status")).classes[0].class_id });
    await command("role", "set", "rita", "--privacy-officer", "--remove-others");
    await page.goto(`${server.url}/settings/privacy`);
    await page.fill('.settings input[type="search"]', "paul");
    await page.click('.data-list button:has-text("paul")');
    await see(page, "The journal has a copy of 1 archived room of this person.");
    await lookAtBothWidths(page, "archive-erasure", 'p:has-text("The journal has a copy")');
}

export const tests = {
    "records: the client gives the archive its keys, and a device that does not is named": inOrganisation(scene),
};
