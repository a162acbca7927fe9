// Reading lists of people from text files.
import { describe, expect, test } from "vitest";
import { assignColumn, hasName, recogniseColumns, repeatedHeadings } from "../src/model/admin/import/columns.ts";
import { toList } from "../src/model/admin/import/list.ts";
import { readPeople } from "../src/model/admin/import/people.ts";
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
                ["3E1", "12"],
            ],
            ";",
        );
        expect(parseTable(text.slice(1)).map(({ cells }) => cells)).toEqual([
            ["Name", 'a;"b"'],
            ["'=1+1", "+41 44 555 01 02"],
            ["'3E1", "12"],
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
        expect(recogniseColumns(["Name", "Shoe size", "Telefon", "Mobil"])).toEqual(["name", null, "phone", "mobile"]);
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

test("qualified headings are recognised, except private ones", () => {
    expect(recogniseColumns(["Tel. privat", "Tel. Geschäft", "E-Mail Geschäft"])).toEqual([null, "phone", "email"]);
});

test.each([
    "Mobile (private)",
    "Mobile phone, personal",
    "Natel (privat)",
    "Portable personnel",
    "Cellulare (personale)",
])("%s is the private number", (heading) =>
    expect(recogniseColumns([heading, "Mobile"])).toEqual(["privateMobile", "mobile"]),
);

test.each([
    ["Personal details,,,Work", "privateMobile", null],
    [",Persönliche Angaben,,Geschäft", "privateMobile", null],
    [",Données personnelles,,Travail", "privateMobile", null],
    ["Dati personali,,,Lavoro", "privateMobile", null],
    ["Privat,,,Geschäft", "privateMobile", null],
    [",Emergency contact,,Work", null, null],
    ["Personal,,,", "mobile", "email"],
    ["Private clinic Bethanien,,,", "mobile", "email"],
])("below “%s”, Mobile is %s and Email is %s", (groups, mobile, email) => {
    const table = parseTable(
        `${groups}\nName,Mobile,Email,Phone\nAnna Meier,079 555 01 01,a@example.org,031 555 01 01`,
    );

    expect(toList("", table).columns).toEqual(["name", mobile, email, "phone"]);
});

function read(file: string | Uint8Array) {
    const bytes = typeof file === "string" ? new TextEncoder().encode(file) : file;
    const { rows, columns } = toList("", parseTable(decodeText(bytes)));
    expect(hasName(columns)).toBe(true);
    return readPeople(rows, columns, true, Date.UTC(2030, 5, 15));
}

const CLEAN = "Name,Department,Role,Phone,Email\nZoë Lüthi,Care,Nurse,079 555 01 01,zoe@example.org";
const ROW = "Care;Nurse;079 555 01 01;zoe@example.org";

test.each<[string, string | Uint8Array]>([
    [
        "Entra",
        "userPrincipalName,displayName,surname,mail,givenName,id,userType,jobTitle,department,accountEnabled,usageLocation,telephoneNumber,mobilePhone,alternateEmailAddress\n" +
            "Zoe@example.org,Lüthi Zoë,Lüthi,zoe@example.org,Zoë,7,Member,Nurse,Care,True,CH,044 555 01 01,079 555 01 01,z@home.example",
    ],
    [
        "Entra's template",
        "version:v1.0\nName [displayName] Required,User name [userPrincipalName] Required,Block sign in (Yes/No) [accountEnabled] Required,Job title [jobTitle],Department [department],Mobile phone [mobile],Mail\n" +
            "Zoë Lüthi,zoe@example.org,No,Nurse,Care,079 555 01 01,zoe@example.org",
    ],
    [
        "Export-Csv",
        utf16(
            '#TYPE Selected.Microsoft.ActiveDirectory.Management.ADUser\r\n"Name";"GivenName";"Surname";"Enabled";"Title";"Department";"MobilePhone";"OfficePhone";"EmailAddress";"Manager"\r\n' +
                '"zluethi";"Zoë";"Lüthi";"True";"Nurse";"Care";"Microsoft.ActiveDirectory.Management.ADPropertyValueCollection";"079 555 01 01";"zoe@example.org";"CN=A,DC=b"',
        ),
    ],
    [
        "csvde",
        "DN,cn,sn,givenName,title,department,mobile,proxyAddresses,userAccountControl\n" +
            '"CN=Z,DC=b","Lüthi, Zoë",Lüthi,Zoë,Nurse,Care,079 555 01 01,smtp:old@example.org;SMTP:zoe@example.org,66048',
    ],
    [
        "Outlook",
        "Title,First Name,Middle Name,Last Name,Department,Job Title,Assistant's Phone,Business Fax,Business Phone,Home Phone,Mobile Phone,Account,E-mail Type,E-mail Address,E-mail 2 Address\n" +
            "Ms.,Zoë,,Lüthi,Care,Nurse,1,2,3,4,079 555 01 01,,SMTP,zoe@example.org,z@home.example",
    ],
    [
        "German Outlook",
        latin(
            `Anrede;Vorname;Weitere Vornamen;Nachname;Abteilung;Position;Mobiltelefon;E-Mail-Adresse\rFrau;Zoë;;Lüthi;${ROW}`,
        ),
    ],
    ["French HR", `Titre;Nom;Prénom(s);Service;Fonction;N° de portable;Courriel\nMme;Lüthi;Zoë;${ROW}`],
    ["Italian HR", `Titolo;Cognome e nome;Reparto;Mansione;Cell. aziendale;E-mail\nSig.ra;Lüthi Zoë;${ROW}`],
    ["two languages", `Name / Nom;Vorname / Prénom;Abteilung / Service;Funktion;Natel;Mail\nLüthi;Zoë;${ROW}`],
    ["titles", `Staff, by name\nAbteilung;all\n\nName;Abteilung;Funktion;Tel;Mail\n-----;---\nLüthi, Zoë;${ROW}`],
    ["a declared separator", `sep=;\nName;Vorname;Abteilung;Funktion;Tel;Mail\nZoë Lüthi;Zoë;${ROW}`],
    ["a second page", `${CLEAN}\n${CLEAN.split("\n")[0]}`],
    ["a repeated heading", `Name;Tel;Abteilung;Funktion;Tel;Mail\nZoë Lüthi;n/a;${ROW}`],
    ["a superior", `Name;E-Mail Vorgesetzte;Abteilung;Funktion;Tel;Mail\nZoë Lüthi;boss@example.org;${ROW}`],
    ["wrapped values", CLEAN.replace("079 555 01 01", '="079 555 01 01"').replace(/zoe@.*/, "Zoë <$&>")],
    ["UTF-16 without a mark", utf16(CLEAN).subarray(2)],
    ["separate accents", CLEAN.normalize("NFD")],
    ["Excel for Mac", latin(CLEAN.replace("ë", "\x91").replace("ü", "\x9f"))],
    ["MS-DOS", latin(CLEAN.replace("ë", "\x89").replace("ü", "\x81"))],
])("the people are those of a clean list: %s", (_, file) => {
    expect(read(file).map(({ person, problem }) => [person, problem])).toEqual([[read(CLEAN)[0]!.person, undefined]]);
});

test.each([
    ["Name", "Meier, Anna (IT)", "Anna Meier (IT)", "a.meier"],
    ["Name", "Anna Meier, PhD", "Anna Meier, PhD", "a.meier"],
    ["Name", "von Arx, Jürg", "Jürg von Arx", "j.vonarx"],
    ["Name Vorname", "von Arx Jürg", "Jürg von Arx", "j.vonarx"],
    ["Nom et prénom", "DA SILVA Jean Luc", "Jean Luc DA SILVA", "j.dasilva"],
    ["Cognome e nome", "Rossi Maria Grazia", "Rossi Maria Grazia", "r.grazia"],
    ["Vorname;Vorname 2;Name;Benutzer 1", "Anna;Lea;Meier;x", "Anna Meier", "a.meier"],
    ["Name;Surname", "Anna;Null", "Anna Null", "a.null"],
    ["Name;Login", "Anna Meier;CLINIC\\AMeier", "Anna Meier", "ameier"],
    ["Name;Login", "Anna Meier;am@example.org", "Anna Meier", "am"],
])("names are read: %s, %s", (headings, row, name, username) => {
    expect(read(`${headings}\n${row}`)[0]!.person).toMatchObject({ display_name: name, username });
});

test("a title is a role unless it is a form of address", () => {
    const roles = read("Name;Title\nA B;Dr. med.\nC D;Mrs\nE F;Driver").map(({ person }) => person.role);
    expect(roles).toEqual([null, null, "Driver"]);
});

test.each([
    ["Enabled", "False", "inactive"],
    ["Aktiv", "WAHR", undefined],
    ["Statut", "Sortie", "inactive"],
    ["Block credential", "True", "inactive"],
    ["userAccountControl", "514", "inactive"],
    ["userType", "Guest", "not_staff"],
    ["UPN", "a_b.example#EXT#@c.example", "not_staff"],
    ["Austritt", "31.05.2030", "inactive"],
    ["Austritt", "15.06.2030", undefined],
    ["Austritt", "45000", "inactive"],
    ["Austritt", "1900-01-01", undefined],
    ["Termination date", "01/12/2030", "unclear_date"],
    ["Department", "Care;night", "extra_cells"],
    ["Department", "K?che", "damaged_text"],
])("lines that must not become accounts are named: %s, %s", (heading, value, problem) => {
    expect(read(`Name;${heading}\nAnna Meier;${value}`)[0]!.problem).toBe(problem);
});

test("subheadings and totals are not people, and a stray quote costs nobody", () => {
    const lines = read(
        'Name;Team;Role\nCare;;\n"Nad Frei;a;b\n"Bo" Roth;a;b\nUrs Page;a;b\nEva Egli;;\nA B;a;b\nTotal;5;',
    );
    expect(lines.filter(({ problem }) => problem === "no_person").map(({ line }) => line)).toEqual([2, 8]);
    expect(lines).toHaveLength(7);
});

test("unclear names are a question", () => {
    expect(hasName(recogniseColumns(["Surname", "Called"]))).toBe(false);
    const headings = ["Name", "Name", "Team"];
    expect(hasName(recogniseColumns(headings))).toBe(false);
    expect(repeatedHeadings(headings, recogniseColumns(headings))).toEqual(["Name"]);
    expect(toList("", parseTable("Anna Meier;anna@example.org\nUrs Graf;urs@example.org")).rows).toHaveLength(2);
});
