/** The state of the application: signed in or not, and the client of the signed-in user. */
import type { AlphornClient } from "../client/client.ts";
import type { Continuity } from "../continuity/continuity.ts";
import { toFailure, type Failure } from "../client/failures.ts";
import {
    markSessionStarted,
    loadSession,
    ensureFreeSpace,
    finishBrowserSignIn,
    hasSessionOfOtherWindow,
    signIn,
    type Credentials,
    type Session,
} from "../client/session/session.ts";
import { signOutAbandonedDevice } from "../client/session/sharedComputer.ts";
import { acquireTabLock, waitForTabLock, type TabLock } from "../client/session/tabLock.ts";
import { clearBrowserData } from "../client/session/clearBrowserData.ts";
import { loadWithRetry } from "../model/loadWithRetry.ts";
import { Store } from "../model/store.ts";
import { reloadOnce, reloadAfterRecovery, isReloading } from "./reload.ts";
import { logged, logFailure } from "../model/failureLog.ts";

export type AppState =
    | { status: "starting" }
    | { status: "signed-out"; ended: boolean; again?: Session }
    | { status: "other-tab" }
    | { status: "failed"; why?: "unkept" | "full" }
    | { status: "ready"; client: AlphornClient };

class App extends Store<AppState> {
    /** Why the return from the server’s sign-in page has failed. */
    signInFailure: Failure | null = null;
    /** The number of unsent messages that were deleted when the server ended the session. */
    lostMessages = 0;
    /** An answer to an alert was still on its way when the session ended. */
    hasUnsentAnswer = false;
    /** Hangs up, so that no call outlasts its session. The views of calls set it when they are loaded. */
    endCalls: (() => Promise<void>) | undefined;
    #continuity!: Continuity;
    #loadShell!: () => Promise<unknown>;
    #tabLock: TabLock | null = null;
    /** Somebody has signed in since the page was loaded. */
    #hadSession = false;
    /** The client that is starting or running. */
    #client: AlphornClient | null = null;

    constructor() {
        super({ status: "starting" });
    }

