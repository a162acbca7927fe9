// A webhook and a slash command in an encrypted room, and the page of the administrator.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { signIn } from "../harness.mjs";
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { settings } from "./rooms.mjs";

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();
const post = (url, body) => fetch(url, { method: "POST", body: JSON.stringify(body) });

async function addWebhook(page) {
    await settings(page, "Integrations");
    await press(page, "New incoming webhook");
    await field(page, "Name").fill("Lifts");
    await page.getByLabel("I accept that its messages").check();
    await look(page, "hooks-new");
    await press(page, "Create");
    const url = await field(page, "Webhook address").inputValue();
    await post(url, { lift: "B", state: "stuck" });
    await press(page, "Done");
    await page.getByText("Last used").waitFor();
    await look(page, "hooks-room");
    await press(page, "Edit");
    await press(page, "state: stuck");
    await look(page, "hooks-template");
    await press(page, "Save");
    await field(page, "Name").waitFor({ state: "detached" });
    await press(page, "Close");
    await post(url, { lift: "B", state: "running again" });
    await page.locator(".msg", { hasText: "running again" }).getByText("Sent unencrypted.").waitFor();
}

async function addCommand(page, url) {
    await page.getByRole("link", { name: "Admin", exact: true }).click();
    await page.click('.adm-nav a:has-text("Settings")');
    // The room's webhook has turned the page into a tab.
    await page.getByRole("link", { name: "Webhooks and bots" }).click();
    await press(page, "New command");
    await field(page, "Name").fill("beds");
    await field(page, "Address of the service").fill(url);
    await field(page, "Description").fill("Shows the free beds of a ward");
    await press(page, "Create");
    await press(page, "Done");
    await press(page, "New bot");
    await field(page, "Name").fill("Pager");
    await field(page, "Username").fill("pager");
    await press(page, "Create");
    await press(page, "Done");
    await page.getByText("@pager:localhost").waitFor();
    await look(page, "hooks-admin");
    await accessible(page, "webhooks and bots");
    await page.getByRole("link", { name: "Chats" }).click();
}

async function scene({ server, browser }) {
    const calls = [];
    const service = createServer(async (request, response) => {
        calls.push(new URLSearchParams(await text(request)));
        response.end("*3* beds are free");
    }).unref();
    await once(service.listen(0, "127.0.0.1"), "listening");
    const anna = await server.person("anna", { admin: true });
    const encryption = { type: "m.room.encryption", content: { algorithm: "m.megolm.v1.aes-sha2" } };
    await (await server.as(anna))("POST", "/createRoom", { name: "Ward 4B", initial_state: [encryption] });
    const page = await browser.visit(server);
    await signIn(page, anna);
    await page.click('.rrow:has-text("Ward 4B")');
    await addWebhook(page);
    await addCommand(page, `http://127.0.0.1:${service.address().port}`);

    await page.click('.rrow:has-text("Ward 4B")');
    await page.fill(".cmp textarea", "/be");
    await page.getByRole("option", { name: "/beds" }).click();
    await page.keyboard.type("4B");
    await page.getByText("This command isn’t end-to-end encrypted.").waitFor();
    await page.keyboard.press("Enter");
    await page.getByText("3 beds are free").waitFor();
    assert.equal(calls[0].get("text"), "4B");
    await post(calls[0].get("response_url"), { text: "One more tomorrow" });
    await page.getByText("One more tomorrow").waitFor();
    await page.fill(".cmp textarea", "/beds 5A");
    await look(page, "hooks-command");
    assert.equal(await page.locator(".msg.own").count(), 0);
}

const server = { registration: "closed", publicUrl: true, settings: ['hooks.internal_hosts=["127.0.0.1"]'] };

export const tests = {
    "webhooks and commands say that they are not encrypted": Object.assign(scene, { server }),
};
