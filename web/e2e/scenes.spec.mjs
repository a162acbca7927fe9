// Runs each test of tests/ with a server and a browser of its own. A failed one leaves a trace, screenshots and the
// servers' logs in test-results/.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test as base } from "@playwright/test";
import { Browser, Server, serverLogs } from "./harness.mjs";
import { select } from "./selection.mjs";

const test = base.extend({
    /** What the test has started. It is stopped after the screenshots, also if the test hangs. */
    // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the dependencies of a fixture from this pattern
    world: async ({}, use, info) => {
        const world = {};
        await use(world);
        // A trace is saved when its context closes.
        for (const context of world.browser?.chromium.contexts() ?? []) await context.close();
        await world.browser?.stop();
        await world.server?.stop();
        for (const [port, log] of info.status === info.expectedStatus ? [] : serverLogs) {
            const path = info.outputPath(`server-${port}.log`);
            writeFileSync(path, log);
            await info.attach(`log of the server on port ${port}`, { path, contentType: "text/plain" });
        }
        serverLogs.clear();
    },
});

for (const { title, scene, project, browserOptions } of await select(JSON.parse(process.env.E2E_WORDS ?? "[]"))) {
    test(title, { tag: `@${project}` }, async ({ world }) => {
        if (scene.missing) {
            assert.notEqual(process.env.CI, "true", `this test needs ${scene.missing}, and CI skips nothing`);
            console.log(`SKIPPED ${title}: needs ${scene.missing}`);
            test.info().skip();
        }
        world.browser = await Browser.start(browserOptions);
        world.server = await (scene.start?.() ??
            (scene.unnamed ? Server.unnamed(scene.settings) : Server.start(scene.server)));
        await scene({ ...world });
        assert.deepEqual(world.browser.faults, []);
    });
}
