//! Leases for work that only one node may do at a time, such as notifying push gateways, with a saved cursor. A lease
//! is an entry in the broker's replicated key-value store, which expires if it is not renewed. Entries that no node
//! wrote are ignored.

use std::time::Duration;

use alphorn_model::{Clock as _, Seq, SystemClock};
use async_nats::{
    Client,
    jetstream::{self, kv},
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use futures_util::{FutureExt as _, future::BoxFuture};
use tokio::time::Instant;

use super::{ClusterHandle, Names, keys::Keys};

/// After this time without a renewal, a lease expires.
const LEASE_DURATION: Duration = Duration::from_secs(10);

/// How often a lease is renewed.
const RENEW_INTERVAL: Duration = Duration::from_secs(2);

/// After this time without a successful renewal, the holder stops working, before another node can acquire the lease.
const LEASE_TIMEOUT: Duration = Duration::from_secs(7);

/// How long a node waits before it works, if it has replaced the entry of a process that may be running. That process
/// notices the loss with its next renewal.
const TAKEOVER_DELAY: Duration = Duration::from_secs(4);

/// How often other nodes try to acquire it.
const ACQUIRE_INTERVAL: Duration = Duration::from_secs(2);

/// How long the replicas of a new bucket may take to start, and how often they are asked.
const NEW_BUCKET_TIMEOUT: Duration = Duration::from_secs(5);
const NEW_BUCKET_INTERVAL: Duration = Duration::from_millis(50);

/// A failed request to the broker.
pub(super) type BrokerError = Box<dyn std::error::Error + Send + Sync>;

/// Opens a bucket of the cluster, or creates it if it does not exist.
pub(super) async fn bucket(
    client: &Client,
    names: &Names,
    name: &str,
    max_age: Duration,
) -> Result<kv::Store, BrokerError> {
    let bucket = format!("{}_{name}", names.stream());
    let context = jetstream::new(client.clone());
    if let Ok(store) = context.get_key_value(&bucket).await {
        return Ok(store);
    }
    // The bucket has as many replicas as the log.
    let mut log = context.get_stream(names.stream()).await?;
    let num_replicas = log.info().await?.config.num_replicas;
    let config = kv::Config { bucket, history: 1, max_age, num_replicas, ..kv::Config::default() };
    let store = context.create_key_value(config).await?;
    // The replicas of a new bucket refuse reads until they have started.
    let end = Instant::now() + NEW_BUCKET_TIMEOUT;
    while store.get("any").await.is_err() && Instant::now() < end {
        tokio::time::sleep(NEW_BUCKET_INTERVAL).await;
    }
    Ok(store)
}

/// The bucket for cursors.
pub(super) const CURSORS_BUCKET: &str = "progress";

/// Encodes a number for the key-value store, with an authentication tag that also covers its key.
pub(super) fn encode_number(keys: &Keys, key: &str, number: Seq) -> String {
    let tag = keys.values().tag(&[key.as_bytes(), &number.to_be_bytes()]);
    format!("{number}.{}", URL_SAFE_NO_PAD.encode(tag))
}

/// Decodes a number; `None` if no node wrote it to this key.
pub(super) fn decode_number(keys: &Keys, key: &str, text: &[u8]) -> Option<Seq> {
    let (number, tag) = std::str::from_utf8(text).ok()?.split_once('.')?;
    let (number, tag) = (number.parse::<Seq>().ok()?, URL_SAFE_NO_PAD.decode(tag).ok()?);
    keys.values().verifies(&[key.as_bytes(), &number.to_be_bytes()], &tag).then_some(number)
}

/// The holder of a lease. Every new holder increases the term, so that captured old entries can be recognised.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Holder {
    node: u32,
    instance: String,
    term: u64,
}

impl Holder {
    /// The text that the authentication tag covers.
    fn signed_text(&self, lease: &str) -> Vec<u8> {
        format!("lease {lease} {} {} {}", self.node, self.instance, self.term).into_bytes()
    }

    fn encode(&self, keys: &Keys, lease: &str) -> String {
        let tag = URL_SAFE_NO_PAD.encode(keys.values().tag(&[&self.signed_text(lease)]));
        format!("{}.{}.{}.{tag}", self.node, self.instance, self.term)
    }

    /// Decodes an entry; `None` if no node wrote it.
    fn decode(keys: &Keys, lease: &str, text: &[u8]) -> Option<Self> {
        let mut parts = std::str::from_utf8(text).ok()?.split('.');
        let holder = Self {
            node: parts.next()?.parse().ok()?,
            instance: parts.next()?.to_owned(),
            term: parts.next()?.parse().ok()?,
        };
        let tag = URL_SAFE_NO_PAD.decode(parts.next()?).ok()?;
        keys.values().verifies(&[&holder.signed_text(lease)], &tag).then_some(holder)
    }
}

