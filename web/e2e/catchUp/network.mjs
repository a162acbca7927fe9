// The network of one page. It delays responses, so that they overtake each other, shortens them, and can fall asleep.
import { generator } from "../simulation/plan.mjs";
import { sleep } from "../simulation/page.mjs";

const DELAY_MAX_MS = 120;
const DISTURBED = /\/(sync|messages|context|relations|event|receipt|read_markers)\b/;

export class Network {
    random = generator(0);
    isDisturbed = false;
    /** While this is an array, keys for other devices end up here instead of being sent. */
    heldKeys = null;
    #awake = Promise.resolve();
    #wake = null;
    #send = globalThis.fetch;

    constructor() {
        globalThis.fetch = (input, init) => this.#fetch(new URL(input), init);
    }

    disturb(seed) {
        this.random = generator(seed);
        this.isDisturbed = true;
    }

    fallAsleep() {
        this.#awake = new Promise((resolve) => {
            this.#wake = resolve;
        });
    }

    wakeUp() {
        this.#wake?.();
    }

    async releaseKeys() {
        const held = this.heldKeys ?? [];
        this.heldKeys = null;

        for (const [url, init] of held) await this.#send(url, { ...init, signal: undefined });
    }

    async #fetch(url, init) {
        if (this.heldKeys && url.pathname.includes("/sendToDevice/m.room.encrypted/")) {
            this.heldKeys.push([url, init]);
            return Response.json({});
        }
        if (!this.isDisturbed || !DISTURBED.test(url.pathname)) return this.#send(url, init);

        await this.#awake;
        await sleep(this.random() * DELAY_MAX_MS);
        const response = await this.#send(this.#shortened(url), init);
        await sleep(this.random() * DELAY_MAX_MS);
        await this.#awake;

        return response;
    }

    /** A server may always return fewer events than it was asked for. */
    #shortened(url) {
        const query = url.searchParams;
        if (Number(query.get("limit")) >= 100) query.set("limit", String(40 + Math.floor(this.random() * 60)));

        const limit = `"limit":${2 + Math.floor(this.random() * 12)}`;
        if (url.pathname.endsWith("/sync") && query.has("filter"))
            query.set("filter", query.get("filter").replace('"limit":200', limit));

        return url;
    }
}
