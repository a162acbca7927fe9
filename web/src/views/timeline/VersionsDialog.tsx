/** The versions of an edited message. */
import { fetchVersions } from "../../client/messages/versions.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { exactTime } from "../../model/time.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { UnencryptedShield } from "../security/MessageShield.tsx";
import { RoomIdContext } from "../state/RoomIdContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { MessageText } from "./MessageText.tsx";

export default function VersionsDialog({
    roomId,
    eventId,
    onClose,
}: {
    roomId: string;
    eventId: string;
    onClose: () => void;
}) {
    const t = useTranslation();
    const language = useLanguage();
    const { value, error } = useServerData(wholeClient, ["versions", eventId], ({ sdk }) =>
        fetchVersions(sdk, roomId, eventId),
    );
    return (
        <Dialog title={t("timeline.versions")} closeLabel={t("shell.close")} onClose={onClose}>
            <ErrorLine error={error} />
            <RoomIdContext value={roomId}>
                {value?.all.map(({ at, content, bypassesEncryption }, index) => (
                    <div key={index} className="version">
                        <time className="sm dim">{exactTime(at, language)}</time>
                        {!content && <p className="dim">{t("timeline.locked")}</p>}
                        {content?.type === "text" && <MessageText body={content.body} html={content.html} />}
                        {content && "caption" in content && (
                            <MessageText body={content.caption ?? content.file.name} html={content.captionHtml} />
                        )}
                        {bypassesEncryption && <UnencryptedShield />}
                    </div>
                ))}
            </RoomIdContext>
            {value?.isComplete === false && <p className="hint">{t("messages.versionsLeftOut")}</p>}
        </Dialog>
    );
}
