/** Shows the content of a message by its type. */
import { Suspense } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import type { MessageContent, MessageItem } from "../../model/timeline.ts";
import { Name } from "../../design/Name.tsx";
import { language } from "../../i18n/i18n.ts";
import { useTranslation } from "../useTranslation.ts";
import { Trans } from "../Trans.tsx";
import { FileCard } from "./FileCard.tsx";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { MessageText } from "./MessageText.tsx";
import { ImageMessage, Sticker, VideoMessage } from "./ImageMessage.tsx";
import { lazy } from "../lazy.tsx";

const DecryptionError = lazy(() =>
    language.loadNamespace("keys").then(() => import("../security/DecryptionError.tsx")),
);
const ApprovalCard = lazy(() =>
    language.loadNamespace("approvals").then(() => import("../approvals/ApprovalCard.tsx")),
);
const AudioMessage = lazy(() => import("./AudioMessage.tsx").then((file) => ({ default: file.AudioMessage })));
const LinkPreviewCard = lazy(() => import("./LinkPreviewCard.tsx").then((file) => ({ default: file.LinkPreviewCard })));
const PollCard = lazy(() => import("./PollCard.tsx"));
const LocationCard = lazy(() => import("./LocationCard.tsx"));

export function MessageBody({ item, timeline }: { item: MessageItem; timeline: Timeline }) {
    const t = useTranslation();
    const { content } = item;
    switch (content.type) {
        case "text":
            if (content.approval) return <ApprovalMessage id={content.approval} body={content.body} item={item} />;
            return content.style === "emote" ? (
                <div className="emote">
                    <Name of={item.sender.name} className="b" /> <MessageText body={content.body} html={content.html} />
                </div>
            ) : (
                <>
                    <MessageText body={content.body} html={content.html} />
                    {content.previews?.map((preview) => (
                        <ErrorBoundary key={preview.url} of="line">
                            <Suspense fallback={<span className="link-card" />}>
                                <LinkPreviewCard preview={preview} />
                            </Suspense>
                        </ErrorBoundary>
                    ))}
                </>
            );
        case "locked":
            return (
                <Suspense fallback={<p className="locked">{t("timeline.locked")}</p>}>
                    <DecryptionError item={item} />
                </Suspense>
            );
        case "deleted":
            return (
                <p className="dim">
                    {content.by ? (
                        <Trans of="timeline.deletedBy" name={<Name of={content.by.name} />} />
                    ) : (
                        t("timeline.deleted")
                    )}
                </p>
            );
        case "image":
        case "video":
        case "audio":
        case "voice":
        case "file":
            return (
                <>
                    <FileContent content={content} item={item} threadId={timeline.threadId} />
                    {content.caption && <MessageText body={content.caption} html={content.captionHtml} />}
                </>
            );
        case "sticker":
            return <Sticker file={content.file} item={item} />;
        case "location":
            return (
                <Suspense fallback={<div className="place" />}>
                    <LocationCard uri={content.uri} body={content.body} />
                </Suspense>
            );
        case "poll":
            return (
                <Suspense fallback={<div className="poll" />}>
                    <PollCard raw={content.raw} item={item} />
                </Suspense>
            );
        default:
            return <p className="dim">{t("timeline.unknown")}</p>;
    }
}

function ApprovalMessage({ id, body, item }: { id: string; body: string; item: MessageItem }) {
    const text = <MessageText body={body} html={null} />;
    return (
        <Suspense fallback={text}>
            <ApprovalCard id={id} item={item} fallback={text} />
        </Suspense>
    );
}

function FileContent({
    content,
    item,
    threadId,
}: {
    content: Extract<MessageContent, { caption: string | null }>;
    item: MessageItem;
    threadId: string | null;
}) {
    switch (content.type) {
        case "image":
            return <ImageMessage file={content.file} item={item} threadId={threadId} />;
        case "video":
            return <VideoMessage file={content.file} item={item} threadId={threadId} />;
        case "file":
            return <FileCard file={content.file} item={item} />;
        default:
            return (
                <Suspense fallback={<FileCard file={content.file} item={item} />}>
                    <AudioMessage file={content.file} item={item} voice={content.type === "voice"} />
                </Suspense>
            );
    }
}
