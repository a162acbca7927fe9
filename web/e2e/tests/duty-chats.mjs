// A question and a problem outlast a handover, in real browsers. With `ntfy`, the phones of both doctors are watched too.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { inOrganisation, needing, run, say, signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { saved } from "../signs.mjs";
import { accessible } from "./accessibility.mjs";
import { adminPage } from "./admin.mjs";

const PHONE = { width: 390, height: 844 };
const DESKTOP = { width: 1366, height: 768 };
const ALERTS = "/../../v1/alerts";
const ROTA = `${ALERTS}/rotas/anaesthesia`;
const HOUR_MS = 3_600_000;
const APP_LIFETIME_MS = 600_000;

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const message = (page, text) => page.locator(".msg", { hasText: text }).last().waitFor();
const inHours = (hours) => new Date(Date.now() + hours * HOUR_MS).toISOString();

/** Anna is on duty, and Ben's shift begins in two hours. */
async function prepare(server) {
    const mirjam = await server.person("mirjam", { shown: "Mirjam Oberholzer", admin: true });
    const anna = await server.person("anna", { shown: "Anna Meier", admin: true });
    const ben = await server.person("ben", { shown: "Ben Caduff" });
    const nina = await server.person("nina", { shown: "Nina Frei" });
    const api = await server.admin(mirjam);
    const roles = { sender: "critical", officer: true, planner: true };
    await api("PUT", `${ALERTS}/roles/${mirjam.id}`, roles);
    await (await server.admin(anna))("POST", `${ALERTS}/roles/${mirjam.id}/confirm`, roles);

    await api("PUT", ROTA, { name: "Anaesthesia", zone: "Europe/Zurich", layers: [], fallback: mirjam.id, chats: {} });
    const putOnDuty = (id, person, from, to) =>
        api("PUT", `${ROTA}/overrides/${id}`, {
            person: person.id,
            period: { start: inHours(from), end: inHours(to) },
        });
    await putOnDuty("late", anna, -1, 2);
    await putOnDuty("night", ben, 2, 10);

    return { mirjam, anna, ben, nina, api, handOver: () => putOnDuty("early", ben, 0, 3) };
}

/** Returns a function that counts the messages of a room that have reached a phone. */
async function phoneOf(server, person, signal) {
    const topic = `${server.api}/up${person.name.padEnd(12, "0")}`;
    const pusher = { kind: "http", app_id: "org.example.app", pushkey: `${topic}?up=1`, lang: "en" };
    const names = { app_display_name: "App", device_display_name: "Phone" };
    const data = { url: `${server.api}/_matrix/push/v1/notify` };
    await (await server.as(person))("POST", "/pushers/set", { ...pusher, ...names, data });

    // It ends with the test, or else by itself.
    const app = spawn("ntfy", ["subscribe", topic], { timeout: APP_LIFETIME_MS, signal });
    let received = "";
    app.on("error", () => {});
    app.stdout.on("data", (data) => {
        received += data;
    });
    await until("the phone is connected", async () => {
        await run("ntfy", ["publish", "--quiet", topic, "hello"]).catch(() => {});
        return received.includes("hello");
    });

    return (room) => received.split("\n").filter((line) => line.includes(room)).length;
}

