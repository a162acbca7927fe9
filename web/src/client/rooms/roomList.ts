/** All rooms as the list shows them, sorted. Only rooms that changed are computed again. */
import {
    ClientEvent,
    EventType,
    NotificationCountType,
    RoomEvent,
    RoomMemberEvent,
    RoomStateEvent,
    SyncState,
    type MatrixClient,
    type MatrixEvent,
    type Room,
} from "matrix-js-sdk";
import { cleanName, localpart } from "../../model/names.ts";
import { compareRooms, isSameSummary, type Preview, type RoomSummary } from "../../model/roomSummary.ts";
import { PHONE_CALL } from "../../model/telephones.ts";
import type { Priority } from "../../model/timeline.ts";
import { debounceOnce, Store } from "../../model/store.ts";
import { notificationLevel } from "../notifications/notificationLevel.ts";
import { priorityOf, unconfirmedCritical } from "../events/priority.ts";
import { previewOf } from "../events/preview.ts";
import { lateArrivalOf } from "../events/eventToItem.ts";
import { RESIDENCY, residencyLabels } from "../../model/sites.ts";
import { latestEvents } from "../events/latestEvents.ts";
import type { Histories } from "../history/histories.ts";
import type { MessageSource } from "../history/messageSource.ts";
import type { Unread } from "../history/unread.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";
import { isAlertRoom } from "../events/alertRoom.ts";
import { dutyChatOf } from "../events/dutyChat.ts";
import { shownName } from "../people/namesakes.ts";

const EVENTS_MAX = 40;
const CROWD_DELAY_MS = 2_000;
/** The highest first. */
const PRIORITIES: readonly Priority[] = ["critical", "urgent", "everybody"];

