//! Phone calls through Asterisk. A local program turns the text into speech, Asterisk fetches that from this node, and
//! reports the keys that are pressed. `docs/channels.md` describes the setup.

mod asterisk;
mod call;
mod dialling;
mod events;
mod speech;
mod wave;

use std::sync::Arc;

use crate::provider::Route;

pub use asterisk::{Asterisk, AsteriskSettings};
pub(crate) use call::{Call, NO_AUDIO, Reaction};
pub use events::{Event, parse_event};
pub use speech::Speech;
pub(crate) use speech::{Recording, TEST_FILE};
pub use wave::to_phone_quality;

/// The path under which Asterisk fetches speech.
pub(crate) const AUDIO_PATH: &str = "/_alphorn/v1/alerts/channels/voice/speech";

/// How people are called.
pub struct Voice {
    /// The budget, and the phone systems as providers.
    pub route: Route,
    /// The phone systems.
    pub systems: Vec<Asterisk>,
    /// Speaks texts.
    pub speech: Arc<Speech>,
    /// Only numbers that start with one of these are called.
    pub prefixes: Vec<String>,
    /// Most calls at the same time.
    pub calls_max: usize,
}
