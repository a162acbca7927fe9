/**
 * Messages that the server sends later (MSC4140), even if this device is off. They reach the server through the outbox,
 * and are encrypted for those who are in the room then.
 */
import { type MatrixClient, MatrixEvent } from "matrix-js-sdk";
import type { Content } from "../../model/compose.ts";
import { logged } from "../../model/failureLog.ts";
import { DELAYED_API, type DelayedEvent, parseDelayedEvents } from "../../model/scheduled.ts";
import { OUTBOX_ID } from "../../model/sendingMarks.ts";
import { Store } from "../../model/store.ts";
import { type FailureKind, toFailure } from "../failures.ts";
import { apiPath, request } from "../request.ts";
import { serverNow } from "../serverTime.ts";

export interface ScheduledMessage {
    id: string;
    roomId: string;
    sendAt: number;
    /** Null if this device does not have the key. */
    content: Content | null;
    /** Why the server could not send it. */
    refusal: FailureKind | null;
}

/** Another device may have scheduled a message. */
const STALE_MS = 60_000;
/** The server needs a moment to send a message whose time has come. */
const SENT_AFTER_MS = 1_500;
const TIMER_MAX_MS = 3_600_000;

/** What the server has: messages that wait for their time, and those that it could not send. */
export class ScheduledMessages extends Store<readonly ScheduledMessage[]> {
    #loadedAt = -Infinity;
    #timer: ReturnType<typeof setTimeout> | undefined;
    /** Counts loads, so that a slow response does not bring an older list back. */
    #version = 0;

    constructor(private readonly client: MatrixClient) {
        super([]);
    }

    /** Loads the list, unless it is recent. */
    refresh(): void {
        if (performance.now() - this.#loadedAt > STALE_MS) void this.reload();
    }

    /** For the outbox: cancels the message that an attempt has scheduled. Returns false if there is none any more. */
    async withdraw(txnId: string): Promise<boolean> {
        const found = (await this.#load()).find(({ content }) => content?.[OUTBOX_ID] === txnId);

        return found !== undefined && this.cancel(found.id);
    }

    async sendNow(id: string): Promise<void> {
        await this.#end(id, "send");
    }

    /** Also dismisses a message that could not be sent. Returns false if it is too late. */
    cancel(id: string): Promise<boolean> {
        return this.#end(id, "cancel").then(
            () => true,
            (error: unknown) => (toFailure(error).kind === "not-found" ? false : Promise.reject(error)),
        );
    }

    async #end(id: string, action: "send" | "cancel"): Promise<void> {
        const path = apiPath`/delayed_events/${id}/${action}`;
        try {
            await request(this.client, "POST", path, {}, undefined, DELAYED_API);
            this.set(this.getSnapshot().filter((one) => one.id !== id));
        } finally {
            // Also outdates a load that is running.
            void this.reload();
        }
    }

    /** After a failure, the known list remains. Servers that cannot schedule messages are not asked again. */
    async reload(): Promise<void> {
        await this.#load().catch((error: unknown) => {
            const { kind } = toFailure(error);
            if (kind === "offline" || kind === "too-many") this.#reloadIn(STALE_MS);
            else if (this.getSnapshot().length === 0) this.#loadedAt = Infinity;
        });
    }

    async #load(): Promise<readonly ScheduledMessage[]> {
        const version = ++this.#version;
        this.#loadedAt = performance.now();

        const answer = await request(this.client, "GET", "/delayed_events", undefined, undefined, DELAYED_API);
        const messages = await Promise.all(parseDelayedEvents(answer).map((event) => this.#decrypt(event)));
        if (version === this.#version) this.set(messages);

        const next = messages.find(({ refusal }) => refusal === null);
        if (next) this.#reloadIn(Math.max(0, next.sendAt - serverNow()) + SENT_AFTER_MS);
        return messages;
    }

    #reloadIn(ms: number): void {
        clearTimeout(this.#timer);
        this.#timer = setTimeout(() => this.client.clientRunning && this.reload(), Math.min(ms, TIMER_MAX_MS));
    }

    async #decrypt({ id, roomId, type, content, sendAt, error }: DelayedEvent): Promise<ScheduledMessage> {
        const event = new MatrixEvent({
            type,
            content,
            room_id: roomId,
            event_id: `$${id}`,
            sender: this.client.getSafeUserId(),
            origin_server_ts: sendAt,
        });
        await this.client.decryptEventIfNeeded(event).catch(logged("scheduledMessages"));

        const isReadable = typeof event.getContent().body === "string" && !event.isDecryptionFailure();
        const refusal = error && toFailure({ errcode: error.errcode, data: error }).kind;
        // The relation of an encrypted message is outside its ciphertext.
        const relation = content["m.relates_to"] ? { "m.relates_to": content["m.relates_to"] } : {};
        return { id, roomId, sendAt, content: isReadable ? { ...event.getContent(), ...relation } : null, refusal };
    }
}

const instances = new WeakMap<MatrixClient, ScheduledMessages>();

export function scheduledMessagesOf(client: MatrixClient): ScheduledMessages {
    let scheduled = instances.get(client);
    if (!scheduled) {
        scheduled = new ScheduledMessages(client);
        instances.set(client, scheduled);
    }
    return scheduled;
}
