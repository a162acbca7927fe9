/** Updates the badge of approvals. */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { throttle } from "../../model/store.ts";
import { approvalBadge } from "../state/approvalBadge.ts";
import { useApprovals } from "./useApprovals.ts";

/** Requests stop waiting without a message, when others decide. */
const WAITING_REFRESH_MS = 30_000;
const IDLE_REFRESH_MS = 5 * 60_000;
const REFRESH_PAUSE_MS = 300;

export default function ApprovalLayer() {
    const approvals = useApprovals();
    const waits = Boolean(useStore(approvalBadge));
    useEffect(() => {
        const refresh = () =>
            approvals.inbox().then(
                ({ in_use, requests }) => approvalBadge.set(in_use ? requests.length : null),
                () => undefined,
            );
        void refresh();
        const timer = setInterval(refresh, waits ? WAITING_REFRESH_MS : IDLE_REFRESH_MS);
        const stop = approvals.onNotice(throttle(() => void refresh(), REFRESH_PAUSE_MS));
        return () => {
            clearInterval(timer);
            stop();
        };
    }, [approvals, waits]);
    return null;
}
