/** Whether failover drills concern this server. */
import { featuresInUse } from "../../client/admin/features.ts";
import type { AlphornClient } from "../../client/client.ts";
import { fetchDrillStatus } from "../../client/drills/drills.ts";
import { useConnectionStatus } from "../state/connection.ts";
import { useServerData, wholeClient } from "./useServerData.ts";

const REFRESH_MS = 15_000;

interface Drills {
    apply: boolean;
    /** A drill is announced or running, so somebody may have to stop it. */
    isUnderWay: boolean;
}

const NONE: Drills = { apply: false, isUnderWay: false };

async function fetchDrills(client: AlphornClient): Promise<Drills> {
    const { plan, current, results } = await fetchDrillStatus(client);
    if (plan.slot || current || results.length > 0) return { apply: true, isUnderWay: current !== null };

    // Behind a load balancer, a cluster looks like a single server to all but administrators.
    const isAdministrator = client.actions.isAdministrator.getSnapshot() === true;
    return { ...NONE, apply: isAdministrator && (await featuresInUse(client, ["cluster"])).length > 0 };
}

/** `mayAsk`: the user has a role that shows drills. If the server does not answer, they are not hidden. */
export function useDrills(mayAsk: boolean): Drills {
    const isCluster = useConnectionStatus().nodes.length > 1;
    const load = async (client: AlphornClient) => (mayAsk ? fetchDrills(client) : NONE);
    const { value, failure } = useServerData(wholeClient, ["whether drills apply", mayAsk], load, REFRESH_MS);
    const isUnknown = !value && failure !== null && failure !== "forbidden";

    return {
        apply: mayAsk && (isCluster || isUnknown || !!value?.apply),
        isUnderWay: value?.isUnderWay ?? (isUnknown && isCluster),
    };
}
