/**
 * Events on their way from pressing Send until they are in the timeline: the outbox of `src/continuity`, with the SDK
 * as transport.
 */
import type { MatrixClient } from "matrix-js-sdk";
import type { Continuity, SessionContinuity } from "../../continuity/continuity.ts";
import {
    type AttachedFile,
    type Content,
    type OutboxItem,
    RejectedError,
    RetryLaterError,
    type Transport,
} from "../../continuity/outbox/item.ts";
import { Store } from "../../model/store.ts";
import { failureOf, isRefusal, toFailure } from "../failures.ts";
import type { Session } from "../session/session.ts";
import { windowKey } from "../session/windowKey.ts";
import { replaceUploads } from "../sdk/internals.ts";

export interface PendingEvent extends Omit<OutboxItem, "state" | "refusal"> {
    /** "waiting": no node accepts it now, or sending takes long. */
    state: "sending" | "waiting" | "sent" | "refused";
    /** The kind of failure, if it was refused. */
    refusal: string | null;
}

/** An attempt that takes longer is shown as waiting, whatever the connection status is. */
const SHOWN_AS_WAITING_AFTER_MS = 10_000;

export class SessionOutbox extends Store<readonly PendingEvent[]> {
    readonly #continuity: Continuity;
    readonly #stored: SessionContinuity;
    readonly #session: Session;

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
        content: Content,
        attachments: readonly AttachedFile[] = [],
    ): Promise<string> {
        return (await this.#stored.outbox.add({ roomId, type, content, attachments })).txnId;
    }

    /** Sends a refused event again. */
    retry(txnId: string): void {
        void this.#stored.outbox.retry(txnId);
    }

    /** Does not send the event, and returns it; null if it has been sent. */
    async discard(txnId: string): Promise<PendingEvent | null> {
        const item = this.getSnapshot().find((one) => one.txnId === txnId) ?? null;
        return (await this.#stored.outbox.discard(txnId)) ? item : null;
    }

    /** The event is in the timeline: its item is no longer needed. */
    confirmEcho(eventId: string, txnId?: string): void {
        this.#stored.outbox.confirmEcho(eventId, txnId);
    }

    start(send: Transport["send"], client: MatrixClient): void {
        const uploads = () => import("../media/uploads.ts");
        replaceUploads(client, async (blob, roomId) =>
            (await uploads()).fileUploader(client, this.#continuity, roomId)(blob),
        );
        this.#stored.startSending({
            send: (item) => withOutboxError(() => send(item)),
            upload: (...given) =>
                withOutboxError(async () => (await uploads()).attachmentUploader(client, this.#continuity)(...given)),
            redact: async (roomId, eventId, txnId) => {
                await send({ roomId, txnId, type: "m.room.redaction", content: { redacts: eventId } });
            },
        });
    }

    stop(): void {
        this.#stored.stopSending();
    }

    /** Frees space on a full device. True once there is some, and everything in the outbox is stored. */
    recoverStorage(): Promise<boolean> {
        return this.#stored.recoverStorage();
    }

    async deleteStorage(): Promise<void> {
        await this.#continuity.deleteSession(this.#session.userId, this.#session.deviceId);
    }

    #update(): void {
        const { state } = this.#continuity.status.getSnapshot();
        const away = state === "offline" || state === "paused" || state === "site";
        const now = this.#continuity.clock.now();
        const items = this.#stored.outbox.getSnapshot().items.filter((item) => item.state !== "withdrawn");
        this.set(items.map((item) => toPendingEvent(item, away, now)));
    }
}

function toPendingEvent(item: OutboxItem, away: boolean, now: number): PendingEvent {
    const late = item.state === "waiting" && item.tried && now - item.createdAt > SHOWN_AS_WAITING_AFTER_MS;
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
