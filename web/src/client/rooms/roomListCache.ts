/**
 * The room list of the last session, stored encrypted on this device. The page shows it immediately, while the SDK
 * reads the rooms. It contains their names, so it is never stored unencrypted.
 */
import type { RoomSummary } from "../../model/roomSummary.ts";
import type { Readable } from "../../model/store.ts";
import type { SpaceInfo } from "./spaces.ts";
import type { Vault } from "../session/vault.ts";
import { logged } from "../../model/failureLog.ts";

const ENTRY = "last-visit";
/**
 * The URL of this file is different in each build: a list that another version wrote may have another format, and is
 * ignored.
 */
const VERSION = import.meta.url;
/** The minimum time between two writes. */
const WRITE_INTERVAL_MS = 5_000;

type StoredSpace = Omit<SpaceInfo, "descendants"> & { descendants: readonly string[] };

interface StoredRoomList {
    form: string;
    /** The user to whom the list belongs. */
    user: string;
    rooms: readonly RoomSummary[];
    spaces: readonly StoredSpace[];
}

export interface CachedRoomList {
    rooms: readonly RoomSummary[];
    spaces: readonly SpaceInfo[];
}

/** Returns an empty list if nothing is stored. */
export async function readRoomListCache(vault: Vault, user: string): Promise<CachedRoomList> {
    const stored = await vault.get<StoredRoomList>(ENTRY).catch(logged("roomListCache", null));
    if (stored?.form !== VERSION || stored.user !== user) {
        if (stored) await deleteRoomListCache(vault).catch(logged("roomListCache"));
        return { rooms: [], spaces: [] };
    }
    return {
        rooms: stored.rooms,
        spaces: stored.spaces.map((space) => ({ ...space, descendants: new Set(space.descendants) })),
    };
}

export async function deleteRoomListCache(vault: Vault): Promise<void> {
    await vault.remove(ENTRY);
}

/** Removes what changes quickly, and the previews, which would be copies of messages. */
export function cacheableRooms(rooms: readonly RoomSummary[]): RoomSummary[] {
    return rooms.map((room) => ({
        ...room,
        typing: [],
        critical: null,
        preview: null,
    }));
}

/** Writes the list when it has changed, and immediately when the page is hidden. */
export class RoomListCache {
    #timer: ReturnType<typeof setTimeout> | undefined;
    #changed = false;
    readonly #unsubscribe: () => void;
    readonly #onVisibilityChange = (): void => void (document.visibilityState === "hidden" && this.flush());

    constructor(
        private readonly vault: Vault,
        private readonly user: string,
        private readonly rooms: Readable<readonly RoomSummary[]>,
        private readonly spaces: Readable<readonly SpaceInfo[]>,
        /** Returns false while rooms are missing in the list. */
        private readonly isComplete: () => boolean,
    ) {
        this.#unsubscribe = rooms.subscribe(() => this.#scheduleWrite());
        globalThis.document?.addEventListener("visibilitychange", this.#onVisibilityChange);
    }

    /** Writes pending changes. */
    async flush(): Promise<void> {
        clearTimeout(this.#timer);
        this.#timer = undefined;
        if (!this.#changed || !this.isComplete()) return;
        this.#changed = false;
        const spaces = this.spaces.getSnapshot().map((space) => ({ ...space, descendants: [...space.descendants] }));
        const stored: StoredRoomList = {
            form: VERSION,
            user: this.user,
            rooms: cacheableRooms(this.rooms.getSnapshot()),
            spaces,
        };
        // On a full device there is no cached list.
        await this.vault.put(ENTRY, stored).catch(logged("roomListCache"));
    }

    stop(): void {
        this.#unsubscribe();
        this.#changed = false;
        clearTimeout(this.#timer);
        globalThis.document?.removeEventListener("visibilitychange", this.#onVisibilityChange);
    }

    #scheduleWrite(): void {
        this.#changed = true;
        this.#timer ??= setTimeout(() => void this.flush(), WRITE_INTERVAL_MS);
    }
}