/** `phones` is a signal that ends the phones. Without it, there are none. */
async function question({ server, browser }, phones) {
    const { anna, ben, nina, handOver } = await prepare(server);
    const annasPhone = phones && (await phoneOf(server, anna, phones));
    const bensPhone = phones && (await phoneOf(server, ben, phones));

    // Ben has used Alphorn before, but is signed in nowhere when the question is written.
    const earlier = await browser.visit(server, DESKTOP);
    await signIn(earlier, ben);
    const asBen = await server.as(ben);
    const device = "/../unstable/org.matrix.msc3814.v1/dehydrated_device";
    await until("Ben can receive keys", () => asBen("GET", device).catch(() => false));
    await saved(earlier);
    await earlier.close();

    const asker = await browser.visit(server, PHONE);
    await signIn(asker, nina);
    await asker.click('button[aria-label="New chat"]');
    await asker.locator('input[name="person"]').fill("anaesthetist on duty");
    await asker.getByRole("option", { name: /On duty: Anaesthesia/ }).click();
    await asker.locator(".duty-bar", { hasText: "On duty: Anna Meier" }).waitFor();
    await say(asker, "May bed 4 drink before the operation?");
    await asker.getByRole("button", { name: "Mark as done" }).waitFor();
    await look(asker, "duty-question");
    await accessible(asker, "a chat with a rota");
    const room = decodeURIComponent(new URL(asker.url()).pathname.split("/").pop());
    if (phones) await until("Anna's phone rings", () => annasPhone(room) === 1);

    if (phones) assert.equal(bensPhone(room), 0, "the next shift sleeps");

    await handOver();
    await asker.locator(".duty-bar", { hasText: "On duty: Ben Caduff" }).waitFor();
    await asker.close();

    const successor = await browser.visit(server, DESKTOP);
    await signIn(successor, ben);
    await open(successor, "Alerts");
    await open(successor, "Problems");
    await successor.getByRole("heading", { name: "Handover: Anaesthesia" }).waitFor();
    await look(successor, "duty-handover");
    await accessible(successor, "a handover");
    await press(successor, "Take over");
    await successor.getByRole("heading", { name: "Open questions: Anaesthesia" }).waitFor();
    await open(successor, "Question from Nina Frei");
    await message(successor, "May bed 4 drink");
    await say(successor, "Clear fluids until six.");
    await press(successor, "Mark as done");
    await successor.getByRole("button", { name: "Mark as done" }).waitFor({ state: "detached" });
    await look(successor, "duty-answered");

    if (!phones) return;
    const before = bensPhone(room);
    await server.sayAs(nina, room, { msgtype: "m.text", body: "And bed 5?" });
    await until("Ben's phone rings", () => bensPhone(room) > before);
    assert.equal(annasPhone(room), 1, "the predecessor's phone has stayed silent");
}

async function problem({ server, browser }) {
    const { mirjam, api } = await prepare(server);
    const steps = [{ audience: [{ kind: "on_call", id: "anaesthesia" }], wait_seconds: 600 }];
    const template = {
        severity: "urgent",
        title: "{what}",
        answers: ["Coming", "Cannot come"],
        lifetime_seconds: 3_600,
    };
    await api("PUT", `${ALERTS}/templates/devices`, { ...template, steps });
    const source = { name: "Fridges", template: "devices", format: "alertmanager", repeat_seconds: 3_600 };
    const { token } = await api("PUT", `${ALERTS}/sources/fridges`, source);

    const desk = await browser.visit(server, DESKTOP);
    await signIn(desk, mirjam);
    await adminPage(desk, "Integrations");
    await press(desk, "Pause");
    await desk.getByLabel("What is planned?").fill("Defrosting");
    await look(desk, "problem-pause");
    await press(desk.getByRole("dialog"), "Pause");
    await desk.getByText("Paused until").waitFor();

    const alerts = [{ status: "firing", labels: { alertname: "Blood fridge is too warm" } }];
    const url = `${server.api}/_alphorn/v1/alerts/sources/fridges/signals?access_token=${token}`;
    await fetch(url, { method: "POST", body: JSON.stringify({ alerts }) });
    await open(desk, "Alerts");
    await open(desk, "Problems");
    await desk.getByText("Its source is paused.").waitFor();
    await adminPage(desk, "Integrations");
    await press(desk, "End pause");
    await open(desk, "Alerts");
    await open(desk, "Problems");
    await press(desk, "I’ll handle it");
    await desk.getByText("Taken by Mirjam Oberholzer").waitFor();
    await desk.setViewportSize(PHONE);
    await look(desk, "problem-taken");
    await accessible(desk, "the open problems");

    await press(desk, "Close problem");
    await desk.getByLabel("What was done?").fill("The door was ajar.");
    await press(desk.getByRole("dialog"), "Close problem");
    await desk.getByText("Nothing is open").waitFor();
}

export const tests = {
    "a question from before the handover is read by the successor on a new browser": inOrganisation((scene) =>
        question(scene, null),
    ),
    "a problem waits for the end of a pause, and is taken and closed": inOrganisation(problem),
    ...needing("the program ntfy", !spawnSync("ntfy", ["--help"]).error, {
        "only the phone of the person on duty rings for a question": inOrganisation((scene) => {
            const phones = new AbortController();
            return question(scene, phones.signal).finally(() => phones.abort());
        }),
    }),
};
