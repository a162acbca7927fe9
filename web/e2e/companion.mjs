// A user with matrix-rust-sdk: the `companion` of tests/clients/rust-sdk. ALPHORN_COMPANION names the program.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { needing, signIn, until } from "./harness.mjs";

const PATIENCE_MS = 60_000;
const program = process.env.ALPHORN_COMPANION;

/** Returns the scenes if the program is available. */
export const withCompanion = (scenes) => needing("matrix-rust-sdk (npm run e2e:interop)", program, scenes);

export class Companion {
    #asked = new Map();
    #next = 1;

    /**
     * `strict`: exchange keys only with verified devices. `classic`: do not use sliding sync. `pauseToJoin`: do not sync
     * while joining. `asApp`: use the settings of Element X; this function does the person's part of the sign-in. `scan`: a QR
     * code in Base64.
     */
    static async start(
        server,
        { name, password },
        { strict = false, classic = false, pauseToJoin = false, scan, asApp } = {},
    ) {
        const one = new Companion();
        one.told = [];
        const options = [
            strict && "--strict",
            classic && "--classic",
            pauseToJoin && "--pause-to-join",
            asApp && "--app",
            scan && `--scan=${scan}`,
        ].filter(Boolean);
        one.child = spawn(program, ["--url", server.api, "--user", name, "--password", password, ...options], {
            stdio: ["pipe", "pipe", "inherit"],
        });
        server.guests.push(one.child);
        createInterface(one.child.stdout).on("line", (line) => one.#heard(JSON.parse(line)));
        one.child.on("close", () => {
            for (const { reject } of one.#asked.values()) reject(new Error("the companion has ended"));
        });
        await asApp?.(one);
        Object.assign(one, await one.tells("ready"));
        return one;
    }

    #heard(line) {
        if (process.env.E2E_CONSOLE) console.log("  companion:", JSON.stringify(line).slice(0, 300));
        if (line.tell) return void this.told.push(line);
        const asked = this.#asked.get(line.id);
        this.#asked.delete(line.id);
        if (line.error) asked?.reject(new Error(`${asked.what}: ${line.error}`));
        else asked?.resolve(line.ok);
    }

    /** Runs a command, and returns the SDK's response. */
    do(what, more = {}) {
        const id = this.#next++;
        return new Promise((resolve, reject) => {
            this.#asked.set(id, { what, resolve, reject });
            this.child.stdin.write(`${JSON.stringify({ id, do: what, ...more })}\n`);
        });
    }

    /** The next message of this kind that the program sends by itself. */
    async tells(what) {
        return until(
            `the companion tells ${what}`,
            () => {
                const at = this.told.findIndex((line) => line.tell === what);
                return at >= 0 && this.told.splice(at, 1)[0];
            },
            PATIENCE_MS,
        );
    }

    /** The first matching item on its screen. Throws with the current items if there is none. */
    async sees(what, fits, place = {}) {
        let items = [];
        try {
            return await until(
                what,
                async () => {
                    items = await this.do("items", place);
                    return items.find((item) => item.event && !item.local && fits(item));
                },
                PATIENCE_MS,
            );
        } catch (error) {
            const last = items
                .slice(-6)
                .map((item) => JSON.stringify(item))
                .join("\n  ");
            throw new Error(`${error.message}: ${what}; it sees\n  ${last}`);
        }
    }

    /** Sends a message, and waits until the server has stored it. */
    async says(text, more = {}) {
        const { thread, room, ...rest } = more;
        await this.do("say", { text, thread, room, ...rest });
        return this.sees(`its own "${text}"`, (item) => item.text === text, { thread, room });
    }
}

/** A chat between Anna in the browser and Rosa with matrix-rust-sdk. */
export async function together({ server, browser }, how = {}) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const rosa = await server.person("rosa", { shown: "Rosa Rust" });
    const companion = await Companion.start(server, rosa, how);
    const page = await browser.visit(server);
    // The client shows the chats before it has created its identity.
    const identity = page.waitForResponse((response) => response.url().endsWith("/signatures/upload") && response.ok());
    await signIn(page, anna);
    await identity;
    await page.click('button[aria-label="New chat"]');
    await page.fill('input[name="person"]', "rosa");
    await page.click('.dlg footer button:has-text("Start")');
    await page.waitForSelector('.main[data-members="2"]');
    const { room, encrypted } = await companion.do("room");
    assert.ok(encrypted, "the conversation is encrypted");
    return { page, companion, anna, rosa, room };
}

/** Checks that both show the same seven emoji, and confirms them. */
export async function compare(page, companion) {
    await page.waitForSelector(".sas img >> nth=6");
    const { symbols } = await companion.tells("pictures");
    const numbers = await page
        .locator(".sas img")
        .evaluateAll((all) => all.map((one) => Number(/\/(\d\d)-/.exec(one.src)?.[1])));
    const text = readFileSync(new URL("../src/model/sasEmoji.ts", import.meta.url), "utf8");
    const known = [...text.slice(0, text.indexOf("];")).matchAll(/"([^"]+)",/g)].map(([, symbol]) => symbol);
    const bare = (symbol) => symbol.replace(/\ufe0f/g, "");
    assert.deepEqual(
        numbers.map((number) => bare(known[number])),
        symbols.map(bare),
    );
    await companion.do("same");
    await page.click('.dlg footer button:has-text("They match")');
    await companion.tells("verified");
}
