// @vitest-environment jsdom
// Importing people from spreadsheets.
import { deflateRawSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import type { AdminApi } from "../src/client/admin/admin.ts";
import { importPeople, previewImport } from "../src/client/admin/peopleImport.ts";
import { isWorkbook, readWorkbook } from "../src/client/admin/workbook.ts";
import { assignColumn, recogniseColumns } from "../src/model/admin/import/columns.ts";
import { readPeople, type ImportedPerson } from "../src/model/admin/import/people.ts";
import { decodeText, formatTable, parseTable } from "../src/model/admin/import/table.ts";

const utf16 = (text: string): Uint8Array => new Uint8Array(Buffer.from(`\ufeff${text}`, "utf16le"));
const latin = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "latin1"));

describe("text files", () => {
    test("are decoded as Excel writes them", () => {
        const text = "Name;Büro\r\nZoë;Genève";
        const utf8 = new TextEncoder().encode(`\ufeff${text}`);
        for (const bytes of [utf8, utf8.subarray(3), utf16(text), latin(text)]) expect(decodeText(bytes)).toBe(text);
        expect(() => decodeText(latin("\x89PNG\r\n\x1a\n\0\0\0\rIHDR"))).toThrow();
    });

    test("are parsed with every separator, with quotes and line breaks", () => {
        const rows = [
            { line: 1, cells: ["Name", "Rooms"] },
            { line: 3, cells: ['Nadia "Nad" Frei', "a;b,\nc"] },
            { line: 5, cells: ["Beat", ""] },
        ];
        for (const separator of [";", ",", "\t"]) {
            const quoted = `"Nadia ""Nad"" Frei"${separator}"a;b,\nc"`;
            expect(parseTable(`Name${separator}Rooms\r\n${separator}\r\n${quoted}\r\nBeat${separator}`)).toEqual(rows);
        }
        expect(parseTable('sep=|\r\n"a|b"|c')).toEqual([{ line: 2, cells: ["a|b", "c"] }]);
        expect(parseTable("Name\n")).toEqual([{ line: 1, cells: ["Name"] }]);
        expect(parseTable('a;b\n"never closed;c')).toHaveLength(2);
    });

    test("are written so that they can be read again, and contain no formulas", () => {
        const text = formatTable(
            [
                ["Name", 'a;"b"'],
                ["=1+1", "+41 44 555 01 02"],
            ],
            ";",
        );
        expect(parseTable(text.slice(1)).map(({ cells }) => cells)).toEqual([
            ["Name", 'a;"b"'],
            ["'=1+1", "+41 44 555 01 02"],
        ]);
    });
});

describe("columns", () => {
    test("are recognised in four languages", () => {
        const fields = ["firstName", "lastName", "username", "department", "role", "phone", "email", "rooms"];
        for (const headings of [
            "First name,Last name,Username,Department,Role,Phone,Email,Rooms",
            "Vorname,Name,Benutzername,Abteilung,Funktion,Telefon,E-Mail,Räume",
            "Prénom,Nom,Nom d’utilisateur,Service,Fonction,Téléphone,E-mail,Salons",
            "Nome,Cognome,Nome utente,Reparto,Ruolo,Telefono,E-mail,Stanze",
        ])
            expect(recogniseColumns(headings.split(","))).toEqual(fields);
        expect(recogniseColumns(["Name", "Shoe size", "Telefon", "Mobil"])).toEqual(["name", null, "phone", null]);
        expect(recogniseColumns(["Nom"])).toEqual(["name"]);
    });

    test("have different fields after a correction", () => {
        expect(assignColumn(["name", "role", null], 2, "name")).toEqual([null, "role", "name"]);
    });
});

