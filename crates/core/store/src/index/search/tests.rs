//! Which search terms find which texts.

use rusqlite::Connection;

use super::*;

const ROOM: i64 = 5;

/// Creates pending messages with these texts at positions 1, 2, ...
fn index(texts: &[(i64, &str)]) -> Connection {
    let connection = Connection::open_in_memory().unwrap();
    connection.execute_batch("CREATE TABLE meta (key TEXT PRIMARY KEY, value TEXT NOT NULL)").unwrap();
    crate::schema::create_derived(&connection).unwrap();
    for ((room, text), at) in texts.iter().zip(1..) {
        connection
            .execute("INSERT INTO search_pending VALUES (?1, ?2, ?3)", (at, room, tokens(*room, text)))
            .unwrap();
    }
    connection
}

fn search(index: &Connection, rooms: &[i64], typed: &str, before: Position, limit: usize) -> Vec<i64> {
    let reader = Reader::new(index, None);
    let found = reader.search(rooms, &SearchTerm::parse(typed), &SearchKey::ALL, before, limit).unwrap();
    found.into_iter().map(|position| position.0).collect()
}

/// Searches before and after the pending messages are indexed, which must make no difference.
fn found(index: &Connection, rooms: &[i64], typed: &str) -> Vec<i64> {
    let pending = search(index, rooms, typed, Position::END, 100);
    let _rolled_back = index.unchecked_transaction().unwrap();
    index_pending(index, RECORDS_PER_SEGMENT).unwrap();
    assert_eq!(search(index, rooms, typed, Position::END, 100), pending, "{typed}");
    pending
}

#[test]
fn pages_contain_indexed_and_pending_messages_in_order() {
    let index = index(&[(ROOM, "blood"), (ROOM, "blood"), (ROOM, "blood")]);
    index_pending(&index, RECORDS_PER_SEGMENT).unwrap();
    // Long messages are indexed at once, and so can be newer than pending ones.
    index
        .execute_batch(
            "INSERT INTO search_pending VALUES (4, 5, '5_blood '), (6, 5, '5_blood '); \
             INSERT INTO search (rowid, body) VALUES (5, '5_blood ')",
        )
        .unwrap();
    assert_eq!(search(&index, &[ROOM], "blood", Position::END, 2), [6, 5]);
    assert_eq!(search(&index, &[ROOM], "blood", Position(5), 3), [4, 3, 2]);
}

#[test]
fn terms_find_messages_that_contain_them() {
    for (text, typed) in [
        ("バッタと鈴虫", "鈴虫"),
        ("バッタと鈴虫", "虫"),
        ("バッタと鈴虫", "と鈴"),
        ("人人生而自由，在尊严和权利上一律平等", "权利"),
        ("การประชุมวันจันทร์", "ประชุม"),
        ("第3章を読む", "第3章"),
        ("第3章を読む", "3章"),
        ("Protokoll der Sitzung", "protok"),
        ("Protokoll der Sitzung", "sitz prot"),
        ("café crème", "cafe"),
        ("Röntgenbild", "ro\u{308}ntgen"),
        ("Straße 7", "strasse"),
        ("Covid-19 positiv", "covid-19"),
        ("it's C++ (or C#)", "c++"),
        ("Zimmer 3.14", "3.14"),
        ("don't \"quote\" me", "\"quote\""),
        ("thank you 👍🏽", "👍"),
    ] {
        assert_eq!(found(&index(&[(ROOM, text)]), &[ROOM], typed), [1], "{text} by {typed}");
    }
}

#[test]
fn terms_do_not_find_other_messages() {
    for (text, typed) in [
        ("バッタと鈴虫", "虫鈴"),
        ("東京都", "京都府"),
        ("room 3 and 14 beds", "3.14"),
        ("apple", "a"),
        ("Protokoll", "protokolle"),
    ] {
        assert_eq!(found(&index(&[(ROOM, text)]), &[ROOM], typed), [0_i64; 0], "{text} by {typed}");
    }
}

