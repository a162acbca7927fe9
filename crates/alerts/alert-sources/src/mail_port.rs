//! The settings and the state of the port at which sources send e-mails.

pub(crate) mod offers;

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use alphorn_config::network::parse_network;
use alphorn_engine::Engine;
use alphorn_host::node::Node;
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
use tokio_rustls::TlsAcceptor;

use offers::Offers;

const SETTING: &str = "mail_intake";
const NETWORKS_MAX: usize = 100;
const FAILURES_MAX: usize = 20;
const LOG_INTERVAL_MS: u64 = 60_000;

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

    let value = json!(settings.map(|settings| json!(settings).to_string()));
    let decision = engine.decide(Aggregate::Server, move |reader| {
        let mut changes = Map::from_iter([(SETTING.to_owned(), value.clone())]);
        if !reader.settings()?.contains_key(SETTING) {
            changes.insert(offers::BY_DEFAULT_SETTING.to_owned(), true.into());
        }
        let facts =
            [AdministrationFact::SettingsChanged { changes }, AdministrationFact::Acted(action.clone())];
        Ok((facts.map(Fact::Administration).into(), ()))
    });
    decision.await
}

/// A connection that was refused, or ended without an e-mail.
#[derive(Clone, Serialize, JsonSchema)]
pub(crate) struct MailFailure {
    /// The IP address of the sender.
    address: String,
    /// When it happened.
    at: u64,
    /// What happened.
    reason: String,
    #[serde(skip)]
    is_probe: bool,
}

/// The port on the node that responds.
#[derive(Clone, Default, Serialize, JsonSchema)]
pub(crate) struct MailStatus {
    /// Null if e-mails are not received.
    pub(crate) settings: Option<MailSettings>,
    /// Why the port is not open.
    pub(crate) error: Option<String>,
    /// The last attempt to deliver that failed since the node started.
    pub(crate) refused: Option<RefusedRequest>,
    /// The last failure of up to 20 addresses, newest first. It includes connections that may only have checked the port.
    pub(crate) failures: Vec<MailFailure>,
}

impl MailStatus {
    /// A probe never displaces a real failure.
    fn add(&mut self, failure: MailFailure) {
        if failure.is_probe
            && self.failures.iter().any(|other| other.address == failure.address && !other.is_probe)
        {
            return;
        }
        self.failures.retain(|other| other.address != failure.address);
        self.failures.insert(0, failure);
        if self.failures.len() > FAILURES_MAX {
            let oldest_probe = self.failures.iter().rposition(|other| other.is_probe);
            self.failures.remove(oldest_probe.unwrap_or(FAILURES_MAX));
        }
    }
}

pub(crate) struct MailPort {
    stored: Settings,
    pub(crate) changes: watch::Receiver<()>,
    pub(crate) status: Mutex<MailStatus>,
    pub(crate) tls: TlsAcceptor,
    pub(crate) offers: Offers,
}

impl MailPort {
    pub(crate) fn new(node: &Node) -> Self {
        let engine = &node.engine;
        let (stored, (sender, changes)) = (Settings::follow(engine), watch::channel(()));
        engine.notifier().add_record_hook(move |record| {
            let is_change = |fact: &Fact| matches!(fact, Fact::Administration(AdministrationFact::SettingsChanged { changes }) if changes.contains_key(SETTING));
            if record.facts.iter().any(is_change) {
                sender.send_replace(());
            }
        });

        let mut tls = node.tls.clone();
        tls.alpn_protocols.clear();
        let offers = Offers::new(stored.clone());
        Self { stored, changes, status: Mutex::default(), tls: TlsAcceptor::from(Arc::new(tls)), offers }
    }

    pub(crate) fn settings(&self) -> Option<MailSettings> {
        serde_json::from_str(&self.stored.string(SETTING)?).ok()
    }

    /// Reports that an e-mail did not arrive. `what` is a fixed text, because anything that a sender wrote may be a secret.
    pub(crate) fn note_refusal(&self, at: u64, peer: IpAddr, what: &'static str) {
        let reason = format!("{peer} {what}");
        let mut status = self.status.lock();
        if status.refused.as_ref().is_none_or(|last| last.at / LOG_INTERVAL_MS != at / LOG_INTERVAL_MS) {
            tracing::warn!(reason, "refused an e-mail for a source of alerts");
        }
        status.refused = Some(RefusedRequest { at, reason: reason.clone() });
        status.add(MailFailure { address: peer.to_string(), at, reason, is_probe: false });
    }

    /// Lists a connection that tried nothing. Nobody is warned, because load balancers make such connections all day.
    pub(crate) fn note_probe(&self, at: u64, peer: IpAddr) {
        let reason = format!("{peer} connected and left without an e-mail, as a check of the port does");
        self.status.lock().add(MailFailure { address: peer.to_string(), at, reason, is_probe: true });
    }
}
