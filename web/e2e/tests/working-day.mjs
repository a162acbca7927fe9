// Pasting, forwarding, photos, documents, and the menu of all chats.
import assert from "node:assert/strict";
import { say } from "../harness.mjs";
import { atWork, attach, choose, FIELD, inspect, open } from "../writing.mjs";
import { conversation } from "./talking.mjs";

const PLAN = `<style>.x{text-decoration:line-through}</style><img src="https://elsewhere.test/a.png" onerror="throw 1" hidden>
<table><tr><td>Drug<td>Morning<td>Noon<td>Evening<td>Night<tr><td style="color:red">Metoprolol succinate<td><span class=x>100 mg</span> 50 mg<td><td><td>
<tr><td>ASS<td><td>100 mg<td colspan=2>paused</table>`;

function paste(field, html) {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/html", html);
    clipboardData.setData("text/plain", "plain");
    field.focus();
    field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
}

async function chatsMenu(page, name) {
    await page.click(".space-button");
    await page.getByRole("menuitem", { name }).click();
}

export const tests = {
    "a pasted table is previewed, and forwarded with its author and a comment": async (world) => {
        const { page } = await atWork(world);
        await page.locator(FIELD).evaluate(paste, PLAN);
        await page.click('button:has-text("Paste as plain text")');
        assert.equal((await page.inputValue(FIELD)).trim(), "plain");
        await page.fill(FIELD, "");
        await page.locator(FIELD).evaluate(paste, PLAN);
        await page.waitForSelector('.text-preview td del:text-is("100 mg")');
        await inspect(page, "paste");
        await page.press(FIELD, "Enter");
        await say(page, "I gave the insulin");
        await choose(page, "insulin", "Forward");
        await page.check('.dlg label:has-text("Pharmacy") input');
        await page.click(".dlg summary");
        await page.check('.dlg label:has-text("Drug") input');
        await page.getByLabel("Comment (optional)").fill("Please check");
        await inspect(page, "forward");
        await page.click(".dlg footer .pri");
        await open(page, "Pharmacy");
        await page.waitForSelector('.msg[data-event]:has-text("Please check")');
        assert.equal(await page.locator('.msg:has-text("Forwarded from Anna Meier") blockquote').count(), 2);
        assert.deepEqual(await page.locator(".msg tr:last-child td").allTextContents(), [
            "ASS",
            "",
            "100 mg",
            "paused",
        ]);
        await inspect(page, "forwarded");
    },

    "a photo is blacked out and cropped by keyboard, and a PDF opens in the client": async (world) => {
        const { page } = await atWork(world);
        const paper = await page.context().newPage();
        await paper.setContent('<h1>Discharge letter</h1><h1 style="break-before:page">Second page</h1>');
        const [pdf, photo] = [await paper.pdf(), await paper.screenshot()];
        await paper.close();
        await attach(page, "chart.png", photo, "image/png");
        await page.getByLabel("Crop or black out").press("Enter");
        for (const [key, name] of [
            ["ArrowLeft", "Black out"],
            ["ArrowRight", "Crop"],
        ]) {
            await page.press(".photo-editor svg", key);
            if (name === "Crop") await inspect(page, "photo");
            await page.getByRole("button", { name, exact: true }).press("Enter");
        }
        await page.press(".dlg footer .pri", "Enter");
        await page.waitForSelector(".dlg", { state: "detached" });
        await page.press(FIELD, "Enter");
        const seen = await page.locator(".msg[data-event] .picture img").evaluate(async (image) => {
            await image.decode();
            const context = new OffscreenCanvas(700, 9).getContext("2d");
            context.drawImage(image, 0, 0);
            return [image.naturalWidth, ...[300, 680].map((x) => context.getImageData(x, 5, 1, 1).data[0])];
        });
        assert.deepEqual(seen, [683, 0, 255]);
        assert.equal(await page.getAttribute(".picture img", "alt"), "photo.png");

        await attach(page, "letter.pdf", pdf, "application/pdf");
        await page.press(FIELD, "Enter");
        await page.click('.file button:has-text("Open")');
        await page.waitForSelector('.pdf canvas:has-text("Discharge letter")');
        await page.getByLabel("Next page").press("Enter");
        await page.waitForSelector('.pdf canvas:has-text("Second page")');
        await inspect(page, "pdf");
    },

    "earlier versions, own threads, notes, and marking everything as read": async (world) => {
        const { a, b } = await conversation(world);
        await a.waitForSelector('.main[data-members="2"]');
        await say(a, "Give 20 mg");
        await choose(a, "20 mg", "Edit");
        await a.waitForSelector(".cmp.editing");
        await say(a, "Give 10 mg");
        await choose(b, "10 mg", "Earlier versions");
        await b.waitForSelector(".version");
        assert.deepEqual(await b.locator(".version .plain").allTextContents(), ["Give 10 mg", "Give 20 mg"]);
        await inspect(b, "versions");
        await b.keyboard.press("Escape");

        await chatsMenu(a, "Notes to self");
        await a.waitForSelector('.main h2:has-text("Notes to self")');
        const notes = a.url();
        await say(b, "Unread");
        await b.hover('.msg:has-text("10 mg")');
        await b.click('.msg:has-text("10 mg") .hoverbar button[aria-label*="thread" i]');
        await b.locator(FIELD).nth(1).fill("Done");
        await b.keyboard.press("Enter");
        await b.waitForSelector('.msg[data-event]:has-text("Done")');
        await say(a, "Order gloves");
        await a.waitForSelector('.msg[data-event]:has-text("gloves")');
        await a.waitForSelector('.chip:has-text("Unread") b');
        await chatsMenu(a, "Mark all as read");
        await a.waitForSelector('.chip:has-text("Unread") b', { state: "detached" });

        await a.click('.chip:has-text("Mentions")');
        await a.waitForSelector(".rrow.mention");
        await inspect(a, "threads");
        await a.click('.rrow.mention:has-text("Done")');
        await a.waitForSelector('.msg:has-text("Done")');
        await chatsMenu(a, "Notes to self");
        await a.waitForURL(notes);
    },
};
