/** Details and members of a room, kept up to date while a view shows them. */
import {
    ClientEvent,
    EventType,
    RoomEvent,
    RoomStateEvent,
    UserEvent,
    type MatrixClient,
    type MatrixEvent,
    type Room,
} from "matrix-js-sdk";
import { PASSING_KEYS } from "../../model/keyRepair.ts";
import {
    compareMembers,
    type HistoryVisibility,
    type JoinRule,
    type Member,
    type Presence,
    type RoomDetails,
} from "../../model/roomDetails.ts";
import { cleanName, localpart } from "../../model/names.ts";
import { levelOf, parsePowerLevels, roleOf, type PowerLevels } from "../../model/powerLevels.ts";
import { debounceOnce, Store } from "../../model/store.ts";
import { ownLifetime } from "../events/messageLifetime.ts";
import { RESIDENCY, residencyLabels } from "../../model/sites.ts";
import { logged } from "../../model/failureLog.ts";
import { shownName } from "../people/namesakes.ts";
import { hasLivePresence } from "../sdk/largeRooms.ts";

const TOPIC_MAX = 4000;
const text = (value: unknown): string => (typeof value === "string" ? value : "");
const texts = (value: unknown): string[] =>
    Array.isArray(value) ? value.filter((one): one is string => typeof one === "string") : [];

/** In these room versions the creators have unlimited power. */
const CREATOR_POWER_VERSIONS = /^(12|org\.matrix\.hydra.*)$/;

export function roomPowerLevels(room: Room): { powers: PowerLevels; content: Readonly<Record<string, unknown>> } {
    const create = room.currentState.getStateEvents(EventType.RoomCreate, "");
    const event = room.currentState.getStateEvents(EventType.RoomPowerLevels, "");
    const creator = create?.getSender() ?? null;
    const above = CREATOR_POWER_VERSIONS.test(text(create?.getContent().room_version));
    const creators = above && creator ? [creator, ...texts(create?.getContent().additional_creators)] : [];
    return {
        powers: parsePowerLevels(event?.getContent() ?? null, creator, creators),
        content: event?.getContent() ?? {},
    };
}

function presenceOf(client: MatrixClient, userId: string): Presence {
    const presence = client.getUser(userId)?.presence;
    return presence === "online" ? "here" : presence === "unavailable" ? "away" : null;
}

export function membersOf(client: MatrixClient, room: Room, memberships: readonly Member["membership"][]): Member[] {
    const { powers } = roomPowerLevels(room);
    return room
        .getMembers()
        .filter((one) => (memberships as readonly string[]).includes(one.membership ?? ""))
        .map((one) => ({
            id: one.userId,
            name: shownName(room, one.userId),
            avatar: one.getMxcAvatarUrl() ?? null,
            membership: one.membership as Member["membership"],
            role: roleOf(powers, one.userId),
            level: levelOf(powers, one.userId),
            presence: hasLivePresence(room) ? presenceOf(client, one.userId) : null,
            reason: text(one.events.member?.getContent().reason).slice(0, 500) || null,
        }))
        .sort(compareMembers);
}

