/** Imports people from a spreadsheet: choose a file, check the preview, import. */
import { useRef, useState } from "react";
import { ImportSearch } from "../../../client/admin/importSearch.ts";
import { importedPeople } from "../../../client/admin/invitationCards.ts";
import {
    importPeople,
    isChanging,
    previewImport,
    type Answers,
    type ImportLine,
    type ImportPreview,
} from "../../../client/admin/peopleImport.ts";
import { assignColumn, hasName, type Columns } from "../../../model/admin/import/columns.ts";
import type { StaffList } from "../../../model/admin/import/list.ts";
import { readPeople, type PersonLine } from "../../../model/admin/import/people.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { router } from "../../router.ts";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { Page } from "../parts/PageLayout.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { AccountChoice } from "./AccountChoice.tsx";
import { ColumnChoice } from "./ColumnChoice.tsx";
import { FileChoice } from "./FileChoice.tsx";
import { ImportResult } from "./ImportResult.tsx";
import { ImportTable } from "./ImportTable.tsx";
import { PreviewNotes } from "./PreviewNotes.tsx";
import { Progress } from "./Progress.tsx";
import { SheetChoice } from "./SheetChoice.tsx";
import "./import.css";

/** A list, and what the administrator has decided about it. */
interface Draft {
    list: StaffList;
    columns: Columns;
    departmentRooms: boolean;
    people: readonly PersonLine[];
    answers: Answers;
}

export function ImportPage() {
    const t = useTranslation();
    const admin = useAdminApi();
    const [file, setFile] = useState<{ name: string; lists: readonly StaffList[] } | null>(null);
    const [draft, setDraft] = useState<Draft | null>(null);
    const [preview, setPreview] = useState<ImportPreview | null>(null);
    const [progress, setProgress] = useState<{ done: number; all: number } | null>(null);
    const [importing, setImporting] = useState(false);
    const [refused, setRefused] = useState<readonly ImportLine[] | null>(null);
    const search = useRef<ImportSearch | null>(null);
    const action = useAsyncAction();
    const show = (done: number, all: number): void => setProgress({ done, all });

    const check = async (next: Draft): Promise<void> => {
        setDraft(next);
        if (!hasName(next.columns)) return;
        search.current ??= new ImportSearch(admin);
        const server = search.current;
        const load = async () => setPreview(await previewImport(admin, next.people, show, next.answers, server));
        if (!(await action.run(load))) setPreview(null);
        setProgress(null);
    };
    const read = (list: StaffList, columns: Columns, departmentRooms = draft?.departmentRooms ?? true): void => {
        setPreview(null);
        search.current = null;
        const people = readPeople(list.rows, columns, departmentRooms);
        void check({ list, columns, departmentRooms, people, answers: new Map() });
    };
    const choose = (name: string, lists: readonly StaffList[]): void => {
        const list = lists.find(({ columns }) => hasName(columns)) ?? lists[0]!;
        setFile({ name, lists });
        read(list, list.columns);
    };
    const confirm = (open: Draft, lines: ReadonlySet<number>): void => {
        const people = open.people.map((one) =>
            lines.has(one.line) ? { ...one, person: { ...one.person, confirmed: true } } : one,
        );
        void check({ ...open, people });
    };
    const restart = (): void => {
        setDraft(null);
        setPreview(null);
        action.clear();
    };
    const start = async ({ lines }: ImportPreview): Promise<void> => {
        // What it has found is outdated from here on.
        search.current = null;
        setImporting(true);
        await action.run(async () => {
            const failed = await importPeople(admin, lines, show);
            const without = new Set(failed.map(({ line }) => line));
            const created = lines.filter(({ effect, line }) => effect === "created" && !without.has(line));
            importedPeople.set(new Set(created.flatMap(({ userId }) => userId ?? [])));
            setRefused(failed);
        });
        setImporting(false);
        setProgress(null);
    };

    if (!file || !draft) {
        return (
            <Page title={t("adminImport.title")} state={t("adminImport.about")}>
                <FileChoice onChoose={choose} onCancel={() => router.go({ page: "admin", section: "people" })} />
            </Page>
        );
    }
    if (preview && refused) {
        return (
            <Page title={t("adminImport.title")} state={file.name}>
                <ImportResult preview={preview} refused={refused} />
            </Page>
        );
    }
    // Without the preview, a step of the progress takes the same time for every length of the list.
    if (importing) {
        return (
            <Page title={t("adminImport.title")} state={file.name}>
                {progress && <Progress {...progress} />}
                <p className="hint">{t("adminImport.keepOpen")}</p>
            </Page>
        );
    }
    const { list, columns, answers } = draft;
    const count = preview?.lines.filter(isChanging).length ?? 0;
    return (
        <Page
            title={t("adminImport.title")}
            state={file.name}
            step={
                <>
                    <Button disabled={action.busy} onClick={restart}>
                        {t("adminImport.otherFile")}
                    </Button>
                    {preview && count > 0 && (
                        <Button variant="primary" disabled={action.busy} onClick={() => void start(preview)}>
                            {t("adminImport.start", { count })}
                        </Button>
                    )}
                </>
            }
        >
            {progress && !preview && <Progress {...progress} />}
            {file.lists.length > 1 && (
                <SheetChoice
                    lists={file.lists}
                    chosen={list}
                    disabled={action.busy}
                    onChoose={(other) => read(other, other.columns)}
                />
            )}
            <ColumnChoice
                key={list.sheet}
                list={list}
                columns={columns}
                departmentRooms={draft.departmentRooms}
                disabled={action.busy}
                onChange={(at, field) => read(list, assignColumn(columns, at, field))}
                onDepartmentRooms={(rooms) => read(list, columns, rooms)}
            />
            <ErrorLine error={action.error} />
            {action.error && !preview && hasName(columns) && (
                <div>
                    <Button onClick={() => void check(draft)}>{t("shell.tryAgain")}</Button>
                </div>
            )}
            {action.error && preview && <p className="hint">{t("adminImport.again")}</p>}
            {preview && (
                <>
                    <PreviewNotes
                        list={list}
                        lines={preview.lines}
                        disabled={action.busy}
                        onConfirm={(lines) => confirm(draft, lines)}
                    />
                    <ImportTable
                        preview={preview}
                        question={(line) => (
                            <AccountChoice
                                line={line}
                                answer={answers.get(line.line)}
                                disabled={action.busy}
                                onAnswer={(answer) =>
                                    void check({ ...draft, answers: new Map(answers).set(line.line, answer) })
                                }
                            />
                        )}
                    />
                </>
            )}
        </Page>
    );
}
