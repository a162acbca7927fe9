// The environment of the browser tests: a real server in a temporary folder, and users in Chromium.
import { proofFor } from "./secrets.mjs";
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";
import { writeStorage } from "./browserStorage.mjs";
import { trafficOf } from "./traffic.mjs";
import { PATIENCE_MS, until } from "./until.mjs";

const root = fileURLToPath(new URL("../", import.meta.url));

const loggedErrors = new WeakMap();

/** The errors in the console of a page. */
export const consoleErrors = (page) => loggedErrors.get(page);

/** The end of each server's log, by its port. */
export const serverLogs = new Map();

function keepLog({ child, port }) {
    child.stderr.on("data", (data) => serverLogs.set(port, `${serverLogs.get(port) ?? ""}${data}`.slice(-200_000)));
}

/** Marks tests that cannot run unless `found` is set. `what` names it for the report. */
export function needing(what, found, tests) {
    if (!found) for (const test of Object.values(tests)) test.missing = what;
    return tests;
}

/** The server: ALPHORN_BIN, otherwise the most recent build. */
export function program() {
    const target = process.env.CARGO_TARGET_DIR ?? join(root, "../target");
    const built = [join(target, "release/alphorn"), join(target, "debug/alphorn")].filter((path) => existsSync(path));
    const newest = built.sort((one, other) => statSync(other).mtimeMs - statSync(one).mtimeMs)[0];
    const found = process.env.ALPHORN_BIN ?? newest;
    if (!found) throw new Error("no alphorn: build it, or name it in ALPHORN_BIN");
    return found;
}

/**
 * The system assigns none of these ports by itself, and each worker has its own, so none is taken between the check and
 * its use.
 */
const PORTS = { first: 12_000 + 2_000 * (Number(process.env.TEST_PARALLEL_INDEX ?? 0) % 10), count: 2_000 };
let portsTried = Math.floor(Math.random() * PORTS.count);

async function freePort() {
    for (let attempt = 0; attempt < PORTS.count; attempt++) {
        const port = PORTS.first + (portsTried++ % PORTS.count);
        const isFree = await new Promise((resolve) => {
            const server = createServer().on("error", () => resolve(false));
            server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
        });
        if (isFree) return port;
    }
    throw new Error("no port is free");
}

function run(command, args, input) {
    return new Promise((resolve, reject) => {
        const child = spawn(command, args, { stdio: ["pipe", "pipe", "pipe"] });
        let out = "";
        child.stdout.on("data", (data) => (out += data));
        child.stderr.on("data", (data) => (out += data));
        child.on("close", (code) => (code === 0 ? resolve(out) : reject(new Error(`${args.join(" ")}: ${out}`))));
        child.stdin.end(input ?? "");
    });
}

/** Servers run side by side, so none uses the default port. */
const OWN_CALL_PORT = { ALPHORN_CALLS__LISTEN: "127.0.0.1:0" };

/** A server with its data in a temporary folder. `url` is the address of the client. */
export class Server {
    /** Programs of other clients, which are stopped with the server. */
    guests = [];

    name = "localhost";
    /** Options that precede the command. */
    options = [];
    /** It has neither accounts nor settings of its own, so it can start from prepared accounts. */
    isBlank = false;

