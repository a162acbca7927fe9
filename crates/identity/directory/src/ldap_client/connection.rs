//! Connections to LDAP servers, with limits for time and size.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use alphorn_egress::Egress;
use futures_util::future::BoxFuture;
use ldap3::{Ldap, LdapConnAsync, LdapConnSettings, Scope, StdStream, adapters::PagedResults};
use tokio::{sync::Semaphore, task::AbortHandle, time::timeout};

use super::{
    entry::Entry,
    settings::{LdapSettings, parse_url},
};
use crate::text::clean_line;

/// Longest time to connect and bind.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// Longest wait for the next entry, or for the result of a user's bind.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

/// Entries per page. Servers usually allow 500 or 1,000.
const PAGE_SIZE: i32 = 500;

/// Most bytes of all entries that one connection reads.
const BYTES_MAX: usize = 256 << 20;

/// Why a server could not be used.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct LdapError(String);

impl LdapError {
    pub(crate) fn new(step: &str, cause: impl std::fmt::Display) -> Self {
        Self(clean_line(&format!("{step}: {cause}")))
    }
}

/// The servers of an LDAP directory.
pub struct LdapClient {
    pub(crate) settings: Arc<LdapSettings>,
    egress: Egress,
    /// The server that worked last. Staying with it avoids switching between replicas that differ for a moment.
    current: AtomicUsize,
    /// One test or preview at a time, because each reads the whole directory.
    pub(crate) inspection: Semaphore,
}

impl LdapClient {
    /// Creates the client. It connects when it is used.
    #[must_use]
    pub fn new(settings: LdapSettings, egress: Egress) -> Self {
        Self {
            settings: Arc::new(settings),
            egress,
            current: AtomicUsize::new(0),
            inspection: Semaphore::new(1),
        }
    }

    /// Tries `work` on one server after another, on each for at most `duration`.
    pub(crate) async fn on_any_server<T>(
        &self,
        duration: Duration,
        work: impl Fn(Connection) -> BoxFuture<'static, Result<T, LdapError>>,
    ) -> Result<T, LdapError> {
        let (urls, mut errors) = (&self.settings.urls, Vec::new());
        let first = self.current.load(Relaxed);
        for index in (first..urls.len()).chain(0..first) {
            let Some(url) = urls.get(index) else { continue };
            let result = match self.connect(url).await {
                Ok(connection) => within(duration, "search", work(connection)).await,
                Err(error) => Err(error),
            };
            match result {
                Ok(value) => {
                    self.current.store(index, Relaxed);
                    return Ok(value);
                }
                Err(error) => errors.push(format!("{url}: {error}")),
            }
        }
        Err(LdapError(errors.join("; ")))
    }

    /// Leaves a server that searches, but does not check passwords.
    pub(super) fn use_next_server(&self) {
        self.current.store((self.current.load(Relaxed) + 1) % self.settings.urls.len().max(1), Relaxed);
    }

    /// Connects to a server, and binds as the account that searches.
    pub(crate) async fn connect(&self, url: &str) -> Result<Connection, LdapError> {
        let connect = async {
            let failed = |error: &dyn std::fmt::Display| LdapError::new("connect", error);
            let (host, port) = parse_url(url).ok_or_else(|| failed(&"invalid URL"))?;
            let stream = self.egress.open_tcp(&host, port).await.map_err(|error| failed(&error))?;
            let options = LdapConnSettings::new()
                .set_std_stream(StdStream::Tcp(stream))
                .set_config(self.egress.tls_config())
                .set_starttls(self.settings.start_tls);
            let (driver, ldap) =
                LdapConnAsync::with_settings(options, url).await.map_err(|error| failed(&error))?;
            // If the driver fails, the operation that waits for it fails too.
            let driver = tokio::spawn(driver.drive()).abort_handle();
            let mut connection = Connection { settings: Arc::clone(&self.settings), ldap, driver, bytes: 0 };
            let LdapSettings { bind_dn, bind_password, .. } = &*self.settings;
            if !bind_dn.is_empty() {
                let result = connection.ldap.simple_bind(bind_dn, bind_password).await;
                result.and_then(ldap3::LdapResult::success).map_err(|error| LdapError::new("bind", error))?;
            }
            Ok(connection)
        };
        within(CONNECT_TIMEOUT, "connect", Box::pin(connect)).await
    }
}

