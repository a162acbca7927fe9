/** Says where a message belongs, if it did not arrive at the time or in the order in which it was written. */
import { Paperclip } from "lucide-react";
import { useSyncExternalStore } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { Button } from "../../design/Button.tsx";
import { clockTime, sameDay, shortDate } from "../../model/time.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { showMessage } from "./showMessage.ts";

interface Props {
    item: MessageItem;
    timeline: Timeline;
}

export default function WrittenPlace({ item, timeline }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    if (!item.marks || item.content.type === "deleted") return null;

    const { id, earlierFiles, writtenAt } = item.marks;
    const time = writtenAt && clockTime(writtenAt, language);
    return (
        <>
            {writtenAt && (
                <div className="xs dim arrived-later">
                    {t("composer.writtenAt", {
                        time: sameDay(writtenAt, item.at) ? `${time}` : `${shortDate(writtenAt, language)}, ${time}`,
                    })}
                </div>
            )}
            {earlierFiles && <EarlierFile item={item} timeline={timeline} />}
            {id && "file" in item.content && <OvertakenFile item={item} timeline={timeline} />}
        </>
    );
}

/** The first message of the same author that passes the test. Nobody can put a file before the words of another. */
function useOwnMessage({ item, timeline }: Props, test: (other: MessageItem) => unknown): string | null {
    return useSyncExternalStore(timeline.subscribe, () => {
        const found = timeline
            .getSnapshot()
            .items.find((other) => other.kind === "message" && other.sender.id === item.sender.id && test(other));
        return found?.eventId ?? null;
    });
}

function EarlierFile({ item, timeline }: Props) {
    const t = useTranslation();
    const ids = item.marks?.earlierFiles ?? [];
    const file = useOwnMessage({ item, timeline }, ({ marks }) => marks?.id && ids.includes(marks.id));
    const hasNewer = useSyncExternalStore(timeline.subscribe, () => timeline.getSnapshot().hasNewer);

    return (
        <div className="st earlier-file">
            <Paperclip className="i s" aria-hidden="true" />
            <span>
                {t("composer.earlierFile", { count: ids.length })} {!file && !hasNewer && t("composer.fileNotHere")}
            </span>
            {file && (
                <Button variant="plain" size="small" onClick={() => void showMessage(timeline, file)}>
                    {t("composer.toFile")}
                </Button>
            )}
        </div>
    );
}

function OvertakenFile({ item, timeline }: Props) {
    const t = useTranslation();
    const text = useOwnMessage({ item, timeline }, ({ marks }) => marks?.earlierFiles?.includes(item.marks?.id ?? ""));
    if (!text) return null;

    return (
        <div className="st earlier-file">
            <span>{t("composer.belongsEarlier")}</span>
            <Button variant="plain" size="small" onClick={() => void showMessage(timeline, text)}>
                {t("composer.toPlace")}
            </Button>
        </div>
    );
}
