// The pages that connect a phone system, places and computers. tests/clients/ringing has the devices themselves.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { signIn } from "../harness.mjs";
import { look } from "../look.mjs";
import { adminPage } from "./admin.mjs";

export const tests = {
    "an administrator pairs a computer, adds a place and learns why a phone system fails": async ({
        server,
        browser,
    }) => {
        const root = await server.person("root", { admin: true });
        const page = await browser.visit(server);
        const { origin } = new URL(page.url());
        const connect = async (secret) => {
            const request = {
                method: "POST",
                headers: { authorization: `Bearer ${secret}` },
                body: '{"can_sound":true}',
            };
            assert.equal((await fetch(`${origin}/_alphorn/v1/alerts/desktop/sync`, request)).status, 200);
            await page.getByText("Rings", { exact: true }).waitFor();
        };
        const lookTwice = async (name) => {
            for (const width of [390, 1366]) {
                await page.setViewportSize({ width, height: 900 });
                await look(page, `${name}-${width}`);
            }
        };
        await signIn(page, root);
        await page.goto(`${origin}/alerts/computers/${createHash("sha256").update("secret").digest("hex")}PC%2E4B`);
        await page.getByText("show the code 2BB80D?").waitFor();
        await lookTwice("pairing");
        await page.getByRole("button", { name: "Yes, pair" }).click();
        await page.getByText("PC.4B", { exact: true }).waitFor();
        await connect("secret");

        await adminPage(page, "Places");
        await page.getByRole("button", { name: "Add a place" }).click();
        await page.getByLabel("Name", { exact: true }).fill("Ward 4B, desk");
        await page.getByRole("button", { name: "Save" }).click();
        const key = await page.getByLabel("PLACE_KEY").inputValue();
        await page.keyboard.press("Escape");
        await connect(key);
        await lookTwice("places");

        await adminPage(page, "Phone system");
        await page.getByLabel("Address of the phone system").fill("127.0.0.1:1");
        await page.getByLabel("Transport").selectOption("tcp");
        await page.getByLabel("SIP user").fill("4999");
        await page.getByLabel("Extensions that may be called").fill("4999-4000");
        await page.getByRole("button", { name: "Save" }).click();
        await page.getByText("is not a range of extensions").waitFor();
        await page.getByLabel("Extensions that may be called").fill("4000 - 4999; 81");
        await page.getByLabel("Number for a test call").fill("4711");
        await page.getByRole("button", { name: "Save and call" }).click();
        await page.getByText("Saved, but the test failed").waitFor();
        await lookTwice("phone-system");
    },
};
