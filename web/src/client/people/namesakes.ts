/** The names of members as they are shown. Namesakes get their department, or else their user id. */
import { RoomStateEvent, type MatrixClient, type Room } from "matrix-js-sdk";
import { normalize } from "matrix-js-sdk/lib/utils.js";
import type { Colleague } from "../../model/colleagues.ts";
import { cleanName, isGuest, localpart } from "../../model/names.ts";
import { distinguishingDepartment, type Namesake } from "../../model/namesakes.ts";
import { serverOf } from "../../model/sites.ts";
import { colleaguesOf, type Colleagues } from "./colleagues.ts";

/** Leaves room for the department or id within the length of a name. */
const NAME_LENGTH_MAX = 50;
const DEPARTMENT_LENGTH_MAX = 40;
/** Namesakes who are met within this time share one request for the list of colleagues. */
const FRESH_MS = 5_000;

class Departments {
    readonly #colleagues: Colleagues;
    /** The rooms that show namesakes. */
    readonly #rooms = new Set<string>();
    readonly #missed = new Set<string>();
    #people: readonly Colleague[] | null = null;
    #byName: Map<string, Colleague[]> | null = null;

    constructor(private readonly sdk: MatrixClient) {
        this.#colleagues = colleaguesOf({ sdk });
        this.#colleagues.subscribe(() => this.#onChange());
    }

    find(room: Room, userId: string, name: string): string | null {
        this.#rooms.add(room.roomId);
        if (!this.#colleagues.find(userId) && !this.#missed.has(userId)) {
            this.#missed.add(userId);
            this.#colleagues.refresh(FRESH_MS);
        }

        // A department must not suggest a colleague who is not in the room, either.
        const everywhere = this.#named(name).map(({ id }) => id);
        const ids = new Set([...room.currentState.getUserIdsWithDisplayName(name), ...everywhere]);
        ids.delete(userId);

        const others = [...ids].filter((id) => isLocal(room, id)).map((id) => this.#namesake(id, name));
        return distinguishingDepartment(this.#namesake(userId, name), others, normalize);
    }

    #namesake(id: string, name: string): Namesake {
        const colleague = this.#colleagues.find(id);
        const hasThisName = colleague !== undefined && normalize(colleague.name) === normalize(name);

        return { id, name, department: hasThisName ? cleanName(colleague.department, "", DEPARTMENT_LENGTH_MAX) : "" };
    }

    #named(name: string): readonly Colleague[] {
        if (!this.#byName) {
            this.#byName = new Map();
            for (const one of this.#colleagues.getSnapshot().people) {
                const key = normalize(one.name);
                this.#byName.set(key, [...(this.#byName.get(key) ?? []), one]);
            }
        }

        return this.#byName.get(normalize(name)) ?? [];
    }

    /** Whatever shows names follows the changes of members. The user's own event is repeated, because it has no other effect. */
    #onChange(): void {
        const { people } = this.#colleagues.getSnapshot();
        if (people === this.#people) return;
        this.#people = people;
        this.#byName = null;

        for (const roomId of this.#rooms) {
            const room = this.sdk.getRoom(roomId);
            const own = room?.getMember(room.myUserId)?.events.member;
            if (room?.getMyMembership() !== "join" || !own) continue;

            this.sdk.emit(RoomStateEvent.Events, own, room.currentState, own);
            room.emit(RoomStateEvent.Update, room.currentState);
        }
    }
}

const instances = new WeakMap<MatrixClient, Departments>();

function departmentsOf(sdk: MatrixClient): Departments {
    if (!instances.has(sdk)) instances.set(sdk, new Departments(sdk));
    return instances.get(sdk)!;
}

const isLocal = (room: Room, userId: string): boolean => serverOf(userId) === serverOf(room.myUserId);

/** Returns true for the chosen name "Maria Silva (Cardiology)" if another member is called Maria Silva. */
function imitatesDepartment(room: Room, name: string): boolean {
    return [...name.matchAll(/\p{Ps}/gu)].some(
        ({ index }) => room.currentState.getUserIdsWithDisplayName(name.slice(0, index)).length > 0,
    );
}

export function shownName(room: Room, userId: string): string {
    const member = room.getMember(userId);
    const name = member?.rawDisplayName ?? "";
    const isImitation = imitatesDepartment(room, name) && !isGuest(userId, room.myUserId);
    if (!member?.disambiguate && !isImitation) return cleanName(member?.name, localpart(userId));

    // The SDK also marks names that contain an id or change the direction of the text.
    const hasNamesake = room.currentState.getUserIdsWithDisplayName(name).length > 1;
    const isColleague = isLocal(room, userId) && !isGuest(room.myUserId, room.myUserId);
    const mayShowDepartment = hasNamesake && isColleague && !isImitation && !name.includes("@");
    const department = mayShowDepartment ? departmentsOf(room.client).find(room, userId, name) : null;

    return `${cleanName(name, localpart(userId), NAME_LENGTH_MAX)} (${department ?? cleanName(userId, "?")})`;
}
