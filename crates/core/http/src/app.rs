//! Application state shared by all handlers.

use std::{
    any::Any,
    net::IpAddr,
    sync::{Arc, OnceLock},
};

use alphorn_engine::{Engine, budget::Pool};

use crate::{
    appservice::AppServices,
    client::Client,
    config::HandlerConfig,
    failed_sign_ins::FailedSignIns,
    last_seen::LastSeenCache,
    limit::RateLimits,
    other_servers::Federation,
    password_directory::PasswordDirectory,
    pending_joins::PendingJoins,
    receive_body::BodyMemory,
    settings::{Registration, Settings},
    shutdown::Shutdown,
    sign_in_rules::SignInRules,
    sync_positions::SyncPositions,
    uiaa_sessions::UiaaSessions,
};

/// Password checks that can wait for one network, and for all networks. Each check is slow by design.
const PASSWORD_CHECKS_PER_NETWORK_MAX: u64 = 600;
const PASSWORD_CHECKS_MAX: u64 = 1_200;

struct Inner {
    engine: Engine,
    config: HandlerConfig,
    limits: RateLimits,
    shutdown: Shutdown,
    appservices: AppServices,
    uiaa_sessions: UiaaSessions,
    sign_in_rules: OnceLock<Arc<dyn SignInRules>>,
    third_parties: OnceLock<Box<dyn Any + Send + Sync>>,
    federation: OnceLock<Arc<dyn Federation>>,
    pending_joins: PendingJoins,
    sync_positions: SyncPositions,
    last_seen: LastSeenCache,
    failed_sign_ins: FailedSignIns,
    settings: Settings,
    body_memory: BodyMemory,
    password_checks: Arc<Pool<IpAddr>>,
    password_directory: OnceLock<Arc<dyn PasswordDirectory>>,
    uploads_in_progress: Arc<Pool<String>>,
}

/// The state of all handlers. Cheap to clone.
#[derive(Clone)]
pub struct App(Arc<Inner>);

impl App {
    /// Creates the application state.
    #[must_use]
    pub fn new(
        engine: Engine,
        config: HandlerConfig,
        limits: RateLimits,
        shutdown: Shutdown,
        appservices: AppServices,
    ) -> Self {
        Self(Arc::new(Inner {
            settings: Settings::follow(&engine),
            body_memory: BodyMemory::new(config.body_memory_bytes_max, config.body_bytes_max),
            password_checks: Pool::new(PASSWORD_CHECKS_PER_NETWORK_MAX, PASSWORD_CHECKS_MAX),
            password_directory: OnceLock::new(),
            uploads_in_progress: Pool::new(u64::MAX, u64::MAX),
            engine,
            config,
            limits,
            shutdown,
            appservices,
            uiaa_sessions: UiaaSessions::default(),
            sign_in_rules: OnceLock::new(),
            third_parties: OnceLock::new(),
            federation: OnceLock::new(),
            pending_joins: PendingJoins::default(),
            sync_positions: SyncPositions::default(),
            last_seen: LastSeenCache::default(),
            failed_sign_ins: FailedSignIns::default(),
        }))
    }

    /// The engine, which executes commands and queries.
    #[must_use]
    pub fn engine(&self) -> &Engine {
        &self.0.engine
    }

    /// The settings from the configuration file.
    #[must_use]
    pub fn config(&self) -> &HandlerConfig {
        &self.0.config
    }

    /// The settings that administrators change at run time.
    #[must_use]
    pub fn settings(&self) -> &Settings {
        &self.0.settings
    }

    /// The failed attempts to sign in that the security log has not taken yet.
    #[must_use]
    pub fn failed_sign_ins(&self) -> &FailedSignIns {
        &self.0.failed_sign_ins
    }

    /// The rate limits.
    #[must_use]
    pub fn limits(&self) -> &RateLimits {
        &self.0.limits
    }

    /// The notification that the server is stopping.
    #[must_use]
    pub fn shutdown(&self) -> &Shutdown {
        &self.0.shutdown
    }

    /// The memory for request bodies.
    #[must_use]
    pub(crate) fn body_memory(&self) -> &BodyMemory {
        &self.0.body_memory
    }

    /// Sizes of uploads in progress, by user. They count towards the user's quota.
    #[must_use]
    pub fn uploads_in_progress(&self) -> &Arc<Pool<String>> {
        &self.0.uploads_in_progress
    }

    /// Sets the directory that checks the passwords of its people. Only the first call has an effect.
    pub fn set_password_directory(&self, directory: Arc<dyn PasswordDirectory>) {
        self.0.password_directory.get_or_init(|| directory);
    }

    /// Returns the directory that checks the password of an account. Such a password cannot be changed here.
    #[must_use]
    pub fn password_directory(&self, account: &alphorn_store::Account) -> Option<Arc<dyn PasswordDirectory>> {
        self.0.password_directory.get().filter(|_| account.has_directory_password).cloned()
    }