    /** `prepare` can change the server and fill its folder before it starts. */
    static async start({
        serve = [],
        registration = "open",
        settings = [],
        publicUrl = false,
        tls = false,
        prepare,
    } = {}) {
        const server = new Server();
        server.folder = mkdtempSync(join(tmpdir(), "alphorn-e2e-"));
        prepare?.(server);
        server.port = await freePort();
        server.api = `http://127.0.0.1:${server.port}`;
        server.url = `http://localhost:${server.port}`;
        server.extra = serve;
        server.settings = publicUrl ? [...settings, `public_base_url=${server.api}`] : settings;
        // Passkeys need a name.
        if (publicUrl === "localhost") server.settings = [...settings, `public_base_url=${server.url}`];
        if (tls) {
            const address = `https://127.0.0.1:${await freePort()}`;
            server.extra = [...serve, "--listen", address];
            server.settings = [...settings, `public_base_url=${address}`];
        }
        server.registration = registration;
        server.isBlank = !prepare && server.settings.length === 0 && server.extra.length === 0;
        await server.up();
        const page = await fetch(server.api)
            .then((answer) => answer.text())
            .catch(() => "");
        // The program contains no client or an older one: serve the current build in addition.
        if (process.env.E2E_DIST || process.env.E2E_BUILD || !page.includes('id="root"')) await server.serveBuild();
        return server;
    }

    /** A server without a name, which serves the page of the first start. `printed` is the text on its terminal. */
    static async unnamed(settings = {}) {
        const server = new Server();
        server.folder = mkdtempSync(join(tmpdir(), "alphorn-e2e-"));
        server.port = await freePort();
        server.api = `http://127.0.0.1:${server.port}`;
        server.printed = "";
        const listeners = ["--listen", `https://0.0.0.0:${await freePort()}`, "--listen", server.api];
        server.child = spawn(program(), ["--data-dir", join(server.folder, "data"), "serve", ...listeners], {
            stdio: ["ignore", "pipe", "pipe"],
            // Tests never contact Let's Encrypt.
            env: {
                ALPHORN_TLS__ACME__DIRECTORY_URL: "https://127.0.0.1:1",
                ALPHORN_TLS__ACME__LISTEN: "127.0.0.1:0",
                ...OWN_CALL_PORT,
                ...settings,
            },
        });
        server.child.stdout.on("data", (data) => (server.printed += data));
        keepLog(server);
        await until("the page of the first start", () => server.printed.includes("press Ctrl-C")).catch((error) => {
            throw new Error(`${error.message}\n${serverLogs.get(server.port)}`);
        });
        // The address for other machines.
        server.url = /https:\/\/\S+/.exec(server.printed)?.[0];
        return server;
    }

    async up() {
        const args = [
            "--data-dir",
            join(this.folder, "data"),
            "--set",
            `registration.mode=${this.registration}`,
            "--set",
            "limits.rate_limits=false",
            ...this.options,
            ...this.settings.flatMap((setting) => ["--set", setting]),
        ];
        this.child = spawn(
            program(),
            [...args, "serve", "--server-name", this.name, "--listen", this.api, ...this.extra],
            { stdio: ["ignore", "ignore", "pipe"], env: { ...OWN_CALL_PORT, ...process.env } },
        );
        keepLog(this);
        await until("the server is ready", async () => (await fetch(`${this.api}/_matrix/client/versions`)).ok);
    }

    /** Kills the server if it runs, by default like a power failure. */
    async kill(signal = "SIGKILL") {
        if (this.child.exitCode !== null || this.child.signalCode !== null) return;
        const gone = new Promise((resolve) => this.child.once("exit", resolve));
        this.child.kill(signal);
        await gone;
    }

    async backup() {
        await run(program(), ["--data-dir", join(this.folder, "data"), "backup", join(this.folder, "backup")]);
    }

    /** Restores the backup, like after the loss of the machine. */
    async restore() {
        await this.kill();
        rmSync(join(this.folder, "data"), { recursive: true });
        await run(program(), ["--data-dir", join(this.folder, "data"), "restore", join(this.folder, "backup")]);
        await this.up();
    }

    /** Serves the client from a folder. E2E_BUILD names another one than `dist`. */
    async serveBuild(outDir = process.env.E2E_BUILD ?? "dist") {
        await this.preview?.close();
        process.env.ALPHORN_URL = this.api;
        const { preview } = await import("vite");
        const port = await freePort();
        this.preview = await preview({
            root,
            build: { outDir },
            preview: { port, strictPort: true, host: "127.0.0.1" },
            logLevel: "error",
        });
        this.url = `http://localhost:${port}`;
    }

