// From an empty data directory to two people who talk, with only what the screen shows.
import assert from "node:assert/strict";
import { say } from "../harness.mjs";
import { look } from "../look.mjs";

/** The certificate of a new server is not installed on this machine. */
const DEVICE = { ignoreHTTPSErrors: true };

async function next(page) {
    await page.click('button[type="submit"]');
}

export async function twoPeopleTalk({ server, browser }) {
    const a = await browser.visit(server, DEVICE);

    // The printed address contains the code.
    await a.fill('input[name="organisation"]', "Spital Hochmatt");
    await a.fill('input[name="serverName"]', "localhost");
    await next(a);
    await a.waitForSelector('.field-error:has-text("only for testing")');
    await a.fill('input[name="serverName"]', "hochmatt.example");
    await next(a);

    await a.waitForSelector('.reach.ok:has-text("leads to your server")');
    assert.equal(await a.locator('.choice:has-text("localhost"), .choice:has-text("127.0.0.1")').count(), 0);
    await next(a);
    await a.waitForSelector('.choice:has-text("Create one for this server")');
    await next(a);
    const anna = { name: "anna", password: "anna-in-the-alps" };
    await a.fill('input[name="user"]', anna.name);
    await a.fill('input[name="password"]', anna.password);
    await a.fill('input[name="again"]', anna.password);
    await next(a);

    await a.waitForSelector('h1:has-text("Invite your team")');
    const link = await a.locator("output").innerText();
    assert.ok(link.startsWith(new URL(server.url).origin), `${link} works on other machines`);
    await a.click('a:has-text("Open Alphorn")');
    await a.waitForSelector(".side, .tabs");

    const b = await browser.visit({ url: link }, DEVICE);
    await b.fill('input[name="user"]', "beat");
    await b.fill('input[name="password"]', "beat-in-the-alps");
    await b.fill('input[name="again"]', "beat-in-the-alps");
    await next(b);
    await b.waitForSelector(".side, .tabs");

    await a.click('button[aria-label="New chat"]');
    await a.fill('input[name="person"]', "beat");
    await a.click('.dlg footer button:has-text("Start")');
    await a.waitForSelector(".cmp textarea");
    // Until the server has joined him, the row is an invitation, which is no link.
    await b.click("a.rrow");
    await b.waitForSelector(".cmp textarea");
    await a.waitForSelector('.main[data-members="2"]');
    const request = a.waitForRequest(/\/send\/m\.room\./);
    await say(a, "The coffee is still warm.");
    assert.match((await request).url(), /m\.room\.encrypted/);
    await b.waitForSelector('.msg:has-text("The coffee is still warm.")');
    return [a, b];
}

async function wrongCode({ server, browser }) {
    const page = await browser.visit({ url: new URL(server.url).origin }, DEVICE);
    await page.fill('input[name="code"]', "AAAA-BBBB-CCCC");
    await next(page);
    await page.waitForSelector('.field-error:has-text("code")');
    const [, code] = /the code (\S+)\./.exec(server.printed);
    await page.fill('input[name="code"]', code.toLowerCase().replaceAll("-", " "));
    await next(page);
    await page.waitForSelector('input[name="serverName"]');
}

async function certificateFails({ server, browser }) {
    const page = await browser.visit(server, { ...DEVICE, width: 360, height: 900 });
    await page.fill('input[name="serverName"]', "hochmatt.example");
    await next(page);
    await page.click('.choice:has-text("hochmatt.example")');
    await next(page);
    await page.waitForSelector('input[name="certificate"]:focus');
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await page.fill('input[name="user"]', "anna");
    for (const name of ["password", "again"]) await page.fill(`input[name="${name}"]`, "anna-in-the-alps");
    await next(page);
    await page.waitForSelector('.setup-detail:has-text("cannot use the certificate authority")');
    await look(page, "setup-acme", { full: true });
    await page.click('.choice:has-text("Create one for this server")');
    await next(page);
    await page.click('button:has-text("Start the server")');
    const opening = page.context().waitForEvent("page");
    await page.click('a:has-text("Open Alphorn")', { modifiers: ["ControlOrMeta"] });
    await opening;
    assert.ok(await page.locator('h1:has-text("Invite your team")').isVisible(), "the invitation stays open");
}

export const tests = {
    "if the certificate authority fails, the setup offers the other certificates": Object.assign(certificateFails, {
        unnamed: true,
    }),
    "an empty server is set up in the browser, and two people talk": Object.assign(twoPeopleTalk, { unnamed: true }),
    "the setup page only accepts the code on the terminal": Object.assign(wrongCode, { unnamed: true }),
};
