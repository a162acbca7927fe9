//! Phone calls, by SIP or through the REST interface of Asterisk. A local program turns the text into speech, and people answer with
//! keys. `docs/alerts/connect-a-phone-system.md` describes the setup.

mod asterisk;
mod call;
mod dialling;
mod events;
mod pronunciation;
mod sip;
mod sip_settings;
mod speech;
mod speech_program;
mod system;
mod wave;

use std::sync::Arc;

use crate::provider::{Provider as _, Route};

pub use asterisk::{Asterisk, AsteriskSettings};
pub use call::{NO_AUDIO, Reaction};
pub use events::{Event, parse_event};
pub use pronunciation::spell_out;
pub use sip::{Line, SETTING, Sip, SipCall};
pub use sip_settings::{AlarmNumber, SipSettings};
pub use speech::{Passage, Speech};
pub use speech::{Recording, TEST_FILE};
pub use speech_program::ESPEAK;
pub use system::{Call, PhoneSystem};
pub use wave::to_phone_quality;

/// The path under which Asterisk fetches speech.
pub const AUDIO_PATH: &str = "/_alphorn/v1/alerts/channels/voice/speech";

/// How people are called.
pub struct Voice {
    /// The budget, and the phone systems as providers.
    pub route: Route,
    /// The phone systems, in the order of preference.
    pub systems: Vec<PhoneSystem>,
    /// The one that is connected by SIP.
    pub sip: Arc<Sip>,
    /// Speaks texts.
    pub speech: Arc<Speech>,
    /// Most calls at the same time, unless the form of the SIP system says otherwise.
    pub default_calls_max: usize,
}

impl Voice {
    /// Returns a phone system by its name.
    pub fn system(&self, name: &str) -> Option<&PhoneSystem> {
        self.systems.iter().find(|system| system.name() == name)
    }

    /// Most calls at the same time.
    pub fn calls_max(&self) -> usize {
        self.sip.current().and_then(|line| line.settings.lines).unwrap_or(self.default_calls_max)
    }
}
