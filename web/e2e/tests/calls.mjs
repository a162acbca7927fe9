// Calls between users of this client. What arrives is compared with what was sent: colours and pitches.
import assert from "node:assert/strict";
import { allowOnly, wayOf } from "../firewall.mjs";
import { hears, seenColours, withMedia } from "../media.mjs";
import { offlineReady, signIn, until } from "../harness.mjs";
import { accessible } from "./accessibility.mjs";

/** Ringing ends by itself after 45 seconds, so a longer wait would prove nothing. */
const SILENCED = { state: "detached", timeout: 35_000 };
export const ANNA = { colour: "red", hz: 440 };
export const BEAT = { colour: "green", hz: 700 };

const CALL = 'button[aria-label="Call"]';
const VIDEO_CALL = 'button[aria-label="Video call"]';

export function withCalls(test) {
    return Object.assign(test, { server: { settings: ["calls.listen=127.0.0.1:0"] } });
}

/** The first call of a device begins with the check of camera and microphone. */
async function passCheck(page) {
    await page.waitForSelector(".lobby");
    await until("the microphone is heard", () => page.locator(".lobby-level").evaluate((meter) => meter.value > 0.2));
    await page.click('.dlg footer button:has-text("call"), .dlg footer button:has-text("Join")');
}

export const videoOf = (page, person) => page.locator(`.call-tile[data-user="${person.id}"] video`);

export async function sees(page, person, colours) {
    await until(`the picture of ${person.name}`, async () => (await seenColours(videoOf(page, person))) === colours);
}

/** Anna and Beat have a chat. `second`: another device of Beat. */
async function prepared({ server, browser }, { checked = false } = {}) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const beat = await server.person("beat", { shown: "Beat Lüthi" });
    const [asAnna, asBeat] = [await server.as(anna), await server.as(beat)];
    const { room_id: room } = await asAnna("POST", "/createRoom", {
        preset: "trusted_private_chat",
        is_direct: true,
        invite: [beat.id],
        initial_state: [{ type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } }],
    });
    await asBeat("POST", `/rooms/${encodeURIComponent(room)}/join`, {});
    await asAnna("PUT", `/user/${anna.id}/account_data/m.direct`, { [beat.id]: [room] });
    await asBeat("PUT", `/user/${beat.id}/account_data/m.direct`, { [anna.id]: [room] });
    const [a, b, second] = await Promise.all(
        [
            [anna, ANNA],
            [beat, BEAT],
            [beat, BEAT],
        ].map(async ([person, media], index) => {
            const page = await browser.visit(server, withMedia(media, { checked }));
            // Of two devices that create the identity at once, one would stay unverified.
            const query = () => asBeat("POST", "/keys/query", { device_keys: { [beat.id]: [] } });
            if (index === 2) await until("Beat has an identity", async () => (await query()).master_keys[beat.id]);
            await signIn(page, person);
            return page;
        }),
    );
    await a.click('.rrow:has-text("Beat Lüthi")');
    return { a, b, second, anna, beat };
}

/** The server's own authority has issued the certificate for TURN over TLS. */
export function withTls(test) {
    const server = { ...withCalls(test).server, tls: true };
    return Object.assign(test, { server, browserFlags: ["--ignore-certificate-errors"] });
}

/** Anna, an administrator, has started a call in a group. Beat has opened the room. */
export async function groupCall({ server, browser }, camera = { frameMs: 330 }) {
    const anna = await server.person("anna", { shown: "Anna Meier", admin: true });
    const beat = await server.person("beat", { shown: "Beat Lüthi" });
    const { room_id: room } = await (await server.as(anna))("POST", "/createRoom", {
        name: "Ward 4B",
        preset: "public_chat",
        initial_state: [{ type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } }],
    });
    await (await server.as(beat))("POST", `/rooms/${encodeURIComponent(room)}/join`, {});
    const open = async (person, media) => {
        const page = await browser.visit(server, withMedia({ ...media, ...camera }, { checked: true }));
        await signIn(page, person);
        await page.click('.rrow:has-text("Ward 4B")');
        return page;
    };
    const [a, b] = await Promise.all([open(anna, ANNA), open(beat, BEAT)]);
    await a.click(CALL);
    await b.waitForSelector(".call-faces .av");
    return { a, b, anna, beat };
}

