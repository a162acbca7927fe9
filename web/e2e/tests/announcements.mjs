// A room in which only moderators write, with the features that it meets.
import assert from "node:assert/strict";
import { inOrganisation, signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { hears, withMedia } from "../media.mjs";
import { computer, openRoom, reads, thumbUp, write } from "../shifts.mjs";
import { accessible } from "./accessibility.mjs";
import { setUpArchive } from "./archive.mjs";
import { ANNA, BEAT, join } from "./calls.mjs";
import { act } from "./messages.mjs";

const EXPLANATION = '.cmp.closed:has-text("This room is for announcements")';
const CALL = 'button[aria-label="Call"]';
/** So many that one reader is rarely among those who are chosen by lot. */
const CROWD = 20;

/** Anna creates the room, and Beat enters it as a member of a group. `choose` fills in more of the dialog. */
async function newsRoom(world, choose) {
    const anna = await world.server.person("anna", { shown: "Anna Meier", admin: true });
    const beat = await world.server.person("beat", { shown: "Beat Lüthi" });
    const reader = await computer(world, withMedia(BEAT, { checked: true }));
    await signIn(reader, beat);
    const author = await computer(world, withMedia(ANNA, { checked: true }));
    await signIn(author, anna);

    await author.click('button[aria-label="New chat"]');
    await author.click('.dlg :text-is("Room")');
    await author.fill('input[name="room-name"]', "News");
    await author.getByLabel("For announcements").check();
    await choose(author);
    await look(author, "announcements-new");
    await author.click('.dlg footer button:has-text("Create room")');
    await author.waitForSelector(".cmp textarea");

    const room = new URL(author.url()).pathname.split("/")[2];
    const admin = await world.server.admin(anna);
    const { group } = await admin("POST", "/groups", { name: "Staff" });
    const addToStaff = (people) =>
        admin("POST", `/groups/${group.group_id}/members`, { add: people.map(({ id }) => id) });
    await addToStaff([beat]);
    await admin("PUT", `/groups/${group.group_id}/rooms/${room}`, {});

    await reader.waitForSelector('.rrow:not(.invitation):has-text("News")');
    await openRoom(reader, "News");
    await reader.waitForSelector(EXPLANATION);

    return { author, reader, room, beat, addToStaff };
}

async function startPoll(page) {
    await page.click('.cmp button[aria-label="Attach"]');
    await page.click('[role="menuitem"]:has-text("Poll")');
}

export const tests = {
    "readers of announcements react, read threads and join calls, but do not write": inOrganisation(async (world) => {
        const command = await setUpArchive(world.server);
        await command("class", "save", "official", "--name", "Official", "--days", "3653", "--archive");
        const { author, reader, room, beat } = await newsRoom(world, (page) =>
            page.getByLabel("Class", { exact: true }).selectOption({ label: "Official" }),
        );
        await reader.getByText("Three officers together can open it.").waitFor();

        await write(author, "Teams is down");
        await thumbUp(reader, "Teams is down");
        await author.waitForSelector('.react:has-text("👍")');
        await accessible(reader, "a room for announcements");
        await look(reader, "announcements-reader");
        await reader.click('.react:has-text("👍")');
        await author.waitForSelector(".react", { state: "detached" });

        const asBeat = await world.server.as(beat);
        await assert.rejects(
            asBeat("PUT", `/rooms/${room}/send/m.room.message/1`, { msgtype: "m.text", body: "Hi" }),
            /403/,
        );
        assert.equal(await reader.locator(`${CALL}, button[aria-label="Reply"]`).count(), 0);

        await startPoll(author);
        await author.waitForSelector('.toast:has-text("Readers can’t vote")');

        await act(author, "Teams is down", "Thread");
        await author.locator(".cmp textarea").nth(1).fill("Phones still work");
        await author.keyboard.press("Enter");
        await reader.getByText("1 reply").click();
        await reads(reader, "Phones still work");
        await reader.locator(EXPLANATION).nth(1).waitFor();

        await author.click(CALL);
        await join(reader);
        await until("Beat hears Anna", () => hears(reader, ANNA.hz));
    }),

    "a reader passes the key of an announcement on while its author is away": inOrganisation(async (world) => {
        const { author, reader, addToStaff } = await newsRoom(world, () => {});
        const crowd = await Promise.all(
            Array.from({ length: CROWD }, (_, index) => world.server.person(`nurse${index}`)),
        );
        await addToStaff(crowd);
        await author
            .getByText(`${CROWD + 2} members`)
            .first()
            .waitFor();

        await write(author, "Teams is down");
        await reads(reader, "Teams is down");
        await author.waitForSelector('.msg.own [aria-label^="Read"]', { state: "attached" });
        await author.context().close();

        const nurse = await computer(world);
        await signIn(nurse, crowd[0]);
        await openRoom(nurse, "News");
        await reads(nurse, "Teams is down");
        await reader.getByText(/passed recent messages on to/).waitFor();
        await look(reader, "announcements-passed-key");
    }),

    "readers of unencrypted announcements vote": inOrganisation(async (world) => {
        const { author, reader } = await newsRoom(world, (page) => page.uncheck('input[name="encrypted"]'));

        await startPoll(author);
        await author.fill(".dlg input >> nth=0", "Can you work?");
        await author.fill('.dlg input[aria-label="Option 1"]', "Yes");
        await author.fill('.dlg input[aria-label="Option 2"]', "No");
        await author.click('.dlg footer button:has-text("Create poll")');

        await reader.click('.poll label:has-text("Yes")');
        await author.waitForSelector('.poll:has-text("1 person voted")');
        await look(reader, "announcements-poll");
    }),
};
