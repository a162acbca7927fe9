//! The signing keys of other servers: cached, stored as facts, and fetched from the server or from a notary.
//! Specification: Server-Server API, "Retrieving server keys".

pub(crate) mod document;
mod sites;

use std::{
    collections::BTreeMap,
    num::NonZeroUsize,
    sync::Arc,
    time::{Duration, Instant},
};

use alphorn_engine::{
    Engine,
    budget::{Caller, Pool, Rate, Subject, TokenBuckets},
};
use alphorn_http::federation::{FederationError, FederationRequest, KeyQuery};
use alphorn_model::{
    Aggregate, Fact, OwnedServerName, RawJson, ServerName, TimestampMs,
    fact::{ServerKey, ServerKeysFact},
    json,
};
use lru::LruCache;
use parking_lot::Mutex;
use serde::Deserialize;
use tokio::sync::Semaphore;

use crate::{
    client::Client,
    settings::{is_same_host, is_same_name},
    signatures::{SignedObject, is_key_id},
};
use document::{KEYS_MAX, KeyDocument};

const CACHED_SERVERS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(4_095);

/// Beyond this number of stored keys, new ones of strangers are only cached.
const STORED_KEYS_MAX: u64 = 100_000;

/// A longer validity is stored if it exceeds the stored one by this much.
const EXTENSION_MS_MIN: u64 = 12 * 3_600_000;

/// The validity of keys that the configuration names: the largest integer of canonical JSON.
const ALWAYS: TimestampMs = (1 << 53) - 1;

const FETCH_TIMEOUT: Duration = Duration::from_secs(15);
const STORE_TIMEOUT: Duration = Duration::from_secs(1);

/// A server that did not respond is not asked again for this time.
const UNREACHABLE_PAUSE: Duration = Duration::from_secs(10);

/// Fetches about one server from one source, fetches that one network causes, and KiB that are stored about strangers.
const FETCHES_OF_SERVER: Rate = Rate { per_second: 1.0 / 60.0, burst: 10.0 };
const FETCHES_OF_NETWORK: Rate = Rate { per_second: 1.0, burst: 200.0 };
const RECORDS: Rate = Rate { per_second: 0.1, burst: 5_000.0 };

/// Concurrent fetches for unauthenticated requests, and separately for all other purposes.
const FETCHES_MAX: usize = 64;

/// How many of the former one network can cause, and all queries to this notary together.
const FETCHES_OF_NETWORK_MAX: u64 = 16;
const NOTARY_FETCHES_MAX: usize = 12;

/// The most stored documents about one server in the response of this notary.
const NOTARISED_DOCUMENTS_MAX: usize = 8;

/// What keys are needed for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Only keys from the server itself authenticate its requests.
    Request,
    /// Keys from notaries also count.
    Event,
    /// This server is asked as a notary. It asks no other one, because both could wait for each other.
    Notary,
}

/// What is known about the keys of one server.
#[derive(Default)]
struct Entry {
    own: KeySet,
    /// A notary can forge these, so they never replace or retire a key that came from the server itself.
    from_notaries: KeySet,
    /// Held during a fetch. It has the end of the last fetch from the server itself, and whether that got a response.
    last_fetch: tokio::sync::Mutex<Option<(Instant, bool)>>,
}

impl Entry {
    fn set(&self, is_from_notary: bool) -> &KeySet {
        if is_from_notary { &self.from_notaries } else { &self.own }
    }

    /// Returns the keys that count for a query.
    fn keys(&self, query: &KeyQuery<'_>, purpose: Purpose) -> Vec<ServerKey> {
        let mut keys = self.own.keys.lock().clone();
        if purpose == Purpose::Request {
            return keys;
        }
        for other in self.from_notaries.keys.lock().iter() {
            match keys.iter_mut().find(|key| key.id == other.id) {
                Some(own) if own.key == other.key && !own.is_old => {
                    own.valid_until = own.valid_until.max(other.valid_until);
                }
                // If a notary says that a key has expired, the server is still asked.
                None if other.valid_until >= query.valid_at => keys.push(other.clone()),
                _ => {}
            }
        }
        keys
    }

    fn satisfies(&self, query: &KeyQuery<'_>, purpose: Purpose) -> bool {
        let keys = self.keys(query, purpose);
        let is_valid = |key: &ServerKey| key.valid_until >= query.valid_at;
        if query.key_ids.is_empty() {
            return keys.iter().any(|key| !key.is_old && is_valid(key));
        }
        let is_known = |id: &String| keys.iter().any(|key| key.id == *id && (key.is_old || is_valid(key)));
        query.key_ids.iter().filter(|id| is_key_id(id)).all(is_known)
    }
}

