// Reading lists of people from Excel workbooks.
import { deflateRawSync } from "node:zlib";
import { expect, test } from "vitest";
import { isWorkbook, readWorkbook, WorkbookTooLarge } from "../src/client/admin/workbook.ts";

/** A ZIP archive as Excel writes it, without checksums, which the client does not use. */
function archive(files: Record<string, string>): Uint8Array<ArrayBuffer> {
    const parts: Buffer[] = [];
    const directory: Buffer[] = [];
    let offset = 0;
    for (const [name, text] of Object.entries(files)) {
        const content = deflateRawSync(Buffer.from(text));
        const header = Buffer.alloc(30);
        header.writeUInt32LE(0x04034b50, 0);
        header.writeUInt16LE(name.length, 26);
        const entry = Buffer.alloc(46);
        entry.writeUInt32LE(0x02014b50, 0);
        entry.writeUInt16LE(8, 10);
        entry.writeUInt32LE(content.length, 20);
        entry.writeUInt16LE(name.length, 28);
        entry.writeUInt32LE(offset, 42);
        parts.push(header, Buffer.from(name), content);
        directory.push(entry, Buffer.from(name));
        offset += 30 + name.length + content.length;
    }
    const end = Buffer.alloc(22);
    end.writeUInt32LE(0x06054b50, 0);
    end.writeUInt16LE(Object.keys(files).length, 10);
    end.writeUInt32LE(offset, 16);
    return new Uint8Array(Buffer.concat([...parts, ...directory, end]));
}

test("shared and inline texts are read", async () => {
    const bytes = archive({
        "xl/workbook.xml": `<workbook xmlns:r="r"><sheets><sheet name="People" r:id="rId7"/></sheets></workbook>`,
        "xl/_rels/workbook.xml.rels": `<Relationships><Relationship Id="rId7" Target="worksheets/sheet3.xml"/></Relationships>`,
        "xl/sharedStrings.xml": `<sst><si><t>Name</t></si><si><r><t>Nadia </t></r><r><t>Frei</t></r></si></sst>`,
        "xl/worksheets/sheet3.xml": `<worksheet><sheetData>
            <row r="1"><c r="A1" t="s"><v>0</v></c><c r="C1" t="inlineStr"><is><t>Phone</t></is></c></row>
            <row r="2"><c r="A2"/></row>
            <row r="4"><c r="A4" t="s"><v>1</v></c><c r="C4"><v>4.1445550102E10</v></c></row>
        </sheetData></worksheet>`,
    });
    expect(isWorkbook(bytes)).toBe(true);
    expect((await readWorkbook(bytes))[0]!.rows).toEqual([
        { line: 1, cells: ["Name", "", "Phone"] },
        { line: 4, cells: ["Nadia Frei", "", "41445550102"] },
    ]);
    await expect(readWorkbook(bytes.slice(0, 100))).rejects.toThrow("ZIP");
});

const text = (reference: string, value: string): string =>
    `<x:c r="${reference}" t="inlineStr"><x:is><x:t>${value}</x:t></x:is></x:c>`;

test("visible sheets are read as Excel shows them, from the headings on", async () => {
    const bytes = archive({
        "xl/workbook.xml": `<sheets><sheet name="Codes" state="hidden"/><sheet name="Notes"/><sheet name="R&amp;D"/></sheets>`,
        "xl/styles.xml": String.raw`<numFmt numFmtId="164" formatCode="000\ 000\ 00\ 00"/><numFmt numFmtId="165" formatCode="&quot;+41 &quot;0"/>
            <cellStyleXfs><xf numFmtId="0"/></cellStyleXfs><cellXfs><xf numFmtId="0"/><xf numFmtId="164"/><xf numFmtId="165"/></cellXfs>`,
        "xl/worksheets/sheet2.xml": "<worksheet><sheetData/></worksheet>",
        "xl/worksheets/sheet3.xml": `<x:row r="1">${text("A1", "Staff")}</x:row>
            <x:row r="3">${text("A3", "Team")}${text("B3", "Name")}${text("C3", "Natel")}${text("D3", "Active")}</x:row>
            <x:row r="4">${text("A4", "R&amp;D")}${text("B4", "Zo&#235; Frei_x000D_")}<x:c s="1"><x:v>795550101</x:v></x:c><x:c t="b"><x:v>0</x:v></x:c></x:row>
            <x:row r="5" hidden="1"><x:c r="A5"/><x:c t="str"><x:f>A1</x:f><x:v>Urs Graf</x:v></x:c><x:c s="2"><x:v>795550102</x:v></x:c></x:row>
            <x:mergeCell ref="A4:A5"/>`,
    });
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
    const bytes = archive({ "xl/workbook.xml": `<sheet name="a"/>`, "xl/worksheets/sheet1.xml": sheet });
    await expect(readWorkbook(bytes)).rejects.toThrow(WorkbookTooLarge);
});
