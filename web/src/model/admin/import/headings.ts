/** What the headings of staff lists mean: those of people, Outlook, Entra, Active Directory and HR systems. */

export const COLUMN_FIELDS = [
    "name",
    "surnameFirst",
    "firstName",
    "lastName",
    "username",
    "principalName",
    "employeeNumber",
    "department",
    "role",
    "site",
    "mobile",
    "privateMobile",
    "phone",
    "extension",
    "email",
    "language",
    "rooms",
    "status",
    "disabled",
    "leavingDate",
] as const;
export type ColumnField = (typeof COLUMN_FIELDS)[number];

/** Without accents, spaces and punctuation. If a list has several headings of a field, the earlier one here is preferred. */
const HEADINGS: Record<ColumnField, string> = {
    name: `displayname fullname anzeigename angezeigtername vollstandigername vollername vorundnachname vornamename
        vornameundname vornamenachname vornameundnachname firstandlastname firstnamelastname nomcomplet nomdaffichage
        nomaffiche prenometnom prenomnom nomecompleto nomevisualizzato nomeecognome nomecognome employeename staffname
        mitarbeitername preferredfullname legalname nominativo name nom nome cn employee worker person mitarbeiter
        mitarbeiterin mitarbeitende collaborateur employe salarie collaboratore dipendente`,
    surnameFirst: `namevorname nameundvorname nachnamevorname nachundvorname nachnameundvorname familiennamevorname
        lastnamefirstname lastfirst surnamefirstname surnamegivenname nometprenom nomprenom nomprenoms cognomeenome
        cognomenome`,
    firstName: `firstname givenname vorname prenom rufname firstnames givennames vornamen prenoms forename forenames
        preferredfirstname legalfirstname employeefirstname prenomusuel nomeproprio first fname`,
    lastName: `lastname surname familyname nachname familienname nomdefamille cognome nomdusage nomusuel zuname
        preferredlastname legallastname employeelastname sn last lname`,
    username: `username samaccountname benutzername anmeldename benutzeranmeldename nomdutilisateur nomutilisateur
        nomeutente loginname logonname userlogonname login userid uid identifiant benutzer utilisateur utente account
        kurzel kuerzel`,
    principalName: `userprincipalname upn benutzerprinzipalname nomdutilisateurprincipal nomprincipaldelutilisateur
        nomeentitautente nomedellentitautente`,
    employeeNumber: `employeeid employeenumber employeeno personnelnumber staffnumber staffid personalnummer personalnr
        persnr pernr mitarbeiternummer mitarbeiternr manr matricule nomatricule numerodepersonnel matricola
        numeropersonale`,
    department: `department departmentname dept abteilung abteilungsname abt departement service reparto dipartimento
        ward station unit organisationalunit organizationalunit orgunit organisationseinheit orgeinheit oe unite
        uniteorganisationnelle unitaorganizzativa bereich settore servizio division team office ufficio`,
    role: `jobtitle role funktion fonction funzione rolle ruolo position positiontitle employeetitle businesstitle stellenbezeichnung
        funktionsbezeichnung berufsbezeichnung intituleduposte poste posizione mansione qualifica function job stelle
        tatigkeit emploi beruf profession professione title titel titre titolo`,
    site: `site standort sede workplace placeofwork worklocation arbeitsort lieudetravail luogodilavoro sededilavoro
        campus officelocation physicaldeliveryofficename burostandort location branch filiale niederlassung succursale office
        buro bureau ufficio`,
    mobile: "mobile mobilephone mobiltelefon mobil natel handy portable telephonemobile cellulare",
    privateMobile: `privatemobile personalmobile mobileprivate privatesmobiltelefon mobiltelefonprivat mobilprivat handyprivat
        privateshandy natelprivat portableprive mobileprive natelprive cellulareprivato`,
    phone: `businessphone officephone workphone telefongeschaftlich telephonebureau telephoneprofessionnel
        telefonoufficio telephonenumber phonenumber phone telephone telefon telefonnummer numerodetelephone telefono
        numeroditelefono tel businessphones festnetz rufnummer`,
    extension: `dect dectnummer extension ext ipphone internenummer intern nebenstelle kurzwahl durchwahl numerointerne interne
        numerointerno interno`,
    email: `email mail emailaddress emailadresse mailadresse primarysmtpaddress courriel adresseemail adressemail
        adressedemessagerie adresseelectronique postaelettronica indirizzoemail indirizzopostaelettronica
        indirizzodipostaelettronica windowsemailaddress proxyaddresses`,
    language: `preferredlanguage language correspondencelanguage sprache korrespondenzsprache bevorzugtesprache langue
        languedecorrespondance languepreferee lingua linguadicorrispondenza linguapreferita`,
    rooms: `room rooms group groups channel channels raum raume raeume gruppe gruppen kanal kanale salon salons salle
        salles groupe groupes canal canaux stanza stanze gruppo gruppi canale canali`,
    status: `enabled accountenabled active isactive status accountstatus employeestatus employmentstatus
        useraccountcontrol usertype recipienttypedetails aktiv aktiviert kontoaktiviert mitarbeiterstatus
        beschaftigungsstatus benutzertyp actif compteactive statut typedutilisateur attivo abilitato accountabilitato
        stato tipoutente`,
    disabled: `disabled accountdisabled inactive blocked blockcredential blocksignin signinblocked deaktiviert inaktiv
        gesperrt anmeldeinformationenblockieren desactive inactif disabilitato disattivato`,
    leavingDate: `leavingdate terminationdate exitdate employeeleavedatetime austritt austrittsdatum datedesortie sortie
        datededepart datacessazione datadicessazione datauscita datadiuscita`,
};

