/**
 * The organisation's content rules, and the blocks and reasons that wait to be reported. Both are stored encrypted on this
 * device, so that checks also work offline.
 */
import { Method, RoomEvent } from "matrix-js-sdk";
import type { RuleSet } from "../../model/contentRules.ts";
import { debounceOnce, Store } from "../../model/store.ts";
import type { AlphornClient } from "../client.ts";
import { Failure } from "../failures.ts";
import { serverNow } from "../serverTime.ts";
import { openVault } from "../session/session.ts";
import { PREFIX, type Schemas } from "./status.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

type Check = Schemas["ContentCheck"];

interface Report {
    id: string;
    check: Check;
}

const NO_RULES: RuleSet = { rules: [], rooms: {}, stricter_classes: {} };
/** The responses of a node of an earlier release, and to a guest. */
const WITHOUT_RULES = ["M_UNRECOGNIZED", "M_GUEST_ACCESS_FORBIDDEN"];
const REQUEST_TIMEOUT_MS = 15_000;
/** How long a message waits for the current rules before the stored ones apply. */
const WAIT_MS = 2_000;
const STALE_MS = 60_000;
/** Pressing Send again for a message that was just blocked is not reported again. */
const SAME_BLOCK_MS = 60_000;
const REPORTS_MAX = 500;

/** Null while this device has never received the rules. */
export class ContentChecks extends Store<RuleSet | null> {
    readonly #vault = openVault();
    readonly #restored: Promise<void>;
    readonly #blockedAt = new Map<string, number>();
    #reports: readonly Report[] = [];
    #isReporting = false;
    #requestedAt = -Infinity;
    /** When the rules in use were requested. An older response does not replace them. */
    #currentFrom = -Infinity;

    constructor(private readonly client: AlphornClient) {
        super(null);
        this.#restored = this.#restore().catch(logged("contentChecks"));
        const { status } = client.continuity;
        let before = status.getSnapshot().state;
        status.subscribe(() => {
            const { state } = status.getSnapshot();
            if (state === "ok" && before !== "ok") void this.refresh();
            before = state;
        });
        const refreshSoon = debounceOnce(() => void this.refresh(), 500);
        client.sdk.on(RoomEvent.MyMembership, ({ roomId }, membership) => {
            const set = this.getSnapshot();
            if (membership === "join" && set?.rules.length && !set.rooms[roomId]) refreshSoon();
        });
    }

    /** The stored rules, or else those of the server. Throws if there are neither. */
    async known(): Promise<RuleSet> {
        await this.#restored;
        if (!this.getSnapshot()) await this.refresh();
        const set = this.getSnapshot();
        if (!set) throw new Failure("offline");
        return set;
    }

    /** Asks the server again if it answers soon, because a guest may just have joined, or a class may have changed. */
    async current(): Promise<RuleSet> {
        if (this.client.continuity.status.getSnapshot().state !== "offline")
            await Promise.race([this.refresh(), new Promise((resolve) => setTimeout(resolve, WAIT_MS))]);
        return this.known();
    }

    refreshIfStale(): void {
        if (performance.now() - this.#requestedAt > STALE_MS) void this.refresh();
    }

    /** Does not fail: without a response, the stored rules remain. */
    async refresh(): Promise<void> {
        const requestedAt = performance.now();
        this.#requestedAt = requestedAt;
        await this.#restored;
        const set = await this.#request<Schemas["ContentRuleSet"]>(Method.Get, "/content-rules").catch(
            // An older node must not remove the rules that another node has sent.
            (error) => (WITHOUT_RULES.includes(error?.errcode) && !this.getSnapshot() ? NO_RULES : null),
        );
        if (!set || !Array.isArray(set.rules) || requestedAt < this.#currentFrom) return;
        this.#currentFrom = requestedAt;
        if (JSON.stringify(set) !== JSON.stringify(this.getSnapshot())) {
            this.set(set);
            await this.#store("rules", set);
        }
        void this.#sendReports();
    }

    /** Adds what this device knows about the members of rooms, which can be more recent than the rules. */
    withMembers(set: RuleSet, roomIds: readonly string[]): RuleSet {
        const serverOf = (userId: string): string => userId.slice(userId.indexOf(":"));
        const own = serverOf(this.client.session.userId);
        const rooms = { ...set.rooms };
        for (const roomId of roomIds) {
            const members = this.client.sdk.getRoom(roomId)?.getMembers() ?? [];
            const present = members.filter(({ membership }) => membership === "join" || membership === "invite");
            if (rooms[roomId] && present.some(({ userId }) => serverOf(userId) !== own))
                rooms[roomId] = { ...rooms[roomId], has_outsiders: true };
        }
        return { ...set, rooms };
    }

    /** Resolves when the reports are stored on this device. They are sent as soon as the server accepts them. */
    async report(checks: readonly Omit<Check, "checked_at_ms">[]): Promise<void> {
        await this.#restored;
        const now = Math.round(serverNow());
        for (const check of checks) {
            const key = `${check.rule_id} ${check.room_id}`;
            if (check.outcome === "blocked") {
                if (now - (this.#blockedAt.get(key) ?? 0) < SAME_BLOCK_MS) continue;
                this.#blockedAt.set(key, now);
            }
            const report = { id: crypto.randomUUID(), check: { ...check, checked_at_ms: now } };
            this.#reports = [...this.#reports, report].slice(-REPORTS_MAX);
        }
        await this.#store("reports", this.#reports);
        void this.#sendReports();
    }

    async #sendReports(): Promise<void> {
        if (this.#isReporting) return;
        this.#isReporting = true;
        for (let [next] = this.#reports; next; [next] = this.#reports) {
            const isDone = await this.#request(Method.Put, `/content-checks/${next.id}`, next.check).then(
                () => true,
                // The server will never accept this one, and it must not hold up the others.
                (error) => ["M_INVALID_PARAM", "M_BAD_JSON", "M_NOT_FOUND"].includes(error?.errcode),
            );
            if (!isDone) break;
            this.#reports = this.#reports.filter((report) => report !== next);
            await this.#store("reports", this.#reports);
        }
        this.#isReporting = false;
    }

    async #restore(): Promise<void> {
        const vault = await this.#vault;
        this.set(await vault.get<RuleSet>(this.#entry("rules")));
        this.#reports = (await vault.get<Report[]>(this.#entry("reports"))) ?? [];
    }

    async #store(name: "rules" | "reports", value: unknown): Promise<void> {
        try {
            await (await this.#vault).put(this.#entry(name), value);
        } catch (error) {
            logFailure("contentChecks", error);
            // On a full device the value stays in memory.
        }
    }

    #entry(name: string): string {
        return `content-${name}/${this.client.session.userId}`;
    }

    #request<T>(method: Method, path: string, body?: Check): Promise<T> {
        const options = { prefix: PREFIX, localTimeoutMs: REQUEST_TIMEOUT_MS };
        return this.client.sdk.http.authedRequest<T>(method, path, undefined, body, options);
    }
}

const instances = new WeakMap<AlphornClient, ContentChecks>();

export function contentChecksOf(client: AlphornClient): ContentChecks {
    const checks = instances.get(client) ?? new ContentChecks(client);
    instances.set(client, checks);
    return checks;
}
