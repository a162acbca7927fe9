/**
 * Receives the participants of other sites. Everybody publishes at their own site, so this device listens at each site
 * that has a participant. It uses only the addresses in the administrator's table, never those that participants name.
 */
import type { MatrixClient } from "matrix-js-sdk";
import type { MatrixRTCSession } from "matrix-js-sdk/lib/matrixrtc/MatrixRTCSession";
import type { Participant, Room } from "livekit-client";
import { browserRuntime, pause } from "../../continuity/runtime.ts";
import { serverOf, type SiteList } from "../../model/sites.ts";
import type { Readable } from "../../model/store.ts";
import { CallToken } from "./callAccess.ts";
import type { CallKeys } from "./callKeys.ts";
import type { CallOrder } from "./callOrder.ts";
import { MediaConnection, type CallResources } from "./mediaConnection.ts";
import { publishesAt, userIdOf } from "./participants.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

const RETRY_PAUSE_MS = 250;
const RETRY_PAUSE_MAX_MS = 5_000;
/** A connection that ends earlier counts as a failed attempt. */
const STABLE_AFTER_MS = 5_000;

interface Call extends Pick<CallResources, "accepts" | "onChange" | "onMessage"> {
    sdk: MatrixClient;
    roomId: string;
    keys: CallKeys | null;
    order: CallOrder;
}

/** Stays connected to one site, however long it is cut off. After a failure, it tries the site's next node. */
class SiteListener {
    /** Null between connections. */
    connection: MediaConnection | null = null;
    readonly #stop = new AbortController();
    #attempts = 0;

    constructor(
        private readonly server: string,
        private readonly urls: readonly string[],
        private readonly session: MatrixRTCSession,
        private readonly call: Call,
    ) {
        void this.#run();
    }

    stop(): void {
        this.#stop.abort();
    }

    readonly #node = (): string => this.urls[this.#attempts % this.urls.length]!;

    async #run(): Promise<void> {
        const { signal } = this.#stop;
        const { sdk, roomId, onChange, onMessage } = this.call;
        const token = new CallToken(sdk, roomId, { server: this.server, node: this.#node });
        // Hosts need not trust another site to mute its people.
        const accepts = (one: Participant): boolean =>
            this.call.accepts?.(one) !== false &&
            publishesAt(this.server, one, this.session) &&
            this.call.order.roleOf(userIdOf(one, this.session)) === "speaker";
        const keys = this.call.keys?.startWorker() ?? null;
        for (let failures = 0; !signal.aborted; this.#attempts++) {
            const connectedMs = await this.#listen({ token, keys, media: null, accepts, onChange, onMessage });
            failures = connectedMs >= STABLE_AFTER_MS ? 0 : failures + 1;
            const ms = Math.min(RETRY_PAUSE_MS * 2 ** failures, RETRY_PAUSE_MAX_MS);
            await pause(browserRuntime(), ms, signal).catch(logged("otherSites"));
        }
        token.stop();
        keys?.stop();
    }

    /** Returns for how long the connection has worked. */
    async #listen(resources: CallResources): Promise<number> {
        const connection = new MediaConnection(this.#node(), resources);
        const done = new AbortController();
        const stopped = new Promise<"stopped">((resolve) => {
            this.#stop.signal.addEventListener("abort", () => resolve("stopped"), { signal: done.signal });
        });
        try {
            if (await Promise.race([connection.open(), stopped])) return 0;
            const since = performance.now();
            this.connection = connection;
            connection.updateVoices();
            this.call.onChange();
            await Promise.race([connection.ended, stopped]);
            return performance.now() - since;
        } catch (error) {
            logFailure("otherSites", error);
            // Even a refusal can end: the site may not have received the user's membership yet.
            return 0;
        } finally {
            done.abort();
            this.connection = null;
            connection.close();
            this.call.onChange();
        }
    }
}

export class OtherSites {
    readonly #listeners = new Map<string, SiteListener>();
    readonly #stopFollowingSites: () => void;
    #stopped = false;

    constructor(
        private readonly session: MatrixRTCSession,
        private readonly sites: Readable<SiteList | null>,
        private readonly call: Call,
    ) {
        this.#stopFollowingSites = sites.subscribe(() => this.update());
    }

    /** Call this when the participants have changed. */
    update(): void {
        if (this.#stopped) return;
        const servers = new Set(this.session.memberships.map((member) => serverOf(member.userId)));
        for (const [server, listener] of this.#listeners) {
            listener.connection?.updateVoices();
            if (servers.has(server)) continue;
            listener.stop();
            this.#listeners.delete(server);
        }
        for (const { server, urls } of this.sites.getSnapshot()?.sites ?? []) {
            if (urls?.length && servers.has(server) && !this.#listeners.has(server))
                this.#listeners.set(server, new SiteListener(server, urls, this.session, this.call));
        }
        this.call.onChange();
    }

    /** The connections by server name. Null while a site is not connected; other servers have no entry. */
    rooms(): Map<string, Room | null> {
        return new Map([...this.#listeners].map(([server, listener]) => [server, listener.connection?.room ?? null]));
    }

    stop(): void {
        this.#stopped = true;
        this.#stopFollowingSites();
        for (const listener of this.#listeners.values()) listener.stop();
    }
}
