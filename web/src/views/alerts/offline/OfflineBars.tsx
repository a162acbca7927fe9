/** Above every page: what nobody has received yet, and why this device cannot work without a server. */
import { X } from "lucide-react";
import { useState } from "react";
import { IconButton } from "../../../design/Button.tsx";
import { useStore } from "../../../design/useStore.ts";
import { useTranslation } from "../../useTranslation.ts";
import { PROBLEM_TEXTS } from "../folder/labels.ts";
import { useFolder } from "../folder/useFolder.ts";
import { Undelivered } from "./Undelivered.tsx";
import "../alertCard.css";

export default function OfflineBars() {
    return (
        <>
            <Undelivered />
            <ProblemBar />
        </>
    );
}

function ProblemBar() {
    const t = useTranslation();
    const { folder, updater } = useFolder();
    const { live, stored } = useStore(folder);
    const { problem } = useStore(updater);
    const [isClosed, setClosed] = useState(false);

    // A private window is worth a banner only if there is something to miss.
    const hasItems = !!(live ?? stored)?.items.length;
    if (!problem || isClosed || (problem !== "certificate" && !hasItems)) return null;

    return (
        <div className="bar soft urgent" role="status">
            <span className="grow">
                <b>{t("folder.problem")}</b> {t(PROBLEM_TEXTS[problem])}{" "}
                {problem === "certificate" && (
                    <a className="bar-link" href="/certificate">
                        {t("folder.installCertificate")}
                    </a>
                )}
            </span>
            <IconButton label={t("link.later")} onClick={() => setClosed(true)}>
                <X className="i" aria-hidden="true" />
            </IconButton>
        </div>
    );
}
