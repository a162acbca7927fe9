// Drives an unmodified Firefox with its protocol Marionette. Playwright needs its own build, or a newer one than Debian's.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "./harness.mjs";

const FIREFOX = process.env.FIREFOX ?? "/usr/bin/firefox-esr";
const PULSEAUDIO = "/usr/bin/pulseaudio";
const PREFERENCES = {
    "marionette.port": 0,
    "intl.accept_languages": "en-GB",
    "media.autoplay.default": 0,
    "media.navigator.permission.disabled": true,
    "devtools.console.stdout.content": true,
};

/** Runs in the page. A selector may end with Playwright's `:has-text("…")`. */
function find(selector) {
    const [css, text = ""] = selector.split(/:has-text\("(.*)"\)$/);
    return [...document.querySelectorAll(css)].find((one) => one.textContent.includes(text) && !one.disabled) ?? null;
}

/** One window, with those methods of Playwright's pages that the tests of calls use. */
export class Firefox {
    #profile = mkdtempSync(join(tmpdir(), "alphorn-firefox-"));
    #programs = [];
    #replies = [];
    #received = Buffer.alloc(0);
    #socket;

    async start({ sound: hasSound = true, preferences = {} } = {}) {
        assert.ok(existsSync(FIREFOX), "install Debian's package firefox-esr");
        assert.ok(!hasSound || existsSync(PULSEAUDIO), "install Debian's package pulseaudio");
        const profile = this.#profile;
        const lines = Object.entries({ ...PREFERENCES, ...preferences }).map(
            ([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});`,
        );
        writeFileSync(join(profile, "user.js"), lines.join("\n"));
        const sound = join(profile, "sound");
        const env = { ...process.env, HOME: profile, XDG_RUNTIME_DIR: profile, PULSE_SERVER: `unix:${sound}` };
        const options = { env, stdio: process.env.E2E_CONSOLE ? "inherit" : "ignore" };
        // A silent speaker, because machines for tests have none.
        const modules = ["-L", "module-null-sink", "-L", `module-native-protocol-unix socket=${sound}`];
        if (hasSound) this.#programs.push(spawn(PULSEAUDIO, ["-n", "--exit-idle-time=-1", ...modules], options));
        this.#programs.push(
            spawn(FIREFOX, ["--headless", "--marionette", "--no-remote", "--profile", profile], options),
        );
        const port = await until("Firefox has started", () => readFile(join(profile, "MarionetteActivePort"), "utf8"));
        this.#socket = connect(Number(port), "127.0.0.1");
        this.#socket.on("data", (bytes) => this.#receive(bytes));
        await once(this.#socket, "data");
        await this.#send("NewSession", {});
    }

    async stop() {
        this.#socket?.destroy();
        await Promise.all(this.#programs.map((program) => program.kill() && once(program, "exit")));
        rmSync(this.#profile, { recursive: true, force: true, maxRetries: 5 });
    }

    goto(url) {
        return this.#send("Navigate", { url });
    }

    evaluate(work, ...args) {
        // Scripts run in a sandbox with a global object of its own.
        const script = `const globalThis = window; return (${work})(...arguments);`;
        return this.#send("ExecuteScript", { script, args, newSandbox: false });
    }

    waitForSelector(selector, { state } = {}) {
        return until(`${selector} in Firefox`, async () => {
            const element = await this.evaluate(find, selector);
            return state === "detached" ? !element : element;
        }).catch(async (error) => {
            throw new Error(`${error.message}, which shows:\n${await this.evaluate(() => document.body.innerText)}`);
        });
    }

    locator(selector) {
        return { evaluate: async (work, value) => this.evaluate(work, await this.waitForSelector(selector), value) };
    }

    click(selector) {
        return this.locator(selector).evaluate((element) => element.click());
    }

    async fill(selector, text) {
        const [id] = Object.values(await this.waitForSelector(selector));
        await this.#send("ElementSendKeys", { id, text });
    }

    /** Signs in on the open page, and postpones the setup guide. */
    async signIn({ name, password }) {
        await this.evaluate(() => localStorage.setItem("alphorn.guide", "9999999999999"));
        await this.fill('input[name="user"]', name);
        await this.fill('input[name="password"]', password);
        await this.click('button[type="submit"]');
        await this.waitForSelector(".side, .tabs");
    }

    #send(command, parameters) {
        const message = JSON.stringify([0, this.#replies.length, `WebDriver:${command}`, parameters]);
        this.#socket.write(`${Buffer.byteLength(message)}:${message}`);
        return new Promise((resolve, reject) => this.#replies.push({ resolve, reject }));
    }

    /** Each message is its length, a colon, and JSON. */
    #receive(bytes) {
        this.#received = Buffer.concat([this.#received, bytes]);
        for (;;) {
            const colon = this.#received.indexOf(":");
            const end = colon + 1 + Number(this.#received.toString("utf8", 0, colon));
            if (colon < 0 || this.#received.length < end) return;
            const { 1: id, 2: error, 3: result } = JSON.parse(this.#received.toString("utf8", colon + 1, end));
            this.#received = this.#received.subarray(end);
            if (error) this.#replies[id].reject(new Error(error.message));
            else this.#replies[id]?.resolve(result?.value);
        }
    }
}
