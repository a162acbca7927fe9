//! The alert service: what its endpoints and followers share.

use std::{net::Ipv4Addr, sync::Arc};

use alphorn_engine::{Engine, ReadError, budget::Caller};
use alphorn_model::{
    Aggregate, Fact, OwnedUserId, Refusal, RoomVersionId, UserId,
    alert::{Channel, Language, SERVICE_LOCALPART},
    fact::{AlertProgressFact, AlertSetupFact},
};
use alphorn_store::Reader;
use tokio::sync::watch;

use crate::{link::LinkKey, provider::Route};

/// The configuration of alerts.
pub struct Settings {
    /// The URL at which people reach this server, without trailing slash.
    pub base_url: String,
    /// The language of texts that belong to no alert.
    pub language: Language,
    /// The version of new alert rooms.
    pub room_version: RoomVersionId,
    /// Authenticates answer links. All nodes have the same key.
    pub link_key: LinkKey,
    /// How e-mail is sent.
    pub email: Route,
    /// How text messages are sent.
    pub sms: Route,
    /// Text messages are sent only to numbers that start with one of these.
    pub sms_prefixes: Vec<String>,
    /// The country code for numbers in national format, such as `41`.
    pub country_code: Option<u16>,
}

/// The alert service. Cheap to clone.
#[derive(Clone)]
pub struct Alerts {
    pub(crate) engine: Engine,
    pub(crate) settings: Arc<Settings>,
    /// The user who sends alerts in rooms.
    pub(crate) user: OwnedUserId,
    /// Changes with each record about an alert.
    pub(crate) alert_facts: watch::Receiver<()>,
    /// Changes with each record about roles.
    pub(crate) role_changes: watch::Receiver<()>,
}

impl Alerts {
    /// Creates the service.
    ///
    /// # Errors
    /// If the server name is too long for the user id of the service.
    pub fn new(engine: Engine, settings: Settings) -> Result<Self, Refusal> {
        let user = UserId::parse(format!("@{SERVICE_LOCALPART}:{}", engine.server_name()))
            .map_err(|_| Refusal::invalid_param("the server name is too long for alerts"))?;
        let ((alerts, alert_facts), (roles, role_changes)) = (watch::channel(()), watch::channel(()));
        engine.notifier().add_record_hook(move |record| match record.facts.first() {
            Some(Fact::Alert(_) | Fact::AlertProgress(_)) => alerts.send_replace(()),
            Some(Fact::AlertSetup(AlertSetupFact::RolesChanged { .. })) => roles.send_replace(()),
            _ => {}
        });
        Ok(Self { engine, settings: Arc::new(settings), user, alert_facts, role_changes })
    }

    /// Reads for a follower. These reads have their own share of the store, and do not wait for other background work.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        Caller::scope(Ipv4Addr::LOCALHOST.into(), async {
            Caller::identify(self.user.as_str());
            self.engine.read(read).await
        })
        .await
    }

    /// Appends facts about messages and answers, if there are any.
    pub(crate) async fn record(&self, facts: Vec<AlertProgressFact>) -> Result<(), Refusal> {
        if !facts.is_empty() {
            let facts = facts.into_iter().map(Fact::AlertProgress).collect();
            self.engine.append_facts(Aggregate::AlertProgress, facts).await?;
        }
        Ok(())
    }
}

impl Settings {
    /// The providers of a channel. Chat has none.
    pub(crate) fn route(&self, channel: Channel) -> &Route {
        static NONE: Route = Route { providers: Vec::new(), messages_per_day_max: 0, test_address: None };
        match channel {
            Channel::Chat => &NONE,
            Channel::Email => &self.email,
            Channel::Sms => &self.sms,
        }
    }
}