    async person(name, { admin = false, shown } = {}) {
        this.isBlank = false;
        const password = `${name}-in-the-alps`;
        await run(
            program(),
            [
                "--data-dir",
                join(this.folder, "data"),
                "user",
                "add",
                name,
                "--password-stdin",
                ...(admin ? ["--admin"] : []),
            ],
            `${await proofFor(this.api, password)}\n`,
        );
        if (shown) await this.asPerson(name, password, shown);
        return { name, password, id: `@${name}:${this.name}` };
    }

    /** Sends an unencrypted event over the API. */
    async sayAs({ name, password }, room, content) {
        await this.#asked(name, password, (ask, token) =>
            ask(
                "PUT",
                `/_matrix/client/v3/rooms/${encodeURIComponent(room)}/send/m.room.message/${Math.random()}`,
                content,
                token,
            ),
        );
    }

    /** Creates a registration token that can be used once. */
    async token() {
        const out = await run(program(), [
            "--json",
            "--data-dir",
            join(this.folder, "data"),
            "token",
            "add",
            "--uses",
            "1",
        ]);
        return JSON.parse(out).token;
    }

    /** Sets the display name over the API. */
    async asPerson(name, password, shown) {
        await this.#asked(name, password, (ask, token, id) =>
            ask(
                "PUT",
                `/_matrix/client/v3/profile/${encodeURIComponent(id)}/displayname`,
                { displayname: shown },
                token,
            ),
        );
    }

    /**
     * Calls the API as a user: `ask(method, path, body)`, with the path below `/_matrix/client/v3`. Signs in on a new
     * device, or on the one with this id.
     */
    async as({ name, password }, device) {
        const call = async (method, path, body, token) => {
            const headers = {
                "Content-Type": body instanceof Blob ? body.type : "application/json",
                ...(token ? { Authorization: `Bearer ${token}` } : {}),
            };
            const answer = await fetch(`${this.api}/_matrix/client/v3${path}`, {
                method,
                headers,
                body: body instanceof Blob ? body : JSON.stringify(body),
            });
            if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
            return answer.json();
        };
        const identifier = { type: "m.id.user", user: name };
        const { access_token: token } = await call("POST", "/login", {
            type: "m.login.password",
            identifier,
            password: await proofFor(this.api, password, name),
            device_id: device,
            initial_device_display_name: device,
        });
        return (method, path, body) => call(method, path, body, token);
    }

    /** Calls the administration API. The path is below `/_alphorn/admin/v1`. */
    async admin(person) {
        const ask = await this.as(person);
        return (method, path, body) => ask(method, `/../../../_alphorn/admin/v1${path}`, body);
    }

    async #asked(name, password, act) {
        const ask = async (method, path, body, token) => {
            const headers = {
                "Content-Type": "application/json",
                ...(token ? { Authorization: `Bearer ${token}` } : {}),
            };
            const answer = await fetch(this.api + path, { method, headers, body: JSON.stringify(body) });
            if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
            return answer.json();
        };
        const identifier = { type: "m.id.user", user: name };
        const { access_token: token, user_id: id } = await ask("POST", "/_matrix/client/v3/login", {
            type: "m.login.password",
            identifier,
            password: await proofFor(this.api, password, name),
        });
        await act(ask, token, id);
        await ask("POST", "/_matrix/client/v3/logout", {}, token);
    }

    /** The messages of the open room, as they are stored on the server. */
    async events(page) {
        const room = decodeURIComponent(new URL(page.url()).pathname.split("/")[2]);
        const token = await this.watcherToken(page);
        const answer = await fetch(
            `${this.api}/_matrix/client/v3/rooms/${encodeURIComponent(room)}/messages?dir=b&limit=50`,
            {
                headers: { Authorization: `Bearer ${token}` },
            },
        );
        const { chunk } = await answer.json();
        return chunk.filter((event) => event.state_key === undefined);
    }

    /** The access token of a page, from its last request. */
    async watcherToken(page) {
        return until("the page has asked the server", () => trafficOf(page).token);
    }

    async stop() {
        for (const guest of this.guests) guest.kill("SIGKILL");
        if (this.preview?.httpServer.listening) await this.preview.close();
        await this.kill();
        rmSync(this.folder, { recursive: true, force: true });
    }
}

