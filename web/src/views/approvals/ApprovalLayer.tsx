/** Updates the badge of approvals. */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { throttle } from "../../model/store.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { approvalBadge } from "../state/approvalBadge.ts";
import { useApprovals } from "./useApprovals.ts";

/** Requests stop waiting without a message, when others decide. */
const WAITING_REFRESH_MS = 30_000;
const IDLE_REFRESH_MS = 5 * 60_000;
const REFRESH_PAUSE_MS = 300;

export default function ApprovalLayer() {
    const approvals = useApprovals();
    const waits = Boolean(useStore(approvalBadge));

    const updateBadge = async (): Promise<void> => {
        const { in_use, requests } = await approvals.inbox();
        approvalBadge.set(in_use ? requests.length : null);
    };
    const { load } = useServerData(
        wholeClient,
        ["approvals badge"],
        updateBadge,
        waits ? WAITING_REFRESH_MS : IDLE_REFRESH_MS,
    );

    useEffect(() => approvals.onNotice(throttle(() => void load(), REFRESH_PAUSE_MS)), [approvals, load]);
    return null;
}
