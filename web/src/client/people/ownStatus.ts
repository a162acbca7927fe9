/** This user's status. It ends by itself, and can include "do not disturb". */
import { SetPresence } from "matrix-js-sdk";
import { Store } from "../../model/store.ts";
import { parseUserStatus, statusContent, STATUS_FIELD, type UserStatus } from "../../model/userStatus.ts";
import type { AlphornClient } from "../client.ts";
import { serverNow } from "../serverTime.ts";
import { logged } from "../../model/failureLog.ts";

/** Timers cannot wait longer. */
const TIMER_MAX_MS = 2 ** 31 - 1;

export class OwnStatus extends Store<UserStatus | null> {
    #timer: ReturnType<typeof setTimeout> | undefined;

    constructor(private readonly client: AlphornClient) {
        super(null);
        void this.#load();
    }

    /** Null removes the status. */
    async change(status: UserStatus | null): Promise<void> {
        const { account, notificationSettings, sdk } = this.client;
        await account.setProfileField(STATUS_FIELD, status && statusContent(status));
        if (status?.busy || this.getSnapshot()?.busy)
            await notificationSettings.setQuietHours({ until: status?.busy ? status.until : 0 });
        this.#show(status);
        // Colleagues who share a room with this user are notified by their presence.
        const text = [status?.emoji, status?.text].filter(Boolean).join(" ");
        await sdk
            .setPresence({ presence: SetPresence.Online, status_msg: text || undefined })
            .catch(logged("ownStatus"));
    }

    async #load(): Promise<void> {
        const { sdk, session } = this.client;
        const profile = await sdk.getProfileInfo(session.userId).catch(() => ({}));
        this.#show(parseUserStatus((profile as Record<string, unknown>)[STATUS_FIELD], serverNow()));
    }

    #show(status: UserStatus | null): void {
        clearTimeout(this.#timer);
        const rest = status && status.until > 0 ? status.until - serverNow() : 0;
        if (rest > 0) this.#timer = setTimeout(() => this.#show(null), Math.min(rest, TIMER_MAX_MS));
        this.set(status);
    }
}

const instances = new WeakMap<AlphornClient, OwnStatus>();

export function ownStatusOf(client: AlphornClient): OwnStatus {
    let status = instances.get(client);
    if (!status) {
        status = new OwnStatus(client);
        instances.set(client, status);
    }
    return status;
}
