/** Saves the failures of this page. */
import { Button } from "../../design/Button.tsx";
import { failureLines } from "../../model/failureLog.ts";
import { saveFile } from "../timeline/saveFile.ts";
import { useTranslation } from "../useTranslation.ts";

function save(): void {
    const lines = [new Date().toISOString(), navigator.userAgent, import.meta.url, "", ...failureLines()];
    saveFile(new Blob([lines.join("\r\n")]), "alphorn-log.txt");
}

export function SupportLog() {
    const t = useTranslation();
    return (
        <>
            <div>
                <Button onClick={save}>{t("settings.saveLog")}</Button>
            </div>
            <p className="hint">{t("settings.saveLogHint")}</p>
        </>
    );
}
