// An officer reads the inbox of a source, and teaches it from its messages.
import assert from "node:assert/strict";
import { signIn } from "../harness.mjs";
import { look } from "../look.mjs";
import { adminPage } from "./admin.mjs";

const ALERTS = "/../../v1/alerts";
const SCREENS = [
    { width: 390, height: 844 },
    { width: 1366, height: 768 },
];

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const card = (page, name) => page.getByRole("article", { name }).first();

async function checkWidths(page, name) {
    for (const screen of SCREENS) {
        await page.setViewportSize(screen);
        await look(page, `${name}-${screen.width}`);
        assert.ok(
            await page
                .locator(".dlg > .body")
                .last()
                .evaluate((body) => body.scrollWidth <= body.clientWidth),
        );
    }
}

async function openInbox({ server, browser }) {
    const mirjam = await server.person("mirjam", { admin: true });
    const ben = await server.person("ben", { admin: true });
    const roles = { sender: "critical", officer: true, planner: true };
    const api = await server.admin(mirjam);
    await api("PUT", `${ALERTS}/roles/${mirjam.id}`, roles);
    await (await server.admin(ben))("POST", `${ALERTS}/roles/${mirjam.id}/confirm`, roles);

    const steps = [{ audience: [{ kind: "person", id: ben.id }], wait_seconds: 3_600 }];
    const plan = { severity: "urgent", title: "{what}", answers: ["Coming"], steps, lifetime_seconds: 7_200 };
    await api("PUT", `${ALERTS}/templates/plant`, plan);
    const source = { name: "Plant room", template: "plant", format: "email", repeat_seconds: 3_600 };
    const { token } = await api("PUT", `${ALERTS}/sources/plant`, source);

    const page = await browser.visit(server, SCREENS[1]);
    await signIn(page, mirjam);
    await adminPage(page, "Integrations");
    await press(page, "Inbox");

    const url = new URL(`/_alphorn/v1/alerts/sources/plant/signals?access_token=${token}`, page.url());
    return { page, send: (body) => fetch(url, { method: "POST", body }) };
}

async function saveRule(page, count) {
    await press(page, "Save rule");
    await page.getByText(`Rules (${count})`).waitFor();
}

async function scene(context) {
    const { page, send } = await openInbox(context);
    const preview = page.getByRole("region", { name: "With this rule" });
    for (const text of ["Pump 1 has stopped", "Pump 1 runs again", "", "Self-test <b>passed</b>\nErrors: 0"])
        await send(text);
    await page.getByRole("dialog").getByText("the request contains no text").waitFor();

    await press(card(page, "Pump 1 runs again"), "Teach");
    await page.getByLabel("It ends a problem").check();
    await card(preview, "Pump 1 runs again").getByText("Alert → All-clear").waitFor();
    await checkWidths(page, "source-teach");
    await saveRule(page, 1);

    await press(card(page, "Self-test <b>passed</b>"), "Teach");
    await page.getByLabel("It is routine").check();
    await page.getByLabel("Subject", { exact: true }).fill("Self-test {");
    await page.getByText("expected one word between braces").waitFor();
    await page.getByLabel("Subject", { exact: true }).fill("Self-test * passed *");
    await page.getByLabel("Raise an alert if it stops arriving").check();
    await preview.getByText("Alert → No alert").waitFor();
    await checkWidths(page, "source-routine");
    await saveRule(page, 2);

    for (const text of ["Pump 2 has stopped", "Pump 2 runs again"]) await send(text);
    await card(page, "Pump 2 runs again").getByText("It ends “Pump 2 has stopped”").waitFor();
    await checkWidths(page, "source-inbox");

    await page.getByText("Rules (2)").click();
    await checkWidths(page, "source-rules");
    await press(page, "Delete");
    await press(page.getByRole("dialog", { name: "Delete" }), "Delete");
    await page.getByText("Rules (1)").waitFor();
}

export const tests = {
    "an officer teaches a source from its inbox": Object.assign(scene, { server: { registration: "closed" } }),
};
