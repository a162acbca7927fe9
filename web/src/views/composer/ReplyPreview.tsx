/** Shows which message is being answered or edited, and the priority of the new one. */
import { Info, Pencil, Reply, X } from "lucide-react";
import { useDeferredValue, useMemo } from "react";
import { IconButton } from "../../design/Button.tsx";
import type { Urgency } from "../../model/compose.ts";
import { Name } from "../../design/Name.tsx";
import type { ComposerRelation } from "./useComposer.ts";
import { MessageSummary } from "../timeline/MessageSummary.tsx";
import { useClient } from "../ClientContext.ts";
import { useMessage } from "../data/useMessage.ts";
import { useTranslation } from "../useTranslation.ts";
import { messageCount } from "./longText.ts";
import { Trans } from "../Trans.tsx";
import { UrgencyMark } from "../timeline/UrgencyMark.tsx";

export function ReplyPreview({ about, onCancel }: { about: ComposerRelation; onCancel: () => void }) {
    const t = useTranslation();
    const { mode, roomId, eventId } = about;
    const item = useMessage(roomId, eventId);
    return (
        <div className="about">
            {mode === "edit" ? (
                <Pencil className="i s" aria-hidden="true" />
            ) : (
                <Reply className="i s" aria-hidden="true" />
            )}
            <span className="grow ell">
                <b>
                    {mode === "edit" ? (
                        t("composer.editing")
                    ) : !item ? (
                        t("timeline.reply")
                    ) : (
                        <Trans
                            of="composer.replyTo"
                            name={item.own ? t("timeline.you") : <Name of={item.sender.name} />}
                        />
                    )}
                </b>{" "}
                <span className="dim">
                    {item ? <MessageSummary item={item} /> : item === null && t("timeline.quoteGone")}
                </span>
            </span>
            <IconButton label={t("composer.cancel")} onClick={onCancel}>
                <X className="i s" aria-hidden="true" />
            </IconButton>
        </div>
    );
}

export function UrgencyBanner({ urgency, onDrop }: { urgency: Urgency; onDrop: () => void }) {
    const t = useTranslation();
    return (
        <div className="about">
            <UrgencyMark urgency={urgency} />
            <span className="grow dim">{t("composer.breaksThrough")}</span>
            <IconButton label={t("composer.unmark")} onClick={onDrop}>
                <X className="i s" aria-hidden="true" />
            </IconButton>
        </div>
    );
}

/** Says in advance that the text will be split, or sent as a file. */
export function LongTextHint({ text }: { text: string }) {
    const t = useTranslation();
    const client = useClient();
    const settled = useDeferredValue(text);
    const how = useMemo(() => messageCount(client, settled), [client, settled]);
    if (how === 1) return null;
    return (
        <div className="about" role="status">
            <Info className="i s" aria-hidden="true" />
            <span className="grow dim">
                {how === "file" ? t("composer.longFile") : t("composer.longParts", { count: how })}
            </span>
        </div>
    );
}