export class RoomList extends Store<readonly RoomSummary[]> {
    readonly #summaries = new Map<string, RoomSummary>();
    readonly #dirty = new Set<string>();
    /** From the last session; used until the rooms have been read from the store. */
    #cached = new Map<string, RoomSummary>();
    #allDirty = true;
    #directUsers = new Map<string, string>();
    readonly #updateFast = debounceOnce(() => this.#update(), 30);
    // During a large initial sync the list is not sorted for every event. Only its first rooms appear at once.
    readonly #updateSlow = debounceOnce(() => this.#update(), 500);
    readonly #scheduleUpdate = (): void =>
        this.client.getSyncState() === null && this.#summaries.size > 0 ? this.#updateSlow() : this.#updateFast();
    readonly #crowded = new Set<string>();
    readonly #updateCrowded = debounceOnce(() => {
        for (const id of this.#crowded) this.#markDirty(id);
        this.#crowded.clear();
    }, CROWD_DELAY_MS);

    constructor(
        private readonly client: MatrixClient,
        private readonly histories: Histories | null,
        private readonly unread: Unread | null,
        private readonly source: MessageSource,
    ) {
        super([]);
    }

    /** The rooms that a client has now, with the server's counts. */
    static summariesOf(client: MatrixClient, source: MessageSource): readonly RoomSummary[] {
        const list = new RoomList(client, null, null, source);
        list.#update();
        return list.getSnapshot();
    }

    start(): void {
        const touch = (room: Room | undefined): void => room && this.#markDirty(room.roomId);
        const client = this.client;
        client.on(ClientEvent.Room, touch);
        client.on(ClientEvent.DeleteRoom, (id) => this.#markDirty(id));
        this.histories?.onChange((id, change) => (change === "crowd" ? this.#onCrowd(id) : this.#markDirty(id)));
        client.on(RoomEvent.Name, touch);
        client.on(RoomEvent.MyMembership, touch);
        client.on(RoomEvent.Tags, (_event, room) => touch(room));
        client.on(RoomEvent.AccountData, (_event, room) => touch(room));
        client.on(RoomStateEvent.Events, (event) => event.getRoomId() && this.#markDirty(event.getRoomId()!));
        client.on(RoomMemberEvent.Typing, (_event, member) => this.#onCrowd(member.roomId));
        client.on(ClientEvent.AccountData, (event) => {
            if (["m.direct", "m.push_rules", "m.ignored_user_list"].includes(event.getType())) this.#markAllDirty();
        });
        client.on(ClientEvent.Sync, () => this.#scheduleUpdate());
        this.#markAllDirty();
    }

    /** Shows these rooms until the store has been read. */
    showCached(rooms: readonly RoomSummary[]): void {
        this.#cached = new Map(rooms.map((room) => [room.id, { ...room, fromCache: true }]));
        this.#publish();
    }

    /** True if the list contains all rooms, and none from the cache. */
    get isComplete(): boolean {
        return this.#cached.size === 0 && this.client.getSyncState() !== null;
    }

    find(roomId: string): RoomSummary | undefined {
        return this.#summaries.get(roomId) ?? this.#cached.get(roomId);
    }

    /** The joined room with this id or alias. */
    byIdOrAlias(address: string): RoomSummary | undefined {
        const room = this.client
            .getRooms()
            .find(
                (one) =>
                    one.roomId === address ||
                    one.getCanonicalAlias() === address ||
                    one.getAltAliases().includes(address),
            );
        return room && this.find(room.roomId);
    }

    /** What others do all the time rarely changes the row of a large room, which is costly to compute. */
    #onCrowd(roomId: string | undefined): void {
        if (!roomId) return;
        if (!isLargeRoom(this.client.getRoom(roomId))) return this.#markDirty(roomId);

        this.#crowded.add(roomId);
        this.#updateCrowded();
    }

    #markDirty(roomId: string): void {
        this.#dirty.add(roomId);
        this.#scheduleUpdate();
    }

    #markAllDirty(): void {
        this.#allDirty = true;
        this.#scheduleUpdate();
    }

    #update(): void {
        // After the SDK has read its store, cached rooms that are missing were left on another device.
        const read = this.#cached.size > 0 && this.#isStoreRead();
        if (!this.#allDirty && !read && this.#dirty.size === 0) return;
        if (this.#allDirty) {
            this.#directUsers = this.#directMap();
            for (const id of this.#summaries.keys()) this.#dirty.add(id);
            for (const room of this.client.getRooms()) this.#dirty.add(room.roomId);
        }
        this.#allDirty = false;
        for (const id of this.#dirty) {
            const room = this.client.getRoom(id);
            const summary = room ? this.#summary(room) : null;
            if (!summary) this.#summaries.delete(id);
            // Most events do not change the summary: then the object stays the same, and its row is not rendered again.
            else if (!isSameSummary(this.#summaries.get(id), summary)) this.#summaries.set(id, summary);
        }
        this.#dirty.clear();
        if (read) this.#cached.clear();
        this.#publish();
    }

    /** Without a server and without stored rooms, the cache is all there is. */
    #isStoreRead(): boolean {
        const state = this.client.getSyncState();
        return (
            state === SyncState.Prepared ||
            state === SyncState.Syncing ||
            (state !== null && this.client.getRooms().length > 0)
        );
    }

    #publish(): void {
        const early = [...this.#cached.values()].filter((room) => !this.#summaries.has(room.id));
        this.set([...this.#summaries.values(), ...early].sort(compareRooms));
    }

    #directMap(): Map<string, string> {
        const content = this.client.getAccountData("m.direct" as never)?.getContent() ?? {};
        const map = new Map<string, string>();
        for (const [userId, rooms] of Object.entries(content as Record<string, unknown>)) {
            if (Array.isArray(rooms)) for (const id of rooms) map.set(String(id), userId);
        }
        return map;
    }

    #summary(room: Room): RoomSummary | null {
        const membership = room.getMyMembership();
        if (membership !== "join" && membership !== "invite") return null;
        const me = this.client.getSafeUserId();
        const invite = membership === "invite" ? room.getMember(me)?.events.member : undefined;
        const inviterId = invite?.getSender();
        if (inviterId && this.client.isUserIgnored(inviterId)) return null;
        const person = this.#directUsers.get(room.roomId) ?? room.getDMInviter() ?? null;
        const events = this.#eventsOf(room);
        const last = this.#lastPreview(room, events);
        const other = person ? room.getMember(person) : null;
        const residency = residencyLabels(room.currentState.getStateEvents(RESIDENCY, "")?.getContent());
        const level = notificationLevel(this.client, room.roomId);
        return {
            id: room.roomId,
            // For an invited user who has not joined yet, only the user id is known.
            name: cleanName(
                person && room.name === person
                    ? (this.client.getUser(person)?.displayName ?? localpart(person))
                    : room.name,
                localpart(person ?? room.roomId),
            ),
            kind: person ? "person" : "room",
            person,
            avatar: room.getMxcAvatarUrl() ?? other?.getMxcAvatarUrl() ?? null,
            membership,
            inviter: inviterId
                ? { id: inviterId, name: cleanName(room.getMember(inviterId)?.name, localpart(inviterId)) }
                : null,
            encrypted: room.hasEncryptionStateEvent(),
            knocks: room.canInvite(me) ? room.getMembersWithMembership("knock").length : 0,
            members: room.getJoinedMemberCount(),
            ...this.#unreadOf(room, level === "none"),
            markedUnread: room.getAccountData("m.marked_unread")?.getContent().unread === true,
            muted: level === "none" || level === "mentions",
            favourite: "m.favourite" in room.tags,
            lowPriority: "m.lowpriority" in room.tags,
            critical: unconfirmedCritical(room, events, this.histories?.of(room.roomId)?.held.reactions),
            lastAt: last ? arrivalOf(last.event) : (invite?.getTs() ?? room.getLastActiveTimestamp()),
            preview: last?.preview ?? null,
            typing: room
                .getMembersWithMembership("join")
                .filter((member) => member.typing && member.userId !== me && !this.client.isUserIgnored(member.userId))
                .map((member) => shownName(room, member.userId)),
            isSpace: room.isSpaceRoom(),
            isPhoneCall: isOwnPhoneCall(room) || undefined,
            isAlerts: isAlertRoom(room) || undefined,
            duty: dutyChatOf(room),
            successor: successorOf(room),
            residency: residency.length > 0 ? residency : undefined,
        };
    }

    /** A gap has no effect on the latest message, and a critical one before it still needs its confirmation. */
    #eventsOf(room: Room): readonly { event: MatrixEvent }[] {
        const stretches = this.histories?.of(room.roomId)?.news.all;

        return stretches?.flatMap(({ events }) => events) ?? room.timeline.map((event) => ({ event }));
    }

    /** `isSilent`: not even messages with priority stand out. */
    #unreadOf(
        room: Room,
        isSilent: boolean,
    ): Pick<RoomSummary, "unread" | "mentions" | "corrections" | "priority" | "isLowerBound"> {
        const history = this.histories?.of(room.roomId);
        if (!history || !this.unread) {
            const unread = room.getUnreadNotificationCount(NotificationCountType.Total);

            return {
                unread,
                mentions: room.getUnreadNotificationCount(NotificationCountType.Highlight),
                priority: null,
            };
        }

        const { unread, total, mentions, corrected, open } = this.unread.of(history);
        const marked = isSilent ? [] : unread.filter(({ kind }) => kind === "message");
        const priorities = new Set(marked.map(({ event }) => priorityOf(room, event)));

        return {
            unread: total,
            mentions: Math.max(mentions.length, open.size > 0 ? history.serverCounts.mentions : 0),
            corrections: corrected.length || undefined,
            priority: PRIORITIES.find((priority) => priorities.has(priority)) ?? null,
            isLowerBound: open.size > 0 || undefined,
        };
    }

    #lastPreview(
        room: Room,
        events: readonly { event: MatrixEvent }[],
    ): { event: MatrixEvent; preview: Preview | null } | null {
        for (const { event } of latestEvents(events, EVENTS_MAX)) {
            if (event.isEncrypted() && event.getClearContent() === null && !event.isDecryptionFailure()) {
                void this.client.decryptEventIfNeeded(event);
            }
            if (event.getType() === EventType.Reaction) continue;
            const item = this.source.messageOf(room, event);
            if (!item) continue;

            const isDecrypting = item.content.type === "locked" && item.content.reason === "decrypting";
            return { event, preview: isDecrypting ? null : previewOf(item) };
        }
        return null;
    }
}

/** A message that arrives after a cut moves its room to the top, like any new one. */
function arrivalOf(event: MatrixEvent): number {
    return lateArrivalOf(event) ?? event.getTs();
}

/** Nobody else can hide a room from this user with the mark. */
function isOwnPhoneCall(room: Room): boolean {
    const creation = room.currentState.getStateEvents("m.room.create", "");
    return creation?.getContent()[PHONE_CALL] === true && creation.getSender() === room.myUserId;
}

function successorOf(room: Room): string | null {
    const id: unknown = room.currentState.getStateEvents("m.room.tombstone", "")?.getContent().replacement_room;
    return typeof id === "string" && id !== "" ? id : null;
}