/**
 * Reports the errors that a page has not caught. Signing out makes the browser abort all running transactions, just
 * before the page is replaced, which is no fault. Such errors of the browser itself have an empty stack.
 */
function onUncaught(page, report) {
    let isBeingCleared = false;
    page.on("request", (request) => (isBeingCleared ||= request.url().endsWith("/clear-browser-data")));
    page.on("domcontentloaded", () => (isBeingCleared = false));
    page.on("pageerror", (error) => (error.stack || !isBeingCleared) && report(error));
}

/** A browser. `visit` opens the client in a separate profile. */
export class Browser {
    /**
     * `shell` selects Chromium without its own user interface, which needs much less CPU time but has no notifications.
     * `overloads`: the test keeps all cores busy on purpose.
     */
    static async start({ shell = false, serviceWorker = true, flags = [], overloads = false, headless = true } = {}) {
        const browser = new Browser();
        browser.serviceWorkers = serviceWorker ? "allow" : "block";
        browser.faults = [];
        const path = process.env.CHROMIUM ?? (shell ? "/usr/bin/chromium-headless-shell" : "/usr/bin/chromium");
        const wrapper = fileURLToPath(new URL("./ordinary-priority", import.meta.url));
        browser.launchOptions = {
            headless,
            executablePath: overloads && process.getuid?.() === 0 ? wrapper : path,
            env: { ...process.env, BROWSER_PROGRAM: path },
            args: [
                "--no-sandbox",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--autoplay-policy=no-user-gesture-required",
                "--use-fake-device-for-media-stream",
                "--use-fake-ui-for-media-stream",
                ...flags,
            ],
        };
        browser.chromium = await chromium.launch(browser.launchOptions);
        return browser;
    }

    /** The browsers that were started with a profile. */
    #others = [];

    /** With the folder `profile`, it starts a browser of its own, whose data outlasts it. */
    async #newContext(profile, options) {
        if (!profile) return this.chromium.newContext(options);

