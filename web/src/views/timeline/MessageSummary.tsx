/** A message on one line: for quotes, pinned messages, and the composer. */
import { singleLine, type MessageContent, type MessageItem } from "../../model/timeline.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useTranslation } from "../useTranslation.ts";

const KINDS: Partial<Record<MessageContent["type"], TranslationKey>> = {
    image: "rooms.image",
    video: "rooms.video",
    audio: "rooms.audio",
    voice: "rooms.voice",
    sticker: "rooms.sticker",
    location: "rooms.location",
    poll: "rooms.poll",
    locked: "rooms.locked",
    deleted: "rooms.deleted",
};

export function MessageSummary({ item }: { item: MessageItem }) {
    const t = useTranslation();
    const { content } = item;
    if (content.type === "text") return <bdi>{singleLine(content.body, content.html)}</bdi>;
    if (content.type === "file") return <bdi>{content.file.name}</bdi>;
    if (content.type === "locked" && content.isEdit) return <span>{t("timeline.editLocked")}</span>;
    const kind = KINDS[content.type];
    return <span>{kind ? t(kind) : t("timeline.unknown")}</span>;
}
