// On the day of an outage, somebody who has never signed in enters with a link, and writes in her ward's encrypted room.
import assert from "node:assert/strict";
import { lookAtBothWidths } from "../look.mjs";
import { arrive, button, computer, ENCRYPTION, once, openRoom, reads, write } from "../shifts.mjs";

const open = (page, name) => page.getByRole("link", { name }).first().click();

async function prepare(server) {
    const root = await server.person("root", { admin: true, shown: "Mirjam Oberholzer" });
    const admin = await server.admin(root);
    const people = [
        { username: "nina", display_name: "Nina Caduff", private_mobile: "+41 79 555 01 02", groups: ["Ward 4"] },
        { username: "otto", display_name: "Otto Meier", groups: ["Ward 4"] },
    ];
    await admin("POST", "/people/import", { people });

    const ward = { name: "Ward 4", initial_state: [ENCRYPTION] };
    const { room_id: room } = await once(server, root, (ask) => ask("POST", "/createRoom", ward));
    const [{ group_id: group }] = (await admin("GET", "/groups")).entries;
    await admin("PUT", `/groups/${group}/rooms/${encodeURIComponent(room)}`, {});
    return root;
}

async function openEntry(desk) {
    await open(desk, "Admin");
    await desk.click('.adm-nav a:has-text("People")');
    await open(desk, "Invitations");
    await button(desk, "Let people in").click();
    await desk.getByRole("checkbox", { name: "Ward 4" }).check();
    await desk.getByText("Need another way: 2").waitFor();
    await desk.getByText("Nobody here gets a text message").waitFor();
    await lookAtBothWidths(desk, "entry-dialog");
    await button(desk, "Open and send").click();
    await desk.getByText("Entry is open until").waitFor();
}

async function showCode(desk) {
    const response = desk.waitForResponse(/\/entry\/people\/.*\/link/);
    await button(desk.locator(".outsiders li", { hasText: "Nina Caduff" }), "QR code").click();
    await desk.getByText("Make sure that this is Nina Caduff").waitFor();
    await lookAtBothWidths(desk, "entry-code");
    await desk.keyboard.press("Escape");
    await lookAtBothWidths(desk, "entry-open", ".outsiders");
    return new URL((await (await response).json()).link).hash;
}

async function scene(world) {
    const desk = await arrive(world, await prepare(world.server), { first: true });
    await openRoom(desk, "Ward 4");
    await write(desk, "The handover is at two.");
    await openEntry(desk);
    const fragment = await showCode(desk);

    const phone = await computer(world, { width: 390, height: 780, guide: true });
    await phone.goto(`${world.server.url}/${fragment}`);
    await phone.getByLabel("Username or work e-mail").fill("otto");
    await button(phone, "Sign in").click();
    await phone.getByText("That isn’t the username").waitFor();
    await lookAtBothWidths(phone, "entry-page");
    await phone.getByLabel("Username or work e-mail").fill("Nina");
    await button(phone, "Sign in").click();

    await phone.getByText("finish setting up").waitFor();
    await openRoom(phone, "Ward 4");
    await reads(phone, "The handover is at two.");
    await write(phone, "I am in.");
    await lookAtBothWidths(phone, "entry-room");
    assert.equal(await phone.getByRole("dialog").count(), 0);

    await desk.getByText("Signed in: 1").waitFor();
    await open(desk, "Chats");
    await openRoom(desk, "Ward 4");
    await reads(desk, "I am in.");
}

export const tests = {
    "a newcomer enters with a link, and reads and writes in her ward's room": Object.assign(scene, {
        server: { registration: "closed", publicUrl: true },
    }),
};
