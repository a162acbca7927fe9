// Reading lists of people from Excel workbooks.
import { strToU8, zipSync } from "fflate";
import { expect, test } from "vitest";
import { isWorkbook, readGrids, readWorkbook, WorkbookTooLarge } from "../src/client/admin/workbook.ts";
import { toList } from "../src/model/admin/import/list.ts";
import { readPeople } from "../src/model/admin/import/people.ts";
import { parseTable } from "../src/model/admin/import/table.ts";

const TYPES = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

/** A workbook with sheets, by their attributes, and further parts. As some programs do, it has no folder `xl`. */
function workbook(sheets: Record<string, string>, parts: Record<string, string> = {}): Uint8Array {
    const link = (type: string, name: string) =>
        `<Relationship Id="${name}" Type="${TYPES}/${type}" Target="${name}.xml"/>`;
    const links = [
        ...Object.keys(sheets).map((_, at) => link("worksheet", `s${at}`)),
        ...Object.keys(parts).map((name) => link(name, name)),
    ];
    const list = Object.keys(sheets).map((attributes, at) => `<sheet ${attributes} r:id="s${at}"/>`);
    const files = [
        ["_rels/.rels", `<Relationships>${link("officeDocument", "book")}</Relationships>`],
        ["_rels/book.xml.rels", `<Relationships>${links.join("")}</Relationships>`],
        ["book.xml", `<workbook><sheets>${list.join("")}</sheets></workbook>`],
        ...Object.values(sheets).map((xml, at) => [`s${at}.xml`, `<worksheet>${xml}</worksheet>`]),
        ...Object.entries(parts).map(([name, xml]) => [`${name}.xml`, xml]),
    ];
    return zipSync(Object.fromEntries(files.map(([name, xml]) => [name, new Uint8Array(strToU8(xml!))])));
}

test("shared and inline texts are read", async () => {
    const bytes = workbook(
        {
            'name="People"': `<sheetData>
            <row r="1"><c r="A1" t="s"><v>0</v></c><c r="C1" t="inlineStr"><v>Phone</v><is><t>Phone</t><rPh><r><t>デンワ</t></r></rPh></is></c></row>
            <row r="2"><c r="A2"/><c r="B2" t="s"></c><c t="s" r="C2"/></row>
            <row r="4"><c r="A4" t="s"><v>1</v></c><c r="C4"><v>4.1445550102E10</v></c></row>
        </sheetData>`,
        },
        { sharedStrings: "<sst><si><t>Name</t></si><si><r><t>Nadia </t></r><r><t>Frei</t></r></si></sst>" },
    );
    expect(isWorkbook(bytes)).toBe(true);
    expect((await readWorkbook(bytes))[0]!.rows).toEqual([
        { line: 1, cells: ["Name", "", "Phone"] },
        { line: 4, cells: ["Nadia Frei", "", "41445550102"] },
    ]);
    await expect(readWorkbook(bytes.slice(0, 100))).rejects.toThrow("zip");
});

const text = (reference: string, value: string): string =>
    `<x:c r="${reference}" t="inlineStr"><x:is><x:t>${value}</x:t></x:is></x:c>`;

const styles = String.raw`<styleSheet><numFmts><numFmt numFmtId="164" formatCode="000\ 000\ 00\ 00"/><numFmt numFmtId="165" formatCode="&quot;+41 &quot;0"/></numFmts>
    <cellXfs>${[0, 164, 165, 14, 20].map((id) => `<xf numFmtId="${id}"/>`).join("")}</cellXfs></styleSheet>`;

