/**
 * After a sign-in, many parts of the client read small things, some of them repeatedly. The server's start document has
 * them all, and this answers from it while it can be trusted (docs/decisions/0171-a-sign-in-asks-once.md).
 */
import { logged } from "../model/failureLog.ts";
import type { Fetch } from "./failover.ts";

const LIFETIME_MS = 20_000;

/** The client learns of changes from a sync, and then asks again. So these count only until the first one. */
const FOLLOWED = /\/(joined_rooms|profile\/[^/]+|pushrules\/|dehydrated_device|approvals\/inbox|content-rules)$/;
const STEADY =
    /\/(versions|capabilities|turnServer|officers|configuration|transports|compliance\/(classes|me)|organisation|sign-in\/options|room_keys\/version(\/[^/]+)?|account_data\/[^/]+)$/;

/** Every sign-in sends these, and they change nothing in the document. */
const HARMLESS = /\/(sync|keys\/(query|upload|claim|signatures\/upload)|events|folder\/copy|receipt\/.+)$/;
const BACKUP_VERSION = "/_matrix/client/v3/room_keys/version";

const ABOUT_KEYS = /\/(account_data|room_keys)\//;
/** An account has all of these once its first device has finished. */
const COMPLETE_KEYS = [BACKUP_VERSION, "/io.alphorn.keyring.secrets", "/m.secret_storage.default_key"];

type Responses = Record<string, [status: number, body: unknown] | undefined>;

export class StartDocument {
    #loading: Promise<void> | undefined;
    #responses: Responses = {};
    #expiresAt = Infinity;
    #isOver = true;
    #hasSynced = false;
    readonly #outdated = new Set<string>();
    /** What syncs have said, as JSON by type. */
    readonly #accountData = new Map<string, string>();

    constructor(private readonly next: Fetch) {}

    /** Call this before the first request of a new device. */
    begin(): void {
        this.#isOver = false;
    }

    end(): void {
        this.#isOver = true;
        this.#responses = {};
    }

    noteAccountData(type: string, content: object): void {
        if (this.#isOver) return;

        this.#accountData.set(type, JSON.stringify(content));
        this.#endIfContradicted();
    }

    readonly fetch: Fetch = async (input, init = {}) => {
        if (performance.now() > this.#expiresAt) this.end();
        if (this.#isOver) return this.next(input, init);

        const url = new URL(input);
        const isRead = (init.method ?? "GET") === "GET";
        if (!isRead) this.#noteWrite(url.pathname);

        const response = (isRead && (await this.#find(url, init))) || (await this.next(input, init));
        this.#hasSynced ||= url.pathname.endsWith("/v3/sync");
        return response;
    };

    #noteWrite(path: string): void {
        if (path.includes("/account_data/")) this.#outdated.add(path);
        else if (path.includes("/room_keys/")) this.#outdated.add(BACKUP_VERSION);
        else if (!HARMLESS.test(path)) this.end();
    }

    async #find(url: URL, { headers }: RequestInit): Promise<Response | null> {
        const path = url.pathname;
        const subject = path.startsWith(BACKUP_VERSION) ? BACKUP_VERSION : path;
        const mayBeThere = (): boolean =>
            !this.#isOver &&
            !this.#outdated.has(subject) &&
            (STEADY.test(path) || (FOLLOWED.test(path) && !this.#hasSynced));
        if (url.search || !mayBeThere() || !new Headers(headers).has("Authorization")) return null;

        this.#loading ??= this.#load(url, headers).catch(logged("startDocument"));
        await this.#loading;

        const [status, body] = this.#responses[path] ?? [];
        return status && mayBeThere() ? Response.json(body, { status }) : null;
    }

    async #load(url: URL, headers: HeadersInit | undefined): Promise<void> {
        const response = await this.next(new URL("/_alphorn/v1/start", url), { headers, cache: "no-store" });
        const entries = Object.entries<Responses[string]>((response.ok && (await response.json()).responses) || {});
        if (this.#isOver) return;

        // Another device may be setting the keys up, and a device that misses half of that would replace them.
        const has = (end: string): boolean => entries.some(([path, found]) => path.endsWith(end) && found?.[0] === 200);
        const isSetUp = COMPLETE_KEYS.every(has);

        this.#responses = Object.fromEntries(entries.filter(([path]) => isSetUp || !ABOUT_KEYS.test(path)));
        this.#expiresAt = performance.now() + LIFETIME_MS;
        this.#endIfContradicted();
    }

    #endIfContradicted(): void {
        for (const [path, found] of Object.entries(this.#responses)) {
            const synced = this.#accountData.get(path.split("/account_data/")[1] ?? "");
            if (synced && synced !== JSON.stringify(found?.[1]) && !this.#outdated.has(path)) this.end();
        }
    }
}
