/** Says whether this device can open the folder without a server, and why not. */
import { useStore } from "../../../design/useStore.ts";
import { formatSize } from "../../../model/files.ts";
import { useClient } from "../../ClientContext.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { PROBLEM_TEXTS } from "./labels.ts";
import { useFolder } from "./useFolder.ts";

export function CopyStatus() {
    const t = useTranslation();
    const language = useLanguage();
    const { session } = useClient();
    const { folder, updater } = useFolder();
    const { stored, live } = useStore(folder);
    const { isPrepared, problem } = useStore(updater);

    if (session.shared) return <p className="al-note offline">{t("folder.sharedComputer")}</p>;
    if (problem)
        return (
            <p className="al-note urgent">
                <b>{t("folder.problem")}</b> {t(PROBLEM_TEXTS[problem])}{" "}
                {problem === "certificate" && <a href="/certificate">{t("folder.installCertificate")}</a>}
            </p>
        );

    const isOutdated = live !== null && live.version !== stored?.version;
    if (!stored?.isComplete || isOutdated || isPrepared === false)
        return <p className="al-note urgent">{t("folder.notStored")}</p>;

    const sizeBytes = stored.items.reduce((sum, one) => sum + one.size_bytes + new Blob([one.item.text ?? ""]).size, 0);
    return <p className="sm muted">{t("folder.stored", { size: formatSize(sizeBytes, language) })}</p>;
}
