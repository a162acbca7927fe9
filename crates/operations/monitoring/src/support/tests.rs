//! Only text of the program passes.

use serde_json::{Value, json};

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

#[test]
fn only_the_listed_fields_of_the_span_of_a_request_remain() {
    let filter = filter();
    let convert = |spans| log_line(&json!({ "spans": Value::Array(spans) }).to_string(), &filter);
    let other = json!({"name": "login", "id": 1234, "user": "anna"});
    let request = json!({"name": "request", "id": 4, "method": "SECRET", "route": "/sync", "token": "x"});
    let expected = json!({"name": "request", "id": 4, "method": filter.hash("SECRET"), "route": "/sync"});
    assert_eq!(convert(vec![other.clone(), request]), json!({"spans": [expected]}));
    for span in [other, json!("anna"), json!({"name": "request", "id": "anna"})] {
        assert_eq!(convert(vec![span]), json!({"omitted_fields": 1}));
    }
}
