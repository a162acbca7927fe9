/** A file attachment, with a button that saves it. */
import { CircleAlert, Download, FileText, LoaderCircle, Music } from "lucide-react";
import { useState, type ComponentProps, type ReactNode } from "react";
import { toFailure } from "../../client/failures.ts";
import type { FileInfo, MessageItem } from "../../model/timeline.ts";
import { fileTypeLabel, safeFileName, formatSize } from "../../model/files.ts";
import { IconButton, Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useClient } from "../ClientContext.ts";
import { useRoomId } from "../state/RoomIdContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { saveFile } from "./saveFile.ts";
import { overlay } from "./overlays.ts";
import "./files.css";

/** The progress of an upload, in place of the file icon. */
export function UploadProgress({ done }: { done: number }) {
    const length = 2 * Math.PI * 15;
    return (
        <svg className="ring" viewBox="0 0 36 36" role="img" aria-label={`${Math.round(done * 100)} %`}>
            <circle cx="18" cy="18" r="15" />
            <circle
                cx="18"
                cy="18"
                r="15"
                className="done"
                strokeDasharray={length}
                strokeDashoffset={length * (1 - done)}
            />
        </svg>
    );
}

/** `gone`: the file could not be found before. */
export function FileCard({
    file,
    item,
    icon,
    gone,
}: {
    file: FileInfo;
    item: MessageItem;
    icon?: ReactNode;
    gone?: boolean;
}) {
    const t = useTranslation();
    const client = useClient();
    const roomId = useRoomId();
    const language = useLanguage();
    const [state, setState] = useState<"idle" | "fetching" | "failed" | "gone">(gone ? "gone" : "idle");
    const uploading = item.progress !== null && item.state !== "sent" && item.state !== "read";
    const save = (): void => {
        setState("fetching");
        client.files.blob(file, item.txnId).then(
            (blob) => {
                saveFile(blob, safeFileName(file.name));
                setState("idle");
            },
            (error) => setState(toFailure(error).kind === "not-found" ? "gone" : "failed"),
        );
    };
    const about = [fileTypeLabel(file.name, file.mime), formatSize(file.sizeBytes, language)]
        .filter(Boolean)
        .join(", ");
    return (
        <div className="file">
            <span className="ic">
                {uploading ? (
                    <UploadProgress done={item.progress ?? 0} />
                ) : (
                    (icon ?? <FileText className="i l" aria-hidden="true" />)
                )}
            </span>
            <span className="grow">
                <b className="ell" title={file.name}>
                    <Name of={file.name} />
                </b>
                <span>
                    {uploading && item.state === "sending" ? (
                        t("timeline.uploading", { percent: Math.round((item.progress ?? 0) * 100) })
                    ) : state === "failed" || state === "gone" ? (
                        <FileError gone={state === "gone"} />
                    ) : (
                        about
                    )}
                </span>
            </span>
            {!uploading && (file.mime === "application/pdf" || /\.pdf$/i.test(file.name)) && (
                <Button
                    size="small"
                    onClick={() => overlay.set({ kind: "pdf", roomId, eventId: item.eventId, file, txnId: item.txnId })}
                >
                    {t("timeline.openFile")}
                </Button>
            )}
            {!uploading && (
                <IconButton label={t("timeline.download")} disabled={state === "fetching"} onClick={save}>
                    {state === "fetching" ? (
                        <LoaderCircle className="i turning" aria-hidden="true" />
                    ) : (
                        <Download className="i" aria-hidden="true" />
                    )}
                </IconButton>
            )}
        </div>
    );
}

interface UnsupportedProps extends ComponentProps<typeof FileCard> {
    notice: "rooms.cannotPlay" | "rooms.cannotShow";
}

/** A picture, video or sound that this browser cannot decode. */
export function UnsupportedFile({ notice, ...card }: UnsupportedProps) {
    const t = useTranslation();
    return (
        <>
            <FileCard {...card} />
            <p className="unsupported sm muted" role="status">
                {t(notice)}
            </p>
        </>
    );
}

export function FileError({ gone }: { gone?: boolean }) {
    const t = useTranslation();
    return (
        <span className="critical ct" role="alert">
            <CircleAlert className="i s" aria-hidden="true" /> {t(gone ? "timeline.fileGone" : "timeline.fileFailed")}
        </span>
    );
}

export const musicIcon: ReactNode = <Music className="i l" aria-hidden="true" />;
