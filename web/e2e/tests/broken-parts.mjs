// Parts of the page that cannot be loaded: they are requested again, and do not affect other parts.
import { signIn, until } from "../harness.mjs";
import { settled } from "../signs.mjs";

/** Lets requests for a part fail, the first few or all. Blocks the service worker, which would have the file. */
async function broken(page, pattern, times) {
    let failed = 0;
    const count = () => failed;
    await page.route(pattern, (route) => {
        count.wasRetried = failed > 0;
        if (failed >= times) return route.continue();
        failed += 1;
        return route.abort();
    });
    return count;
}

export const tests = {
    "a part that fails once is loaded again": async ({ server, browser }) => {
        const anna = await server.person("anna");
        const page = await browser.visit(server, { serviceWorkers: "block" });
        const parts = [
            /assets\/client-[\w-]+\.js/,
            /assets\/Shell-[\w-]+\.js/,
            /assets\/SecurityLayer-[\w-]+\.js/,
            /_bg-[\w-]+\.wasm/,
        ];
        const failures = [];
        for (const part of parts) failures.push(await broken(page, part, 1));
        await page.reload();
        await signIn(page, anna);
        await page.waitForSelector(".side");
        await until("all have failed once", () => failures.every((failed) => failed() === 1));
        await until("all have been requested again", () => failures.every((failed) => failed.wasRetried));
        await settled(server, page);
        await page.waitForSelector(".side");
        if (await page.$(".whole, .part-failed, .layer-failed")) throw new Error(await page.textContent("body"));
    },

    "a part that always fails shows an error and does not affect others": async ({ server, browser }) => {
        const anna = await server.person("anna");
        const page = await browser.visit(server, { serviceWorkers: "block" });
        await broken(page, /assets\/SecurityLayer-[\w-]+\.js/, 1_000);
        await broken(page, /assets\/Settings-[\w-]+\.js/, 1_000);
        await signIn(page, anna);
        await page.waitForSelector(".layer-failed");
        await page.waitForSelector(".side");
        await page.evaluate(() => {
            history.pushState({}, "", "/settings");
            dispatchEvent(new PopStateEvent("popstate"));
        });
        await page.waitForSelector(".part-failed");
        await page.waitForSelector(".rail");
        await page.unroute(/assets\/Settings-[\w-]+\.js/);
        await page.click(".part-failed button");
        await page.waitForSelector("#place h1, #place h2");
        if (await page.$(".part-failed")) throw new Error("the part is still missing");
    },

    "a page without its program shows an error": async ({ server, browser }) => {
        const page = await browser.visit(server, { serviceWorkers: "block" });
        await page.waitForSelector("form");
        await broken(page, /assets\/en-[\w-]+\.js/, 1_000);
        await page.reload();
        await page.waitForSelector("main.whole button");
        await page.unrouteAll();
        await page.click("main.whole button");
        await page.waitForSelector("form");
    },
};
