// What the server receives opens no lock, and history goes to the right people.
import assert from "node:assert/strict";
import { createHmac, hkdfSync, pbkdf2Sync } from "node:crypto";
import { signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { digestOf, expand, stretch } from "../secrets.mjs";
import { arrive, chooseSecret, computer, ENCRYPTION, loseKeys, once, reads, signOut, ward, write } from "../shifts.mjs";

const [FIRST, SECOND, THIRD, FOURTH] = [
    "Gurke Velo Mond",
    "zwölf Tannen husten",
    "lantern over ravioli",
    "quiet tractor meringue",
];
const button = (page, name) => page.getByRole("button", { name, exact: true });

function record(page, requests = []) {
    page.context().on("request", (request) => {
        const body = request.postData() ?? "";
        const isForm = request.headers()["content-type"]?.includes("urlencoded");
        requests.push({
            url: request.url(),
            headers: request.headers(),
            body: isForm ? JSON.stringify(Object.fromEntries(new URLSearchParams(body))) : body,
        });
    });
    return requests;
}

/** Every value on the way from a password to the key of a lock, if that key is the right one. */
function secretsOf(lock, password) {
    const digest = digestOf(password);
    const stretched =
        lock.version === 2 ? stretch(digest, lock.salt) : pbkdf2Sync(digest, lock.salt, lock.iterations, 32, "sha512");
    const key = lock.version === 2 ? expand(stretched, "lock") : stretched;
    const macKey = Buffer.from(hkdfSync("sha256", key, Buffer.alloc(8), "io.alphorn.keyring.password", 64)).subarray(
        32,
    );
    if (
        !createHmac("sha256", macKey)
            .update(Buffer.from(lock.ciphertext, "base64"))
            .digest()
            .equals(Buffer.from(lock.mac, "base64"))
    )
        return [];
    const forms = (bytes) => ["base64", "base64url", "hex"].map((encoding) => bytes.toString(encoding).slice(0, 20));
    return [Buffer.from(digest, "base64"), stretched, key].flatMap(forms);
}

async function choose(page, password) {
    for (const field of await page.locator('input[autocomplete="new-password"]').all()) await field.fill(password);
    await page.keyboard.press("Enter");
}

async function confirm(page, password) {
    await page.fill('.dlg input[autocomplete="current-password"]', password);
    await page.click('.dlg footer button:has-text("Confirm")');
}

async function wholeLife(world) {
    const { server } = world;
    const admin = await server.admin(await server.person("root", { admin: true }));
    const [page, id] = [await computer(world, { guide: true }), `@nina:${server.name}`];
    const requests = record(page);
    const assertSecret = (values) =>
        assert.deepEqual(
            requests.filter((one) => values.some((value) => JSON.stringify(one).includes(value))).map(({ url }) => url),
            [],
        );
    const locks = () =>
        requests
            .filter(({ url, body }) => url.endsWith("keyring.password") && body)
            .map(({ body }) => JSON.parse(body).encrypted.password);
    const follow = async (kind) => {
        const { code } = await admin("POST", `/people/${id}/invitation`, { accept_history_loss: true });
        await page.goto(`${server.url}/#/${kind}/${code}`);
        await page.waitForSelector('input[name="again"]');
    };
    await admin("POST", "/people", { username: "nina" });
    await follow("invitation");
    await choose(page, FIRST);
    await until("the first lock", () => locks().length > 0);
    assertSecret([FIRST]);
    await page.waitForSelector(".dlg");

    await page.goto(`${server.url}/settings/account`);
    await page.getByText("Your password stays in your browser").waitFor();
    await choose(page, "Sommer2026!");
    await page.getByText("too easy to guess").waitFor();
    await choose(page, SECOND);
    await confirm(page, FIRST);
    await until("the second lock", () => locks().length > 1);
    await signOut(page);
    await signIn(page, { name: "nina", password: SECOND.normalize("NFD") });
    await signOut(page);

    await follow("password");
    await choose(page, THIRD);
    await page.click('.dlg .btn.pri:has-text("Get my messages from colleagues")');
    await button(page, "Reset keys").click();
    await until("the third lock", () => locks().length > 2);

    // Element uses these pages.
    await page.goto(`${server.url}/account`);
    await page.fill('input[name="username"]', "nina");
    await page.fill('input[type="password"]', THIRD);
    await page.keyboard.press("Enter");
    await page.getByText("Change password").click();
    await page.waitForSelector('input[autocomplete="new-password"]');
    await choose(page, "password1234");
    await page.getByText("too easy to guess").waitFor();
    await choose(page, FOURTH);
    await page.waitForSelector('input[autocomplete="new-password"]', { state: "detached" });
    const options = await (await server.as({ name: "nina", password: FOURTH }))(
        "GET",
        "/../../../_alphorn/v1/sign-in/options",
    );
    assert.deepEqual([options.password_seen, options.keys_exposed], [false, false]);

    const opening = [FIRST, SECOND, THIRD].map((password, index) => secretsOf(locks()[index], password));
    assert.ok(opening.every((secrets) => secrets.length > 0));
    assertSecret([FIRST, "Tannen", THIRD, FOURTH, "Sommer2026", "password1234", ...opening.flat()]);
}

export const tests = {
    "no request in a whole life has the password or opens a lock": Object.assign(wholeLife, {
        server: { publicUrl: "localhost" },
    }),

    "a server that asks for the password itself is shown, and can be refused": async (world) => {
        const [anna, page] = [await world.server.person("anna"), await computer(world, { width: 390, height: 844 })];
        const requests = record(page);
        await page.clock.install();
        await page.clock.pauseAt(Date.now() + 600_000);
        await page.route("**/password-method", (route) =>
            route.fulfill({ json: { salt: "0".repeat(32), sends_password: true, iterations: 1 } }),
        );
        await page.fill('input[name="user"]', anna.name);
        await page.fill('input[name="password"]', anna.password);
        await page.keyboard.press("Enter");
        await page.getByText("The server is asking for your actual password").waitFor();
        await look(page, "password-notice");
        await button(page, "Don’t send").click();
        await page.clock.resume();
        await page.waitForSelector('button[type="submit"]:enabled');
        assert.ok(!JSON.stringify(requests).includes(anna.password));
    },

    "a password that another app has sent is shown, and one step ends that and keeps the messages": async (world) => {
        const { server } = world;
        const { anna } = await ward(server);
        const login = (password) =>
            fetch(`${server.api}/_matrix/client/v3/login`, {
                method: "POST",
                body: JSON.stringify({ type: "m.login.password", user: "anna", password }),
            });
        const first = await arrive(world, anna, { first: true });
        await write(first, "Bed 12 is free");
        await signOut(first);
        const page = await arrive(world, anna);
        assert.ok((await login(anna.password)).ok);
        await page.goto(`${server.url}/settings/account`);
        await page.getByText("Your password has reached the server").waitFor();
        await page.getByText("A password that reached the server opens your keys").waitFor();
        await look(page, "password-exposed");
        await button(page, "Replace my keys").click();
        await chooseSecret(page, FIRST);
        await confirm(page, anna.password);
        await page.getByText("Your password stays in your browser").waitFor();
        await page.getByLabel("Which app is it for?").fill("FluffyChat");
        await button(page, "Create an app password").click();
        await confirm(page, FIRST);
        assert.ok((await login(await page.getByLabel("shown only once").inputValue())).ok);
        await page.reload();
        await page.getByText("Your password stays in your browser").waitFor();
        assert.equal(await page.getByText("A password that reached the server opens your keys").count(), 0);
        await button(page, "Replace my keys").waitFor();
        await page.context().close();
        await reads(await arrive(world, { ...anna, password: FIRST }, { shared: true }), "Bed 12 is free");
    },

    "a click shares the history with a newcomer whom nobody has invited, and the room is told": async (world) => {
        const { server } = world;
        const [anna, fritz, gina] = await Promise.all(["anna", "fritz", "gina"].map((name) => server.person(name)));
        const options = { name: "Ward 4", preset: "public_chat", initial_state: [ENCRYPTION] };
        const { room_id: room } = await once(server, anna, (ask) => ask("POST", "/createRoom", options));
        const page = await arrive(world, anna, { first: true });
        await write(page, "Bed 12 is free");
        for (const person of [fritz, gina]) await once(server, person, (ask) => ask("POST", `/join/${room}`, {}));
        const newcomer = await arrive(world, fritz);
        await page.getByText("New in").waitFor();
        await newcomer.getByText("Colleagues have been asked").waitFor();
        await look(page, "newcomers");
        await button(page, "Share earlier messages").click();
        await reads(newcomer, "Bed 12 is free");
        await newcomer.context().close();

        // That click was for Fritz's keys. A refusal covers only what was written before Gina came, and can be taken back.
        const second = await arrive(world, gina, { first: true });
        await button(page, "Review").click();
        await page.getByText("joined recently").waitFor();
        await look(page, "newcomer-review");
        await button(page, "Don’t pass them on").click();
        await page.getByText("New in").waitFor({ state: "detached" });
        await loseKeys(page);
        await write(page, "Welcome, Gina");
        await reads(second, "Welcome, Gina");
        assert.equal(await second.getByText("Bed 12 is free").count(), 0);

        await write(second, "Thank you");
        await page.locator(".msg", { hasText: "Thank you" }).getByRole("button", { name: /gina/ }).first().click();
        await button(page, "Pass on earlier messages").click();
        await button(page, "Pass them on").click();
        await reads(second, "Bed 12 is free");
        await page.locator(".sys", { hasText: /passed earlier messages on to .?gina/ }).waitFor();
    },
};
