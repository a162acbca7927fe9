//! The keys of the sites: those in the table, and those in documents that a key of the table has signed. So a site can
//! replace its key without a change of the tables. This server treats itself in the same way, because a restore can make
//! it forget a key that has signed events.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use alphorn_http::federation::{FederationRequest, KeyQuery};
use alphorn_model::{RawJson, ServerName, TimestampMs, fact::ServerKey};
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::{
    ALWAYS, KeyRing, Purpose,
    document::{self, KEYS_MAX, KeyDocument, OVERLAP_MS},
};
use crate::signatures::{SignedObject, is_key_id};

/// The shortest time between two fetches from a site, which anybody can cause with an unknown key id.
const FETCH_PAUSE: Duration = Duration::from_millis(500);
const FETCH_TIMEOUT: Duration = Duration::from_secs(5);

/// What is known about the keys of one site.
#[derive(Default)]
pub(super) struct SiteKeys {
    /// The keys of its documents, by id.
    published: Mutex<BTreeMap<String, ServerKey>>,
    is_loaded: OnceCell<()>,
    /// Held during a fetch. It has the start of the last one.
    last_fetch: tokio::sync::Mutex<Option<Instant>>,
}

/// Keys by id, each with the end of its validity.
type Pinned = BTreeMap<String, (String, TimestampMs)>;

/// Returns until when the keys of a document can be valid: no longer than the pinned keys that have signed it.
fn endorsed_until(text: &str, server: &ServerName, pinned: &Pinned) -> Option<TimestampMs> {
    let signed = SignedObject::parse(text)?;
    let signers = pinned.iter().filter(|(id, (key, _))| signed.is_signed_by(server.as_str(), id, key));
    signers.map(|(_, (_, valid_until))| *valid_until).max()
}

impl KeyRing {
    /// Returns the keys of a site that need no document. Those that this server has replaced expire, as they may be stolen.
    fn pinned(&self, server: &ServerName) -> Pinned {
        if let Some(site) = self.client.settings.site(server) {
            return site.keys.iter().map(|(id, key)| (id.clone(), (key.clone(), ALWAYS))).collect();
        }
        let own = self.engine.signing_keys().all(self.engine.now_ms()).into_iter();
        own.map(|(signer, replaced_at)| {
            let valid_until = replaced_at.map_or(ALWAYS, |time| time + OVERLAP_MS);
            (signer.key_id().to_owned(), (signer.public_key_base64(), valid_until))
        })
        .collect()
    }

    fn known(&self, site: &SiteKeys, server: &ServerName) -> Vec<ServerKey> {
        let (mut keys, is_own) = (site.published.lock().clone(), server == self.engine.server_name());
        for (id, (key, valid_until)) in self.pinned(server) {
            if is_own || keys.get(&id).is_none_or(|published| published.key != key) {
                keys.insert(id.clone(), ServerKey { id, key, valid_until, is_old: false });
            }
        }
        keys.into_values().collect()
    }

    /// Returns the keys of a site, after it has tried to get the requested ones.
    pub(super) async fn site_keys(
        &self,
        site: &SiteKeys,
        query: &KeyQuery<'_>,
        purpose: Purpose,
    ) -> Vec<ServerKey> {
        let asked_at = Instant::now();
        let satisfying = || {
            let keys = self.known(site, query.server);
            let has = |id: &String| {
                keys.iter().any(|key| key.id == *id && (purpose != Purpose::Request || !key.is_old))
            };
            let mut ids = query.key_ids.iter().filter(|id| is_key_id(id));
            let is_satisfied = if purpose == Purpose::Request { ids.any(has) } else { ids.all(has) };
            is_satisfied.then_some(keys)
        };
        self.load_once(site, query.server).await;
        if let Some(keys) = satisfying() {
            return keys;
        }
        Box::pin(self.ask_site(site, query.server, asked_at, purpose)).await;
        if let Some(source) =
            query.source.filter(|source| *source != query.server && self.sites.contains_key(*source))
            && satisfying().is_none()
        {
            // Another node may have stored them.
            self.load_stored(site, query.server).await;
            Box::pin(self.ask_notary(source, query)).await;
        }
        self.known(site, query.server)
    }

