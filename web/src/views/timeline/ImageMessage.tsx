/** Images and videos. Their space is reserved, and filled with a blurred preview until they are loaded. */
import { Play } from "lucide-react";
import { useEffect, useRef, useState, type ReactNode } from "react";
import type { FileInfo, MessageItem } from "../../model/timeline.ts";
import { displaySize, formatDuration, canShowAs } from "../../model/files.ts";
import { logged } from "../../model/failureLog.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useRoomId } from "../state/RoomIdContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { FileCard, UnsupportedFile, UploadProgress } from "./FileCard.tsx";
import { overlay } from "./overlays.ts";
import { useFile } from "./useFile.ts";

const SIZE_MAX = { width: 420, height: 340 };
const SIZE_MAX_PHONE = { width: 280, height: 320 };
const STICKER_PX = 160;
const STICKER_SIZE = { width: STICKER_PX, height: STICKER_PX };
const LARGEST_SHOWN_BYTES = 30_000_000;

function Blur({ hash }: { hash: string }) {
    const canvas = useRef<HTMLCanvasElement>(null);
    useEffect(() => {
        const draw = async (): Promise<void> => {
            const { decode } = await loadWithRetry(() => import("blurhash"));
            const pixels = decode(hash, 32, 32);
            const context = canvas.current?.getContext("2d");
            const data = context?.createImageData(32, 32);
            if (!context || !data) return;
            data.data.set(pixels);
            context.putImageData(data, 0, 0);
        };

        // An invalid hash leaves the box empty.
        draw().catch(logged("ImageMessage"));
    }, [hash]);
    return <canvas ref={canvas} width={32} height={32} aria-hidden="true" />;
}

interface Props {
    file: FileInfo;
    item: MessageItem;
    threadId: string | null;
}

/** Keeps the space of a picture that cannot be shown, so that the text below it stays where it is. */
function NoPicture({ height, children }: { height: number; children: ReactNode }) {
    return (
        <div className="no-picture" style={{ minHeight: height }}>
            {children}
        </div>
    );
}

export function ImageMessage({ file, item, threadId }: Props) {
    const t = useTranslation();
    const roomId = useRoomId();
    const phone = useMedia(PHONE);
    const showable =
        canShowAs("image", file.mime) && (file.thumbnail?.url != null || (file.sizeBytes ?? 0) < LARGEST_SHOWN_BYTES);
    const { url, failed, gone } = useFile(file, item.txnId, "small", showable);
    const [brokenUrl, setBrokenUrl] = useState<string>();
    if (!canShowAs("image", file.mime)) return <UnsupportedFile file={file} item={item} notice="rooms.cannotShow" />;
    if (!showable) return <FileCard file={file} item={item} gone={gone} />;
    const box = displaySize(file.width, file.height, phone ? SIZE_MAX_PHONE : SIZE_MAX);
    if (failed || url === brokenUrl)
        return (
            <NoPicture height={box.height}>
                {failed ? (
                    <FileCard file={file} item={item} gone={gone} />
                ) : (
                    <UnsupportedFile file={file} item={item} notice="rooms.cannotShow" />
                )}
            </NoPicture>
        );
    const caption = item.content.type === "image" ? item.content.caption : null;
    return (
        <button
            type="button"
            className="picture"
            style={box}
            aria-label={t("timeline.showPicture", { name: file.name })}
            onClick={() =>
                item.eventId && overlay.set({ kind: "viewer", roomId, threadId, eventId: item.eventId, file })
            }
        >
            {file.blurhash && !url && <Blur hash={file.blurhash} />}
            {url && (
                <img
                    src={url}
                    alt={caption ?? file.name}
                    width={box.width}
                    height={box.height}
                    onError={() => setBrokenUrl(url)}
                />
            )}
            <Uploading item={item} />
        </button>
    );
}

/** Stickers may be animated, so that the file itself is shown. */
export function Sticker({ file, item }: Omit<Props, "threadId">) {
    const showable = (file.sizeBytes ?? 0) < LARGEST_SHOWN_BYTES;
    const { url, failed, gone } = useFile(file, item.txnId, "file", showable);
    const [brokenUrl, setBrokenUrl] = useState<string>();
    if (!showable) return <FileCard file={file} item={item} gone={gone} />;
    const box = displaySize(file.width ?? STICKER_PX, file.height ?? STICKER_PX, STICKER_SIZE);
    if (failed || url === brokenUrl)
        return (
            <NoPicture height={box.height}>
                {failed ? (
                    <FileCard file={file} item={item} gone={gone} />
                ) : (
                    <UnsupportedFile file={file} item={item} notice="rooms.cannotShow" />
                )}
            </NoPicture>
        );
    return (
        <span className="sticker" style={box}>
            {url && <img src={url} alt={file.name} title={file.name} onError={() => setBrokenUrl(url)} />}
        </span>
    );
}

function Uploading({ item }: { item: MessageItem }) {
    return item.progress !== null && (item.state === "sending" || item.state === "waiting") ? (
        <span className="over">
            <UploadProgress done={item.progress} />
        </span>
    ) : null;
}

export function VideoMessage({ file, item }: Props) {
    const t = useTranslation();
    const phone = useMedia(PHONE);
    const [play, setPlay] = useState(false);
    const showable = canShowAs("video", file.mime);
    const poster = useFile(file, item.txnId, "small", showable && file.thumbnail?.url != null);
    const { url, failed, gone } = useFile(file, item.txnId, "file", play);
    const [brokenUrl, setBrokenUrl] = useState<string>();
    if (!showable) return <UnsupportedFile file={file} item={item} notice="rooms.cannotPlay" />;
    const box = displaySize(file.width, file.height, phone ? SIZE_MAX_PHONE : SIZE_MAX);
    if (failed || url === brokenUrl)
        return (
            <NoPicture height={box.height}>
                {failed ? (
                    <FileCard file={file} item={item} gone={gone} />
                ) : (
                    <UnsupportedFile file={file} item={item} notice="rooms.cannotPlay" />
                )}
            </NoPicture>
        );
    if (url)
        return (
            <video
                className="picture"
                style={box}
                src={url}
                poster={poster.url ?? undefined}
                controls
                autoPlay
                // Without a decoder for the picture, as often for HEVC, browsers play the sound and report no error.
                onLoadedData={(event) => event.currentTarget.videoWidth === 0 && setBrokenUrl(url)}
                onError={() => setBrokenUrl(url)}
            />
        );
    return (
        <button
            type="button"
            className="picture"
            style={box}
            aria-label={t("timeline.playVideo", { name: file.name })}
            onClick={() => setPlay(true)}
        >
            {file.blurhash && !poster.url && <Blur hash={file.blurhash} />}
            {poster.url && <img src={poster.url} alt="" width={box.width} height={box.height} />}
            <span className={play ? "over busy" : "over"}>
                <span className="round">
                    <Play className="i l fill" aria-hidden="true" />
                </span>
            </span>
            {file.durationMs !== undefined && <span className="length">{formatDuration(file.durationMs)}</span>}
            <Uploading item={item} />
        </button>
    );
}
