/** The id that commands and scripts need, for those who ask for it. */
import { useTranslation } from "../useTranslation.ts";

export function ScriptId({ id }: { id: string }) {
    const t = useTranslation();
    return (
        <details className="sm muted">
            <summary>{t("alerts.scriptId")}</summary>
            <code className="mono">{id}</code>
        </details>
    );
}