/** The card that announces the call can cover the button. */
export const join = (page) => page.dispatchEvent('.main > header button:has-text("Join")', "click");
export const press = (page, label) => page.click(`.call-control:has-text("${label}")`);

export async function choose(page, item) {
    await press(page, "More");
    await page.click(`.menu-item:has-text("${item}")`);
    await page.waitForSelector(".menu", { state: "detached" });
}

export function hearEachOther(a, b, when) {
    return Promise.all([
        until(`Anna hears Beat ${when}`, () => hears(a, BEAT.hz)),
        until(`Beat hears Anna ${when}`, () => hears(b, ANNA.hz)),
    ]);
}

async function takeTurns(a, b) {
    await choose(a, "Push-to-talk");
    await until("both are muted", async () => (await hears(a)) && hears(b));
    await a.hover(".call-control.talk");
    await a.mouse.down();
    await b.waitForSelector('.call-status:has-text("Anna Meier is speaking.")');
    await b.focus('.call-control:has-text("More")');
    await b.keyboard.down("Space");
    await b.waitForSelector('.call-control.talk:has-text("Wait")');
    await until("Anna has her turn", () => hears(b, ANNA.hz));
    assert.ok(await hears(a), "Beat was audible before his turn");
    await a.mouse.up();
    await until("Beat has his turn", async () => (await hears(a, BEAT.hz)) && hears(b));
    await b.keyboard.up("Space");
    await until("Beat has finished", () => hears(a));
}

