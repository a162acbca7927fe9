//! Registers and changes services, for administrators and from files. Each change is written to the audit log.

use std::{sync::Arc, time::Duration};

use alphorn_engine::{Admin, Engine, NewAccount, ReadError};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal,
    fact::{Actor, AppserviceFact},
};
use alphorn_store::{Membership, Reader};

use crate::queries::Queries as _;
use crate::queries::StoredAppservice;
use crate::registration::{InvalidRegistration, Registration};

const SERVICES_MAX: usize = 100;

/// How often files are registered again while the log takes no writes.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

impl From<InvalidRegistration> for Refusal {
    fn from(error: InvalidRegistration) -> Self {
        Self::invalid_param(error.to_string())
    }
}

/// Where a registration comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A file of the node with this number.
    File(u32),
    /// An administrator pasted it. It can replace an earlier one.
    Pasted,
    /// The server generated it for an administrator.
    Generated,
}

fn conflict(message: &str) -> ReadError {
    Refusal::new(ErrorCode::NameInUse, message).into()
}

/// Returns the facts that register a service; none if it is registered like this.
fn decide_registration(
    engine: &Engine,
    reader: &Reader<'_>,
    registration: &Registration,
    origin: Origin,
) -> Result<Vec<Fact>, ReadError> {
    let id = registration.id.clone();
    let file_node = if let Origin::File(node) = origin { Some(node) } else { None };
    let open =
        |stored: StoredAppservice| Some((Registration::open(engine, stored.sealed.as_deref()?)?, stored));
    let stored = reader.appservices()?;
    // The id owns the accounts of a service, which stay in their rooms after it is removed.
    if file_node.is_none() && stored.iter().any(|known| known.id == id && known.file_node.is_some()) {
        return Err(conflict("this id belongs to an application service that a file has registered"));
    }
    let (same, others): (Vec<_>, Vec<_>) =
        stored.into_iter().filter_map(open).partition(|(known, _)| known.id == id);
    if others.len() >= SERVICES_MAX {
        return Err(
            Refusal::forbidden(format!("there are already {SERVICES_MAX} application services")).into()
        );
    }
    let shares_secret_or_sender = |(other, _): &(Registration, _)| {
        other.as_token == registration.as_token || other.sender_localpart == registration.sender_localpart
    };
    if others.iter().any(shares_secret_or_sender) {
        return Err(conflict("another application service has this `as_token` or `sender_localpart`"));
    }
    let sender = registration.sender(engine.server_name()).map_err(Refusal::from)?;
    let is_taken = match reader.account(sender.as_str())? {
        Some(account) => account.appservice.as_ref() != Some(&id),
        None => !reader.rooms_with_membership(sender.as_str(), Membership::Join)?.is_empty(),
    };
    if file_node.is_none() && is_taken {
        return Err(conflict("`sender_localpart` is the name of an existing account"));
    }
    let mut facts =
        vec![AppserviceFact::Registered { id: id.clone(), sealed: registration.seal(engine), file_node }];
    match same.first() {
        Some(_) if origin == Origin::Generated => return Err(conflict("an application service has this id")),
        Some((known, stored))
            if known == registration && stored.file_node.is_some() == file_node.is_some() =>
        {
            facts.clear();
        }
        // Nothing has waited for a service without a URL.
        Some((known, _)) if known.url().is_none() => facts.push(AppserviceFact::BacklogDiscarded { id }),
        _ => {}
    }
    Ok(facts.into_iter().map(Fact::Appservice).collect())
}

/// Returns true if a registration hands the accounts of a present or removed service to another `as_token`.
async fn replaces_token(engine: &Engine, registration: &Registration) -> Result<bool, Refusal> {
    let stored = engine.read(|reader| Ok(reader.appservices()?)).await?;
    Ok(stored.into_iter().find(|stored| stored.id == registration.id).is_some_and(|stored| {
        let known = stored.sealed.and_then(|sealed| Registration::open(engine, &sealed));
        known.is_none_or(|known| known.as_token != registration.as_token)
    }))
}

