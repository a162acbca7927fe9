// The role operator: an administrator assigns it, and its holder gets only the pages about operation.
import assert from "node:assert/strict";
import { accessible } from "./accessibility.mjs";
import { act, administrator, section, tabsOf } from "./admin.mjs";
import { inOrganisation, signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";

const DRILL = 'li[data-kind="kill_leader"]';

async function scene(world) {
    const { server, browser } = world;
    const { a } = await administrator(world);
    const otto = await server.person("otto", { shown: "Otto Frei" });
    await a.click('.rail a:has-text("Admin")');
    await section(a, "Compliance roles");
    await a.getByRole("button", { name: "Assign roles" }).click();
    await a.locator(`[role="option"][data-person="${otto.id}"]`).click();
    await a.getByRole("dialog").getByLabel("Operator").check();
    await lookAtBothWidths(a, "operator-role");
    await act(a, "Save");
    await a.waitForSelector('.tag:text-is("Operator")');
    await a.close();

    const o = await browser.visit(server);
    await signIn(o, otto);
    await o.click('.rail a:has-text("Admin")');
    await o.waitForSelector(".op-figure:nth-child(12)");
    assert.deepEqual(await o.locator(".adm-nav a").allTextContents(), ["Backups", "System", "Manual"]);
    assert.deepEqual(await tabsOf(o), ["Operation", "Storage"]);
    await lookAtBothWidths(o, "operator");
    await section(o, "Nodes");
    await o.waitForSelector(".tbl tbody tr");
    await section(o, "Storage");
    await o.waitForSelector("dl.figures");
    assert.equal(await o.locator('.adm-main a[href*="media"]').count(), 0);
    await section(o, "Backups");
    await o.waitForSelector(".backup-card");
    // A single server without a plan has no link to its drills.
    await o.goto(`${server.url}/admin/drills`);
    await o.click(`${DRILL} button:has-text("Approve")`);
    await act(o, "Approve");
    await o.waitForSelector(`${DRILL}:has-text("1 of 2 approvals")`);
    await lookAtBothWidths(o, "operator-continuity");
    await accessible(o, "operator-continuity");

    await o.goto(`${server.url}/admin/people`);
    await o.getByText("Only administrators can open this page.").waitFor();
}

export const tests = {
    "an operator sees operation and continuity, approves a drill, and cannot open people": inOrganisation(scene),
};