/// What a node has seen of a lease.
#[derive(Debug, Default)]
struct Observations {
    /// The highest term.
    term: u64,
    /// The last holder that was alive.
    holder: Option<Holder>,
}

impl Observations {
    /// Whether an entry of this holder is in force.
    fn is_held_by(&mut self, holder: &Holder, is_alive: bool) -> bool {
        let is_held = is_alive && holder.term >= self.term;
        self.term = self.term.max(holder.term);
        if is_held {
            self.holder = Some(holder.clone());
        }
        is_held
    }

    /// How long to wait after replacing an entry. A holder that was alive and has become silent has stopped its work. Any
    /// other one may be a process that has just started, and of which this node has not heard yet.
    fn takeover_delay(&self, replaced: Option<&Holder>) -> Duration {
        let may_be_working = replaced.is_some() && replaced != self.holder.as_ref();
        if may_be_working { TAKEOVER_DELAY } else { Duration::ZERO }
    }

    /// The term of a new holder. A process that has just started may have seen none, so the time is the lowest value.
    fn next_term(&self, now_ms: u64) -> u64 {
        now_ms.max(self.term + 1)
    }
}

/// A lease that this node has acquired.
struct Acquisition {
    store: kv::Store,
    revision: u64,
    holder: Holder,
    /// The time until the work may start.
    delay: Duration,
}

/// The leases of a cluster.
#[derive(Clone)]
pub struct Leases {
    cluster: ClusterHandle,
}

impl Leases {
    /// Creates access to the leases of this node's cluster.
    #[must_use]
    pub const fn new(cluster: ClusterHandle) -> Self {
        Self { cluster }
    }

    /// Runs `work` while this node holds the lease, and drops it when the lease is lost. This never returns.
    pub async fn hold(self, name: &str, work: impl Fn() -> BoxFuture<'static, ()>) {
        let mut seen = Observations::default();
        loop {
            match self.acquire(name, &mut seen).await {
                Ok(Some(Acquisition { store, revision, holder, delay })) => {
                    let delayed_work = tokio::time::sleep(delay).then(|()| {
                        tracing::info!(name, "acquired lease");
                        work()
                    });
                    tokio::select! {
                        () = self.renew(&store, name, revision, &holder) => tracing::info!(name, "lost lease"),
                        () = delayed_work => {}
                    }
                }
                Ok(None) => {}
                Err(error) => tracing::debug!(%error, name, "could not acquire lease"),
            }
            tokio::time::sleep(ACQUIRE_INTERVAL).await;
        }
    }

    async fn bucket(&self, name: &str, max_age: Duration) -> Result<kv::Store, BrokerError> {
        bucket(self.cluster.client(), self.cluster.names(), name, max_age).await
    }

    fn holder_of(&self, entry: &kv::Entry, name: &str) -> Option<Holder> {
        Holder::decode(&self.cluster.keys, name, &entry.value)
    }

    /// Whether the holder that an entry names has the lease now.
    fn is_held(&self, holder: &Holder, seen: &mut Observations) -> bool {
        seen.is_held_by(holder, self.cluster.peers.is_alive(&holder.instance))
    }

    async fn acquire(&self, name: &str, seen: &mut Observations) -> Result<Option<Acquisition>, BrokerError> {
        // Only the active site does this work. A fenced node would keep the others from it.
        if self.cluster.standby().is_some() || self.cluster.is_fenced() {
            return Ok(None);
        }
        let store = self.bucket("leases", LEASE_DURATION).await?;
        let entry = store.entry(name).await?.filter(|entry| entry.operation == kv::Operation::Put);
        let previous = entry.as_ref().and_then(|entry| self.holder_of(entry, name));
        if previous.as_ref().is_some_and(|previous| self.is_held(previous, seen)) {
            return Ok(None);
        }
        let instance = self.cluster.peers.instance().to_owned();
        let holder =
            Holder { node: self.cluster.node(), instance, term: seen.next_term(SystemClock.now_ms()) };
        let text = holder.encode(&self.cluster.keys, name);
        // On a failure, another node was faster or the broker has no quorum, so this is tried again later.
        let acquired = match entry {
            None => store.create(name, text.into()).await.ok(),
            Some(entry) => {
                tracing::warn!(name, "replacing an invalid lease entry");
                store.update(name, text.into(), entry.revision).await.ok()
            }
        };
        let delay = seen.takeover_delay(previous.as_ref());
        Ok(acquired.map(|revision| Acquisition { store, revision, holder, delay }))
    }