export function detailsOf(client: MatrixClient, room: Room): RoomDetails {
    const content = (type: string): Record<string, unknown> =>
        room.currentState.getStateEvents(type, "")?.getContent() ?? {};
    const { powers, content: powersContent } = roomPowerLevels(room);
    const rule = text(content("m.room.join_rules").join_rule) || "invite";
    const known: JoinRule[] = ["invite", "knock", "public", "restricted", "knock_restricted"];
    const allow = content("m.room.join_rules").allow;
    const canonical = content("m.room.canonical_alias");
    const history = text(content("m.room.history_visibility").history_visibility) || "shared";
    return {
        id: room.roomId,
        name: cleanName(room.name, localpart(room.roomId)),
        ownName: text(content("m.room.name").name).slice(0, 500),
        topic: text(content("m.room.topic").topic).slice(0, TOPIC_MAX),
        avatar: room.getMxcAvatarUrl(),
        isSpace: room.isSpaceRoom(),
        encrypted: room.hasEncryptionStateEvent(),
        powerLevels: powers,
        powerLevelsContent: powersContent,
        joinRule: known.includes(rule as JoinRule) ? (rule as JoinRule) : "other",
        allowedSpaces: (Array.isArray(allow) ? allow : [])
            .map((one: { room_id?: unknown } | null) => text(one?.room_id))
            .filter(Boolean),
        historyVisibility: (["joined", "invited", "shared", "world_readable"].includes(history)
            ? history
            : "shared") as HistoryVisibility,
        residency: residencyLabels(content(RESIDENCY)),
        lifetime: ownLifetime(room),
        forbidsPassingKeys: content(PASSING_KEYS).forbidden === true,
        allowsGuests: content("m.room.guest_access").guest_access === "can_join",
        alias: text(canonical.alias) || null,
        otherAliases: texts(canonical.alt_aliases).slice(0, 100),
        version: room.getVersion(),
        successor: text(content("m.room.tombstone").replacement_room) || null,
        pinned: texts(content("m.room.pinned_events").pinned).slice(-100),
        knocks: membersOf(client, room, ["knock"]),
        members: room.getJoinedMemberCount(),
    };
}

export class RoomDetailsStore extends Store<RoomDetails | null> {
    #unsubscribe: (() => void) | null = null;
    readonly #scheduleUpdate = debounceOnce(() => this.#update(), 50);

    constructor(
        private readonly client: MatrixClient,
        readonly roomId: string,
    ) {
        const room = client.getRoom(roomId);
        super(room ? detailsOf(client, room) : null);
    }

    protected override onFirstSubscribe(): void {
        const changed = (event: MatrixEvent): void =>
            void (event.getRoomId() === this.roomId && this.#scheduleUpdate());
        const named = (room: Room): void => void (room.roomId === this.roomId && this.#scheduleUpdate());
        this.client.on(RoomStateEvent.Events, changed);
        this.client.on(RoomEvent.Name, named);
        this.#unsubscribe = () => {
            this.client.off(RoomStateEvent.Events, changed);
            this.client.off(RoomEvent.Name, named);
        };
        this.#scheduleUpdate();
    }

    protected override onLastUnsubscribe(): void {
        this.#unsubscribe?.();
    }

    #update(): void {
        const room = this.client.getRoom(this.roomId);
        this.set(room ? detailsOf(this.client, room) : null);
    }
}

/** All members, with roles and presence. Loaded from the server on first use. */
export class MembersStore extends Store<{ loaded: boolean; hasFailed?: boolean; members: readonly Member[] }> {
    #unsubscribe: (() => void) | null = null;
    #loaded = false;
    #hasFailed = false;
    readonly #scheduleUpdate = debounceOnce(() => this.#update(), 200);

    constructor(
        private readonly client: MatrixClient,
        readonly roomId: string,
    ) {
        super({ loaded: false, members: [] });
        this.#update();
    }

    protected override onFirstSubscribe(): void {
        const changed = (event: MatrixEvent): void =>
            void (
                event.getRoomId() === this.roomId &&
                /^m\.room\.(member|power_levels)$/.test(event.getType()) &&
                this.#scheduleUpdate()
            );
        const present = (): void => this.#scheduleUpdate();
        this.client.on(RoomStateEvent.Events, changed);
        this.client.on(UserEvent.Presence, present);
        this.client.on(ClientEvent.Room, present);
        this.#unsubscribe = () => {
            this.client.off(RoomStateEvent.Events, changed);
            this.client.off(UserEvent.Presence, present);
            this.client.off(ClientEvent.Room, present);
        };
        void this.#load();
    }

    protected override onLastUnsubscribe(): void {
        this.#unsubscribe?.();
    }

    async #load(): Promise<void> {
        const result = await this.client.getRoom(this.roomId)?.loadMembersIfNeeded().catch(logged("roomDetails", null));
        this.#hasFailed = result === null;
        this.#loaded = true;
        this.#update();
    }

    #update(): void {
        const room = this.client.getRoom(this.roomId);
        this.set({
            loaded: this.#loaded,
            hasFailed: this.#hasFailed,
            members: room ? membersOf(this.client, room, ["join", "invite", "ban"]) : [],
        });
    }
}