pub(crate) async fn within<T>(
    duration: Duration,
    step: &str,
    work: impl Future<Output = Result<T, LdapError>>,
) -> Result<T, LdapError> {
    timeout(duration, work).await.unwrap_or_else(|_| Err(LdapError::new(step, "timed out")))
}

/// A connection. It is closed when this value is dropped.
pub(crate) struct Connection {
    pub(crate) settings: Arc<LdapSettings>,
    ldap: Ldap,
    driver: AbortHandle,
    bytes: usize,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

impl Connection {
    /// Returns all matching entries. An incomplete result, such as one cut off at a size limit, is an error.
    pub(crate) async fn search(
        &mut self,
        (base, scope): (&str, Scope),
        filter: &str,
        attributes: Vec<String>,
    ) -> Result<Vec<Entry>, LdapError> {
        let failed = |error: ldap3::LdapError| LdapError::new("search", error);
        let paging = PagedResults::<String, Vec<String>>::new(PAGE_SIZE);
        let start = self
            .ldap
            .with_timeout(RESPONSE_TIMEOUT)
            .streaming_search_with(paging, base, scope, filter, attributes);
        let (mut stream, mut entries) = (start.await.map_err(failed)?, Vec::new());
        while let Some(item) = stream.next().await.map_err(failed)? {
            // Referrals lead to other domains, which must not receive the password.
            if item.is_ref() || item.is_intermediate() {
                continue;
            }
            let entry = Entry::parse(item.0).ok_or_else(|| LdapError::new("search", "malformed entry"))?;
            self.bytes += entry.size_bytes();
            if self.bytes > BYTES_MAX {
                return Err(LdapError::new("search", "the result is too large; use narrower filters"));
            }
            entries.push(entry);
        }
        stream.finish().await.success().map_err(failed)?;
        Ok(entries)
    }

    /// Checks a password.
    pub(super) async fn bind(&mut self, dn: &str, password: &str) -> Verdict {
        const INVALID_CREDENTIALS: u32 = 49;
        const BUSY: u32 = 51;
        const UNAVAILABLE: u32 = 52;
        // Without a DN or a password, a bind is anonymous and succeeds. RFC 4513, section 5.1.
        if dn.is_empty() || password.is_empty() {
            return Verdict::Incorrect;
        }
        let Ok(result) = self.ldap.with_timeout(RESPONSE_TIMEOUT).simple_bind(dn, password).await else {
            return Verdict::Undecided;
        };
        match result.rc {
            0 => Verdict::Correct,
            INVALID_CREDENTIALS => Verdict::of_refusal(&result.text),
            BUSY | UNAVAILABLE => Verdict::Undecided,
            _ => Verdict::Denial,
        }
    }
}

/// The result of a bind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Correct,
    Incorrect,
    /// The person cannot sign in now, whatever the password.
    Denial,
    /// The password is correct, but has to be changed first.
    Expired,
    /// The password is correct, but not at this time or from this machine.
    Restricted,
    /// The server has not judged the password.
    Undecided,
}

impl Verdict {
    /// Active Directory refuses for many reasons with the result for a wrong password, and names the reason in the text.
    fn of_refusal(text: &str) -> Self {
        match text
            .split_once(", data ")
            .or_else(|| text.split_once("data "))
            .and_then(|(_, code)| code.get(..3))
        {
            Some("530" | "531") => Self::Restricted,
            Some("532" | "773") => Self::Expired,
            // Disabled, expired, or locked out.
            Some("533" | "701" | "775") => Self::Denial,
            _ => Self::Incorrect,
        }
    }
}
