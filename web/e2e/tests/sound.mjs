// A ward's computer that nobody has clicked since its start.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { watchSiren } from "./alerts.mjs";

/** Raises a critical alert to a person, and returns a function that reads their row of the board. */
export async function alertTo(server, administrator, person) {
    const admin = await server.admin(administrator);
    const call = (method, path, body) => admin(method, `/../../v1/alerts${path}`, body);
    await call("PUT", `/roles/${administrator.id}`, { sender: "critical" });
    const steps = [{ audience: [{ kind: "person", id: person.id }], wait_seconds: 600 }];
    const plan = { severity: "critical", title: "Fire", answers: ["Coming"], lifetime_seconds: 3600, steps };
    const { id } = await call("POST", "", { transaction_id: "fire", plan });
    return async () => (await call("GET", `/${id}/recipients`)).recipients[0];
}

/** Runs in the page. Playwright's scripts count as clicks, so the browser's own rule would never apply. */
function blockUntilClick() {
    let isClicked = false;
    addEventListener(
        "click",
        () => {
            isClicked = true;
        },
        true,
    );
    globalThis.AudioContext = class extends AudioContext {
        constructor() {
            super();
            if (!isClicked) void this.suspend();
        }
        async resume() {
            if (isClicked) await super.resume();
        }
    };
}

export const tests = {
    "a browser that blocks sound says so on the page and on the board": async ({ server, browser }) => {
        const [root, anna] = [await server.person("root", { admin: true }), await server.person("anna")];
        const prepare = (context) =>
            Promise.all([watchSiren, blockUntilClick].map((script) => context.addInitScript(script)));
        const page = await browser.visit(server, { prepare, width: 390, height: 800 });
        await signIn(page, anna);
        await page.reload();
        await page.getByRole("button", { name: "Turn on sound" }).waitFor();
        await look(page, "sound-blocked");
        const row = await alertTo(server, root, anna);
        await until("the board knows", async () => (await row()).sound_blocked);
        assert.equal(await page.evaluate(() => globalThis.sounding()), false);
        await page.getByRole("alertdialog").getByText("blocking the sound").click();
        await until("the siren", () => page.evaluate(() => globalThis.sounding()));
        await until("the board is corrected", async () => !(await row()).sound_blocked);
    },
};
