// `npm run e2e [-- WORDS]`: runs the browser tests with Playwright Test: those whose file or name contains one of the
// words, or those of `--full`. `--journeys`, `--slowest` and `--all` select groups. Other options, such as
// `--repeat-each=5`, are Playwright's.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { GROUPS, select } from "./selection.mjs";

const given = process.argv.slice(2);
const options = given.filter((word) => word.startsWith("--") && !GROUPS.has(word));
const words = given.filter((word) => !options.includes(word));
const selected = await select(words);
if (selected.length === 0) {
    console.error(`no test matches: ${words.join(", ")}`);
    process.exit(1);
}
const playwright = createRequire(import.meta.url).resolve("@playwright/test/cli");
const prepared = mkdtempSync(join(tmpdir(), "alphorn-prepared-"));
process.on("exit", () => rmSync(prepared, { recursive: true, force: true }));
// In one run, Playwright would let the projects overlap.
for (const project of new Set(selected.map((test) => test.project))) {
    const { status } = spawnSync(process.execPath, [playwright, "test", `--project=${project}`, ...options], {
        cwd: fileURLToPath(new URL("./", import.meta.url)),
        env: { ...process.env, E2E_WORDS: JSON.stringify(words), E2E_PREPARED: prepared },
        stdio: "inherit",
    });
    if (status !== 0) process.exitCode = 1;
}
