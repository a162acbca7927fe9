// Typed text arrives unchanged, wherever the focus was before.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";
import { conversation } from "./talking.mjs";

/** Anna in an unencrypted room, so that the test can read what was sent. */
async function inRoom({ server, browser }) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    await (await server.as(anna))("POST", "/createRoom", { name: "Ward 4B", preset: "private_chat" });
    const page = await browser.visit(server);
    await signIn(page, anna);
    await page.click('.rrow:has-text("Ward 4B")');
    await page.waitForSelector(".cmp textarea");
    const sent = async () =>
        (await server.events(page))
            .filter((event) => event.type === "m.room.message")
            .map((event) => event.content)
            .reverse();
    return { page, sent };
}

/** Runs in the page. Returns the digits of an element as they stand on the screen, from left to right. */
function digitsAsShown(element) {
    const [walker, found] = [document.createTreeWalker(element, NodeFilter.SHOW_TEXT), []];

    for (let node = walker.nextNode(); node; node = walker.nextNode()) {
        for (const { 0: digit, index } of node.data.matchAll(/\d/g)) {
            const range = new Range();
            range.setStart(node, index);
            range.setEnd(node, index + 1);
            found.push({ digit, x: range.getBoundingClientRect().x });
        }
    }
    return found
        .toSorted((one, other) => one.x - other.x)
        .map(({ digit }) => digit)
        .join("");
}

export const tests = {
    "a dose below a line in Hebrew is not reversed": async (world) => {
        const { page } = await inRoom(world);

        for (const [index, start] of [
            "מינון יומי",
            "**מינון** יומי",
            "- מינון\n- יומי\n",
            "> מינון\n> יומי",
        ].entries()) {
            await page.fill(".cmp textarea", `${start}\n1 - 0 - 2`);
            await page.press(".cmp textarea", "Enter");

            const text = page.locator(".msg[data-event] :is(.plain, .html)").nth(index);
            assert.equal(await text.evaluate(digitsAsShown), "102", start);
        }
    },

    "typing after using menus, reactions and messages continues in the message field": async (world) => {
        const { page, sent } = await inRoom(world);
        await page.click('.cmp button[aria-label="Attach"]');
        await page.click('[role="menuitem"]:has-text("Mark as critical")');
        await page.waitForSelector('.cmp .about:has-text("Critical")');
        await page.keyboard.type("Evacuate ward 4B");
        assert.equal(await page.inputValue(".cmp textarea"), "Evacuate ward 4B");
        await page.keyboard.press("Enter");
        await page.waitForSelector('.msg.own .acard:has-text("Evacuate ward 4B")');
        // E, R, T and C are only shortcuts for messages that were selected with the keyboard.
        await page.click('.msg.own:has-text("Evacuate ward 4B") .bd p');
        await page.keyboard.type("retreat to the centre");
        assert.equal(await page.inputValue(".cmp textarea"), "retreat to the centre");
        await page.keyboard.press("Enter");
        await page.waitForSelector('.msg.own:has-text("retreat to the centre")');
        await page.click('.cmp button[aria-label="Emoji"]');
        await page.waitForSelector(".emoji input");
        // No suggestion was selected: Enter does not insert one.
        await page.keyboard.press("Enter");
        await page.keyboard.press("Escape");
        await page.waitForSelector(".emoji", { state: "detached" });
        await page.keyboard.type("all out");
        await page.keyboard.press("Enter");
        await page.waitForSelector('.msg.own:has-text("all out")');
        const all = await until("all three are on the server", async () => {
            const found = await sent();
            return found.length === 3 && found;
        });
        assert.deepEqual(
            all.map((one) => one.body),
            ["Evacuate ward 4B", "retreat to the centre", "all out"],
        );
        assert.deepEqual(
            all.map((one) => one["io.alphorn.priority"]),
            ["critical", undefined, undefined],
        );
    },

    "dates, amounts and long texts arrive as they were typed": async (world) => {
        const { page, sent } = await inRoom(world);
        const typed = [
            "24. Dezember Anna\n26. Dezember Ben",
            "Dafalgan 1*500 mg 3*täglich",
            "> 100 mg/dl",
            "- 5 °C",
            "\\\\server\\praxis",
        ];
        for (const text of typed) {
            await page.fill(".cmp textarea", text);
            await page.press(".cmp textarea", "Enter");
            await until(`${text} as it was typed`, async () =>
                (await page.locator(".msg.own .bd").allInnerTexts()).some((shown) => shown.includes(text)),
            );
        }
        const report = `${`${"value 17 normal, ".repeat(20)}\n`.repeat(180)}allergic to penicillin`;
        await page.fill(".cmp textarea", report);
        await page.waitForSelector('.cmp .about:has-text("2 messages")');
        await page.press(".cmp textarea", "Enter");
        const whole = await until("the whole report", async () => {
            const bodies = (await sent()).map((one) => one.body);
            return bodies.length === typed.length + 2 && bodies;
        });
        assert.deepEqual(whole.slice(0, typed.length), typed);
        assert.equal(whole.slice(typed.length).join(""), report);
        // Collapsed messages show a button.
        await page.waitForSelector('.msg.own button:has-text("Show more")');
    },

    "the longest single message fits after encryption": async (world) => {
        const { a, b } = await conversation(world);
        const text = `${"word ".repeat(8_970)}end`;
        await a.fill(".cmp textarea", text);
        assert.equal(await a.locator(".cmp .about").count(), 0);
        await a.press(".cmp textarea", "Enter");
        await b.click('.msg button:has-text("Show more")');
        await until("its end", async () => (await b.locator(".msg .plain").last().innerText()).trim() === text);
    },
};