export interface Meaning {
    field: ColumnField;
    /** Lower is better. */
    rank: number;
}

const MEANINGS = new Map<string, Meaning[]>();
for (const field of COLUMN_FIELDS) {
    HEADINGS[field].split(/\s+/).forEach((key, rank) => {
        MEANINGS.set(key, [...(MEANINGS.get(key) ?? []), { field, rank }]);
    });
}

/** Headings of numbers and addresses have many forms, such as "Tel. Geschäft" and "Work email". */
const PATTERNS: [ColumnField, RegExp][] = [
    ["extension", /\b(dect|extension)\b|(tel|phone)\w* intern[eo]?\b/],
    ["mobile", /\b(mobile?|cell|gsm|portable|cellulare)\b|(mobile?|cell)(tel|phone|n)|natel|handy/],
    ["phone", /\btel\b|telefon|phone/],
    ["email", /\b(e?mail|courriel)\b|mailadd?ress/],
];
const PATTERN_RANK = 100;

/** Columns about somebody else. */
const OTHER_PERSON = /manager|supervisor|vorgesetzt|responsab|superi|assist|emergency|notfall|urgence|emergenza|spouse/;
/** Colleagues see numbers and addresses, so private ones are not suggested. Neither are columns that only describe one. */
const NO_CONTACT =
    /priv|home|personal|personnel|\bperso\b|domicile|casa|abitazione|fax|other|alternat|weitere|autre|altro|type?\b|tipo|display|angezeigt|affich|visualizz|nick|phonetic|company|firma|societ|\bcar\b|auto|voiture|radio|tty|verified|authentic/;

/** Any other word in such a heading could mean a private number, as in "Recovery phone". */
const WORK_CONTACT = new RegExp(
    `^(${`\\d|e|mail|courriel|add?ress?e?s?|tel|efono?|ephone|phones?|mobile?|cell|ular|gsm|portable|cellulare|natel|handy|dect|extension|ext
    |intern[eo]?|number|nummer|numero|nr|no?|work|business|office|desk|direct|direkt|primary|main|staff|employee|user|required|optional
    |geschaft|geschaeft|gesch|g|dienst|dienstl|beruf|lich|s|arbeit|buro|festnetz|bureau|professionnel|le|pro|prof|travail|fixe|de|di
    |ufficio|lavoro|aziendale|fisso|indirizzo`.replace(/\s/g, "")})+$`,
);

