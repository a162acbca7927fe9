// Many people at once: import from a spreadsheet, groups with rooms, printed invitations, and leaving.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { signIn, until } from "../harness.mjs";
import { look, lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { act, administrator, section } from "./admin.mjs";

const DEPARTMENTS = ["Ward 4B", "Ward 5A", "Pharmacy", "Radiology", "Technical services", "Emergency department"];
const FIRST = ["Nadia", "Beat", "Zoë", "Jürg", "Elif", "Chiara", "Sophie", "Tomasz", "Anouk", "Günther"];
const LAST = ["Frei", "Lüthi", "Yalçın", "Rochat", "Nowak", "Pedretti"];
const PEOPLE = 300;

/** A list as Excel saves it in Switzerland: semicolons, and the code page of Windows. */
function spreadsheet() {
    const people = Array.from({ length: PEOPLE }, (_, at) => {
        const name = `${FIRST[at % 10]};${LAST[Math.floor(at / 10) % 6]}${at >= 60 ? `-${Math.floor(at / 60)}` : ""}`;
        return `${name};${DEPARTMENTS[at % 6]};nurse;044 555 ${String(at).padStart(4, "0")};p${at}@hochmatt.example`;
    });
    const wrong = ["Petra;Muster;Pharmacy;nurse;ask Petra;", `Nadia;Frei;Ward 4B;nurse;;p0@hochmatt.example`];
    const lines = ["Vorname;Nachname;Abteilung;Funktion;Telefon;E-Mail", ...people, ...wrong];
    // The code page has no "ı".
    return Buffer.from(lines.join("\r\n").replaceAll("ı", "i"), "latin1");
}

export const tests = {
    "an administrator imports 300 people, who are in their departments' rooms, and prints their invitations": async (
        world,
    ) => {
        const { server, browser } = world;
        const { anna, a } = await administrator(world);
        const started = Date.now();
        await a.click('.rail a:has-text("Admin")');
        await section(a, "People");
        await a.click('.adm-main header button:has-text("Import")');
        await a.waitForSelector(".import-drop");
        await look(a, "import-file");
        await accessible(a, "import, file");
        await a.setInputFiles('input[name="people"]', {
            name: "people.csv",
            mimeType: "text/csv",
            buffer: spreadsheet(),
        });
        await a.waitForSelector('button:has-text("Import 300 people")');
        await a.waitForSelector('.tbl tr:has-text("302"):has-text("not one complete phone number")');
        await a.waitForSelector('.tbl tr:has-text("303"):has-text("Same person as in line 2")');
        await a.waitForSelector('.adm-about:has-text("6 new groups with rooms")');
        await look(a, "import-preview", { full: true });
        await accessible(a, "import, preview");
        await a.click('button:has-text("Import 300 people")');
        await a.waitForSelector('.adm-card:has-text("300 people imported")', { timeout: 300_000 });
        await a.waitForSelector('.adm-card:has-text("Everyone is in their rooms")', { timeout: 300_000 });
        await look(a, "import-done");

        const ask = await server.admin(anna);
        const { entries: groups } = await ask("GET", "/groups");
        assert.deepEqual(groups.map(({ name }) => name).sort(), [...DEPARTMENTS].sort());
        for (const { group_id, members } of groups) {
            const { rooms } = await ask("GET", `/groups/${group_id}`);
            // The server is their caretaker.
            assert.deepEqual([members, rooms.length, rooms[0].joined], [50, 1, 51]);
        }

        await a.click('.adm-card button:has-text("Create invitations")');
        await a.click('button:has-text("Create 300 cards")');
        await a.waitForSelector('.adm-main header:has-text("300 cards ready")', { timeout: 300_000 });
        await a.waitForSelector(".card-preview .invitation-card .qr path");
        await look(a, "invitation-cards");
        await accessible(a, "invitation cards");
        const seconds = Math.round((Date.now() - started) / 1000);
        console.log(`  imported and invited ${PEOPLE} people in ${seconds} s`);
        assert.ok(seconds < 600);
        const pdf = await a.pdf({ preferCSSPageSize: true });
        if (process.env.E2E_LOOK) {
            mkdirSync(process.env.E2E_LOOK, { recursive: true });
            writeFileSync(join(process.env.E2E_LOOK, "invitation-cards.pdf"), pdf);
        }
        // Ten cards on each sheet.
        assert.equal(pdf.toString("latin1").match(/\/Type\s*\/Page\b/g).length, 30);

        // The same file changes nothing.
        const link = await a.locator(".printed-cards .invitation-link").first().textContent();
        await section(a, "People");
        await a.click('.adm-main header button:has-text("Import")');
        await a.setInputFiles('input[name="people"]', {
            name: "people.csv",
            mimeType: "text/csv",
            buffer: spreadsheet(),
        });
        await a.waitForSelector('.segm button:has-text("Unchanged 300")');
        assert.equal(await a.locator('.adm-main header .btn.pri:has-text("Import")').count(), 0);

        // The import has not made the administrator a member.
        const { group_id: emergency } = groups.find(({ name }) => name === "Emergency department");
        await ask("POST", `/groups/${emergency}/members`, { add: [anna.id] });
        await a.click('.rail a:has-text("Chats")');
        await a.click('.rrow:has-text("Emergency department")');
        await a.fill(".cmp textarea", "Welcome");
        await a.waitForSelector('.cmp :text("50 members can’t read this")');

        // A person opens the link, and is in the room of the department.
        const phone = await browser.visit(server, { width: 390, height: 800 });
        await phone.goto(link);
        const fields = phone.locator('input[type="password"]');
        await fields.first().waitFor();
        for (let at = 0; at < (await fields.count()); at++) await fields.nth(at).fill("correct horse battery");
        await phone.click('button[type="submit"]');
        await phone.waitForSelector('.side :text("Emergency department")');
        await look(phone, "imported-person");
        await until("the new device is known", async () => {
            await a.fill(".cmp textarea", "");
            await a.fill(".cmp textarea", "Welcome");
            return a.waitForSelector('.cmp :text("49 members can’t read this")', { timeout: 5_000 });
        });
        await look(a, "missing-devices");
    },

    "an export of a directory is imported, and unclear namesakes are a question": async (world) => {
        const { anna, a } = await administrator(world);
        const open = async (...rows) => {
            await section(a, "People");
            await a.click('.adm-main header button:has-text("Import")');
            const lines = ["#TYPE ADUser", "Name,GivenName,Surname,Department,MobilePhone,Enabled", ...rows];
            const buffer = Buffer.from(`\ufeff${lines.join("\r\n")}`, "utf16le");
            await a.setInputFiles('input[name="people"]', { name: "users.csv", mimeType: "text/csv", buffer });
        };
        const eva = (department, phone) => `"Frei, Eva",Eva,Frei,${department},079 555 01 0${phone},True`;
        await a.click('.rail a:has-text("Admin")');
        await open(eva("Pharmacy", 1), eva("Radiology", 2), "Urs Graf,Urs,Graf,Pharmacy,,False");
        await a.waitForSelector('.tbl tr:has-text("Urs Graf"):has-text("Left out")');
        await a.click('button:has-text("Import 2 people")');
        await a.waitForSelector('.adm-card:has-text("2 people imported")');

        await open(eva("Pharmacy", 2), eva("Radiology", 1));
        const choice = a.getByLabel("Account for line 3");
        await choice.locator('option:has-text("e.frei2 · Radiology")').waitFor({ state: "attached" });
        await lookAtBothWidths(a, "import-namesakes", ".tbl");
        await accessible(a, "import, namesakes");
        await choice.selectOption({ label: "e.frei2 · Radiology" });
        await a.click('button:has-text("Import 2 people")');
        await a.waitForSelector('.adm-card:has-text("2 people updated")');
        const ask = await world.server.admin(anna);
        const { entries } = await ask("GET", "/people?search=e.frei");
        assert.deepEqual(entries.map(({ user_id, department }) => `${user_id.split(":")[0]} ${department}`).sort(), [
            "@e.frei Radiology",
            "@e.frei2 Pharmacy",
        ]);
    },

    "a person added to a group is in its room, and leaves it when removed from the organisation": async (world) => {
        const { server, browser } = world;
        const beat = await server.person("beat", { shown: "Beat Lüthi" });
        const { anna, a } = await administrator(world);
        const b = await browser.visit(server);
        await signIn(b, beat);
        await a.click('.rail a:has-text("Admin")');
        await section(a, "Groups");
        await a.click('.adm-main header button:has-text("New group")');
        await a.fill('input[name="group-name"]', "Technical services");
        await act(a, "New group");
        await a.waitForSelector('.pane h3:has-text("Technical services")');
        await a.click('.pane button:has-text("Add people")');
        await a.fill('.dlg input[name="person"]', "Beat");
        await a.click('.dlg [role="option"]:has-text("Beat Lüthi")');
        await act(a, "Add people");
        await a.waitForSelector('.pane li:has-text("Beat Lüthi")');
        await b.waitForSelector('.side :text("Technical services")');
        await a.waitForSelector('.pane li:has-text("2 people in the room")');
        await look(a, "group");
        await accessible(a, "group");

        // His account was not imported, so the administrator has to confirm that it is his.
        await section(a, "People");
        await a.click('.adm-main header button:has-text("Import")');
        const buffer = Buffer.from("Name;E-Mail\nBeat Lüthi;beat@hochmatt.example");
        await a.setInputFiles('input[name="people"]', { name: "people.csv", mimeType: "text/csv", buffer });
        await a.waitForSelector('.tbl tr:has-text("An account with this name already exists")');
        await look(a, "import-unconfirmed");
        await a.click('button:has-text("Use the existing accounts")');
        await a.click('button:has-text("Import 1 person")');
        await a.waitForSelector('.adm-card:has-text("1 person updated")');

        await section(a, "People");
        await a.click('.adm-main header button[aria-label="More actions"]');
        await a.click('.menu-item:has-text("Remove several people")');
        await a.fill('.dlg input[name="person"]', "Beat");
        await a.click('.dlg [role="option"]:has-text("Beat Lüthi")');
        await look(a, "remove-people");
        await accessible(a, "remove people");
        await a.click('.dlg footer button:has-text("Remove from the organisation")');
        await a.waitForSelector(".dlg", { state: "detached" });
        await a.waitForSelector('.tbl tr:has-text("Beat") .tag:has-text("Closed")');
        const ask = await server.admin(anna);
        const { entries } = await ask("GET", "/groups");
        await until("Beat has left the room", async () => {
            const { group, rooms } = await ask("GET", `/groups/${entries[0].group_id}`);
            return group.members === 0 && rooms[0].joined === 1;
        });
    },
};
