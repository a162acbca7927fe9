// The page "Directory".
import assert from "node:assert/strict";
import { until } from "../harness.mjs";
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { act, administrator, section, tabsOf } from "./admin.mjs";

export const tests = {
    "an administrator connects a directory, assigns an account, and gives a group a space": async (world) => {
        const { server } = world;
        const beat = await server.person("beat");
        const { anna, a } = await administrator(world);
        const ask = await server.as(anna);
        const space = { name: "Hospital", creation_content: { type: "m.space" } };
        const { room_id: spaceId } = await ask("POST", "/createRoom", space);
        await a.click('.rail a:has-text("Admin")');
        await section(a, "Directory");
        await a.click('button:has-text("Create token")');
        await a.fill('.dlg input[name="name"]', "Entra ID");
        await a.click('.dlg footer button:has-text("Create token")');
        const token = await a.textContent('.dlg output[aria-label="Token"]');
        await act(a, "Close");
        const scim = (path, body) =>
            fetch(`${server.api}/_alphorn/scim/v2${path}`, {
                method: "POST",
                headers: { Authorization: `Bearer ${token}` },
                body: JSON.stringify(body),
            });
        assert.equal((await scim("/Users", { userName: "beat@example.org" })).status, 409);
        await a.click('tr:has-text("beat@example.org") button:has-text("Assign")');
        await act(a, "Assign");
        const { id } = await (await scim("/Users", { userName: "beat@example.org" })).json();
        await scim("/Groups", { displayName: "Ward 4B", members: [{ value: id }] });

        await section(a, "Backups");
        await section(a, "Groups");
        assert.ok((await tabsOf(a)).includes("Directory"));
        await section(a, "Directory");
        await a.click('tr:has-text("Ward 4B") button:has-text("Edit rules")');
        await a.click('.dlg label:has-text("Only add")');
        await act(a, "Save");
        await a.waitForSelector('tr:has-text("Ward 4B") .tag:has-text("Only add")');
        await look(a, "directory");
        await accessible(a, "directory");
        // Toasts can cover the link.
        await a.press('a:has-text("Ward 4B")', "Enter");
        await a.click('button:has-text("Add room")');
        await a.selectOption('.dlg select[name="room"]', spaceId);
        await act(a, "Add room");
        const members = () => ask("GET", `/rooms/${encodeURIComponent(spaceId)}/joined_members`);
        await until("Beat is in the space", async () => beat.id in (await members()).joined);
    },
};
