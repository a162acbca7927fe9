//! The words of each language.
//!
//! A list has words in lower case, separated by spaces. A table has entries `written: spoken`, separated by
//! commas, and the first that matches counts. A `0` next to what is written demands a number on that side.

use alphorn_model::alert::Language;

pub(super) struct Vocabulary {
    pub(super) minus: &'static str,
    /// The dash of a range.
    pub(super) to: &'static str,
    /// A dash whose meaning is not clear.
    pub(super) dash: &'static str,
    /// Words whose number can be negative.
    pub(super) floors: &'static str,
    /// Words after which "3-14" can be one name.
    pub(super) addresses: &'static str,
    /// Other words that are followed by a code.
    pub(super) places: &'static str,
    /// Words that announce a range.
    pub(super) plurals: &'static str,
    /// Words that connect a number to its sentence.
    pub(super) links: &'static str,
    /// Short words that stay words in capitals, even alone.
    pub(super) short_words: &'static str,
    /// Abbreviations that are spelt even among shouted words, or although they are long.
    pub(super) initials: &'static str,
    /// Entries in lower case also match with capitals.
    pub(super) abbreviations: &'static str,
    /// The words for exactly one, if they differ, stand before a slash.
    pub(super) units: &'static str,
    pub(super) symbols: &'static str,
}

impl Vocabulary {
    pub(super) fn of(language: Language) -> &'static Self {
        match language {
            Language::En => &ENGLISH,
            Language::De => &GERMAN,
            Language::Fr => &FRENCH,
            Language::It => &ITALIAN,
        }
    }

    pub(super) fn takes_code(&self, word: &str) -> bool {
        has(self.addresses, word) || has(self.places, word)
    }
}

/// Whether a list has a word, whatever its case.
pub(super) fn has(list: &str, word: &str) -> bool {
    let word = word.to_lowercase();
    list.split(' ').any(|entry| entry == word)
}

pub(super) fn pairs(table: &str) -> impl Iterator<Item = (&str, &str)> {
    table.split(", ").filter_map(|entry| entry.split_once(": "))
}

const ENGLISH: Vocabulary = Vocabulary {
    minus: "minus",
    to: "to",
    dash: "dash",
    floors: "floor fl level lvl storey deck basement parking",
    addresses: "room rm office ext extension tel phone call dial pager code no",
    places: "ward wing building block unit zone sector bed gate door exit theatre stage phase \
        category type",
    plurals: "floors levels rooms wards beds",
    links: "at on to and is of",
    short_words: "all and are at bad be but by can cut day do end far few flu for gas get go hot ice if \
        in is key lab low man new no not now of off ok old on one out pin red run six ten the to top two \
        up use war way we wet yes you",
    initials: "aed ccu co cpr ecg ed ehr emr ems er eta icu iv mri ob ot ups",
    abbreviations: "0fl.: floor, 0fl: floor, fl.0: floor, flr: floor, lvl: level, GF: ground floor, \
        bldg.: building, bldg: building, rm.0: room, rm0: room, dept.: department, ext.0: extension, \
        ext0: extension, no.0: number, tel.: telephone, approx.: approximately, incl.: including, Dr.: Dr",
    units: "°C: degrees Celsius, ℃: degrees Celsius, °F: degrees Fahrenheit, \
        km/h: kilometres per hour, l/min: litres per minute, min: 1 minute/minutes, mins: minutes, \
        sec: 1 second/seconds, h: 1 hour/hours, hr: 1 hour/hours, hrs: hours, km: 1 kilometre/kilometres, \
        cm: centimetres, m²: square metres, kg: kilograms, mg: milligrams, µg: micrograms, ml: millilitres",
    symbols: "->: →, =>: →, <=: ≤, >=: ≥, +/-: ±, <0: less than, >0: more than, ~0: about, \
        #0: number",
};

const GERMAN: Vocabulary = Vocabulary {
    minus: "minus",
    to: "bis",
    dash: "Strich",
    floors: "ebene etage stock stockwerk geschoss niveau level parkdeck untergeschoss",
    addresses: "raum zimmer zi büro tel telefon durchwahl nummer nr code",
    places: "station haus gebäude bau trakt block saal op zone sektor bett tor ausgang abteilung \
        klinik stufe phase kategorie",
    plurals: "etagen ebenen stockwerke räume stationen betten",
    links: "in bei auf bis und ist",
    short_words: "ab alt am an auf aus bei bis das dem den der die ein eis es gas im in ist ja mit neu \
        nie not nur ok ort ost pin rot sie tag tod tor tot um und uhr vor weg wir zu zum zur",
    initials: "aed co edv ekg imc ips it its op usv zna",
    abbreviations: "OG: Obergeschoss, UG: Untergeschoss, EG: Erdgeschoss, DG: Dachgeschoss, \
        z.b.: zum Beispiel, z. b.: zum Beispiel, d.h.: das heißt, d. h.: das heißt, bzw.: beziehungsweise, \
        ca.: zirka, ggf.: gegebenenfalls, evtl.: eventuell, inkl.: inklusive, mind.: mindestens, \
        nr.: Nummer, zi.: Zimmer, Geb.: Gebäude, abt.: Abteilung, tel.: Telefon, Str.: Straße, \
        Dr.: Doktor, Prof.: Professor",
    units: "°C: Grad Celsius, ℃: Grad Celsius, km/h: Kilometer pro Stunde, \
        l/min: Liter pro Minute, min: eine Minute/Minuten, Min: eine Minute/Minuten, \
        Sek: eine Sekunde/Sekunden, Std: eine Stunde/Stunden, km: Kilometer, m: Meter, cm: Zentimeter, \
        m²: Quadratmeter, kg: Kilogramm, mg: Milligramm, µg: Mikrogramm, ml: Milliliter",
    symbols: "->: →, =>: →, <=: ≤, >=: ≥, +/-: ±, <0: kleiner als, >0: größer als, ~0: zirka, \
        #0: Nummer, #: Raute, 0/0: Schrägstrich",
};

