/** The order in the call of a room, and what hosts can do about it. The server enforces all of it. */
import { RoomStateEvent, type MatrixClient, type Room } from "matrix-js-sdk";
import {
    CALL_RULES,
    OPEN_RULES,
    parseCallRules,
    reopened,
    roleOf,
    withHeard,
    type CallRole,
    type CallRules,
} from "../../model/callRules.ts";
import { MEETING_EVENT } from "../../model/meetings.ts";
import { Store } from "../../model/store.ts";
import { PHONE_CALL, TELEPHONES } from "../../model/telephones.ts";
import type { Person } from "../../model/timeline.ts";
import { MeetingsApi } from "./meetingsApi.ts";
import { apiPath, request } from "../request.ts";
import { personOf } from "../events/eventToItem.ts";

const HOST_LEVEL = 50;

export interface OrderState {
    rules: CallRules;
    role: CallRole;
    /** Only meetings have hosts. In other rooms, a mute would outlast the call, and nobody might be there to end it. */
    isHost: boolean;
    /** Null in other rooms than those of meetings. */
    meetingId: string | null;
    locked: boolean;
    allowsTelephones: boolean;
    /** Who asks to join, in the order of their arrival. Only hosts of meetings see them. */
    waiting: readonly Person[];
}

const known = new WeakMap<Room, CallOrder>();

export const allowsTelephones = (room: Room): boolean =>
    room.currentState.getStateEvents(TELEPHONES, "")?.getContent().allowed === true;

export function orderOf(sdk: MatrixClient, room: Room): CallOrder {
    const order = known.get(room) ?? new CallOrder(sdk, room);
    known.set(room, order);
    return order;
}

export class CallOrder extends Store<OrderState> {
    #changes: Promise<unknown> = Promise.resolve();

    constructor(
        private readonly sdk: MatrixClient,
        private readonly room: Room,
    ) {
        super({
            rules: OPEN_RULES,
            role: "speaker",
            isHost: false,
            meetingId: null,
            locked: false,
            allowsTelephones: false,
            waiting: [],
        });
        room.on(RoomStateEvent.Update, () => this.#read());
        this.#read();
    }

    get ownUserId(): string {
        return this.room.myUserId;
    }

    /** The meeting only exists for a call to one phone. */
    get isPhoneCall(): boolean {
        const creation = this.room.currentState.getStateEvents("m.room.create", "");
        return creation?.getContent()[PHONE_CALL] === true;
    }

    isHost(userId: string): boolean {
        return this.room.currentState.maySendStateEvent(CALL_RULES, userId);
    }

    /** Whether this user can remove another one, or change their rights. */
    outranks(userId: string): boolean {
        const level = (id: string): number => this.room.getMember(id)?.powerLevel ?? 0;
        return level(this.room.myUserId) > level(userId);
    }

    roleOf(userId: string): CallRole {
        return roleOf(this.getSnapshot().rules, userId, this.isHost(userId));
    }

    /** Exceptions end with a change of the mode, so that "mute all" mutes all. */
    setMode = (mode: CallRules["mode"]) => this.#change(() => ({ ...OPEN_RULES, mode }));
    setHeard = (userId: string, heard: boolean) => this.#change((rules) => withHeard(rules, userId, heard));
    setLocked = (locked: boolean) => this.#put("m.room.join_rules", { join_rule: locked ? "invite" : "knock" });
    /** Switching it off removes them. */
    setTelephones = (allowed: boolean) => this.#put(TELEPHONES, { allowed });
    /** They cannot come back with this account. */
    remove = (userId: string) => request(this.sdk, "POST", this.#path("ban"), { user_id: userId });
    deny = (userId: string) => request(this.sdk, "POST", this.#path("kick"), { user_id: userId });

    async admit(users: string[]): Promise<void> {
        await this.reopen();
        await new MeetingsApi(this.sdk).admit(this.getSnapshot().meetingId ?? "", users);
    }

    async setHost(userId: string, isHost: boolean): Promise<void> {
        const levels = await this.#get("m.room.power_levels");
        const { [userId]: _before, ...users } = (levels.users ?? {}) as Record<string, number>;
        await this.#put("m.room.power_levels", {
            ...levels,
            users: isHost ? { ...users, [userId]: HOST_LEVEL } : users,
        });
    }

    /** Ends the call for everybody. The next meeting of a series starts unlocked. */
    async end(): Promise<void> {
        if (this.getSnapshot().locked) await this.setLocked(false);
        await this.#change((rules) => ({ ...rules, ended: true }));
    }

    /** Lets a host start again after the end. */
    async reopen(): Promise<void> {
        const { rules, isHost } = this.getSnapshot();
        if (rules.ended && isHost) await this.#change((now) => (now.ended ? reopened(now) : now));
    }

    #path(action: string): string {
        return apiPath`/rooms/${this.room.roomId}/${action}`;
    }

    #get(type: string): Promise<Record<string, unknown>> {
        return request(this.sdk, "GET", `${this.#path("state")}/${type}/`);
    }

    #put(type: string, content: object): Promise<unknown> {
        return request(this.sdk, "PUT", `${this.#path("state")}/${type}/`, content);
    }

    /** Changes start from the server's rules, one after the other: a quick second press must not undo the first. */
    #change(change: (rules: CallRules) => CallRules): Promise<unknown> {
        const apply = async (): Promise<unknown> => {
            const content = await this.#get(CALL_RULES).catch((failure) => {
                if (failure.kind === "not-found") return {};
                throw failure;
            });
            return this.#put(CALL_RULES, change(parseCallRules(content)));
        };
        this.#changes = this.#changes.then(apply, apply);
        return this.#changes;
    }

    #read(): void {
        const { room } = this;
        const content = (type: string): Record<string, unknown> =>
            room.currentState.getStateEvents(type, "")?.getContent() ?? {};
        const [rules, isHost] = [parseCallRules(content(CALL_RULES)), this.isHost(room.myUserId)];
        const { id } = content(MEETING_EVENT);
        const meetingId = typeof id === "string" ? id : null;
        const knocks = isHost && meetingId ? room.getMembersWithMembership("knock") : [];
        knocks.sort((one, other) => (one.events.member?.getTs() ?? 0) - (other.events.member?.getTs() ?? 0));
        this.set({
            rules,
            role: roleOf(rules, room.myUserId, isHost),
            isHost: isHost && meetingId !== null,
            meetingId,
            locked: meetingId !== null && content("m.room.join_rules").join_rule !== "knock",
            allowsTelephones: allowsTelephones(room),
            waiting: knocks.map(({ userId }) => personOf(room, userId)),
        });
    }
}