/// The keys of a server from one kind of source.
#[derive(Default)]
struct KeySet {
    keys: Mutex<Vec<ServerKey>>,
    /// The document that was fetched last.
    latest: Mutex<Option<KeyDocument>>,
}

impl KeySet {
    /// Adds keys by the rules of the store: an id keeps its first key, and an old key never becomes current again.
    fn merge(&self, new_keys: &[ServerKey]) {
        let mut keys = self.keys.lock();
        for new in new_keys {
            let has_space = keys.len() < KEYS_MAX;
            match keys.iter_mut().find(|key| key.id == new.id) {
                Some(known) if supersedes(new, known, 0) => known.clone_from(new),
                None if has_space => keys.push(new.clone()),
                _ => {}
            }
        }
    }
}

fn supersedes(new: &ServerKey, known: &ServerKey, margin_ms: u64) -> bool {
    new.key == known.key && !known.is_old && (new.is_old || new.valid_until > known.valid_until + margin_ms)
}

/// The keys of all servers.
pub(crate) struct KeyRing {
    engine: Engine,
    client: Arc<Client>,
    /// The keys of the sites and of this server.
    sites: BTreeMap<OwnedServerName, sites::SiteKeys>,
    entries: Mutex<LruCache<OwnedServerName, Arc<Entry>>>,
    fetches_of_server: TokenBuckets,
    fetches_of_network: TokenBuckets,
    records: Arc<TokenBuckets>,
    unauthenticated_fetches: Semaphore,
    running_of_network: Arc<Pool<Subject>>,
    notary_fetches: Semaphore,
    other_fetches: Semaphore,
}

impl KeyRing {
    pub(crate) fn new(engine: Engine, client: Arc<Client>) -> Self {
        let names =
            client.settings.sites.iter().map(|entry| &entry.site.server).chain([engine.server_name()]);
        let sites = names.map(|name| (name.clone(), sites::SiteKeys::default())).collect();
        Self {
            sites,
            engine,
            client,
            entries: Mutex::new(LruCache::new(CACHED_SERVERS_MAX)),
            fetches_of_server: TokenBuckets::new(FETCHES_OF_SERVER),
            fetches_of_network: TokenBuckets::new(FETCHES_OF_NETWORK),
            records: Arc::new(TokenBuckets::new(RECORDS)),
            unauthenticated_fetches: Semaphore::new(FETCHES_MAX),
            running_of_network: Pool::new(FETCHES_OF_NETWORK_MAX, u64::MAX),
            notary_fetches: Semaphore::new(NOTARY_FETCHES_MAX),
            other_fetches: Semaphore::new(FETCHES_MAX),
        }
    }

    /// Returns the requested keys as far as they are known.
    pub(crate) async fn keys(&self, query: KeyQuery<'_>, purpose: Purpose) -> Vec<ServerKey> {
        let mut keys = if let Some(site) = self.sites.get(query.server) {
            self.site_keys(site, &query, purpose).await
        } else if self.trusted_names().any(|name| is_same_name(name, query.server)) {
            // People would mistake another spelling of the name for the site.
            Vec::new()
        } else {
            let entry = self.load(&query, purpose).await;
            // Events of early room versions are valid with expired keys.
            entry.keys(&KeyQuery { valid_at: 0, ..query }, purpose)
        };
        keys.retain(|key| query.key_ids.contains(&key.id));
        keys
    }

    /// Returns the documents with the requested keys, signed by this server as a notary.
    pub(crate) async fn notarise(&self, query: KeyQuery<'_>) -> Vec<RawJson> {
        let signer = self.engine.signer();
        if query.server == signer.server_name() {
            return self.own_document().await.into_iter().collect();
        }
        let entry = self.load(&query, Purpose::Notary).await;
        let mut texts = self.documents(&query, &entry, false).await;
        if !entry.satisfies(&query, Purpose::Request) {
            texts.extend(self.documents(&query, &entry, true).await);
        }
        texts.iter().filter_map(|text| SignedObject::parse(text)?.sign([signer])).collect()
    }

