//! JSON that passes the check can always be serialised again.

use proptest::prelude::*;
use serde_json::Value;

use super::*;

fn nested(levels: usize) -> String {
    format!("{}1{}", "[".repeat(levels), "]".repeat(levels))
}

/// Does what readers of stored JSON do: parses it, puts it into another value, and parses that again.
fn round_trips(text: &str) -> bool {
    let wrapped = format!("{}{text}{}", "[".repeat(20), "]".repeat(20));
    let Ok(value) = serde_json::from_str::<Value>(&wrapped) else { return false };
    serde_json::from_str::<Value>(&value.to_string()).is_ok()
}

#[test]
fn flaws_are_found_and_repaired() {
    let key = RESERVED;
    for (text, flaw, repaired) in [
        (nested(DEPTH_MAX), None, None),
        (nested(DEPTH_MAX + 1), Some(Flaw::Depth), None),
        (r#"{"a":[1e308,-0.0,1E-999,"1e999"]}"#.to_owned(), None, None),
        (r#"{"a":1e999,"b":[-1e400]}"#.to_owned(), Some(Flaw::Number), Some(r#"{"a":null,"b":[null]}"#)),
        (format!("[{}]", "9".repeat(400)), Some(Flaw::Number), Some("[null]")),
        (r#"["\ud83d\ude00","\\ud800","\u00e9\n"]"#.to_owned(), None, None),
        (
            r#"["x\ud800\ud83d\ude00\udc00"]"#.to_owned(),
            Some(Flaw::Surrogate),
            Some(r#"["x\ufffd\ud83d\ude00\ufffd"]"#),
        ),
        (format!(r#"{{"{key}" : "[]"}}"#), Some(Flaw::ReservedKey), Some(r#"{"reserved" : "[]"}"#)),
        (
            format!(r#"{{"\u0024{}":"1e999"}}"#, &key[1..]),
            Some(Flaw::ReservedKey),
            Some(r#"{"reserved":"1e999"}"#),
        ),
        (format!(r#"["{key}"]"#), None, None),
        (format!("[{}1]", "1,".repeat(VALUES_MAX)), Some(Flaw::Values), None),
    ] {
        let start = text.get(..60).unwrap_or(&text);
        assert_eq!(check(text.as_bytes()).err(), flaw, "{start}");
        if let Some(repaired) = repaired {
            assert_eq!(repair(&text, RAW_DEPTH_MAX), repaired);
        }
    }
    assert_eq!(repair(r#"[[],[{"]":"\"]"}],2]"#, 1), "[null,null,2]");
}

const RESERVED: &str = "$serde_json::private::RawValue";

#[test]
fn refusals_have_the_specified_codes() {
    let code = |text: &str| parse::<Value>(text.as_bytes()).map_err(|refusal| refusal.code).err();
    assert_eq!(code("[1"), Some(ErrorCode::NotJson));
    assert_eq!(code(&"[".repeat(200)), Some(ErrorCode::NotJson));
    assert_eq!(code(&nested(91)), Some(ErrorCode::BadJson));
    assert_eq!(code(r#""\ud800""#), Some(ErrorCode::BadJson));
    assert_eq!(code("1e999"), Some(ErrorCode::BadJson));
    assert_eq!(code("{}"), None);
}

#[test]
fn old_records_are_read_with_repaired_contents() {
    #[derive(Deserialize)]
    struct Old {
        content: RawJson,
    }
    let reserved = format!(r#"{{"{RESERVED}":"1e999"}}"#);
    for content in [nested(127), r#"{"a":"\ud800"}"#.to_owned(), "1e999".to_owned(), reserved] {
        let old: Old = serde_json::from_str(&format!(r#"{{"content":{content}}}"#)).unwrap();
        assert!(round_trips(old.content.get()), "{content}");
    }
}

/// JSON with valid syntax and everything that causes trouble in parsers.
fn hostile_json() -> impl Strategy<Value = String> {
    let leaf = prop_oneof![
        Just("null".to_owned()),
        "-?(0|[1-9][0-9]{0,5})(\\.[0-9]{1,3})?([eE][+-]?[0-9]{1,4})?",
        "\"([a-z\\]\\[{},:]|\\\\u[dD][89a-fA-F][0-9a-f]{2}|\\\\[\"\\\\/bfnrt]|é|😀){0,8}\"",
        Just(format!("{{\"{RESERVED}\":\"{}\"}}", nested(126))),
    ];
    leaf.prop_recursive(6, 64, 5, |inner| {
        let key = prop_oneof![Just("a"), Just("\\ud800"), Just("$"), Just(RESERVED), Just("]")];
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..5).prop_map(|items| format!("[{}]", items.join(","))),
            prop::collection::vec((key, inner.clone()), 0..5).prop_map(|fields| {
                let fields: Vec<_> =
                    fields.iter().map(|(key, value)| format!("\"{key}\" : {value}")).collect();
                format!("{{{}}}", fields.join(","))
            }),
            (inner, 0_usize..130).prop_map(|(value, levels)| {
                format!("{}{value}{}", "[".repeat(levels), "]".repeat(levels))
            }),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 512, ..ProptestConfig::default() })]

    #[test]
    fn json_that_passes_the_check_round_trips(text in hostile_json()) {
        prop_assert!(serde_json::from_str::<&RawValue>(&text).is_ok(), "invalid JSON: {}", text);
        if check(text.as_bytes()).is_ok() {
            prop_assert!(round_trips(&text));
            prop_assert_eq!(repair(&text, RAW_DEPTH_MAX), text.as_str());
        }
        let raw = RawJson::from_text(text).unwrap();
        prop_assert!(round_trips(raw.get()));
        prop_assert_eq!(repair(raw.get(), RAW_DEPTH_MAX), raw.get());
    }

    #[test]
    fn any_bytes_can_be_checked(bytes in prop::collection::vec(any::<u8>(), 0..200), cut in 0_usize..200) {
        let _either = check(&bytes);
        let text = format!("[\"{}\\ud8\",{{\"a\":1e99}}]", "x".repeat(cut % 9));
        let _either = check(text.as_bytes().get(..cut).unwrap_or_default());
    }
}
