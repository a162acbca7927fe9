import { availableParallelism } from "node:os";
import { defineConfig } from "@playwright/test";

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
    // Only for a test that hangs. Each wait has a limit of its own.
    timeout: 10 * 60_000,
    reporter: "list",
    reportSlowTests: null,
    // The tests are plain JavaScript.
    build: { external: ["**/*"] },
    use: {
        actionTimeout: 30_000,
        screenshot: "only-on-failure",
        // Copies of the page at each step make all tests slower. `--trace=on` adds them.
        trace: { mode: "retain-on-failure", screenshots: false, snapshots: false, sources: true },
    },
    projects: [project("parallel", workers), project("alone", 1)],
});
