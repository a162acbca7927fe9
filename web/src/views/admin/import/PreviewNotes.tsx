/** What the administrator should know or decide about the whole list. */
import type { ImportLine } from "../../../client/admin/peopleImport.ts";
import type { StaffList } from "../../../model/admin/import/list.ts";
import { Button } from "../../../design/Button.tsx";
import { useTranslation } from "../../useTranslation.ts";

interface Props {
    list: StaffList;
    lines: readonly ImportLine[];
    disabled: boolean;
    onConfirm: (lines: ReadonlySet<number>) => void;
}

export function PreviewNotes({ list, lines, disabled, onConfirm }: Props) {
    const t = useTranslation();
    const hidden = list.rows.filter((row) => row.hidden).length;
    const oneWord = lines.filter(({ person }) => /^\p{Script=Latin}\S*$/u.test(person.display_name)).length;
    const unconfirmed = lines.filter(({ problem }) => problem === "unconfirmed_account");
    const moved = lines.filter(({ isSoleNamesake }) => isSoleNamesake);
    const confirmation = (text: string, label: string, which: readonly ImportLine[]) => (
        <div className="row wrap">
            <p className="grow">{text}</p>
            <Button disabled={disabled} onClick={() => onConfirm(new Set(which.map(({ line }) => line)))}>
                {label}
            </Button>
        </div>
    );
    return (
        <>
            {oneWord > lines.length / 2 && <p>{t("adminImport.oneWord")}</p>}
            {hidden > 0 && <p>{t("adminImport.hiddenRows", { count: hidden })}</p>}
            {unconfirmed.length > 0 &&
                confirmation(t("adminImport.unconfirmedHint"), t("adminImport.confirmAccounts"), unconfirmed)}
            {moved.length > 1 &&
                confirmation(t("adminImport.movedHint", { count: moved.length }), t("adminImport.samePeople"), moved)}
        </>
    );
}
