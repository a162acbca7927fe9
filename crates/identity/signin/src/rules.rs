//! What second factors, providers and policies mean for the legacy API and for each request.

use std::{net::IpAddr, sync::Arc};

use alphorn_engine::{ReadError, Requester, credentials_stamp};
use alphorn_http::{Confirmation, SignInRules};
use alphorn_model::{OwnedUserId, Refusal, Role, Standing, TimestampMs, fact::Factor};
use alphorn_store::{Account, Reader};
use futures_util::{FutureExt as _, future::BoxFuture};
use serde_json::{Map, Value};

use crate::{
    SignIn, confirmation,
    flow::PasswordTicket,
    policy::{REASON, Requirements, SessionTerms, is_in_any},
    settings::PasswordMode,
};

/// An account, with everything that decides how it signs in.
pub(crate) struct Person {
    pub(crate) account: Account,
    pub(crate) factors: Vec<Factor>,
    /// The indexes of the providers at which the account has an identity.
    pub(crate) providers: Vec<usize>,
    pub(crate) requirements: Requirements,
    pub(crate) stamp: String,
    /// The new user id, if the account has moved to another site.
    pub(crate) moved_to: Option<String>,
}

impl Person {
    pub(crate) fn has_second_factor(&self) -> bool {
        self.factors.iter().any(Factor::is_second_factor)
    }

    pub(crate) fn has_password(&self) -> bool {
        self.account.password_hash.is_some() || self.account.has_directory_password
    }
}

impl SignIn {
    fn read_person(&self, reader: &Reader<'_>, user: &str) -> Result<Person, ReadError> {
        let account = reader.account(user)?.filter(|account| !account.deactivated);
        let account = account.ok_or_else(|| Refusal::not_found("account not found"))?;
        let identities = reader.identities(user)?;
        let moved_to = reader.profile_field(user, "io.alphorn.moved_to")?.filter(|_| !account.admin);
        Ok(Person {
            moved_to: moved_to.and_then(|to| serde_json::from_str(to.get()).ok()),
            factors: reader.factors(user)?,
            providers: identities
                .iter()
                .filter_map(|identity| self.provider_index(&identity.issuer))
                .collect(),
            requirements: self.requirements(reader, &account)?,
            stamp: credentials_stamp(reader, user)?,
            account,
        })
    }

    /// Returns true if an account has more rights than others, or must have more than a password. A mailbox or a username
    /// at a CAS server gives no access to it.
    pub(crate) fn is_protected(&self, reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
        let person = self.read_person(reader, user)?;
        Ok(person.has_second_factor()
            || person.requirements.second_factor
            || self.standing(reader, user)?.is_privileged())
    }

    /// Returns the standing of an account, with the role that the groups of the help desk give.
    pub(crate) fn standing(&self, reader: &Reader<'_>, user: &str) -> Result<Standing, ReadError> {
        let mut standing = reader.standing(user)?;
        if is_in_any(reader, &self.settings.duty_officers, user)? {
            standing.assigned.insert(Role::HelpDesk);
        }
        Ok(standing)
    }

    /// Reads an account that is not deactivated.
    pub(crate) async fn person(self: &Arc<Self>, user: &str) -> Result<Person, Refusal> {
        let (service, user) = (Arc::clone(self), user.to_owned());
        self.engine.read(move |reader| service.read_person(reader, &user)).await
    }

    /// Returns true if the password of a person counts now. `failed_issuer` is down even if its metadata can be fetched.
    pub(crate) async fn accepts_password_of(&self, person: &Person, failed_issuer: Option<&str>) -> bool {
        match self.settings.passwords {
            PasswordMode::Local => true,
            PasswordMode::Off => false,
            PasswordMode::Emergency => {
                for provider in person.providers.iter().filter_map(|index| self.providers.get(*index)) {
                    if failed_issuer != Some(provider.settings.issuer.as_str()) && provider.responds().await {
                        return false;
                    }
                }
                true
            }
        }
    }

    /// Returns true if a person can choose a password. One who only has a provider must not get around it that way.
    pub(crate) fn may_set_password(&self, person: &Person) -> bool {
        let has_use = match self.settings.passwords {
            PasswordMode::Local => person.has_password() || person.providers.is_empty(),
            PasswordMode::Emergency => true,
            PasswordMode::Off => false,
        };
        has_use && !person.account.has_directory_password
    }

    /// Returns true if user-interactive authentication asks a person for their password and nothing else.
    pub(crate) fn password_confirms(&self, person: &Person) -> bool {
        let is_allowed = match self.settings.passwords {
            PasswordMode::Local => true,
            PasswordMode::Emergency => person.providers.is_empty(),
            PasswordMode::Off => false,
        };
        let is_enough = is_allowed && !person.has_second_factor() && !person.requirements.second_factor;
        is_enough && (person.has_password() || self.settings.origin.is_none())
    }

