// The emergency folder, and what people do while the server is gone.
import assert from "node:assert/strict";
import { join } from "node:path";
import { inOrganisation, signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { untrustedAddress } from "../untrustedAddress.mjs";

const ALERTS = "/../../v1/alerts";
const PHONE = { width: 390, height: 740, hasTouch: true };
const DESK = { width: 1366, height: 768 };
const EVERYBODY = [{ kind: "everybody" }];
const PLAN_PAGES = ["Leave by stair B", "Meet at the car park", "Count your patients"];

const press = (page, name) => page.getByRole("button", { name }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const shown = (page, text) => page.getByText(text).filter({ visible: true }).first().waitFor();

async function planAsPdf(browser) {
    const page = await browser.chromium.newPage();
    await page.setContent(PLAN_PAGES.map((text) => `<h1 style="break-before: page">${text}</h1>`).join(""));

    const pdf = await page.pdf({ format: "A4" });
    await page.close();
    return pdf;
}

async function prepare(server) {
    const mirjam = await server.person("mirjam", { admin: true, shown: "Mirjam Oberholzer" });
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const admin = await server.admin(mirjam);
    const alerts = (method, path, body) => admin(method, ALERTS + path, body);

    await admin("PATCH", "/settings", { emergency_phone: "4400" });
    await alerts("PUT", `/roles/${mirjam.id}`, { sender: "critical", officer: true, planner: true });
    await alerts("POST", "/readiness/templates", { language: "en" });

    const asMirjam = await server.as(mirjam);
    for (const [field, value] of Object.entries({ "io.alphorn.phone": "+41 79 555 01 02", "io.alphorn.site": "Thun" }))
        await asMirjam("PUT", `/profile/${mirjam.id}/${field}`, { [field]: value });

    const text = "Fire warden: 4455\nWard 4, room 412: +41 33 555 01 00";
    await alerts("PUT", "/folder/items/numbers", { kind: "numbers", title: "Who to call", text, audience: EVERYBODY });
    return { mirjam, anna, alerts, asMirjam };
}

const covered = (alerts, devices) =>
    until(
        `${devices} devices have the folder`,
        async () => (await alerts("GET", "/folder/coverage")).devices_current === devices,
    );

const evacuate = (alerts, place) =>
    alerts("POST", "", { transaction_id: place, template: "evacuation-en", values: { place } });

/** Also stops what delivers the client, so that all code has to come from the device. Returns what starts both again. */
async function stopServer(server) {
    const delivery = server.preview?.httpServer;
    delivery?.close();
    delivery?.closeAllConnections();
    await server.kill();

    return async () => {
        await server.up();
        delivery?.listen(Number(new URL(server.url).port), "127.0.0.1");
    };
}

async function findPlanAndNumbers(phone) {
    await press(phone.getByRole("alertdialog"), "Emergency folder");
    await phone.locator('main a[href="tel:4455"]').waitFor();
    await shown(phone.locator("main"), "As of");
    await look(phone, "folder-offline");

    await open(phone, "plan.pdf");
    for (const name of PLAN_PAGES) await phone.getByRole("img", { name }).waitFor();
    await look(phone, "folder-plan");

    await open(phone.locator(".tabs"), "People");
    await phone.locator(".prow", { hasText: "Mirjam Oberholzer" }).click();
    await phone.locator('a[href="tel:+41795550102"]').waitFor();
    await look(phone, "folder-colleague");
}

async function askForHelp(phone) {
    await phone.reload();
    const alert = phone.getByRole("alertdialog");
    await press(alert, "need help");
    await shown(alert, "Nobody has received your answer");
    await alert.locator('a[href="tel:4400"]').waitFor();

    await alert.getByLabel("Where are you").pressSequentially("Stair 2");
    await phone.keyboard.press("Enter");
    await shown(alert, "Nobody has received your location “Stair 2”");
    await look(phone, "folder-help-waits");

    await press(alert, "Close");
    await look(phone, "folder-help-bar");
    await phone.reload();
    await shown(alert, "Nobody has received your location “Stair 2”");
}

async function withoutServer({ server, browser }) {
    const { anna, alerts, asMirjam } = await prepare(server);
    const pdf = new Blob([await planAsPdf(browser)], { type: "application/pdf" });
    const { content_uri: url } = await asMirjam("POST", "/../../media/v3/upload", pdf);
    await alerts("PUT", "/folder/items/plan", {
        kind: "plan",
        title: "Evacuation plan",
        file: { url, name: "plan.pdf" },
        audience: EVERYBODY,
    });
    const { id } = await evacuate(alerts, "East");

    const device = { ...PHONE, profile: join(server.folder, "phone") };
    const before = await browser.visit(server, device);
    await signIn(before, anna);
    await covered(alerts, 1);
    const startServer = await stopServer(server);
    await before.context().close();

    const phone = await browser.visit(server, device);
    await findPlanAndNumbers(phone);
    await askForHelp(phone);

    const returnedAt = Date.now();
    await startServer();
    await shown(phone, "Your call for help has been sent");
    await until("nothing waits", async () => (await phone.locator(".al-undelivered").count()) === 0);

    const { recipients } = await alerts("GET", `/${id}/recipients`);
    const own = recipients.find(({ answer }) => answer);
    assert.deepEqual((await alerts("GET", `/${id}`)).answer_counts.slice(0, 2), [0, 1]);
    assert.ok(own.answer.at < returnedAt);
    assert.equal(own.remark, "Stair 2");

    const { entries } = await alerts("GET", "/inbox");
    assert.equal(entries.filter(({ alert }) => alert.title.includes("Help needed")).length, 1);
}

async function publishPlan(desk, pdf) {
    await open(desk, /^Alerts/);
    await open(desk, "Emergency folder");
    await open(desk, "Manage folder");
    await press(desk, "New item");
    await desk.getByLabel("Title").fill("Evacuation plan");

    for (const [name, buffer, result] of [
        ["plan.docx", Buffer.from("PK"), "Save Word and Excel files as PDF"],
        ["large.pdf", Buffer.alloc(11 << 20), "larger than 10 MB"],
        ["broken.pdf", Buffer.from("%PDF-1.4"), "It may be damaged"],
        ["plan.pdf", pdf, "plan.pdf"],
    ]) {
        await desk.getByLabel("File (optional)").setInputFiles({ name, buffer, mimeType: "application/octet-stream" });
        await shown(desk, result);
    }

    await look(desk, "folder-dialog");
    await press(desk, "Publish");
    await desk.getByRole("article", { name: "Evacuation plan" }).waitFor();
}

async function printFolder(desk) {
    await open(desk, "Emergency folder");
    await desk.getByRole("link", { name: "plan.pdf" }).waitFor();
    await look(desk, "folder-desk");

    await desk.evaluate(() => {
        globalThis.print = () => (globalThis.printedPages = document.querySelectorAll(".folder-sheet img").length);
    });
    await press(desk, "Print");
    assert.equal(await until("it prints", () => desk.evaluate(() => globalThis.printedPages)), PLAN_PAGES.length);

    // The first sheet has the texts.
    const paper = await desk.pdf({
        format: "A4",
        path: process.env.E2E_LOOK && join(process.env.E2E_LOOK, "folder.pdf"),
    });
    assert.equal(paper.toString("latin1").match(/\/Type \/Page\b/g).length, PLAN_PAGES.length + 1);
}

/** Runs in the page: counts the copies in the vault. */
async function countCopies() {
    const resultOf = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const vault = await resultOf(indexedDB.open("alphorn-vault"));
    const names = await resultOf(vault.transaction("values").objectStore("values").getAllKeys());

    vault.close();
    return names.filter((name) => name.startsWith("offline ")).length;
}

async function readOnSharedComputer(server, browser, anna) {
    const page = await browser.visit(server, DESK);
    await page.check('input[name="shared"]');
    await signIn(page, anna);
    await open(page, /^Alerts/);
    await open(page, "Emergency folder");
    await shown(page, "A shared computer doesn’t store the folder");

    await open(page, "plan.pdf");
    await page.getByRole("img", { name: PLAN_PAGES[0] }).waitFor();
    assert.equal(await page.evaluate(countCopies), 0);
    await page.context().close();
}

async function signInWithoutCertificate(server, browser, anna) {
    const url = await untrustedAddress(server);
    const page = await browser.visit({ url }, { ...PHONE, language: "de-CH", ignoreHTTPSErrors: true });
    await signIn(page, anna);
    await page.locator('.bar a[href="/certificate"]').waitFor();

    await open(page.locator(".tabs"), /^Alarme/);
    await open(page, "Notfallordner");
    await shown(page, "Evacuation plan");
    assert.equal(await page.getByText("Who to call").count(), 0);
    await look(page, "folder-certificate-de");
}

async function signOut(desk) {
    await desk.click(".rail .me");
    await desk.getByRole("menuitem", { name: "Sign out" }).click();
}

async function publishing({ server, browser }) {
    const { mirjam, anna, alerts } = await prepare(server);
    const desk = await browser.visit(server, DESK);
    await signIn(desk, mirjam);
    await publishPlan(desk, await planAsPdf(browser));

    const numbers = desk.getByRole("article", { name: "Who to call" });
    await press(numbers, "Edit");
    await desk.locator(".dlg .chip:not(.on)").click();
    await press(desk, "Thun");
    await press(desk, "Publish");
    await shown(numbers, "Thun");
    await look(desk, "folder-manage");
    await printFolder(desk);

    await readOnSharedComputer(server, browser, anna);
    await signInWithoutCertificate(server, browser, anna);
    await covered(alerts, 1);
    await desk.goto(`${server.url}/admin/overview`);
    await desk.getByText("Good to know").click();
    const line = desk.locator('[data-line="folder"]');
    await shown(line, "1 of 2");
    await shown(line, "need the certificate to work offline: 1");
    await line.scrollIntoViewIfNeeded();
    await look(desk, "folder-readiness");

    const copies = await desk.evaluate(countCopies);
    await open(line, "Manage folder");
    await press(desk.getByRole("article", { name: "Evacuation plan" }), "Withdraw");
    await press(desk.getByRole("dialog"), "Withdraw");
    await until("the file is deleted", async () => (await desk.evaluate(countCopies)) === copies - 1);

    await signOut(desk);
    await press(desk.getByRole("dialog"), "Sign out");
    await desk.waitForSelector('input[name="user"]');
    assert.equal(await desk.evaluate(countCopies), 0);
    await covered(alerts, 0);
}

async function silentServer({ server, browser }) {
    const { mirjam, alerts } = await prepare(server);
    const alert = await evacuate(alerts, "East");
    const incident = await until(
        "the incident is open",
        async () => (await alerts("GET", "/incidents?closed=false")).incidents[0],
    );
    const desk = await browser.visit(server, DESK);
    await signIn(desk, mirjam);
    await covered(alerts, 1);

    server.child.kill("SIGSTOP");
    await desk.goto(`${server.url}/alerts/incidents`);
    await desk.locator(".al-main .al-tile").click();
    await desk.getByRole("checkbox").first().click();
    await shown(desk, "Nobody has received your changes to the checklist");
    await look(desk, "folder-tick-waits");

    await signOut(desk);
    await shown(desk.getByRole("dialog"), incident.title);
    await desk.reload();
    await desk.getByRole("checkbox", { checked: true }).waitFor();

    const returnedAt = Date.now();
    server.child.kill("SIGCONT");
    await desk.getByText("Not sent yet").waitFor({ state: "detached" });
    const { timeline } = await alerts("GET", `/incidents/${incident.id}`);
    assert.deepEqual(
        timeline.filter(({ kind }) => kind === "task_done").map(({ at }) => at < returnedAt),
        [true],
    );

    // The alert ends while the answer waits.
    await open(desk, "My alerts");
    await desk.context().setOffline(true);
    await press(desk, "need help");
    await alerts("POST", `/${alert.id}/end`, { note: "" });
    await desk.context().setOffline(false);
    await shown(desk, "The alert had already ended");
    await desk.reload();
    await shown(desk, "The alert had already ended");
    await look(desk, "folder-refused");
}

export const tests = {
    "a phone that has opened nothing shows plan and numbers without the server, and its call for help arrives once":
        inOrganisation(withoutServer),
    "an officer publishes, prints and withdraws a plan, readiness counts the devices, and signing out removes it":
        inOrganisation(publishing),
    "a tick waits for a frozen server, and a refused answer stays visible": inOrganisation(silentServer),
};