    /// Returns the latest document from one kind of source, and the stored ones with other requested keys.
    async fn documents(&self, query: &KeyQuery<'_>, entry: &Entry, is_from_notary: bool) -> Vec<String> {
        let set = entry.set(is_from_notary);
        let latest = set.latest.lock().clone();
        let is_in_latest =
            |id: &String| latest.iter().flat_map(|latest| &latest.keys).any(|key| key.id == *id);
        let mut other_ids: Vec<_> = set.keys.lock().iter().map(|key| key.id.clone()).collect();
        other_ids.retain(|id| !is_in_latest(id) && (query.key_ids.is_empty() || query.key_ids.contains(id)));
        let server = query.server.to_owned();
        let stored = self.engine.read(move |reader| {
            let documents =
                other_ids.iter().map(|id| reader.server_key_document(server.as_str(), is_from_notary, id));
            Ok(documents.filter_map(Result::transpose).collect::<Result<Vec<_>, _>>()?)
        });
        let mut texts = stored.await.unwrap_or_default();
        texts.sort_unstable();
        texts.dedup();
        texts.truncate(NOTARISED_DOCUMENTS_MAX);
        texts.extend(latest.map(|latest| latest.text.get().to_owned()));
        texts
    }

    /// Returns the names of this server and of the sites.
    fn trusted_names(&self) -> impl Iterator<Item = &ServerName> {
        let sites = self.client.settings.sites.iter().map(|entry| &*entry.site.server);
        sites.chain([&**self.engine.server_name()])
    }

    fn entry(&self, server: &ServerName) -> Arc<Entry> {
        Arc::clone(self.entries.lock().get_or_insert(server.to_owned(), Arc::default))
    }

    /// Returns the entry of a server, after it has tried to get the requested keys.
    async fn load(&self, query: &KeyQuery<'_>, purpose: Purpose) -> Arc<Entry> {
        let (entry, asked_at) = (self.entry(query.server), Instant::now());
        if entry.satisfies(query, purpose) {
            return entry;
        }
        let _turn = if purpose == Purpose::Notary
            && Caller::current().is_some_and(|caller| caller.user().is_none())
        {
            let Ok(turn) = tokio::time::timeout(FETCH_TIMEOUT, self.notary_fetches.acquire()).await else {
                return entry;
            };
            turn.ok()
        } else {
            None
        };
        let mut last_fetch = entry.last_fetch.lock().await;
        // Another node may have fetched them.
        let server = query.server.to_owned();
        let stored = self.engine.read_short(move |reader| {
            Ok((reader.server_keys(server.as_str(), false)?, reader.server_keys(server.as_str(), true)?))
        });
        let (own, from_notaries) = stored.await.unwrap_or_default();
        entry.own.merge(&own);
        entry.from_notaries.merge(&from_notaries);
        if !entry.satisfies(query, purpose) {
            let is_due = last_fetch.is_none_or(|(ended_at, responded)| {
                ended_at < asked_at && (responded || ended_at.elapsed() > UNREACHABLE_PAUSE)
            });
            if is_due && let Some(responded) = Box::pin(self.ask_server(query.server)).await {
                *last_fetch = Some((Instant::now(), responded));
            }
            // ACLs cannot tell the ports of a host apart, so no notary speaks for the host of a site.
            if purpose == Purpose::Event && !self.trusted_names().any(|name| is_same_host(name, query.server))
            {
                Box::pin(self.ask_notaries(query, &entry)).await;
            }
        }
        drop(last_fetch);
        entry
    }

    /// Fetches the keys of a server from itself. Returns whether it responded, or `None` if it must not be asked.
    async fn ask_server(&self, server: &ServerName) -> Option<bool> {
        match self.fetch(server, server, FederationRequest::get(document::PATH.to_owned())).await? {
            Ok(text) => self.accept(server, text, false).await,
            Err(error) => {
                tracing::debug!(%error, "could not fetch the keys of a server");
                return Some(!matches!(error, FederationError::Unreachable(..)));
            }
        }
        Some(true)
    }

    async fn ask_notaries(&self, query: &KeyQuery<'_>, entry: &Entry) {
        let settings = &self.client.settings;
        let site = query.source.filter(|source| settings.site(source).is_some());
        let notaries: Vec<&ServerName> =
            site.into_iter().chain(settings.notaries.iter().map(|name| &**name)).collect();
        for notary in notaries {
            if !entry.satisfies(query, Purpose::Event) && notary != query.server {
                self.ask_notary(notary, query).await;
            }
        }
    }

    async fn ask_notary(&self, notary: &ServerName, query: &KeyQuery<'_>) {
        #[derive(Deserialize)]
        struct Documents {
            server_keys: Vec<RawJson>,
        }
        let criteria = serde_json::json!({ "minimum_valid_until_ts": query.valid_at.min(ALWAYS) });
        let ids: BTreeMap<_, _> = query.key_ids.iter().take(KEYS_MAX).map(|id| (id, &criteria)).collect();
        let body = serde_json::json!({ "server_keys": { query.server.as_str(): ids } });
        let request = FederationRequest::post("/_matrix/key/v2/query".to_owned(), &body);
        let Some(Ok(response)) = self.fetch(notary, query.server, request).await else { return };
        let documents = json::parse::<Documents>(response.get().as_bytes()).map(|all| all.server_keys);
        for text in documents.unwrap_or_default().into_iter().take(KEYS_MAX) {
            self.accept(query.server, text, true).await;
        }
    }

