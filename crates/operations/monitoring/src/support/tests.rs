//! Only text of the program passes.

use serde_json::json;

use super::*;

fn filter() -> Filter {
    Filter::new(b"key".to_vec(), b"..cannot open the database anna disk is full/sync..".to_vec())
}

#[test]
fn sentences_keep_only_words_of_the_program() {
    let filter = filter();
    let full = std::io::Error::from_raw_os_error(28).to_string();
    for (text, expected) in [
        ("disk is full", "disk is full".to_owned()),
        ("anna", filter.hash("anna")),
        ("disk is fuller", format!("disk is {}", filter.hash("fuller"))),
        ("dïsk ist voll", filter.hash("dïsk ist voll")),
        (
            &format!("cannot open the database /ward: {full}"),
            format!("cannot open the database {}: {full}", filter.hash("/ward")),
        ),
        ("secret (os error 28)", filter.hash("secret (os error 28)")),
    ] {
        assert_eq!(filter.sentence(text), expected);
    }
    assert_ne!(filter.hash("anna"), pseudonym(b"other key", "anna"));
}

#[test]
fn unlisted_fields_are_omitted() {
    let filter = filter();
    let line =
        json!({"level": "WARN", "route": "/sync", "user": "anna", "pin": 1234, "seq": 7, "status": ["x"]});
    let expected = json!({"level": "WARN", "route": "/sync", "user": filter.hash("anna"), "seq": 7, "omitted_fields": 2});
    assert_eq!(log_line(&line.to_string(), &filter), expected);
}
