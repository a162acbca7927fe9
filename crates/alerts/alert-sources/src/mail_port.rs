//! The settings and the state of the port at which sources send e-mails.

use std::net::{IpAddr, SocketAddr};

use alphorn_config::network::parse_network;
use alphorn_engine::Engine;
use alphorn_http::settings::Settings;
use alphorn_model::{
    Aggregate, Fact, Refusal,
    fact::{Actor, AdministrationFact, AuditAction},
    feature_level::{FOURTH, Feature},
    integration::RefusedRequest,
};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, json};
use tokio::sync::watch;

const SETTING: &str = "mail_intake";
const NETWORKS_MAX: usize = 100;

/// Where e-mails are received, and from where.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct MailSettings {
    /// The address and port of each node, such as `0.0.0.0:2525`.
    pub(crate) listen: String,
    /// The addresses and networks that may connect, such as `10.1.0.0/16`.
    pub(crate) networks: Vec<String>,
}

impl MailSettings {
    pub(crate) fn allows(&self, peer: IpAddr) -> bool {
        self.networks.iter().any(|text| parse_network(text).is_ok_and(|network| network.contains(peer)))
    }

    fn check(&self) -> Result<(), Refusal> {
        if !self.listen.parse::<SocketAddr>().is_ok_and(|address| address.port() > 0) {
            return Err(Refusal::invalid_param("expected an IP address with a port, such as 0.0.0.0:2525"));
        }
        if !(1..=NETWORKS_MAX).contains(&self.networks.len()) {
            return Err(Refusal::invalid_param(format!(
                "expected 1 to {NETWORKS_MAX} addresses or networks"
            )));
        }
        self.networks
            .iter()
            .try_for_each(|text| parse_network(text).map(drop))
            .map_err(|error| Refusal::invalid_param(error.to_string()))
    }
}

/// Opens, changes or closes the port on all nodes.
pub(crate) async fn save(
    engine: &Engine,
    actor: Actor,
    settings: Option<MailSettings>,
) -> Result<(), Refusal> {
    let engine = engine.without_fallback();
    engine.check_feature(Feature { level: FOURTH, path: SETTING }).await?;
    let mut action = AuditAction::new(actor, "alerts.mail_intake");
    if let Some(settings) = &settings {
        settings.check()?;
        action = action.on_target(&settings.listen).with("networks", settings.networks.clone());
    }
    let changes =
        Map::from_iter([(SETTING.to_owned(), json!(settings.map(|settings| json!(settings).to_string())))]);
    let facts = [AdministrationFact::SettingsChanged { changes }, AdministrationFact::Acted(action)]
        .map(Fact::Administration);
    engine.decide(Aggregate::Server, move |_| Ok((facts.to_vec(), ()))).await
}

/// The port on the node that responds.
#[derive(Clone, Default, Serialize, JsonSchema)]
pub(crate) struct MailStatus {
    /// Null if e-mails are not received.
    pub(crate) settings: Option<MailSettings>,
    /// Why the port is not open.
    pub(crate) error: Option<String>,
    /// The last connection or address that was refused since the node started.
    pub(crate) refused: Option<RefusedRequest>,
}

pub(crate) struct MailPort {
    stored: Settings,
    pub(crate) changes: watch::Receiver<()>,
    pub(crate) status: Mutex<MailStatus>,
}

impl MailPort {
    pub(crate) fn new(engine: &Engine) -> Self {
        let (stored, (sender, changes)) = (Settings::follow(engine), watch::channel(()));
        engine.notifier().add_record_hook(move |record| {
            let is_change = |fact: &Fact| matches!(fact, Fact::Administration(AdministrationFact::SettingsChanged { changes }) if changes.contains_key(SETTING));
            if record.facts.iter().any(is_change) {
                sender.send_replace(());
            }
        });
        Self { stored, changes, status: Mutex::default() }
    }

    pub(crate) fn settings(&self) -> Option<MailSettings> {
        serde_json::from_str(&self.stored.string(SETTING)?).ok()
    }

    /// No source is known for this refusal. The log gets one a minute.
    pub(crate) fn note_refusal(&self, at: u64, reason: String) {
        let mut status = self.status.lock();
        if status.refused.as_ref().is_none_or(|last| last.at / 60_000 != at / 60_000) {
            tracing::warn!(reason, "refused an e-mail for a source of alerts");
        }
        status.refused = Some(RefusedRequest { at, reason });
    }
}
