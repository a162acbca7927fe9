//! Texts that reach the alert service: replies, phone numbers, tokens of links, and texts for SMS gateways.

use alphorn_alert_channels::{provider::Envelope, sms::format::BodyFormat};
use alphorn_alerts::{LinkKey, parse_choice};
use alphorn_model::form::fill_blanks;
use alphorn_model::phone;

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "alert_text",
    about: "replies to alerts, phone numbers, answer links and blanks",
    run,
    tokens: &["1", "\u{fe0f}\u{20e3}", "> ", "\n", "Coming", "+41", "(0)", "{", "}", "{to}", "\"", "\\"],
};

fn run(input: &[u8]) -> String {
    let text = String::from_utf8_lossy(input).into_owned();
    let choice = parse_choice(&text, &["Coming".to_owned(), "Cannot come".to_owned()]);
    assert!(matches!(choice, None | Some(1 | 2)), "unknown answer {choice:?}");
    let number = phone::parse(&text, Some(41)).ok();
    assert_eq!(number.as_ref().and_then(|number| phone::parse(number, None).ok()), number);
    if let Some((shown, number)) = phone::for_profile(&text, Some(41)).ok().zip(number.as_ref()) {
        assert_eq!(phone::parse(&shown, Some(41)).as_ref(), Ok(number), "the profile has another number");
    }
    assert_eq!(LinkKey::new(&[7; 64]).verify(&text), None, "a forged link is accepted");
    assert_eq!(fill_blanks(&text, |name| Some(format!("{{{name}}}"))), text);

    // Only the apostrophes and spaces that the GSM alphabet lacks are changed.
    let expected = text.replace(['’', '‘'], "'").replace(['\u{a0}', '\u{202f}'], " ");
    let body = BodyFormat::Json.render(r#""{text}""#, &Envelope { text, ..Envelope::default() });
    assert_eq!(serde_json::from_str(&body).ok(), Some(expected));

    format!("choice {choice:?}, number {}", number.is_some())
}
