//! The alert service: what its endpoints and followers share.

use std::{
    net::Ipv4Addr,
    sync::{Arc, OnceLock, Weak, atomic::AtomicU64},
};

use alphorn_alert_channels::{
    country::Country, phone_numbers::is_number_prefix, provider::Route, sms::report::SmsCallback,
    voice::Voice,
};
use alphorn_egress::Egress;
use alphorn_emergency_journal::AlertSender;
use alphorn_engine::{Engine, ReadError, budget::Caller};
use alphorn_http::{App, SignInRules, federation::Federation};
use alphorn_mail::form::MailServerSettings;
use alphorn_meetings::Meetings;
use alphorn_model::{
    Aggregate, Fact, OwnedUserId, Refusal, RoomVersionId, UserId,
    alert::{Channel, Language, SERVICE_LOCALPART},
    fact::{AlertProgressFact, AlertSetupFact, LogFact, WebhookFact},
    phone,
};
use alphorn_store::Reader;
use alphorn_worker::clock::Instant;
use tokio::sync::{Mutex, watch};

use crate::providers::{
    slot::{ProviderForm as _, Slot},
    sms_form::SmsGatewaySettings,
};
use crate::{conferences::ConferenceHooks, copies::Copies, desktop_hub::Hub, link::LinkKey};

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
    /// Opens meetings, and knows their links.
    pub meetings: Meetings,
    /// How e-mail is sent.
    pub email: Route,
    /// How text messages are sent.
    pub sms: Route,
    /// The mail server that administrators enter.
    pub(crate) mail_slot: Arc<Slot<MailServerSettings>>,
    /// The SMS gateway that administrators enter.
    pub(crate) sms_slot: Arc<Slot<SmsGatewaySettings>>,
    /// The beginnings of the numbers to which the configuration allows text messages.
    pub(crate) sms_prefixes: Vec<String>,
    /// How the gateways of the configuration report replies and delivery.
    pub(crate) sms_callbacks: Vec<SmsCallback>,
    /// How people are called.
    pub voice: Voice,
    /// The country of numbers in national format.
    pub(crate) country: Country,
    /// The client for outgoing webhooks and CAP feeds.
    pub webhook_egress: Egress,
    /// The copies of the other sites.
    pub(crate) copies: Copies,
    /// Whether the API can connect providers and open the port for e-mail.
    pub allows_device_setup: bool,
}

/// The alert service. Cheap to clone.
#[derive(Clone)]
pub struct Alerts {
    /// It uses the emergency journal while the log is away.
    pub engine: Engine,
    /// Whether this node takes steps and uses providers.
    pub sender: AlertSender,
    /// The configuration.
    pub settings: Arc<Settings>,
    /// The user who sends alerts in rooms.
    pub user: OwnedUserId,
    /// Changes with each record about an alert.
    pub(crate) alert_facts: Changes,
    /// Changes with each record about roles.
    pub(crate) role_changes: Changes,
    /// Changes when an upgrade is finalised.
    pub(crate) level_changes: Changes,
    /// Replies from one number are judged one after another.
    pub(crate) reply_locks: Arc<[Mutex<()>; REPLY_LOCKS]>,
    /// The last day on which a report of an SMS gateway was refused, since the Unix epoch.
    pub(crate) callback_refused_on: Arc<AtomicU64>,
    /// The last reading of the monotonic clock and the wall clock.
    pub(crate) last_time: Arc<Mutex<(Instant, u64)>>,
    /// The desktop programs that are connected.
    pub(crate) desktops: Arc<Hub>,
    /// The conferences, which start after alerts.
    pub conferences: Arc<OnceLock<Weak<dyn ConferenceHooks>>>,
    neighbours: Arc<OnceLock<Neighbours>>,
}

const REPLY_LOCKS: usize = 64;

/// What starts after the alert service. The references are weak, because sign-in raises alerts, too.
struct Neighbours {
    federation: Option<Weak<dyn Federation>>,
    rules: Option<Weak<dyn SignInRules>>,
}

/// Changes whenever a certain kind of fact is applied.
pub type Changes = watch::Receiver<()>;

