// Adding a phone, and what the account says about its devices and its password.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";
import { look, lookAtBothWidths } from "../look.mjs";
import { changePasswordOnPage, copyKey, enterDigits, onPage, PHONE, photograph, press, withPages } from "../phones.mjs";
import { accountData, arrive, computer, once, openWard, reads, signOut, ward, write } from "../shifts.mjs";

async function scan(world, desk) {
    await press(desk, "In the phone’s browser");
    const url = (await photograph(desk)).toString();
    await look(desk, "phone-code");

    const phone = await computer({ ...world, server: { url } }, PHONE);
    return { phone, digits: await phone.locator(".sign-in-code").textContent() };
}

export const tests = {
    "one scan signs in a phone's browser with its history, and wrong digits let nobody in": withPages(async (world) => {
        const { anna } = await ward(world.server);
        const desk = await arrive(world, anna, { first: true });
        await write(desk, "Bed 12 is free");
        await desk.goto(world.server.url);
        await desk.getByRole("link", { name: "Add my phone" }).click();
        await desk.getByText("One scan signs").waitFor();
        await lookAtBothWidths(desk, "phone-choice");

        const onlooker = await scan(world, desk);
        await enterDigits(desk, onlooker.digits === "11" ? "22" : "11");
        await desk.getByText("no phone was let in").waitFor();
        await onlooker.phone.getByText("This code no longer works").waitFor();

        const { phone, digits } = await scan(world, desk);
        await look(phone, "phone-scanned");
        await enterDigits(desk, digits);
        await phone.getByText(anna.id).waitFor();
        await press(phone, "That’s my account");
        await desk.getByText("Your phone is signed in and verified").waitFor();
        await phone.getByRole("heading", { name: "How I am reached" }).waitFor();
        await look(desk, "phone-added");
        await look(phone, "phone-ring");

        await phone.goto(world.server.url);
        await openWard(phone);
        await reads(phone, "Bed 12 is free");
        for (const page of [desk, phone]) assert.equal(await page.getByText("Was this you?").count(), 0);
    }),

    "the account page shows the recovery key, and a password that is changed there opens the history": withPages(
        async (world) => {
            const { server } = world;
            const { anna } = await ward(server);
            const desk = await arrive(world, anna, { first: true, shared: true });
            await write(desk, "Bed 12 is free");
            await desk.goto(`${server.url}/settings/phone`);
            await press(desk, "Show my recovery key");
            await desk.fill('.dlg input[type="password"]', anna.password);
            await desk.keyboard.press("Enter");
            await desk.waitForSelector("ol.key");
            const groups = await desk.locator("ol.key li").evaluateAll((all) => all.map((one) => one.lastChild.data));
            await signOut(desk);

            await changePasswordOnPage(world, anna, "lantern over ravioli");
            const page = await onPage(world, `${server.url}/account`, anna);
            await press(page, "Recovery key for apps");
            assert.equal(await copyKey(page), groups.join(" "));
            await reads(await arrive(world, anna, { shared: true }), "Bed 12 is free");
        },
    ),

    "a reset that an app has abandoned is undone by a reload, and the recovery key stays": async (world) => {
        const { server } = world;
        const { anna } = await ward(server);
        const app = await server.as(anna);
        const desk = await arrive(world, anna, { first: true });
        const path = `/user/${anna.id}/account_data/m.secret_storage.default_key`;
        const { key } = await until("secret storage", () => app("GET", path));
        const { version } = await app("GET", "/room_keys/version");

        await app("DELETE", `/room_keys/version/${version}`);
        await app("PUT", path, {});
        await desk.reload();

        await until("the same key", async () => (await app("GET", path)).key === key);
        assert.equal((await app("GET", "/room_keys/version")).version, version);
    },

    "a device that is added between two shifts is named until the person confirms it": async (world) => {
        const { server } = world;
        const { anna } = await ward(server);
        const desk = await arrive(world, anna, { first: true, shared: true });
        await signOut(desk);

        await server.as(anna, "MONDAY");
        await signIn(desk, anna);
        await desk.locator('.bar:has-text("MONDAY")').waitFor();
        const list = async () => JSON.stringify(await accountData(server, desk, anna, "io.alphorn.keyring.devices"));
        const before = await list();
        await press(desk, /was me/);
        await until("the answer is stored", async () => (await list()) !== before);
        await signOut(desk);

        // The oldest one comes first.
        await server.as(anna, "TUESDAY");
        await signIn(desk, anna);
        await desk.locator('.bar:has-text("TUESDAY")').waitFor();
    },

    "a password that went out under a mistyped name counts as seen": async (world) => {
        const anna = await world.server.person("anna");
        const page = await computer(world, PHONE);
        await page.route(
            "**/password-method",
            (route) => route.fulfill({ json: { salt: "0".repeat(32), sends_password: true } }),
            { times: 1 },
        );
        await page.fill('input[name="user"]', "anan");
        await page.fill('input[name="password"]', anna.password);
        await page.keyboard.press("Enter");
        await page.getByRole("alert").getByText("anan").waitFor();
        await look(page, "password-consent");
        await press(page, "Send my password");
        await page.waitForSelector('button[type="submit"]:enabled');

        await signIn(page, anna);
        const options = await once(world.server, anna, (ask) => ask("GET", "/../../../_alphorn/v1/sign-in/options"));
        assert.equal(options.password_seen, true);
    },
};
