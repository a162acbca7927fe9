//! Checks passwords with a bind. While no server can be used, the last accepted password of each person is valid.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use alphorn_engine::Engine;
use alphorn_engine::ReadError;
use alphorn_http::{PasswordDirectory, rate_limited};
use alphorn_http::{
    declarations::{DIRECTORY, DeclaredState},
    settings::Settings,
};
use alphorn_model::{DAY_MS, provisioning::DirectorySource::Ldap};
use alphorn_model::{ErrorCode, Refusal, provisioning::PersonStatus};
use alphorn_store::Reader;
use futures_util::{FutureExt as _, future::BoxFuture};
use ldap3::Scope;
use tokio::{sync::Semaphore, time::timeout};

use super::{
    connection::{Connection, LdapClient, LdapError, Verdict},
    entry::id_filter,
    password_state::PasswordState,
};
use crate::{queries::Queries as _, report::Report};

/// How long after the failure of the directory saved passwords are valid, unless an administrator declares the failure.
const GRACE_MS: u64 = 14 * DAY_MS;

/// Longest time to find a person on one server.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(3);

/// After all servers have failed, sign-ins do not wait for them for this time.
const PAUSE_AFTER_FAILURE_MS: u64 = 3_000;

/// Connections for sign-ins at the same time, and the longest wait for one.
const CONNECTIONS_MAX: usize = 32;
const QUEUE_TIMEOUT: Duration = Duration::from_secs(20);

/// A directory that lacks a person and this many others counts as failed.
const SAMPLE_MAX: usize = 50;

const PASSWORD_BYTES_MAX: usize = 1_024;

pub(crate) struct LdapPasswords {
    engine: Engine,
    settings: Settings,
    client: Arc<LdapClient>,
    connections: Semaphore,
    failed_at: AtomicU64,
}

impl PasswordDirectory for LdapPasswords {
    fn verify<'a>(
        &'a self,
        user: &'a str,
        password: &'a str,
        is_known_network: bool,
    ) -> BoxFuture<'a, Result<bool, Refusal>> {
        self.check(user, password, is_known_network).boxed()
    }

    fn hosts(&self) -> Vec<String> {
        self.client.settings.urls.iter().map(|url| alphorn_egress::host_of(url)).collect()
    }

    fn is_failing(&self, reader: &Reader<'_>) -> Result<bool, ReadError> {
        Ok(self.has_just_failed()
            || self.settings.is_switched_off(DIRECTORY)
            || failing_since(reader)?.is_some())
    }

    fn has_saved_password(&self, reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
        Ok(self.accepts_saved(failing_since(reader)?)
            && PasswordState::read(&self.engine, reader, user)?.hash.is_some())
    }
}

impl LdapPasswords {
    pub(crate) const fn new(engine: Engine, settings: Settings, client: Arc<LdapClient>) -> Self {
        Self {
            engine,
            settings,
            client,
            connections: Semaphore::const_new(CONNECTIONS_MAX),
            failed_at: AtomicU64::new(0),
        }
    }

    fn has_just_failed(&self) -> bool {
        self.engine.now_ms().abs_diff(self.failed_at.load(Relaxed)) < PAUSE_AFTER_FAILURE_MS
    }

    /// Without `failing_since`, the follower has not noticed the failure yet.
    fn accepts_saved(&self, failing_since: Option<u64>) -> bool {
        match self.settings.declared_state(DIRECTORY) {
            DeclaredState::Working => {
                failing_since.is_none_or(|since| self.engine.now_ms().saturating_sub(since) < GRACE_MS)
            }
            DeclaredState::Failed => true,
            DeclaredState::Compromised => false,
        }
    }

    async fn check(&self, user: &str, password: &str, is_known_network: bool) -> Result<bool, Refusal> {
        // Some servers end a password at a zero byte, and would see an empty one.
        if password.is_empty() || password.len() > PASSWORD_BYTES_MAX || password.contains('\0') {
            return Ok(false);
        }
        let (name, engine, opener) = (user.to_owned(), &self.engine, self.engine.clone());
        let read = engine.read(move |reader| {
            Ok((
                reader.linked_person(&name)?,
                PasswordState::read(&opener, reader, &name)?,
                failing_since(reader)?,
            ))
        });
        let (person, state, failing_since) = read.await?;
        let is_cached = engine.passwords().verify(password.to_owned(), state.hash.clone()).await?;
        let Some(person) = person.filter(|person| person.entry.status == PersonStatus::Active) else {
            return Ok(false);
        };
        let age_ms = engine.now_ms().saturating_sub(state.accepted_at);
        // A full queue is no outage: otherwise anybody could make old passwords valid by filling it.
        let permit = timeout(QUEUE_TIMEOUT, self.connections.acquire()).await;
        let permit = permit.ok().and_then(Result::ok).ok_or_else(|| rate_limited(1_000).0)?;
        let Some(found) = self.find(person.entry.subject).await else {
            return Ok(is_cached && self.accepts_saved(failing_since));
        };
        let Some((mut connection, dn)) = found else {
            return if is_cached { Err(disabled()) } else { Ok(false) };
        };
        if !is_cached {
            self.count_failure(user, is_known_network).await?;
        }
        let verdict = connection.bind(&dn, password).await;
        drop((connection, permit));
        let new_state = match verdict {
            Verdict::Correct if !is_cached || age_ms > DAY_MS || state.failures > 0 => {
                let hash = Some(engine.passwords().hash(password.to_owned()).await?);
                PasswordState { hash, accepted_at: engine.now_ms(), ..PasswordState::default() }
            }
            Verdict::Incorrect if is_cached => PasswordState { hash: None, ..state },
            // The directory counts no failure for these.
            Verdict::Expired | Verdict::Restricted => {
                if !is_cached {
                    let take_back = |state: PasswordState| {
                        Ok(PasswordState { failures: state.failures.saturating_sub(1), ..state })
                    };
                    PasswordState::change(engine, user, take_back).await?;
                }
                return Err(restriction(verdict));
            }
            Verdict::Undecided => {
                self.client.use_next_server();
                if is_cached && self.accepts_saved(failing_since) {
                    return Ok(true);
                }
                return Err(Refusal::new(ErrorCode::ConnectionFailed, "the directory is busy: try again")
                    .with_status(503));
            }
            Verdict::Denial if is_cached => return Err(disabled()),
            _ => return Ok(verdict == Verdict::Correct),
        };
        if let Err(error) = PasswordState::change(engine, user, move |_| Ok(new_state.clone())).await {
            tracing::warn!(%error, "could not update the cached password of a user");
        }
        Ok(verdict == Verdict::Correct)
    }