    /// Returns the rules that other packages ask.
    #[must_use]
    pub fn rules(self: &Arc<Self>) -> Arc<dyn SignInRules> {
        Arc::new(Rules(Arc::clone(self)))
    }
}

struct Rules(Arc<SignIn>);

async fn check_session(service: &Arc<SignIn>, requester: &Requester, address: IpAddr) -> Result<(), Refusal> {
    let (key, now) = (SessionTerms::cache_key(requester), service.engine.now_ms());
    if let Some(result) = service.session_terms.with(&key, now, |terms| service.check_terms(terms, address)) {
        return result;
    }
    let (reading, user, device) = (Arc::clone(service), requester.user.to_string(), requester.device.clone());
    let terms = service.engine.read(move |reader| reading.terms_of(reader, &user, &device)).await?;
    service.session_terms.put(key, terms.clone(), now);
    service.check_terms(&terms, address)
}

async fn check_password_login(
    service: &Arc<SignIn>,
    user: &OwnedUserId,
    address: IpAddr,
) -> Result<(), Refusal> {
    let person = service.person(user.as_str()).await?;
    // It comes first, because the entry of newcomers needs this verdict also for people without a password.
    service.check_network(&person.requirements, address)?;
    if !service.accepts_password_of(&person, None).await {
        let refusal = Refusal::forbidden("this account cannot sign in with a password");
        return Err(refusal.with(REASON, "password_not_allowed"));
    }
    let requirements = &person.requirements;
    if person.has_second_factor() || requirements.second_factor || requirements.idle_ms_max.is_some() {
        let ticket = PasswordTicket::issue(service, user, person.stamp, address);
        let refusal = Refusal::forbidden("this account has to sign in with a browser: choose single sign-on");
        return Err(refusal
            .with(REASON, "browser_required")
            .with("io.alphorn.ticket", ticket)
            .with("io.alphorn.user_id", user.as_str()));
    }
    Ok(())
}

impl SignInRules for Rules {
    fn offers_oauth(&self) -> bool {
        self.0.settings.origin.is_some()
    }

    fn offers_cas(&self) -> bool {
        self.0.legacy_cas().is_some()
    }

    fn offers_passwords(&self) -> bool {
        self.0.settings.passwords != PasswordMode::Off
    }

    fn has_policies(&self) -> bool {
        !self.0.settings.policies.is_empty()
    }

    fn check_session<'a>(
        &'a self,
        requester: &'a Requester,
        address: IpAddr,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        check_session(&self.0, requester, address).boxed()
    }

    fn session_end(&self, reader: &Reader<'_>, user: &str, device: &str) -> Result<TimestampMs, ReadError> {
        let terms = self.0.terms_of(reader, user, device)?;
        let used_at = reader.granted_session(user, device)?.map(|stored| stored.refreshed_at);
        Ok(terms.end_without_use(used_at.map(|at| at.saturating_add(self.0.settings.access_token_ms))))
    }

    fn check_password_login<'a>(
        &'a self,
        user: &'a OwnedUserId,
        address: IpAddr,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        check_password_login(&self.0, user, address).boxed()
    }

    fn may_set_password<'a>(&'a self, user: &'a OwnedUserId) -> BoxFuture<'a, Result<bool, Refusal>> {
        async move { Ok(self.0.may_set_password(&self.0.person(user.as_str()).await?)) }.boxed()
    }

    fn standing(&self, reader: &Reader<'_>, user: &str) -> Result<Standing, ReadError> {
        self.0.standing(reader, user)
    }

    fn is_protected<'a>(&'a self, user: &'a OwnedUserId) -> BoxFuture<'a, Result<bool, Refusal>> {
        let (service, user) = (Arc::clone(&self.0), user.to_string());
        self.0.engine.read(move |reader| service.is_protected(reader, &user)).boxed()
    }

    fn needs_full_sign_in(&self, reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
        Ok(self.0.is_protected(reader, user)?
            || self.0.read_person(reader, user)?.requirements.idle_ms_max.is_some())
    }

    fn check_confirmation<'a>(
        &'a self,
        requester: &'a Requester,
        operation: &'a str,
        parameters: &'a Map<String, Value>,
    ) -> BoxFuture<'a, Result<Confirmation, Refusal>> {
        async move {
            let person = self.0.person(requester.user.as_str()).await?;
            if operation == "POST /account/password" && !self.0.may_set_password(&person) {
                return Err(Refusal::forbidden("this account cannot have a password of its own"));
            }
            let ways = (self.0.password_confirms(&person), !person.providers.is_empty());
            confirmation::check(&self.0, requester, (operation, parameters), ways).await
        }
        .boxed()
    }
}
