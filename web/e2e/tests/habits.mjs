// What people do without thinking, because other messengers have taught them.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { PHONE } from "../phones.mjs";

const FIELD = ".cmp textarea";
const SEND = '.cmp button[type="submit"]';
const HINT = ".mention-hints";
const LATEST_EVENTS = 60;
const STAFF = [
    ["n.favre", "Noémie Favre", "Ward 4B"],
    ["m.silva", "Maria Silva", "Cardiology"],
    ["m.silva2", "Maria Silva", "Emergency"],
];

/** Anna in an unencrypted room with a Noémie and two Marias. The room is not open yet. */
export async function ward({ server, browser }, device, { isQuiet = false } = {}) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const asAnna = await server.as(anna);
    const { room_id: room } = await asAnna("POST", "/createRoom", { name: "Ward 4B", preset: "public_chat" });

    const staff = [];
    for (const [username, shown, department] of STAFF) {
        const person = await server.person(username, { shown });
        const ask = await server.as(person);
        await ask("PUT", `/profile/${person.id}/io.alphorn.department`, { "io.alphorn.department": department });
        await ask("POST", `/join/${room}`, {});
        staff.push({ ...person, ask });
    }

    // A new device learns only of those members who appear in the latest events.
    for (let count = 0; isQuiet && count < LATEST_EVENTS; count++)
        await asAnna("PUT", `/rooms/${room}/send/m.room.message/${count}`, { msgtype: "m.notice", body: "Round" });

    const page = await browser.visit(server, device);
    await signIn(page, anna);

    /** Waits until the server has this many messages, and returns the last one. */
    const sent = (count) =>
        until(`message ${count}`, async () => {
            const { chunk } = await asAnna("GET", `/rooms/${room}/messages?dir=b&limit=50`);
            const own = chunk.filter((event) => event.content.msgtype === "m.text" && event.sender === anna.id);
            return own.length === count && own[0].content;
        });

    return { page, room, staff, sent, open: () => page.click('.rrow:has-text("Ward 4B")') };
}

export const tests = {
    "at a computer, a typed name mentions or says that it does not, and no emoji comes unasked": async (world) => {
        const { page, room, staff, sent, open } = await ward(world);
        const [noemie, maria, otherMaria] = staff;
        await maria.ask("PUT", `/rooms/${room}/send/m.room.message/1`, { msgtype: "m.text", body: "Bed 12 is free" });
        await open();
        await page.waitForSelector('.msg .who:has-text("Maria Silva (Cardiology)")');

        await page.fill(FIELD, "Allergie :non");
        await page.waitForSelector(".suggest li");
        await page.press(FIELD, "Tab");
        await page.press(FIELD, "Enter");
        assert.equal((await sent(1)).body, "Allergie :non");

        await page.fill(FIELD, "@noemie, peux-tu venir ?");
        await page.press(FIELD, "Enter");
        assert.deepEqual((await sent(2))["m.mentions"], { user_ids: [noemie.id] });

        await page.waitForSelector('.msg.own[data-event] .men:text-is("@Noémie Favre")');
        await until("the message is being edited", async () => {
            await page.press(FIELD, "ArrowUp");
            return page.isVisible(".cmp.editing");
        });
        await page.fill(".cmp.editing textarea", "@noemie et @Maria, venez");
        await page.waitForSelector(`${HINT}:has-text("“@Maria” notifies nobody")`);
        await look(page, "unclear-mention");
        await page.click(`${HINT} button:has-text("Maria Silva (Emergency)")`);
        await page.waitForSelector(HINT, { state: "detached" });
        await page.keyboard.press("Enter");

        const edit = await sent(3);
        assert.deepEqual(edit["m.mentions"], { user_ids: [otherMaria.id] });
        assert.deepEqual(edit["m.new_content"]["m.mentions"], { user_ids: [noemie.id, otherMaria.id] });
        await page.waitForSelector('.msg.own .men:text-is("@Maria Silva (Emergency)")');
    },

    "on a phone, the return key starts a new line, and each message has its ticks": async (world) => {
        // Earlier versions stored the default key together with any other preference.
        const prepare = (context) =>
            context.addInitScript(() => {
                if (location.href === "about:blank") return;
                localStorage["alphorn.preferences"] ??= JSON.stringify({ sendKey: "enter", openDetails: false });
            });
        const { page, sent, open } = await ward(world, { ...PHONE, isMobile: true, prepare });
        await open();

        await page.locator(FIELD).pressSequentially("Handover for @Noémie");
        await page.waitForSelector(".suggest li");
        await page.keyboard.type("\nBed 12 is free");
        await page.tap(SEND);
        assert.equal((await sent(1)).body, "Handover for @Noémie\nBed 12 is free");

        await page.goto(`${world.server.url}/settings/appearance`);
        await page.getByRole("radiogroup", { name: "Send messages with" }).getByText("Enter").tap();
        await page.goto(world.server.url);
        await open();
        await page.locator(FIELD).pressSequentially("Yes\n");
        assert.equal((await sent(2)).body, "Yes");

        const last = page.locator('.msg.own:has-text("Yes")');
        await last.getByRole("img", { name: "Sent" }).waitFor();
        const [text, ticks] = [await last.locator(".bd").boundingBox(), await last.locator(".mg .i").boundingBox()];
        assert.ok(ticks.x < PHONE.width / 2 && ticks.x - text.x - text.width < 10, "the ticks are beside the message");
    },

    "the filters stay on one line, and the switch of the status is whole": async ({ server, browser }) => {
        const [anna, beat] = [await server.person("anna"), await server.person("beat")];
        const ask = await server.as(beat);
        for (let count = 0; count < 10; count++) await ask("POST", "/createRoom", { invite: [anna.id] });

        for (const language of ["fr-CH", "de-CH", "it-CH"]) {
            const page = await browser.visit(server, { width: 1280, language });
            await signIn(page, anna);
            await page.waitForSelector('.chips b:text-is("10")');

            for (const width of [1280, 900]) {
                await page.setViewportSize({ width, height: 800 });
                const tops = await page.locator(".chips .chip").evaluateAll((all) => all.map((one) => one.offsetTop));
                assert.equal(new Set(tops).size, 1, `${language} at ${width}`);
            }

            await page.click("button.me");
            await page.getByRole("menuitem").first().click();
            const { width, height } = await page.locator(".dlg .switch").boundingBox();
            assert.ok(width > 1.5 * height);
            await page.close();
        }
    },

    "a typed name waits for members that load late": async (world) => {
        let release;
        const released = new Promise((resolve) => (release = resolve));
        const prepare = (context) =>
            context.route(/\/(members|messages)\b/, (route) => released.then(() => route.fallback()));
        const { page, staff, sent, open } = await ward(world, { prepare }, { isQuiet: true });
        await open();

        await page.fill(FIELD, "@Noémie, bed 12");
        await page.press(FIELD, "Enter");
        await page.waitForSelector(`${HINT}:has-text("Looking for")`);
        release();
        assert.deepEqual((await sent(1))["m.mentions"], { user_ids: [staff[0].id] });
    },
};
