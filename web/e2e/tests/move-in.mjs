// The page "Move in".
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { program, signIn } from "../harness.mjs";
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { section } from "./admin.mjs";

/** An unpacked export of Slack with one message, whose file is missing. */
function writeExport(folder) {
    const message = {
        type: "message",
        user: "U1",
        text: "Plan",
        ts: "1700000000.000100",
        files: [{ id: "F1", name: "plan.pdf" }],
    };
    mkdirSync(join(folder, "ward"), { recursive: true });
    for (const [name, content] of Object.entries({
        "users.json": [{ id: "U1", name: "ben" }],
        "channels.json": [{ id: "C1", name: "ward", created: 1_600_000_000, creator: "U1", members: ["U1"] }],
        "ward/2023-11-14.json": [message],
    }))
        writeFileSync(join(folder, name), JSON.stringify(content));
}

export const tests = {
    "the command on the page imports from Slack, and its report appears there": async ({ server, browser }) => {
        const anna = await server.person("anna", { admin: true });
        const page = await browser.visit(server);
        await signIn(page, anna);
        await page.click('.rail a:has-text("Admin")');
        await section(page, "Move in");
        await page.getByText("Nothing has been imported yet").waitFor();
        const [, ...command] = (await page.getByLabel("Command for the import").textContent()).split(" ");

        writeExport(join(server.folder, command.at(-1)));
        await server.kill();
        execFileSync(program(), ["--data-dir", "data", ...command], { cwd: server.folder, stdio: "pipe" });
        await server.up();
        await page.reload();
        await page.click('tr:has-text("Complete") .tbl-open');
        await page.getByText("accounts: 1").waitFor();
        await page.click('summary:has-text("files")');
        await page.getByText("plan.pdf").waitFor();
        await page.getByRole("radio", { name: "Synapse" }).click();
        assert.match(await page.getByLabel("Command for the rehearsal").textContent(), /import synapse .* --rehearse$/);
        await look(page, "move-in");
        await accessible(page, "move in");
    },
};
