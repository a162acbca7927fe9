// What is pasted, attached or forwarded arrives with all of its content.
import assert from "node:assert/strict";
import { until } from "../harness.mjs";
import { atWork, attach, choose, download, FIELD, inspect, open } from "../writing.mjs";

const PLAN = [
    ["Drug", "Morning", "Noon"],
    ["Metoprolol", "50 mg", ""],
    ["ASS", "", "100 mg"],
];
const LIST_STYLES = [
    "span {display:block}",
    "li {display:flex; gap:1em}",
    "li {display:grid}",
    "span {display:inline-block; width:9em}",
    "span + span {float:right}",
    "span {margin-inline-end:1rem}",
];
const TABLE_STYLES = [
    ".a {display:table} .b {display:table-row} span {display:table-cell}",
    ".b {display:flex} span {flex:1}",
    ".b {display:grid; grid-template-columns:repeat(3, 1fr)}",
    ".a {display:grid; grid-template-columns:repeat(3, 1fr)} .b {display:contents}",
    "span {display:inline-block; width:9em}",
];
const PHOTO_BYTES_MAX = 1 << 20;

/** Through the browser's own clipboard. Returns the text of the message field. */
async function copyAndPaste(page, style, html) {
    const source = await page.context().newPage();
    await source.setContent(`<style>${style}</style>${html}`);
    await source.keyboard.press("Control+a");
    await source.keyboard.press("Control+c");
    await source.close();

    await page.fill(FIELD, "");
    await page.press(FIELD, "Control+v");
    return until("the pasted text", () => page.inputValue(FIELD));
}

/** Runs in the page: lines of black text, on white only if the format has no transparency. */
async function drawText({ width, height, type }) {
    const canvas = Object.assign(document.createElement("canvas"), { width, height });
    const context = canvas.getContext("2d");
    context.fillStyle = "white";
    if (type === "image/jpeg") context.fillRect(0, 0, width, height);

    Object.assign(context, { fillStyle: "black", font: "32px sans-serif" });
    for (let y = 80; y < height; y += 40) context.fillText(`Bed ${y}: 6 mg or 8 mg. `.repeat(width / 300), 40, y);
    return canvas.toDataURL(type, 0.98).split(",")[1];
}

async function sendPicture(page, name, picture) {
    const bytes = Buffer.from(await page.evaluate(drawText, picture), "base64");
    await attach(page, name, bytes, picture.type);
    await page.press(FIELD, "Enter");
    return { bytes, shown: page.locator(`.msg[data-event] .picture img[alt="${name}"]`) };
}

/** Three pages, with a note on the second. Readers rebuild the missing index. */
function annotatedPdf() {
    const texts = ["Heparin on admission", "Give 5000 IU", "Stop H\\351parine"];
    const font = "/Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica/Encoding/WinAnsiEncoding>>>>";
    const note = "/Annots[<</Subtype/Text/Rect[220 700 240 720]/T(Dr Meier)/Contents(Corrected: 2500 IU)>>]";
    const objects = ["<</Type/Catalog/Pages 2 0 R>>", "<</Type/Pages/Count 3/Kids[3 0 R 5 0 R 7 0 R]>>"];

    for (const [index, text] of texts.entries()) {
        const stream = `BT /F 20 Tf 72 700 Td (${text}) Tj ET`;
        const parts = `/Resources<<${font}>>/Contents ${objects.length + 2} 0 R${index === 1 ? note : ""}`;
        objects.push(`<</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]${parts}>>`);
        objects.push(`<</Length ${stream.length}>>\nstream\n${stream}\nendstream`);
    }

    const body = objects.map((object, index) => `${index + 1} 0 obj\n${object}\nendobj\n`).join("");
    return Buffer.from(`%PDF-1.4\n${body}trailer\n<</Root 1 0 R>>\n%%EOF`);
}

