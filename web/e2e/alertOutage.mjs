// An alert while the log has no majority. `continuity.mjs` runs this.
import { execFileSync } from "node:child_process";
import { signIn, until } from "./harness.mjs";
import { look } from "./look.mjs";

const button = (page, name) => page.getByRole("button", { name }).last();
const open = (page, name) => page.getByRole("link", { name }).first().click();

async function prepare(cluster) {
    const [officer, nurse] = [await cluster.person("mirjam"), await cluster.person("cleo")];
    const { program, config, direct } = cluster.node(0);
    execFileSync(program[0], ["--config", config, "alert", "roles", "mirjam", "--sender", "critical", "--planner"]);
    await fetch(`${direct}/_alphorn/v1/alerts/templates/fire`, {
        method: "PUT",
        headers: { Authorization: `Bearer ${officer.token}` },
        body: JSON.stringify({
            severity: "critical",
            title: "Fire on ward 4",
            answers: ["Coming", "Cannot come"],
            lifetime_seconds: 3_600,
            steps: [{ audience: [{ kind: "person", id: nurse.id }], wait_seconds: 600 }],
        }),
    });
    return { officer, nurse };
}

export async function alertWithoutMajority({ cluster, browser }) {
    const { officer, nurse } = await prepare(cluster);
    const desk = await browser.visit(cluster.node(0), { width: 1366, height: 768 });
    await signIn(desk, officer);
    const phone = await browser.visit(cluster.node(1), { width: 360, height: 740, language: "de-CH" });
    await signIn(phone, nurse);
    for (const at of [1, 2]) cluster.node(at).freezeLog();
    for (const page of [desk, phone]) await page.waitForSelector('html[data-link="paused"]');

    await open(desk, "Alerts");
    await open(desk, "New alert");
    await desk.waitForSelector(".al-tile kbd");
    await desk.keyboard.press("1");
    await button(desk, "Hold to alert").click({ trial: true });
    await look(desk, "outage-compose");
    await desk.mouse.down();
    await desk.getByText("Sent while other servers were unreachable").waitFor();
    const sentAt = Date.now();
    await desk.mouse.up();
    await phone.getByRole("alertdialog", { name: "Fire on ward 4" }).waitFor();
    const shownMs = Date.now() - sentAt;
    await phone.reload();
    await phone.waitForSelector("[data-digit]:enabled");
    await look(phone, "outage-critical");
    await button(phone, "Coming").click();
    await desk.waitForSelector('[data-figure="answered"] b:text-is("1")');
    await look(desk, "outage-board");

    for (const at of [1, 2]) cluster.node(at).thawLog();
    await until("the alert is in the room that other apps show", async () => {
        const headers = { Authorization: `Bearer ${nurse.token}` };
        const sync = await fetch(`${cluster.node(1).direct}/_matrix/client/v3/sync`, { headers });
        return (await sync.text()).includes("Raised during an outage");
    });
    return `shown on another node after ${shownMs} ms`;
}
