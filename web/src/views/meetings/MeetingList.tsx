/** The meetings on the page "Calls". */
import { useState } from "react";
import type { Meeting } from "../../client/calls/meetingsApi.ts";
import { serverNow } from "../../client/serverTime.ts";
import { Avatar } from "../../design/Avatar.tsx";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { sameDay } from "../../model/time.ts";
import { useTranslation } from "../useTranslation.ts";
import { MeetingDialog } from "./MeetingDialog.tsx";
import { MeetingTime } from "./MeetingTime.tsx";
import { enterMeeting } from "./meetingView.ts";

const GROUPS = ["meetings.meetingsToday", "meetings.meetingsLater", "meetings.meetingsAnyTime"] as const;

function groupOf({ next }: Meeting, now: number): TranslationKey {
    if (!next) return "meetings.meetingsAnyTime";
    return next.start < now || sameDay(next.start, now) ? "meetings.meetingsToday" : "meetings.meetingsLater";
}

export function MeetingList({ meetings }: { meetings: readonly Meeting[] }) {
    const t = useTranslation();
    const [opened, setOpened] = useState<string | null>(null);
    const sorted = [...meetings].sort(
        (one, other) => (one.next?.start ?? -one.expires_at) - (other.next?.start ?? -other.expires_at),
    );
    const groups = GROUPS.map((title) => ({
        title,
        rows: sorted.filter((one) => groupOf(one, serverNow()) === title),
    }));
    return (
        <>
            {groups
                .filter(({ rows }) => rows.length > 0)
                .map(({ title, rows }) => (
                    <section key={title} aria-label={t(title)}>
                        <h3>{t(title)}</h3>
                        <ul>
                            {rows.map((meeting) => (
                                <Row
                                    key={meeting.id}
                                    meeting={meeting}
                                    isLater={title === "meetings.meetingsLater"}
                                    onOpen={() => setOpened(meeting.id)}
                                />
                            ))}
                        </ul>
                    </section>
                ))}
            {opened && <MeetingDialog id={opened} onClose={() => setOpened(null)} />}
        </>
    );
}

function Row({ meeting, isLater, onOpen }: { meeting: Meeting; isLater: boolean; onOpen: () => void }) {
    const t = useTranslation();
    return (
        <li>
            <button type="button" className="row grow meeting-row" onClick={onOpen}>
                <Avatar id={meeting.room_id} name={meeting.title} kind="room" />
                <span className="grow">
                    <Name of={meeting.title} className="ell" />
                    <span className="sm muted call-note">
                        {meeting.next && <MeetingTime next={meeting.next} />}
                        {meeting.next && " · "}
                        <Name of={meeting.organiser} />
                    </span>
                </span>
            </button>
            <Button size="small" variant={isLater ? undefined : "primary"} onClick={() => enterMeeting(meeting.link)}>
                {t("calls.join")}
            </Button>
        </li>
    );
}