export const tests = {
    "lists and tables of web pages keep their doses apart": async (world) => {
        const { page } = await atWork(world);

        const entries = "<li><span>Heparin, bed 1</span><span>5000 IU</span>".repeat(2);
        for (const style of LIST_STYLES)
            assert.match(
                await copyAndPaste(page, style, `<ul>${entries}</ul>`),
                /^(- Heparin, bed 1\s+5000 IU\n?){2}$/,
                style,
            );

        const rows = PLAN.map((row) => `<div class=b>${row.map((text) => `<span>${text}</span>`).join("")}</div>`);
        for (const style of TABLE_STYLES) {
            const text = await copyAndPaste(page, style, `<h1>Plan</h1><div class=a>${rows.join("")}</div>`);
            const cells = text.match(/^\| \w.*/gm)?.map((line) => line.split(/ *\| */).slice(1, -1));
            assert.deepEqual(cells, PLAN, style);
        }

        // The clipboard has no trace of this separator.
        const warning = page.getByText("Compare the pasted text").first();
        assert.equal(await warning.count(), 0);
        await copyAndPaste(page, "span + span::before {content:' / '}", `<ul>${entries}</ul>`);
        await warning.waitFor();
    },

    "the buttons for formatting mark the selected text": async (world) => {
        const { page } = await atWork(world);
        await page.fill(FIELD, "20 mg");
        await page.press(FIELD, "Control+a");

        await page.click('.cmp button[aria-label^="Format"]');
        await page.click('.cmp button[aria-label^="Strike"]');
        assert.equal(await page.inputValue(FIELD), "~~20 mg~~");
    },

    "long, wide, transparent and pasted pictures can be read": async (world) => {
        const { page } = await atWork(world);

        for (const [name, width, height] of [
            ["long", 1_080, 12_000],
            ["wide", 9_000, 900],
        ]) {
            const { bytes, shown } = await sendPicture(page, `${name}.jpg`, { width, height, type: "image/jpeg" });
            assert.ok(bytes.length > PHOTO_BYTES_MAX);
            await shown.click();

            const whole = page.locator(".viewer img");
            await until("all pixels", async () => (await whole.evaluate((image) => image.naturalWidth)) === width);
            assert.ok((await whole.boundingBox()).width > width / 2);
            await inspect(page, name);
            await page.keyboard.press("Escape");
        }

        const { shown } = await sendPicture(page, "clear.webp", { width: 3_000, height: 3_000, type: "image/webp" });
        const opacity = await shown.evaluate(async (image) => {
            await image.decode();
            const context = new OffscreenCanvas(1, 1).getContext("2d");
            context.drawImage(image, 0, 0);
            return context.getImageData(0, 0, 1, 1).data[3];
        });
        assert.equal(opacity, 0);
        await inspect(page, "transparent");

        await page.locator(FIELD).evaluate((field) => {
            const clipboardData = new DataTransfer();
            clipboardData.items.add(new File(["x"], "copied.png", { type: "image/png" }));
            clipboardData.setData("text/plain", "https://elsewhere.test/a");
            field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
        });
        await page.waitForSelector('.tile:has-text("copied.png")');
    },

    "a PDF shows its notes, and is searched": async (world) => {
        const { page } = await atWork(world);
        await attach(page, "orders.pdf", annotatedPdf(), "application/pdf");
        await page.press(FIELD, "Enter");
        await page.click('.msg[data-event] .file button:has-text("Open")');

        await page.getByLabel("Page number").fill("2");
        await page.waitForSelector('.pdf-notes:has-text("Dr Meier"):has-text("Corrected: 2500 IU")');

        const search = page.getByLabel("Search the document");
        await search.fill("heparin");
        await page.getByText("1 of 2").waitFor();
        await search.press("Enter");
        await page.waitForSelector('.pdf canvas:has-text("Stop")');

        await search.fill("insulin");
        await page.getByText("No matches").waitFor();
        await search.fill("00 iu");
        await page.getByText("1 of 2").waitFor();
        await page.waitForSelector('.pdf canvas:has-text("5000")');
        await inspect(page, "pdf-notes");
    },

    "a file that is forwarded into or out of an encrypted room outlives its original": async (world) => {
        const { page, anna } = await atWork(world);
        await (await world.server.as(anna))("POST", "/createRoom", { name: "Canteen" });

        for (const [name, from, to] of [
            ["menu.txt", "Canteen", "Ward"],
            ["stock.txt", "Pharmacy", "Canteen"],
        ]) {
            const card = `.msg[data-event] .file:has-text("${name}")`;
            await open(page, from);
            await attach(page, name, Buffer.from(from));
            await page.press(FIELD, "Enter");

            await choose(page, name, "Forward");
            await page.check(`.dlg label:has-text("${to}") input`);
            await page.click(".dlg footer .pri");
            await open(page, to);
            await page.waitForSelector(card);

            await open(page, from);
            await Promise.all([page.waitForResponse(/\/redact\//), choose(page, name, "Delete")]);
            await open(page, to);
            await page.reload();
            assert.equal(String(await download(page, card)), from);
        }
    },
};
