/** Site, department and role of a colleague, or the user id of somebody from another server. */
import { SiteTag } from "../sites/SiteTag.tsx";
import { usePersonLine } from "./usePeople.ts";

export function PersonLine({ userId, className = "xs dim ell" }: { userId: string; className?: string }) {
    return (
        <span className={className}>
            <SiteTag userId={userId} />
            <bdi>{usePersonLine(userId)}</bdi>
        </span>
    );
}
