/** Actions on rooms: open, join, leave. */
import { Preset, Visibility, type MatrixClient } from "matrix-js-sdk";
import { WritableStore } from "../../model/store.ts";
import type { Person } from "../../model/timeline.ts";
import { personOf } from "../events/eventToItem.ts";
import { Failure, isRemoteFailure, toFailure } from "../failures.ts";
import { request } from "../request.ts";
import { siteOf } from "../../model/sites.ts";
import type { Sites } from "../sites.ts";
import { logged } from "../../model/failureLog.ts";

const ENCRYPTION = { type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } };
const TYPING_MS = 20_000;

type DirectoryResponse = Awaited<ReturnType<MatrixClient["searchUserDirectory"]>>;

export interface DirectoryUser {
    id: string;
    name: string;
    avatar: string | null;
}

export class RoomActions {
    /** Whether this user is an administrator of the server. Null until the server has answered. */
    readonly isAdministrator = new WritableStore<boolean | null>(null);
    /** Whether the user is typing, by the ids of the rooms with a request on its way. */
    readonly #typing = new Map<string, boolean>();

    constructor(
        private readonly client: MatrixClient,
        private readonly sites: Sites,
    ) {}

    /** Returns the direct chat with this user, and creates it if there is none. */
    async openDirect(userId: string): Promise<string> {
        const directRooms = this.#directRooms();
        for (const roomId of directRooms[userId] ?? []) {
            const room = this.client.getRoom(roomId);
            if (room?.getMyMembership() === "join" && room.getMember(userId)?.membership !== "leave") return roomId;
        }
        // The server would create the room before the invite fails.
        const list = this.sites.getSnapshot();
        if (list && siteOf(list, userId)?.unreachable_since) throw new Failure("server-unreachable");
        return this.#withFailure(async () => {
            const { room_id } = await this.client.createRoom({
                invite: [userId],
                is_direct: true,
                preset: Preset.TrustedPrivateChat,
                visibility: Visibility.Private,
                initial_state: [ENCRYPTION],
            });
            await this.#markDirect(userId, room_id);
            return room_id;
        });
    }

    /** Makes a direct chat that of the account to which its person has moved. */
    async followMove(roomId: string, from: string, to: string): Promise<void> {
        const all = this.#directRooms();
        const others = (user: string): string[] => (all[user] ?? []).filter((one) => one !== roomId);
        const content = { ...all, [from]: others(from), [to]: [roomId, ...others(to)] };
        await this.#withFailure(() => this.client.setAccountData("m.direct" as never, content as never));
    }

    async acceptInvitation(roomId: string): Promise<void> {
        const room = this.client.getRoom(roomId);
        const inviter = room?.getDMInviter();
        await this.#withFailure(() => this.client.joinRoom(roomId));
        if (inviter) await this.#markDirect(inviter, roomId).catch(logged("roomActions"));
    }

    async leave(roomId: string): Promise<void> {
        await this.#withFailure(() => this.client.leave(roomId));
    }

    async declineInvitation(roomId: string): Promise<void> {
        await this.leave(roomId);
    }

    /** Searches the user directory. */
    async searchUsers(words: string): Promise<DirectoryUser[]> {
        const term = words.trim();
        if (term === "") return [];
        const body = { search_term: term, limit: 20, "io.alphorn.by_username": true };
        const { results } = await request<DirectoryResponse>(this.client, "POST", "/user_directory/search", body).catch(
            () => ({ results: [] }),
        );
        const found = results.map((one) => ({
            id: one.user_id,
            name: one.display_name ?? one.user_id,
            avatar: one.avatar_url ?? null,
        }));
        const exact = this.toUserId(term);
        if (exact && !found.some((one) => one.id === exact) && /^@[^:\s]+:\S+$/.test(term)) {
            found.unshift({ id: exact, name: exact, avatar: null });
        }
        return found.filter((one) => one.id !== this.client.getUserId());
    }

    /** Accepts `anna` and `@anna:example.org`. Returns null for anything else. */
    toUserId(text: string): string | null {
        const term = text.trim();
        if (/^@[^:\s]+:\S+$/.test(term)) return term;
        if (/^@?[a-z0-9._=\-/+]+$/.test(term)) return `@${term.replace(/^@/, "")}:${this.client.getDomain()}`;
        return null;
    }

    /** Fails if the user's server cannot be asked. */
    async userExists(userId: string): Promise<boolean> {
        return this.client.getProfileInfo(userId).then(
            () => true,
            (error: unknown) => (isRemoteFailure(error) ? Promise.reject(toFailure(error)) : false),
        );
    }

    /** The members of a room, sorted by name. */
    async members(roomId: string): Promise<Person[]> {
        const room = this.client.getRoom(roomId);
        if (!room) return [];
        await room.loadMembersIfNeeded().catch(logged("roomActions", false));
        const people = room.getJoinedMembers().map((member) => personOf(room, member.userId));
        return people.sort((a, b) => a.name.localeCompare(b.name));
    }

    /** Sends one request at a time. Otherwise a busy server can take the end before the start, and keep the start. */
    setTyping(roomId: string, is: boolean): void {
        const isSending = this.#typing.has(roomId);
        this.#typing.set(roomId, is);
        if (!isSending) void this.#sendTyping(roomId, is);
    }

    async #sendTyping(roomId: string, is: boolean): Promise<void> {
        await this.client.sendTyping(roomId, is, is ? TYPING_MS : 0).catch(logged("roomActions"));

        if (this.#typing.get(roomId) === is) this.#typing.delete(roomId);
        else await this.#sendTyping(roomId, !is);
    }

    /** This only controls whether the entry is shown: the server checks every request. */
    async checkAdministrator(): Promise<void> {
        type Answer = { capabilities?: Record<string, unknown> };
        const answer = await request<Answer>(this.client, "GET", "/capabilities").catch(logged("roomActions", null));
        // Only administrators have this capability. A failed connection says nothing.
        if (answer?.capabilities) this.isAdministrator.set("m.account_moderation" in answer.capabilities);
    }

    #directRooms(): Record<string, string[]> {
        return (this.client.getAccountData("m.direct" as never)?.getContent() ?? {}) as Record<string, string[]>;
    }

    async #markDirect(userId: string, roomId: string): Promise<void> {
        const all = this.#directRooms();
        const rooms = [...new Set([...(all[userId] ?? []), roomId])];
        await this.client.setAccountData("m.direct" as never, { ...all, [userId]: rooms } as never);
    }

    async #withFailure<T>(ask: () => Promise<T>): Promise<T> {
        try {
            return await ask();
        } catch (error) {
            throw error instanceof Failure ? error : toFailure(error);
        }
    }
}
