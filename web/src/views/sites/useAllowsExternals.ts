import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";

/** Whether people outside the organisation can join public rooms, because this server federates with more than its sites. */
export function useAllowsExternals(): boolean {
    const list = useStore(useClient().sites);
    return list !== null && list.mode !== "sites";
}
