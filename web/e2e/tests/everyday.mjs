// What everybody does every day in an organisation: find colleagues, talk, confirm critical messages, save for later.
import assert from "node:assert/strict";
import { inOrganisation, say, signIn, until } from "../harness.mjs";
import { accessible } from "./accessibility.mjs";
import { look } from "../look.mjs";
import { drawn, expect } from "../signs.mjs";

/** Sets fields of a user's profile over the API. */
async function profile(server, person, fields) {
    const ask = await server.as(person);
    for (const [name, value] of Object.entries(fields))
        await ask("PUT", `/profile/${encodeURIComponent(person.id)}/${name}`, { [name]: value });
}

const focused = (page, selector) =>
    until(`the cursor is in ${selector}`, () =>
        page.evaluate((wanted) => document.activeElement?.matches(wanted) ?? false, selector),
    );

/** Anna and Beat have a chat. Both have it open. */
async function colleagues({ server, browser }) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const beat = await server.person("beat", { shown: "Beat Lüthi" });
    await profile(server, beat, { "io.alphorn.department": "Ward 4B", "io.alphorn.role": "Charge nurse" });
    const [a, b] = [await browser.visit(server), await browser.visit(server)];
    await signIn(b, beat);
    await signIn(a, anna);
    await a.click('button[aria-label="New chat"]');
    await focused(a, 'input[name="person"]');
    await a.waitForSelector('[role="option"]:has-text("Ward 4B, Charge nurse")');
    await look(a, "new-chat");
    await a.keyboard.type("nurse");
    await until("only Beat is in the list", async () => (await a.locator('.dlg [role="option"]').count()) === 1);
    await a.keyboard.press("Enter");
    await a.waitForSelector(".cmp textarea");
    await focused(a, ".cmp textarea");
    return { a, b, anna, beat };
}

