//! Application services, as all endpoints see them. Specification: Application Service API, "Registration".

use std::sync::Arc;

use alphorn_engine::{
    Requester,
    budget::{Caller, Subject},
    token_hash,
};
use alphorn_model::{OwnedUserId, Refusal, UserId};
use futures_util::future::BoxFuture;

use crate::{limit::RateLimits, response::Result};

/// The registered application services. By default there are none.
#[derive(Clone, Default)]
pub struct AppServices(Option<Arc<dyn AppserviceRegistry>>);

/// Knows the application services, and can send requests to them.
pub trait AppserviceRegistry: Send + Sync {
    /// The services, as of the last applied record.
    fn all(&self) -> Arc<[Appservice]>;
    /// Returns true if a service is paused or was removed.
    fn is_disabled(&self, id: &str) -> bool;
    /// Asks the services whose namespaces contain a user id or alias to create it, unless it exists.
    fn provision<'a>(&'a self, id: &'a str) -> BoxFuture<'a, ()>;
}

/// An application service.
#[derive(Debug, Clone)]
pub struct Appservice {
    /// The id.
    pub id: String,
    /// The user id of its sender.
    pub user: OwnedUserId,
    /// The hash of its `as_token`.
    pub token_hash: String,
    /// Whether rate limits apply to its users other than the sender.
    pub rate_limited: bool,
    /// Whether it is limited to the accounts that it has created.
    pub own_accounts_only: bool,
    /// The user ids and aliases in its namespaces.
    pub namespaces: Arc<dyn Namespaces>,
}

/// The namespaces of an application service, which include its sender.
pub trait Namespaces: std::fmt::Debug + Send + Sync {
    /// Returns true if a namespace contains this user id or alias.
    fn contains(&self, id: &str) -> bool;
    /// Returns true if an exclusive namespace contains this user id or alias.
    fn reserves(&self, id: &str) -> bool;
}

impl Appservice {
    /// Returns true if the service can use an account of its namespaces. `owner` is the service that created it.
    #[must_use]
    pub fn may_use_account(&self, owner: Option<&str>) -> bool {
        !self.own_accounts_only || owner == Some(&self.id)
    }

    /// Charges the running request to the service, which acts as `user`.
    pub fn identify_caller(&self, user: &UserId) {
        Caller::identify_service(self.user.as_str(), user.as_str());
        if !self.rate_limited || self.user == user {
            Caller::exempt_from_rate_limits();
        }
    }
}

impl AppServices {
    /// Uses the services of a registry.
    #[must_use]
    pub fn new(registry: Arc<dyn AppserviceRegistry>) -> Self {
        Self(Some(registry))
    }

    fn find(&self, matches: impl Fn(&Appservice) -> bool) -> Option<Appservice> {
        self.0.as_ref()?.all().iter().find(|service| matches(service)).cloned()
    }

    /// Returns the service with an `as_token`. Refuses paused services.
    pub(crate) fn by_token(&self, token: &str) -> Result<Option<Appservice>> {
        let hash = std::cell::LazyCell::new(|| token_hash(token));
        let found = self.find(|service| service.token_hash == *hash);
        found.iter().try_for_each(|service| self.check_enabled(&service.id))?;
        Ok(found)
    }

    /// Applies the state and limits of a service to the sessions of its accounts.
    pub(crate) fn admit_session(&self, requester: &Requester) -> Result<()> {
        let Some(owner) = &requester.owner else { return Ok(()) };
        self.check_enabled(owner)?;
        if let Some(service) = self.find(|service| service.id == *owner) {
            service.identify_caller(&requester.user);
        }
        Ok(())
    }

    fn check_enabled(&self, id: &str) -> Result<()> {
        if self.0.as_ref().is_some_and(|registry| registry.is_disabled(id)) {
            return Err(Refusal::forbidden("the application service is paused or was removed").into());
        }
        Ok(())
    }

    /// Returns true if a service other than `except` reserves a user id or alias.
    #[must_use]
    pub fn is_reserved(&self, id: &str, except: Option<&str>) -> bool {
        self.find(|service| except != Some(&service.id) && service.namespaces.reserves(id)).is_some()
    }

    /// Returns true if a service can give this alias to a room in which it has no user.
    #[must_use]
    pub fn may_name_any_room(&self, service_id: &str, alias: &str) -> bool {
        let service = self.find(|service| service.id == service_id);
        service.is_some_and(|service| !service.own_accounts_only && service.namespaces.contains(alias))
    }

    /// Lets application services create a user or alias that a client asks for. Specification: "Querying".
    pub(crate) async fn provision(&self, limits: &RateLimits, requester: &Requester, id: &str) {
        let Some(registry) = &self.0 else { return };
        // Services look up what they are about to create, also while they answer a query.
        let is_asked = |service: &Appservice| service.namespaces.contains(id);
        if requester.appservice.is_none()
            && self.find(is_asked).is_some()
            && limits.check("appservice query", Subject::User(requester.user.to_string())).is_ok()
        {
            registry.provision(id).await;
        }
    }
}
