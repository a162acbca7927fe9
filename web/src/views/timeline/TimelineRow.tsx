/** A row of the timeline: a date, the "new" line, a message, or state events. */
import { memo } from "react";
import { serverNow } from "../../client/serverTime.ts";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { clockTime, longDate } from "../../model/time.ts";
import type { Row } from "../../model/timeline.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { LockedMessages } from "./LockedMessages.tsx";
import { StateEvents } from "./StateEvents.tsx";
import { Message } from "./Message.tsx";

export const TimelineRow = memo(function TimelineRow({
    row,
    timeline,
    hit,
    isCorrected,
}: {
    row: Row;
    timeline: Timeline;
    hit: boolean;
    isCorrected: boolean;
}) {
    const t = useTranslation();
    const language = useLanguage();
    switch (row.row) {
        case "day":
            return <div className="day">{longDate(row.at, serverNow(), language)}</div>;
        case "new":
            return <div className="day new">{t("timeline.new", { time: clockTime(row.at, language) })}</div>;
        case "only-here":
            return <div className="day only-here">{t("timeline.onlyHere")}</div>;
        case "message":
            // An error in one message must not hide the others.
            return (
                <ErrorBoundary of="line">
                    <Message
                        item={row.item}
                        first={row.first}
                        last={row.last}
                        timeline={timeline}
                        hit={hit}
                        isCorrected={isCorrected}
                    />
                </ErrorBoundary>
            );
        case "locked":
            return (
                <ErrorBoundary of="line">
                    <LockedMessages items={row.items} timeline={timeline} />
                </ErrorBoundary>
            );
        case "state-events":
            return <StateEvents items={row.items} />;
    }
});
