// Scenes of approvals and records.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { program, until } from "../harness.mjs";
import { MATRIX, userId } from "./studio.mjs";

/** @typedef {import("./studio.mjs").Scene} Scene */

const OFFICERS = ["Ada", "Ben", "Cem", "Dora", "Emil"];

/** @type {Scene} */
export async function approval(studio) {
    const chats = await studio.api("GET", `${MATRIX}/user/${userId("marie")}/account_data/m.direct`);
    await studio.go(`/approvals/new/${encodeURIComponent(chats[userId("elif")][0])}`, "text=Sign and send");

    await studio.page.getByLabel("Subject").fill("Reopen Ward 4B");
    await studio.press("Sign and send");
    await studio.page.getByRole("button", { name: "Export proof" }).waitFor();
}

/** @type {Scene} */
export async function classes(studio) {
    const save = (id, name, ...rules) => studio.command("class", "save", id, "--name", name, ...rules);
    await save("care", "Patient care", "--days=3653", "--local", "--department=Cardiology");
    await save("everyday", "Everyday matters", "--days=90");
    await studio.go("/records/classes", "text=Patient care");
}

/** @type {Scene} */
export async function holds(studio) {
    await studio.command("hold", "place", "Meier v. Hochmatt", "--person=amira", "--person=luca");
    await studio.go("/records/holds", "text=Meier v. Hochmatt");
}

/** @type {Scene} */
export async function archive(studio) {
    const file = (name) => join(studio.demo.folder, name);
    const manifest = file("ceremony/archive.json");
    const officers = OFFICERS.map((name) => `--officer=${name}`);
    await studio.command("archive", "ceremony", "--out", file("ceremony"), ...officers);
    await studio.command("archive", "install", manifest);

    mkdirSync(file("room-journal"));
    await studio.command("journal", "plan", "--to", file("room-journal"));

    const files = ["--manifest", manifest, "--key", file("ceremony/archiver.key"), "--state-dir", file("archiver")];
    const archiver = spawn(program(), ["archive", "run", "--server", studio.demo.url, ...files], { stdio: "ignore" });
    const closed = once(archiver, "close");
    studio.afterwards(async () => {
        archiver.kill();
        await closed;
    });

    await until("the archiver connects", async () => (await studio.command("archive", "status")).archive.archivers[0]);
    await studio.go("/records/archive", "text=Dora");
}
