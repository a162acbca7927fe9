// The manual that the server delivers.
import { offlineReady, signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";

export const tests = {
    "the administration leads to the manual, which can be searched while the server is down": async ({
        server,
        browser,
    }) => {
        const page = await browser.visit(server);
        await signIn(page, await server.person("root", { admin: true }));
        await page.goto(`${server.url}/admin/continuity`);
        await page.waitForSelector(".adm-nav");
        await offlineReady(page);
        await server.kill();
        const [manual] = await Promise.all([
            page.context().waitForEvent("page"),
            page.click('.adm-nav a:has-text("Manual")'),
        ]);
        await manual.waitForSelector('h1:has-text("Backups")');
        await accessible(manual, "the manual");
        await lookAtBothWidths(manual, "manual");
        await manual.fill("input", "town hall presenters");
        await lookAtBothWidths(manual, "manual-search");
        await manual.click('main a:has-text("Calls and meetings: Hosting a meeting")');
        await manual.waitForSelector('h3:focus:has-text("Hosting a meeting")');
    },
};
