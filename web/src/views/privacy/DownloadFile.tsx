/** Downloads a person file, with progress. The download can be stopped. */
import { Download } from "lucide-react";
import { useEffect, useRef, useState } from "react";
import { buildPersonFile, type PersonFile } from "../../client/privacy/personFile.ts";
import { serverNow } from "../../client/serverTime.ts";
import { Button } from "../../design/Button.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { exportPage } from "../timeline/exportPage.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

export function DownloadFile({ userId, label }: { userId: string; label: string }) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction();
    const [entries, setEntries] = useState(0);
    const [result, setResult] = useState<Omit<PersonFile, "blob"> | null>(null);
    const stopper = useRef<AbortController | null>(null);
    useEffect(() => () => stopper.current?.abort(), []);
    const isOwn = userId === client.session.userId;
    const download = async (): Promise<void> => {
        stopper.current = new AbortController();
        const { signal } = stopper.current;
        setEntries(0);
        setResult(null);
        try {
            const options = { writePage: exportPage, readme: t("privacy.readme"), signal, onProgress: setEntries };
            const { blob, ...rest } = await buildPersonFile(client, userId, options);
            save(blob, `${userId.slice(1).split(":")[0]}-${new Date(serverNow()).toISOString().slice(0, 10)}.zip`);
            setResult(rest);
        } catch (error) {
            if (!signal.aborted) throw error;
        }
    };
    return (
        <div className="stack">
            <div className="row">
                <Button
                    variant="primary"
                    busy={action.busy}
                    disabled={action.busy}
                    onClick={() => void action.run(download)}
                >
                    <Download className="i s" aria-hidden="true" />
                    {label}
                </Button>
                {action.busy && <Button onClick={() => stopper.current?.abort()}>{t("shell.cancel")}</Button>}
            </div>
            <div role="status" className="sm muted">
                {action.busy && <p>{t("privacy.progress", { count: entries })}</p>}
                {result && <p>{t("privacy.downloaded")}</p>}
                {result && isOwn && result.lockedMessages > 0 && (
                    <p>{t("privacy.lockedMessages", { count: result.lockedMessages })}</p>
                )}
                {result && result.missingFiles > 0 && (
                    <p>{t("privacy.missingFiles", { count: result.missingFiles })}</p>
                )}
            </div>
            <ErrorLine error={action.error} />
        </div>
    );
}

function save(blob: Blob, name: string): void {
    const link = document.createElement("a");
    link.href = URL.createObjectURL(blob);
    link.download = name;
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
