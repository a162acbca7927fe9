/** Says that members of a room are at a site that cannot be reached. */
import { Suspense } from "react";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { lazy } from "../lazy.tsx";
import { useConnectionStatus } from "../state/connection.ts";

const CutText = lazy(() => import("./CutText.tsx"));

export function CutNotice({ roomId }: { roomId: string }) {
    const list = useStore(useClient().sites);
    // Without its own server, the client does not know the state of others.
    const isOffline = useConnectionStatus().state === "offline";
    if (!list) return null;
    const hasCut = !isOffline && list.sites?.some((site) => site.unreachable_since);
    // Screen readers announce only changes of a region that exists already.
    return (
        <div role="status">
            <ErrorBoundary of="line">
                <Suspense fallback={null}>{hasCut && <CutText list={list} roomId={roomId} />}</Suspense>
            </ErrorBoundary>
        </div>
    );
}
