/** Turns the file of a roster into the texts that the server reads. */
import { decode } from "../../model/admin/import/encoding.ts";
import { isOldOrProtected, isWorkbook, readGrids, WorkbookError, WorkbookTooLarge } from "./workbook.ts";
import type { Schemas } from "../alerts/api.ts";

const BYTES_MAX = 12 << 20;

export type RosterSheet = Schemas["RosterFile"] & { hiddenRows: number };

export async function readRoster(file: File): Promise<RosterSheet[]> {
    if (file.size > BYTES_MAX) throw new WorkbookTooLarge("the file is too large");
    const bytes = new Uint8Array(await file.arrayBuffer());
    if (isOldOrProtected(bytes)) throw new WorkbookError("the workbook is old or protected");
    if (!isWorkbook(bytes)) return [{ name: file.name, text: decode(bytes), hiddenRows: 0 }];
    const quote = (cell: string): string => (/["\t\r\n,;|]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
    const sheets = (await readGrids(bytes)).map(({ name, rows }) => ({
        name: `${file.name}/${name}`,
        text: rows
            .map(({ cells, hidden }) => (hidden ? "\t" : cells.map(quote).join("\t")))
            .join("\n")
            .trimEnd(),
        hiddenRows: rows.filter(({ cells, hidden }) => hidden && cells.some(Boolean)).length,
    }));
    if (!sheets.some(({ text }) => text)) throw new WorkbookError("the workbook is empty");
    return sheets.filter(({ text }) => text);
}
