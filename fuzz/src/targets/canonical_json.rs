//! Canonical JSON: signed and hashed text must not change when it is parsed and serialised again.
//! Also the signatures of requests between servers: their header, and their own canonical form.
//! Specification: appendices, "Canonical JSON".

use alphorn_federation::authorization::Authorization;
use alphorn_federation::canonical::{Numbers, canonicalise};
use ruma_common::CanonicalJsonValue;
use serde_json::Value;

use super::{Target, label};

pub(super) const TARGET: Target = Target {
    name: "canonical_json",
    about: "canonical JSON of any input, and the header X-Matrix",
    run,
    tokens: &[
        "\\u0000",
        "\\ud83d\\ude00",
        "9007199254740991",
        "9007199254740992",
        "-0",
        "1.0",
        "1e2",
        "X-Matrix ",
        ",origin=",
        "\u{7f}",
    ],
};

fn run(input: &[u8]) -> String {
    if let Some(header) = std::str::from_utf8(input).ok().and_then(Authorization::parse) {
        return format!("a header; with destination: {}", header.destination.is_some());
    }
    for numbers in [Numbers::Unchanged, Numbers::Stable] {
        let Ok(once) = canonicalise(input, numbers) else { continue };
        assert_eq!(canonicalise(&once, numbers).as_ref(), Ok(&once), "the form of a request must be stable");
    }
    let value: Value = match serde_json::from_slice(input) {
        Ok(value) => value,
        Err(error) => return label(&error),
    };
    let canonical = match CanonicalJsonValue::try_from(value) {
        Ok(canonical) => canonical,
        Err(error) => return label(&error),
    };
    let text = canonical.to_string();
    // The form of requests keeps `-0`, and the key that `serde_json` reserves.
    if alphorn_model::json::check(input).is_ok() && !input.windows(2).any(|pair| pair == b"-0") {
        let of_request = canonicalise(input, Numbers::Unchanged);
        assert_eq!(of_request.as_deref(), Ok(text.as_bytes()), "both canonical forms must agree");
    }
    let parsed: Result<CanonicalJsonValue, _> = serde_json::from_str(&text);
    assert_eq!(
        parsed.ok().map(|parsed| parsed.to_string()),
        Some(text),
        "canonical JSON must not change when it is parsed again"
    );
    "canonical".to_owned()
}
