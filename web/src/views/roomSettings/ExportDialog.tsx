/** Exports a room page by page, with progress. The export can be cancelled. */
import { useRef, useState } from "react";
import { serverNow } from "../../client/serverTime.ts";
import { readRoom } from "../../client/exports/exportRoom.ts";
import { exportFileName, exportJson } from "../../model/roomExport.ts";
import { DAY_MS, listTime } from "../../model/time.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { exportPage } from "../timeline/exportPage.ts";
import { saveFile } from "../timeline/saveFile.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { SettingChoice } from "./SettingChoice.tsx";
import "./roomSettings.css";

const SINCE = { all: Number.POSITIVE_INFINITY, month: 30 * DAY_MS, week: 7 * DAY_MS };

export default function ExportDialog({ roomId, onClose }: { roomId: string; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const language = useLanguage();
    const action = useAsyncAction();
    const [format, setFormat] = useState<"html" | "json">("html");
    const [since, setSince] = useState<keyof typeof SINCE>("all");
    const [progress, setProgress] = useState<{ count: number; at: number } | null>(null);
    const stopper = useRef<AbortController | null>(null);
    const name = useStore(client.rooms).find((one) => one.id === roomId)?.name ?? roomId;
    const start = async (): Promise<void> => {
        const abort = new AbortController();
        stopper.current = abort;
        const from = since === "all" ? 0 : serverNow() - SINCE[since];
        await action.run(async () => {
            try {
                const { signal } = abort;
                const { room, events } = await readRoom(client, roomId, {
                    since: from,
                    withEvents: format === "json",
                    signal,
                    onProgress: (count, at) => setProgress({ count, at }),
                });
                const parts = format === "html" ? await exportPage(room, signal) : exportJson(room, events);

                saveFile(new Blob(parts), exportFileName(name, serverNow(), format));
                toasts.show({
                    title: t("exporting.done", { count: room.items.filter(({ kind }) => kind === "message").length }),
                    text: room.isComplete ? undefined : t("exporting.tooLong"),
                });
                onClose();
            } catch (error) {
                if (!abort.signal.aborted) throw error;
            }
        });
        setProgress(null);
    };
    const close = (): void => {
        stopper.current?.abort();
        onClose();
    };
    return (
        <Dialog
            title={t("exporting.title", { name: `\u2068${name}\u2069` })}
            closeLabel={t("shell.close")}
            onClose={close}
            footer={
                action.busy ? (
                    <Button onClick={() => stopper.current?.abort()}>{t("exporting.stop")}</Button>
                ) : (
                    <>
                        <Button onClick={close}>{t("shell.cancel")}</Button>
                        <Button variant="primary" onClick={() => void start()}>
                            {t("exporting.start")}
                        </Button>
                    </>
                )
            }
        >
            <p className="muted">{t("exporting.text")}</p>
            <SettingChoice
                label={t("exporting.format")}
                value={format}
                options={[
                    { value: "html", label: t("exporting.html") },
                    { value: "json", label: t("exporting.json") },
                ]}
                why={null}
                busy={action.busy}
                onChange={setFormat}
            />
            <SettingChoice
                label={t("exporting.since")}
                value={since}
                options={[
                    { value: "all", label: t("exporting.all") },
                    { value: "month", label: t("exporting.month") },
                    { value: "week", label: t("exporting.week") },
                ]}
                why={null}
                busy={action.busy}
                onChange={setSince}
            />
            <p className="hint">{t("exporting.readable")}</p>
            <p role="status" className="sm muted">
                {progress &&
                    t("exporting.progress", {
                        count: progress.count,
                        date: listTime(progress.at, serverNow(), language),
                    })}
            </p>
            <ErrorLine error={action.error} />
        </Dialog>
    );
}
