/**
 * Keeps everything on a personal device that the emergency folder needs, and reports the result to the server.
 *
 * A round stores the items, the other data and the client's code independently, so one failure does not cost the rest.
 * Rounds start after a random delay, because all devices see the same restart or alert at the same moment.
 */
import { logged } from "../../model/failureLog.ts";
import { Store } from "../../model/store.ts";
import type { Schemas } from "../alerts/api.ts";
import { toFailure } from "../failures.ts";
import type { FolderStore } from "./folderStore.ts";
import type { CodeState } from "./storedCode.ts";

/** The pause between rounds is between once and twice this time. */
const INTERVAL_MS = 10 * 60_000;
const RETRY_MIN_MS = 10_000;

export interface OfflineState {
    /** Code and data other than the items are stored. Null until that is checked. */
    isPrepared: boolean | null;
    problem: Schemas["OfflineProblem"] | null;
}

export interface UpdateSteps {
    /** Each stores one kind of data, or throws. */
    storeData: (() => Promise<void>)[];
    checkCode(): Promise<CodeState>;
    report(copy: Schemas["FolderCopy"]): Promise<unknown>;
}

export class FolderUpdater extends Store<OfflineState> {
    #timer: ReturnType<typeof setTimeout> | undefined;
    #dueAt = Infinity;
    #isRunning = false;
    #isWantedAgain = false;
    #failures = 0;
    #hasData = false;

    constructor(
        private readonly folder: FolderStore,
        private readonly steps: UpdateSteps,
        private readonly stopped: AbortSignal,
    ) {
        super({ isPrepared: null, problem: null });
    }

    /** Starts a round at a random moment of this period, unless one is due by its end. */
    schedule(withinMs: number, afterMs = 0): void {
        if (this.#dueAt > Date.now() && this.#dueAt <= Date.now() + afterMs + withinMs) return;

        const delayMs = afterMs + Math.random() * withinMs;
        clearTimeout(this.#timer);
        this.#dueAt = Date.now() + delayMs;
        this.#timer = setTimeout(() => void this.update(), delayMs);
    }

    /** Timers stand still while a phone sleeps. */
    get isOverdue(): boolean {
        return this.#dueAt < Date.now();
    }

    async update(): Promise<void> {
        clearTimeout(this.#timer);
        this.#dueAt = Infinity;
        this.#isWantedAgain = this.#isRunning;
        if (this.#isRunning || this.stopped.aborted) return;

        this.#isRunning = true;
        const isSettled = await this.#round().catch(logged("folderUpdater", false));
        this.#isRunning = false;

        const pauseMs = isSettled ? INTERVAL_MS : Math.min(RETRY_MIN_MS * 2 ** this.#failures, INTERVAL_MS);
        this.#failures = isSettled ? 0 : this.#failures + 1;
        if (this.#isWantedAgain) this.schedule(0);
        else this.schedule(pauseMs, pauseMs);
    }

    /** Returns false if it should be repeated soon. */
    async #round(): Promise<boolean> {
        const loading = this.folder.load();
        const [code, itemFailures, dataFailures] = await Promise.all([
            this.steps.checkCode(),
            failuresOf([loading.then((folder) => this.folder.store(folder))]),
            failuresOf(this.steps.storeData.map((step) => step())),
        ]);

        const failures = [...itemFailures, ...dataFailures];
        const dataProblem = failures.includes("storage") ? "storage" : null;
        const problem = code === "stored" || code === "pending" ? dataProblem : code;
        this.#hasData ||= dataFailures.length === 0;
        this.set({ ...this.getSnapshot(), problem });

        // Without a server, the round says nothing about the data.
        const { copy: reported } = await loading;
        const isPrepared = code === "stored" && this.#hasData;
        this.set({ isPrepared, problem });

        const { stored } = this.folder.getSnapshot();
        const version = isPrepared && stored?.isComplete ? stored.version : null;
        const isNews = reported?.version !== version || reported.problem !== problem;
        if (isNews && !this.stopped.aborted) await this.steps.report({ version, problem });

        return failures.length === 0 && code !== "pending";
    }
}

async function failuresOf(steps: Promise<void>[]) {
    const results = await Promise.allSettled(steps);
    return results.flatMap((result) => (result.status === "rejected" ? [toFailure(result.reason).kind] : []));
}
