/** A sheet of a roster as it was read. The planner says here what its rows and columns contain. */
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Select } from "../../parts/controls.tsx";
import { useTranslation } from "../../useTranslation.ts";

type Layout = Partial<Schemas["SheetLayout"]>;
type Role = Schemas["ColumnRole"];

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
const FORMS = { across: "rosters.across", down: "rosters.down", left_out: "rosters.leaveSheetOut" } as const;
const ROLES = {
    name: "rosters.names",
    shift: "rosters.shifts",
    day: "rosters.dayColumn",
    start: "rosters.start",
    end: "rosters.end",
    week: "rosters.week",
    email: "rosters.email",
    names_of_shift: "rosters.namesOfShift",
    shifts_of_person: "rosters.shiftsOfPerson",
    left_out: "rosters.leftOut",
} as const;
const ROLES_ACROSS: Role[] = ["name", "shift", "day", "left_out"];
const USES = {
    date: "rosters.dates",
    name: "rosters.names",
    shift: "rosters.shifts",
    heading: "rosters.headings",
    outside: "rosters.outside",
    left_out: "rosters.leftOut",
} as const;
const QUESTIONS = {
    layout: "rosters.askLayout",
    form: "rosters.askForm",
    month: "rosters.askMonth",
    date_order: "rosters.askOrder",
    days: "rosters.askDays",
    days_per_date: "rosters.askLength",
} as const;
const LENGTHS = [1, 2, 3, 4, 5, 6, 7, 14];

interface Props {
    sheet: Schemas["SheetOverview"];
    /** What the planner has chosen in this import. */
    given: Layout;
    onChange: (given: Layout) => void;
}

function letters(index: number): string {
    const before = index < LETTERS.length ? "" : letters(Math.floor(index / LETTERS.length) - 1);
    return before + LETTERS[index % LETTERS.length];
}

export function RosterSheet(props: Props) {
    const t = useTranslation();
    const { sheet, given, onChange } = props;
    return (
        <>
            {sheet.question && (
                <p className="al-note urgent" role="alert">
                    {t(QUESTIONS[sheet.question])}
                </p>
            )}
            {sheet.question === "form" && (
                <div className="row wrap">
                    <Button onClick={() => onChange({ ...given, form: sheet.layout.form })}>
                        {t("rosters.readSheet")}
                    </Button>
                    <Button onClick={() => onChange({ ...given, form: "left_out" })}>
                        {t("rosters.leaveSheetOut")}
                    </Button>
                </div>
            )}
            <Choices {...props} />
            <Cells {...props} />
            <p className="row wrap sm roster-key">
                {Object.entries(USES).map(([use, label]) => (
                    <span key={use} data-use={use}>
                        {t(label)}
                    </span>
                ))}
            </p>
            {sheet.rows.length < sheet.row_count && (
                <p className="hint">{t("rosters.someRows", { shown: sheet.rows.length, all: sheet.row_count })}</p>
            )}
        </>
    );
}

function Choices({ sheet, given, onChange }: Props) {
    const t = useTranslation();
    const layout = { ...sheet.layout, ...given };
    const lines = sheet.rows.map(
        ({ line, cells }) => [line, `${line}: ${cells.filter(Boolean).join(", ").slice(0, 40)}`] as const,
    );
    const unanswered = [null, t("rosters.choose")] as const;
    const isLengthOpen = sheet.question === "days_per_date" && !layout.days_per_date;
    return (
        <div className="oc-fields">
            <Select<Layout["form"]>
                label={t("rosters.form")}
                value={layout.form}
                options={(["across", "down", "left_out"] as const).map((form) => [form, t(FORMS[form])] as const)}
                onChange={(form) => onChange({ form })}
            />
            {layout.form !== "left_out" && (
                <>
                    <Select
                        label={t(layout.form === "across" ? "rosters.dateRow" : "rosters.headingRow")}
                        value={layout.heading_row}
                        options={[...lines, [0, t("rosters.noRow")]]}
                        onChange={(heading_row) => onChange({ ...given, form: layout.form, heading_row, columns: [] })}
                    />
                    <Select<number | null>
                        label={t("rosters.daysPerDate")}
                        value={isLengthOpen ? null : (layout.days_per_date ?? 1)}
                        options={[
                            ...(isLengthOpen ? [unanswered] : []),
                            ...LENGTHS.map((days) => [days, `${days}`] as const),
                        ]}
                        onChange={(days_per_date) => onChange({ ...given, days_per_date })}
                    />
                    <Select<boolean | null>
                        label={t("rosters.order")}
                        value={layout.is_month_first ?? null}
                        options={[
                            sheet.question === "date_order" ? unanswered : [null, t("rosters.fromDates")],
                            [false, t("rosters.dayFirst")],
                            [true, t("rosters.monthFirst")],
                        ]}
                        onChange={(is_month_first) => onChange({ ...given, is_month_first })}
                    />
                    <Field
                        label={t("rosters.month")}
                        type="month"
                        placeholder="2027-01"
                        value={given.month ?? ""}
                        onChange={({ target }) => onChange({ ...given, month: target.value || null })}
                    />
                </>
            )}
        </div>
    );
}

function Cells({ sheet: { layout, rows, problem }, given, onChange }: Props) {
    const t = useTranslation();
    const columns = layout.columns;
    const chosen = given.columns ?? [];
    const leftOut = given.left_out_rows ?? layout.left_out_rows ?? [];
    const roles = layout.form === "across" ? ROLES_ACROSS : (Object.keys(ROLES) as Role[]);
    const setRole = (index: number, role: Role): void => {
        const form = layout.form === "left_out" ? "down" : layout.form;
        onChange({
            ...given,
            form,
            columns: [{ index, role, heading: "" }, ...chosen.filter((one) => one.index !== index)],
        });
    };
    const setRead = (key: string, isRead: boolean): void =>
        onChange({ ...given, left_out_rows: isRead ? leftOut.filter((one) => one !== key) : [...leftOut, key] });
    return (
        <div className="roster-cells">
            <table>
                <thead>
                    <tr>
                        <td />
                        {columns.map(({ index, role }) => (
                            <th key={index} scope="col">
                                {letters(index)}
                                <select
                                    aria-label={t("rosters.column", { letter: letters(index) })}
                                    data-role={role}
                                    value={chosen.find((one) => one.index === index)?.role ?? role}
                                    onChange={({ target }) => setRole(index, target.value as Role)}
                                >
                                    {roles.map((one) => (
                                        <option key={one} value={one}>
                                            {t(ROLES[one])}
                                        </option>
                                    ))}
                                </select>
                            </th>
                        ))}
                    </tr>
                </thead>
                <tbody>
                    {rows.map(({ line, key, cells, uses }) => (
                        <tr key={line}>
                            <th scope="row">
                                {line}
                                {line > (layout.heading_row ?? 0) && layout.form !== "left_out" && (
                                    <input
                                        type="checkbox"
                                        aria-label={t("rosters.readRow", { line })}
                                        checked={!leftOut.includes(key)}
                                        onChange={({ target }) => setRead(key, target.checked)}
                                    />
                                )}
                            </th>
                            {columns.map(({ index }) => (
                                <td
                                    key={index}
                                    title={cells[index]}
                                    data-use={cells[index] && !problem ? uses[index] : undefined}
                                >
                                    {cells[index]}
                                </td>
                            ))}
                        </tr>
                    ))}
                </tbody>
            </table>
        </div>
    );
}
