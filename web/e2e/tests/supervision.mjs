// Members see that a room is supervised. A reviewer reads what the archiver selects, and the server does not.
import assert from "node:assert/strict";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inOrganisation, program, run, say, signIn, until } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { setUpArchive } from "./archive.mjs";

const SEALED = "A guaranteed return from before";
const MATCH = "Trust me, this bond has a guaranteed return";
const NOTE = "Promises a client a return";

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();
const see = (page, text) => page.getByText(text).first().waitFor();

async function inspect(page, name) {
    await lookAtBothWidths(page, `supervision-${name}`);
    await accessible(page, `supervision, ${name}`);
}

async function submit(page, name) {
    await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

/** Returns the line that a reviewer hands to the person who runs the archiver. */
async function keyOf(page) {
    await press(page, "My key");
    await inspect(page, "key");
    const line = await page.getByRole("dialog").locator(".mono").textContent();
    await page.keyboard.press("Escape");
    return line;
}

async function createClass(page, server) {
    await page.goto(`${server.url}/records/classes`);
    await press(page, "New class");
    await field(page, "Name").fill("Desk");
    await field(page, "Keep messages for").selectOption({ label: "10 years" });
    await field(page, "Archived").check();
    await field(page, "Compliance reads here").check();
    await inspect(page, "class");
    await submit(page, "Save");
    await see(page, "Archived · Compliance reads here");
}

/** Writes in a sealed room, and goes on after it has become supervised, with the same Megolm session. */
async function writeMessages(page, ask, command) {
    await page.click('button[aria-label="New chat"]');
    await page.click('.dlg .segm button:has-text("Room")');
    await page.fill('input[name="room-name"]', "Bond desk");
    await field(page, "Class").selectOption({ label: "Trading" });
    await submit(page, "Create room");
    await see(page, "This room is archived");
    await say(page, SEALED);
    await until("the archive has the key", async () => {
        const { classes } = await command("archive", "status");
        return classes.some(({ messages, missing }) => messages === 1 && missing === 0);
    });
    const [room_id] = (await ask("GET", "/joined_rooms")).joined_rooms;
    const { class_id } = (await command("class", "list")).classes.find((listed) => listed.class.name === "Desk");
    const changed = await ask("POST", "/../../../_alphorn/v1/compliance/changes", {
        classify_room: { room_id, class_id },
    });
    assert.deepEqual(changed, { proposal_id: null });
    await see(page, "Compliance reads here: from now on");
    await page.getByRole("note").getByText("Compliance reads here.").waitFor();
    for (const text of ["Good morning, Mr Meier", MATCH, "Shall I buy 500?"]) await say(page, text);
    await inspect(page, "room");
    return room_id;
}

async function review(page) {
    await see(page, MATCH);
    await see(page, "Promises: guaranteed return");
    await see(page, "didn’t send Compliance the key");
    assert.equal(await page.getByText("Good morning").count(), 0);
    const [match, unreadable] = [0, 1].map((index) => page.locator("section.card").nth(index));
    await match.getByRole("button", { name: "Show context" }).click();
    await see(page, "Good morning, Mr Meier");
    await see(page, "Shall I buy 500?");
    assert.equal(await page.getByText(SEALED).count(), 0);
    await inspect(page, "queue");
    await unreadable.getByRole("button", { name: "Clear" }).click();
    await field(page, "Note").fill("An old phone");
    await submit(page, "Clear");
    await unreadable.waitFor({ state: "detached" });
    await press(page, "Escalate");
    await field(page, "Note").fill(NOTE);
    await inspect(page, "escalate");
    await submit(page, "Escalate");
    await see(page, "Nothing to review");
    await page.getByRole("radio", { name: "Escalated" }).click();
    await see(page, NOTE);
    await see(page, "Escalated by");
    await inspect(page, "escalated");
}

/** A server that changes a ciphertext or an envelope cannot put words into somebody's mouth. */
async function expectForgeriesRefused(page) {
    const forgeries = [
        (message) => Object.assign(message.event, { ciphertext: `AAAA${message.event.ciphertext.slice(4)}` }),
        (message) => Object.assign(message, { excerpt: `${message.excerpt} ` }),
    ];
    for (const forge of forgeries) {
        await page.route(/review\/items\?outcome=escalated/, async (route) => {
            const json = await (await route.fetch()).json();
            forge(json.items[0].message);
            await route.fulfill({ json });
        });
        await page.getByRole("radio", { name: "Cleared" }).click();
        await see(page, "An old phone");
        await page.getByRole("radio", { name: "Escalated" }).click();
        await see(page, "doesn’t match the archiver’s signature");
        assert.equal(await page.getByText(MATCH).count(), 0);
        await page.unrouteAll({ behavior: "wait" });
    }
}

async function scene({ server, browser }) {
    const start = async (person, path) => {
        const page = await browser.visit({ url: server.url + path }, { width: 1280, height: 800 });
        await signIn(page, person);
        return page;
    };
    const data = join(server.folder, "data");
    const reviewer = await server.person("rita", { shown: "Rita Keller" });
    await run(program(), ["--data-dir", data, "role", "set", "rita", "--reviewer", "--records-manager"]);
    const rita = await start(reviewer, "/records/review");
    await see(rita, "No supervised rooms");
    const rules = join(server.folder, "supervision.toml");
    const lists = '[word_lists]\nPromises = ["guaranteed return"]';
    writeFileSync(rules, `account = "@compliance:${server.name}"\n[reviewers]\n${await keyOf(rita)}\n${lists}\n`);
    const command = await setUpArchive(server, "--supervision", rules);
    await command("archive", "add-supervisor");
    const status = async () => (await command("archive", "status")).supervision;
    await until("the archiver reads", async () => (await status()).words === 1);
    await command("class", "save", "trading", "--name", "Trading", "--days", "3650", "--archive");
    await createClass(rita, server);

    const trader = await server.person("anna", { shown: "Anna Roth" });
    const anna = await start(trader, "/");
    const ask = await server.as(trader, "OLDPHONE");
    const room = encodeURIComponent(await writeMessages(anna, ask, command));
    await until("the archiver has read three messages", async () => (await status()).messages === 3);
    // The first message is sent again. Its session goes on, but the supervisor has the key only from a later index.
    const { chunk } = await ask("GET", `/rooms/${room}/messages?dir=f&limit=100`);
    const sealed = chunk.find(({ type }) => type === "m.room.encrypted");
    await ask("PUT", `/rooms/${room}/send/m.room.encrypted/1`, sealed.content);
    await until("the archiver has examined the copy", async () => (await status()).messages === 4);

    await rita.goto(`${server.url}/records/review`);
    await review(rita);
    await expectForgeriesRefused(rita);
    const files = readdirSync(data).filter((name) => name.startsWith("alphorn.db"));
    const disk = Buffer.concat(files.map((name) => readFileSync(join(data, name))));
    assert.ok(disk.includes("Bond desk"));
    for (const secret of ["guaranteed", NOTE]) assert.ok(!disk.includes(secret), secret);
}

export const tests = {
    "records: members see that Compliance reads, and a reviewer decides about a match": inOrganisation(scene),
};
