// Interoperability: one person with the web client and an app that is set up like Element X.
// E2E_SEED and E2E_STEPS change the mixed life.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { Companion, compare, withCompanion } from "../companion.mjs";
import { until } from "../harness.mjs";
import { look } from "../look.mjs";
import { addApp, changePasswordOnPage, copyKey, onPage, press, signInToApp, withPages } from "../phones.mjs";
import { accountData, arrive, once, reads, signOut, ward, write } from "../shifts.mjs";

const ALERTS = "/../../../_alphorn/v1/alerts";

/** Anna's notes. Nobody else ever has their keys, so no colleague can repair a loss. */
class Life {
    notes = [];

    constructor(world, anna) {
        Object.assign(this, { world, anna });
    }

    note() {
        this.notes.push(`Note ${this.notes.length}.`);
        return this.notes.at(-1);
    }

    password() {
        return `lantern over ravioli ${this.notes.length} ${this.anna.password.slice(-1) === "a" ? "b" : "a"}`;
    }

    async shift(during) {
        const page = await arrive(this.world, this.anna, { shared: true });
        await during?.(page);
        for (const text of this.notes) await reads(page, text);
        await write(page, this.note());
        await signOut(page);
        await page.context().close();
    }

    async useApp(app) {
        for (const text of this.notes) await app.sees(text, (item) => item.text === text);
        await app.says(this.note());
        await this.leave(app);
    }

    async leave(app) {
        await app.do("sign-out");
        app.child.kill();
    }

    /** The keys are only in the app, which verifies the web client once. */
    async verifyFrom(app, earlier) {
        await this.shift(async (page) => {
            for (const text of earlier) await reads(page, text);
            await write(page, this.note());
            await page
                .locator(".msg, .sys")
                .getByRole("button", { name: /Verify/ })
                .first()
                .click();
            await page.getByText("created or reset in another app").waitFor();
            await look(page, "reset-in-app");
            await press(page, "Use another device");
            await press(page, /emoji/i);
            await compare(page, app);
            await press(page, "Done");
        });
        await this.leave(app);
    }

    async inSettings(act) {
        await this.shift(async (page) => {
            const room = page.url();
            await page.goto(`${this.world.server.url}/settings/account`);
            await act(page);
            await page.goto(room);
        });
    }
}

async function resetInApp(life) {
    const app = await signInToApp(life.world, life.anna);
    // The SDK forgets its new identity if one of its first queries for keys is still on its way.
    await app.says("Why can I read nothing?");
    const reset = app.do("reset");
    const page = await onPage(life.world, (await app.tells("page")).url, life.anna);
    await press(page, /^Confirm$/);
    await reset;
    await page.context().close();
    return app;
}

const STEPS = {
    "sign in to an app": async (life) => {
        const app = await signInToApp(life.world, life.anna);
        assert.ok((await app.do("recover", { key: app.key })).confirmed);
        await life.useApp(app);
    },

    "abandon a reset": async (life) => {
        const app = await signInToApp(life.world, life.anna);
        await app.do("reset", { cancel: true });
        await life.leave(app);
    },

    "think better of a reset": async (life) => {
        const app = await signInToApp(life.world, life.anna);
        await app.do("reset", { cancel: true });
        const page = await onPage(life.world, (await app.tells("page")).url, life.anna);
        await look(page, "reset-warning");
        await press(page, "Keep my keys and messages");
        await app.do("recover", { key: await copyKey(page) });
        await page.context().close();
        await life.useApp(app);
    },

    "reset in an app": async (life) => {
        const earlier = [...life.notes];
        const app = await resetInApp(life);
        await app.says(life.note());
        await life.verifyFrom(app, earlier);
    },

    "reset in an app, lose it, and reset in the web client": async (life) => {
        await life.leave(await resetInApp(life));
        await life.inSettings(async (page) => {
            await page.getByRole("link", { name: "Keys and devices" }).click();
            await press(page, "Verify device");
            await press(page, "I have none of these");
            await press(page, "Reset keys");
            await page.fill('.dlg input[type="password"]', life.anna.password);
            await page.keyboard.press("Enter");
            await page.getByRole("button", { name: "Create key" }).waitFor();
        });
    },

    "change the password on the account page": (life) => changePasswordOnPage(life.world, life.anna, life.password()),

    "change the password in the web client": (life) =>
        life.inSettings(async (page) => {
            const password = life.password();
            const lock = async () =>
                JSON.stringify(await accountData(life.world.server, page, life.anna, "io.alphorn.keyring.password"));
            await page.waitForSelector('input[autocomplete="new-password"]');
            const before = await lock();
            for (const field of await page.locator('input[autocomplete="new-password"]').all())
                await field.fill(password);
            await page.keyboard.press("Enter");
            await page.fill('.dlg input[type="password"]', life.anna.password);
            await page.keyboard.press("Enter");
            await until("the new lock", async () => (await lock()) !== before);
            life.anna.password = password;
        }),
};

