/** What the import changes, line by line. Lines with a problem come first. */
import { useState, type ReactNode } from "react";
import type { ImportLine, ImportPreview, ImportProblem } from "../../../client/admin/peopleImport.ts";
import { formatCount } from "../../../model/admin/format.ts";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Table } from "../parts/Table.tsx";

type Effect = ImportLine["effect"] | "question" | "leftOut";

/** Not every line that is refused has an error. */
function effectOf({ effect, problem, choices }: ImportLine): Effect {
    if (problem === "inactive" || problem === "not_staff" || problem === "no_person") return "leftOut";
    return problem && choices ? "question" : effect;
}

const EFFECTS: Record<Effect, { label: TranslationKey; tone: string }> = {
    question: { label: "adminImport.question", tone: "urgent" },
    refused: { label: "adminImport.refused", tone: "critical" },
    created: { label: "adminImport.created", tone: "ok" },
    changed: { label: "adminImport.changed", tone: "" },
    unchanged: { label: "adminImport.unchanged", tone: "offline" },
    leftOut: { label: "adminImport.leftOut", tone: "offline" },
};
const ORDER = Object.keys(EFFECTS) as Effect[];

const PROBLEMS: Record<ImportProblem, TranslationKey> = {
    duplicate: "adminImport.duplicate",
    possible_duplicate: "adminImport.possibleDuplicate",
    shared_email: "adminImport.sharedEmail",
    shared_username: "adminImport.sharedUsername",
    namesake: "adminImport.namesake",
    many_namesakes: "adminImport.manyNamesakes",
    inactive: "adminImport.inactive",
    not_staff: "adminImport.notStaff",
    no_person: "adminImport.noPerson",
    unclear_date: "adminImport.unclearDate",
    extra_cells: "adminImport.extraCells",
    damaged_text: "adminImport.damagedText",
    invalid_name: "adminImport.invalidName",
    invalid_username: "adminImport.invalidUsername",
    reserved_username: "adminImport.reservedUsername",
    username_taken: "adminImport.usernameTaken",
    former_person: "adminImport.formerPerson",
    unconfirmed_account: "adminImport.unconfirmed",
    invalid_phone: "adminImport.invalidPhone",
    rounded_phone: "adminImport.roundedPhone",
    phone_without_country: "adminImport.phoneWithoutCountry",
    invalid_email: "adminImport.invalidEmail",
    field_too_long: "adminImport.fieldTooLong",
    invalid_group: "adminImport.invalidGroup",
};

const CHANGES: Record<string, TranslationKey> = {
    display_name: "adminPeople.name",
    department: "adminImport.department",
    role: "adminImport.role",
    site: "adminImport.site",
    phone: "adminPeople.phone",
    private_mobile: "adminImport.privateMobile",
    extension: "adminImport.extension",
    email: "adminPeople.mail",
    language: "adminImport.language",
    groups: "adminPeople.rooms",
};

const ROWS_SHOWN = 100;

const GROUPS_SHOWN = 30;

interface Props {
    preview: ImportPreview;
    /** The control for a line with choices. */
    question?: (line: ImportLine) => ReactNode;
}

export function ImportTable({ preview: { lines, newGroups }, question }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const [filter, setWanted] = useState<Effect | "all">("all");
    const [shown, setShown] = useState(ROWS_SHOWN);
    const count = (effect: Effect): number => lines.filter((line) => effectOf(line) === effect).length;
    const effects = ORDER.filter((effect) => count(effect) > 0);
    const wanted = effects.find((effect) => effect === filter) ?? "all";
    // A line keeps its place when it is answered.
    const rank = (line: ImportLine): number => (line.choices ? 0 : ORDER.indexOf(effectOf(line)));
    const names = newGroups.slice(0, GROUPS_SHOWN).join(", ") + (newGroups.length > GROUPS_SHOWN ? ", …" : "");
    const rows = lines
        .filter((line) => wanted === "all" || effectOf(line) === wanted)
        .sort((a, b) => rank(a) - rank(b) || a.line - b.line);
    const columns = [
        { head: t("adminImport.line"), figure: true, named: true, cell: (one: ImportLine) => one.line },
        {
            head: t("adminPeople.name"),
            cell: (one: ImportLine) => (
                <span className="who">
                    <Name of={one.person.display_name || "–"} className="b" />
                    {one.userId && <bdi className="dim sub">{one.person.username}</bdi>}
                    {one.choices && (
                        <bdi className="dim sub">
                            {[...new Set([one.person.role, one.person.phone, one.person.extension])]
                                .filter(Boolean)
                                .join(" · ")}
                        </bdi>
                    )}
                </span>
            ),
        },
        { head: t("adminPeople.rooms"), cell: (one: ImportLine) => <bdi>{one.person.groups.join(", ")}</bdi> },
        {
            head: t("adminPeople.state"),
            cell: (one: ImportLine) => <EffectCell line={one}>{one.choices && question?.(one)}</EffectCell>,
        },
    ];
    return (
        <>
            {newGroups.length > 0 && (
                <p className="muted sm adm-about">{t("adminImport.newRooms", { count: newGroups.length, names })}</p>
            )}
            <div className="row wrap adm-filters">
                <Segmented
                    label={t("adminImport.which")}
                    value={wanted}
                    onChange={setWanted}
                    options={[
                        { value: "all", label: `${t("admin.all")} ${formatCount(lines.length, language)}` },
                        ...effects.map((effect) => ({
                            value: effect,
                            label: `${t(EFFECTS[effect].label)} ${formatCount(count(effect), language)}`,
                        })),
                    ]}
                />
            </div>
            {/* Directly in the page, the table would shrink and scroll. */}
            <div>
                <Table
                    label={t("adminImport.title")}
                    rows={rows.slice(0, shown)}
                    columns={columns}
                    keyOf={(one) => String(one.line)}
                />
            </div>
            {rows.length > shown && (
                <div>
                    <Button onClick={() => setShown(shown + 5 * ROWS_SHOWN)}>{t("admin.more")}</Button>
                </div>
            )}
        </>
    );
}

function EffectCell({ line, children }: { line: ImportLine; children: ReactNode }) {
    const t = useTranslation();
    const { label, tone } = EFFECTS[effectOf(line)];
    const details = line.problem
        ? t(PROBLEMS[line.problem], { line: line.sameAs ?? "" })
        : line.changes.map((change) => t(CHANGES[change] ?? "adminPeople.name")).join(", ");
    return (
        <span className="import-effect">
            <span className={`tag ${tone}`}>{t(label)}</span> <span className="sm muted">{details}</span>
            {children}
        </span>
    );
}