test("visible sheets are read as Excel shows them, from the headings on", async () => {
    const bytes = workbook(
        {
            'name="Codes" state="hidden"': "",
            'name="Notes"': "",
            'name="R&amp;D"': `<x:sheetData><x:row r="1">${text("A1", "Staff")}</x:row>
            <x:row r="3">${text("A3", "Team")}${text("B3", "Name")}${text("C3", "Natel")}${text("D3", "Active")}</x:row>
            <x:row r="4">${text("A4", "R&amp;D")}${text("B4", "Zo&#235; Frei_x000D_")}<x:c s="1"><x:v>795550101</x:v></x:c><x:c t="b"><x:v>0</x:v></x:c></x:row>
            <x:row r="5" hidden="1"><x:c r="A5"/><x:c t="str"><x:f>A1</x:f><x:v>Urs Graf</x:v></x:c><x:c s="2"><x:v>795550102</x:v></x:c></x:row>
            </x:sheetData><x:mergeCells><x:mergeCell ref="A4:A5"/></x:mergeCells>`,
        },
        { styles },
    );
    expect(await readWorkbook(bytes)).toEqual([
        { name: "Notes", rows: [] },
        {
            name: "R&D",
            rows: [
                { line: 3, cells: ["Team", "Name", "Natel", "Active"] },
                { line: 4, cells: ["R&D", "Zoë Frei", "079 555 01 01", "FALSE"] },
                { line: 5, cells: ["R&D", "Urs Graf", "+41 795550102", ""], hidden: true },
            ],
        },
    ]);
});

test("a small file cannot fill the memory with empty cells", async () => {
    const sheet = `<row>${text("XFD1", "a")}</row>`.repeat(2000);
    const bytes = workbook({ 'name="a"': `<sheetData>${sheet}</sheetData>` });
    await expect(readWorkbook(bytes)).rejects.toThrow(WorkbookTooLarge);
});

test("a roster has whole dates and times, and a merged cell on each of its days", async () => {
    const sheet = `<sheetData><row r="1"><c s="3"><v>46391</v></c><c s="4"><v>0.291666666</v></c></row><row r="2">${text("A2", "N")}</row></sheetData>
        <mergeCells><mergeCell ref="A2:B2"/></mergeCells>`;
    const [grid] = await readGrids(workbook({ 'name="a"': sheet }, { styles }));
    expect(grid!.rows.map(({ cells }) => cells.join())).toEqual(["2027-01-04,07:00", "N,N"]);
});

function people(text: string) {
    const { rows, columns } = toList("", parseTable(text));
    return readPeople(rows, columns, false).map(({ person, problem }) => problem ?? person);
}

test("no private number reaches a profile by a guess", () => {
    for (const heading of [
        "Recovery Phone [MUST BE IN THE E.164 FORMAT]",
        "MFA phone",
        "Phone (mother)",
        "Telefon Angehörige",
    ])
        expect(people(`Name,${heading}\nAnna Meier,+41795550199`), heading).toMatchObject([{ phone: null }]);
    expect(people(",Privat\nName,Telefon\nAnna Meier,+41795550199")).toMatchObject([{ phone: null }]);
    expect(people("Name,Diensthandy\nAnna Meier,+41795550199")).toMatchObject([{ phone: "+41795550199" }]);
});

test("offices are no chats, and sums and leavers no people", () => {
    const list =
        "Name,Raum,FTE,Hours,Status,Leaving date\nAnna Meier,B 2/14,1,42,,31-Dec-2090\nBen Keller,C 1/14,1,42,Archived,\n";
    expect(people(`${list}Eva Roth,,1,42,,3. März 2020\nTotal,,3,126,,`)).toMatchObject([
        { groups: [] },
        "inactive",
        "inactive",
        "no_person",
    ]);
});

test("empty rows with a height do not make a workbook too large", async () => {
    const rows = Array.from({ length: 40_000 }, (_, at) => `<row ht="15" r="${at + 2}"${at % 2 ? "/>" : "></row>"}`);
    const bytes = workbook({
        'name="Plan"': `<sheetData><row r="1">${text("NZ1", "Night")}</row>${rows.join("")}</sheetData>`,
    });
    expect((await readGrids(bytes))[0]!.rows[0]!.cells.at(-1)).toBe("Night");
});
