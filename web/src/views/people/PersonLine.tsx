/** Site, department and role of a colleague, or the user id of somebody from another server. */
import { SiteTag } from "../sites/SiteTag.tsx";
import { usePersonLine } from "./usePeople.ts";
import { workLine } from "../../model/colleagues.ts";
import { useClient } from "../ClientContext.ts";
import { useProfile } from "../data/useProfile.ts";

interface Props {
    userId: string;
    /** The view shows few people, so it asks for their profiles, and not for the list of all colleagues. */
    few?: boolean;
}

export function PersonLine({ userId, few, className = "xs dim ell" }: Props & { className?: string }) {
    return (
        <span className={className}>
            <SiteTag userId={userId} />
            <WorkLine userId={userId} few={few} />
        </span>
    );
}

export function WorkLine({ userId, few }: Props) {
    const isLocal = userId.endsWith(`:${useClient().sdk.getDomain()}`);
    return <bdi>{few && isLocal ? <FromProfile userId={userId} /> : <FromList userId={userId} />}</bdi>;
}

const FromProfile = ({ userId }: Props): string => workLine(useProfile(userId).profile);
const FromList = ({ userId }: Props): string => usePersonLine(userId);
