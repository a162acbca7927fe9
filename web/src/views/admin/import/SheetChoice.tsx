/** Which sheet of a workbook is imported. */
import type { StaffList } from "../../../model/admin/import/list.ts";
import { useTranslation } from "../../useTranslation.ts";

interface Props {
    lists: readonly StaffList[];
    chosen: StaffList;
    disabled: boolean;
    onChoose: (list: StaffList) => void;
}

export function SheetChoice({ lists, chosen, disabled, onChoose }: Props) {
    const t = useTranslation();
    return (
        <label className="row wrap">
            {t("adminImport.sheets", { count: lists.length })}
            <select
                className="in adm-select"
                name="sheet"
                value={lists.indexOf(chosen)}
                disabled={disabled}
                onChange={(event) => onChoose(lists[Number(event.target.value)]!)}
            >
                {lists.map(({ sheet }, at) => (
                    <option key={at} value={at}>
                        {sheet}
                    </option>
                ))}
            </select>
        </label>
    );
}
