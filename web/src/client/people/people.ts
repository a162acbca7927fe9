/** Profiles, ignoring and reporting of users. */
import { ClientEvent, UserEvent, type MatrixClient, type MatrixEvent, type User } from "matrix-js-sdk";
import { parseWorkProfile, type WorkProfile } from "../../model/colleagues.ts";
import { parseNewHome } from "../../model/moves.ts";
import { cleanName, localpart } from "../../model/names.ts";
import type { Presence } from "../../model/roomDetails.ts";
import { Store } from "../../model/store.ts";
import { request, withFailure, apiPath } from "../request.ts";
import { serverNow } from "../serverTime.ts";

export interface Profile extends WorkProfile {
    id: string;
    name: string;
    avatar: string | null;
    presence: Presence;
    /** Rooms that this user shares with the other one. */
    sharedRooms: readonly string[];
    /** The new account, if the user has moved to another site. */
    movedTo?: string;
}

const REASON_MAX = 500;

export class People {
    constructor(private readonly client: MatrixClient) {}

    /** The profile as far as it is known without a request. */
    cachedProfile(userId: string): Profile {
        const user = this.client.getUser(userId);
        const presence = user?.presence === "online" ? "here" : user?.presence === "unavailable" ? "away" : null;
        const rooms = this.client
            .getRooms()
            .filter((room) => room.getMyMembership() === "join" && room.getMember(userId)?.membership === "join");
        const member = rooms.map((room) => room.getMember(userId)).find((one) => one?.rawDisplayName);
        return {
            id: userId,
            name: cleanName(user?.displayName ?? member?.rawDisplayName, localpart(userId)),
            avatar: user?.avatarUrl ?? member?.getMxcAvatarUrl() ?? null,
            presence,
            ...parseWorkProfile({}, 0),
            sharedRooms: rooms.filter((room) => !room.isSpaceRoom()).map((room) => room.roomId),
        };
    }

    async fetchProfile(userId: string): Promise<Profile> {
        const cached = this.cachedProfile(userId);
        const fields = await withFailure(() => this.client.getProfileInfo(userId));
        return {
            ...cached,
            ...parseWorkProfile(fields as Record<string, unknown>, serverNow()),
            name: cleanName(fields.displayname, cached.name),
            avatar: fields.avatar_url ?? cached.avatar,
            movedTo: parseNewHome(fields as Record<string, unknown>)?.id,
        };
    }

    /** Calls `listener` when somebody comes, leaves, or changes their status. Returns a function that removes it. */
    onPresence(userId: string, listener: () => void): () => void {
        let before = "";
        const changed = (event: MatrixEvent | undefined, user: User): void => {
            const status: unknown = event?.getContent().status_msg;
            const now = `${user.presence} ${typeof status === "string" ? status : ""}`;
            if (user.userId !== userId || now === before) return;
            before = now;
            listener();
        };
        // `UserEvent.Presence` is not emitted if only the status changes.
        this.client.on(UserEvent.LastPresenceTs, changed);
        return () => void this.client.off(UserEvent.LastPresenceTs, changed);
    }

    async setIgnored(userId: string, is: boolean): Promise<void> {
        const others = this.client.getIgnoredUsers().filter((one) => one !== userId);
        await withFailure(() => this.client.setIgnoredUsers(is ? [...others, userId] : others));
    }

    async reportUser(userId: string, reason: string): Promise<void> {
        await request(this.client, "POST", apiPath`/users/${userId}/report`, { reason: reason.slice(0, REASON_MAX) });
    }

    async reportRoom(roomId: string, reason: string): Promise<void> {
        await request(this.client, "POST", apiPath`/rooms/${roomId}/report`, { reason: reason.slice(0, REASON_MAX) });
    }

    async reportMessage(roomId: string, eventId: string, reason: string): Promise<void> {
        await request(this.client, "POST", apiPath`/rooms/${roomId}/report/${eventId}`, {
            reason: reason.slice(0, REASON_MAX),
        });
    }
}

/** Ignored users. */
export class IgnoredStore extends Store<readonly string[]> {
    readonly #changed = (event: MatrixEvent): void => {
        if (event.getType() === "m.ignored_user_list") this.set(this.client.getIgnoredUsers());
    };

    constructor(private readonly client: MatrixClient) {
        super(client.getIgnoredUsers());
    }

    protected override onFirstSubscribe(): void {
        this.client.on(ClientEvent.AccountData, this.#changed);
        this.set(this.client.getIgnoredUsers());
    }

    protected override onLastUnsubscribe(): void {
        this.client.off(ClientEvent.AccountData, this.#changed);
    }
}
