// Turns a screen into a WebP image, without toasts, and with examples in place of this machine's paths and addresses.

const QUALITY = 76;
/** Lists measure their rows and scroll after they have appeared. */
const SETTLE_MS = 700;
const LOADING = '.skel:visible, [aria-busy="true"]:visible';
const COVERING = ".dlg:visible, .al-popup:visible";
const HOST = "chat.hochmatt.example";

/** Runs in the page. */
async function tidy(replacements) {
    await document.fonts.ready;
    document.activeElement?.blur();
    for (const toasts of document.querySelectorAll('.toasts[role="status"]')) toasts.style.display = "none";

    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
        const text = texts.currentNode;
        for (const [real, example] of replacements)
            if (text.data.includes(real)) text.data = text.data.replaceAll(real, example);
    }
}

/** Runs in the page. */
async function shrink({ png, size, quality }) {
    const options = { resizeWidth: size.width, resizeHeight: size.height, resizeQuality: "high" };
    const canvas = new OffscreenCanvas(size.width, size.height);
    canvas.getContext("2d").drawImage(await createImageBitmap(new Blob([png]), options), 0, 0);

    const webp = await canvas.convertToBlob({ type: "image/webp", quality: quality / 100 });
    return new Uint8Array(await webp.arrayBuffer());
}

/**
 * @param {import("./studio.mjs").Subject} subject
 * @param {import("../demo.mjs").Demo} demo
 * @param {import("./studio.mjs").Size} [shrinkTo]
 * @returns {Promise<Uint8Array>}
 */
export async function capture(subject, demo, shrinkTo) {
    const page = subject.page?.() ?? subject;
    await page.mouse.move(0, 0);
    await page.locator(LOADING).first().waitFor({ state: "detached" });
    await page.waitForTimeout(SETTLE_MS);
    if (subject === page && (await page.locator(COVERING).count()) > 0)
        throw new Error(`the screen is covered by: ${await page.locator(COVERING).first().innerText()}`);

    await page.evaluate(tidy, [
        [`${demo.folder}/backups`, "/mnt/alphorn-backup"],
        [demo.folder, "/var/lib/alphorn"],
        [demo.url, `https://${HOST}`],
        [new URL(demo.url).host, HOST],
        ["localhost", HOST],
        ["127.0.0.1", "192.0.2.17"],
    ]);
    if (!shrinkTo) return subject.screenshot({ type: "webp", quality: QUALITY });

    const png = new Uint8Array(await subject.screenshot());
    return page.evaluate(shrink, { png, size: shrinkTo, quality: QUALITY });
}
