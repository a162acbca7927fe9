//! Texts as people write them, and what the voice is given.

use alphorn_model::alert::Language::{self, De, En, Fr, It};

use super::spell_out;

/// Each line is `written | spoken`, or a text that must stay as it is.
fn check(language: Language, table: &str) {
    for line in table.lines().map(str::trim) {
        let (written, spoken) = line.split_once(" | ").unwrap_or((line, line));
        assert_eq!(spell_out(written, language, &[]), spoken);
    }
}

#[test]
fn english_keeps_its_meaning() {
    check(
        En,
        "level-1 | level minus 1
        Level-1 trauma | Level dash 1 trauma
        3rd floor - 2 injured
        ground floor - 2 of us | ground floor dash 2 of us
        Ward 3 - 5 injured
        floors 2-4, 5 - 10 min | floors 2 to 4, 5 to 10 minutes
        room 3-14 | room 3 dash 14
        555-1234, 2027-03-12, COVID-19
        2.30 pm | 2:30 pm
        SpO2 <90% | SpO2 less than 90%
        3rd fl., B1 | 3rd floor, B1
        FIRE IN OR 2 | FIRE IN O.R 2
        PRESS 1 OR 2, RUN OR HIDE, DON'T RUN, 3RD FLOOR
        DO NOT USE THE LIFT. NO LONGER NEEDED. ALL CLEAR.
        DRILL: EHR, IT, CO2, H2S | DRILL: E.H.R, I.T, C.O 2, H2 S
        A fire in ward A is out | A fire in ward A- is out
        ward 4h, 4B, A12, 3.14
        Ward IV, IV pump | Ward 4, I.V pump
        No. 5 are missing
        room no. 5 | room number 5
        O- or B- blood | O minus or B minus blood
        Anna-Lena O'Neil: Alerts > Incidents. Coming: press 1!",
    );
}

#[test]
fn german_keeps_its_meaning() {
    check(
        De,
        "3. OG, im 1.UG | drittes Obergeschoss, im ersten Untergeschoss
        UG2, EG | Untergeschoss 2, Erdgeschoss
        in der 3. Etage | in der dritten Etage
        2.-4. OG | zweites bis viertes Obergeschoss
        Haus 2. OG räumen | Haus 2. Obergeschoss räumen
        Raum 401. Bitte kommen
        Ebene - 2 räumen | Ebene minus 2 räumen
        12.03.2027, 14:30 Uhr | 12.03.2027, 14 Uhr 30
        ÜBUNG: GAS IM OP | ÜBUNG: GAS IM O.P
        z. B. Zi. 3.14, ca. 1 Std. | zum Beispiel Zimmer 3.14, zirka eine Stunde.
        Station 3/4 | Station 3 Schrägstrich 4
        Tel. 044 123-45-67 | Telefon 044, 123-45-67
        CO2 800 | C.O 2, 800
        A- und B-Bau, 1 200 Betten",
    );
}

#[test]
fn french_keeps_its_meaning() {
    check(
        Fr,
        "4B niveau-1 fermé | 4B niveau moins 1 fermé
        étage - 2, R-1, R+1 | étage moins 2, R moins 1, R+1
        au niveau - 1 évacuez | au niveau moins 1 évacuez
        3e étage - 2 blessés | troisième étage - 2 blessés
        à l'étage - 2 blessés | à l'étage tiret 2 blessés
        < -20 °C | inférieur à moins 20 degrés Celsius
        RDC, SS1 | rez-de-chaussée, sous-sol 1
        1re porte, 9ème étage | première porte, neuvième étage
        AU FEU, 1er étage, salle 2e, 12/03/2027
        salle 20-2 | salle 20 tiret 2
        8h-12h30 | 8 heures à 12 heures 30
        aile Y fermée | aile i grec fermée",
    );
}

#[test]
fn italian_keeps_its_meaning() {
    check(
        It,
        "Edificio B - 2° piano | Edificio B - 2º piano
        febbre a 39°, II piano, stanza 3.14
        piano-1, PT | piano meno 1, piano terra
        PT 45%, SS1 | P.T 45%, S.S 1
        ore 14.30 | ore 14 e 30
        ±2 & 1 min | più o meno 2 e un minuto
        FUGA DI GAS. NON PIÙ NECESSARIO",
    );
}

#[test]
fn every_dash_can_be_a_sign() {
    for dash in "-‐‑‒–—−－".chars() {
        for text in [format!("niveau {dash}1"), format!("niveau{dash}1"), format!("niveau {dash} 1")] {
            assert_eq!(spell_out(&text, Fr, &[]), "niveau moins 1");
        }
    }
}

#[test]
fn own_words_come_first_and_are_final() {
    let own = [("", "never"), ("OR", "theatre"), ("OR 2", "OR -2"), ("min", "minims")];
    let spoken = spell_out("OR 2\r\n\nOR 21 or DOOR, 5 min, ICU\n", En, &own);

    assert_eq!(spoken, "OR -2\r\n\ntheatre 21 or DOOR, 5 minims, I.C.U\n");
}

#[test]
fn no_surroundings_lose_a_number() {
    let parts = ["", " ", "\u{a0}", "-", "−", ".", "°", "h", "é", "İ", "OG", "0", "3", "/", "<", "🔥"];

    for language in [En, De, Fr, It] {
        for first in parts {
            for second in parts {
                let text = format!("{first}{second}47{first}{second}");
                assert!(spell_out(&text, language, &[("é", "e")]).contains("47"), "{text}");
            }
        }
    }
}
