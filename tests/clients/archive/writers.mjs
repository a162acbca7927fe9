// People who write with real clients. Each method returns the event id that the client received from the server.
import { spawn } from "node:child_process";
import { createCipheriv, createHash, randomBytes, randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { Browser, signIn } from "../../../web/e2e/harness.mjs";
import { TestUser } from "../js-sdk/test-user.mjs";
import { PATIENCE_MS, until } from "./support.mjs";

const FILE_TYPE = "application/octet-stream";

const unpadded = (bytes) => bytes.toString("base64").replace(/=+$/, "");

/** Specification: "Sending encrypted attachments". matrix-js-sdk leaves this to the application. */
function encryptFile(data) {
    const [key, iv] = [randomBytes(32), Buffer.concat([randomBytes(8), Buffer.alloc(8)])];
    const ciphertext = createCipheriv("aes-256-ctr", key, iv).update(data);
    const file = {
        v: "v2",
        key: { kty: "oct", alg: "A256CTR", ext: true, key_ops: ["encrypt", "decrypt"], k: key.toString("base64url") },
        iv: unpadded(iv),
        hashes: { sha256: unpadded(createHash("sha256").update(ciphertext).digest()) },
    };
    return { ciphertext, file };
}

/** matrix-js-sdk with its Rust cryptography. After a failure, it does what the button "Retry" of Element Web does. */
export class JsWriter {
    client = "js-sdk";

    static async start(url, person) {
        const user = await TestUser.login(url, person.name, person.password, "Drill");
        return Object.assign(new JsWriter(), { person, user, sdk: user.client });
    }

    async open({ id }) {
        this.room = await this.user.waitForMembership(id, "join");
    }

    async #deliver(send) {
        const transaction = this.sdk.makeTxnId();
        const first = send(transaction).catch(() => null);
        const event = this.room.getEventForTxnId(transaction);
        await first;
        // The event can arrive with sync although the response was lost.
        const acknowledged = () => event.getId().startsWith("$") && event.getId();
        const retry = () => this.sdk.resendEvent(event, this.room).then(acknowledged);
        return until("an event of matrix-js-sdk", () => acknowledged() || retry(), 1000);
    }

    #send(content) {
        return this.#deliver((transaction) =>
            this.sdk.sendEvent(this.room.roomId, "m.room.message", content, transaction),
        );
    }

    say(body) {
        return this.#send({ msgtype: "m.text", body });
    }

    edit(target, body) {
        return this.#send({
            msgtype: "m.text",
            body: `* ${body}`,
            "m.new_content": { msgtype: "m.text", body },
            "m.relates_to": { rel_type: "m.replace", event_id: target },
        });
    }

    delete(target) {
        return this.#deliver((transaction) => this.sdk.redactEvent(this.room.roomId, target, transaction));
    }

    async attach(body, data) {
        const { ciphertext, file } = encryptFile(data);
        const upload = () => this.sdk.uploadContent(ciphertext, { type: FILE_TYPE, includeFilename: false });
        const { content_uri: url } = await until("an upload", upload, 1000);
        return this.#send({ msgtype: "m.file", body, file: { ...file, url }, info: { size: data.length } });
    }

    stop() {
        this.user.stop();
    }
}

/** matrix-rust-sdk with sliding sync, its timeline and its send queue, as in Element X. */
export class RustWriter {
    client = "rust-sdk";
    /** The reasons of deletions without a response. The server may or may not have stored them. */
    unanswered = [];
    #results = [];
    #sent = [];

