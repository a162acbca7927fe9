/** Says below the header of an archived room how long it is kept, and who can open or read it. */
import { Archive, Eye } from "lucide-react";
import { useEffect } from "react";
import { archive, fetchRoomClass, roomClasses } from "../../client/compliance/status.ts";
import { useStore } from "../../design/useStore.ts";
import { formatClassLifetime } from "../../model/messageLifetime.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { useClient } from "../ClientContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { EarlierKeys } from "./EarlierKeys.tsx";
import { useAllMembers } from "../data/useAllMembers.ts";

export default function ArchiveNotice({ room }: { room: RoomSummary }) {
    const archiving = useStore(roomClasses)[room.id]?.class?.archive;
    const summary = useStore(archive);
    return (
        <>
            <Rules room={room} />
            {room.encrypted && summary && (archiving === "sealed" || archiving === "supervised") && (
                <EarlierKeys
                    key={room.id}
                    roomId={room.id}
                    members={room.members}
                    archive={summary.user_id}
                    officers={summary.officers_needed}
                />
            )}
        </>
    );
}

function Rules({ room: { id, members, encrypted } }: { room: RoomSummary }) {
    const t = useTranslation();
    const language = useLanguage();
    const { sdk } = useClient();
    // The number of members changes when the archive joins or leaves.
    useEffect(() => void (members > 0 && fetchRoomClass(sdk, id)), [sdk, id, members]);
    const rules = useStore(roomClasses)[id]?.class;
    const { officers_needed: count, supervisor_id } = useStore(archive) ?? {};
    // This client sends its keys to the members, whatever the server says about the class.
    useAllMembers(id, !!supervisor_id && sdk.getRoom(id)?.maySendMessage() === true);
    const supervisor = supervisor_id ? sdk.getRoom(id)?.getMember(supervisor_id)?.membership : undefined;
    if (rules?.archive === "supervised" || supervisor === "join" || supervisor === "invite")
        return (
            <p className="row sm bridged" role="note">
                <Eye className="i s" aria-hidden="true" />
                <span className="grow">
                    <b>{t("classes.supervised")}.</b>{" "}
                    {rules?.lifetime_ms &&
                        `${t("classes.lifetime", { time: formatClassLifetime(rules.lifetime_ms, language) })}.`}
                </span>
            </p>
        );
    if (rules?.archive !== "sealed" || !rules.lifetime_ms || !count) return null;
    const officers = count === 3 ? t("records.threeOpen") : t("records.officersOpen", { count });
    return (
        <p className="row sm bridged" role="note">
            <Archive className="i s" aria-hidden="true" />
            <span className="grow">
                {t("classes.lifetime", { time: formatClassLifetime(rules.lifetime_ms, language) })}.{" "}
                {encrypted ? officers : t("records.archivedInClear")}
            </span>
        </p>
    );
}