    /** `loadShell` fetches the view of the state "ready". */
    start(continuity: Continuity, loadShell: () => Promise<unknown>): Promise<void> {
        this.#continuity = continuity;
        this.#loadShell = loadShell;
        addEventListener("beforeunload", (event) => {
            if (isReloading ? this.#client?.drafts?.isUnsaved : this.#client?.needsPage) event.preventDefault();
        });
        return finishBrowserSignIn().then(
            (session) => (session ? this.open(session) : this.#restoreSession()),
            (error: unknown) => {
                this.signInFailure = toFailure(error);
                return this.#restoreSession();
            },
        );
    }

    /** Loads what a session needs while somebody types. The room list comes first, because it needs no cryptography. */
    preload(): void {
        Promise.all([import("../client/client.ts"), this.#loadShell()])
            .then(() => import("../client/preload.ts"))
            .then((file) => file.preloadSdk())
            // What is missing is loaded again after the sign-in, which also reports a failure.
            .catch(logged("app"));
    }

    /** Resolves when the first session of this page has received its rooms. */
    firstSync(): Promise<void> {
        return new Promise((resolve) => {
            this.subscribe(() => {
                const synced = this.#client?.synced;
                if (synced?.getSnapshot()) resolve();
                else synced?.subscribe(resolve);
            });
        });
    }

    /** Opens the stored session, unless another tab uses it. */
    async #restoreSession(): Promise<void> {
        try {
            const session = await loadSession();
            if (session) await this.#open(session, false);
            else if (await hasSessionOfOtherWindow()) await this.#clearAbandonedSession();
            else this.set({ status: "signed-out", ended: false });
        } catch (error) {
            console.error("cannot start", error);
            logFailure("cannot start", error);
            this.set({ status: "failed", why: toFailure(error).kind === "storage" ? "full" : "unkept" });
        }
    }

    async signIn(credentials: Credentials): Promise<void> {
        await this.open(await signIn(credentials));
    }

    /** Opens a new session, for example after a registration. */
    async open(session: Session): Promise<void> {
        await this.#open(session, true);
    }

    /** Takes the session over from another tab. */
    async takeOver(): Promise<void> {
        this.set({ status: "starting" });
        const session = await loadSession();
        if (!session) this.set({ status: "signed-out", ended: false });
        else await this.#open(session, true);
    }

    async signOut(): Promise<void> {
        const state = this.getSnapshot();
        if (state.status !== "ready") return;
        this.#client = null;
        this.set({ status: "starting" });
        await this.endCalls?.();
        await state.client.signOut();
        this.#tabLock?.release();
        await clearBrowserData();
        // Also clears the memory of the page.
        location.replace("/");
    }

    /**
     * On a shared workstation, the key of the stored session is not in this window. Either another window is open, or
     * one was closed without signing out: then its data is deleted.
     */
    async #clearAbandonedSession(): Promise<void> {
        const tab = await acquireTabLock(false, () => undefined);
        if (!tab) return this.#waitForOtherTab();
        await signOutAbandonedDevice();
        await clearBrowserData();
        tab.release();
        location.replace("/");
    }

    async #open(session: Session, force: boolean): Promise<void> {
        // The next user must not see what the page holds in memory of the previous one.
        if (session.fresh && this.#hadSession) return location.replace("/");
        this.#hadSession = true;
        this.#tabLock = await acquireTabLock(force, (isStolen) => void this.#onTabLockLost(isStolen));
        if (!this.#tabLock) return this.#waitForOtherTab();
        let client: AlphornClient | null = null;
        try {
            // Loaded at the same time as the client.
            const shell = this.#loadShell().catch(logged("app", null));
            const { AlphornClient } = await loadWithRetry(() => import("../client/client.ts"));
            client = new AlphornClient(session, this.#continuity, (forNow) => {
                // While signing out, late requests are refused. A sign-in form would lose its input with the reload.
                if (this.#client === client) void this.#onSessionEnded(forNow);
            });
            this.#client = client;
            const recentRooms = session.fresh && client.showRecentRooms();
            if (session.fresh) {
                await client.clearStores();
                await markSessionStarted(session);
            }
            client.onStorageRecovered = reloadAfterRecovery;
            await client.open();
            // Shows the cached room list, because reading the rooms can take long.
            if (client.rooms.getSnapshot().length > 0 || (await inTime(recentRooms))) {
                await shell;
                if (this.#client !== client) return;
                this.set({ status: "ready", client });
                await nextPaint();
            }
            if (this.#client !== client) return;
            await client.start();
            if (this.#client === client && this.getSnapshot().status !== "ready") this.set({ status: "ready", client });
        } catch (error) {
            // The user has signed out or switched to another tab in the meantime.
            if (client && this.#client !== client) return;
            console.error("cannot open the session", error);
            logFailure("cannot open the session", error);
            if (toFailure(error).kind === "signed-out") return void (await this.#onSessionEnded());
            const full = await storageFailure();
            // A new user has no data yet that could be lost, so the incomplete device is signed out.
            if (full && session.fresh) await client?.signOut().catch(logged("app"));
            this.#tabLock?.release();
            this.#tabLock = null;
            if (full && session.fresh && this.getSnapshot().status === "ready") {
                this.signInFailure = full;
                return this.set({ status: "signed-out", ended: false });
            }
            if (full && session.fresh) throw full;
            if (full) return this.set({ status: "failed", why: "full" });
            // Nothing is lost, and a reload often helps.
            if (!(await reloadOnce())) this.set({ status: "failed" });
        }
    }

    /** Another tab has taken the session over. */
    async #onTabLockLost(isStolen: boolean): Promise<void> {
        const client = this.#client;
        this.#client = null;
        this.set({ status: "other-tab" });
        void this.endCalls?.();
        if (isStolen) {
            // What this page remembers is outdated, and must not reach the stores.
            client?.outbox?.stop();
            client?.sdk.stopClient();
            return location.reload();
        }
        await client?.stop();
        this.#tabLock?.release();
        this.#tabLock = null;
        this.#waitForOtherTab();
    }

    /** Another tab uses the session. When that tab is closed, this one continues. */
    #waitForOtherTab(): void {
        this.set({ status: "other-tab" });
        const waiting = new AbortController();
        const stop = this.subscribe(() => {
            if (this.getSnapshot().status !== "other-tab") waiting.abort();
        });
        void waitForTabLock(waiting.signal).then((freed) => {
            stop();
            if (freed && this.getSnapshot().status === "other-tab") void this.#restoreSession();
        });
    }

    /**
     * The server has ended the session. `forNow`: temporarily, so that the stored data can be used after signing in
     * again.
     */
    async #onSessionEnded(forNow = false): Promise<void> {
        const state = this.getSnapshot();
        if (state.status === "signed-out") return;
        this.#client = null;
        void this.endCalls?.();
        const again = forNow ? ((await loadSession().catch(logged("app", null))) ?? undefined) : undefined;
        this.hasUnsentAnswer = state.status === "ready" && state.client.unsentActions.getSnapshot().length > 0;
        this.lostMessages = state.status === "ready" && !again ? state.client.unsent().length : 0;
        this.set({ status: "signed-out", ended: true, again });
        if (state.status === "ready") await (again ? state.client.stop() : state.client.deleteLocalData());
        this.#tabLock?.release();
    }

    /** Deletes the data of a session that the server has ended temporarily. */
    async deleteLocalData(): Promise<void> {
        const { AlphornClient } = await loadWithRetry(() => import("../client/client.ts"));
        const session = await loadSession().catch(logged("app", null));
        if (session) await new AlphornClient(session, this.#continuity, () => undefined).deleteLocalData();
        this.set({ status: "signed-out", ended: false });
    }
}

/** The failure if the device is full, otherwise null. */
function storageFailure(): Promise<Failure | null> {
    return ensureFreeSpace().then(
        () => null,
        (error: unknown) => (toFailure(error).kind === "storage" ? toFailure(error) : null),
    );
}

const RECENT_ROOMS_TIMEOUT_MS = 3_000;

/** The session starts without the recent rooms if the server is slow to list them. */
function inTime(shown: Promise<boolean> | false | undefined): Promise<boolean | undefined> {
    return Promise.race([shown, new Promise<false>((resolve) => setTimeout(resolve, RECENT_ROOMS_TIMEOUT_MS, false))]);
}

const PAINT_TIMEOUT_MS = 300;

/** Resolves after the browser has painted, or after a short time in hidden pages. */
function nextPaint(): Promise<void> {
    const frame = new Promise<void>((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    return Promise.race([frame, new Promise<void>((resolve) => setTimeout(resolve, PAINT_TIMEOUT_MS))]);
}

export const app = new App();
