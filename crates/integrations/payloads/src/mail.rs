//! Reads an e-mail as a text whose first line is its subject.

use std::borrow::Cow;

use alphorn_model::text::shorten;
use mail_parser::decoders::html::html_to_text;
use mail_parser::{DateTime, Message, MessageParser, PartKind};
use serde_json::Value;

use crate::{body::Body, encoding::decode_text, pattern::Pattern};

fn text_of<'a>(message: &'a Message<'_>) -> Cow<'a, str> {
    let texts = message.text_body().chain(message.html_body()).filter(|part| part.is_text()).map(|part| {
        match part.kind() {
            // The library keeps neither rows nor cells apart, and misses breaks with attributes. It can drop a plain blank between tags.
            PartKind::Html => {
                static BREAK: Pattern = Pattern::new(r"(?i)<(br|/tr|/div|/li|/p|/h\d)\b[^<>]*>");
                static CELL: Pattern = Pattern::new(r"(?i)</t[dh]>");
                let html = part.text().unwrap_or_default();
                html_to_text(&CELL.replace(&BREAK.replace(&html, "<br>"), "&#32;")).into()
            }
            _ => part.text().unwrap_or_default(),
        }
    });
    texts.into_iter().find(|text| !text.trim().is_empty()).unwrap_or_default()
}

/// Returns a date in milliseconds since the Unix epoch.
pub(crate) fn milliseconds(date: &DateTime) -> Option<u64> {
    u64::try_from(date.to_timestamp()).ok().filter(|_| date.is_valid())?.checked_mul(1_000)
}

impl Body {
    /// Reads an e-mail. Attachments are only named.
    #[must_use]
    pub fn of_mail(bytes: &[u8]) -> Self {
        let (parser, decoded) = (MessageParser::default(), decode_text(bytes, None));
        let (strict, lenient) = (parser.parse(bytes), parser.parse(decoded.as_bytes()));
        // Devices send Windows-1252 without saying so.
        let read = |part: fn(&Message<'_>) -> String| {
            strict
                .as_ref()
                .map(part)
                .filter(|text| !text.contains('\u{fffd}'))
                .or_else(|| lenient.as_ref().map(part))
                .unwrap_or_default()
        };
        let text = [
            read(|message| message.subject().unwrap_or_default().replace('\n', " ")),
            read(|message| text_of(message).into_owned()),
            read(|message| {
                // A camera's picture can be a part of the body.
                let files = message.text_body().filter(|part| !part.is_text() && !part.is_attachment());
                files
                    .chain(message.attachments())
                    .filter_map(|part| part.attachment_name())
                    .collect::<Vec<_>>()
                    .join(", ")
            }),
        ]
        .join("\n");
        let sender = read(|message| {
            message.from().and_then(|from| from.first()?.address()).unwrap_or_default().to_owned()
        });
        let text = if text.contains(char::is_alphanumeric) { text } else { shorten(&decoded, 600) };
        let sent_at = strict.as_ref().and_then(Message::date).as_ref().and_then(milliseconds);

        Self { json: Value::Null, size_bytes: bytes.len(), sender, sent_at, text }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_picture_is_named_once_wherever_it_is() {
        let part = |headers: &str, body: &str| format!("--b\r\n{headers}\r\n\r\n{body}\r\n");
        let text = part("Content-Type: text/plain", "Motion");
        for disposition in ["inline", "attachment"] {
            let headers =
                format!("Content-Type: image/jpeg\r\nContent-Disposition: {disposition}; filename=door.jpg");
            let mixed = format!(
                "Content-Type: multipart/mixed; boundary=b\r\n\r\n{text}{}--b--\r\n",
                part(&headers, "x")
            );
            let alternative = format!(
                "Content-Type: multipart/alternative; boundary=a\r\n\r\n--a\r\n{mixed}\
                 --a\r\nContent-Type: text/html\r\n\r\n<p>Motion</p>\r\n--a--\r\n"
            );

            for body in [mixed, alternative] {
                let mail = Body::of_mail(format!("Subject: Camera\r\n{body}").as_bytes());
                assert_eq!(mail.text, "Camera\nMotion\ndoor.jpg", "{body}");
            }
        }
    }
}
