// `node e2e/firstConversation.mjs URL`: goes from the setup page of an installed server to an encrypted conversation, at
// the pace of a person. `cargo xtask package test` runs it with the address that the installation prints.
import { Browser } from "./harness.mjs";
import { twoPeopleTalk } from "./tests/first-start.mjs";

/** The time to read the screen and find a control, and to type a character (48 words per minute). */
const CONTROL_MS = 4_000;
const CHARACTER_MS = 250;

const browser = await Browser.start();
const counts = { controls: 0, characters: 0 };

/** Opens a page on which every click and every input takes a person's time. */
async function visit(...options) {
    const page = await browser.visit(...options);
    for (const action of ["click", "fill"]) {
        const perform = page[action].bind(page);
        page[action] = async (selector, argument) => {
            const characters = action === "fill" ? argument.length : 0;
            counts.controls += 1;
            counts.characters += characters;
            await page.waitForSelector(selector);
            await page.waitForTimeout(CONTROL_MS + characters * CHARACTER_MS);
            await perform(selector, argument);
        };
    }
    return page;
}

try {
    await twoPeopleTalk({ server: { url: process.argv[2] }, browser: { visit } });
    if (browser.faults.length > 0) throw new Error(browser.faults.join("\n"));
    console.log(`  ${counts.controls} buttons and fields, ${counts.characters} characters`);
} finally {
    await browser.stop();
}
