/** The sticker packs of rooms and spaces. */
import type { MatrixClient } from "matrix-js-sdk";
import {
    ENABLED_PACKS_TYPE,
    type ImagePack,
    OLD_PACK_TYPE,
    PACK_TYPE,
    type PackImage,
    packContent,
    parseImagePack,
} from "../../model/imagePacks.ts";
import { cleanName, localpart } from "../../model/names.ts";
import type { AlphornClient } from "../client.ts";
import { Failure } from "../failures.ts";
import { withFailure } from "../request.ts";

const STICKER_BYTES_MAX = 5_000_000;

/** The packs in the state of a room or space. */
export function packsIn(client: MatrixClient, roomId: string): ImagePack[] {
    const room = client.getRoom(roomId);
    if (!room) return [];
    const roomName = cleanName(room.name, localpart(roomId));
    return [PACK_TYPE, OLD_PACK_TYPE].flatMap((type) =>
        room.currentState.getStateEvents(type).flatMap((event) => {
            const pack = { type, key: event.getStateKey() ?? "", content: event.getContent() };
            return parseImagePack(roomId, pack, roomName) ?? [];
        }),
    );
}

/**
 * The packs that the user can choose from in a room: those enabled everywhere, those of the room, and those of the
 * spaces that contain it. Direct chats are in no space, so the packs of all spaces are offered there.
 */
export function packsFor(client: AlphornClient, roomId: string): ImagePack[] {
    const enabled = client.sdk.getAccountData(ENABLED_PACKS_TYPE as never)?.getContent() as
        | { rooms?: unknown }
        | undefined;
    const rooms = Object.entries((enabled?.rooms ?? {}) as Record<string, unknown>);
    const everywhere = rooms.flatMap(([id, keys]) =>
        packsIn(client.sdk, id).filter(({ key }) => Object.hasOwn((keys ?? {}) as object, key)),
    );
    const isDirect = client.rooms.find(roomId)?.kind === "person";
    const spaces = client.spaces.getSnapshot().filter((space) => isDirect || space.descendants.has(roomId));
    const all = [
        ...everywhere,
        ...[roomId, ...spaces.map((space) => space.id)].flatMap((id) => packsIn(client.sdk, id)),
    ];
    return [...new Map(all.map((pack) => [`${pack.roomId} ${pack.key}`, pack])).values()];
}

/** Uploads the picture of a sticker. Stickers are not encrypted, because a pack can be used in many rooms. */
export async function uploadSticker(
    client: MatrixClient,
    blob: Blob,
    { mimetype, w, h }: Record<string, unknown>,
): Promise<Pick<PackImage, "url" | "info">> {
    if (blob.size > STICKER_BYTES_MAX) throw new Failure("too-large");
    const { content_uri: url } = await withFailure(() => client.uploadContent(blob, { type: blob.type }));
    return { url, info: { mimetype, size: blob.size, w, h } };
}

/** Without images, the pack is deleted. */
export async function savePack(
    client: MatrixClient,
    roomId: string,
    { key, name, images }: { key: string; name: string; images: readonly PackImage[] },
): Promise<void> {
    const content = images.length > 0 ? packContent(name, images) : {};
    await withFailure(() => client.sendStateEvent(roomId, PACK_TYPE as never, content as never, key));
}
