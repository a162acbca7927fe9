/**
 * Messages that the server sends later (MSC4140), even if this device is off. They are encrypted when they are
 * scheduled, for those who are in the room then.
 */
import { MatrixEvent, type MatrixClient } from "matrix-js-sdk";
import type { Content } from "../../model/compose.ts";
import { parseDelayedEvents, type DelayedEvent } from "../../model/scheduled.ts";
import { Store } from "../../model/store.ts";
import type { AlphornClient } from "../client.ts";
import { Failure, toFailure } from "../failures.ts";
import { apiPath, request } from "../request.ts";
import { serverNow } from "../serverTime.ts";
import { encryptedIfRequired } from "./sendEvent.ts";
import { logged } from "../../model/failureLog.ts";

export interface ScheduledMessage {
    id: string;
    roomId: string;
    sendAt: number;
    /** Null if this device does not have the key. */
    text: string | null;
}

const PREFIX = "/_matrix/client/unstable/org.matrix.msc4140";
/** Another device may have scheduled a message. */
const STALE_MS = 60_000;
/** The parts of a long text are sent in this order. */
const PART_INTERVAL_MS = 1_000;
/** The server needs a moment to send a message whose time has come. */
const SENT_AFTER_MS = 1_500;
const TIMER_MAX_MS = 3_600_000;

/** Null if the server cannot schedule messages, or has not answered yet. */
export class ScheduledMessages extends Store<readonly ScheduledMessage[] | null> {
    #loadedAt = -Infinity;
    #timer: ReturnType<typeof setTimeout> | undefined;

    constructor(private readonly client: MatrixClient) {
        super(null);
    }

    protected override onFirstSubscribe(): void {
        if (performance.now() - this.#loadedAt > STALE_MS) void this.#load();
    }

    async schedule(roomId: string, contents: readonly Content[], sendAt: number): Promise<void> {
        const room = this.client.getRoom(roomId);
        if (!room) throw new Failure("not-found");
        for (const [index, content] of contents.entries()) {
            const txnId = this.client.makeTxnId();
            const event = await encryptedIfRequired(this.client, room, { type: "m.room.message", content, txnId });
            const path = apiPath`/rooms/${roomId}/delayed_event/${event.getWireType()}/${txnId}`;
            const delay = Math.max(1, Math.round(sendAt - serverNow())) + index * PART_INTERVAL_MS;
            await this.#request("PUT", path, { delay_ms: delay, content: event.getWireContent() });
        }
        await this.#load();
    }

    async sendNow(id: string): Promise<void> {
        await this.#end(id, "send");
    }

    async cancel(id: string): Promise<void> {
        await this.#end(id, "cancel");
    }

    async #end(id: string, action: "send" | "cancel"): Promise<void> {
        await this.#request("POST", apiPath`/delayed_events/${id}/${action}`, {});
        this.set(this.getSnapshot()?.filter((one) => one.id !== id) ?? null);
    }

    async #load(): Promise<void> {
        this.#loadedAt = performance.now();
        try {
            const events = parseDelayedEvents(await this.#request("GET", "/delayed_events"));
            this.set(await Promise.all(events.map((event) => this.#decrypt(event))));
            this.#reloadAfter(events[0]?.sendAt);
        } catch (error) {
            // The known list remains. Servers that cannot schedule messages are not asked again.
            const { kind } = toFailure(error);
            if (kind !== "offline" && kind !== "too-many") this.#loadedAt = Infinity;
        }
    }

    #reloadAfter(sendAt: number | undefined): void {
        clearTimeout(this.#timer);
        if (sendAt === undefined) return;
        const wait = Math.max(0, sendAt - serverNow()) + SENT_AFTER_MS;
        this.#timer = setTimeout(() => void this.#load(), Math.min(wait, TIMER_MAX_MS));
    }

    async #decrypt({ id, roomId, type, content, sendAt }: DelayedEvent): Promise<ScheduledMessage> {
        const event = new MatrixEvent({
            type,
            content,
            room_id: roomId,
            event_id: `$${id}`,
            sender: this.client.getSafeUserId(),
            origin_server_ts: sendAt,
        });
        await this.client.decryptEventIfNeeded(event).catch(logged("scheduledMessages"));
        const { body } = event.getContent();
        const text = typeof body === "string" && !event.isDecryptionFailure() ? body : null;
        return { id, roomId, sendAt, text };
    }

    #request(method: "GET" | "PUT" | "POST", path: string, body?: unknown): Promise<unknown> {
        return request(this.client, method, path, body, undefined, PREFIX);
    }
}

const instances = new WeakMap<AlphornClient, ScheduledMessages>();

export function scheduledMessagesOf(client: AlphornClient): ScheduledMessages {
    let scheduled = instances.get(client);
    if (!scheduled) {
        scheduled = new ScheduledMessages(client.sdk);
        instances.set(client, scheduled);
    }
    return scheduled;
}
