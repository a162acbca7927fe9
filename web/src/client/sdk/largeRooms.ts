/** In a large room, a reader's client must do nothing for each member, because all other readers would do the same. */
import type { Room } from "matrix-js-sdk";
import { isLarge } from "../../model/roomSummary.ts";
import { syncPrototype } from "./internals.ts";

/** For each room in a sync response. With more, the timeline has a gap, which takes further requests to fill. */
const LIVE_EVENTS_MAX = 200;

export const isLargeRoom = (room: Room | null): boolean => isLarge(room?.getJoinedMemberCount() ?? 0);

const { getSyncParams } = syncPrototype;

/** The server gathers the reactions of a crowd. A client that is catching up keeps the server's low limit. */
export function acceptGatheredEvents(): void {
    syncPrototype.getSyncParams = function (options, since) {
        const params = getSyncParams.call(this, options, since);
        if (!params.timeout || !this.opts.filter) return params;

        const { room, ...others } = this.opts.filter.getDefinition();
        const timeline = { ...room?.timeline, limit: LIVE_EVENTS_MAX };

        return { ...params, filter: JSON.stringify({ ...others, room: { ...room, timeline } }) };
    };
}
