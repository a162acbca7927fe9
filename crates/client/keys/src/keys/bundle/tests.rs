//! Tests the validation of uploaded keys.

use alphorn_model::ErrorCode;
use serde_json::{Value, json};

use super::*;

fn check(body: Value) -> Result<KeyBundle, ErrorCode> {
    let body: KeyBundleBody = serde_json::from_str(&body.to_string()).unwrap();
    body.check("@alice:here", "DEVICE").map_err(|refusal| refusal.code)
}

fn identity_keys() -> Value {
    json!({
        "user_id": "@alice:here",
        "device_id": "DEVICE",
        "algorithms": ["m.olm.v1.curve25519-aes-sha2"],
        "keys": {"curve25519:DEVICE": "abc", "ed25519:DEVICE": "def"},
        "signatures": {"@alice:here": {"ed25519:DEVICE": "ghi"}},
    })
}

#[test]
fn identity_keys_must_be_complete_and_belong_to_the_device() {
    assert!(check(json!({ "device_keys": identity_keys() })).is_ok());
    for (member, wrong) in [
        ("user_id", json!("@bob:here")),
        ("device_id", json!("OTHER")),
        ("algorithms", json!("m.olm")),
        ("algorithms", Value::Null),
        ("keys", json!({"ed25519:DEVICE": 1})),
        ("keys", Value::Null),
        ("signatures", json!({"@alice:here": "x"})),
        ("signatures", Value::Null),
        ("keys", json!({"ed25519:DEVICE": "a".repeat(20_000)})),
    ] {
        let mut keys = identity_keys();
        keys[member] = wrong.clone();
        assert!(check(json!({ "device_keys": keys })).is_err(), "{member}: {wrong}");
    }
}

#[test]
fn unsigned_fields_are_not_stored() {
    let mut keys = identity_keys();
    keys["unsigned"] = json!({"device_display_name": "not for others to choose"});
    let bundle = check(json!({ "device_keys": keys })).unwrap();
    assert!(!bundle.identity_keys.unwrap().get().contains("unsigned"));
}

#[test]
fn invalid_one_time_keys_are_refused() {
    let one_time = |id: &str, key: Value| check(json!({ "one_time_keys": {id: key} })).err();
    assert_eq!(one_time("signed_curve25519:AAAA", json!({"key": "abc", "signatures": {}})), None);
    assert_eq!(one_time("curve25519:AAAA", json!("abc")), None);
    assert_eq!(one_time("curve25519", json!("abc")), Some(ErrorCode::InvalidParam));
    assert_eq!(one_time("curve25519:", json!("abc")), Some(ErrorCode::InvalidParam));
    assert_eq!(
        one_time(&format!("curve25519:{}", "a".repeat(300)), json!("abc")),
        Some(ErrorCode::InvalidParam)
    );
    assert_eq!(one_time("curve25519:AAAA", json!("a".repeat(5_000))), Some(ErrorCode::InvalidParam));
    assert_eq!(one_time("curve25519:AAAA", json!(7)), Some(ErrorCode::BadJson));
    assert_eq!(one_time("signed_curve25519:AAAA", json!({"fallback": true})), Some(ErrorCode::BadJson));
    let many: serde_json::Map<_, _> = (0..=1_000).map(|n| (format!("a:{n}"), json!("abc"))).collect();
    assert_eq!(check(json!({ "one_time_keys": many })).err(), Some(ErrorCode::InvalidParam));
}
