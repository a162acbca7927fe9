// The administration: people, audit log, operation.
import assert from "node:assert/strict";
import { consoleErrors, offlineReady, program, run, say, signIn, until } from "../harness.mjs";
import { accessible } from "./accessibility.mjs";
import { look, lookAtBothWidths } from "../look.mjs";
import { expect, settled } from "../signs.mjs";
import { prepared } from "../prepared.mjs";

/** The entries with more than one page. */
const ENTRIES = {
    People: ["Invitations", "Groups", "Unreachable people", "Directory", "Move in"],
    "Rooms and spaces": ["Reports", "Files"],
    Alerts: ["Roles", "Places", "Integrations", "Official warnings"],
    Channels: ["Phone system"],
    Backups: ["Failover drills"],
    System: ["Operation", "Storage", "Calls", "Nodes", "Sites"],
    Compliance: ["Audit log", "Compliance roles", "Records"],
    Settings: ["Webhooks and bots", "Bridges"],
};

/** Opens a page of the administration: its entry, and then its tab or its item in the menu. */
export async function section(page, name) {
    const entry = Object.keys(ENTRIES).find((one) => ENTRIES[one].includes(name));
    await page
        .locator(".adm-nav")
        .getByRole("link", { name: new RegExp(`^${entry ?? name}`) })
        .click();
    if (entry) {
        const tabs = page.locator(`.adm-tabs[aria-label="${entry}"][aria-busy="false"]`);
        await tabs.waitFor();
        const tab = tabs.getByRole("link", { name });
        if (await tab.count()) await tab.click();
        else {
            await tabs.getByRole("button", { name: "More" }).click();
            await page.getByRole("menuitem", { name }).click();
        }
    }
    await page.waitForSelector(name === "Records" ? ".al-main h1" : `:is(.adm-main, .al-main) h1:has-text("${name}")`);
}

/** The same from anywhere, in a wide window. */
export async function adminPage(page, name) {
    await page.click('.rail a:has-text("Admin")');
    await section(page, name);
}

/** The tabs of the open entry. */
export async function tabsOf(page) {
    await page.waitForSelector('.adm-tabs[aria-busy="false"]');
    return page.locator(".adm-tabs a").allTextContents();
}

export const administrator = prepared("administrator", ".rail", async ({ server, browser }) => {
    const anna = await server.person("anna", { admin: true, shown: "Anna Meier" });
    const a = await browser.visit(server);
    await signIn(a, anna);
    return { anna, a };
});

export const act = async (page, verb) => {
    await page.click(`.dlg footer button:has-text("${verb}")`);
    await page.waitForSelector(".dlg", { state: "detached" });
};

