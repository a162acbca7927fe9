//! The canonical form of requests, and its limits.

use super::{CanonicalError, Numbers, canonicalise};

fn canonical(text: &str, numbers: Numbers) -> Result<String, CanonicalError> {
    canonicalise(text.as_bytes(), numbers).map(|bytes| String::from_utf8(bytes).unwrap())
}

#[test]
fn keys_are_sorted_and_numbers_are_unchanged() {
    for (text, expected) in [
        ("{ }", "{}"),
        (
            r#"{"b": [1.10, {"z": true, "y": null}], "a": -1E3}"#,
            r#"{"a":-1E3,"b":[1.10,{"y":null,"z":true}]}"#,
        ),
        (r#"{"a":1,"b":2,"a":3}"#, r#"{"a":3,"b":2}"#),
        (r#"{"a!":1,"a":2,"A":3,"\n":4,"\"":5}"#, r#"{"\n":4,"\"":5,"A":3,"a":2,"a!":1}"#),
        (r#""\u65E5\/\u000A\u001F\ud83d\ude00\uD800\\u""#, "\"\u{65e5}/\\n\\u001f\u{1f600}\\ud800\\\\u\""),
    ] {
        assert_eq!(canonical(text, Numbers::Unchanged).unwrap(), expected);
    }
    for text in ["", "{", "{\"a\":1,}", "1 2", "\"\\u12\""] {
        assert_eq!(canonical(text, Numbers::Unchanged), Err(CanonicalError::Syntax), "{text}");
    }
}

#[test]
fn outgoing_numbers_are_written_as_python_writes_them() {
    let text = "[1.10,1e3,-0,0.00001,0.0001,1e16,613562266623579.25,12345678901234567890123]";
    let expected = "[1.1,1000.0,0,1e-05,0.0001,1e+16,613562266623579.2,12345678901234567890123]";
    assert_eq!(canonical(text, Numbers::Stable).unwrap(), expected);
}

#[test]
fn deep_nesting_needs_no_stack_and_has_a_limit() {
    let nested = |depth| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
    assert_eq!(canonical(&nested(32_000), Numbers::Unchanged).unwrap(), nested(32_000));
    assert_eq!(canonical(&nested(50_000), Numbers::Unchanged), Err(CanonicalError::Depth));
    let unsorted = format!("{}0{}", r#"{"b":"#.repeat(30_000), r#","a":0}"#.repeat(30_000));
    assert_eq!(canonical(&unsorted, Numbers::Unchanged), Err(CanonicalError::Depth));
}
