/** The sites and their state. A server without federation is never asked for them. */
import type { MatrixClient } from "matrix-js-sdk";
import type { SiteList } from "../model/sites.ts";
import { Store } from "../model/store.ts";
import { reuseIfEqual } from "../model/timeline.ts";
import { request } from "./request.ts";
import { logged } from "../model/failureLog.ts";

export const FEDERATION_API = "/_alphorn/v1/federation";
const REFRESH_MS = 5000;

/** Null without federation. */
export class Sites extends Store<SiteList | null> {
    #timer: ReturnType<typeof setInterval> | undefined;
    #loadedAt = -Infinity;
    #isLoading = false;

    constructor(private readonly client: MatrixClient) {
        super(null);
    }

    protected override onFirstSubscribe(): void {
        // Views subscribe and unsubscribe all the time.
        if (performance.now() - this.#loadedAt > REFRESH_MS) void this.#load();
        this.#timer = setInterval(() => document.hidden || void this.#load(), REFRESH_MS);
    }

    protected override onLastUnsubscribe(): void {
        clearInterval(this.#timer);
    }

    async #load(): Promise<void> {
        if (this.#isLoading) return;
        this.#isLoading = true;
        this.#loadedAt = performance.now();
        // The SDK loads the versions once, at its start.
        const versions = await this.client.getVersions().catch(logged("sites", null));
        if (versions?.unstable_features?.["io.alphorn.federation"]) {
            const server = this.client.getDomain() ?? "";
            const before = this.getSnapshot() ?? { own: { server, name: server, labels: [] }, sites: null };
            const list = request<SiteList>(this.client, "GET", "/sites", undefined, undefined, FEDERATION_API);
            this.set(reuseIfEqual(await list.catch(() => before), before));
        }
        this.#isLoading = false;
    }
}