    /// Renews the lease. Returns when this fails for too long, another node holds the lease, or this one is fenced.
    async fn renew(&self, store: &kv::Store, name: &str, mut revision: u64, holder: &Holder) {
        let mut renewed_at = Instant::now();
        let text = holder.encode(&self.cluster.keys, name);
        let mut seen = Observations { term: holder.term, holder: None };
        while renewed_at.elapsed() < LEASE_TIMEOUT && !self.cluster.is_fenced() {
            tokio::time::sleep(RENEW_INTERVAL).await;
            let requested_at = Instant::now();
            let update = store.update(name, text.clone().into(), revision);
            match tokio::time::timeout(RENEW_INTERVAL, update).await {
                Ok(Ok(next)) => (revision, renewed_at) = (next, requested_at),
                // The renewal may have succeeded although the response was lost. Then the entry is unchanged.
                Ok(Err(_)) | Err(_) => match tokio::time::timeout(RENEW_INTERVAL, store.entry(name)).await {
                    Ok(Ok(Some(entry))) if entry.operation != kv::Operation::Put => return,
                    Ok(Ok(Some(entry))) => {
                        let is_own = entry.value == text.as_bytes();
                        let other = self.holder_of(&entry, name).filter(|_| !is_own);
                        if other.is_some_and(|other| self.is_held(&other, &mut seen)) {
                            return;
                        }
                        // The entry is from this node or invalid, so the next renewal replaces it.
                        revision = entry.revision;
                    }
                    Ok(Ok(None)) => return,
                    _ => {}
                },
            }
        }
    }

    /// Loads the saved cursor.
    ///
    /// # Errors
    /// When the broker does not respond.
    pub async fn load_cursor(&self, name: &str) -> Result<Option<Seq>, BrokerError> {
        let found = self.bucket(CURSORS_BUCKET, Duration::ZERO).await?.get(name).await?;
        Ok(found.and_then(|bytes| decode_number(&self.cluster.keys, name, &bytes)))
    }

    /// Saves a cursor.
    ///
    /// # Errors
    /// When the broker does not accept it.
    pub async fn save_cursor(&self, name: &str, position: Seq) -> Result<(), BrokerError> {
        let text = encode_number(&self.cluster.keys, name, position);
        self.bucket(CURSORS_BUCKET, Duration::ZERO).await?.put(name, text.into()).await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn holder(instance: &str, term: u64) -> Holder {
        Holder { node: 2, instance: instance.to_owned(), term }
    }

    #[test]
    fn a_restarted_process_has_a_term_that_the_others_accept() {
        let mut seen = Observations::default();
        assert!(seen.is_held_by(&holder("before", Observations::default().next_term(1_000)), true));
        assert!(seen.is_held_by(&holder("other", seen.next_term(1_000)), true));
        assert!(seen.is_held_by(&holder("after", Observations::default().next_term(11_000)), true));
        assert!(!seen.is_held_by(&holder("other", 1_001), true), "a captured entry is refused");
    }

    #[test]
    fn work_waits_only_for_a_holder_that_may_be_running() {
        let (mut seen, known, unknown) = (Observations::default(), holder("known", 1), holder("unknown", 2));
        assert!(seen.is_held_by(&known, true) && !seen.is_held_by(&known, false));
        assert_eq!(seen.takeover_delay(Some(&known)), Duration::ZERO);
        assert_eq!(seen.takeover_delay(None), Duration::ZERO);
        assert!(!seen.is_held_by(&unknown, false));
        assert!(seen.takeover_delay(Some(&unknown)) > RENEW_INTERVAL);
    }

    #[test]
    fn entries_are_valid_only_for_their_key() {
        let keys = Keys::derive("a secret of some length", "bank").unwrap();
        let holder = Holder { node: 2, instance: "abc".to_owned(), term: 7 };
        let text = holder.encode(&keys, "push");
        assert_eq!(Holder::decode(&keys, "push", text.as_bytes()), Some(holder));
        assert_eq!(Holder::decode(&keys, "trim", text.as_bytes()), None);
        assert_eq!(Holder::decode(&keys, "push", text.replacen('2', "3", 1).as_bytes()), None);
        assert_eq!(Holder::decode(&keys, "push", b"2"), None);
        let number = encode_number(&keys, "push", 500);
        assert_eq!(decode_number(&keys, "push", number.as_bytes()), Some(500));
        assert_eq!(decode_number(&keys, "backup", number.as_bytes()), None);
        assert_eq!(decode_number(&keys, "push", b"500"), None);
    }
}
