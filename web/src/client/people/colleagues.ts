/** All people of the organisation. Loaded on first use, and available without a server afterwards. */
import type { MatrixClient } from "matrix-js-sdk";
import { parseColleague, type Colleague } from "../../model/colleagues.ts";
import { Store } from "../../model/store.ts";
import type { AlphornClient } from "../client.ts";
import { request } from "../request.ts";
import { serverNow } from "../serverTime.ts";
import { logFailure } from "../../model/failureLog.ts";

export interface ColleagueList {
    /** By name, without this user. */
    people: readonly Colleague[];
    loaded: boolean;
}

/** 10,000 people. Others are found by the server's search. */
const PAGES_MAX = 20;
/** Names and roles rarely change. */
const STALE_MS = 15 * 60_000;

export class Colleagues extends Store<ColleagueList> {
    #byId = new Map<string, Colleague>();
    #loadedAt = -Infinity;

    constructor(private readonly client: MatrixClient) {
        super({ people: [], loaded: false });
    }

    find(userId: string): Colleague | undefined {
        return this.#byId.get(userId);
    }

    /** Loads the list again if it is older. */
    refresh(maxAgeMs: number): void {
        if (performance.now() - this.#loadedAt > maxAgeMs) void this.#load();
    }

    protected override onFirstSubscribe(): void {
        this.refresh(STALE_MS);
    }

    async #load(): Promise<void> {
        this.#loadedAt = performance.now();
        try {
            const people: Colleague[] = [];
            let from: string | undefined;
            for (let page = 0; page < PAGES_MAX; page++) {
                const answer: { people: unknown[]; next_batch?: string } = await request(
                    this.client,
                    "GET",
                    "/people",
                    undefined,
                    { from },
                    "/_alphorn/v1",
                );
                people.push(...answer.people.flatMap((one) => parseColleague(one, serverNow()) ?? []));
                from = answer.next_batch;
                if (!from) break;
            }
            this.#byId = new Map(people.map((person) => [person.id, person]));
            const me = this.client.getSafeUserId();
            const sorted = people
                .filter((one) => one.id !== me)
                .sort((a, b) => a.name.localeCompare(b.name) || (a.id < b.id ? -1 : 1));
            this.set({ people: sorted, loaded: true });
        } catch (error) {
            logFailure("colleagues", error);
            // The known list remains. Other servers have none.
            this.set({ ...this.getSnapshot(), loaded: true });
        }
    }
}

const instances = new WeakMap<AlphornClient, Colleagues>();

/** One list for each client. */
export function colleaguesOf(client: AlphornClient): Colleagues {
    let list = instances.get(client);
    if (!list) {
        list = new Colleagues(client.sdk);
        instances.set(client, list);
    }
    return list;
}
