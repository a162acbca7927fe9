/** All people of the organisation. A personal device stores them, for times without a server. */
import type { MatrixClient } from "matrix-js-sdk";
import { parseColleague, type Colleague } from "../../model/colleagues.ts";
import type { Presence } from "../../model/roomDetails.ts";
import { Store } from "../../model/store.ts";
import { Failure } from "../failures.ts";
import { request } from "../request.ts";
import { serverNow } from "../serverTime.ts";
import { logFailure } from "../../model/failureLog.ts";
import type { StoredValue } from "../storedValue.ts";

export interface ColleagueList {
    /** By name, without this user. */
    people: readonly Colleague[];
    loaded: boolean;
    /** The last request has failed, so people may be missing. */
    hasFailed: boolean;
    receivedAt: number | null;
}

/** The server's list in its parts, and the token that tells the server which ones this device has. */
interface Copy {
    parts: Record<string, unknown[]>;
    known: string;
}

interface Changes extends Copy {
    complete: boolean;
    presence?: string;
}

/** Earlier versions have stored `people`. */
type StoredList = { receivedAt: number } & ({ copy: Copy } | { people: Colleague[] });

const PRESENCES: Record<string, Presence> = { o: "here", u: "away" };
/** Enough for the longest list, even if it changes meanwhile. */
const REQUESTS_MAX = 10;
/** Names and roles rarely change. */
const STALE_MS = 15 * 60_000;
/** A device on which nobody looks at it asks less often. */
const STORED_STALE_MS = 60 * 60_000;

export class Colleagues extends Store<ColleagueList> {
    #byId = new Map<string, Colleague>();
    #copy: Copy = { parts: {}, known: "" };
    #restored: Promise<unknown> | undefined;
    #loadedAt = -Infinity;
    /** The last request, until its response is stored. Null after a failure. */
    #storing: Promise<void> | null = null;
    #stored: StoredValue<StoredList> | null = null;

    constructor(private readonly client: MatrixClient) {
        super({ people: [], loaded: false, hasFailed: false, receivedAt: null });
    }

    /** Shows the stored list until the server answers, and stores each later one. */
    keepIn(stored: StoredValue<StoredList>): void {
        this.#stored = stored;
        // A list that has already arrived is not stored.
        if (this.getSnapshot().receivedAt !== null) this.#storing = null;

        this.#restored = stored.read().then((list) => {
            const { receivedAt, hasFailed } = this.getSnapshot();
            if (!list || receivedAt !== null) return;

            // A stored status may be long over.
            if ("copy" in list) this.#copy = list.copy;
            const people = "copy" in list ? peopleOf(list.copy).map((one) => ({ ...one, status: null })) : list.people;
            this.#show(people, list.receivedAt, hasFailed);
        });
    }

    find(userId: string): Colleague | undefined {
        return this.#byId.get(userId);
    }

    /** Loads the list again if it is older. */
    refresh(maxAgeMs: number): void {
        void this.store(maxAgeMs);
    }

    /** Like `refresh`, but fails unless the list is stored. */
    store(maxAgeMs = STORED_STALE_MS): Promise<void> {
        if (this.#storing && Math.abs(Date.now() - this.#loadedAt) <= maxAgeMs) return this.#storing;

        this.#loadedAt = Date.now();
        this.#storing = this.#load();
        this.#storing.catch((error: unknown) => {
            logFailure("colleagues", error);
            this.#storing = null;
        });
        return this.#storing;
    }

    /** Forgets the list, also on the disk. */
    async drop(): Promise<void> {
        await this.#storing?.catch(() => undefined);

        this.#storing = null;
        this.#byId = new Map();
        this.#copy = { parts: {}, known: "" };
        this.set({ people: [], loaded: true, hasFailed: true, receivedAt: null });
        await this.#stored?.remove();
    }

    protected override onFirstSubscribe(): void {
        this.refresh(STALE_MS);
    }

    async #load(): Promise<void> {
        const { copy, presence } = await this.#fetchChanges().catch((error: unknown) => {
            this.set({ ...this.getSnapshot(), loaded: true, hasFailed: true });
            throw error;
        });

        const receivedAt = serverNow();
        this.#copy = copy;
        this.#show(peopleOf(copy, presence), receivedAt, false);
        await this.#stored?.write({ copy, receivedAt });
    }

    async #fetchChanges(): Promise<{ copy: Copy; presence?: string }> {
        await this.#restored;
        let copy = this.#copy;

        for (let count = 0; count < REQUESTS_MAX; count++) {
            const query = { known: copy.known };
            const changes = await request<Changes>(
                this.client,
                "GET",
                "/people/changes",
                undefined,
                query,
                "/_alphorn/v1",
            );

            copy = { parts: { ...copy.parts, ...changes.parts }, known: changes.known };
            if (changes.complete) return { copy, presence: changes.presence };
        }
        throw new Failure("unknown");
    }

    #show(people: readonly Colleague[], receivedAt: number, hasFailed: boolean): void {
        this.#byId = new Map(people.map((person) => [person.id, person]));

        const me = this.client.getSafeUserId();
        const sorted = people
            .filter((one) => one.id !== me)
            .sort((a, b) => a.name.localeCompare(b.name) || (a.id < b.id ? -1 : 1));
        this.set({ people: sorted, loaded: true, hasFailed, receivedAt });
    }
}

/** An object lists keys that are numbers in their order, which is that of the letters. */
function peopleOf({ parts }: Copy, letters = ""): Colleague[] {
    return Object.values(parts)
        .flat()
        .flatMap((entry, index) => {
            const person = parseColleague(entry, serverNow());
            return person ? { ...person, presence: PRESENCES[letters.charAt(index)] ?? null } : [];
        });
}

const instances = new WeakMap<MatrixClient, Colleagues>();

/** One list for each client. */
export function colleaguesOf({ sdk }: { sdk: MatrixClient }): Colleagues {
    let list = instances.get(sdk);
    if (!list) {
        list = new Colleagues(sdk);
        instances.set(sdk, list);
    }
    return list;
}