    /// Counts a bind as failed before it is sent, or refuses it. Directories lock an account after a few wrong passwords,
    /// for all of their services, so strangers must not be able to send that many.
    async fn count_failure(&self, user: &str, is_known_network: bool) -> Result<(), Refusal> {
        let (all, window_ms) =
            (self.client.settings.failed_binds_max, self.client.settings.failed_bind_window_ms);
        if all == 0 {
            return Ok(());
        }
        let (limit, now) =
            (if is_known_network { all } else { (all - all.div_ceil(4)).max(1) }, self.engine.now_ms());
        let change = move |state: PasswordState| {
            // As in Active Directory, the count starts again only after a whole window without failures.
            let wait_ms = state.failed_at.saturating_add(window_ms).saturating_sub(now);
            let failures = if wait_ms == 0 { 0 } else { state.failures };
            if failures >= limit {
                return Err(rate_limited(wait_ms).0);
            }
            Ok(PasswordState { failures: failures + 1, failed_at: now, ..state })
        };
        PasswordState::change(&self.engine, user, change).await
    }

    /// Returns a connection with the DN of an active person, `Some(None)` if there is none, or `None` if no server works.
    async fn find(&self, subject: String) -> Option<Option<(Connection, String)>> {
        let now = self.engine.now_ms();
        if self.has_just_failed() || self.settings.is_switched_off(DIRECTORY) {
            return None;
        }
        let others = self
            .engine
            .read(|reader| Ok(reader.active_subjects(Ldap, SAMPLE_MAX)?))
            .await
            .unwrap_or_default();
        let find = move |connection| find_person(connection, subject.clone(), others.clone(), now).boxed();
        let result = self.client.on_any_server(SEARCH_TIMEOUT, find).await;
        if let Err(error) = &result {
            tracing::warn!(%error, "no LDAP server can be used: cached passwords apply");
            self.failed_at.store(self.engine.now_ms(), Relaxed);
        }
        result.ok()
    }
}

/// Finds the DN of an active person by the permanent id. A stored DN could belong to somebody else by now.
async fn find_person(
    mut connection: Connection,
    subject: String,
    others: Vec<String>,
    now_ms: u64,
) -> Result<Option<(Connection, String)>, LdapError> {
    let settings = Arc::clone(&connection.settings);
    let (base, id) =
        ((settings.base_dn.as_str(), Scope::Subtree), id_filter(&settings.id_attribute, &subject));
    let mut found = connection
        .search(base, &format!("(&{id}{})", settings.person_filter), vec!["1.1".to_owned()])
        .await?;
    let disabled = connection
        .search(base, &format!("(&{id}{})", settings.disabled_at(now_ms)), vec!["1.1".to_owned()])
        .await?;
    if found.is_empty() && others.iter().any(|other| *other != subject) {
        let ids: String = others.iter().map(|other| id_filter(&settings.id_attribute, other)).collect();
        let filter = format!("(&(|{ids}){})", settings.person_filter);
        if connection.search(base, &filter, vec!["1.1".to_owned()]).await?.is_empty() {
            return Err(LdapError::new("search", "it lists none of the people"));
        }
    }
    let entry = found.pop().filter(|_| found.is_empty() && disabled.is_empty());
    Ok(entry.map(|entry| (connection, entry.dn)))
}

fn failing_since(reader: &Reader<'_>) -> Result<Option<u64>, ReadError> {
    Ok(Report::of(&reader.directory_state(Ldap)?).and_then(|report| report.failing_since))
}

/// Only somebody who knows the saved password reads this.
fn disabled() -> Refusal {
    let message = "the organisation's directory has disabled or removed this account: ask your service desk";
    Refusal::forbidden(message).with("io.alphorn.reason", "directory_disabled")
}

fn restriction(verdict: Verdict) -> Refusal {
    let (message, reason) = match verdict {
        Verdict::Expired => ("change your password in the directory first", "password_expired"),
        _ => ("the directory does not let you sign in at this time or from this server", "logon_restricted"),
    };
    Refusal::forbidden(message).with("io.alphorn.reason", reason)
}