test("people get usernames that they know, or names without umlauts", () => {
    const rows = parseTable(
        "Name;Mail;Abteilung;Räume;Tel\nBeat Lüthi;;IT;Bed coordination, IT;Tel. 044 – 1\nZoë Çelik;zoe.celik@example.org;;;",
    );
    const people = readPeople(rows.slice(1), recogniseColumns(rows[0]!.cells), true).map(({ person }) => person);
    expect(people[0]).toMatchObject({
        username: "b.luethi",
        suggested: true,
        display_name: "Beat Lüthi",
        groups: ["IT", "Bed coordination"],
        phone: "Tel. 044 – 1",
    });
    expect(people[1]).toMatchObject({ username: "zoe.celik", email: "zoe.celik@example.org", groups: [] });
});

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

test("the first sheet of a workbook is read", async () => {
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
    expect(await readWorkbook(bytes)).toEqual([
        { line: 1, cells: ["Name", "", "Phone"] },
        { line: 4, cells: ["Nadia Frei", "", "41445550102"] },
    ]);
    await expect(readWorkbook(bytes.slice(0, 100))).rejects.toThrow("ZIP");
});

/** Answers like the server, for a list of existing usernames. */
function serverWith(existing: Record<string, string>): { admin: AdminApi; parts: number[] } {
    const parts: number[] = [];
    const call = (
        _method: string,
        _path: string,
        { body }: { body: { people: ImportedPerson[]; dry_run?: boolean } },
    ) => {
        if (!body.dry_run) parts.push(body.people.length);
        const people = body.people.map((person) => {
            let skip = person.skip;
            let username = person.username;
            for (let number = 2; ; number++) {
                const isSuitable = (existing[username] ?? person.display_name) === person.display_name;
                if (!person.suggested || (isSuitable && skip-- === 0)) break;
                username = `${person.username}${number}`;
            }
            const effect = username in existing ? "unchanged" : "created";
            if (!body.dry_run) existing[username] = person.display_name;
            return { username, user_id: `@${username}:here`, effect, changes: [], problem: null };
        });
        return Promise.resolve({ people, new_groups: [] });
    };
    return { admin: { call } as unknown as AdminApi, parts };
}

describe("the import", () => {
    const person = (line: number, name: string, more: Partial<ImportedPerson> = {}) => ({
        line,
        person: {
            username: "a.meier",
            suggested: true,
            skip: 0,
            display_name: name,
            department: null,
            role: null,
            site: null,
            phone: null,
            email: null,
            groups: [],
            ...more,
        },
    });

    test("distinguishes people with the same name, and finds lines that repeat a person", async () => {
        const { admin } = serverWith({ "a.meier": "Andreas Meier" });
        const people = [
            person(2, "Anna Meier", { email: "anna@example.org" }),
            person(3, "Anna Meier", { email: "a.m@example.org" }),
            person(4, "Anna Meier", { email: "ANNA@example.org" }),
            person(5, "Beat", { username: "beat", suggested: false }),
            person(6, "Berta", { username: "beat", suggested: false }),
        ];
        const { lines } = await previewImport(admin, people, () => undefined);
        expect(lines.map(({ person, problem, sameAs }) => [person.username, problem, sameAs])).toEqual([
            ["a.meier2", null, null],
            ["a.meier3", null, null],
            ["a.meier2", "duplicate", 2],
            ["beat", null, null],
            ["beat", "duplicate", 5],
        ]);
    });

    test("sends small parts, and has nothing to do the second time", async () => {
        const { admin, parts } = serverWith({});
        const people = Array.from({ length: 60 }, (_, at) => person(at + 2, `Person ${at}`, { username: `p${at}` }));
        const { lines } = await previewImport(admin, people, () => undefined);
        const progress: number[] = [];
        expect(await importPeople(admin, lines, (done) => progress.push(done))).toEqual([]);
        expect(parts).toEqual([25, 25, 10]);
        expect(progress).toEqual([0, 25, 50, 60]);
        const again = await previewImport(admin, people, () => undefined);
        expect(await importPeople(admin, again.lines, () => undefined)).toEqual([]);
        expect(parts).toHaveLength(3);
    });
});

test("qualified headings are recognised, except private ones", () => {
    expect(recogniseColumns(["Tel. privat", "Tel. Geschäft", "E-Mail Geschäft"])).toEqual([null, "phone", "email"]);
});
