// The administrator's page for backups: green only after a rehearsal, and unmuting a restored server.
import assert from "node:assert/strict";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { accessible } from "./accessibility.mjs";
import { act, administrator, section } from "./admin.mjs";
import { program, run } from "../harness.mjs";
import { look } from "../look.mjs";

export const tests = {
    "the calendar of backups turns green after a rehearsal, and an administrator unmutes a restored server": async (
        world,
    ) => {
        const { server } = world;
        const [data, target] = ["data", "target"].map((name) => join(server.folder, name));
        const alphorn = (...words) => run(program(), ["--data-dir", data, ...words]);
        const key = join(server.folder, "rehearsal.key");
        const { a } = await administrator(world);
        await a.click('.rail a:has-text("Admin")');
        await section(a, "Backups");
        await a.waitForSelector('[role=status]:has-text("no continuous backups")');

        mkdirSync(target);
        await alphorn("backup", "plan", "--to", target, "--keys", server.folder, "--interval-seconds", "1");
        await alphorn("backup", "status", "--wait");
        assert.equal(await a.locator('td[data-result="passed"]').count(), 0);
        await alphorn("backup", "rehearse", "--key", key);
        await a.waitForSelector('td[data-result="passed"]');
        await look(a, "continuity");
        await accessible(a, "continuity");

        await server.kill();
        rmSync(data, { recursive: true });
        await alphorn("restore", "--at", "latest", "--key", key);
        await server.up();
        await a.reload();
        await a.click('[role=status] button:has-text("Unmute")');
        await look(a, "continuity-unmute");
        await act(a, "Unmute");
        await a.waitForSelector('[role=status]:has-text("Backups are paused")');
        await a.click('.adm-nav a:has-text("Readiness")');
        await a.waitForSelector('[data-line="backup"][data-state="gap"]:has-text("needs attention")');
    },
};
