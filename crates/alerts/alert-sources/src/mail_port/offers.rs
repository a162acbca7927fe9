//! Which extensions the port offers to which sender (`docs/decisions/0146-mail-port-adapts-to-each-sender.md`).
//!
//! No single offer suits all. Some senders leave unless they see `STARTTLS`. Others use it only because they see it, fail at
//! the certificate or the ciphers, and never try without it. So a sender that fails gets another offer on *trial*, in the
//! memory of this node. When it delivers, the offer is stored on the log, so that a restart does not cost another e-mail.
//! Only somebody who knows the address of a source can cause such a record.

use std::collections::VecDeque;
use std::net::IpAddr;

use alphorn_alerts::link::token_hash;
use alphorn_engine::Engine;
use alphorn_http::settings::Settings;
use alphorn_model::{Aggregate, Fact, Refusal, fact::AdministrationFact};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// Whether unknown senders get the full offer. A port that version 1.0 opened lacks it, so that its senders see no change.
pub(super) const BY_DEFAULT_SETTING: &str = "mail_intake_offers_tls";

/// The senders with an offer of their own, oldest first.
const SENDERS_SETTING: &str = "mail_intake_senders";

/// Applies to the stored senders and to the trials. The oldest is forgotten.
const SENDERS_MAX: usize = 500;
const SENDER_ID_CHARS: usize = 16;

/// One departure says little: some programs test the connection before each e-mail.
const DEPARTURES_BEFORE_FULL_OFFER: u8 = 2;

/// What the reply to `EHLO` lists.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Offer {
    /// Neither `AUTH` nor `STARTTLS`.
    Basic,
    /// Only `AUTH`.
    SignIn,
    /// Both.
    Full,
}

/// A hash of an IP address and the name in the greeting, which tells apart senders behind one address.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SenderId(String);

impl SenderId {
    pub(crate) fn new(peer: IpAddr, name: &str) -> Self {
        Self(token_hash(&format!("{peer} {name}")).chars().take(SENDER_ID_CHARS).collect())
    }
}

/// What this node has seen of a sender since its last e-mail.
#[derive(Default)]
struct Trial {
    offer: Option<Offer>,
    departures: u8,
    /// That e-mail was encrypted, so one failed handshake is taken for a fault of the network.
    was_encrypted: bool,
}

type BySender<T> = VecDeque<(SenderId, T)>;

fn take<T>(list: &mut BySender<T>, sender: &SenderId) -> Option<T> {
    let position = list.iter().position(|(id, _)| id == sender)?;
    list.remove(position).map(|(_, value)| value)
}

fn append<T>(list: &mut BySender<T>, sender: &SenderId, value: T) {
    if list.len() >= SENDERS_MAX {
        list.pop_front();
    }
    list.push_back((sender.clone(), value));
}

fn parse_senders(setting: Option<&str>) -> BySender<Offer> {
    setting.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
}

pub(crate) struct Offers {
    settings: Settings,
    trials: Mutex<BySender<Trial>>,
}

impl Offers {
    pub(super) fn new(settings: Settings) -> Self {
        Self { settings, trials: Mutex::default() }
    }

    pub(crate) fn for_sender(&self, sender: &SenderId) -> Offer {
        let on_trial =
            self.trials.lock().iter().find(|(id, _)| id == sender).and_then(|(_, trial)| trial.offer);
        on_trial.unwrap_or_else(|| self.stored(sender))
    }

    fn stored(&self, sender: &SenderId) -> Offer {
        let default =
            if self.settings.boolean(BY_DEFAULT_SETTING) == Some(true) { Offer::Full } else { Offer::Basic };
        take(&mut parse_senders(self.settings.string(SENDERS_SETTING).as_deref()), sender).unwrap_or(default)
    }

    fn change_trial(&self, sender: &SenderId, change: impl FnOnce(&mut Trial)) {
        let mut trials = self.trials.lock();
        let mut trial = take(&mut trials, sender).unwrap_or_default();
        change(&mut trial);
        append(&mut trials, sender, trial);
    }

    pub(crate) fn note_failed_handshake(&self, sender: &SenderId) {
        self.change_trial(sender, |trial| {
            let offer = if trial.was_encrypted { Offer::Full } else { Offer::SignIn };
            *trial = Trial { offer: Some(offer), ..Trial::default() };
        });
    }

    /// The sender left when it saw that `STARTTLS` was missing.
    pub(crate) fn note_departure(&self, sender: &SenderId) {
        self.change_trial(sender, |trial| {
            trial.departures += 1;
            if trial.departures == DEPARTURES_BEFORE_FULL_OFFER {
                *trial = Trial { offer: Some(Offer::Full), ..Trial::default() };
            }
        });
    }

    /// Stores the offer with which a sender has delivered. If that fails, its trial goes on.
    pub(crate) async fn note_delivery(
        &self,
        engine: &Engine,
        sender: &SenderId,
        offer: Offer,
        was_encrypted: bool,
    ) -> Result<(), Refusal> {
        if self.stored(sender) != offer {
            store(&engine.without_fallback(), sender.clone(), offer).await?;
        }
        self.change_trial(sender, |trial| *trial = Trial { was_encrypted, ..Trial::default() });
        Ok(())
    }
}

async fn store(engine: &Engine, sender: SenderId, offer: Offer) -> Result<(), Refusal> {
    let decision = engine.decide(Aggregate::Server, move |reader| {
        let mut senders = parse_senders(reader.settings()?.get(SENDERS_SETTING).and_then(Value::as_str));
        take(&mut senders, &sender);
        append(&mut senders, &sender, offer);

        let changes = Map::from_iter([(SENDERS_SETTING.to_owned(), json!(senders).to_string().into())]);
        Ok((vec![Fact::Administration(AdministrationFact::SettingsChanged { changes })], ()))
    });
    decision.await
}