    /** With `strict`, it sends keys only to devices that their owners have signed. */
    static async start(url, person, store, strict) {
        const script = fileURLToPath(new URL("rust_sdk.py", import.meta.url));
        const child = spawn(process.env.DRILL_PYTHON, [script], { stdio: ["pipe", "pipe", "inherit"] });
        const writer = Object.assign(new RustWriter(), { person, child });
        createInterface(child.stdout).on("line", (text) => {
            const line = JSON.parse(text);
            (line.result ? writer.#results : writer.#sent).push(line);
        });
        await writer.#run("sign_in", { url, name: person.name, password: person.password, store, strict });
        return writer;
    }

    async #run(command, details) {
        this.child.stdin.write(`${JSON.stringify({ do: command, ...details })}\n`);
        const { result } = await until(`the result of ${command}`, () => this.#results.shift(), 50);
        if (result !== "ok") throw new Error(`${command}: ${result}`);
        return true;
    }

    open({ id }) {
        return until("a room of matrix-rust-sdk", () => this.#run("open", { room: id }));
    }

    /** A command that fails has put nothing into the queue. */
    async #queue(command, details) {
        await until(`the command ${command}`, () => this.#run(command, details), 1000);
        const { event, why } = await until("an event of matrix-rust-sdk", () => this.#sent.shift(), 50);
        if (!event) throw new Error(`matrix-rust-sdk gave up: ${why}`);
        return event;
    }

    say(text) {
        return this.#queue("say", { text });
    }

    edit(event, text) {
        return this.#queue("edit", { event, text });
    }

    /** The bindings return no event id, and each attempt is a new event. So a random reason serves as its id. */
    delete(event) {
        const attempt = async () => {
            const reason = randomUUID();
            if (await this.#run("redact", { event, reason }).catch(() => false)) return reason;
            this.unanswered.push(reason);
        };
        return until("a deletion of matrix-rust-sdk", attempt, 1000);
    }

    attach(name, data) {
        return this.#queue("attach", { name, mime: FILE_TYPE, data: data.toString("base64") });
    }

    stop() {
        this.child.kill("SIGKILL");
    }
}

/** Returns the id of the event with this transaction id, anywhere in a response of sync. */
function findEcho(value, transaction) {
    if (value === null || typeof value !== "object") return undefined;
    if (value.unsigned?.transaction_id === transaction) return value.event_id;
    return Object.values(value).reduce((found, inner) => found ?? findEcho(inner, transaction), undefined);
}

/** The web client in Chromium, used with its keyboard shortcuts. It changes to another node by itself. */
export class WebWriter {
    client = "web";
    /** The transaction ids of its events, each with the event id once that is known. */
    #transactions = new Map();
    #syncs = [];

    static async start(url, person) {
        const browser = await Browser.start({ shell: true, serviceWorker: false });
        const page = await browser.visit({ url }, { width: 1280, height: 800, reducedMotion: "reduce" });
        page.setDefaultTimeout(PATIENCE_MS);
        const writer = Object.assign(new WebWriter(), { person, browser, page });
        writer.#listen();
        await signIn(page, person);
        return writer;
    }

    #listen() {
        const transactionOf = (request) =>
            request.method() === "PUT" && /\/rooms\/[^/]+\/(?:send|redact)\/[^/]+\/([^/?]+)/.exec(request.url())?.[1];
        this.page.on("request", (request) => {
            const transaction = transactionOf(request);
            if (transaction && !this.#transactions.has(transaction)) this.#transactions.set(transaction, undefined);
        });
        this.page.on("response", async (response) => {
            if (response.url().includes("/sync")) this.#syncs.push(response);
            const transaction = transactionOf(response.request());
            const body = transaction && response.ok() && (await response.json().catch(() => null));
            if (body) this.#transactions.set(transaction, body.event_id);
        });
    }

    async #deliver(act) {
        const before = this.#transactions.size;
        this.#syncs = [];
        await act();
        const transaction = await until(
            "a request of the web client",
            () => [...this.#transactions.keys()][before],
            50,
        );
        // The client does not repeat a request whose event has arrived with sync.
        const echo = async () => findEcho(await this.#syncs.shift()?.json(), decodeURIComponent(transaction));
        return until("an event of the web client", () => this.#transactions.get(transaction) ?? echo(), 100);
    }

    async open({ id, name }) {
        await this.page.evaluate(
            (path) => {
                history.pushState(null, "", path);
                dispatchEvent(new PopStateEvent("popstate"));
            },
            `/chats/${encodeURIComponent(id)}`,
        );
        await this.page.waitForSelector(`main header h2:has-text("${name}")`);
    }

    #submit() {
        return this.#deliver(() => this.page.press(".cmp textarea", "Enter"));
    }

    #message(id) {
        return this.page.locator(`.msg:not(.wait)[data-event="${id}"]`);
    }

    async say(text) {
        await this.page.fill(".cmp textarea", text);
        return this.#submit();
    }

    /** The target must be this person's last message. */
    async edit(target, text) {
        // The key does nothing unless the field is empty and the message is readable, so it may have to be repeated.
        const isEditing = async () => {
            if (await this.page.isVisible(".cmp.editing")) return true;
            await this.#message(target).filter({ hasText: "kauft" }).waitFor();
            await this.page.press(".cmp textarea", "ArrowUp");
            return this.page.isVisible(".cmp.editing");
        };
        await until("the editor of the web client", isEditing, 500);
        return this.say(text);
    }

    /** The client waits six seconds, in which the person can undo it. */
    delete(target) {
        return this.#deliver(() => this.#message(target).press("Delete"));
    }

    async attach(name, buffer) {
        await this.page.setInputFiles('.cmp input[type="file"]', { name, mimeType: FILE_TYPE, buffer });
        await this.page.waitForSelector(".cmp .tile");
        return this.#submit();
    }

    async stop(folder) {
        await this.page.screenshot({ path: `${folder}/${this.person.name}.png` }).catch(() => undefined);
        await this.browser.stop();
    }
}