export const tests = {
    "colleagues talk without invitations": inOrganisation(async (world) => {
        const { a, b } = await colleagues(world);
        await a.waitForSelector('.main > header:has-text("Ward 4B, Charge nurse")');
        await a.keyboard.type("Can you take bed 12?");
        await a.keyboard.press("Enter");
        await b.click('.rrow.un:has-text("Anna Meier"):has-text("Can you take bed 12?")');
        await b.waitForSelector('.msg:has-text("Can you take bed 12?")');
        assert.equal(await b.locator(".sys").count(), 0, "no room updates in a direct chat");
        await say(b, "Yes, at 15:00.");
        await a.bringToFront();
        await a.waitForSelector('.msg:has-text("Yes, at 15:00.")');
        assert.equal(await a.locator(".day.new").count(), 0, "nothing is new to somebody who watches");
        await say(a, "Thank you.");
        await say(a, "He needs a monitor.");
        await look(a, "direct");
        // The search above the list also finds messages.
        await a.fill("[data-search]", "monitor");
        await a.waitForSelector('.rscroll .rrow:has-text("Beat Lüthi") mark:has-text("monitor")');
        await look(a, "list-search");
        await accessible(a, "the search above the list");
    }),

    "dialogs keep the cursor and what was typed": inOrganisation(async (world) => {
        const { a } = await colleagues(world);
        await a.click('.cmp button[aria-label="Attach"]');
        await a.click('[role="menuitem"]:has-text("Poll")');
        await focused(a, ".dlg .field input");
        await a.keyboard.type("Lunch?");
        await a.mouse.click(5, 5);
        await drawn(a);
        await focused(a, ".dlg .field input");
        await a.keyboard.press("Enter");
        for (const option of ["Soup", "Salad"]) {
            await a.keyboard.type(option);
            await a.keyboard.press("Enter");
        }
        // In the empty third option, Enter creates the poll.
        await a.keyboard.press("Enter");
        await a.waitForSelector('.poll:has-text("Lunch?"):has-text("Salad")');
        await focused(a, ".cmp textarea");
        await a.click(".rail .me");
        await a.click('[role="menuitem"]:has-text("Sign out")');
        await a.waitForSelector(".dlg");
        await focused(a, ".dlg, .dlg *");
        // A key that presses a button clicks it before the key is released.
        await a.evaluate(() => addEventListener("click", () => (document.body.dataset.clicked = "yes"), true));
        await a.keyboard.press("Enter");
        await expect(a.locator("body"), "Enter presses no button that nobody chose").not.toHaveAttribute(
            "data-clicked",
        );
        await drawn(a);
        await expect(a.locator(".dlg")).toHaveCount(1);
        await a.keyboard.press("Escape");
    }),

    "a critical message stays until it is confirmed, and messages are saved for later": inOrganisation(
        async (world) => {
            const { a, b } = await colleagues(world);
            await a.click('.cmp button[aria-label="Attach"]');
            await a.click('[role="menuitem"]:has-text("Mark as critical")');
            await focused(a, ".cmp textarea");
            await a.keyboard.type("Fire in ward 4B");
            await a.keyboard.press("Enter");
            const bar = '.critical-message:has-text("Fire in ward 4B")';
            await b.waitForSelector(bar);
            await b.reload();
            await b.waitForSelector(bar);
            await b.click('.rrow:has-text("Anna Meier")');
            await b.waitForSelector('.acard.open:has-text("Fire in ward 4B")');
            await look(b, "critical");
            await accessible(b, "a critical message");
            await b.click('.critical-message button:has-text("Understood")');
            await b.waitForSelector(bar, { state: "detached" });
            await b.waitForSelector('.acard:not(.open):has-text("1 of 1 have confirmed")');
            await a.waitForSelector('.acard:has-text("1 of 1 have confirmed")');
            // The focus stays on the message while the timeline is still moving.
            await b.focus('.msg:has-text("Fire in ward 4B")');
            await b.click('.hoverbar button[aria-label="More"]');
            await b.click('[role="menuitem"]:has-text("Save for later")');
            await b.click(".rail .me");
            await look(b, "account-menu");
            await b.click('[role="menuitem"]:has-text("Saved messages")');
            await b.waitForSelector('.saved-row:has-text("Fire in ward 4B")');
            await look(b, "saved");
            await b.click('.saved-row button[aria-label="Remind me"]');
            await b.click('[role="menuitem"]:has-text("In 20 minutes")');
            await b.waitForSelector(".saved-row .tag");
            // The status of a colleague is visible in the chat.
            await b.click(".rail .me");
            await b.click('[role="menuitem"]:has-text("Set a status")');
            await b.click('.chip:has-text("In surgery")');
            await b.click('.chip:has-text("1 hour")');
            await look(b, "status");
            await b.click('.dlg button:has-text("Save")');
            await a.waitForSelector('.main > header:has-text("In surgery until")');
            await look(a, "status-seen");
        },
    ),

    "a message is sent later, and changed before": inOrganisation(async (world) => {
        const { a, b } = await colleagues(world);
        const schedule = async (text, choose) => {
            await a.fill(".cmp textarea", text);
            await a.click('.cmp button[aria-label="Send later"]');
            await choose();
            await a.click('.dlg footer button:has-text("Schedule")');
            await a.waitForSelector(`.scheduled li:has-text("${text}"):not(:has-text("Only on this device"))`);
            assert.equal(await a.inputValue(".cmp textarea"), "");
        };
        await schedule("Shift plan for Monday", () => a.click('.dlg .chip:has-text("In 1 hour")'));
        await look(a, "scheduled");
        await accessible(a, "a scheduled message");
        // Other devices know it, too: it is on the server.
        await a.reload();
        await a.click('.scheduled li:has-text("Shift plan for Monday") button');
        await a.click('[role="menuitem"]:has-text("Edit")');
        await until("the text can be changed", async () => (await a.inputValue(".cmp textarea")).startsWith("Shift"));
        await a.waitForSelector(".scheduled", { state: "detached" });
        await schedule("Shift plan for Tuesday", () => a.click('.dlg .chip:has-text("In 20 minutes")'));
        assert.equal(await b.locator('.rrow:has-text("Shift plan")').count(), 0, "it is not sent yet");
        await a.click(".scheduled li button");
        await a.click('[role="menuitem"]:has-text("Send now")');
        await b.click('.rrow:has-text("Shift plan for Tuesday")');
        await b.waitForSelector('.msg:has-text("Shift plan for Tuesday")');
        await a.waitForSelector('.msg.own:has-text("Shift plan for Tuesday")');
        await a.waitForSelector(".scheduled", { state: "detached" });
    }),

    "the sign-in page names the organisation and who helps": inOrganisation(async ({ server, browser }) => {
        const admin = await server.person("admin", { admin: true });
        await (await server.admin(admin))("PATCH", "/settings", {
            organisation_name: "Spital Hochmatt",
            support_contact: "IT service desk, 4455",
        });
        const page = await browser.visit(server);
        await page.waitForSelector('h1:has-text("Sign in to Spital Hochmatt")');
        await page.click('button:has-text("Forgot password?")');
        await page.waitForSelector('a[href="tel:4455"]');
        await page.fill('input[name="password"]', "visible");
        await page.click('button[aria-label="Show password"]');
        assert.equal(await page.getAttribute('input[name="password"]', "type"), "text");
        await look(page, "sign-in");
        await accessible(page, "sign-in");
    }),
};
