// A person in Chromium. Usage: browser.mjs URL NAME PASSWORD
// Each line of input is a step in JSON. "done" is printed after signing in, and after each step.
import { createInterface } from "node:readline";
import { Browser, signIn } from "../../../web/e2e/harness.mjs";

const PATIENCE_MS = 180_000;

const [url, name, password] = process.argv.slice(2);
const browser = await Browser.start({ serviceWorker: false, flags: ["--ignore-certificate-errors"] });
const page = await browser.visit({ url }, { width: 1366, height: 768 });
page.setDefaultTimeout(PATIENCE_MS);

const steps = {
    alerted: (title) => page.getByRole("alertdialog", { name: title }).waitFor(),
    presses: (label) => page.getByRole("button", { name: label }).last().click(),
    // The list of chats has the text, too, but cuts it off.
    reads: (text) => page.getByText(text).and(page.locator(":visible:not(.side *)")).first().waitFor(),
};

await signIn(page, { name, password });
console.log("done");

for await (const line of createInterface({ input: process.stdin })) {
    const [step, text] = JSON.parse(line);
    try {
        await steps[step](text);
    } finally {
        const folder = process.env.RINGING_LOOK;
        if (folder) await page.screenshot({ path: `${folder}/browser-${step}-${text}.png` });
    }
    console.log("done");
}
await browser.chromium.close();
