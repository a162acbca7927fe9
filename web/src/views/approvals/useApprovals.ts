/** Hooks for approvals. They use those of alerts, so that an action loads everything on the page again. */
import { useState } from "react";
import { Approvals, type RequestView } from "../../client/approvals/approvals.ts";
import type { AlphornClient } from "../../client/client.ts";
import { toFailure } from "../../client/failures.ts";
import { useStore } from "../../design/useStore.ts";
import { alertsApiOf } from "../data/useAlerts.ts";
import { useClient } from "../ClientContext.ts";
import { useServerData, type ServerData } from "../data/useServerData.ts";

export const REFRESH_MS = 5_000;
const OWN_KEY_REFRESH_MS = 1_000;

const instances = new WeakMap<AlphornClient, Approvals>();

export function useApprovals(): Approvals {
    const client = useClient();
    const approvals = instances.get(client) ?? new Approvals(client.sdk);
    instances.set(client, approvals);
    return approvals;
}

/** Follows a request until it cannot change any more. `expected`: it may not have reached the server yet. */
export function useRequest(id: string, expected: boolean): ServerData<RequestView | "unknown"> {
    const approvals = useApprovals();
    const [follows, setFollows] = useState(true);
    const load = () =>
        approvals
            .view(id)
            .catch((error) => (toFailure(error).kind === "not-found" ? ("unknown" as const) : Promise.reject(error)));
    const resource = useServerData(alertsApiOf, ["approval", id], load, follows ? REFRESH_MS : undefined);
    const view = resource.value;
    const canChange =
        view === "unknown" ? expected : !view || view.details.state === "open" || view.content === "unreadable";
    if (canChange !== follows) setFollows(canChange);
    return resource;
}

/**
 * The identity key that this device holds: false if it is not verified, null while that is unknown. After a first sign-in,
 * the device has its key before the server does, which refuses signatures until then.
 */
export function useOwnKey(): string | false | null {
    const { state } = useStore(useClient().security);
    const approvals = useApprovals();
    const load = async (): Promise<string | false> => (await approvals.ownKey()) ?? false;
    const { value } = useServerData(alertsApiOf, ["own key", state], load, OWN_KEY_REFRESH_MS);

    if (state === "unknown") return null;
    return state === "unverified" ? false : value;
}
