/** A critical message, as a card that shows who has confirmed it. */
import { Check, OctagonAlert } from "lucide-react";
import type { ReactNode } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { ACKNOWLEDGEMENT } from "../../model/reactions.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { Button } from "../../design/Button.tsx";
import { useClient } from "../ClientContext.ts";
import { useRoom } from "../rooms/useRoom.ts";
import { useTranslation } from "../useTranslation.ts";

const NAMES_MAX = 100;

interface Props {
    item: MessageItem;
    timeline: Timeline;
    children: ReactNode;
}

export function CriticalCard({ item, timeline, children }: Props) {
    const t = useTranslation();
    const client = useClient();
    const members = useRoom(timeline.roomId)?.members ?? 0;
    const confirmed = item.reactions.find((one) => one.key === ACKNOWLEDGEMENT);
    const open = !item.own && !confirmed?.mine;
    const count = confirmed?.count ?? 0;
    const all = Math.max(count, members - 1);
    const names = confirmed
        ? client.messages.reactedBy(timeline.roomId, confirmed, NAMES_MAX).map((one) => one.name)
        : [];
    return (
        <div className={open ? "acard critical open" : "acard critical"}>
            <b className="hd">
                <OctagonAlert className="i" aria-hidden="true" />
                {t("timeline.critical")}
            </b>
            <div className="bo">{children}</div>
            {open && item.eventId && (
                <div className="an">
                    <Button
                        variant="primary"
                        onClick={() => client.messages.react(timeline.roomId, item, ACKNOWLEDGEMENT)}
                    >
                        <Check className="i" aria-hidden="true" />
                        {t("timeline.understood")}
                    </Button>
                </div>
            )}
            {all > 0 && (
                <div className="ack" title={names.join(", ")}>
                    <span>{t("timeline.understoodBy", { count, all })}</span>
                    <progress max={all} value={count} aria-hidden="true" />
                </div>
            )}
        </div>
    );
}
