//! Layer 1: reads what other systems send to sources of alerts and to webhooks of rooms, without input or output. It
//! forgives whatever it can, because nobody is there to correct a request and send it again.

mod body;
mod encoding;
mod formats;
mod mail;
mod markup;
pub mod monitoring;
mod pattern;
mod relaxed_json;
pub mod rules;
mod text;

pub use body::{Body, is_compressed};
pub use encoding::{decode_text, form_fields};
pub use formats::{
    BODY_BYTES_MAX, FIELDS_KEY, Format, Payload, notification_text, parse_request, show_fields, slack,
};
pub use markup::Markup;
pub use text::Text;
