// Reopens a room while the server is slow to send new messages: none may be missing.
import { signIn, until } from "../harness.mjs";

export const tests = {
    "a room that is opened before the first sync response shows all messages": async ({ server, browser }) => {
        const anna = await server.person("anna");
        const bruno = await server.person("bruno");
        const ask = await server.as(bruno);
        const room = (await ask("POST", "/createRoom", { name: "Ward", preset: "public_chat", invite: [anna.id] }))
            .room_id;
        const say = async (word, count) => {
            for (let at = 0; at < count; at++)
                await ask("PUT", `/rooms/${encodeURIComponent(room)}/send/m.room.message/${word}${at}`, {
                    msgtype: "m.text",
                    body: `${word}-${at}`,
                });
        };
        await (await server.as(anna))("POST", `/rooms/${encodeURIComponent(room)}/join`, {});
        await say("early", 5);
        const page = await browser.visit(server, { height: 2600 });
        await signIn(page, anna);
        await page.click(".rrow");
        await page.waitForSelector('.msg:has-text("early-4")');
        await page.goto(`${server.url}/icon.svg`);
        // More messages than one sync response contains.
        await say("later", 40);
        // The stored room opens before the sync response, and older messages arrive after it.
        let syncs = 0;
        await page.route(/\/sync\?/, async (route) => {
            syncs += 1;
            if (syncs === 1) await page.waitForSelector('.msg:has-text("early-4")');
            await route.continue();
        });
        await page.route(/\/messages\?/, async (route) => {
            const answer = await route.fetch();
            await until("the page has handled the first sync response", () => syncs > 1);
            await route.fulfill({ response: answer });
        });
        await page.goto(`${server.url}/chats/${encodeURIComponent(room)}`);
        await page.waitForSelector('.msg:has-text("later-39")');
        const wanted = [
            ...Array.from({ length: 5 }, (_, at) => `early-${at}`),
            ...Array.from({ length: 40 }, (_, at) => `later-${at}`),
        ];
        const shown = () => page.$$eval(".msg .bd p", (all) => all.map((one) => one.textContent.trim()));
        await until(
            "all are here, in order",
            async () => JSON.stringify(await shown()) === JSON.stringify(wanted),
        ).catch(async (error) => {
            throw new Error(`${error.message}: ${await shown()}`);
        });
    },
};