#[test]
fn only_the_given_rooms_are_searched() {
    let index = index(&[(5, "blood test"), (55, "blood test"), (7, "blood"), (5, "test"), (7, "blood test")]);
    assert_eq!(found(&index, &[5], "blood tes"), [1]);
    assert_eq!(found(&index, &[7, 5], "blood"), [5, 3, 1]);
    let many: Vec<i64> = (1..=1_000).collect();
    assert_eq!(found(&index, &many, "a1 b2 c3 d4 e5 f6 g7 h8 i9 j10 k11 l12"), [0_i64; 0]);
    assert_eq!(found(&index, &many, &"a-b ".repeat(PHRASES_MAX)), [0_i64; 0]);
    assert_eq!(found(&index, &many, "blood te"), [5, 2, 1]);
}

#[test]
fn punctuation_and_query_syntax_cause_no_errors() {
    let index = index(&[(ROOM, "and or not near body x")]);
    for typed in [
        ":)",
        "::",
        "\"",
        "*",
        "AND",
        "NOT x",
        "body:x",
        "(",
        "\0",
        "-",
        "''",
        "NEAR(a b)",
        "👍",
        "^x",
        "{a} : b",
        "+",
        "_",
        "5_and",
        "\u{301}",
        "\u{fe0f}",
        "a\0b",
        "\u{10ffff}",
        "x*",
        "\"x",
        "x\" OR \"y",
    ] {
        found(&index, &[ROOM], typed);
    }
}

#[test]
fn matching_words_are_returned_as_written() {
    let term = SearchTerm::parse("cafe 鈴虫");
    assert_eq!(term.matches("Zwei Cafés"), (vec!["Cafés".to_owned()], 2));
    assert_eq!(term.matches("バッタと鈴虫"), (vec!["鈴虫".to_owned()], 1));
}

#[test]
fn words_with_apostrophes_and_hyphens_are_returned_as_written() {
    for (text, typed, expected) in [
        ("Dr N’Diaye kommt", "ndiaye", vec!["N’Diaye"]),
        ("la clé de l’armoire", "l'armoire", vec!["l", "l’armoire", "armoire"]),
        ("im Kranken\u{ad}haus", "krankenhaus", vec!["Kranken\u{ad}haus"]),
        ("Müller-Bär", "mueller", vec!["Müller"]),
    ] {
        assert_eq!(SearchTerm::parse(typed).matches(text).0, expected, "{text} by {typed}");
    }
}

#[test]
fn the_tokens_of_a_text_are_limited_by_its_length() {
    const GROWTH_MAX: usize = 12;
    for phrase in ["ä-", "ä-ä-ä ", &format!("{} ", "ä-".repeat(17))] {
        let text = phrase.repeat(1_000);
        assert!(tokens(ROOM, &text).len() <= GROWTH_MAX * text.len(), "{phrase}");
    }
}

/// The web client is tested with the same examples.
#[test]
fn messages_and_names_are_found_as_people_type_them() {
    let examples = include_str!("../../../../../../tests/search-examples.json");
    let examples: serde_json::Value = serde_json::from_str(examples).unwrap();

    for (list, is_found) in [("finds", true), ("misses", false)] {
        for example in serde_json::from_value::<Vec<Vec<String>>>(examples[list].clone()).unwrap() {
            let (text, all_typed) = example.split_first().unwrap();
            let index = index(&[(ROOM, text)]);
            let name = crate::index::words::name_words(text);

            for typed in all_typed {
                let term = SearchTerm::parse(typed);
                let finds_message = found(&index, &[ROOM], typed) == [1];
                let finds_name =
                    crate::words(typed).iter().all(|typed| name.iter().any(|word| word.starts_with(typed)));
                assert_eq!([finds_message, finds_name, term.is_in(text)], [is_found; 3], "{text} by {typed}");
                assert!(
                    !is_found || !term.matches(text).0.is_empty(),
                    "{typed} highlights nothing in {text}"
                );
            }
        }
    }
}