    /// Asks `source` about the keys of `server`. Returns `None` if the configuration or a limit forbids it.
    async fn fetch(
        &self,
        source: &ServerName,
        server: &ServerName,
        mut request: FederationRequest,
    ) -> Option<Result<RawJson, FederationError>> {
        let (settings, now) = (&self.client.settings, self.engine.now_ms());
        let stranger = Caller::current().filter(|caller| caller.user().is_none());
        if !settings.allows(source) {
            return None;
        }
        let _share = match stranger.as_ref().filter(|_| settings.has_rate_limits) {
            Some(caller) => {
                self.fetches_of_network.take(&caller.subject(), 1.0, 1.0, now).ok()?;
                let share = self.running_of_network.take(&caller.subject(), 1).ok()?;
                share.set_busy(true);
                Some(share)
            }
            None => None,
        };
        let fetches = if stranger.is_some() { &self.unauthenticated_fetches } else { &self.other_fetches };
        let _turn = tokio::time::timeout(FETCH_TIMEOUT, fetches.acquire()).await.ok()?.ok()?;
        self.fetches_of_server.take(&Subject::User(format!("{source} {server}")), 1.0, 1.0, now).ok()?;
        request.timeout = FETCH_TIMEOUT;
        request.response_bytes_max = document::BYTES_MAX * if source == server { 1 } else { KEYS_MAX };
        Some(self.client.fetch_json(self.engine.signer(), source, request).await)
    }

    /// Caches and stores the keys of a document, if it is valid.
    pub(crate) async fn accept(&self, server: &ServerName, text: RawJson, is_from_notary: bool) {
        let Some(mut document) = KeyDocument::verify(server, text, self.engine.now_ms()) else {
            tracing::debug!(%server, "a document with server keys is invalid");
            return;
        };
        let site = self.sites.get(server);
        if site.is_some_and(|site| !self.learn(site, server, &document, is_from_notary)) {
            return;
        }
        let entry = self.entry(server);
        let set = entry.set(is_from_notary);
        set.merge(&document.keys);
        let known = set.keys.lock().clone();
        document.keys.retain(|new| known.iter().any(|key| key.id == new.id && key.key == new.key));
        if document.keys.is_empty() {
            tracing::warn!(%server, "ignoring the keys of a server: it reuses key ids, or has too many");
            return;
        }
        *set.latest.lock() = Some(document.clone());
        let records = site.is_none().then(|| Arc::clone(&self.records));
        // The task has no caller, whose budget could be used up. Keys can be used while the log takes no writes.
        let storing =
            tokio::spawn(store(self.engine.clone(), server.to_owned(), document, is_from_notary, records));
        drop(tokio::time::timeout(STORE_TIMEOUT, storing).await);
    }
}

/// Writes the new and changed keys of a document to the log. `records` is the budget of strangers.
async fn store(
    engine: Engine,
    server: OwnedServerName,
    document: KeyDocument,
    is_from_notary: bool,
    records: Option<Arc<TokenBuckets>>,
) {
    let name = server.clone();
    let read = engine.read(move |reader| {
        Ok((reader.server_keys(name.as_str(), is_from_notary)?, reader.server_keys_count()?))
    });
    let Ok((stored, count)) = read.await else { return };
    let has_space = stored.len() < KEYS_MAX && (records.is_none() || count < STORED_KEYS_MAX);
    let mut keys = document.keys;
    keys.retain(|new| {
        let known = stored.iter().find(|key| key.id == new.id);
        known.map_or(has_space, |known| supersedes(new, known, EXTENSION_MS_MIN))
    });
    // Each key is stored with a copy of the document.
    let cost = (keys.len() * document.text.get().len()).div_ceil(1_024) as f64;
    if keys.is_empty()
        || records.is_some_and(|all| all.take(&Subject::Server, cost, 1.0, engine.now_ms()).is_err())
    {
        return;
    }
    let fact =
        Fact::ServerKeys(ServerKeysFact::Seen { server, keys, document: document.text, is_from_notary });
    if let Err(error) = engine.append_facts(Aggregate::ServerKeys, vec![fact]).await {
        tracing::warn!(%error, "could not store the keys of a server");
    }
}
