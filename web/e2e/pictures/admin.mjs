// Scenes of the first start and the administration.
import { Server } from "../harness.mjs";

/** @typedef {import("./studio.mjs").Scene} Scene */

const REHEARSAL = '[data-line="rehearsal/offline"]';

/** @type {Scene} */
export async function setup(studio) {
    const server = await Server.unnamed();
    studio.afterwards(() => server.stop());

    const url = new URL(server.url);
    url.hostname = "127.0.0.1";
    const page = await studio.visit(url.href, { ignoreHTTPSErrors: true });
    await page.fill('input[name="organisation"]', "Hochmatt Hospital");
    await page.fill('input[name="serverName"]', "hochmatt.example");
    return page;
}

/** @type {Scene} */
export const people = (studio) => studio.go("/admin/people", '.tbl tr:has-text("Amira")');

/** @type {Scene} */
export async function invite(studio) {
    await people(studio);
    const dialog = await studio.openDialog("Invite");
    await dialog.locator('input[name="shown-name"]').fill("Rita Keller");
    return dialog;
}

/** @type {Scene} */
export const groups = (studio) => studio.go("/admin/groups", "text=Intensive care");

/** @type {Scene} */
export const backups = (studio) => studio.go("/admin/continuity", ".adm-main >> text=/restored/i");

/** @type {Scene} */
export const audit = (studio) => studio.go("/admin/audit", ".adm-main >> text=/jonas/i");

async function rehearseOutage(studio) {
    await studio.go("/admin/overview", REHEARSAL);
    await studio.press("Rehearse an outage");
    await studio.page.getByRole("dialog").getByRole("button", { name: "Send" }).click();
    await studio.press("Received");
    await studio.page.getByText("23 of 24 answered the last test").waitFor();
    await studio.command("outage", "accept", "backup/deletable", "--reason=The demo has only one disk");
}

/** @type {Scene} */
export const ready = (studio) => studio.go("/admin/overview", "text=Next step");

/** @type {Scene} */
export async function outageRehearsal(studio) {
    await studio.once(rehearseOutage);
    await studio.go("/admin/overview", `${REHEARSAL}:has-text("22 of 24")`);

    const result = studio.page.locator(REHEARSAL);
    await result.getByText("Not reached, and why").click();
    await result.getByText("Tomasz Nowak").waitFor();
    await result.scrollIntoViewIfNeeded();
    return result;
}
