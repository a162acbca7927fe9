/** The call on a line, unless it has ended. */
import { useSyncExternalStore } from "react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { isLive } from "../../client/calls/callLines.ts";
import { useStore } from "../../design/useStore.ts";
import type { Readable } from "../../model/store.ts";

export function useLiveCall(line: Readable<ActiveCall | null>): ActiveCall | null {
    const call = useStore(line);

    return useSyncExternalStore((call ?? line).subscribe, () => (isLive(call) ? call : null));
}
