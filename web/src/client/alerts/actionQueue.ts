/**
 * Answers, locations and ticks on their way to the server.
 *
 * An action is stored at once, and repeated until the server accepts or refuses it. A refused one stays until the person
 * dismisses it. Each alert and incident has its own order, so a stuck tick never holds back a call for help. A newer action
 * replaces a waiting one that it overrules, which also limits the queue.
 *
 * An action that goes out immediately has no time, so a wrong clock cannot block it. Any other carries the time at which it
 * was done. That is converted to the server's clock once, when a node responds: the server recognises a repetition by it.
 */
import { logFailure, logged } from "../../model/failureLog.ts";
import { Store } from "../../model/store.ts";
import { toFailure } from "../failures.ts";
import { NEED_HELP } from "./news.ts";
import type { StoredValue } from "../storedValue.ts";
import { Rejection } from "./api.ts";
import { withDeadline } from "./deadline.ts";

/** After this time, an action counts as delayed. */
const IMMEDIATE_MS = 2_000;
/** The limit doubles with each request, so that a slow server can finish one. */
const REQUEST_LIMIT_MIN_MS = 5_000;
const REQUEST_LIMIT_MAX_MS = 60_000;
const PAUSE_MIN_MS = 500;
const PAUSE_MAX_MS = 5_000;

export type Action = {
    /** The id of the alert or incident. */
    subject: string;
    title: string;
    /** The answer, location or task in words. */
    text: string;
} & ({ kind: "answer"; choice: number } | { kind: "location" } | { kind: "tick"; task: number; done: boolean });

export type Refusal = "ended" | "superseded" | "other";

export type QueuedAction = Action & {
    id: string;
    /** When it was done, by the device's clock. */
    deviceTime: number;
    /** The same by the server's clock. */
    serverTime?: number;
    /** The unconfirmed choices that this answer replaces. A slow server may still record them. */
    replacedChoices: number[];
    isDelayed?: boolean;
    /** The device could not store it. */
    isUnsaved?: boolean;
    refusal?: Refusal;
};

export interface ActionTransport {
    /** Waits until a node responds. */
    connect(signal: AbortSignal): Promise<void>;
    toServerTime(action: QueuedAction): number;
    send(action: QueuedAction, signal: AbortSignal): Promise<void>;
}

function overrules(newer: Action, older: Action): boolean {
    if (newer.subject !== older.subject) return false;
    if (newer.kind === "tick") return older.kind === "tick" && older.task === newer.task;

    // A location belongs to the call for help before it.
    const endsCall = newer.kind === "answer" && newer.choice !== NEED_HELP;
    return (older.kind === "location" && endsCall) || older.kind === newer.kind;
}

/** Null if another attempt can succeed. */
function refusalOf(error: unknown): Refusal | null {
    if (!(error instanceof Rejection))
        return ["forbidden", "not-found"].includes(toFailure(error).kind) ? "other" : null;
    if (error.reason === "superseded") return "superseded";

    return error.isConflict ? "ended" : "other";
}

export function waitingAnswer(actions: readonly QueuedAction[], alertId: string) {
    return actions.filter((one) => one.kind === "answer").find((one) => one.subject === alertId && !one.refusal);
}

export class ActionQueue extends Store<readonly QueuedAction[]> {
    readonly #restored: Promise<void>;
    readonly #busySubjects = new Set<string>();

    /** After `stopped`, the stored actions belong to the next page. */
    constructor(
        private readonly stored: StoredValue<readonly QueuedAction[]>,
        private readonly transport: ActionTransport,
        private readonly stopped: AbortSignal,
    ) {
        super([]);
        this.#restored = this.#restore();
    }

    /** Resolves when the action is stored, not when it has arrived. */
    async add(action: Action): Promise<void> {
        const deviceTime = Date.now();
        await this.#restored;

        const earlier = waitingAnswer(this.getSnapshot(), action.subject);
        if (action.kind === "answer" && earlier?.choice === action.choice) return;

        const id = crypto.randomUUID();
        const replacedChoices = earlier ? [...new Set([...earlier.replacedChoices, earlier.choice])] : [];
        const others = this.getSnapshot().filter((other) => !overrules(action, other));
        this.set([...others, { ...action, id, deviceTime, replacedChoices, isDelayed: earlier?.isDelayed }]);

        setTimeout(() => this.#change(id, { isDelayed: true }), IMMEDIATE_MS);
        void this.#sendAll(action.subject);
        await this.#save();
    }

    async remove(id: string): Promise<void> {
        this.set(this.getSnapshot().filter((one) => one.id !== id));
        await this.#save();
    }

    async #restore(): Promise<void> {
        const actions = (await this.stored.read()) ?? [];
        this.set(actions.map((action) => ({ ...action, isDelayed: true, isUnsaved: false })));

        for (const { subject } of actions) void this.#sendAll(subject);
    }

    async #sendAll(subject: string): Promise<void> {
        if (this.#busySubjects.has(subject)) return;
        this.#busySubjects.add(subject);

        let failures = 0;
        while (this.#next(subject)) {
            await this.transport.connect(this.stopped).catch(logged("actionQueue"));

            // The person may have changed their mind in the meantime.
            const action = this.#next(subject);
            if (!action || (await this.#attempt(action, failures))) continue;

            const pauseMs = Math.min(PAUSE_MIN_MS * 2 ** failures, PAUSE_MAX_MS);
            failures += 1;
            await new Promise((resolve) => setTimeout(resolve, pauseMs * (1 + Math.random())));
        }

        this.#busySubjects.delete(subject);
    }

    #next(subject: string): QueuedAction | undefined {
        if (this.stopped.aborted) return undefined;
        return this.getSnapshot().find((one) => one.subject === subject && !one.refusal);
    }

    /** Returns false if the action has to be repeated. */
    async #attempt(action: QueuedAction, failures: number): Promise<boolean> {
        const isLate = action.isDelayed || Date.now() - action.deviceTime > IMMEDIATE_MS;
        const serverTime = action.serverTime ?? (isLate ? this.transport.toServerTime(action) : undefined);
        if (serverTime !== action.serverTime) {
            this.#change(action.id, { serverTime });
            void this.#save();
        }

        try {
            const limitMs = Math.min(REQUEST_LIMIT_MIN_MS * 2 ** failures, REQUEST_LIMIT_MAX_MS);
            await withDeadline(limitMs, (signal) => this.transport.send({ ...action, serverTime }, signal));
            void this.remove(action.id);
            return true;
        } catch (error) {
            logFailure("actionQueue", error);
            const refusal = refusalOf(error);
            this.#change(action.id, { isDelayed: true, refusal: refusal ?? undefined });
            void this.#save();
            return refusal !== null;
        }
    }

    #change(id: string, change: Pick<QueuedAction, "serverTime" | "isDelayed" | "isUnsaved" | "refusal">): void {
        this.set(this.getSnapshot().map((one) => (one.id === id ? { ...one, ...change } : one)));
    }

    async #save(): Promise<void> {
        if (this.stopped.aborted) return;

        const actions = this.getSnapshot();
        const isUnsaved = await this.stored.write(actions).then(
            () => false,
            () => true,
        );
        for (const action of actions) if (isUnsaved !== !!action.isUnsaved) this.#change(action.id, { isUnsaved });
    }
}
