/** Imports people from a spreadsheet: choose a file, check the preview, import. */
import { useState } from "react";
import { importedPeople } from "../../../client/admin/invitationCards.ts";
import {
    importPeople,
    previewImport,
    type ImportLine,
    type ImportPreview,
} from "../../../client/admin/peopleImport.ts";
import { assignColumn, hasName, recogniseColumns, type Columns } from "../../../model/admin/import/columns.ts";
import { readPeople } from "../../../model/admin/import/people.ts";
import type { TableRow } from "../../../model/admin/import/table.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { router } from "../../router.ts";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { Page } from "../parts/PageLayout.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { ColumnChoice } from "./ColumnChoice.tsx";
import { FileChoice } from "./FileChoice.tsx";
import { ImportResult } from "./ImportResult.tsx";
import { ImportTable } from "./ImportTable.tsx";
import { Progress } from "./Progress.tsx";
import "./import.css";

interface OpenList {
    fileName: string;
    headings: readonly string[];
    rows: readonly TableRow[];
}

export function ImportPage() {
    const t = useTranslation();
    const admin = useAdminApi();
    const [list, setList] = useState<OpenList | null>(null);
    const [columns, setColumns] = useState<Columns>([]);
    const [departmentRooms, setDepartmentRooms] = useState(true);
    const [preview, setPreview] = useState<ImportPreview | null>(null);
    const [progress, setProgress] = useState<{ done: number; all: number } | null>(null);
    const [refused, setRefused] = useState<readonly ImportLine[] | null>(null);
    const action = useAsyncAction();
    const show = (done: number, all: number): void => setProgress({ done, all });

    const check = async (open: OpenList, fields: Columns, rooms: boolean, confirmed: number[] = []): Promise<void> => {
        setPreview(null);
        if (!hasName(fields)) return;
        const people = readPeople(open.rows, fields, rooms).map(({ line, person }) => ({
            line,
            person: { ...person, confirmed: confirmed.includes(line) },
        }));
        await action.run(async () => setPreview(await previewImport(admin, people, show)));
        setProgress(null);
    };
    const choose = (fileName: string, [head, ...rows]: TableRow[]): void => {
        const open = { fileName, headings: head?.cells ?? [], rows };
        const fields = recogniseColumns(open.headings);
        setList(open);
        setColumns(fields);
        void check(open, fields, departmentRooms);
    };
    const restart = (): void => {
        setList(null);
        setPreview(null);
        action.clear();
    };
    const changing = preview?.lines.filter(({ effect }) => effect === "created" || effect === "changed") ?? [];
    const unconfirmed =
        preview?.lines.filter(({ problem }) => problem === "unconfirmed_account").map(({ line }) => line) ?? [];
    const start = async (): Promise<void> => {
        if (!preview) return;
        await action.run(async () => {
            const failed = await importPeople(admin, preview.lines, show);
            const created = changing.filter(
                ({ effect, line }) => effect === "created" && !failed.some((one) => one.line === line),
            );
            importedPeople.set(new Set(created.flatMap(({ userId }) => userId ?? [])));
            setRefused(failed);
        });
        setProgress(null);
    };

    if (preview && refused) {
        return (
            <Page title={t("adminImport.title")} state={list?.fileName}>
                <ImportResult preview={preview} refused={refused} />
            </Page>
        );
    }
    return (
        <Page
            title={t("adminImport.title")}
            state={list ? list.fileName : t("adminImport.about")}
            step={
                <>
                    {list && (
                        <Button disabled={action.busy} onClick={restart}>
                            {t("adminImport.otherFile")}
                        </Button>
                    )}
                    {preview && changing.length > 0 && (
                        <Button
                            variant="primary"
                            busy={action.busy}
                            disabled={action.busy}
                            onClick={() => void start()}
                        >
                            {t("adminImport.start", { count: changing.length })}
                        </Button>
                    )}
                </>
            }
        >
            {!list && <FileChoice onChoose={choose} onCancel={() => router.go({ page: "admin", section: "people" })} />}
            {list && (
                <ColumnChoice
                    headings={list.headings}
                    example={list.rows[0]?.cells ?? []}
                    columns={columns}
                    departmentRooms={departmentRooms}
                    disabled={action.busy}
                    onChange={(at, field) => {
                        const fields = assignColumn(columns, at, field);
                        setColumns(fields);
                        void check(list, fields, departmentRooms);
                    }}
                    onDepartmentRooms={(rooms) => {
                        setDepartmentRooms(rooms);
                        void check(list, columns, rooms);
                    }}
                />
            )}
            {list && progress && <Progress {...progress} />}
            <ErrorLine error={action.error} />
            {list && action.error && !preview && hasName(columns) && (
                <div>
                    <Button onClick={() => void check(list, columns, departmentRooms)}>{t("shell.tryAgain")}</Button>
                </div>
            )}
            {action.error && preview && <p className="hint">{t("adminImport.again")}</p>}
            {list && unconfirmed.length > 0 && (
                <div className="row wrap">
                    <p className="grow">{t("adminImport.unconfirmedHint")}</p>
                    <Button
                        disabled={action.busy}
                        onClick={() => void check(list, columns, departmentRooms, unconfirmed)}
                    >
                        {t("adminImport.confirmAccounts")}
                    </Button>
                </div>
            )}
            {list && preview && <ImportTable preview={preview} />}
        </Page>
    );
}
