/** In a large room, a reader's client must do nothing for each member, because all other readers would do the same. */
import type { IFilterDefinition, Room } from "matrix-js-sdk";
import { isLarge } from "../../model/roomSummary.ts";
import { syncPrototype } from "./internals.ts";

/** For each room in a sync response. With more, the timeline has a gap, which takes further requests to fill. */
const LIVE_EVENTS_MAX = 200;

/** Who shares only larger rooms with the user has a presence in the list of colleagues, but not in sync responses. */
const PRESENCE_MEMBERS_MAX = 500;

export const isLargeRoom = (room: Room | null): boolean => isLarge(room?.getJoinedMemberCount() ?? 0);

export const hasLivePresence = (room: Room): boolean => room.getJoinedMemberCount() <= PRESENCE_MEMBERS_MAX;

const { getSyncParams } = syncPrototype;

/**
 * Leaves out the presence of a crowd, and accepts its reactions, which the server gathers. A client that is catching up
 * keeps the server's low limit of events, and is told of the edits and deletions in the gap.
 */
export function filterSyncsForCrowds(): void {
    syncPrototype.getSyncParams = function (options, since) {
        const params = getSyncParams.call(this, options, since);
        if (!params.filter?.startsWith("{")) return params;

        const filter = JSON.parse(params.filter) as IFilterDefinition;
        const timeline = { ...filter.room?.timeline, "io.alphorn.changes": true };
        filter.room = { ...filter.room, timeline: params.timeout ? { ...timeline, limit: LIVE_EVENTS_MAX } : timeline };

        const limited = { ...filter, "io.alphorn.presence_members_max": PRESENCE_MEMBERS_MAX };
        return { ...params, filter: JSON.stringify(limited) };
    };
}
