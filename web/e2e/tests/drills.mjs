// Approving failover drills. `tests/clients/self-drill` runs the drills themselves.
import { join } from "node:path";
import { accessible } from "./accessibility.mjs";
import { act, administrator, section } from "./admin.mjs";
import { program, run, signIn } from "../harness.mjs";
import { look } from "../look.mjs";

const ROW = 'li[data-kind="kill_leader"]';
const SITE_ROW = 'li[data-kind="change_site"]';

export const tests = {
    "failover drills: an administrator and an officer approve one, until its terms change": async (world) => {
        const { server, browser } = world;
        const alphorn = (...words) => run(program(), ["--data-dir", join(server.folder, "data"), ...words]);
        const { a } = await administrator(world);
        const ben = await server.person("ben", { shown: "Ben Keller" });
        await alphorn("alert", "roles", "ben", "--officer");
        await alphorn("drill", "plan", "--day", "sunday", "--at", "03:10", "--zone", "Europe/Zurich");
        await a.click('.rail a:has-text("Admin")');
        await section(a, "Failover drills");
        await a.waitForSelector('.drills:has-text("Every Sunday at 03:10")');
        await a.waitForSelector('.drill-obstacles:has-text("The cluster cannot spare a node")');
        await a.click(`${ROW} button:has-text("Approve")`);
        await look(a, "drills-approve");
        await act(a, "Approve");
        await a.waitForSelector(`${ROW}:has-text("1 of 2 approvals")`);

        const b = await browser.visit(server);
        await signIn(b, ben);
        await b.click('.rail a:has-text("Admin")');
        await b.click('.side a:has-text("Failover drills")');
        await b.click(`${ROW} button:has-text("Approve")`);
        await act(b, "Approve");
        await a.waitForSelector(`${ROW} .tag:text-is("Approved")`);
        for (const page of [a, b]) {
            await page.click(`${SITE_ROW} button:has-text("Approve")`);
            await act(page, "Approve");
        }
        await b.waitForSelector(`${SITE_ROW} .tag:text-is("Overdue")`);
        await look(b, "drills");
        await accessible(b, "drills");

        await alphorn("drill", "plan", "--notice", "10m");
        await b.waitForSelector(`${ROW}:has-text("0 of 2 approvals")`);
    },
};