        const context = await chromium.launchPersistentContext(profile, { ...this.launchOptions, ...options });
        this.#others.push(context);
        return context;
    }

    async visit(
        server,
        {
            width = 1440,
            height = 900,
            language = "en-GB",
            guide = false,
            skewMs = 0,
            quotaBytes = null,
            prepare,
            profile,
            storage,
            path = "",
            ...rest
        } = {},
    ) {
        const context = await this.#newContext(profile, {
            viewport: { width, height },
            locale: language,
            serviceWorkers: this.serviceWorkers,
            ...rest,
        });
        context.setDefaultTimeout(PATIENCE_MS);
        // The setup guide is postponed, except in its own tests.
        if (!guide)
            await context.addInitScript(() => {
                if (location.href !== "about:blank") localStorage.setItem("alphorn.guide", "9999999999999");
            });
        // A device with a wrong clock.
        if (skewMs !== 0) await context.addInitScript(skewed, skewMs);
        // Scripts that have to run before the client.
        await prepare?.(context);
        const page = await context.newPage();
        trafficOf(page);
        const errors = [];
        loggedErrors.set(page, errors);
        // Tests fail if the page violates its policy, throws an error, or sends requests to other servers.
        onUncaught(page, (error) => this.faults.push(`thrown: ${error.stack || error} on ${page.url()}`));
        page.on("console", (message) => {
            if (message.type() === "error") errors.push(`${message.text()} ${message.location().url}`);
            if (/Content Security Policy/.test(message.text())) this.faults.push(message.text());
            if (process.env.E2E_CONSOLE && (message.type() === "error" || message.type() === "warning"))
                console.log("  console:", message.text().slice(0, 400), message.location().url);
        });
        page.on("request", (request) => {
            const { hostname, protocol } = new URL(request.url());
            const own = ["localhost", "127.0.0.1", new URL(server.url).hostname];
            if (/^http/.test(protocol) && !own.includes(hostname))
                this.faults.push(`asked elsewhere: ${request.url()}`);
        });
        // Before the first request, because the browser caches the free space for half a minute.
        if (quotaBytes !== null) await quota(page, new URL(server.url).origin, quotaBytes);
        if (storage) await writeStorage(page, server.url, storage);
        await page.goto(server.url + path);
        return page;
    }

    /**
     * Measures the CPU time of all pages' main threads in milliseconds, which does not depend on the load of the
     * machine. Returns `null` on unsupported systems.
     */
    async worked() {
        const session = await this.chromium.newBrowserCDPSession();
        const { processInfo } = await session.send("SystemInfo.getProcessInfo");
        await session.detach();
        const pages = processInfo
            .filter((one) => one.type === "renderer")
            .map(({ id }) => `/proc/${id}/task/${id}/schedstat`);
        const now = () =>
            pages.reduce(
                (sum, path) => sum + (existsSync(path) ? Number(readFileSync(path, "utf8").split(" ")[0]) / 1e6 : 0),
                0,
            );
        const from = now();
        return () => (from > 0 ? Math.round(now() - from) : null);
    }

    async stop() {
        for (const context of this.#others) await context.close();
        await this.chromium.close();
    }
}

/** Limits the storage of an origin. Null removes the limit. */
export async function quota(page, origin, bytes) {
    page.cdp ??= await page.context().newCDPSession(page);
    await page.cdp.send("Storage.overrideQuotaForOrigin", bytes === null ? { origin } : { origin, quotaSize: bytes });
}

/** Runs in the page: shifts its clock. */
function skewed(ms) {
    const Right = Date;
    globalThis.Date = class extends Right {
        constructor(...given) {
            if (given.length > 0) super(...given);
            else super(Right.now() + ms);
        }
        static now() {
            return Right.now() + ms;
        }
    };
}

/** Runs a test on the server of an organisation, where strangers cannot register. */
export function inOrganisation(test) {
    return Object.assign(test, { server: { registration: "closed" } });
}

export async function signIn(page, person) {
    await page.fill('input[name="user"]', person.name);
    await page.fill('input[name="password"]', person.password);
    await page.click('button[type="submit"]');
    // Directories and older accounts need the password itself.
    const consent = page.getByRole("button", { name: "Send my password" });
    await page.locator(".side, .tabs").or(consent).first().waitFor();
    if (await consent.isVisible()) await consent.click();
    await page.waitForSelector(".side, .tabs");
}

/** Waits until the pages work without a server. The service worker makes its copy after the first sync. */
export async function offlineReady(...pages) {
    for (const page of pages)
        await until("the client is stored", () => page.evaluate(() => navigator.serviceWorker.controller !== null));
}

/** Holds these requests back until the result is called. */
export async function hold(page, pattern) {
    let release;
    const released = new Promise((resolve) => (release = resolve));
    await page.route(pattern, (route) => released.then(() => route.continue()));

    return release;
}

/** Sends a message in the open room, and waits until it is shown. */
export async function say(page, text) {
    await page.fill(".cmp textarea", text);
    const isTouch = await page.evaluate(() => matchMedia("(pointer: coarse)").matches);
    await page.press(".cmp textarea", isTouch ? "Control+Enter" : "Enter");
    await page.waitForSelector(`.msg.own:has-text(${JSON.stringify(text.split("\n")[0].replace(/^- |[*`]/g, ""))})`);
}

export { freePort, PATIENCE_MS, run, until };
