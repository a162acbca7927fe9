//! How a message is written into the request to an SMS gateway.

use alphorn_model::form::fill_blanks;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::provider::Envelope;

/// The characters of GSM 03.38 other than those of ASCII. Any other character makes a message more than twice as expensive.
const GSM_CHARACTERS: &str = "£¥èéùìòÇØøÅåΔΦΓΛΩΠΨΣΘΞÆæßÉ¤¡ÄÖÑÜ§¿äöñüà€\n\r";

/// How long gateways try to deliver. An alert can be ended at any time, and must not arrive hours later.
const VALID_SECONDS: (u64, u64) = (300, 3_600);

/// Phones and French texts use these apostrophes and spaces, which the GSM alphabet lacks.
const fn plain(character: char) -> char {
    match character {
        '’' | '‘' => '\'',
        '\u{a0}' | '\u{202f}' => ' ',
        other => other,
    }
}

pub(crate) fn is_gsm(text: &str) -> bool {
    text.chars().map(plain).all(|c| (matches!(c, ' '..='~') && c != '`') || GSM_CHARACTERS.contains(c))
}

/// Returns in how many parts a text is sent (3GPP TS 23.038 and 23.040).
pub fn count_parts(text: &str) -> u32 {
    let (length, alone, each) = match is_gsm(text) {
        true => (text.chars().map(|c| 1 + usize::from("^{}\\[~]|€".contains(c))).sum(), 160, 153),
        false => (text.encode_utf16().count(), 70, 67),
    };
    u32::try_from(if length <= alone { 1 } else { usize::div_ceil(length, each) }).unwrap_or(u32::MAX)
}

/// The format of the body of requests to a gateway.
#[derive(Debug, Clone, Copy, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum BodyFormat {
    /// `application/json`.
    #[default]
    Json,
    /// `application/x-www-form-urlencoded`.
    Form,
    /// No body: the URL contains the message, and is requested with `GET`.
    Query,
}

impl BodyFormat {
    pub(crate) const fn content_type(self) -> &'static str {
        match self {
            Self::Json => "application/json",
            Self::Form | Self::Query => "application/x-www-form-urlencoded",
        }
    }

    fn escape(self, text: &str) -> String {
        match self {
            Self::Json => {
                let quoted = Value::from(text).to_string();
                quoted.get(1..quoted.len() - 1).unwrap_or_default().to_owned()
            }
            Self::Form | Self::Query => form_urlencoded::byte_serialize(text.as_bytes()).collect(),
        }
    }

    /// Replaces placeholders such as `{to}` in a pattern by the escaped parts of a message.
    #[must_use]
    pub fn render(self, pattern: &str, envelope: &Envelope) -> String {
        self.render_with(None, pattern, envelope)
    }

    /// Also replaces `{encoding}`.
    pub(crate) fn render_with(self, encoding: Option<&str>, pattern: &str, envelope: &Envelope) -> String {
        let (least, most) = VALID_SECONDS;
        let seconds = envelope.lifetime.map_or(most, |lifetime| lifetime.as_secs().clamp(least, most));
        fill_blanks(pattern, |name| match name {
            "encoding" => encoding.map(str::to_owned),
            "to" => Some(self.escape(&envelope.to)),
            "digits" => Some(self.escape(envelope.to.trim_start_matches('+'))),
            "text" => Some(self.escape(&envelope.text.chars().map(plain).collect::<String>())),
            "id" => Some(self.escape(&envelope.id)),
            "parts" => Some(count_parts(&envelope.text).to_string()),
            "urgent" => Some(u8::from(envelope.is_urgent).to_string()),
            "valid_seconds" => Some(seconds.to_string()),
            "valid_minutes" => Some(seconds.div_ceil(60).to_string()),
            _ => None,
        })
    }
}
