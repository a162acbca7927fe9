// Anna moves her account from one site to the other.
import { say, signIn, until } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { startSites } from "../sites.mjs";
import { accessible } from "./accessibility.mjs";
import { createKey } from "./security.mjs";

async function openAccount(page, server) {
    await page.goto(`${server.url}/settings/account`);
    await page.waitForSelector(".move");
}

async function confirm(page, person) {
    await page.fill('.dlg input[type="password"]', person.password);
    await page.press('.dlg input[type="password"]', "Enter");
}

/** Anna has a recovery key, and a message of her chat with Beat is in her key backup. */
async function beforeMove(hochmatt, browser) {
    const [anna, beat] = [await hochmatt.person("anna", { shown: "Anna Meier" }), await hochmatt.person("beat")];
    const [a, b] = await Promise.all([browser.visit(hochmatt), browser.visit(hochmatt)]);
    await Promise.all([signIn(a, anna), signIn(b, beat)]);
    const key = await createKey(a);
    await a.click('button[aria-label="New chat"]');
    await a.fill('input[name="person"]', "beat");
    await a.click('.dlg footer button:has-text("Start")');
    await a.waitForSelector('.main[data-members="2"]');
    await say(a, "Bed 12 is free.");
    const ask = await hochmatt.as(anna);
    const residency = { type: "io.alphorn.residency", content: { labels: ["clinical"] } };
    await ask("POST", "/createRoom", { name: "Tumour board", initial_state: [residency] });
    await until("the key is in the backup", async () => (await ask("GET", "/room_keys/version")).count > 0);
    return { anna, a, b, key };
}

async function move({ server: { hochmatt, seeburg }, browser }) {
    const [{ anna, a, b, key }, newAnna] = await Promise.all([beforeMove(hochmatt, browser), seeburg.person("anna")]);
    await openAccount(a, hochmatt);
    await a.click('.move button:has-text("Move to another site")');
    await a.fill('input[name="other-account"]', newAnna.id);
    await a.click('.dlg footer button:has-text("Continue")');
    await a.waitForSelector('.dlg details:has-text("isn’t allowed to hold") li:has-text("Tumour board")');
    await accessible(a, "the preview of a move");
    await lookAtBothWidths(a, "move-preview");
    await a.click('.dlg footer button:has-text("Start the move")');
    await confirm(a, anna);
    await a.waitForSelector(`.move:has-text("Now sign in as ${newAnna.id}")`);
    await lookAtBothWidths(a, "move-offered", ".move");

    const n = await browser.visit(seeburg);
    await signIn(n, newAnna);
    await openAccount(n, seeburg);
    await n.click('.move button:has-text("Take over my previous account")');
    await n.fill('input[name="other-account"]', anna.id);
    await n.click('.dlg footer button:has-text("Take over")');
    await confirm(n, newAnna);
    await n.fill('input[name="old-recovery"]', key);
    await n.click('button:has-text("Unlock earlier messages")');
    await n.waitForSelector("text=Your earlier messages are unlocked.");
    await lookAtBothWidths(n, "move-done", ".move");
    await n.click('.rail a:has-text("Chats")');
    await n.click('.rrow:has-text("beat")');
    await n.waitForSelector('.msg:has-text("Bed 12 is free.")');
    await a.waitForSelector(`.bar:has-text("You have moved to ${newAnna.id}")`);

    await b.click('.rrow:has-text("Anna Meier")');
    await b.waitForSelector('.moved-notice:has-text("has moved to Seeburg")');
    await lookAtBothWidths(b, "move-colleague");
    await b.click(".moved-notice button");
    await b.waitForSelector(".moved-notice", { state: "detached" });
    await say(b, "Good luck in Seeburg.");
    await n.waitForSelector('.msg:has-text("Good luck in Seeburg.")');
    const ask = await seeburg.as(newAnna);
    await until("the new backup has the old key", async () => (await ask("GET", "/room_keys/version")).count >= 2);

    const late = await browser.visit(hochmatt);
    await late.fill('input[name="user"]', anna.name);
    await late.fill('input[name="password"]', anna.password);
    await late.click('button[type="submit"]');
    await late.waitForSelector(`[role="alert"]:has-text("Sign in there as ${newAnna.id}") a`);
    await lookAtBothWidths(late, "move-sign-in");
}

export const tests = {
    "sites: an account moves, reads its earlier messages, and colleagues follow": Object.assign(move, {
        start: startSites,
    }),
};
