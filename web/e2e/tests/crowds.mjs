// A large encrypted room, and a server that is too busy.
import assert from "node:assert/strict";
import { everybody, gather } from "../crowd.mjs";
import { hold, signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { arrive, computer, ENCRYPTION, once, openRoom, reads, ward, write } from "../shifts.mjs";

/** More than a sync response has room for. */
const CROWD = 230;
const SIGN_IN_REQUESTS_MAX = 30;

async function largeRoom(world, rotation = {}) {
    const { server } = world;
    const { anna, beat } = await ward(server);
    const encryption = { ...ENCRYPTION, content: { ...ENCRYPTION.content, ...rotation } };
    const options = { name: "Everybody", preset: "public_chat", initial_state: [encryption] };
    const { room_id: room } = await once(server, anna, (ask) => ask("POST", "/createRoom", options));
    await once(server, beat, (ask) => ask("POST", `/join/${room}`, {}));
    const crowd = await gather(server, room, CROWD);

    const [reader, author] = [await computer(world), await computer(world)];
    const asked = [];
    reader.on("request", (request) => asked.push(`${decodeURIComponent(request.url())} ${request.postData()}`));
    for (const [page, person] of [
        [reader, beat],
        [author, anna],
    ]) {
        await signIn(page, person);
        await openRoom(page, "Everybody");
    }

    return { room, crowd, reader, author, asked };
}

/** Answers the first attempt of each request like a server in overload. */
function putOff(context) {
    const waiting = new Set();

    return context.route(/\/_(matrix|alphorn)\//, (route) => {
        const request = `${route.request().method()} ${route.request().url()}`;
        if (waiting.delete(request)) return route.continue();

        waiting.add(request);
        return route.fulfill({ status: 429, json: { errcode: "M_LIMIT_EXCEEDED", retry_after_ms: 100 } });
    });
}

