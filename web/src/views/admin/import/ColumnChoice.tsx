/** What each column of the list contains, and what is unclear about them. */
import { useState } from "react";
import { hasName, repeatedHeadings, type Columns } from "../../../model/admin/import/columns.ts";
import { COLUMN_FIELDS, type ColumnField } from "../../../model/admin/import/headings.ts";
import type { StaffList } from "../../../model/admin/import/list.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorText } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { COLUMN_LABELS } from "./columnLabels.ts";

/** Exports of directories have up to a hundred columns. Of more than these, only the imported ones are shown at first. */
const COLUMNS_SHOWN = 10;

interface Props {
    list: StaffList;
    columns: Columns;
    departmentRooms: boolean;
    disabled: boolean;
    onChange: (at: number, field: ColumnField | null) => void;
    onDepartmentRooms: (rooms: boolean) => void;
}

export function ColumnChoice({ list, columns, departmentRooms, disabled, ...on }: Props) {
    const t = useTranslation();
    const { headings, examples } = list;
    const filled = [...columns.keys()].filter((at) => examples[at]);
    const repeated = repeatedHeadings(headings, columns);
    const [showsAll, setShowsAll] = useState(
        filled.length <= COLUMNS_SHOWN || !hasName(columns) || repeated.length > 0,
    );
    const shown = filled.filter((at) => showsAll || list.columns[at]);
    return (
        <section className="card import-columns" aria-label={t("adminImport.columns")}>
            <h2>{t("adminImport.columns")}</h2>
            <div className="import-fields">
                {shown.map((at) => (
                    <label key={at} className="import-field">
                        <b className="ell">{headings[at] || t("adminImport.column", { number: at + 1 })}</b>
                        <span className="sm muted ell">{examples[at]}</span>
                        <select
                            className="in adm-select"
                            value={columns[at] ?? ""}
                            disabled={disabled}
                            onChange={(event) => on.onChange(at, (event.target.value || null) as ColumnField | null)}
                        >
                            <option value="">{t("adminImport.ignored")}</option>
                            {COLUMN_FIELDS.map((one) => (
                                <option key={one} value={one}>
                                    {t(COLUMN_LABELS[one])}
                                </option>
                            ))}
                        </select>
                    </label>
                ))}
            </div>
            {shown.length < filled.length && (
                <div>
                    <Button onClick={() => setShowsAll(true)}>
                        {t("adminImport.otherColumns", { count: filled.length - shown.length })}
                    </Button>
                </div>
            )}
            {repeated.map((heading) => (
                <p key={heading}>{t("adminImport.repeatedHeading", { heading })}</p>
            ))}
            {columns.includes("department") && (
                <label className="row check">
                    <input
                        type="checkbox"
                        name="department-rooms"
                        checked={departmentRooms}
                        disabled={disabled}
                        onChange={(event) => on.onDepartmentRooms(event.target.checked)}
                    />
                    <span>
                        {t("adminImport.departmentRooms")}
                        <span className="hint">{t("adminImport.departmentRoomsHint")}</span>
                    </span>
                </label>
            )}
            {!hasName(columns) && <ErrorText text={t("adminImport.noName")} />}
        </section>
    );
}
