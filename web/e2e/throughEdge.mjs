// Two people chat, call and answer an alert through an edge. tests/clients/hybrid starts it, and sends a line for each round.
import { createInterface } from "node:readline";
import { Browser, say, signIn } from "./harness.mjs";
import { look } from "./look.mjs";
import { withMedia } from "./media.mjs";
import { ANNA, BEAT, hearEachOther, join, press } from "./tests/calls.mjs";

const [url, server] = process.argv.slice(2);
const PASSWORD = "correct horse battery staple";

const browser = await Browser.start({ flags: ["--ignore-certificate-errors"] });

async function open(name, media) {
    const page = await browser.visit({ url }, withMedia({ ...media, frameMs: 330 }, { checked: true }));
    await signIn(page, { name, password: PASSWORD });
    return page;
}

/** Makes a request as a person, from a page, so that it takes the same way. */
function request(page, name, path, body) {
    return page.evaluate(
        async ([user, password, path, body]) => {
            const post = async (to, content, headers) =>
                (
                    await fetch(`/_matrix/client/v3${to}`, { method: "POST", headers, body: JSON.stringify(content) })
                ).json();
            const login = { type: "m.login.password", identifier: { type: "m.id.user", user }, password };
            const headers = { Authorization: `Bearer ${(await post("/login", login)).access_token}` };
            const result = await post(path, body, headers);
            await post("/logout", {}, headers);
            return result;
        },
        [name, PASSWORD, path, body],
    );
}

const setup = await browser.visit({ url });
const { room_id: room } = await request(setup, "anna", "/createRoom", {
    name: "Surgery",
    invite: [`@beat:${server}`],
    initial_state: [{ type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } }],
});
await request(setup, "beat", `/rooms/${encodeURIComponent(room)}/join`, {});
await setup.close();

const anna = await open("anna", ANNA);
const beat = await open("beat", BEAT);
for (const page of [anna, beat]) await page.click('.rrow:has-text("Surgery")');
console.log("signed in");

for await (const title of createInterface({ input: process.stdin })) {
    await say(anna, title);
    await beat.waitForSelector(`.msg:has-text("${title}")`);
    console.log("chatted");

    await anna.click('button[aria-label="Call"]');
    await beat.waitForSelector(".call-faces .av");
    await join(beat);
    await hearEachOther(anna, beat, title);
    await look(anna, `edge-call ${title}`);
    for (const page of [anna, beat]) await press(page, "Leave");
    console.log("called");

    await anna.getByRole("button", { name: "Coming" }).first().click();
    await look(anna, `edge-answer ${title}`);
    await anna.keyboard.press("Escape");
    console.log("answered");
}
await browser.chromium.close();
