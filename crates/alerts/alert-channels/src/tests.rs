//! Tests of the formats of gateways.

use crate::{provider::Envelope, sms::format::BodyFormat};

#[test]
fn a_text_cannot_change_the_request_to_a_gateway() {
    let text = "\",\"to\":\"1&to=2 {to}\n".to_owned();
    let envelope = Envelope { id: "i".to_owned(), to: "+41".to_owned(), text, ..Envelope::default() };
    let json = BodyFormat::Json.render(r#"{"sms":[{"to":"{digits}","text":"{text}"}]}"#, &envelope);
    let expected = serde_json::json!({ "sms": [{ "to": "41", "text": envelope.text }] });
    assert_eq!(serde_json::from_str::<serde_json::Value>(&json).unwrap(), expected);
    let form = BodyFormat::Form.render("to={to}&text={text}", &envelope);
    let values: Vec<_> = form_urlencoded::parse(form.as_bytes()).map(|(_, value)| value).collect();
    assert_eq!(values, ["+41", &envelope.text]);
}

#[test]
fn the_time_of_a_reply_is_found_in_any_zone() {
    let (raised, sent) = (1_800_000_000_000_u64, 1_800_000_060_000_u64);
    for minutes in [0, 60, 120, -300, 330, 345, -210] {
        let sent_at = sent.checked_add_signed(minutes * 60_000);
        let reply =
            crate::sms::report::SmsReply { from: String::new(), text: String::new(), id: None, sent_at };
        assert_eq!(reply.time_within(raised, sent + 600_000), Some(sent), "{minutes}");
    }
}

#[test]
fn parts_are_counted_as_networks_split_them() {
    for (character, length, parts) in
        [("ä", 160, 1), ("a", 161, 2), ("a", 307, 3), ("€", 81, 2), ("ê", 70, 1), ("🔥", 36, 2)]
    {
        assert_eq!(crate::sms::format::count_parts(&character.repeat(length)), parts, "{length} {character}");
    }
}

#[test]
fn french_punctuation_does_not_double_the_parts() {
    let envelope = Envelope { text: "d’urgence\u{a0}: ".repeat(10), ..Envelope::default() };

    let sent = BodyFormat::Json.render("{parts} {text}", &envelope);

    assert_eq!(sent, format!("1 {}", "d'urgence : ".repeat(10)));
}
