/** Chooses a file with a list of people, or drops it on the page. */
import { Download, FileSpreadsheet } from "lucide-react";
import { useRef, useState, type DragEvent } from "react";
import { isOldOrProtected, isWorkbook, readWorkbook, WorkbookTooLarge } from "../../../client/admin/workbook.ts";
import { toList, type StaffList } from "../../../model/admin/import/list.ts";
import { decodeText, formatTable, parseTable } from "../../../model/admin/import/table.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorText } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { COLUMN_LABELS, TEMPLATE_FIELDS } from "./columnLabels.ts";
import { saveFile } from "./saveFile.ts";

/** An export of 30,000 people from a directory is smaller. */
const BYTES_MAX = 50 << 20;
const ROWS_MAX = 100_000;
const COLUMNS_MAX = 1000;

interface Props {
    onChoose: (fileName: string, lists: StaffList[]) => void;
    onCancel: () => void;
}

export function FileChoice({ onChoose, onCancel }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const input = useRef<HTMLInputElement>(null);
    const [over, setOver] = useState(false);
    const [error, setError] = useState<string | null>(null);
    const read = async (file: File | undefined): Promise<void> => {
        if (!file) return;
        setError(null);
        try {
            if (file.size > BYTES_MAX) return setError(t("adminImport.tooLarge"));
            const bytes = new Uint8Array(await file.arrayBuffer());
            if (isOldOrProtected(bytes)) return setError(t("adminImport.oldOrProtected"));
            const sheets = isWorkbook(bytes)
                ? await readWorkbook(bytes)
                : [{ name: "", rows: parseTable(decodeText(bytes)) }];
            if (sheets.some(({ rows }) => rows.length > ROWS_MAX + 1 || (rows[0]?.cells.length ?? 0) > COLUMNS_MAX))
                return setError(t("adminImport.tooLarge"));
            const lists = sheets.map(({ name, rows }) => toList(name, rows)).filter(({ rows }) => rows.length > 0);
            if (lists.length === 0) return setError(t("adminImport.empty"));
            onChoose(file.name, lists);
        } catch (thrown) {
            setError(t(thrown instanceof WorkbookTooLarge ? "adminImport.tooLarge" : "adminImport.unreadable"));
        }
    };
    const drop = (event: DragEvent): void => {
        event.preventDefault();
        setOver(false);
        void read(event.dataTransfer.files[0]);
    };
    const template = (): void => {
        const headings = TEMPLATE_FIELDS.map((field) => t(COLUMN_LABELS[field]));
        // Excel expects the separator of the computer's region.
        const separator = language === "en" ? "," : ";";
        saveFile(`${t("adminImport.templateName")}.csv`, formatTable([headings], separator), "text/csv");
    };
    return (
        <div
            className={over ? "import-drop over" : "import-drop"}
            onDragOver={(event) => {
                event.preventDefault();
                setOver(true);
            }}
            onDragLeave={() => setOver(false)}
            onDrop={drop}
        >
            <FileSpreadsheet className="i xl" aria-hidden="true" />
            <h2>{t("adminImport.drop")}</h2>
            <p className="muted">{t("adminImport.formats")}</p>
            <input
                ref={input}
                type="file"
                name="people"
                accept=".csv,.txt,.tsv,.xlsx,.xlsm,.xls,text/csv"
                hidden
                onChange={(event) => {
                    void read(event.target.files?.[0]);
                    event.target.value = "";
                }}
            />
            <div className="row wrap">
                <Button variant="primary" onClick={() => input.current?.click()}>
                    {t("adminImport.choose")}
                </Button>
                <Button onClick={template}>
                    <Download className="i" aria-hidden="true" />
                    {t("adminImport.template")}
                </Button>
                <Button variant="plain" onClick={onCancel}>
                    {t("shell.cancel")}
                </Button>
            </div>
            {error && <ErrorText text={error} />}
        </div>
    );
}
