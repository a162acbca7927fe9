/** Whether this server connects telephones to calls. False until it has answered. */
import { callsAvailable } from "../../client/calls/availability.ts";
import { TelephonesApi } from "../../client/calls/telephonesApi.ts";
import { useStore } from "../../design/useStore.ts";
import { useServerData, wholeClient } from "./useServerData.ts";

export function useTelephony(): boolean {
    const hasCalls = useStore(callsAvailable);
    const { value } = useServerData(wholeClient, ["telephony", hasCalls], async ({ sdk }) =>
        hasCalls ? new TelephonesApi(sdk).telephony() : null,
    );

    return value?.available ?? false;
}