function words(heading: string): string {
    return heading
        .normalize("NFD")
        .replace(/\p{M}/gu, "")
        .toLowerCase()
        .replace(/[^a-z0-9]+/g, " ")
        .trim();
}

/** A heading without what does not change its meaning: "Group 2" is "group". */
export function headingKey(heading: string): string {
    return words(heading.replace(/\([^()]*\)|\[[^[\]]*\]|\brequired\b/gi, "")).replace(/ |\d+$/g, "");
}

/** Words that make a number the person's own, as in "Mobile (private)" and below "Personal details". */
const PERSONAL = new RegExp(
    `\\b(${[
        "(personal|private|home) (contact )?(details?|data|info|information|contacts?)",
        "(personliche|persoenliche|private) (angaben|daten|kontaktdaten)|personalien",
        "(donnees|coordonnees|informations) (personnelles|privees)",
        "(dati|recapiti|contatti|informazioni) (personali|privati|anagrafici)",
        "privat(e[rs]?|o)?|priv|privee?|personale?|personnel|perso|home",
    ].join("|")})\\b`,
);

/**
 * A column's heading, with the one above several columns if that makes it private. Below "Emergency contact", a name is
 * somebody else's. Below "Personal details", only numbers and addresses are private. `mayBeTitle`: the group is in the
 * first column, like "Private clinic" or "Personal", which is German for staff.
 */
export function headingInGroup(heading: string, group: string, mayBeTitle: boolean): string {
    const text = words(group);
    const isOtherPerson = /^(emergency contact|notfallkontakt|next of kin|contact d urgence)/.test(text);
    const isPersonal = mayBeTitle
        ? PERSONAL.exec(text)?.[0] === text && !/^perso(nale?|nnel)$/.test(text)
        : PERSONAL.test(text) || /^(priv|home)/.test(text);
    const isContact = PATTERNS.some(([, form]) => form.test(words(heading)));

    return (isOtherPerson && !mayBeTitle) || (isPersonal && isContact) ? `${group} ${heading}` : heading;
}

/** No heading is longer. */
const HEADING_CHARS_MAX = 120;

export function meaningsOf(heading: string): readonly Meaning[] {
    const text = words(heading);
    if (heading.length > HEADING_CHARS_MAX || heading.includes("@") || OTHER_PERSON.test(text)) return [];
    const key = headingKey(heading);
    // Entra's template says "Block sign in (Yes/No) [accountEnabled]" and "User name [userPrincipalName]".
    const attribute = key === "blocksignin" ? "" : (/\[(\w+)\]/.exec(heading)?.[1] ?? "");
    const exact = MEANINGS.get(key) ?? MEANINGS.get(text.replaceAll(" ", ""));
    if (exact?.[0]?.field === "privateMobile") return exact;
    if (PERSONAL.test(text) && meaningsOf(text.replace(PERSONAL, ""))[0]?.field.match(/^(mobile|privateMobile)$/))
        return [{ field: "privateMobile", rank: PATTERN_RANK }];
    const pattern = PATTERNS.find(([, form]) => form.test(text))?.[0];
    const isForWork = (word: string): boolean => MEANINGS.has(word) || (word.length < 30 && WORK_CONTACT.test(word));
    if (pattern && (NO_CONTACT.test(text) || !text.split(" ").every(isForWork))) return [];
    // The last one is for headings in two languages, such as "Vorname / Prénom".
    const keys = [attribute.toLowerCase(), text.replaceAll(" ", ""), key, headingKey(heading.split(/[/\n]/)[0]!)];
    const known = keys.map((one) => MEANINGS.get(one)).find(Boolean);
    // Outlook's "User 1" is a spare field, and "First name 2" is a middle name.
    const number = Number(/\d+$/.exec(text)?.[0] ?? 0);
    if (known && !pattern && known[0]!.field !== "rooms" && number > (known[0]!.field === "username" ? 0 : 1))
        return [];
    if (known && (pattern !== "mobile" || known[0]!.field === "mobile")) return known;
    return pattern ? [{ field: pattern, rank: PATTERN_RANK }] : [];
}
