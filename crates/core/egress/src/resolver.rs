//! Looks up host names. The system's resolver blocks, for as long as a name server is silent, so it runs on threads of its own,
//! once for all who wait. Meanwhile, the last good answer serves (RFC 8767). Callers filter the addresses each time.

#[cfg(test)]
mod tests;

use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs as _};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use lru::LruCache;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

const NAMES_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(1_023);
const NAME_BYTES_MAX: usize = 254;
const ADDRESSES_MAX: usize = 16;
/// Lookups of one client at the same time.
const THREADS_MAX: usize = 64;
/// The system's resolver does not tell how long an answer is valid.
const REUSE: Duration = Duration::from_secs(2);
/// How often [`keep_resolved`] asks.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
/// How long a lookup may take before the last good answer serves: one that was just confirmed, and an older one.
const PATIENCE: [Duration; 2] = [Duration::from_millis(50), Duration::from_secs(1)];

/// The hosts that the operator has chosen or allowed. Strangers cannot displace them, and only they are saved.
static TRUSTED: LazyLock<Arc<Names>> = LazyLock::new(|| Names::new(Box::new(ask_system)));
static OTHERS: LazyLock<Arc<Names>> = LazyLock::new(|| Names::new(Box::new(ask_system)));

/// Returns no address if the name does not exist, and an error if that is not known.
type Source = Box<dyn Fn(&str) -> io::Result<Vec<IpAddr>> + Send + Sync>;

fn ask_system(host: &str) -> io::Result<Vec<IpAddr>> {
    // Only the text tells the errors of `getaddrinfo` apart. These are glibc's and musl's.
    const UNKNOWN: [&str; 4] = ["not known", "No address", "does not resolve", "no usable address"];
    match (host, 0).to_socket_addrs() {
        Err(error) if UNKNOWN.iter().any(|words| error.to_string().contains(words)) => Ok(Vec::new()),
        found => Ok(found?.map(|address| address.ip()).take(ADDRESSES_MAX).collect()),
    }
}

#[derive(Clone, Default)]
struct Entry {
    /// The last answer.
    addresses: Vec<IpAddr>,
    /// When the last lookup ended, and whether it got no answer.
    ended_at: Option<Instant>,
    has_failed: bool,
    running_since: Option<Instant>,
}

impl Entry {
    fn is_newer_than(&self, age: Duration) -> bool {
        self.ended_at.is_some_and(|at| at.elapsed() < age)
    }

    fn is_due(&self, age: Duration) -> bool {
        self.running_since.is_none() && !self.is_newer_than(age)
    }

    /// How much longer the running lookup is awaited.
    fn patience(&self) -> Duration {
        let [short, long] = PATIENCE;
        let whole = match self {
            _ if self.addresses.is_empty() => return Duration::MAX,
            _ if self.has_failed => Duration::ZERO,
            _ if self.is_newer_than(REFRESH_INTERVAL * 2) => short,
            _ => long,
        };
        whole.saturating_sub(self.running_since.map_or(whole, |since| since.elapsed()))
    }
}

struct Names {
    source: Source,
    entries: Mutex<LruCache<String, watch::Sender<Entry>>>,
    file: Mutex<Option<PathBuf>>,
}

impl Names {
    fn new(source: Source) -> Arc<Self> {
        Arc::new(Self { source, entries: Mutex::new(LruCache::new(NAMES_MAX)), file: Mutex::default() })
    }

    fn entry(&self, host: &str) -> watch::Sender<Entry> {
        self.entries.lock().get_or_insert(host.to_ascii_lowercase(), watch::Sender::default).clone()
    }

    async fn look_up(self: &Arc<Self>, host: &str, threads: &Arc<Semaphore>) -> io::Result<Vec<IpAddr>> {
        let entry = self.entry(host);
        let known = entry.borrow().clone();
        if known.is_due(REUSE) {
            let thread = match known.addresses.is_empty() {
                true => Arc::clone(threads).acquire_owned().await.ok(),
                false => Arc::clone(threads).try_acquire_owned().ok(),
            };
            if thread.is_some() {
                self.start(host, &entry, REUSE, thread);
            }
        }
        let (patience, mut changes) = (entry.borrow().patience(), entry.subscribe());
        if !patience.is_zero() {
            drop(
                tokio::time::timeout(patience, changes.wait_for(|entry| entry.running_since.is_none())).await,
            );
        }
        match &*entry.borrow() {
            Entry { addresses, .. } if !addresses.is_empty() => Ok(addresses.clone()),
            Entry { has_failed: true, .. } => Err(io::Error::other("the name server gives no answer")),
            _ => Err(io::Error::other("the host name is unknown")),
        }
    }

