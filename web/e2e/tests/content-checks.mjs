// Rules are checked before anything is encrypted. The test judges by what the recipient and the server received.
import assert from "node:assert/strict";
import { offlineReady, say, signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { act } from "./messages.mjs";
import { conversation } from "./talking.mjs";

const API = "/../../../_alphorn/v1/compliance";
const CARD = "4111 1111 1111 1111";
const IBAN = "CH93 0076 2011 6238 5295 7";
const PATIENT = "P-7654321";
const SECRETS = /4111\D{0,3}1111|7654321|6238\D{0,3}5295/;
const FIELD = ".main .cmp textarea";

const field = (page, label) => page.getByLabel(label, { exact: true }).last();
const see = (page, text) => page.getByText(text).first().waitFor();
const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();

async function inspect(page, name) {
    await lookAtBothWidths(page, `checks-${name}`);
    await accessible(page, `content checks, ${name}`);
}

async function write(page, text, where = FIELD) {
    await page.fill(where, text);
    await page.press(where, "Enter");
}

async function answer(page, button) {
    await page.locator(".dlg:has(.check-findings) footer").getByRole("button", { name: button }).click();
    await page.locator(".check-findings").waitFor({ state: "detached" });
}

async function isBlocked(page, text = "This looks like a card number") {
    await see(page, "This can’t be sent here");
    await page.locator(".check-findings", { hasText: text }).waitFor();
    await answer(page, "Go back");
}

async function attachMenu(page, item) {
    await page.click('.main .cmp button[aria-label="Attach"]');
    await page.click(`[role="menuitem"]:has-text("${item}")`);
}

async function defineRules({ server, browser }) {
    const root = await server.as(await server.person("root", { admin: true }));
    const rita = await server.person("rita", { shown: "Rita Keller" });
    const remo = await server.person("remo", { shown: "Remo Caduff" });
    for (const { id } of [rita, remo]) await root("PUT", `${API}/roles/${id}`, { records_manager: true });
    const manager = await server.as(remo);
    const change = (body) => manager("POST", `${API}/changes`, body);
    await change({ save_class: { class_id: "care", class: { name: "Patient care", invitees: "local" } } });
    const rules = {
        cards: { name: "Payment cards", detector: "card_number", action: "block", advice: "Call accounting on 4410." },
        ibans: { name: "Bank accounts", detector: "iban", action: "block", only_with_outsiders: true },
        words: { name: "Diagnoses", detector: "words", terms: ["HIV", "diagnos*"], action: "warn" },
        out: { name: "Care stays in care", detector: "forwarding", action: "block", without_class: false },
    };
    for (const [rule_id, rule] of Object.entries(rules))
        await change({ save_content_rule: { rule_id, rule: { without_class: true, ...rule } } });

    const page = await browser.visit({ url: `${server.url}/records/rules` }, { serviceWorkers: "block" });
    await signIn(page, rita);
    await press(page, "New rule");
    await field(page, "Name").fill("Patient numbers");
    await field(page, "Look for").selectOption("number_format");
    await field(page, "Formats").fill("P-#######");
    await field(page, "Try a text").fill("Call 079 765 43 21");
    await see(page, "The rule finds nothing");
    await field(page, "Try a text").fill("Lab results of p 1234567");
    await see(page, "The rule finds: P 1234567");
    await field(page, "All classes").uncheck();
    await field(page, "What happens").selectOption("ask_reason");
    await inspect(page, "new-rule");
    await press(page, "Save");
    await see(page, "Applies to: Rooms without a class");
    await inspect(page, "rules");
    return { page, change };
}

async function tryEveryWay(a) {
    await a.fill(FIELD, `Her card is ${CARD}`);
    await see(a, "Records managers would see the attempt");
    await inspect(a, "hint");
    await a.press(FIELD, "Enter");
    await see(a, "Call accounting on 4410.");
    await inspect(a, "block");
    await isBlocked(a);
    assert.equal(await a.inputValue(FIELD), `Her card is ${CARD}`);

    await attachMenu(a, "Send later");
    await a.locator(".dlg .chip").first().click();
    await press(a, "Schedule");
    await isBlocked(a);

    await say(a, "Call 079 411 11 11 on 24.12.2026");
    await a.locator(".msg.own .mark, .msg.own [aria-label='Sent']").first().waitFor({ state: "attached" });
    await a.press(FIELD, "ArrowUp");
    await a.waitForSelector(".cmp.editing");
    await write(a, CARD.replaceAll("1", "١"));
    await isBlocked(a);
    await a.press(FIELD, "Escape");

    await act(a, "Call 079", "Thread");
    await write(a, CARD, ".pane .cmp textarea");
    await isBlocked(a);
    await a.locator(".pane").getByRole("button", { name: "Close" }).first().click();

    for (const [name, content, caption] of [
        ["note.txt", "nothing", CARD],
        [`scan_${CARD}.bin`, "\0", ""],
        ["list.csv", `Meier;${CARD}\n`, ""],
    ]) {
        const file = { name, mimeType: "application/octet-stream", buffer: Buffer.from(content) };
        await a.setInputFiles('.main .cmp input[type="file"]', file);
        await write(a, caption);
        await isBlocked(a, caption ? CARD : name);
        await a.click(".cmp .tile button");
    }

    await attachMenu(a, "Poll");
    await a.fill(".dlg input >> nth=0", "Which card?");
    await a.fill('.dlg input[aria-label="Option 1"]', "Mine");
    await a.fill('.dlg input[aria-label="Option 2"]', CARD);
    await press(a, "Create poll");
    await see(a, "This can’t be sent here");
    await inspect(a, "over-poll");
    await a.keyboard.press("Escape");
    await a.fill('.dlg input[aria-label="Option 2"]', "Yours");
    await press(a, "Create poll");
    await a.waitForSelector('.poll:has-text("Yours")');
}

async function warnAndAsk(a) {
    await write(a, "The diagnosis is open");
    await see(a, "Nobody else sees this warning");
    await inspect(a, "warn");
    await answer(a, "Send anyway");

    await write(a, `Bed 12 is ${PATIENT}`);
    await field(a, "Why do you need to send it?").fill("about 765 43 21");
    await see(a, "Please leave out the number");
    await a.keyboard.press("Enter");
    await field(a, "Why do you need to send it?").fill("Handover to the night shift");
    await inspect(a, "reason");
    await answer(a, "Send with reason");
    await a.waitForSelector(`.msg.own:has-text("${PATIENT}")`);
}

/** A rule about outsiders applies as soon as a guest is invited, and a class keeps its messages. */
async function tryRecipients(server, a, anna) {
    const chat = a.url();
    const call = await server.as(anna);
    await call("POST", "/createRoom", { name: "Ward 4", "io.alphorn.class": "care" });
    await a.click('.rrow:has-text("Ward 4")');
    await a.getByLabel("Message Ward 4").waitFor();
    await say(a, "Rounds for P-1111111");
    await a.locator(".msg.own [aria-label='Sent']").first().waitFor({ state: "attached" });
    await act(a, "Rounds for", "Forward");
    await a.click('.dlg .choice label:has-text("Beat")');
    await see(a, "Records managers would see the attempt");
    await inspect(a, "forward-hint");
    await press(a, "Forward");
    await see(a, "doesn’t have the same protection");
    await inspect(a, "forward");
    await isBlocked(a, "Care stays in care");
    await press(a, "Cancel");

    const { room_id } = await call("POST", "/createRoom", { name: "Visitors" });
    await a.click('.rrow:has-text("Visitors")');
    await a.getByLabel("Message Visitors").waitFor();
    // The server would learn a link from the request for its preview.
    await a.fill(FIELD, `http://localhost/cards/${CARD.replaceAll(" ", "-")}`);
    await see(a, "Records managers would see the attempt");
    await Promise.all([a.waitForRequest(/preview_url.*canteen/), a.fill(FIELD, "http://localhost/canteen")]);
    await say(a, "Pay to DE89 3704 0044 0532 0130 00");
    const registered = await fetch(`${server.api}/_matrix/client/v3/register?kind=guest`, {
        method: "POST",
        body: "{}",
    });
    await call("POST", `/rooms/${room_id}/invite`, { user_id: (await registered.json()).user_id });
    await write(a, `Or to ${IBAN}`);
    await isBlocked(a, "Guests or people from other servers");
    await a.goto(chat);
}

async function tryOffline(server, a) {
    await offlineReady(a);
    await a.waitForSelector(FIELD);
    await server.kill();
    await a.reload();
    await write(a, `Offline ${CARD}`);
    await isBlocked(a);
    await write(a, `Offline ${PATIENT}`);
    await field(a, "Why do you need to send it?").fill("The network is down");
    await answer(a, "Send with reason");
    await a.waitForSelector('.msg.wait:has-text("Offline")');
    await server.up();
}

async function tryWithoutChecker(browser, anna, chat) {
    const prepare = (context) => context.route(/assets\/checker-[\w-]+\.js/, (route) => route.abort());
    const page = await browser.visit({ url: chat }, { serviceWorkers: "block", prepare });
    await signIn(page, anna);
    await write(page, `Unchecked ${CARD}`);
    await see(page, "rules can’t be checked right now");
    assert.equal(await page.inputValue(FIELD), `Unchecked ${CARD}`);
    await page.context().close();
}

async function review({ page, change }) {
    await page.getByRole("link", { name: "Blocks and reasons" }).click();
    await see(page, "The network is down");
    for (const text of ["Handover to the night shift", "Payment cards", "Care stays in care", /anna.* · Visitors/i])
        await see(page, text);
    assert.doesNotMatch(await page.textContent("main"), /Diagnoses/);
    await inspect(page, "reports");
    const rule = { name: "Diagnoses", detector: "words", terms: ["HIV"], action: "warn", without_class: true };
    await change({ save_content_rule: { rule_id: "words", rule } });
    await page.getByRole("link", { name: "To confirm" }).click();
    await see(page, "The rule would no longer find: diagnos*");
    await inspect(page, "proposal");
    await press(page, "Review");
    await press(page, "Confirm");
    await see(page, "Nothing is waiting");
    await page.getByRole("link", { name: "Content rules" }).click();
    await page.locator(".card", { hasText: "Payment cards" }).getByRole("button", { name: "Change" }).click();
    await field(page, "What happens").selectOption("warn");
    await see(page, "This weakens the rule");
    await press(page, "Propose");
    await see(page, "A change is waiting for a second person");
}

async function scene(world) {
    const { server } = world;
    const manager = await defineRules(world);
    const { a, b, anna } = await conversation(world, { b: { serviceWorkers: "block" } });
    const requests = [];
    a.context().on("request", (request) => requests.push(`${request.url()} ${request.postData()}`));

    await tryEveryWay(a);
    await warnAndAsk(a);
    await tryRecipients(server, a, anna);
    await tryOffline(server, a);
    await tryWithoutChecker(world.browser, anna, a.url());
    await say(a, "That is all");

    const expected = ["Call 079", "Which card?", "The diagnosis", "Bed 12", `Offline ${PATIENT}`, "That is all"];
    for (const text of expected) await b.waitForSelector(`.main .msg:has-text("${text}")`);
    assert.doesNotMatch(await b.textContent(".main"), /4111 1111|Rounds for/);
    assert.equal((await server.events(b)).length, expected.length);
    const { delayed_events } = await (await server.as(anna))("GET", "/../unstable/org.matrix.msc4140/delayed_events");
    assert.deepEqual(delayed_events, []);
    await review(manager);
    assert.ok(requests.some((request) => request.includes("Handover")));
    assert.deepEqual(
        requests.filter((request) => SECRETS.test(request) || request.includes("/upload?")),
        [],
    );
}

export const tests = {
    "content checks: the recipient receives only what the rules allow": Object.assign(scene, {
        server: { settings: ["registration.allow_guests=true", "link_previews.enabled=true"] },
    }),
};