/// Registers a service, and creates the account of its sender.
pub(crate) async fn register(
    engine: &Engine,
    admin: &Admin,
    registration: Registration,
    origin: Origin,
) -> Result<(), Refusal> {
    if !matches!(origin, Origin::File(_)) {
        registration.check_entered()?;
    }
    let sender = registration.sender(engine.server_name())?;
    let account = NewAccount {
        appservice: Some(registration.id.clone()),
        display_name: Some(registration.display_name()),
        ..NewAccount::default()
    };
    let users: Vec<_> = registration.patterns()[0].iter().map(|pattern| pattern.regex.clone()).collect();
    let action = admin.action("bridges.register").on_target(&registration.id);
    let action = action.with("url", registration.url()).with("users", users);
    // A decision without facts is not checked against the log.
    engine.read_barrier().await?;
    let action = action.with("token_replaced", replaces_token(engine, &registration).await?);
    let inner = engine.clone();
    let decide =
        move |reader: &Reader<'_>| Ok((decide_registration(&inner, reader, &registration, origin)?, ()));
    admin.execute(Aggregate::Server, action, decide).await?;
    match engine.account(&sender).register(account).await {
        Err(refusal) if refusal.code != ErrorCode::UserInUse => Err(refusal),
        _ => Ok(()),
    }
}

/// Changes a registered service. `decide` returns `None` if nothing has to change.
pub(crate) async fn change(
    admin: &Admin,
    action: &str,
    id: &str,
    decide: impl Fn(StoredAppservice) -> Result<Option<AppserviceFact>, Refusal> + Send + Sync + 'static,
) -> Result<(), Refusal> {
    let (action, id) = (admin.action(action).on_target(id), id.to_owned());
    let decide = move |reader: &Reader<'_>| {
        let stored =
            reader.appservices()?.into_iter().find(|stored| stored.id == id && stored.sealed.is_some());
        let fact = decide(stored.ok_or_else(|| Refusal::not_found("application service not found"))?)?;
        Ok((fact.into_iter().map(Fact::Appservice).collect(), ()))
    };
    admin.execute(Aggregate::Server, action, decide).await
}

/// The registrations in the files of this node. Cheap to clone.
#[derive(Clone)]
pub struct RegistrationFiles {
    node: u32,
    registrations: Arc<[Registration]>,
}

impl RegistrationFiles {
    /// Collects the registrations of the node with this number. Returns `None` if two have the same id or `as_token`.
    #[must_use]
    pub fn new(node: u32, registrations: Vec<Registration>) -> Option<Self> {
        let is_repeated = |(index, one): (usize, &Registration)| {
            registrations.iter().take(index).any(|other| one.id == other.id || one.as_token == other.as_token)
        };
        let are_unique = !registrations.iter().enumerate().any(is_repeated);
        are_unique.then(|| Self { node, registrations: registrations.into() })
    }

    pub(crate) fn contains(&self, id: &str) -> bool {
        self.registrations.iter().any(|registration| registration.id == id)
    }

    /// Writes the registrations to the log, and removes those that this node no longer has. Ends when that is done.
    pub async fn register(self, engine: Engine) {
        while let Err(error) = self.try_register(&engine).await {
            tracing::debug!(%error, "could not register the files of application services, retrying");
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    async fn try_register(&self, engine: &Engine) -> Result<(), Refusal> {
        let (admin, node) = (engine.admin(Actor::command_line()), Some(self.node));
        for stored in engine.read(|reader| Ok(reader.appservices()?)).await? {
            if stored.sealed.is_some() && stored.file_node == node && !self.contains(&stored.id) {
                let remove = move |stored: StoredAppservice| {
                    Ok((stored.file_node == node).then_some(AppserviceFact::Removed { id: stored.id }))
                };
                change(&admin, "bridges.remove", &stored.id, remove).await?;
            }
        }
        for registration in self.registrations.iter() {
            match register(engine, &admin, registration.clone(), Origin::File(self.node)).await {
                Err(error) if error.code.status() < 429 => {
                    tracing::error!(service = registration.id, %error, "refused the file of an application service");
                }
                registered => registered?,
            }
        }
        Ok(())
    }
}
