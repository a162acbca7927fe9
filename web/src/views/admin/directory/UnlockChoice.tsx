/** The server has to see a directory's password. The administrator chooses whether it unlocks messages all the same. */
import { useEffect, useState } from "react";
import { Button } from "../../../design/Button.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { showError } from "../../showError.ts";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { useAdminApi } from "../parts/useAdminApi.ts";

const CHOICES = [
    [true, "adminDirectory.unlockYes"],
    [false, "adminDirectory.unlockNo"],
] as const;

export function UnlockChoice() {
    const t = useTranslation();
    const admin = useAdminApi();
    const action = useAsyncAction();
    const [stored, setStored] = useState<{
        unlock_with_password: boolean;
        unlock_with_directory_password?: boolean | null;
    } | null>(null);
    const [picked, setPicked] = useState<boolean | null>(null);
    useEffect(() => void admin.call("get", "/settings").then(setStored, showError), [admin]);
    if (!stored?.unlock_with_password) return null;
    const saved = stored.unlock_with_directory_password ?? null;
    const save = () =>
        admin.call("patch", "/settings", { body: { unlock_with_directory_password: picked } }).then(setStored);
    return (
        <div className="stack dir-text" role="radiogroup" aria-label={t("adminDirectory.unlockTitle")}>
            <h3>{t("adminDirectory.unlockTitle")}</h3>
            {saved === null && <p className="b urgent ct">{t("adminDirectory.unlockUndecided")}</p>}
            {CHOICES.map(([value, label]) => (
                <label key={label} className="row">
                    <input
                        type="radio"
                        name="unlock"
                        checked={(picked ?? saved) === value}
                        onChange={() => setPicked(value)}
                    />
                    <span>{t(label)}</span>
                </label>
            ))}
            <ErrorLine error={action.error} />
            {(picked ?? saved) !== saved && (
                <div>
                    <Button variant="primary" disabled={action.busy} onClick={() => void action.run(save)}>
                        {t("adminDirectory.unlockSave")}
                    </Button>
                </div>
            )}
        </div>
    );
}
