/** Chooses which sheet of a workbook is shown. One with a question comes first. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { RosterSheet } from "./RosterSheet.tsx";

type Layout = Partial<Schemas["SheetLayout"]>;

interface Props {
    sheets: Schemas["SheetOverview"][];
    given: Layout[];
    onChange: (given: Layout[]) => void;
}

export function RosterSheets({ sheets, given, onChange }: Props) {
    const t = useTranslation();
    const [opened, setOpened] = useState<string>();
    const sheet =
        sheets.find(({ layout }) => layout.sheet === opened) ??
        sheets.find(({ problem }) => problem) ??
        sheets.find(({ layout }) => layout.form !== "left_out") ??
        sheets[0];
    if (!sheet) return null;

    const name = sheet.layout.sheet;
    const own = given.find((one) => one.sheet === name) ?? {};
    const change = (layout: Layout): void => {
        setOpened(sheet.question === "form" ? undefined : name);
        onChange([{ ...layout, sheet: name }, ...given.filter((one) => one.sheet !== name)]);
    };
    const readOnlyThis = (): void => {
        setOpened(name);
        onChange(
            sheets.map(({ layout }) =>
                layout.sheet === name
                    ? { ...own, sheet: name, form: layout.form }
                    : { sheet: layout.sheet, form: "left_out" },
            ),
        );
    };
    const hasOthers = sheets.some((other) => other !== sheet && other.layout.form !== "left_out");
    return (
        <section className="card al-box">
            <h2>{t("rosters.yourSheet")}</h2>
            <p className="hint">{t("rosters.sheetHint")}</p>
            {sheets.length > 1 && (
                <div className="row wrap roster-tabs">
                    {sheets.map(({ layout, problem }) => (
                        <Button
                            key={layout.sheet}
                            aria-pressed={layout.sheet === name}
                            onClick={() => setOpened(layout.sheet)}
                        >
                            {layout.sheet?.replace(/.*\//, "")} (
                            {t(
                                problem
                                    ? "rosters.question"
                                    : layout.form === "left_out"
                                      ? "rosters.leftOut"
                                      : "rosters.used",
                            )}
                            )
                        </Button>
                    ))}
                </div>
            )}
            <RosterSheet sheet={sheet} given={own} onChange={change} />
            {hasOthers && (
                <div>
                    <Button onClick={readOnlyThis}>{t("rosters.onlyThisSheet")}</Button>
                </div>
            )}
        </section>
    );
}
