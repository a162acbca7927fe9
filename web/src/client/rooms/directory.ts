/** The public room directory: search, join, knock, preview. */
import { Room, RoomEvent, type IEvent, type MatrixClient } from "matrix-js-sdk";
import { cleanName, localpart } from "../../model/names.ts";
import { Store } from "../../model/store.ts";
import { request, withFailure, apiPath } from "../request.ts";
import { joinedLines, plainText } from "../../model/plainText.ts";
import { eventToItem } from "../events/eventToItem.ts";
import { Failure, isRemoteFailure } from "../failures.ts";
import { toRoomPreview, type RoomPreview } from "./spaces.ts";
import { serverOf } from "../../model/sites.ts";

const ROOMS_PER_PAGE = 30;
const PREVIEW_MESSAGES_MAX = 12;

export interface PreviewMessage {
    id: string;
    sender: string;
    at: number;
    text: string;
}

export class Directory {
    constructor(private readonly client: MatrixClient) {}

    async search(
        words: string,
        spaces: boolean,
        since?: string,
    ): Promise<{ rooms: RoomPreview[]; next: string | null }> {
        const filter = { generic_search_term: words || undefined, room_types: spaces ? ["m.space"] : undefined };
        const answer = await withFailure(() =>
            this.client.publicRooms({ limit: ROOMS_PER_PAGE, since, filter } as never),
        );
        return { rooms: answer.chunk.map((one) => toRoomPreview(one as never)), next: answer.next_batch ?? null };
    }

    /** Resolves a room alias. */
    async resolveAlias(alias: string): Promise<{ id: string; via: string[] } | null> {
        try {
            const { room_id: id, servers } = await request<{ room_id: string; servers: string[] }>(
                this.client,
                "GET",
                apiPath`/directory/room/${alias}`,
            );
            return { id, via: servers.slice(0, 3) };
        } catch (error) {
            if (error instanceof Failure && error.kind === "not-found") return null;
            throw error;
        }
    }

    /** Returns null if this user may not see the room. `via`: the servers that a link names. */
    async summary(idOrAlias: string, via: readonly string[] = []): Promise<RoomPreview | null> {
        try {
            const isRemoteAlias = idOrAlias.startsWith("#") && serverOf(idOrAlias) !== this.client.getDomain();
            // The room is joined by its id, which does not name a server.
            const resolved = isRemoteAlias ? await this.resolveAlias(idOrAlias) : null;
            const servers = resolved?.via ?? [...via];
            const path = apiPath`/room_summary/${idOrAlias}`;
            const query = servers.length > 0 ? { via: servers } : undefined;
            return toRoomPreview(
                await request(this.client, "GET", path, undefined, query, "/_matrix/client/v1"),
                servers,
            );
        } catch (error) {
            if (error instanceof Failure && error.kind !== "offline" && !isRemoteFailure(error)) return null;
            throw error;
        }
    }

    async join(idOrAlias: string, via: readonly string[] = []): Promise<string> {
        const room = await withFailure(() => this.client.joinRoom(idOrAlias, { viaServers: [...via] }));
        return room.roomId;
    }

    async knock(idOrAlias: string, reason: string, via: readonly string[] = []): Promise<void> {
        await withFailure(() =>
            this.client.knockRoom(idOrAlias, { reason: reason || undefined, viaServers: [...via] }),
        );
    }

    async cancelKnock(roomId: string): Promise<void> {
        await withFailure(() => this.client.leave(roomId));
    }

    /** The newest messages of a room whose history is public. */
    async previewMessages(roomId: string): Promise<PreviewMessage[]> {
        const { chunk } = await request<{ chunk: IEvent[] }>(
            this.client,
            "GET",
            apiPath`/rooms/${roomId}/messages`,
            undefined,
            { dir: "b", limit: 40 },
        );
        const room = new Room(roomId, this.client, this.client.getSafeUserId());
        const toEvent = this.client.getEventMapper({ decrypt: false, preventReEmit: true });
        return chunk
            .flatMap((raw) => {
                const item = eventToItem(this.client, room, toEvent(raw));
                const content = item?.kind === "message" ? item.content : null;
                const name = content && "file" in content ? content.file.name : "";
                const text = content && "body" in content ? plainText(content.body, raw.content.formatted_body) : name;
                return text
                    ? [
                          {
                              id: raw.event_id,
                              sender: localpart(raw.sender),
                              at: raw.origin_server_ts,
                              text: joinedLines(text, 300),
                          },
                      ]
                    : [];
            })
            .slice(0, PREVIEW_MESSAGES_MAX)
            .reverse();
    }
}

export interface OwnKnock {
    id: string;
    name: string;
    avatar: string | null;
}

/** Rooms that this user has asked to join. */
export class OwnKnocks extends Store<readonly OwnKnock[]> {
    readonly #changed = (): void => this.set(ownKnocksOf(this.client));

    constructor(private readonly client: MatrixClient) {
        super(ownKnocksOf(client));
    }

    protected override onFirstSubscribe(): void {
        this.client.on(RoomEvent.MyMembership, this.#changed);
        this.#changed();
    }

    protected override onLastUnsubscribe(): void {
        this.client.off(RoomEvent.MyMembership, this.#changed);
    }
}

function ownKnocksOf(client: MatrixClient): OwnKnock[] {
    return client
        .getRooms()
        .filter((room) => room.getMyMembership() === "knock")
        .map((room) => ({
            id: room.roomId,
            name: cleanName(room.name, localpart(room.roomId)),
            avatar: room.getMxcAvatarUrl(),
        }));
}
