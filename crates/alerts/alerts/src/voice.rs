//! Phone calls, by SIP or through the REST interface of Asterisk. A local program turns the text into speech, and people answer with
//! keys. `docs/telephones.md` describes the setup.

mod asterisk;
mod call;
mod dialling;
mod events;
mod sip;
mod sip_settings;
mod speech;
mod system;
mod wave;

use std::sync::Arc;

use crate::provider::{Provider as _, Route};

pub use asterisk::{Asterisk, AsteriskSettings};
pub(crate) use call::{NO_AUDIO, Reaction};
pub use events::{Event, parse_event};
pub(crate) use sip::{SETTING, Sip};
pub(crate) use sip_settings::SipSettings;
pub use speech::Speech;
pub(crate) use speech::{Recording, TEST_FILE};
pub(crate) use system::{Call, PhoneSystem};
pub use wave::to_phone_quality;

/// The path under which Asterisk fetches speech.
pub(crate) const AUDIO_PATH: &str = "/_alphorn/v1/alerts/channels/voice/speech";

/// How people are called.
pub struct Voice {
    /// The budget, and the phone systems as providers.
    pub(crate) route: Route,
    pub(crate) systems: Vec<PhoneSystem>,
    pub(crate) sip: Arc<Sip>,
    pub(crate) speech: Arc<Speech>,
    /// Most calls at the same time, unless the form of the SIP system says otherwise.
    pub(crate) default_calls_max: usize,
}

impl Voice {
    pub(crate) fn system(&self, name: &str) -> Option<&PhoneSystem> {
        self.systems.iter().find(|system| system.name() == name)
    }

    pub(crate) fn calls_max(&self) -> usize {
        self.sip.current().and_then(|line| line.settings.lines).unwrap_or(self.default_calls_max)
    }
}
