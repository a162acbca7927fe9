import { availableParallelism } from "node:os";
import { defineConfig } from "@playwright/test";
import { PATIENCE_MS } from "./harness.mjs";

const project = (name, workers) => ({
    name,
    workers,
    grep: new RegExp(`@${name}`),
    outputDir: `../test-results/${name}`,
});
const workers = Math.min(availableParallelism(), 8);

export default defineConfig({
    testMatch: "scenes.spec.mjs",
    fullyParallel: true,
    workers,
    // Only for a test that hangs. Each wait has a limit of its own, and `./test` ends a step after 15 silent minutes.
    timeout: 14 * 60_000,
    reporter: "list",
    reportSlowTests: null,
    // The tests are plain JavaScript.
    build: { external: ["**/*"] },
    use: {
        actionTimeout: PATIENCE_MS,
        screenshot: "only-on-failure",
        // Copies of the page at each step make all tests slower. `--trace=on` adds them.
        trace: { mode: "retain-on-failure", screenshots: false, snapshots: false, sources: true },
    },
    projects: [project("parallel", workers), project("alone", 1)],
});
