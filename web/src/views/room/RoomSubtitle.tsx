/** The line below the name of a room: its members, or what somebody's profile says. */
import { Lock, LockOpen } from "lucide-react";
import { workLine } from "../../model/colleagues.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { StatusText } from "../people/PersonSummary.tsx";
import { useProfile } from "../data/useProfile.ts";
import { useTranslation } from "../useTranslation.ts";

export function RoomSubtitle({ room, phone }: { room: RoomSummary; phone: boolean }) {
    const t = useTranslation();
    if (!room.encrypted) {
        return (
            <>
                <LockOpen className="i s" aria-hidden="true" /> {t("timeline.people", { count: room.members })},{" "}
                {t("timeline.open")}
            </>
        );
    }
    return (
        <>
            <Lock className="i s" role="img" aria-label={t("timeline.direct")} />{" "}
            {room.kind === "person" && room.person ? (
                <PersonSubtitle userId={room.person} />
            ) : (
                t(phone ? "timeline.people" : "timeline.peopleEncrypted", { count: room.members })
            )}
        </>
    );
}

function PersonSubtitle({ userId }: { userId: string }) {
    const t = useTranslation();
    const { profile } = useProfile(userId);
    const line = workLine(profile);
    if (!profile.status && line === "") return t("timeline.direct");
    return (
        <>
            {profile.status && <StatusText status={profile.status} />}
            {profile.status && line && " · "}
            <bdi>{line}</bdi>
        </>
    );
}
