// Several users of one device, and a device that blocks storage.
import { say, signIn, until } from "../harness.mjs";
import { confirmSignOut } from "../shifts.mjs";
import { saved, settled } from "../signs.mjs";

/** Everything that the browser stores for the page, as text. */
function keptIn(page) {
    return page.evaluate(async () => {
        const all = [document.body.innerText, JSON.stringify({ ...localStorage })];
        for (const { name } of await indexedDB.databases()) {
            all.push(name);
            const database = await new Promise(
                (resolve) => (indexedDB.open(name).onsuccess = (event) => resolve(event.target.result)),
            );
            for (const table of database.objectStoreNames) {
                const rows = await new Promise(
                    (resolve) =>
                        (database.transaction(table).objectStore(table).getAll().onsuccess = (event) =>
                            resolve(event.target.result)),
                );
                const keys = await new Promise(
                    (resolve) =>
                        (database.transaction(table).objectStore(table).getAllKeys().onsuccess = (event) =>
                            resolve(event.target.result)),
                );
                all.push(`${name} ${table} ${JSON.stringify([rows, keys])}`);
            }
            database.close();
        }
        all.push(...(await caches.keys()));
        return all;
    });
}

/** Whether the text names Anna. Keys and ciphertexts are left out, because random Base64 can spell any short name. */
const namesAnna = (text) => /[Aa]nna/.test(text.replace(/[A-Za-z0-9+/]{32,}/g, ""));

export const tests = {
    "the next user of a device sees nothing of the previous one": async ({ server, browser }) => {
        const anna = await server.person("anna", { shown: "Anna Meier" });
        const bruno = await server.person("bruno", { shown: "Bruno Kunz" });
        await (await server.as(anna))("POST", "/createRoom", { name: "Kept by Anna", preset: "private_chat" });
        const page = await browser.visit(server);
        await signIn(page, anna);
        await page.click('.rrow:has-text("Kept by Anna")');
        await page.waitForSelector(".cmp textarea");
        await say(page, "between us");
        await page.fill(".cmp textarea", "half a thou");
        await saved(page);
        await settled(server, page);
        await page.click(".rail .me, .rail .foot button");
        await page.click('[role="menuitem"]:has-text("Sign out")');
        await confirmSignOut(page);
        if (new URL(page.url()).pathname !== "/")
            throw new Error(`the address still names what was open: ${page.url()}`);
        await signIn(page, bruno);
        await settled(server, page);
        const kept = await keptIn(page);
        const found = kept.filter((one) => namesAnna(one) || /between us|half a thou/i.test(one));
        if (found.length > 0)
            throw new Error(`of the first person there is still: ${found.map((one) => one.slice(0, 300)).join("\n")}`);
        await until("bruno is here", () => page.$('.rail [aria-label*="Bruno"], .rail .me'));
    },

    "on a shared workstation, data of a closed window cannot be decrypted": async ({ server, browser }) => {
        const anna = await server.person("anna", { shown: "Anna Meier" });
        const ask = await server.as(anna);
        const { room_id: room } = await ask("POST", "/createRoom", { name: "Kept by Anna", preset: "private_chat" });
        const first = await browser.visit(server);
        await first.check('input[name="shared"]');
        await signIn(first, anna);
        await first.click('.rrow:has-text("Kept by Anna")');
        await say(first, "between us");
        await saved(first);
        await settled(server, first);
        // The same window continues, also after a reload.
        await first.reload();
        await first.waitForSelector('.msg:has-text("between us")');
        const kept = (await keptIn(first))
            .slice(1)
            .filter((one) => /between us|Kept by Anna/i.test(one) || one.includes(room));
        if (kept.length > 0)
            throw new Error(`in clear on the disk: ${kept.map((one) => one.slice(0, 300)).join("\n")}`);
        const second = await first.context().newPage();
        await second.goto(server.url);
        await second.waitForSelector('main.whole:has-text("another")');
        await first.close();
        await second.waitForSelector('input[name="password"]');
        const left = (await keptIn(second)).filter((one) => namesAnna(one) || /alphorn-crypto|alphorn-kept/.test(one));
        if (left.length > 0) throw new Error(`left: ${left.map((one) => one.slice(0, 300)).join("\n")}`);
    },

    "a browser that blocks storage shows an explanation": async ({ server, browser }) => {
        const page = await browser.visit(server);
        await page.context().addInitScript(() => {
            const refuse = {
                get: () => {
                    throw new DOMException("blocked", "SecurityError");
                },
            };
            Object.defineProperty(globalThis, "indexedDB", refuse);
            Object.defineProperty(globalThis, "localStorage", refuse);
            Object.defineProperty(globalThis, "sessionStorage", refuse);
        });
        await page.reload();
        await page.waitForSelector('main.whole:has-text("blocks storage for Alphorn")');
        // The test itself uses the storage.
        browser.faults = browser.faults.filter((fault) => !/alphorn.guide|<anonymous>:2/.test(fault));
    },
};
