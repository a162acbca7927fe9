//! What the endpoints and followers of this package share.

use std::sync::Arc;

use alphorn_engine::Engine;
use alphorn_http::App;
use alphorn_model::{
    Fact,
    fact::{AccountFact, Actor, AdministrationFact, AuditAction, GroupFact, ProvisioningFact},
};
use tokio::sync::watch;

use crate::ldap_client::{LdapClient, LdapPasswords};

/// The configuration of directories.
pub struct Settings {
    /// The LDAP servers, if there are any.
    pub ldap: Option<LdapClient>,
    /// The OpenID provider at which the external ids of people are subjects.
    pub openid_issuer: Option<String>,
}

/// The service for directories. Cheap to clone.
#[derive(Clone)]
pub struct Directory {
    pub(crate) app: App,
    pub(crate) ldap: Option<Arc<LdapClient>>,
    pub(crate) openid_issuer: Option<Arc<str>>,
    pub(crate) run_requests: watch::Receiver<()>,
    pub(crate) role_changes: watch::Receiver<()>,
    /// Changes with the settings on the log.
    pub(crate) setting_changes: watch::Receiver<()>,
}

impl Directory {
    /// Creates the service. From now on, LDAP checks the passwords of its people.
    #[must_use]
    pub fn new(app: App, settings: Settings) -> Self {
        let ldap = settings.ldap.map(Arc::new);
        if let Some(ldap) = &ldap {
            app.set_password_directory(Arc::new(LdapPasswords::new(
                app.engine().clone(),
                app.settings().clone(),
                Arc::clone(ldap),
            )));
        }
        let run_requests = app
            .engine()
            .changes(|fact| matches!(fact, Fact::Provisioning(ProvisioningFact::RunRequested {})));
        let role_changes = app.engine().changes(|fact| {
            matches!(
                fact,
                Fact::Provisioning(
                    ProvisioningFact::GroupLinked { .. } | ProvisioningFact::PersonChanged { .. }
                ) | Fact::Group(GroupFact::MembersChanged { .. } | GroupFact::Deleted { .. })
                    | Fact::Account(
                        AccountFact::AdminChanged { .. }
                            | AccountFact::LockChanged { .. }
                            | AccountFact::SuspensionChanged { .. }
                    )
            )
        });
        let setting_changes = app
            .engine()
            .changes(|fact| matches!(fact, Fact::Administration(AdministrationFact::SettingsChanged { .. })));
        Self {
            app,
            ldap,
            openid_issuer: settings.openid_issuer.map(Arc::from),
            run_requests,
            role_changes,
            setting_changes,
        }
    }

    pub(crate) fn engine(&self) -> &Engine {
        self.app.engine()
    }

    /// The issuer at which an external id is linked.
    pub(crate) fn issuer_for(&self, external_id: Option<&str>) -> Option<String> {
        external_id.and(self.openid_issuer.as_deref()).map(str::to_owned)
    }

    /// The URL of this server, without a slash at the end.
    pub(crate) fn base_url(&self) -> String {
        let configured = self.app.config().public_base_url.clone();
        configured.unwrap_or_else(|| format!("https://{}", self.engine().server_name()))
    }
}

/// The directory, as the audit log names it.
pub(crate) fn actor() -> Actor {
    Actor { via: "directory".to_owned(), user: None, device: None }
}

/// An action of the directory, for the audit log.
pub(crate) fn action(name: &str, target: &str) -> AuditAction {
    AuditAction::new(actor(), name).on_target(target)
}

pub(crate) const fn audit(action: AuditAction) -> Fact {
    Fact::Administration(AdministrationFact::Acted(action))
}
