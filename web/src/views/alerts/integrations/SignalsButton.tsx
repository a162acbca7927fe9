/** Shows all signals of an alert from a source. The text of a summary has space only for the first ones. */
import { useState } from "react";
import { isFromSource, type Summary } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { SignalsDialog } from "./SignalsDialog.tsx";

export function SignalsButton({ alert }: { alert: Summary }) {
    const t = useTranslation();
    const [open, setOpen] = useState(false);
    if (!isFromSource(alert) || alert.sender.user_id.startsWith("source:cap:")) return null;
    return (
        <div>
            <Button size="small" onClick={() => setOpen(true)}>
                {t("alerts.allSignals")}
            </Button>
            {open && (
                <SignalsDialog
                    title={t("alerts.allSignals")}
                    load={(api) => api.signalsOfAlert(alert.id)}
                    onClose={() => setOpen(false)}
                />
            )}
        </div>
    );
}
