//! Creating the service, and what all its parts use: origins, keyed hashes and sealed values.

use std::{num::NonZeroUsize, sync::Arc};

use alphorn_engine::Engine;
use alphorn_http::TtlCache;
use alphorn_model::{Entropy, secret};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde::Serialize;
use tokio::sync::mpsc;

use crate::{
    SignIn,
    policy::SESSION_CACHE_MS,
    providers::Provider,
    settings::{Settings, usable_origin},
    shared::{SharedEntries, SharedEntry},
};

const SESSIONS_CACHED: NonZeroUsize = NonZeroUsize::MIN.saturating_add(19_999);

/// How long an app can repeat a refresh from the same address without being taken for a thief.
const REPEAT_MS: u64 = 5 * 60_000;

/// A nonce that is derived from the value that it protects.
struct DerivedNonce([u8; 32]);

impl Entropy for DerivedNonce {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.iter_mut().zip(self.0).for_each(|(byte, derived)| *byte = derived);
    }
}

impl SignIn {
    /// Creates the service.
    #[must_use]
    pub fn new(engine: Engine, mut settings: Settings) -> Arc<Self> {
        let declared = alphorn_http::settings::Settings::follow(&engine);
        Arc::new(Self {
            providers: settings.providers.drain(..).map(|one| Provider::new(one, declared.clone())).collect(),
            declared,
            shared: SharedEntries::new(engine.clock()),
            session_terms: TtlCache::new(SESSIONS_CACHED, SESSION_CACHE_MS),
            refresh_addresses: TtlCache::new(SESSIONS_CACHED, REPEAT_MS),
            engine,
            settings,
        })
    }

    /// In a cluster: sends the changes of short-lived entries to `others` from now on.
    pub fn replicate_to(&self, others: mpsc::Sender<SharedEntry>) {
        self.shared.replicate_to(others);
    }

    /// Stores a short-lived entry of another node.
    pub fn receive(&self, entry: SharedEntry) {
        self.shared.receive(entry);
    }

    /// The origins at which the pages and the web client are known to be served. The public one is first.
    pub(crate) fn origins(&self) -> Vec<String> {
        let Some(public) = self.settings.origin.clone() else { return Vec::new() };
        let nodes = self.settings.nodes.as_ref().map(|nodes| nodes.borrow().clone()).unwrap_or_default();
        std::iter::once(public).chain(nodes.iter().filter_map(|node| usable_origin(node))).collect()
    }

    pub(crate) fn random_id(&self) -> String {
        secret::alphanumeric(self.engine.entropy(), 24)
    }

    /// Returns bytes that only the nodes of this server can compute from some values.
    pub(crate) fn derive(&self, purpose: &str, values: &[&str]) -> [u8; 32] {
        let input: String = values.iter().map(|value| format!(" {}:{value}", value.len())).collect();
        *self.engine.signer().secrets().derive(&format!("sign-in {purpose}{input}"))
    }

    /// Like [`SignIn::derive`], as text.
    pub(crate) fn keyed_hash(&self, purpose: &str, values: &[&str]) -> String {
        URL_SAFE_NO_PAD.encode(self.derive(purpose, values))
    }

    /// Like [`Engine::seal`], but the same salt and value always have the same result.
    pub(crate) fn seal_repeatably(&self, purpose: &str, salt: &str, value: &impl Serialize) -> String {
        let json = serde_json::to_string(value).unwrap_or_default();
        let nonce = DerivedNonce(self.derive("nonce", &[purpose, salt, &json]));
        self.engine.signer().secrets().seal(purpose, json.as_bytes(), &nonce)
    }
}
