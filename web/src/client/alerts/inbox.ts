/**
 * The alerts to this user. A message of the alert service only causes a request: what is shown comes from the API, so
 * that no message of another user can imitate an alert.
 */
import { RoomEvent, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import { Store, throttle } from "../../model/store.ts";
import { markAnsweredRead, subjectOf } from "./answeredMessages.ts";
import { AlertsApi, type InboxEntry, type Schemas } from "./api.ts";
import { logged } from "../../model/failureLog.ts";
import { AlertNews } from "./news.ts";

const REFRESH_PAUSE_MS = 300;
const POLL_INTERVAL_MS = 2_000;
const RETRY_MS = 3_000;
/** Roles change without a message. */
const REFRESH_INTERVAL_MS = 5 * 60_000;

export const needsAnswer = ({ alert, answer }: InboxEntry): boolean => !answer && !alert.closure && !alert.filled;

export class Inbox extends Store<Schemas["Inbox"] | null> {
    readonly api: AlertsApi;
    readonly news: AlertNews;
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

    constructor(private readonly sdk: MatrixClient) {
        super(null);
        this.api = new AlertsApi(() => sdk.getAccessToken());
        this.news = new AlertNews(sdk.getSafeUserId());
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
            markAnsweredRead(room).catch(logged("inbox"));
    };

    /** For times in which the alert service cannot send messages. */
    setPolling(polling: boolean): void {
        if (polling !== this.#polling) this.#refreshSoon();
        this.#polling = polling;
    }

    async refresh(): Promise<void> {
        const request = ++this.#requested;
        const inbox = await this.api.inbox().catch(logged("inbox", null));
        if (request === this.#requested) {
            clearTimeout(this.#timer);
            const intervalMs = this.#polling ? POLL_INTERVAL_MS : REFRESH_INTERVAL_MS;
            if (this.#active) this.#timer = setTimeout(this.#refreshSoon, inbox ? intervalMs : RETRY_MS);
        }
        if (!inbox || request < this.#shown) return;
        this.#shown = request;
        this.set(inbox);
        this.news.receive(inbox.entries);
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

    async answer(id: string, choice: number): Promise<void> {
        this.#answered.add(id);
        await this.api.answer(id, choice).finally(() => this.refresh());
    }
}