    /// Starts a lookup, unless one runs or the last one is newer than `age`.
    fn start(
        self: &Arc<Self>,
        host: &str,
        entry: &watch::Sender<Entry>,
        age: Duration,
        permit: Option<OwnedSemaphorePermit>,
    ) {
        let is_first = entry.send_if_modified(|entry| {
            let is_due = entry.is_due(age);
            entry.running_since = entry.running_since.or(is_due.then(Instant::now));
            is_due
        });
        if !is_first {
            return;
        }
        let (names, host, shared) = (Arc::clone(self), host.to_owned(), entry.clone());
        let thread = std::thread::Builder::new().name("dns".to_owned()).spawn(move || {
            names.finish(&shared, (names.source)(&host));
            drop(permit);
        });
        if let Err(error) = thread {
            self.finish(entry, Err(error));
        }
    }

    fn finish(&self, entry: &watch::Sender<Entry>, answer: io::Result<Vec<IpAddr>>) {
        let (before, has_failed) = (entry.borrow().addresses.clone(), answer.is_err());
        let addresses = answer.unwrap_or_else(|_| before.clone());
        let is_changed = addresses.len() != before.len() || addresses.iter().any(|one| !before.contains(one));
        entry.send_replace(Entry {
            addresses,
            ended_at: Some(Instant::now()),
            has_failed,
            running_since: None,
        });
        if is_changed && let Err(error) = self.save() {
            tracing::warn!(%error, "could not save the addresses of hosts: a restart without DNS would lack them");
        }
    }

    /// The file has the format of `/etc/hosts`.
    fn save(&self) -> io::Result<()> {
        let file = self.file.lock();
        let Some(file) = file.as_ref() else { return Ok(()) };
        let mut text = String::new();
        for (host, entry) in self.entries.lock().iter().rev() {
            text.extend(entry.borrow().addresses.iter().map(|address| format!("{address} {host}\n")));
        }
        let new = file.with_extension("new");
        std::fs::write(&new, text)?;
        std::fs::File::open(&new)?.sync_data()?;
        std::fs::rename(new, file)
    }

    fn load(&self, file: PathBuf) {
        let text = std::fs::read_to_string(&file).unwrap_or_default();
        for (address, host) in text.lines().filter_map(|line| line.split_once(' ')) {
            self.entry(host).send_modify(|entry| entry.addresses.extend(address.parse::<IpAddr>()));
        }
        *self.file.lock() = Some(file);
    }
}

/// Looks up names for one client. Each client has its own threads, so one whose names hang delays no other.
pub struct Resolver(Arc<Semaphore>);

impl Default for Resolver {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(THREADS_MAX)))
    }
}

impl Resolver {
    /// Returns at least one address. `is_trusted` says that the operator has chosen or allowed the host.
    ///
    /// # Errors
    /// If the name does not exist, or the name server gives no answer and never has.
    pub async fn resolve(&self, host: &str, port: u16, is_trusted: bool) -> io::Result<Vec<SocketAddr>> {
        let addresses = match host.parse() {
            Ok(address) => vec![address],
            Err(_) if host.len() > NAME_BYTES_MAX => {
                return Err(io::Error::other("the host name is too long"));
            }
            Err(_) => if is_trusted { &TRUSTED } else { &OTHERS }.look_up(host, &self.0).await?,
        };
        Ok(addresses.into_iter().map(|address| SocketAddr::new(address, port)).collect())
    }
}

/// Keeps the last good answers in a file, so that they outlast a restart.
pub fn keep_addresses_in(file: PathBuf) {
    TRUSTED.load(file);
}

/// Looks up a host of the configuration in the background, at most once a minute. An address that is only needed in an
/// emergency is then known beforehand.
pub fn keep_resolved(host: &str) {
    if host.parse::<IpAddr>().is_err() && crate::check_unmuted().is_ok() {
        TRUSTED.start(host, &TRUSTED.entry(host), REFRESH_INTERVAL, None);
    }
}

/// Like [`keep_resolved`], but waits a moment for the hosts that were never looked up.
pub async fn learn_addresses(hosts: &[String]) {
    hosts.iter().for_each(|host| keep_resolved(host));
    let all = async {
        for host in hosts.iter().filter(|host| known_addresses(host).is_empty()) {
            drop(
                TRUSTED
                    .entry(host)
                    .subscribe()
                    .wait_for(|entry| entry.running_since.is_none() || entry.has_failed)
                    .await,
            );
        }
    };
    let _elapsed = tokio::time::timeout(REUSE, all).await;
}

/// Returns the last known addresses of a host, without asking.
#[must_use]
pub fn known_addresses(host: &str) -> Vec<IpAddr> {
    let known = |names: &Names| {
        Some(names.entries.lock().peek(&host.to_ascii_lowercase())?.borrow().addresses.clone())
    };
    host.parse()
        .map(|address| vec![address])
        .ok()
        .or_else(|| known(&TRUSTED))
        .or_else(|| known(&OTHERS))
        .unwrap_or_default()
}

/// Returns true if the last good answer serves for a host of the configuration, because the name server gives none.
#[must_use]
pub fn is_stale(host: &str) -> bool {
    let entry = TRUSTED.entries.lock().peek(&host.to_ascii_lowercase()).map(|entry| entry.borrow().clone());
    entry.is_some_and(|entry| entry.has_failed && !entry.addresses.is_empty())
}
