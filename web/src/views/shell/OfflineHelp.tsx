/** Explains what works while no node answers. */
import { Check, Minus, X } from "lucide-react";
import { Button, IconButton } from "../../design/Button.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useTranslation } from "../useTranslation.ts";
import { EmergencyContacts } from "./EmergencyContacts.tsx";
import { useContinuity } from "../state/connection.ts";

const AVAILABLE_OFFLINE: readonly TranslationKey[] = [
    "link.worksRead",
    "link.worksWrite",
    "link.worksSearch",
    "link.worksFiles",
];
const UNAVAILABLE_OFFLINE: readonly TranslationKey[] = ["link.worksCalls", "link.worksPresence"];

export default function OfflineHelp({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const continuity = useContinuity();
    return (
        <aside className="pane flat still" aria-label={t("link.works")} data-region="panel">
            <header>
                <h2 className="grow">{t("link.works")}</h2>
                <IconButton label={t("shell.close")} onClick={onClose}>
                    <X className="i" aria-hidden="true" />
                </IconButton>
            </header>
            <div className="body">
                <EmergencyContacts />
                <ul>
                    {AVAILABLE_OFFLINE.map((key) => (
                        <li key={key} className="row">
                            <Check className="i ct ok" aria-hidden="true" /> {t(key)}
                        </li>
                    ))}
                    {UNAVAILABLE_OFFLINE.map((key) => (
                        <li key={key} className="row muted">
                            <Minus className="i" aria-hidden="true" />
                            <span>
                                {t(key)} <span className="dim">({t("link.notNow")})</span>
                            </span>
                        </li>
                    ))}
                </ul>
                <div>
                    <h4>{t("link.why")}</h4>
                    <p className="sm muted">{t(navigator.onLine ? "link.whyNodes" : "link.whyDevice")}</p>
                    <Button size="small" onClick={() => continuity?.nodeSelector.probeNow()}>
                        {t("link.tryNow")}
                    </Button>
                </div>
            </div>
        </aside>
    );
}