const FRENCH: Vocabulary = Vocabulary {
    minus: "moins",
    to: "à",
    dash: "tiret",
    floors: "niveau niveaux niv étage étages etage ét sol ss parking r n p rdc",
    addresses: "salle chambre ch bureau local poste tél tel numéro code appelez",
    places: "aile bâtiment bloc unité service pavillon zone secteur lit porte escalier stade phase",
    plurals: "étages niveaux salles chambres lits",
    links: "à au du de et est",
    short_words: "au aux bas de des du eau en est et feu fin gaz ici il la le les lit ne ni non ok on \
        ou oui par pas pin rez rue sas sol sud sur un une vie vol",
    initials: "avc co dae dpi ecg irm it iv sau usi sspi",
    abbreviations: "rdc: rez-de-chaussée, SS0: sous-sol, 0SS: sous-sol, ét.: étage, niv.: niveau, \
        bât.: bâtiment, ch.0: chambre, esc.: escalier, n°: numéro, nº: numéro, tél.: téléphone, \
        env.0: environ, p. ex.: par exemple, svp: s’il vous plaît, Dr.: Dr",
    units: "°C: degrés Celsius, ℃: degrés Celsius, km/h: kilomètres par heure, \
        l/min: litres par minute, min: une minute/minutes, mn: une minute/minutes, \
        sec: une seconde/secondes, h/24: heures sur 24, h: une heure/heures, H: une heure/heures, \
        m: mètres, cm: centimètres, m²: mètres carrés, kg: kilogrammes, mg: milligrammes, \
        µg: microgrammes, ml: millilitres",
    symbols: "->: flèche, =>: flèche, →: flèche, ←: flèche gauche, <=: inférieur ou égal à, \
        ≤: inférieur ou égal à, >=: supérieur ou égal à, ≥: supérieur ou égal à, +/-: plus ou moins, \
        <0: inférieur à, >0: supérieur à, =: égale, ≠: différent de, ~0: environ, #0: numéro, #: dièse, \
        0/0: barre",
};

const ITALIAN: Vocabulary = Vocabulary {
    minus: "meno",
    to: "a",
    dash: "trattino",
    floors: "piano piani livello liv parcheggio interrato seminterrato p",
    addresses: "stanza camera sala aula ufficio interno int tel numero codice",
    places: "reparto ala edificio blocco padiglione zona settore letto porta scala fase",
    plurals: "piani livelli stanze camere sale letti",
    links: "a al del e è",
    short_words: "ai al ala alt che chi con da dal del di due est fin gas il in la le lo ma mai nel no \
        non ok ora ore per pin qui se si su sud sul tac tre un una uno via",
    initials: "co dae ecg it ps ti",
    abbreviations: "PT: piano terra, P.T.: piano terra, liv.: livello, pad.: padiglione, rep.: reparto, \
        n.0: numero, n°: numero, nr.: numero, int.0: interno, tel.: telefono, ca.0: circa, \
        ad es.: ad esempio, dott.ssa: dottoressa, dott.: dottor, sig.ra: signora, sig.: signor",
    units: "°C: gradi Celsius, ℃: gradi Celsius, km/h: chilometri orari, l/min: litri al minuto, \
        min: un minuto/minuti, sec: un secondo/secondi, h: un’ora/ore, km: un chilometro/chilometri, \
        m: un metro/metri, cm: centimetri, m²: metri quadrati, kg: chilogrammi, mg: milligrammi, \
        µg: microgrammi, ml: millilitri",
    symbols: "->: →, =>: →, <=: ≤, >=: ≥, +/-: più o meno, ±: più o meno, <0: minore di, \
        >0: maggiore di, ~0: circa, #0: numero, &: e",
};

pub(super) const BLOOD_WORDS: &str = "blood blut blutgruppe sang sanguin sangue sanguigno";

pub(super) const ROMAN_NUMERALS: &str = "I II III IV V VI VII VIII IX X XI XII XIII XIV XV XVI XVII \
    XVIII XIX XX";

pub(super) const FRENCH_ORDINALS: &str = "premier deuxième troisième quatrième cinquième sixième \
    septième huitième neuvième dixième onzième douzième treizième quatorzième quinzième seizième \
    dix-septième dix-huitième dix-neuvième";

pub(super) const GERMAN_ORDINALS: &str = "erst zweit dritt viert fünft sechst siebt acht neunt zehnt \
    elft zwölft dreizehnt vierzehnt fünfzehnt sechzehnt siebzehnt achtzehnt neunzehnt zwanzigst \
    einundzwanzigst zweiundzwanzigst dreiundzwanzigst vierundzwanzigst fünfundzwanzigst \
    sechsundzwanzigst siebenundzwanzigst achtundzwanzigst neunundzwanzigst dreißigst einunddreißigst";

/// The ending of an ordinal without an article, and the nouns that demand it.
pub(super) const GERMAN_ORDINAL_NOUNS: [(&str, &str); 3] = [
    ("es", "og ug obergeschoss untergeschoss geschoss stockwerk"),
    ("e", "etage ebene"),
    ("er", "stock januar februar märz april mai juni juli august september oktober november dezember"),
];
