/**
 * The alerts to this user. A message of the alert service only causes a request: what is shown comes from the API, so
 * that no message of another user can imitate an alert.
 */
import { ClientEvent, RoomEvent, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import { Store, throttle, WritableStore } from "../../model/store.ts";
import { subjectOf } from "./answeredMessages.ts";
import { AlertsApi, type InboxEntry, type Schemas } from "./api.ts";
import { logged } from "../../model/failureLog.ts";
import { AlertNews } from "./news.ts";
import { Failure } from "../failures.ts";
import { serverNow } from "../serverTime.ts";
import type { StoredValue } from "../storedValue.ts";
import { withDeadline } from "./deadline.ts";

const REFRESH_PAUSE_MS = 300;
const POLL_INTERVAL_MS = 2_000;
const RETRY_MS = 3_000;
/** Roles change without a message. */
const REFRESH_INTERVAL_MS = 5 * 60_000;
const REQUEST_LIMIT_MS = 60_000;
/** The stored copy can contain alerts that have ended, so the server gets a head start. */
const RESTORE_AFTER_MS = 1_500;

interface StoredInbox {
    inbox: Schemas["Inbox"];
    receivedAt: number;
}

export const needsAnswer = ({ alert, answer }: InboxEntry): boolean => !answer && !alert.closure && !alert.filled;

export class Inbox extends Store<Schemas["Inbox"] | null> {
    readonly api: AlertsApi;
    readonly news: AlertNews;
    /** The server has not answered the last request. */
    readonly isStale = new WritableStore(false);
    /** Locations that are being typed, by alert. Their field moves when the call for help arrives. */
    readonly locationDrafts = new Map<string, string>();
    receivedAt = 0;
    /** The alerts are those that an earlier page has stored. */
    isRestored = false;
    /** Receipts that were sent, or are being sent. */
    readonly #receipts = new Set<string>();
    /** Alerts that were answered on this device, and whose confirmation has not arrived. */
    readonly #answered = new Set<string | undefined>();
    /** What was last reported about the sound of each alert. */
    readonly #blocked = new Map<string, boolean>();
    #timer: ReturnType<typeof setTimeout> | undefined;
    #active = false;
    #polling = false;
    #requested = 0;
    #shown = 0;

    constructor(
        private readonly sdk: MatrixClient,
        private readonly stored: StoredValue<StoredInbox>,
        /** The confirmation of an answer from this device has arrived in this room. */
        private readonly onConfirmed: (roomId: string) => void,
    ) {
        super(null);
        this.api = new AlertsApi(() => sdk.getAccessToken());
        this.news = new AlertNews(sdk.getSafeUserId());
        setTimeout(() => void this.#restore(), RESTORE_AFTER_MS);
    }

    protected override onFirstSubscribe(): void {
        this.#active = true;
        this.sdk.on(RoomEvent.Timeline, this.#onEvent);
        this.#refreshSoon();
    }

    protected override onLastUnsubscribe(): void {
        this.#active = false;
        this.sdk.off(RoomEvent.Timeline, this.#onEvent);
        clearTimeout(this.#timer);
    }

    readonly #refreshSoon = throttle(() => void this.refresh(), REFRESH_PAUSE_MS);

    readonly #onEvent = (event: MatrixEvent, room?: Room): void => {
        if (event.getSender() !== `@_alerts:${this.sdk.getDomain()}`) return;
        this.#refreshSoon();
        const { id, notice } = subjectOf(event);
        if (room && notice === "confirmation" && this.#answered.delete(id))
            this.sdk.once(ClientEvent.Sync, () => this.onConfirmed(room.roomId));
    };

    /** For times in which the alert service cannot send messages. */
    setPolling(polling: boolean): void {
        if (polling !== this.#polling) this.#refreshSoon();
        this.#polling = polling;
    }

    async refresh(): Promise<void> {
        const request = ++this.#requested;
        const inbox = await withDeadline(REQUEST_LIMIT_MS, (signal) => this.api.until(signal).inbox()).catch(
            logged("inbox", null),
        );
        if (request === this.#requested) {
            this.isStale.set(!inbox);
            clearTimeout(this.#timer);
            const intervalMs = this.#polling ? POLL_INTERVAL_MS : REFRESH_INTERVAL_MS;
            if (this.#active) this.#timer = setTimeout(this.#refreshSoon, inbox ? intervalMs : RETRY_MS);
        }
        if (!inbox || request < this.#shown) return;
        this.#shown = request;
        this.receivedAt = serverNow();
        this.isRestored = false;
        this.#show(inbox);
        for (const entry of inbox.entries) this.confirm(entry, "on_device");
    }

    /** Reports that this device has received or displayed an alert. */
    confirm({ alert, stage }: InboxEntry, proven: "on_device" | "seen"): void {
        const key = `${alert.id} ${proven}`;
        if (alert.closure || [proven, "seen", "answered"].includes(stage) || this.#receipts.has(key)) return;
        this.#receipts.add(key);
        this.api.confirmReceipt(alert.id, proven === "seen").catch(() => this.#receipts.delete(key));
    }

    /** Tells the board that this browser cannot play the sound of an alert, or can again. */
    reportSound(id: string, isBlocked: boolean): void {
        if (isBlocked === (this.#blocked.get(id) ?? false)) return;
        this.#blocked.set(id, isBlocked);
        this.api.reportSound(id, isBlocked).catch(() => this.#blocked.set(id, !isBlocked));
    }

    /** Throws unless the device has stored the alerts. */
    async store(): Promise<void> {
        if (!this.getSnapshot() || this.isRestored) await this.refresh();

        const inbox = this.getSnapshot();
        if (!inbox) throw new Failure("offline");
        await this.#write(inbox);
    }

    /** The message that confirms an answer from this device does not count as unread. */
    expectConfirmation(id: string): void {
        this.#answered.add(id);
    }

    /** Shows a change that the server has accepted. Responses to earlier requests cannot undo it. */
    amend(id: string, change: Partial<InboxEntry>): void {
        const inbox = this.getSnapshot();
        if (inbox)
            this.#show({
                ...inbox,
                entries: inbox.entries.map((one) => (one.alert.id === id ? { ...one, ...change } : one)),
            });

        this.#shown = this.#requested + 1;
        void this.refresh();
    }

    #show(inbox: Schemas["Inbox"]): void {
        this.set(inbox);
        this.news.receive(inbox.entries);
        void this.#write(inbox);
    }

    #write(inbox: Schemas["Inbox"]): Promise<void> {
        const entries = inbox.entries.filter(({ alert }) => !alert.closure);
        return this.stored.write({ inbox: { ...inbox, entries }, receivedAt: this.receivedAt });
    }

    async #restore(): Promise<void> {
        const copy = await this.stored.read();
        if (!copy || this.getSnapshot()) return;

        this.receivedAt = copy.receivedAt;
        this.isRestored = true;
        this.isStale.set(true);
        this.#show(copy.inbox);
    }
}
