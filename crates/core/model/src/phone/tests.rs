//! Numbers as people, contact lists and spreadsheets write them.

use super::{PhoneError, country_code_of, for_profile, parse};

#[test]
fn numbers_are_read_as_people_and_spreadsheets_write_them() {
    for text in [
        "+41 79 555 01 02",
        "0041795550102",
        "079/555.01-02",
        "+41 (0)79 555 01 02",
        "+41 079 555 01 02",
        "(079) 555 01 02",
        "\u{2068}+41\u{a0}79\u{202f}555 01 02\u{2069}",
        "\u{202d}079\u{2011}555\u{2013}01\u{2212}02\u{202c}",
        "＋４１７９５５５０１０２",
        "٠٧٩٥٥٥٠١٠٢",
        "tel:+41795550102",
        "Natel: 079 555 01 02 (privat)",
        "'+41795550102",
        "=\"0795550102\"",
        "795550102",
        "795550102.0",
        "41795550102",
        "41'795'550'102",
        "4.1795550102E+10",
    ] {
        assert_eq!(parse(text, Some(41)).as_deref(), Ok("+41795550102"), "{text}");
    }
}

#[test]
fn each_country_has_its_own_national_format() {
    for (text, country, number) in [
        ("0151 23456789", 49, "+4915123456789"),
        ("15123456789", 49, "+4915123456789"),
        ("4915123456789", 49, "+4915123456789"),
        ("06 12 34 56 78", 33, "+33612345678"),
        ("312 345 6789", 39, "+393123456789"),
        ("02 1234 5678", 39, "+390212345678"),
        ("(201) 555-0123", 1, "+12015550123"),
        ("1-201-555-0123", 1, "+12015550123"),
        ("011 41 79 555 01 02", 1, "+41795550102"),
        ("4915123456789", 41, "+4915123456789"),
    ] {
        assert_eq!(parse(text, Some(country)).as_deref(), Ok(number), "{text}");
    }
    assert_eq!(["+417", "+1", "+4", "+0"].map(country_code_of), [Some(41), Some(1), None, None]);
}

#[test]
fn what_cannot_be_dialled_is_refused_with_the_cause() {
    for (text, error) in [
        ("", PhoneError::NoNumber),
        ("ask Anna", PhoneError::NoNumber),
        ("+41795550102&to=1", PhoneError::NoNumber),
        ("4.18E+10", PhoneError::Rounded),
        ("4,17956E+10", PhoneError::Rounded),
        ("079 555 01 02 / 044 555 01 02", PhoneError::Several),
        ("+41445550102 ext. 12", PhoneError::Several),
        ("+0795550102", PhoneError::NoCountry),
        ("4401", PhoneError::Length),
        ("079 555 01 0", PhoneError::Length),
        ("+41 79 555 01 023", PhoneError::Length),
    ] {
        assert_eq!(parse(text, Some(41)), Err(error), "{text}");
    }
    assert_eq!(parse("079 555 01 02", None), Err(PhoneError::NoCountry));
}

#[test]
fn a_profile_keeps_the_spelling_unless_the_number_is_damaged() {
    for (text, country, expected) in [
        ("\u{202a}+41 79 555 01 03\u{202c}", None, Ok("+41 79 555 01 03")),
        ("079 555 01 02", None, Ok("079 555 01 02")),
        ("4401", Some(41), Ok("4401")),
        ("+41 44 555 01 02 ext. 12", None, Ok("+41 44 555 01 02 x 12")),
        ("795550101", Some(41), Ok("+41795550101")),
        ("41795550102", None, Ok("+41795550102")),
        ("795550101", None, Err(PhoneError::NoCountry)),
        ("079 555 01", Some(41), Err(PhoneError::Length)),
    ] {
        assert_eq!(for_profile(text, country), expected.map(str::to_owned), "{text}");
    }
}

#[test]
fn a_second_trunk_prefix_is_no_part_of_a_number() {
    assert_eq!(parse("+41 00 79 55 01 02", Some(41)), Err(PhoneError::Length));
    assert_eq!(parse("8 812 555 35 35", Some(7)).as_deref(), Ok("+78125553535"));
}

#[test]
fn an_extension_is_read_as_people_and_spreadsheets_write_it() {
    for text in
        ["4711", " 47 11 ", "-4711", "x4711", "DECT 4711", "ext. 4711", "4711.0", "'4711", "4'711", "(4711)"]
    {
        assert_eq!(super::extension(text).as_deref(), Some("4711"), "{text}");
    }
    for text in ["", "7", "+4711", "4711, 4712", "4711 / 4712", "079 555 01 02", "47#11"] {
        assert_eq!(super::extension(text), None, "{text}");
    }
}
