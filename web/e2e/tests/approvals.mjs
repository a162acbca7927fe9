// Approvals from the first key officers to an exported proof, which two verifiers check without the server.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { inOrganisation, program, say, signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";

const SCRIPT = fileURLToPath(new URL("../../../tests/capabilities/approve_requests/verify.py", import.meta.url));
const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const DETAILS = "CHF 14 280.00\nTo: Depot Nordwand AG, Zürich\n<b>120</b>  vials, *today*";
const REASON = "Falsche Kostenstelle";

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();

async function inspect(page, name) {
    await look(page, `approvals-${name}`);
    await page.evaluate(`window.axe || (function () { ${AXE} }).call(window); 0`);
    const { violations } = await page.evaluate(() => window.axe.run({ runOnly: ["wcag2a"] }));
    assert.deepEqual(
        violations.map(({ id, nodes }) => `${name}: ${id} ${nodes[0].html}`),
        [],
    );
}

async function submit(page, name) {
    await press(page, name);
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

async function sign(page, name = "Sign") {
    await page.getByRole("dialog").getByRole("checkbox").check();
    await submit(page, name);
}

async function choose(page, label, person) {
    await press(page, label);
    if (page === person.page) await press(page, "Choose myself");
    else await page.locator(`[role="option"][data-person="${person.id}"]`).click();
}

async function download(page, name) {
    const [file] = await Promise.all([page.waitForEvent("download"), press(page, name)]);
    return file.path();
}

/** The exit codes of both verifiers. */
function verify(proof, trust) {
    const python = ["/usr/bin/python3", "python3"].find((name) => spawnSync(name, ["-c", "import nacl"]).status === 0);
    return [
        spawnSync(program(), ["approvals", "verify", proof, "--trust", trust]).status,
        spawnSync(python, [SCRIPT, trust, proof]).status,
    ];
}

async function prepare(server, browser) {
    const rita = await server.person("rita", { shown: "Rita Keller", admin: true });
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const ben = await server.person("ben", { shown: "Ben Caduff" });
    const api = await server.as(rita);
    const initial_state = [{ type: "m.room.encryption", content: { algorithm: "m.megolm.v1.aes-sha2" } }];
    const { room_id } = await api("POST", "/createRoom", {
        name: "Treasury",
        invite: [anna.id, ben.id],
        initial_state,
    });
    for (const person of [anna, ben]) await (await server.as(person))("POST", `/join/${room_id}`, {});
    const start = async (person, options) => {
        person.page = await browser.visit({ url: `${server.url}/approvals/keys` }, options);
        await signIn(person.page, person);
        person.key = await person.page.locator(".ap-key").textContent();
        await until(
            "the key is published",
            async () => (await api("POST", "/keys/query", { device_keys: { [person.id]: [] } })).master_keys[person.id],
        );
    };
    await start(rita, { width: 1280, height: 800 });
    await start(anna, { width: 1280, height: 800, colorScheme: "dark" });
    await start(ben, { width: 360, height: 740, language: "de-CH" });
    return { rita, anna, ben };
}

async function appointOfficers({ rita, anna, ben }) {
    await open(rita.page, "Key officers");
    await press(rita.page, "Choose key officers");
    for (const person of [rita, anna]) await choose(rita.page, "Add key officer", person);
    await press(rita.page, "Propose");
    await sign(rita.page);
    await open(anna.page, "Key officers");
    await press(anna.page, "Review and sign");
    await sign(anna.page);
    await look(anna.page, "approvals-officers");
    for (const [{ page }, person] of [
        [anna, rita],
        [rita, anna],
        [rita, ben],
    ]) {
        await open(page, "Keys");
        await choose(page, "Confirm a key", person);
        assert.equal(await page.getByRole("dialog").locator(".ap-key").textContent(), person.key);
        await look(page, "approvals-keys");
        await sign(page);
    }
}

async function createPolicy({ rita, anna, ben }, tokenHash) {
    const { page } = rita;
    await open(page, "Policies");
    await open(page, "New policy");
    await field(page, "Name").fill("Payments");
    assert.equal(await field(page, "Identifier").inputValue(), "payments");
    await field(page, "Name of the group").fill("Accounting");
    for (const person of [rita, ben]) await choose(page, "Add approver", person);
    await field(page, "Approvals needed").selectOption("1");
    await press(page, "Add group");
    await field(page, "Name of the group").fill("Management");
    await choose(page, "Add approver", anna);
    await field(page, "Order").selectOption("true");
    await choose(page, "Add requester", rita);
    await press(page, "Add system");
    await field(page, "Identifier of the system").fill("ledger");
    await field(page, "Hash of its token").fill(tokenHash);
    await inspect(page, "editor");
    await press(page, "Review and sign");
    await sign(page);
    await open(anna.page, "Policies");
    await press(anna.page, "Review and sign");
    await look(anna.page, "approvals-proposal");
    await sign(anna.page);
    await open(anna.page, "Key officers");
    return download(anna.page, "Export trust file");
}

async function ask(page, subject) {
    await open(page, "Ask for approval");
    await field(page, "Encrypted chat").selectOption({ label: "Treasury" });
    await field(page, "Subject").fill(subject);
    await page.getByLabel("Details").fill(`${DETAILS}\u202e`);
    await look(page, "approvals-form");
    await press(page, "Review and sign");
    await submit(page, "Sign and send");
    await page.getByRole("button", { name: "Withdraw request" }).waitFor();
    assert.equal(await page.getByRole("button", { name: "Approve", exact: true }).count(), 0);
}

async function openOnPhone(page, subject) {
    await open(page, "Zurück");
    await open(page, "Zu entscheiden");
    await look(page, "approvals-phone-inbox");
    await open(page, subject);
}

async function approve({ rita, anna, ben }) {
    await ask(rita.page, "Emergency purchase");
    await openOnPhone(ben.page, "Emergency purchase");
    await press(ben.page, "Freigeben");
    const shown = await ben.page.getByRole("dialog").locator(".ap-text").textContent();
    await inspect(ben.page, "phone-decision");
    await sign(ben.page, "Signiert freigeben");
    await look(ben.page, "approvals-phone-request");
    await open(anna.page, "Chats");
    await anna.page.getByText("Treasury").first().click();
    await anna.page.locator('.rail a[href="/approvals"] .badge').waitFor();
    await anna.page.locator(".ap-card").waitFor();
    await look(anna.page, "approvals-card");
    await open(anna.page, "Review and decide");
    await press(anna.page, "Approve");
    await sign(anna.page, "Approve and sign");
    const proof = await download(anna.page, "Export proof");
    await inspect(anna.page, "request");
    assert.equal(shown, `Emergency purchase\n${DETAILS}`);
    assert.equal(JSON.parse(readFileSync(proof, "utf8")).content.text, shown);
    return proof;
}

async function decline({ rita, ben }) {
    await ask(rita.page, "Second purchase");
    await openOnPhone(ben.page, "Second purchase");
    await press(ben.page, "Ablehnen");
    await field(ben.page, "Begründung").fill(REASON);
    const [sent] = await Promise.all([ben.page.waitForRequest(/decision$/), submit(ben.page, "Ablehnen")]);
    assert.ok(!Buffer.from(sent.postDataJSON().payload, "base64url").includes(REASON));
    await rita.page.getByText(REASON).waitFor();
}

/** A server that shows another text than the one in the request gets no signature. */
async function refuseOtherText(server, page, token) {
    const url = `${server.api}/_alphorn/v1/approvals/policies/payments/requests/4711`;
    const body = JSON.stringify({ text: "Invoice of CHF 90 000" });
    await page.context().route(/v1\/approvals\/(inbox|requests)/, async (route) => {
        const response = await route.fetch();
        await route.fulfill({ response, body: (await response.text()).replace("90 000", "90") });
    });
    assert.ok((await fetch(url, { method: "PUT", headers: { Authorization: `Bearer ${token}` }, body })).ok);
    await open(page, "All requests");
    await page.getByRole("link", { name: "System ledger" }).waitFor();
    await look(page, "approvals-history");
    await open(page, "Chats");
    await page.getByText("Treasury").first().click();
    await say(page, `${server.url}/approvals/request/payments.ledger.4711`);
    await page.locator(".msg").getByRole("link", { name: "payments.ledger.4711" }).click();
    await page.getByText("The text does not match the request").waitFor();
    assert.equal(await page.getByRole("button", { name: "Approve", exact: true }).count(), 0);
    await page.context().unrouteAll({ behavior: "ignoreErrors" });
}

async function scene({ server, browser }) {
    const { token, token_sha256 } = JSON.parse(spawnSync(program(), ["--json", "approvals", "token"]).stdout);
    const people = await prepare(server, browser);
    await appointOfficers(people);
    const trust = await createPolicy(people, token_sha256);
    const proof = await approve(people);
    await decline(people);
    await refuseOtherText(server, people.rita.page, token);
    await server.kill();

    const exported = readFileSync(proof, "utf8");
    const files = readdirSync(server.folder, { recursive: true, withFileTypes: true }).filter((entry) =>
        entry.isFile(),
    );
    const stored = Buffer.concat(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))));
    const texts = ["Invoice of CHF", "Nordwand", JSON.parse(exported).content.salt];
    assert.deepEqual(
        texts.map((text) => stored.includes(text)),
        [true, false, false],
    );
    assert.deepEqual(verify(proof, trust), [0, 0]);
    writeFileSync(proof, exported.replace("14 280", "94 280"));
    assert.deepEqual(verify(proof, trust), [1, 1]);
}

export const tests = {
    "two people approve an encrypted request, and its proof is valid without the server": inOrganisation(scene),
};
