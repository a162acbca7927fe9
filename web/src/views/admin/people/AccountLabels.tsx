import { serverNow } from "../../../client/serverTime.ts";
import type { Person } from "../../../client/admin/admin.ts";
import { accountLabels, type AccountLabel } from "../../../model/admin/accounts.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useTranslation } from "../../useTranslation.ts";

const WORDS: Record<AccountLabel, { words: TranslationKey; tone: string }> = {
    closed: { words: "adminPeople.closed", tone: "offline" },
    locked: { words: "adminPeople.locked", tone: "urgent" },
    suspended: { words: "adminPeople.suspended", tone: "urgent" },
    invited: { words: "adminPeople.invited", tone: "info" },
    shut: { words: "adminPeople.shut", tone: "" },
    administrator: { words: "adminPeople.administrator", tone: "" },
    guest: { words: "adminPeople.guest", tone: "info" },
    program: { words: "adminPeople.program", tone: "" },
};

export function AccountLabels({ person }: { person: Person }) {
    const t = useTranslation();
    const found = accountLabels(person, serverNow());
    if (found.length === 0) return null;
    return (
        <span className="row tags">
            {found.map((mark) => (
                <span key={mark} className={`tag ${WORDS[mark].tone}`}>
                    {t(WORDS[mark].words)}
                </span>
            ))}
        </span>
    );
}
