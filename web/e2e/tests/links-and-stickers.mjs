// Previews of links, which the sender's client adds, and stickers.
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { say, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { conversation } from "./talking.mjs";
import { settled } from "../signs.mjs";

const PAGE = `<title>Intranet</title><meta property="og:title" content="Menu of the week">
<meta property="og:description" content="Monday: soup, bread and an apple"><meta property="og:image" content="/soup.png">`;

/** A website of the organisation, which counts the requests for its pages. */
async function intranet(picture) {
    const site = { pages: 0 };
    const server = createServer((request, response) => {
        const image = request.url === "/soup.png";
        if (!image) site.pages += 1;
        response.setHeader("Content-Type", image ? "image/png" : "text/html; charset=utf-8");
        response.end(image ? picture : PAGE);
    });
    await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
    site.url = `http://127.0.0.1:${server.address().port}/menu`;
    site.stop = () => server.close();
    return site;
}

/** Opens an address of the client without loading the page again. */
async function go(page, path) {
    await page.evaluate((to) => {
        history.pushState(null, "", to);
        dispatchEvent(new PopStateEvent("popstate"));
    }, path);
}

/** Runs a test on a server with link previews. */
const withPreviews = (test) =>
    Object.assign(test, {
        server: { settings: ["link_previews.enabled=true", 'link_previews.internal_hosts=["127.0.0.1"]'] },
    });

export const tests = {
    "a link preview is sent with the message, and readers request nothing": withPreviews(async (world) => {
        const { a, b } = await conversation(world);
        const site = await intranet(await a.screenshot({ clip: { x: 0, y: 0, width: 200, height: 200 } }));
        try {
            // The chat is encrypted: the server must not learn the link, unless the user wants it.
            await a.fill(".cmp textarea", `Lunch: ${site.url}?private`);
            await settled(world.server, a);
            assert.equal(site.pages, 0, "no request for a link in an encrypted chat");
            await a.fill(".cmp textarea", "");
            const chat = new URL(a.url()).pathname;
            await go(a, "/settings/appearance");
            await a.click('label:has-text("Link previews in encrypted chats")');
            await look(a, "link-preview-setting");
            await go(a, chat);
            await a.waitForSelector(".cmp textarea");
            await a.fill(".cmp textarea", `Lunch: ${site.url}`);
            await a.waitForSelector('.link-draft:has-text("Menu of the week") .link-image img');
            await look(a, "link-preview-draft");
            await a.press(".cmp textarea", "Enter");
            await b.waitForSelector('.msg .link-card:has-text("Menu of the week"):has-text("127.0.0.1") img');
            await a.waitForSelector(".msg.own .link-card img");
            await look(b, "link-preview");
            await accessible(b, "a link preview");
            assert.equal(site.pages, 1, "only the server of the sender has loaded the page");
            const sent = await world.server.events(a);
            assert.ok(sent.every((event) => event.type === "m.room.encrypted"));
            // The user removes a preview.
            await a.fill(".cmp textarea", `Again: ${site.url}?again`);
            await a.click('.link-draft button[aria-label="Remove preview"]');
            await a.press(".cmp textarea", "Enter");
            await b.waitForSelector('.msg:has-text("Again:")');
            assert.equal(await b.locator('.msg:has-text("Again:") .link-card').count(), 0);
        } finally {
            site.stop();
        }
    }),

    "a room has its own stickers": async (world) => {
        const { a, b } = await conversation(world);
        const picture = await a.screenshot({ clip: { x: 0, y: 0, width: 200, height: 200 } });
        await a.click('.cmp button[aria-label="Emoji"]');
        await a.waitForSelector(".emoji .all button");
        assert.equal(await a.locator('.pop [role="radio"]').count(), 0, "without stickers there is nothing to choose");
        await a.keyboard.press("Escape");
        if ((await a.locator(".pane.flat .tiles").count()) === 0) await a.click('button[aria-label="Details"]');
        await a.click('.pane .tile:has-text("More")');
        await a.click('[role="menuitem"]:has-text("Settings")');
        await a.click('.dlg [role="radio"]:has-text("Stickers")');
        await a.fill('.dlg input[name="pack-name"]', "Ward 4B");
        const files = ["Thank you.png", "Good night.png"].map((name) => ({
            name,
            mimeType: "image/png",
            buffer: picture,
        }));
        await a.setInputFiles('.dlg .gov-add input[type="file"]', files);
        await a.waitForSelector('.dlg .sticker-grid li[aria-label="Good night"] img');
        await look(a, "sticker-settings");
        await accessible(a, "the stickers of a room");
        await a.keyboard.press("Escape");
        await say(b, "Your bed is ready.");
        await a.hover('.msg:has-text("Your bed is ready.")');
        await a.click('.msg:has-text("Your bed is ready.") .hoverbar button[aria-label="Reply"]');
        await a.click('.cmp button[aria-label="Emoji"]');
        await a.click('.pop [role="radio"]:has-text("Stickers")');
        await a.fill(".pop input[type=search]", "thank");
        await until("one sticker is found", async () => (await a.locator(".stickers button").count()) === 1);
        await look(a, "sticker-picker");
        await accessible(a, "the stickers");
        await a.keyboard.press("Enter");
        await b.waitForSelector('.msg:has(.quote:has-text("Your bed is ready.")) .sticker img[alt="Thank you"]');
        await a.waitForSelector(".msg.own .sticker img");
        assert.equal(await a.locator(".cmp .about").count(), 0, "the reply has ended");
        await look(b, "sticker");
    },
};