export const tests = {
    "nothing offers calls while the server has them disabled": withCalls(async ({ server, browser }) => {
        const anna = await server.person("anna");
        await (await server.as(anna))("POST", "/createRoom", { name: "Ward 4B" });
        const page = await browser.visit(server);
        await signIn(page, anna);
        await page.click('.rrow:has-text("Ward 4B")');
        const offers = page.locator(`${CALL}, ${VIDEO_CALL}, nav.rail a:has-text("Calls")`);
        for (const enabled of [false, true]) {
            await server.kill();
            server.settings = ["calls.listen=127.0.0.1:0", `calls.enabled=${enabled}`];
            await server.up();
            await page.reload();
            await page.waitForSelector(".cmp textarea");
            await until(`calls are offered: ${enabled}`, async () => (await offers.count()) === (enabled ? 3 : 0));
        }
    }),

    "calls pass firewalls that only allow TCP or HTTPS, and a line test shows what works": withTls(async (world) => {
        const { a, b, anna, beat } = await groupCall(world);
        for (const way of ["ice-tcp", "turn-tcp", "turn-tls"]) {
            await allowOnly(b, way);
            await join(b);
            await press(b, "Camera");
            await hearEachOther(a, b, `by ${way}`);
            await sees(a, beat, "green white");
            assert.equal(await wayOf(b), way);
            await press(b, "Leave");
            await a.waitForSelector('.call-status:has-text("No one else is here")');
        }
        const admin = await world.server.admin(anna);
        await until("the call is counted", async () => (await admin("GET", "/calls")).nodes[0].participants === 1);
        await a.goto(`${world.server.url}/admin/calls`);
        await a.waitForSelector('td:has-text("TLS 127.0.0.1:")');
        await accessible(a, "the administrator's page of calls");
        await b.goto(await a.textContent(".adm-line-test output"));
        for (const protocol of ["UDP", "TCP", "TLS"])
            await b.waitForSelector(`.line-test p:has-text("${protocol}"):has-text("Delay")`);
        await accessible(b, "the line test");
    }),

    "people raise hands, react and take turns, and their call outlasts a crash": withCalls(async (world) => {
        const { a, b } = await groupCall(world);
        await press(a, "Raise");
        await a.waitForSelector(".call-hand");
        await join(b);
        await b.waitForSelector('.call-hand[aria-label="Anna Meier raised their hand"]');
        await b.click('button[aria-label="Pin Anna Meier"]');
        await b.waitForSelector('.call-stage.beside > :first-child:has-text("Anna Meier")');
        await Promise.all([b.waitForSelector('.call-gestures:has-text("👏")'), choose(a, "Applaud")]);
        await accessible(b, "a call with a raised hand");
        await press(a, "Raise");
        await b.waitForSelector(".call-hand", { state: "detached" });

        await press(a, "Share");
        await b.focus(".call");
        for (const label of ["Muted", "Mute", "Muted"]) {
            await b.keyboard.press("m");
            await b.waitForSelector(`.call-control:text-is("${label}")`);
        }
        await b.click('button[aria-label="Pin Anna Meier"]');
        await offlineReady(a, b);
        await world.server.kill();
        await b.waitForSelector('.call[data-status="reconnecting"]');
        await world.server.up();
        await until(
            "the screen is still shared",
            async () => (await seenColours(b.locator(".call-screen video"))) === "grey white",
        );
        assert.ok(await hears(a), "Beat is no longer muted");
        await press(b, "Muted");
        await hearEachOther(a, b, "after the crash");
        await b.setViewportSize({ width: 360, height: 700 });
        await takeTurns(a, b);
        const { x, width } = await b.locator(".call-control.leave").boundingBox();
        assert.ok(x + width <= 360, "the button that ends the call is cut off on a phone");
    }),

    "one press calls somebody, rings on all devices, and both see and hear each other": withCalls(async (world) => {
        const { a, b, second, anna, beat } = await prepared(world);
        await a.click(VIDEO_CALL);
        await passCheck(a);
        await Promise.all(
            [b, second].map((page) => page.waitForSelector('.call-card:has-text("Anna Meier is calling")')),
        );
        await accessible(b, "a call rings");
        await b.click('.call-card button:has-text("Answer with video")');
        await second.waitForSelector(".call-card", SILENCED);
        await sees(a, beat, "green white");
        await sees(b, anna, "red white");
        await until("Anna hears Beat", () => hears(a, BEAT.hz));
        await until("Beat hears Anna", () => hears(b, ANNA.hz));
        await accessible(a, "in a call");
        const codes = new Set();
        for (const page of [a, b]) {
            await page.getByRole("button", { name: "Security code" }).click();
            await page.getByText("Verified by its owner").nth(1).waitFor();
            codes.add(await page.locator("[data-code]").textContent());
            await page.click('.dlg button[aria-label="Close"]');
        }
        assert.match([...codes].join(), /^(\d{5} ?){6}$/);

        await a.click('.call-control:has-text("Mute")');
        await b.waitForSelector(`.call-tile[data-user="${anna.id}"] .call-name .sr:has-text("muted")`);
        await until("Beat hears nothing", () => hears(b));
        await a.click('.call-control:has-text("Share")');
        await until(
            "the screen arrives",
            async () => (await seenColours(b.locator(".call-screen video"))) === "grey white",
        );

        const over = [
            a.waitForSelector('.call-status:has-text("The call has ended.")'),
            b.waitForSelector(".call", { state: "detached" }),
        ];
        await b.click('.call-control:has-text("Leave")');
        await Promise.all(over);
        await a.waitForSelector(".call", { state: "detached" });
    }),

    "a user who cannot talk declines, and a missed call is listed": withCalls(async (world) => {
        const { a, b, second } = await prepared(world, { checked: true });
        const rings = () => Promise.all([b, second].map((page) => page.waitForSelector(".call-card.rings")));
        const silent = () => Promise.all([b, second].map((page) => page.waitForSelector(".call-card", SILENCED)));
        await a.click(CALL);
        await rings();
        await Promise.all([
            a.waitForSelector('.call-status:has-text("Beat Lüthi can’t talk right now.")'),
            b.click('.call-card button:has-text("Not now")'),
        ]);
        await silent();
        await a.waitForSelector(".call", { state: "detached" });

        await a.click(CALL);
        await rings();
        await second.click('nav.rail a:has-text("Calls")');
        await second.waitForSelector(".call-list li.declined");
        assert.equal(await second.locator(".call-list li.missed").count(), 0, "a ringing call is listed as missed");
        assert.equal(await a.locator(".call header time").count(), 0, "ringing counts as time of the call");
        await a.click('.call-control:has-text("Leave")');
        await silent();
        const badge = b.locator('nav.rail a:has-text("Calls") .badge:text-is("1")');
        await badge.waitFor();
        await b.click('nav.rail a:has-text("Calls")');
        await b.waitForSelector('.call-list li.missed:has-text("Anna Meier")');
        assert.equal(await b.locator(".call-list li.declined").count(), 1);
        await badge.waitFor({ state: "detached" });
        await b.click(".call-list li.missed a");
        await b.waitForSelector('.sys:has-text("Anna Meier")');
    }),
};