    async fn ask_site(&self, site: &SiteKeys, server: &ServerName, asked_at: Instant, purpose: Purpose) {
        let is_cut_off =
            || purpose != Purpose::Request && self.client.health(server).unreachable_since.is_some();
        if server == self.engine.server_name() || is_cut_off() {
            return;
        }
        let mut last_fetch = site.last_fetch.lock().await;
        if last_fetch.is_some_and(|started_at| started_at > asked_at) {
            return;
        }
        let pause =
            last_fetch.map_or(Duration::ZERO, |started_at| FETCH_PAUSE.saturating_sub(started_at.elapsed()));
        tokio::time::sleep(pause).await;
        *last_fetch = Some(Instant::now());
        let request = FederationRequest::get(document::PATH.to_owned());
        let request =
            FederationRequest { timeout: FETCH_TIMEOUT, response_bytes_max: document::BYTES_MAX, ..request };
        match self.client.fetch_json(self.engine.signer(), server, request).await {
            Ok(text) => self.accept(server, text, false).await,
            Err(error) => tracing::debug!(%error, "could not fetch the keys of a site"),
        }
    }

    async fn load_once(&self, site: &SiteKeys, server: &ServerName) {
        let load = async || self.load_stored(site, server).await.ok_or(());
        let _failure = site.is_loaded.get_or_try_init(load).await;
    }

    /// Adds the stored keys whose documents the table still endorses. `None` if they cannot be read.
    async fn load_stored(&self, site: &SiteKeys, server: &ServerName) -> Option<()> {
        let (name, pinned) = (server.to_owned(), self.pinned(server));
        let read = self.engine.read(move |reader| {
            let mut keys = Vec::new();
            for is_from_notary in [false, true] {
                for key in reader.server_keys(name.as_str(), is_from_notary)? {
                    let text = reader.server_key_document(name.as_str(), is_from_notary, &key.id)?;
                    let is_old = key.is_old || is_from_notary;
                    if !(is_from_notary && pinned.contains_key(&key.id))
                        && let Some(limit) = text.and_then(|text| endorsed_until(&text, &name, &pinned))
                    {
                        keys.push(ServerKey {
                            is_old,
                            valid_until: if is_old { key.valid_until.min(limit) } else { limit },
                            ..key
                        });
                    }
                }
            }
            Ok(keys)
        });
        let stored = read.await.ok()?;
        let mut published = site.published.lock();
        for key in stored {
            published.entry(key.id.clone()).or_insert(key);
        }
        Some(())
    }

    /// Takes the keys of a document, and returns true, if a key of the table has signed it. The site itself says which keys
    /// it uses now, even if it returns to an earlier one after a restore. Notaries only add keys for events.
    pub(super) fn learn(
        &self,
        site: &SiteKeys,
        server: &ServerName,
        document: &KeyDocument,
        is_from_notary: bool,
    ) -> bool {
        let pinned = self.pinned(server);
        let Some(limit) = endorsed_until(document.text.get(), server, &pinned) else { return false };
        // Keys from notaries must not leave the site without space for its new one.
        let keys_max = if is_from_notary { KEYS_MAX } else { 2 * KEYS_MAX };
        let mut published = site.published.lock();
        for key in published.values_mut().filter(|key| !is_from_notary && !key.is_old) {
            (key.is_old, key.valid_until) = (true, self.engine.now_ms() + OVERLAP_MS);
        }
        for new in &document.keys {
            let is_old = new.is_old || is_from_notary;
            let is_acceptable = match published.get(&new.id) {
                Some(known) => known.key == new.key && !is_from_notary,
                None => published.len() < keys_max && !(is_from_notary && pinned.contains_key(&new.id)),
            };
            if is_acceptable {
                let valid_until = if is_old { new.valid_until.min(limit) } else { limit };
                published.insert(new.id.clone(), ServerKey { valid_until, is_old, ..new.clone() });
            }
        }
        true
    }

    /// Returns the document in which this server publishes its keys.
    pub(crate) async fn own_document(&self) -> Option<RawJson> {
        let own = self.engine.server_name();
        let site = self.sites.get(own)?;
        self.load_once(site, own).await;
        let mut lost = self.known(site, own);
        lost.retain(|key| key.is_old);
        document::own(self.engine.signing_keys(), &lost, self.engine.now_ms())
    }
}