/** Each step comes once before any comes again. */
function order(seed, count) {
    const names = Object.keys(STEPS);
    const lot = (round, name) => createHash("sha256").update(`${seed} ${round} ${name}`).digest("hex");
    const shuffled = (_, round) => names.toSorted((a, b) => lot(round, a).localeCompare(lot(round, b)));
    return Array.from({ length: Math.ceil(count / names.length) }, shuffled)
        .flat()
        .slice(0, count);
}

export const tests = withCompanion({
    "others: one scan adds an app, which reads the history, is read and answers an alert": withPages(async (world) => {
        const { server } = world;
        const { anna, beat, room } = await ward(server);
        const desk = await arrive(world, anna, { first: true });
        const colleague = await arrive(world, beat, { first: true });
        await write(colleague, "Bed 12 is free");
        await reads(desk, "Bed 12 is free");

        await desk.goto(server.url);
        await desk.getByRole("link", { name: "Add my phone" }).click();
        const app = await addApp(server, desk, anna);
        await look(desk, "app-added");
        assert.deepEqual(await app.do("keys"), {
            confirmed: true,
            identity: true,
            recovery: "Enabled",
            backup: "Enabled",
        });
        await app.sees("the history", (item) => item.text === "Bed 12 is free", { room });
        await app.says("On my way", { room });
        await reads(colleague, "On my way");
        await desk.context().close();

        const root = await server.person("root", { admin: true });
        const officer = await server.as(root);
        await officer("PUT", `${ALERTS}/roles/${root.id}`, { sender: "critical", officer: true });
        const { alert_id: id } = await officer("POST", `${ALERTS}/readiness/test`, {});
        const alerts = await once(server, anna, (ask) =>
            until("her alert room", async () =>
                (await ask("GET", "/joined_rooms")).joined_rooms.find((one) => one !== room),
            ),
        );
        const alert = await app.sees("the alert", (item) => /test/i.test(item.text ?? ""), { room: alerts });
        await app.do("react", { room: alerts, event: alert.event, key: "1️⃣" });
        await until("her answer", async () => (await officer("GET", `${ALERTS}/${id}`)).answer_counts[0] === 1);
    }),

    "others: no mix of sign-ins, resets and new passwords loses history": withPages(async (world) => {
        const seed = Number(process.env.E2E_SEED ?? 1);
        const life = new Life(world, (await ward(world.server)).anna);
        if (seed % 2 === 0) await life.shift();
        else {
            const app = await signInToApp(world, life.anna);
            await app.says(life.note());
            await life.verifyFrom(app, []);
        }

        for (const name of order(seed, Number(process.env.E2E_STEPS ?? Object.keys(STEPS).length))) {
            console.log(`  seed ${seed}: ${name}`);
            await STEPS[name](life);
        }
        await STEPS["sign in to an app"](life);
        await life.shift();
    }),

    "others: after a reset in an app, a colleague reads it and sees the change": withPages(async (world) => {
        const { anna, beat } = await ward(world.server);
        await signOut(await arrive(world, anna, { first: true }));
        const colleague = await arrive(world, beat, { first: true });
        await write(colleague, "Bed 12 is free");

        const app = await resetInApp({ world, anna });
        await app.says("New phone");

        await reads(colleague, "New phone");
        await colleague.getByText("has new encryption keys").waitFor();
        await press(colleague, "Understood");
        await write(colleague, "Welcome back");
        await app.sees("the answer", (item) => item.text === "Welcome back");
    }),

    "others: with keys for signed devices only, an added device reads nothing new": async (world) => {
        const { server } = world;
        const { anna, beat } = await ward(server);
        const admin = await server.admin(await server.person("root", { admin: true }));
        await admin("PATCH", "/settings", { signed_devices_only: true });
        const desk = await arrive(world, anna, { first: true });
        const colleague = await arrive(world, beat, { first: true });
        const added = await Companion.start(server, anna);
        await desk.getByText("Was this you?").waitFor();

        const events = [await write(colleague, "Bed 12 is free"), await write(desk, "Thank you")];
        await reads(desk, "Bed 12 is free");
        await reads(colleague, "Thank you");
        await added.says("Anybody there?");
        for (const event of events)
            assert.equal((await added.sees("the message", (item) => item.event === event)).kind, "locked");
    },
});