    /// The directory that checks passwords, if there is one.
    #[must_use]
    pub fn directory(&self) -> Option<Arc<dyn PasswordDirectory>> {
        self.0.password_directory.get().cloned()
    }

    /// Password checks that are waiting or running for unknown networks.
    #[must_use]
    pub(crate) fn password_checks(&self) -> &Arc<Pool<IpAddr>> {
        &self.0.password_checks
    }

    /// The registered application services.
    #[must_use]
    pub fn appservices(&self) -> &AppServices {
        &self.0.appservices
    }

    /// Lets application services create a user or alias that a client asks for.
    pub async fn provision(&self, client: &Client, id: &str) {
        self.appservices().provision(self.limits(), client, id).await;
    }

    /// Sessions of user-interactive authentication.
    #[must_use]
    pub(crate) fn uiaa_sessions(&self) -> &UiaaSessions {
        &self.0.uiaa_sessions
    }

    /// Sets the rules for signing in, once, before requests are served.
    pub fn set_sign_in_rules(&self, rules: Arc<dyn SignInRules>) {
        self.0.sign_in_rules.get_or_init(|| rules);
    }

    /// The rules for signing in. Without them, passwords are the only way.
    #[must_use]
    pub fn sign_in_rules(&self) -> Option<&Arc<dyn SignInRules>> {
        self.0.sign_in_rules.get()
    }

    /// Holds what handles third-party identifiers, whose trait depends on this type.
    pub(crate) fn third_parties_slot(&self) -> &OnceLock<Box<dyn Any + Send + Sync>> {
        &self.0.third_parties
    }

    /// Enables federation, once, before requests are served.
    pub fn set_federation(&self, federation: Arc<dyn Federation>) {
        self.0.federation.get_or_init(|| federation);
    }

    /// The connections to other servers; `None` if federation is disabled.
    #[must_use]
    pub fn federation(&self) -> Option<&Arc<dyn Federation>> {
        self.0.federation.get()
    }

    /// Where devices last synced. Empty without the setting `events_follow_sync`.
    #[must_use]
    pub fn sync_positions(&self) -> &SyncPositions {
        &self.0.sync_positions
    }

    /// Joins whose responses have not been sent yet.
    #[must_use]
    pub fn pending_joins(&self) -> &PendingJoins {
        &self.0.pending_joins
    }

    /// Records that a user did something, which changes "last active" in their presence. Specification: Client-Server
    /// API, "Last active ago".
    pub async fn record_activity(&self, client: &Client) {
        let engine = self.engine();
        let person = client.appservice.is_none() && self.config().presence;
        if person && engine.ephemeral().record_activity(client.user.as_str(), &client.device, engine.now_ms())
        {
            engine.notify_rooms_of(client.user.to_string()).await;
        }
    }

    /// When and from where devices were last seen.
    #[must_use]
    pub fn last_seen(&self) -> &LastSeenCache {
        &self.0.last_seen
    }

    /// Returns who can register now.
    #[must_use]
    pub fn registration(&self) -> Registration {
        match self.settings().string("registration_mode").as_deref() {
            Some("open") => Registration::Open,
            Some("token") => Registration::Token,
            Some("closed") => Registration::Closed,
            _ if self.config().registration_open => Registration::Open,
            _ if self.config().registration_tokens => Registration::Token,
            _ => Registration::Closed,
        }
    }

    /// Returns true if users can find everybody on this server. Unless configured otherwise, this is the case where
    /// strangers cannot register.
    #[must_use]
    pub fn finds_everyone(&self) -> bool {
        self.config().search_finds_everyone.unwrap_or_else(|| self.registration() != Registration::Open)
    }

    /// Returns the country of phone numbers in national format, such as `41`.
    #[must_use]
    pub fn country_code(&self) -> Option<u16> {
        self.settings().country_code(self.config().country_code)
    }

    /// Returns the size limit of an upload in bytes.
    #[must_use]
    pub fn upload_bytes_max(&self) -> u64 {
        let limit = self.config().upload_bytes_max;
        self.settings().number("upload_bytes_max").map_or(limit, |bytes| bytes.min(limit))
    }

    /// Returns true if the server fetches previews of links.
    #[must_use]
    pub fn link_previews(&self) -> bool {
        self.settings().boolean("link_previews").unwrap_or(self.config().link_previews)
    }

    /// Returns how much one user can store in bytes, or `None` if unlimited.
    #[must_use]
    pub fn media_bytes_per_user_max(&self) -> Option<u64> {
        let changed = self.settings().number("media_bytes_per_user_max");
        changed.map_or(self.config().media_bytes_per_user_max, |bytes| Some(bytes).filter(|bytes| *bytes > 0))
    }
}
