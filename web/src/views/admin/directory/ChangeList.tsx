/** What a run has changed or would change. */
import type { Changes } from "../../../client/directory/directory.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { formatCount } from "../../../model/admin/format.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

const LABELS: Record<Changes["kind"], TranslationKey> = {
    lock: "adminDirectory.changeLock",
    remove_member: "adminDirectory.changeRemove",
    create: "adminDirectory.changeCreate",
    link: "adminDirectory.changeLink",
    update: "adminDirectory.changeUpdate",
    unlock: "adminDirectory.changeUnlock",
    create_group: "adminDirectory.changeCreateGroup",
    rename_group: "adminDirectory.changeRenameGroup",
    add_member: "adminDirectory.changeAdd",
};

export function ChangeList({ changes, open }: { changes: Changes[]; open?: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    if (changes.length === 0) return <p className="sm muted">{t("adminDirectory.noChanges")}</p>;
    return (
        <div className="dir-changes">
            {changes.map(({ kind, count, names }) => (
                <details key={kind} open={open}>
                    <summary>
                        {t(LABELS[kind])} <b>{formatCount(count, language)}</b>
                    </summary>
                    <p className="sm muted dir-text">
                        {names.join(", ")}
                        {count > names.length && ", …"}
                    </p>
                </details>
            ))}
        </div>
    );
}
