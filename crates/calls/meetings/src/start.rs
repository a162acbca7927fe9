//! Starts the meeting service and its followers.

use std::sync::{Arc, OnceLock};

use alphorn_engine::budget::Rate;
use alphorn_host::identity::SigningKey;
use alphorn_host::node::Node;
use alphorn_model::Fact;
use alphorn_model::fact::{AccountFact, AdministrationFact, MeetingFact};
use anyhow::Context as _;
use hkdf::Hkdf;
use hmac::{Hmac, KeyInit as _};
use sha2::Sha256;

use crate::service::{Meetings, Settings};
use crate::{guests, mails};

/// The rate limits of the endpoints.
pub const RATES: [(&str, Rate); 5] = [
    ("meeting request", Rate { per_second: 5.0, burst: 200.0 }),
    ("meeting change", Rate { per_second: 1.0 / 60.0, burst: 50.0 }),
    ("meeting mail", Rate { per_second: 1_000.0 / 86_400.0, burst: 1_000.0 }),
    // For each network or account. The audience of a town hall can share one address.
    ("meeting link", Rate { per_second: 5.0, burst: 1_200.0 }),
    // For each meeting.
    ("meeting guest", Rate { per_second: 1.0, burst: 200.0 }),
];

/// Creates the service, and starts its followers.
pub fn start(node: &Node, key: &SigningKey) -> anyhow::Result<Meetings> {
    let (config, engine) = (&node.config, &node.engine);
    // All nodes share the signing key, so each of them accepts the links of the others.
    let mut secret = [0; 64];
    let derived = Hkdf::<Sha256>::new(None, key.seed.as_ref()).expand(b"alphorn meeting links", &mut secret);
    derived.ok().context("cannot derive the key for meeting links")?;
    let base_url =
        config.public_base_url.clone().unwrap_or_else(|| format!("https://{}", engine.server_name()));
    let settings = Settings {
        base_url: base_url.trim_end_matches('/').to_owned(),
        room_version: config.rooms.default_version.as_str().try_into()?,
        key: Hmac::new(&secret.into()),
        mail: alphorn_mail::start::source(node)?,
        phone_system: OnceLock::new(),
    };
    let meetings = Meetings { engine: engine.clone(), settings: Arc::new(settings) };
    let arrivals = engine.changes(|fact| matches!(fact, Fact::Account(AccountFact::Confined { .. })));
    let changes = engine.changes(|fact| match fact {
        Fact::Administration(AdministrationFact::SettingsChanged { changes }) => {
            changes.contains_key(alphorn_mail::form::SETTING)
        }
        _ => matches!(fact, Fact::Meeting(MeetingFact::Saved { .. })),
    });
    let service = meetings.clone();
    node.start_on_one_node("meetings", move |engine| {
        let (accounts, mails) = (
            guests::end_accounts(engine, arrivals.clone()),
            mails::send_mails(service.clone(), changes.clone()),
        );
        async move {
            tokio::join!(accounts, mails);
        }
    });
    Ok(meetings)
}
