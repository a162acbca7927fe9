/**
 * Events on their way from pressing Send until they are in the timeline: the outbox of `src/continuity`, with the SDK
 * as transport.
 */
import type { MatrixClient } from "matrix-js-sdk";
import type { Continuity, SessionContinuity } from "../../continuity/continuity.ts";
import {
    DELETION,
    isOpenDeletion,
    type NewEvent,
    type OutboxItem,
    RejectedError,
    RetryLaterError,
    type Transport,
} from "../../continuity/outbox/item.ts";
import { wordsOf } from "../../model/draft.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import { logged } from "../../model/failureLog.ts";
import { relationsOf } from "../../model/sendingMarks.ts";
import { Store } from "../../model/store.ts";
import { Failure, failureOf, isRefusal, toFailure } from "../failures.ts";
import type { Session } from "../session/session.ts";
import { windowKey } from "../session/windowKey.ts";
import { replaceUploads } from "../sdk/internals.ts";
import { sendDeletionsWhenClosing } from "./closingPage.ts";

export interface PendingEvent extends Omit<OutboxItem, "state" | "refusal"> {
    /** "waiting": no node accepts it now, or sending takes long. */
    state: "sending" | "waiting" | "sent" | "refused";
    /** The kind of failure, if it was refused. */
    refusal: string | null;
}

/** An attempt that takes longer is shown as waiting, whatever the connection status is. */
const SHOWN_AS_WAITING_AFTER_MS = 10_000;

/** Signing out waits this long for deletions. */
const DELETIONS_WAIT_MS = 10_000;

export class SessionOutbox extends Store<readonly PendingEvent[]> {
    readonly #continuity: Continuity;
    readonly #stored: SessionContinuity;
    readonly #session: Session;
    readonly #stopped = new AbortController();

