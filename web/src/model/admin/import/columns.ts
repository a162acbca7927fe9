/** Recognises the columns of a list of people by their headings, in four languages. */

export const COLUMN_FIELDS = [
    "name",
    "firstName",
    "lastName",
    "username",
    "department",
    "role",
    "site",
    "phone",
    "email",
    "rooms",
] as const;
export type ColumnField = (typeof COLUMN_FIELDS)[number];

/** What each column contains; null if it is not imported. */
export type Columns = readonly (ColumnField | null)[];

const HEADINGS: Record<ColumnField, string> = {
    name: "full name,display name,employee,person,anzeigename,mitarbeiter,mitarbeiterin,mitarbeitende,vor und nachname,name vorname,vorname name,nom complet,nom et prenom,prenom et nom,collaborateur,nome completo,nome e cognome,cognome e nome,nominativo,collaboratore,dipendente",
    firstName: "first name,firstname,given name,vorname,rufname,prenom",
    lastName: "last name,lastname,surname,family name,nachname,familienname,nom de famille,cognome",
    username:
        "username,user name,user id,login,account,benutzername,anmeldename,benutzer,kurzel,identifiant,nom d utilisateur,utilisateur,nome utente,utente",
    department:
        "department,unit,ward,division,team,office,organisational unit,organizational unit,abteilung,bereich,station,organisationseinheit,departement,service,unite,division,reparto,dipartimento,settore,servizio,ufficio",
    role: "role,job title,title,position,job,function,rolle,funktion,beruf,stelle,stellenbezeichnung,berufsbezeichnung,fonction,poste,profession,ruolo,funzione,mansione,qualifica,professione",
    site: "site,location,place of work,campus,branch,standort,arbeitsort,filiale,lieu de travail,succursale,sede,luogo di lavoro",
    phone: "phone,phone number,telephone,mobile,mobile phone,extension,tel,telefon,telefonnummer,telefon geschaftlich,mobil,mobiltelefon,handy,natel,durchwahl,telephone portable,portable,numero de telephone,telefono,numero di telefono,cellulare,interno",
    email: "email,e mail,mail,email address,e mail address,e mail adresse,emailadresse,mailadresse,courriel,adresse e mail,adresse electronique,posta elettronica,indirizzo e mail,indirizzo email",
    rooms: "room,rooms,group,groups,channel,channels,raum,raume,gruppe,gruppen,kanal,kanale,salon,salons,salle,salles,groupe,groupes,canal,canaux,stanza,stanze,gruppo,gruppi,canale,canali",
};

const FIELD_BY_HEADING = new Map(
    COLUMN_FIELDS.flatMap((field) => HEADINGS[field].split(",").map((heading) => [heading, field] as const)),
);

/** These headings mean the surname or the first name if the other one has its own column, and otherwise the whole name. */
const PART_OR_WHOLE: Record<string, ColumnField> = { name: "lastName", nom: "lastName", nome: "firstName" };

function simplify(heading: string): string {
    return heading
        .normalize("NFD")
        .replace(/\p{M}/gu, "")
        .toLowerCase()
        .replace(/[^a-z0-9]+/g, " ")
        .trim();
}

/** Headings of numbers and addresses often continue, as in "Tel. Geschäft". Private ones are not suggested. */
function contactField(heading: string): ColumnField | null {
    if (/priv|home|person|domicile|casa/.test(heading)) return null;
    if (/^(tel|telefono?|telephone|phone) /.test(heading)) return "phone";
    return /^e ?mail /.test(heading) ? "email" : null;
}

export function recogniseColumns(headings: readonly string[]): Columns {
    const simple = headings.map(simplify);
    const known = simple.map((heading) => FIELD_BY_HEADING.get(heading) ?? contactField(heading));
    const hasPart = known.includes("firstName") || known.includes("lastName");
    const seen = new Set<ColumnField>();
    return simple.map((heading, at) => {
        const part = PART_OR_WHOLE[heading];
        const field = part ? (hasPart ? part : "name") : known[at]!;
        // Of several phone numbers, the first one is imported.
        if (!field || seen.has(field)) return null;
        seen.add(field);
        return field;
    });
}

/** Assigns a field to a column. No other column has it then. */
export function assignColumn(columns: Columns, at: number, field: ColumnField | null): Columns {
    return columns.map((other, index) => (index === at ? field : other === field ? null : other));
}

export function hasName(columns: Columns): boolean {
    return columns.includes("name") || columns.includes("lastName") || columns.includes("firstName");
}
