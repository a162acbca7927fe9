//! The conference service: what its endpoints, followers and calls share.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use alphorn_alert_channels::voice::{Passage, Reaction, Recording, Sip, SipCall, spell_out};
use alphorn_alerts::service::{Alerts, Changes};
use alphorn_engine::Engine;
use alphorn_meetings::Meetings;
use alphorn_model::alert::Language;
use alphorn_model::telephone::USER_PREFIX;
use alphorn_model::{OwnedUserId, Refusal, UserId, secret};
use alphorn_phone_gateway::Gateway;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{handle::Handle, metrics::Metrics, peers::Peers, pin_budget::PinBudget};

/// The key with which somebody joins, and the time for it after each of two readings.
const JOIN_KEY: u8 = 1;
const KEY_PAUSE: Duration = Duration::from_secs(5);
const READINGS: usize = 2;

const RANDOM_BYTES: usize = 16;

/// The last faults on this node.
#[derive(Default)]
pub(crate) struct Faults {
    pub(crate) failure: Mutex<Option<(Instant, String)>>,
    pub(crate) shortage: Mutex<Option<Instant>>,
}

/// The conference service of a node.
pub struct Conferences {
    pub(crate) this: Weak<Self>,
    /// Unlike that of alerts, it never uses the emergency journal.
    pub(crate) engine: Engine,
    pub(crate) alerts: Alerts,
    pub(crate) meetings: Meetings,
    /// `None` if this node has no calls.
    pub(crate) gateway: Option<Gateway>,
    pub(crate) peers: Peers,
    /// Changes with each record about a telephone or a setting.
    pub(crate) changes: Changes,
    /// The calls of this process, by the id of their telephone.
    pub(crate) handles: Mutex<HashMap<String, Weak<Handle>>>,
    /// The numbers that alerts are calling.
    pub(crate) claims: Mutex<HashMap<String, Weak<()>>>,
    /// Locked while the meeting of an alert is opened, so that it gets one room.
    pub(crate) opening: tokio::sync::Mutex<()>,
    pub(crate) pin_budget: Mutex<PinBudget>,
    pub(crate) faults: Faults,
    pub(crate) metrics: Metrics,
}

impl Conferences {
    pub(crate) fn sip(&self) -> &Sip {
        &self.alerts.settings.voice.sip
    }

    /// The number of lines for conferences, on all nodes together.
    pub(crate) fn line_count(&self) -> usize {
        let line = self.sip().current().filter(|_| self.gateway.is_some());
        line.and_then(|line| line.settings.conference_lines).unwrap_or(0)
    }

    pub(crate) fn account_of(&self, id: &str) -> Result<OwnedUserId, Refusal> {
        UserId::parse(format!("{USER_PREFIX}{id}:{}", self.engine.server_name()))
            .map_err(|error| Refusal::caused_by(&error))
    }

    pub(crate) fn random_id(&self) -> String {
        self.meetings.id_for(&secret::token(self.engine.entropy(), RANDOM_BYTES))
    }

    pub(crate) fn handle(&self, id: &str) -> Option<Arc<Handle>> {
        self.handles.lock().get(id)?.upgrade()
    }

    pub(crate) fn call_count(&self) -> usize {
        self.handles.lock().values().filter(|handle| handle.strong_count() > 0).count()
    }

    /// Starts to make the speech for a text that a call will need soon.
    pub(crate) fn prepare(&self, language: Language, text: &str) {
        self.alerts.settings.voice.speech.prepare(&[passage(language, text)]);
    }

    /// `None` if no program can speak, which the checks of alerts report.
    pub(crate) async fn speak(&self, language: Language, text: &str) -> Option<Arc<Recording>> {
        self.alerts.settings.voice.speech.record(&[passage(language, text)]).await.ok()
    }

    /// Speaks a text, and then waits for a key. Without a `pause`, keys are ignored.
    pub(crate) async fn say(
        &self,
        call: &mut SipCall,
        language: Language,
        text: &str,
        pause: Duration,
    ) -> Reaction {
        match self.speak(language, text).await {
            Some(recording) => call.say(&recording, pause).await.unwrap_or(Reaction::HungUp),
            None => call.listen(pause).await,
        }
    }

    /// Returns true if somebody presses the key to join, which voicemail does not.
    pub(crate) async fn ask_to_join(&self, call: &mut SipCall, language: Language, question: &str) -> bool {
        for _ in 0..READINGS {
            match self.say(call, language, question, KEY_PAUSE).await {
                Reaction::Key(JOIN_KEY) => {
                    call.play(None);
                    return true;
                }
                Reaction::HungUp => break,
                _ => {}
            }
        }
        false
    }
}

fn passage(language: Language, text: &str) -> Passage {
    Passage::Text(language, spell_out(text, language, &[]))
}