export const tests = {
    "an administrator invites a user by link, locks and unlocks the account, and the audit log shows it": async (
        world,
    ) => {
        const { server, browser } = world;
        const { a } = await administrator(world);
        await a.click('.rail a:has-text("Admin")');
        await section(a, "People");
        assert.deepEqual(await a.locator(".adm-nav a").allTextContents(), [
            "Readiness",
            "People",
            "Rooms and spaces",
            "Alerts",
            "Channels",
            "Backups",
            "System",
            "Compliance",
            "Settings",
            "Manual",
        ]);
        assert.deepEqual(await tabsOf(a), ["People", "Invitations", "Groups", "Unreachable people"]);
        await a.waitForSelector('.tbl tr:has-text("Anna Meier") .tag:has-text("Administrator")');
        await lookAtBothWidths(a, "people");
        await a.click('button:has-text("Invite")');
        await a.fill('input[name="shown-name"]', "Dr. Chiara Pedretti");
        assert.equal(await a.inputValue('input[name="user-name"]'), "c.pedretti");
        await look(a, "invite");
        await accessible(a, "invite");
        await a.click('.dlg footer button:has-text("Create link")');
        const link = await a.locator(".dlg .copied output").textContent();
        assert.match(link, /\/#\/invitation\/\S+$/);
        await a.waitForSelector(".dlg .qr-box svg path");
        await look(a, "invite-link");
        await a.click('.dlg footer button:has-text("Done")');
        await a.waitForSelector('.tbl tr:has-text("Chiara Pedretti") .tag:has-text("Invited")');

        // Opening the link sets a password and signs in.
        const c = await browser.visit(server);
        await c.goto(server.url + link.slice(link.indexOf("/#/")));
        await c.reload();
        await join(c);
        await a.click('.tbl tr:has-text("Chiara Pedretti") .tbl-open');
        await a.click('.pane button:has-text("Message")');
        await a.waitForSelector(".cmp textarea");
        await say(a, "Welcome");
        await c.click('.rrow.invitation button:has-text("Accept")');
        await c.waitForSelector('.msg:has-text("Welcome")');
        await say(c, "Good morning");
        await a.waitForSelector('.msg:has-text("Good morning")');

        await a.click('.rail a:has-text("Admin")');
        await section(a, "People");
        await a.fill(".adm-main .adm-search input", "chi");
        await until("one is found", async () => (await a.locator(".tbl tbody tr").count()) === 1);
        await a.focus(".tbl-open");
        await a.keyboard.press("Enter");
        await a.waitForSelector(".pane .device");
        await look(a, "person");
        await accessible(a, "person");
        await a.click('.pane button:has-text("Lock account")');
        await a.fill('.dlg input[name="reason"]', "Badge was found in the car park");
        await look(a, "lock");
        await act(a, "Lock account");
        await a.waitForSelector('.tbl tr:has-text("Chiara Pedretti") .tag:has-text("Locked")');
        await a.click('.pane button:has-text("Unlock account")');
        await act(a, "Unlock account");
        await a.waitForSelector('.pane button:has-text("Lock account")');

        await section(a, "Invitations");
        await a.click('button:has-text("New code")');
        await a.fill('.dlg input[name="uses"]', "many");
        await a.click('.dlg footer button:has-text("Create")');
        await a.waitForSelector('.dlg .field-error:has-text("Enter a number")');
        await a.fill('.dlg input[name="uses"]', "12");
        await look(a, "token");
        await a.click('.dlg footer button:has-text("Create")');
        const token = await a.locator(".dlg .copied output").textContent();
        await a.click('.dlg footer button:has-text("Done")');
        await a.waitForSelector(`.tbl tr:has-text("${token}"):has-text("0 of 12") .tag:has-text("Valid")`);
        await lookAtBothWidths(a, "invitations");
        await accessible(a, "invitations");
        await a.click(`.tbl tr:has-text("${token}") .act button`);
        await act(a, "Revoke");
        await until(
            "it ended",
            async () =>
                (await a.locator(`.tbl tr:has-text("${token}"):not(:has(.tag:has-text("Revoked")))`).count()) === 0,
        );

        await section(a, "Audit log");
        await a.waitForSelector('.adm-card:has-text("Verified: all entries up to")');
        await a.waitForSelector('.tbl tr:has(.b:text-is("Locked an account")):has-text("anna")');
        await a.click('.tbl tr:has(.b:text-is("Locked an account")) .tbl-open');
        await a.waitForSelector('.tbl tr.below:has-text("Badge was found in the car park")');
        await look(a, "audit");
        await accessible(a, "audit log");
        await a.selectOption('select[aria-label="Category"]', "tokens");
        await until("tokens only", async () => {
            const rows = await a.locator(".tbl tbody tr").allTextContents();
            return rows.length === 2 && rows.every((row) => /invitation code/.test(row));
        });

        // Unused features have no tab, and pages that were merged keep their address.
        await section(a, "Settings");
        assert.deepEqual(await tabsOf(a), ["Settings"]);
        await section(a, "Storage");
        assert.deepEqual(await tabsOf(a), ["Operation", "Storage", "Calls"]);
        await a.goto(`${server.url}/admin/tokens`);
        await a.waitForSelector('.adm-tabs [aria-current]:text-is("Invitations")');
        await a.waitForSelector('.adm-main h2:text-is("Invitation codes")');
        assert.deepEqual(consoleErrors(a), []);
    },

    "the overview shows the next step, and the emergency number is shown when no node answers": async (world) => {
        const { server } = world;
        const { a } = await administrator(world);
        const api = await apiOf(server, "anna");
        const room = await api("POST", "/createRoom", {
            name: "Emergencies",
            room_alias_name: "emergencies",
            preset: "public_chat",
        });
        await a.click('.rail a:has-text("Admin")');
        await a.click('summary:has-text("Good to know")');
        await a.click('summary:has-text("In order")');
        await a.waitForSelector('[data-line="machines"]:has-text("Running on a single node")');
        await a.waitForSelector('[data-line="phone"] a:has-text("Add number")');
        // A sole administrator closes these gaps alone.
        for (const [line, button] of [
            ["senders", "Let me send alerts"],
            ["templates", "Add standard templates"],
        ]) {
            await a.click(`[data-line="${line}"][data-state="gap"] button:has-text("${button}")`);
            await a.waitForSelector(`[data-line="${line}"][data-state="ready"]`);
        }
        await look(a, "overview");
        await accessible(a, "overview");
        await section(a, "Settings");
        await a.fill('input[name="phone"]', "ask Anna");
        await a.click('.settings-form button[type="submit"]');
        await a.waitForSelector('.field-error:has-text("Use only digits")');
        await a.fill('input[name="phone"]', "4400");
        await a.selectOption('select[name="channel"]', { label: "Emergencies" });
        await a.fill('input[name="organisation"]', "Hospital of Hochmatt");
        await a.fill('input[name="message"]', "Drill at ten: node C is switched off. Nothing is lost.");
        await a.click('.settings-form button[type="submit"]');
        await a.waitForSelector('.dlg:has-text("4 changes apply")');
        await act(a, "Save");
        await until("all is saved", () => a.locator('.settings-form button[type="submit"][disabled]').count());
        await look(a, "settings");
        await accessible(a, "settings");
        const told = await (await fetch(`${server.api}/_alphorn/v1/organisation`)).json();
        assert.equal(told.emergency_phone, "4400");
        assert.equal(told.name, "Hospital of Hochmatt");
        await section(a, "Nodes");
        await a.waitForSelector('.tbl tr:has-text("Machine") .tag:has-text("Online")');
        await look(a, "nodes");
        await section(a, "Storage");
        await a.waitForSelector(".figures dd");
        await look(a, "storage");
        await accessible(a, "storage");
        await a.click('.rail a:has-text("Chats")');
        // The announcement is above the room list until it is closed, and on the sign-in page.
        await a.waitForSelector('.side .announcement:has-text("Drill at ten")');
        await look(a, "announcement");
        await accessible(a, "announcement");
        await a.click('.announcement button[aria-label="Dismiss announcement"]');
        await a.waitForSelector(".announcement", { state: "detached" });
        const stranger = await world.browser.visit(server);
        await stranger.waitForSelector('.si .announcement:has-text("Drill at ten")');
        await look(stranger, "announcement-sign-in");
        await accessible(stranger, "announcement where one signs in");
        await offlineReady(a);
        await server.kill();
        await a.waitForSelector('.still .emergency:has-text("urgent, call 4400") a[href="tel:4400"]');
        await a.waitForSelector(
            `.still .emergency a[href*="${encodeURIComponent(room.room_id)}"]:has-text("Emergencies")`,
        );
        await a.waitForSelector('.slot a[href="tel:4400"]');
        await look(a, "offline-emergency");
        // Nothing covers the page.
        await a.click('.rrow:has-text("Emergencies")');
    },

    "a reported message is reviewed, its room closed and reopened, and its files deleted": async (world) => {
        const { server } = world;
        const { a } = await administrator(world);
        await server.person("beat", { shown: "Beat Lüthi" });
        const anna = await apiOf(server, "anna");
        const beat = await apiOf(server, "beat");
        const { room_id } = await beat("POST", "/createRoom", {
            name: "Buy and sell",
            preset: "private_chat",
            invite: ["@anna:localhost"],
        });
        const room = encodeURIComponent(room_id);
        await anna("POST", `/rooms/${room}/join`, {});
        const { event_id } = await beat("PUT", `/rooms/${room}/send/m.room.message/1`, {
            msgtype: "m.text",
            body: "Cheap <b>watches</b>",
        });
        await beat("PUT", `/rooms/${room}/send/m.room.message/2`, {
            msgtype: "m.file",
            body: "list.txt",
            url: await upload(server, beat, "list.txt"),
        });
        await anna("POST", `/rooms/${room}/report/${encodeURIComponent(event_id)}`, { reason: "Advertising" });
        await a.click('.rail a:has-text("Admin")');
        await section(a, "Reports");
        await a.click('.tbl tr:has-text("Advertising") .tbl-open');
        await a.waitForSelector('.below blockquote:has-text("Cheap <b>watches</b>")');
        await look(a, "report");
        await accessible(a, "reports");
        await a.fill('.below input[name="note"]', "Talked with Beat");
        await a.click('.below button:has-text("Mark as resolved")');
        await a.waitForSelector('.tbl tr:has-text("Advertising") .tag:has-text("Resolved")');
        await a.click('.below a:has-text("Buy and sell")');
        await a.waitForSelector('.pane h3:has-text("Buy and sell")');
        await a.waitForSelector('.pane .who:has-text("Beat Lüthi")');
        await look(a, "room");
        await accessible(a, "room");
        await a.click('.pane button:has-text("Delete files")');
        await act(a, "Delete files");
        await a.waitForSelector('.toast:has-text("1 file deleted")');
        await a.click('.pane button:has-text("Close room")');
        await a.waitForSelector('.dlg:has-text("2 members are removed")');
        await act(a, "Close room");
        await a.waitForSelector('.tbl tr:has-text("Buy and sell") .tag:has-text("Closed")');
        await assert.rejects(
            beat("PUT", `/rooms/${room}/send/m.room.message/3`, { msgtype: "m.text", body: "More" }),
            /403/,
        );
        await a.click('.pane button:has-text("Reopen room")');
        await act(a, "Reopen room");
        await a.click('.pane button:has-text("Delete room content")');
        await a.waitForSelector('.dlg:has-text("permanently closed")');
        await act(a, "Delete room content");
        await a.waitForSelector('.tbl tr:has-text("Buy and sell") .tag:has-text("Deleting content")');
        await a.waitForSelector('.pane:has-text("Unnamed room") .tag:has-text("Content deleted")');
        assert.equal(await a.locator('.pane button:has-text("Reopen room")').count(), 0);
        await section(a, "Files");
        await a.waitForSelector('.adm-main:has-text("No files")');
        await section(a, "Audit log");
        await a.waitForSelector('.tbl tr:has(.b:text-is("Closed a room and removed its members"))');
        await a.waitForSelector('.tbl tr:has(.b:text-is("Deleted files in a room"))');
        await a.waitForSelector('.tbl tr:has(.b:text-is("Deleted the content of a room"))');
        await a.waitForSelector('.tbl tr:has(.b:text-is("Resolved a report"))');
    },

    "each person sees the pages of her job, and finds those that have moved": async ({ server, browser }) => {
        const [root, mirjam, nina] = await Promise.all(
            ["root", "mirjam", "nina"].map((name) => server.person(name, { admin: name === "root" })),
        );
        const alphorn = (...words) => run(program(), ["--data-dir", `${server.folder}/data`, ...words]);
        await alphorn("alert", "roles", "mirjam", "--officer");
        const enter = async (person) => {
            const page = await browser.visit(server);
            await signIn(page, person);
            await page.click('.rail a:has-text("Alerts")');
            await page.waitForSelector(".al-main");
            await settled(server, page);
            return page;
        };

        const nurse = await enter(nina);
        await expect(nurse.locator(".side .nav a")).toHaveText(["My alerts", "Emergency folder"]);
        await expect(nurse.locator(".rail > a", { hasText: /Admin|Approvals|Records/ })).toHaveCount(0);
        await nurse.goto(`${server.url}/alerts/contact`);
        await nurse.waitForURL("**/settings/notifications");
        await nurse.close();

        const officer = await enter(mirjam);
        await adminPage(officer, "Roles");
        await expect(officer.locator(".adm-nav a")).toHaveText(["Alerts", "Channels", "Manual"]);
        await officer.getByRole("searchbox").fill("password");
        await officer.getByText("Nothing found").waitFor();
        await officer.close();

        const a = await enter(root);
        await expect(a.locator(".rail > a", { hasText: "Approvals" })).toHaveCount(0);
        await a.goto(`${server.url}/alerts/phone-system`);
        await a.waitForURL("**/admin/phone-system");
        await a.getByLabel("SIP user").waitFor();
        await section(a, "Backups");
        await settled(server, a);
        await expect(a.getByText("Failover drills")).toHaveCount(0);

        const search = a.locator(".adm-nav").getByRole("searchbox");
        await search.fill("rota");
        await search.press("Enter");
        await a.getByText("Planners create rotas").waitFor();
        await a.goBack();
        await search.fill("how to remove a user");
        await expect(a.locator(".adm-find a").first()).toHaveText("People");
        await search.fill("hotline");
        await look(a, "admin-search");
        await accessible(a, "admin-search");
        await search.press("ArrowDown");
        await a.keyboard.press("Enter");
        await expect(a.locator('input[name="support"]')).toBeFocused();
    },

    "other users see no link to the administration and get no data": async ({ server, browser }) => {
        const beat = await server.person("beat");
        const b = await browser.visit(server);
        const link = b.locator('.rail a:has-text("Admin")');
        await Promise.all([b.waitForResponse(/\/v1\/start$/), signIn(b, beat)]);
        await settled(server, b);
        await expect(link).toHaveCount(0);
        assert.deepEqual(consoleErrors(b), []);
        await b.goto(`${server.url}/admin/people`);
        await b.waitForSelector("text=Only administrators can open this page");
        await expect(link).toHaveCount(0);
    },
};

async function join(page) {
    const fields = page.locator('input[type="password"]');
    await fields.first().waitFor();
    for (let at = 0; at < (await fields.count()); at++) await fields.nth(at).fill("correct horse battery");
    await page.click('button[type="submit"]');
    await page.waitForSelector(".side, .tabs");
}

/** Calls the administration API as this user. */
async function apiOf(server, name) {
    const call = async (method, path, body, token) => {
        const headers = { "Content-Type": "application/json", ...(token ? { Authorization: `Bearer ${token}` } : {}) };
        const answer = await fetch(`${server.api}/_matrix/client/v3${path}`, {
            method,
            headers,
            body: JSON.stringify(body),
        });
        if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
        return answer.json();
    };
    const identifier = { type: "m.id.user", user: name };
    const { access_token } = await call("POST", "/login", {
        type: "m.login.password",
        identifier,
        password: `${name}-in-the-alps`,
    });
    return Object.assign((method, path, body) => call(method, path, body, access_token), { token: access_token });
}

async function upload(server, { token }, name) {
    const answer = await fetch(`${server.api}/_matrix/media/v3/upload?filename=${name}`, {
        method: "POST",
        headers: { Authorization: `Bearer ${token}`, "Content-Type": "text/plain" },
        body: "one\ntwo\n",
    });
    return (await answer.json()).content_uri;
}