export const tests = {
    "a sign-in makes few requests": async (world) => {
        const { anna } = await ward(world.server);
        const yesterday = await arrive(world, anna, { first: true });
        const ask = await world.server.as(anna);
        const storageKey = `/user/${anna.id}/account_data/m.secret_storage.default_key`;
        await until("the account is set up", () => ask("GET", storageKey).catch(() => false));
        await yesterday.context().close();

        const asked = [];
        const note = (request) => asked.push(`${request.method()} ${new URL(request.url()).pathname}`);
        const page = await computer(world, { prepare: (context) => context.on("request", note) });
        await signIn(page, anna);
        const hasAsked = (end) => asked.some((line) => line.endsWith(end));
        await until("the folder and the search are ready", () => hasAsked("/folder/copy") && hasAsked("/messages"));

        // Probes of the connection go on for as long as the page is open.
        const counted = asked.filter((line) => /\/_(matrix|alphorn)\//.test(line) && !/\/(sync|nodes)$/.test(line));
        assert.ok(counted.length <= SIGN_IN_REQUESTS_MAX, `${counted.length} requests:\n${counted.join("\n")}`);
    },

    "a large room is told of a first sign-in, and the lines for a crowd are folded": async (world) => {
        const { room, crowd, reader, author } = await largeRoom(world);
        const gina = await world.server.person("gina");
        await once(world.server, gina, (ask) => ask("POST", `/join/${room}`, {}));
        await author
            .getByText(`${CROWD + 3} members`)
            .first()
            .waitFor();
        await write(author, "Teams is down");

        const late = await computer(world);
        await signIn(late, gina);
        await openRoom(late, "Everybody");
        await reads(late, "Teams is down");
        await write(late, "Understood");
        await reads(reader, "Understood");
        const lines = reader.getByText(/passed earlier messages on to/);
        await reader
            .getByText(/passed recent messages on to .?gina/)
            .first()
            .waitFor();

        await everybody(crowd, (member) =>
            member.ask("PUT", `/rooms/${room}/send/io.alphorn.keyring.shared/1`, { user_id: member.id }),
        );
        await write(author, "Welcome to all");
        await reads(reader, "Welcome to all");
        assert.equal(await lines.count(), 0);
        await look(reader, "crowd-passed-keys");
        await reader.locator(".unfold").last().click();
        await lines.first().waitFor();
    },

    "a crowd gets the key of a message, and costs its readers nothing for each member": async (world) => {
        const { room, crowd, reader, author, asked } = await largeRoom(world, { rotation_period_msgs: 3 });

        const sendKeys = await hold(author, /\/sendToDevice\//);
        await author.fill(".cmp textarea", "Please ask @member7");
        await author.locator(".suggest li").getByText("member7", { exact: true }).click();
        const sent = author.waitForResponse(/\/send\/m\.room\.encrypted\//);
        await author.click('.cmp button[aria-label="Send"]');
        await author.getByRole("progressbar", { name: "Encrypting for all members" }).waitFor();
        await look(author, "crowd-progress");

        sendKeys();
        const { event_id: eventId } = await (await sent).json();
        await reader.waitForSelector('.msg .men:text-is("@member7")');
        await everybody(crowd, async (member) => assert.equal(await member.keysReceived(), 1));

        const resumeSync = await hold(reader, /\/sync\?/);
        await everybody(crowd, (member) => member.read(room, eventId).then(() => member.react(room, eventId)));
        resumeSync();

        const namesNewDevice = async (response) =>
            response.url().endsWith("/keys/query") &&
            Object.keys((await response.json()).device_keys[crowd[0].id] ?? {}).length === 2;
        await Promise.all([author.waitForResponse(namesNewDevice), crowd[0].addDevice()]);
        await write(author, "Thank you");
        assert.equal(await crowd[0].keysReceived(), 1, "a new device gets the key");

        await reads(reader, "Thank you");
        await reader.waitForSelector(`.react:has-text("${CROWD}")`);
        await author.waitForSelector(`.mark[title*="${CROWD + 1}"]`, { state: "attached" });
        await look(reader, "crowd-reader");

        await write(author, "That is all");
        assert.equal(await crowd[1].keysReceived(), 1);
        await author.fill(".cmp textarea", "One more thing");
        await until("a new key leaves while the author types", async () => (await crowd[1].keysReceived()) === 2);
        await author.keyboard.press("Enter");
        await reads(reader, "One more thing");

        const forEachMember = (line) => line.includes(`${room}/members`) || /\/keys\/query .*@member100:/.test(line);
        assert.deepEqual(asked.filter(forEachMember), []);
        const lists = asked.filter((line) => line.includes("/v1/people"));
        assert.equal(lists.length, 1, "the colleagues are loaded once, for the emergency folder");
        assert.equal(await reader.locator(".shield").count(), 0);
    },

    "a member who leaves while a message waits for its key cannot read it": async (world) => {
        const { room, crowd, reader, author } = await largeRoom(world);
        const [leaver, witness, withNewDevice] = crowd;
        await author.fill(".cmp textarea", "For members only");
        await until("the key leaves while the author types", async () => (await leaver.keysReceived()) === 1);

        const namesNewDevice = async (response) =>
            response.url().endsWith("/keys/query") && withNewDevice.id in (await response.json()).device_keys;
        await Promise.all([author.waitForResponse(namesNewDevice), withNewDevice.addDevice()]);
        const sendKeys = await hold(author, /\/sendToDevice\//);
        await Promise.all([author.waitForRequest(/\/sendToDevice\//), author.keyboard.press("Enter")]);

        await leaver.ask("POST", `/rooms/${room}/leave`, {});
        await author.waitForSelector(`.main[data-members="${CROWD + 1}"]`);
        sendKeys();
        await reads(reader, "For members only");

        assert.equal(await witness.keysReceived(), 2, "the message has a new key");
        assert.equal(await leaver.keysReceived(), 1);
    },

    "a busy server delays the sign-in, messages, read marks and the key backup, and none is lost": async (world) => {
        const { anna, beat } = await ward(world.server);
        const colleague = await arrive(world, beat, { first: true });
        const page = await arrive(world, anna, { prepare: putOff });

        await write(page, "Can you read this?");
        await reads(colleague, "Can you read this?");

        await write(colleague, "Yes, I can");
        await reads(page, "Yes, I can");
        await colleague.waitForSelector(".msg.own .mark", { state: "attached" });

        const ask = await world.server.as(anna);
        await until("both keys are in the backup", async () => (await ask("GET", "/room_keys/version")).count >= 2);
    },
};
