// The administrator's page for bridges, and the notice in their rooms.
import { accessible } from "./accessibility.mjs";
import { act, administrator, section } from "./admin.mjs";
import { look } from "../look.mjs";

const TOKEN = "a-token-for-this-test-only";
const REGISTRATION = `id: slack
url: http://127.0.0.1:9
as_token: ${TOKEN}
hs_token: another-token-for-this-test
sender_localpart: slackbot
namespaces:
  users:
    - regex: "@slack_.*"
      exclusive: true
`;

export const tests = {
    "an administrator adds a bridge, its room says so, and the page shows what waits": async (world) => {
        const { anna, a } = await administrator(world);
        await a.click('.rail a:has-text("Admin")');
        await section(a, "Bridges");
        await a.click('header button:has-text("Add")');
        await a.fill('.dlg input[name="name"]', "Slack");
        await a.fill(".dlg textarea", REGISTRATION.replace("@slack_", "@"));
        await a.click('.dlg footer button:has-text("Add")');
        await a.waitForSelector('.dlg .field-error:has-text("appservices.files")');
        await look(a, "bridge-add");
        await a.fill(".dlg textarea", REGISTRATION);
        await act(a, "Add");

        const ask = await world.server.as(anna);
        const { room_id: room } = await ask("POST", "/createRoom", { name: "Ward 4B", preset: "public_chat" });
        await a.request.post(new URL(`/_matrix/client/v3/join/${encodeURIComponent(room)}`, a.url()).href, {
            headers: { Authorization: `Bearer ${TOKEN}` },
        });
        await a.click('.tbl-open:has-text("Slack")');
        await a.click('button:has-text("Test connection")');
        await a.waitForSelector('.below .field-error:has-text("cannot reach")');
        await a.click('.below button:has-text("Pause")');
        await act(a, "Pause");
        await a.waitForSelector('.tbl tr:has(.tag:text("Paused")) td.num:text-is("1")');
        await look(a, "bridges");
        await accessible(a, "bridges");

        await a.click('.rail a:has-text("Chats")');
        await a.click('.rrow:has-text("Ward 4B")');
        await a.waitForSelector('.bridged:has-text("Connected with Slack. What is written here can be read there.")');
        await look(a, "bridged-room");
    },
};
