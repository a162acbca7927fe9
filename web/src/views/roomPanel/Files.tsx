/** The files and images of a room, with links to their messages. */
import { FileText, Image, Mic, Video, type LucideIcon } from "lucide-react";
import { useMemo, useState } from "react";
import { serverNow } from "../../client/serverTime.ts";
import { RoomFiles, type RoomFile } from "../../client/media/roomFiles.ts";
import { listTime } from "../../model/time.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { Segmented } from "../../design/Segmented.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { ErrorLine } from "../ErrorLine.tsx";

const PREVIEW_FILES = 3;
const ICONS: Record<RoomFile["kind"], LucideIcon> = {
    image: Image,
    video: Video,
    audio: Mic,
    voice: Mic,
    file: FileText,
};

function FileRow({ roomId, one }: { roomId: string; one: RoomFile }) {
    const language = useLanguage();
    const Icon = ICONS[one.kind];
    return (
        <Link className="frow sm" to={{ page: "chats", room: roomId, event: one.eventId }}>
            <Icon className="i dim" aria-hidden="true" />
            <span className="grow ell">
                <Name of={one.file.name} />
            </span>
            <span className="dim">{listTime(one.at, serverNow(), language)}</span>
        </Link>
    );
}

export function FilesPreview({ roomId, onAll }: { roomId: string; onAll: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const { files, loading, hasFailed } = useStore(useMemo(() => new RoomFiles(client, roomId), [client, roomId]));
    return (
        <section className="stack">
            <h4 className="row">
                {t("details.files")}
                {files.length > 0 && (
                    <button type="button" className="end sm as-link" onClick={onAll}>
                        {t("details.all")}
                    </button>
                )}
            </h4>
            {hasFailed && <p className="sm dim">{t("errors.notLoaded")}</p>}
            {files.length === 0 && !hasFailed && !loading && <p className="sm dim">{t("details.noFiles")}</p>}
            <ul className="stack-tight">
                {files.slice(0, PREVIEW_FILES).map((one) => (
                    <li key={one.eventId}>
                        <FileRow roomId={roomId} one={one} />
                    </li>
                ))}
            </ul>
        </section>
    );
}

export function FilesPage({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const client = useClient();
    const store = useMemo(() => new RoomFiles(client, roomId), [client, roomId]);
    const { files, loading, hasOlder, hasFailed } = useStore(store);
    const [kind, setKind] = useState<"all" | "pictures" | "documents">("all");
    const shown = files.filter(
        (one) => kind === "all" || (kind === "pictures") === (one.kind === "image" || one.kind === "video"),
    );
    return (
        <div className="body">
            <Segmented
                label={t("details.files")}
                value={kind}
                onChange={setKind}
                options={[
                    { value: "all", label: t("details.all") },
                    { value: "pictures", label: t("details.pictures") },
                    { value: "documents", label: t("details.documents") },
                ]}
            />
            {hasFailed && <ErrorLine error="errors.notLoaded" />}
            {shown.length === 0 && !hasFailed && !loading && <p className="sm dim">{t("details.noFiles")}</p>}
            <ul className="stack-tight">
                {shown.map((one) => (
                    <li key={one.eventId}>
                        <FileRow roomId={roomId} one={one} />
                    </li>
                ))}
            </ul>
            {hasOlder && (
                <div>
                    <Button disabled={loading} onClick={() => void store.loadOlder()}>
                        {loading ? t("details.looking") : t("details.moreFiles")}
                    </Button>
                </div>
            )}
        </div>
    );
}
