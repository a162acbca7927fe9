/** Who or what can restore a user's encrypted messages after a loss. */
import type { PersonDetails } from "../../../client/admin/admin.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useTranslation } from "../../useTranslation.ts";

export function HistoryFact({ history }: { history: PersonDetails["history"] }) {
    const t = useTranslation();
    if (history.key_backup_version === null && history.devices === 0) return null;
    return (
        <>
            <dt>{t("adminRecovery.history")}</dt>
            <dd>{t(wayOf(history))}</dd>
        </>
    );
}

function wayOf(history: PersonDetails["history"]): TranslationKey {
    if (history.recovery_officers) return "adminRecovery.historyOfficers";
    if (history.recovery_key && !history.lost_by_sign_out) return "adminRecovery.historyKey";
    if (history.password || history.passkeys > 0) return "adminRecovery.historySignIn";
    return "adminRecovery.historyNone";
}
