// A reviewer requests a case, and two others approve it. Its export has what the web client encrypted.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { hold, inOrganisation, program, say, signIn, until } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { setUpArchive } from "./archive.mjs";

const TEXT = "Buy 500 at 101.2";
const ATTACHMENT = "Confirmation of order 4711";

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name, exact: true }).first().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();
const see = (page, text) => page.getByText(text).first().waitFor();
const resultOf = (name, words) => JSON.parse(execFileSync(name, words, { stdio: "pipe" }));

async function inspect(page, name) {
    await lookAtBothWidths(page, `cases-${name}`);
    await accessible(page, `cases, ${name}`);
}

async function submit(page, name) {
    await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

async function download(page, name) {
    const [file] = await Promise.all([page.waitForEvent("download"), submit(page, name)]);
    return file.path();
}

async function writeMessages(page, command) {
    await page.click('button[aria-label="New chat"]');
    await page.click('.dlg .segm button:has-text("Room")');
    await page.fill('input[name="room-name"]', "Bond desk");
    await field(page, "Class").selectOption({ label: "Trading" });
    await submit(page, "Create room");
    await see(page, "This room is archived");
    await say(page, TEXT);
    const attachment = { name: "order.txt", mimeType: "text/plain", buffer: Buffer.from(ATTACHMENT) };
    await page.setInputFiles('.cmp input[type="file"]', attachment);
    await page.waitForSelector(".cmp .tile");
    await page.press(".cmp textarea", "Enter");
    await until("the archive has the keys of both messages", async () => {
        const [{ messages, missing }] = (await command("archive", "status")).classes;
        return messages === 2 && missing === 0;
    });
}

async function request(page) {
    await open(page, "Records");
    await open(page, "Cases");
    await press(page, "Request a case");
    await field(page, "Reason").fill("Complaint of a client about order 4711");
    await field(page, "Add an archived room").selectOption({ label: "Bond desk" });
    await field(page, "First day").fill(new Date(Date.now() - 3 * 86_400_000).toISOString().slice(0, 10));
    await field(page, "Last day").fill(await field(page, "Last day").getAttribute("max"));
    await inspect(page, "request");
    await submit(page, "Sign and request");
    await see(page, "Approvals: 0 of 2");
}

async function scene({ server, browser }) {
    const command = await setUpArchive(server);
    await command("class", "save", "trading", "--name", "Trading", "--days", "3650", "--archive");
    const start = async (name, shown, role, path) => {
        const person = await server.person(name, { shown });
        await command("role", "set", name, role);
        const page = await browser.visit({ url: server.url + path }, { width: 1280, height: 800 });
        const publishKeys = await hold(page, "**/keys/signatures/upload");
        await Promise.all([page.waitForRequest("**/keys/signatures/upload"), signIn(page, person)]);
        return { page, publishKeys };
    };
    const { page: rita, publishKeys } = await start("rita", "Rita Keller", "--reviewer", "/");
    publishKeys();
    await writeMessages(rita, command);
    await request(rita);
    for (const [name, shown, role, state] of [
        ["remo", "Remo Caduff", "--records-manager", "Approvals: 1 of 2"],
        ["rosa", "Rosa Bianchi", "--reviewer", "Approved"],
    ]) {
        const { page, publishKeys } = await start(name, shown, role, "/records/cases");
        await press(page, "Approve");
        await inspect(page, "approve");

        // The server would refuse a signature until it has the keys of this first sign-in.
        await see(page, "Checking the keys of this device");
        assert.ok(await page.getByRole("button", { name: "Sign and approve" }).isDisabled());
        publishKeys();
        await submit(page, "Sign and approve");
        await page.getByText(state, { exact: true }).waitFor();
    }
    await press(rita, "Keys");
    await inspect(rita, "keys");
    const trust = await download(rita, "Download trust file");
    await inspect(rita, "list");
    await press(rita, "Download sealed bundle");
    await inspect(rita, "bundle");
    const bundle = await download(rita, "Download");

    const file = (name) => join(server.folder, name);
    const shares = [1, 3, 5].map((number) => `--share=${file(`ceremony/share-${number}.txt`)}`);
    const files = ["--trust", trust, "--archive", file("ceremony/archive.json"), "--out", file("case")];
    const { contents } = resultOf(program(), ["--json", "case", "open", bundle, ...files, ...shares, "--yes"]);
    assert.deepEqual([contents.decrypted, contents.undecrypted, contents.files], [2, 0, 1]);
    await command("case", "export", file("case"), file("export"));
    assert.ok(readFileSync(file("export/events.jsonl"), "utf8").includes(TEXT));
    assert.equal(readFileSync(file(`export/files/${readdirSync(file("export/files"))[0]}`), "utf8"), ATTACHMENT);
    await command("case", "verify", file("export"), "--trust", trust);
    const verified = resultOf("python3", [file("export/verify.py"), file("export"), trust]);
    assert.equal(verified.digest, contents.digest);
}

export const tests = {
    "records: three people sign a case, and its export has what the client encrypted": inOrganisation(scene),
};