impl Alerts {
    /// Creates the service.
    ///
    /// # Errors
    /// If the server name is too long for the user id of the service.
    pub fn new(engine: Engine, settings: Settings, sender: AlertSender) -> Result<Self, Refusal> {
        let user = UserId::parse(format!("@{SERVICE_LOCALPART}:{}", engine.server_name()))
            .map_err(|_| Refusal::invalid_param("the server name is too long for alerts"))?;
        Ok(Self {
            alert_facts: engine.changes(|fact| {
                matches!(
                    fact,
                    Fact::Alert(_) | Fact::AlertProgress(_) | Fact::Webhook(WebhookFact::TestRequested(_))
                )
            }),
            role_changes: engine
                .changes(|fact| matches!(fact, Fact::AlertSetup(AlertSetupFact::RolesChanged { .. }))),
            level_changes: engine
                .changes(|fact| matches!(fact, Fact::Log(LogFact::FeatureLevelRaised { .. }))),
            reply_locks: Arc::new(std::array::from_fn(|_| Mutex::default())),
            callback_refused_on: Arc::default(),
            last_time: Arc::new((Instant::now(), engine.now_ms()).into()),
            conferences: Arc::default(),
            neighbours: Arc::default(),
            desktops: Arc::default(),
            engine,
            sender,
            settings: Arc::new(settings),
            user,
        })
    }

    /// Gives the service the connections to other sites and the policies for sessions, before requests are served.
    pub fn connect(&self, app: &App) {
        let rules = app.sign_in_rules().map(Arc::downgrade);
        self.neighbours
            .get_or_init(|| Neighbours { federation: app.federation().map(Arc::downgrade), rules });
    }

    pub(crate) fn conferences(&self) -> Option<Arc<dyn ConferenceHooks>> {
        self.conferences.get()?.upgrade()
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.neighbours.get().is_some()
    }

    pub(crate) fn federation(&self) -> Option<Arc<dyn Federation>> {
        self.neighbours.get()?.federation.as_ref()?.upgrade()
    }

    /// Returns the name of a site, if it is in the table of sites.
    pub(crate) fn known_site(&self, server: &str) -> Option<String> {
        self.federation()?.sites().iter().find(|site| site.server == server).map(|site| site.name.clone())
    }

    pub(crate) fn name_of_site(&self, server: &str) -> String {
        self.known_site(server).unwrap_or_else(|| server.to_owned())
    }

    /// The rules for signing in, if they can end sessions.
    pub(crate) fn policies(&self) -> Option<Arc<dyn SignInRules>> {
        self.sign_in_rules().filter(|rules| rules.has_policies())
    }

    pub(crate) fn sign_in_rules(&self) -> Option<Arc<dyn SignInRules>> {
        self.neighbours.get()?.rules.as_ref()?.upgrade()
    }

    /// Reads for a follower. These reads have their own share of the store, and do not wait for other background work.
    pub async fn read<T: Send + 'static>(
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
    /// Checks that the API can connect a provider or open the port for e-mail.
    ///
    /// # Errors
    /// If the configuration forbids it.
    pub fn check_device_setup(&self) -> Result<(), Refusal> {
        if self.allows_device_setup {
            return Ok(());
        }
        Err(Refusal::forbidden(
            "this server connects no provider or device, because `alerts.allow_device_setup` is off",
        ))
    }

    /// The country code for numbers in national format, such as `41`.
    pub fn country_code(&self) -> Option<u16> {
        self.country.code()
    }

    /// Where the regular test messages of a channel go. `None` also if the configured number cannot be dialled.
    pub(crate) fn test_address(&self, channel: Channel) -> Option<String> {
        let text = self.route(channel).test_address.as_ref()?;
        if is_number_prefix(text) { Some(text.clone()) } else { phone::parse(text, self.country_code()).ok() }
    }

    /// Returns true if the configuration does not rule out a number, or all numbers with this beginning.
    pub(crate) fn file_allows_sms(&self, number: &str) -> bool {
        self.sms_prefixes.is_empty() || self.sms_prefixes.iter().any(|prefix| number.starts_with(prefix))
    }

    /// Returns true if text messages may be sent to a number.
    pub(crate) fn allows_sms(&self, number: &str) -> bool {
        let has = |prefixes: &[String]| prefixes.iter().any(|prefix| number.starts_with(prefix));
        match self.sms_slot.in_force() {
            Some(entered) => has(entered.form.prefixes()) && self.file_allows_sms(number),
            None => has(&self.sms_prefixes),
        }
    }

    /// How the gateways report replies and delivery.
    pub(crate) fn sms_callbacks(&self) -> Vec<SmsCallback> {
        let saved = self.sms_slot.in_force().and_then(|entered| entered.client.callback.clone());
        self.sms_callbacks.iter().cloned().chain(saved).collect()
    }

    /// The providers of a channel. Chat has none.
    pub fn route(&self, channel: Channel) -> &Route {
        static NONE: Route = Route { providers: Vec::new(), messages_per_day_max: 0, test_address: None };
        match channel {
            Channel::Chat => &NONE,
            Channel::Email => &self.email,
            Channel::Sms => &self.sms,
            Channel::Voice => &self.voice.route,
        }
    }
}