    private constructor(continuity: Continuity, stored: SessionContinuity, session: Session) {
        super([]);
        this.#continuity = continuity;
        this.#stored = stored;
        this.#session = session;
        stored.outbox.subscribe(() => this.#update());
        continuity.status.subscribe(() => this.#update());
        this.#update();
    }

    static async open(continuity: Continuity, session: Session): Promise<SessionOutbox> {
        const key = session.shared ? await windowKey() : null;
        return new SessionOutbox(
            continuity,
            await continuity.openSession(session.userId, session.deviceId, key),
            session,
        );
    }

    /** Stores an event and its files; the files are uploaded before it is sent. Returns its transaction id. */
    async submit(
        roomId: string,
        type: string,
        content: NewEvent["content"],
        options: Omit<NewEvent, "roomId" | "type" | "content"> = {},
    ): Promise<string> {
        return (await this.#stored.outbox.add({ roomId, type, content, ...options })).txnId;
    }

    /** Sends a refused event again. */
    retry(txnId: string): Promise<boolean> {
        return this.#stored.outbox.retry(txnId);
    }

    /** Takes an event back. Returns false if it is too late. */
    discard(txnId: string): Promise<boolean> {
        return this.#stored.outbox.discard(txnId);
    }

    /** The files of an event, without their previews. Throws if they have been uploaded in the meantime. */
    async files(txnId: string): Promise<File[]> {
        const item = this.#stored.outbox.getSnapshot().items.find((one) => one.txnId === txnId);
        const parts = item ? await this.#stored.outbox.files(item) : [];
        const files = parts.filter(({ part }) => part === "file");
        if (files.length === 0) throw new Failure("not-found");

        return files.map(({ name, blob }) => new File([blob], name, { type: blob.type }));
    }

    /** What only this device has. A message that was taken back counts until it is certain that nobody can read it. */
    unsent(): { key: string; text: string; isOnItsWay: boolean; isDeletion: boolean }[] {
        return this.#stored.outbox
            .getSnapshot()
            .items.filter((item) => (item.state === "withdrawn" ? isOpenDeletion(item) : item.state !== "sent"))
            .map(({ roomId, type, content, state }) => ({
                key: roomId,
                text: wordsOf(content) || "…",
                isOnItsWay: state !== "refused",
                isDeletion: type === DELETION || state === "withdrawn",
            }));
    }

    get hasOpenDeletions(): boolean {
        return this.#stored.outbox.getSnapshot().items.some(isOpenDeletion);
    }

    /** Sends the deletions at once. Resolves when they are done, or when the server cannot take them. */
    async sendDeletions(): Promise<void> {
        await this.#stored.hurryDeletions();

        await new Promise<void>((resolve) => {
            const end = (): void => {
                unsubscribe();
                clearTimeout(timer);
                resolve();
            };
            const check = (): void => void ((!this.hasOpenDeletions || this.#isAway()) && end());
            const [unsubscribe, timer] = [this.subscribe(check), setTimeout(end, DELETIONS_WAIT_MS)];
            check();
        });
    }

    /** The event is in the timeline: its item is no longer needed. */
    confirmEcho(eventId: string, txnId?: string): void {
        this.#stored.outbox.confirmEcho(eventId, txnId);
    }

    /**
     * A sent event whose echo was missed is shown from here, which must not outlast its correction or deletion. And an
     * edit that arrived after the deletion of its message would bring the words back.
     */
    follow(change: MessageChange): void {
        const isOutdated = ({ eventId, createdAt }: PendingEvent): boolean => {
            if (change.kind === "expired") return createdAt < change.before;
            if (change.kind === "edited" && eventId === change.edit.event_id) return true;
            return change.kind === "missed" || eventId === change.eventId;
        };
        const isNeedless = ({ state, content }: PendingEvent): boolean =>
            change.kind === "deleted" &&
            (state === "refused" ? content.redacts : relationsOf(content).edits) === change.eventId;

        for (const one of this.getSnapshot().filter(({ roomId }) => roomId === change.roomId)) {
            if (one.eventId && isOutdated(one)) this.confirmEcho(one.eventId, one.txnId);
            else if (isNeedless(one)) void this.discard(one.txnId).catch(logged("outbox"));
        }
    }

    start(send: Transport["send"], client: MatrixClient): void {
        const uploads = () => import("../media/uploads.ts");
        const scheduled = async () => (await import("./scheduledMessages.ts")).scheduledMessagesOf(client);
        sendDeletionsWhenClosing(client, this.#continuity, this.#stored, this.#stopped.signal);
        replaceUploads(client, async (blob, roomId) =>
            (await uploads()).fileUploader(client, this.#continuity, roomId)(blob),
        );
        this.#stored.startSending({
            send: (item, signal) =>
                withOutboxError(async () => {
                    const id = await send(item, signal);
                    // The list of scheduled messages takes over from the outbox, so it has to have the message first.
                    if (item.sendAt !== undefined) await (await scheduled()).reload();
                    return id;
                }),
            upload: (...given) =>
                withOutboxError(async () => (await uploads()).attachmentUploader(client, this.#continuity)(...given)),
            recall: (item) => withOutboxError(async () => (await import("./recall.ts")).recall(client, item)),
        });
    }

    stop(): void {
        this.#stopped.abort();
        this.#stored.stopSending();
    }

    /** Frees space on a full device. True once there is some, and everything in the outbox is stored. */
    recoverStorage(): Promise<boolean> {
        return this.#stored.recoverStorage();
    }

    async deleteStorage(): Promise<void> {
        await this.#continuity.deleteSession(this.#session.userId, this.#session.deviceId);
    }

    #isAway(): boolean {
        const { state } = this.#continuity.status.getSnapshot();
        return state === "offline" || state === "paused" || state === "site";
    }

    #update(): void {
        const away = this.#isAway();
        const now = this.#continuity.clock.now();
        const items = this.#stored.outbox.getSnapshot().items.filter((item) => item.state !== "withdrawn");
        this.set(items.map((item) => toPendingEvent(item, away, now)));
    }
}

function toPendingEvent(item: OutboxItem, away: boolean, now: number): PendingEvent {
    // It stays so during further attempts, so that its buttons do not come and go.
    const late = item.hasFailed && !item.progress && now - item.createdAt > SHOWN_AS_WAITING_AFTER_MS;
    const state = item.state === "sent" || item.state === "refused" ? item.state : away || late ? "waiting" : "sending";
    return { ...item, state, refusal: item.refusal?.errcode ?? null };
}

async function withOutboxError<T>(work: () => Promise<T>): Promise<T> {
    try {
        return await work();
    } catch (error) {
        throw toOutboxError(error);
    }
}

/** Tells the outbox whether to try again. */
function toOutboxError(error: unknown): Error {
    const failure = toFailure(error);
    if (failure.kind === "too-many") return new RetryLaterError((failure.waitSeconds ?? 1) * 1000);
    // These end when the user signs in again, a node answers, or the device has free space.
    const passes = failure.kind === "signed-out" || failure.kind === "offline" || failure.kind === "storage";
    if (!passes && isRefusal(error))
        return new RejectedError(failure.kind, failureOf((error as { errcode?: unknown }).errcode).message);
    return error instanceof Error ? error : new Error(String(error));
}
