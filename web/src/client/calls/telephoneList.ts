/** The telephones of a meeting, as its hosts see them. The server is asked while somebody subscribes. */
import type { MatrixClient } from "matrix-js-sdk";
import { logFailure } from "../../model/failureLog.ts";
import { Store } from "../../model/store.ts";
import { isRefusal, toFailure, type FailureKind } from "../failures.ts";
import { TelephonesApi, type Callee, type Telephone } from "./telephonesApi.ts";

const DIALLING_POLL_MS = 1_000;
const IDLE_POLL_MS = 5_000;

export const isBeingCalled = ({ state }: Telephone): boolean => ["dialling", "ringing", "confirming"].includes(state);

export const isRunning = (phone: Telephone): boolean =>
    isBeingCalled(phone) || ["waiting", "connected", "calling_back"].includes(phone.state);

export interface TelephoneListState {
    telephones: readonly Telephone[];
    /** Why the list is outdated. */
    failure: FailureKind | null;
}

const known = new WeakMap<MatrixClient, Map<string, TelephoneList>>();

export function telephonesOf(sdk: MatrixClient, meetingId: string): TelephoneList {
    const lists = known.get(sdk) ?? new Map<string, TelephoneList>();
    const list = lists.get(meetingId) ?? new TelephoneList(new TelephonesApi(sdk), meetingId);

    known.set(sdk, lists.set(meetingId, list));
    return list;
}

export class TelephoneList extends Store<TelephoneListState> {
    /** Only the device that has dialled plays the tones. */
    readonly #dialledHere = new Set<string>();
    #keys: Promise<unknown> = Promise.resolve();
    #timer: ReturnType<typeof setTimeout> | undefined;
    #round = 0;
    #isWatched = false;

    constructor(
        private readonly api: TelephonesApi,
        private readonly meetingId: string,
    ) {
        super({ telephones: [], failure: null });
    }

    dial(callee: Callee): Promise<Telephone> {
        return this.api.dial(this.meetingId, callee);
    }

    /** Resolves when a phone that was dialled here has joined or failed, or with null if it is no longer listed. */
    follow(phone: Telephone): Promise<Telephone | null> {
        const others = this.getSnapshot().telephones.filter(({ id }) => id !== phone.id);
        this.#dialledHere.add(phone.id);
        this.set({ telephones: [phone, ...others], failure: null });
        if (this.#isWatched) void this.refresh();

        return new Promise((resolve) => {
            const stop = this.subscribe(() => {
                const now = this.getSnapshot().telephones.find(({ id }) => id === phone.id) ?? null;
                if (now && isBeingCalled(now)) return;

                stop();
                this.#dialledHere.delete(phone.id);
                resolve(now);
            });
        });
    }

    ringsHere({ id, state }: Telephone): boolean {
        return state === "ringing" && this.#dialledHere.has(id);
    }

    async hangUp({ id }: Telephone): Promise<void> {
        await this.api.hangUp(this.meetingId, id);
        await this.refresh();
    }

    async hangUpAll(): Promise<void> {
        await this.refresh();
        for (const phone of this.getSnapshot().telephones.filter(isRunning)) await this.hangUp(phone);
    }

    /** One request at a time, so that the keys keep their order. */
    sendKeys({ id }: Telephone, keys: string): Promise<unknown> {
        const send = (): Promise<unknown> => this.api.sendKeys(this.meetingId, id, keys);

        this.#keys = this.#keys.then(send, send);
        return this.#keys;
    }

    async refresh(): Promise<void> {
        const round = ++this.#round;
        clearTimeout(this.#timer);

        const state = await this.#load();
        if (round !== this.#round) return;
        this.set(state);

        const pauseMs = state.telephones.some(isBeingCalled) ? DIALLING_POLL_MS : IDLE_POLL_MS;
        if (this.#isWatched) this.#timer = setTimeout(() => void this.refresh(), pauseMs);
    }

    protected override onFirstSubscribe(): void {
        this.#isWatched = true;
        void this.refresh();
    }

    protected override onLastUnsubscribe(): void {
        this.#isWatched = false;
        clearTimeout(this.#timer);
    }

    async #load(): Promise<TelephoneListState> {
        try {
            return { telephones: (await this.api.list(this.meetingId)).telephones, failure: null };
        } catch (error) {
            logFailure("telephoneList", error);
            const telephones = isRefusal(error) ? [] : this.getSnapshot().telephones;
            return { telephones, failure: toFailure(error).kind };
        }
    }
}
