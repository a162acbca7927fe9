//! The implementation of the interface to other servers, and the authentication of their requests. Specification:
//! Server-Server API, "Request Authentication".

use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use alphorn_engine::{Engine, budget::Caller};
use alphorn_http::federation::{Federation, FederationError, FederationRequest, KeyQuery, Site, VerifyKey};
use alphorn_model::{ErrorCode, OwnedServerName, Refusal, ServerName, TimestampMs};
use axum::{body::Body, extract::NestedPath};
use futures_util::future::{BoxFuture, join_all};
use http::{header, request::Parts};

use crate::{
    authorization::{Authorization, RequestLine},
    canonical::{Numbers, canonicalise},
    client::{Client, LARGE_BODY_BYTES},
    health::Statistics,
    keys::{KeyRing, Purpose},
    pinning::fingerprint,
    probe::{EXPIRY_WARNING_MS, watch_site},
    settings::is_same_name,
    signatures::verify,
    tls::{ClientCertificate, names_server},
    witness::Witness,
};

/// How often idle connections are closed, and the certificate is read again.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(60);
const MAINTENANCE_RUNS_PER_DAY: u64 = 24 * 60;

/// A server with several keys can send a header for each.
const SIGNATURES_MAX: usize = 4;

/// The connections to other servers.
pub struct Transport {
    pub(crate) engine: Engine,
    pub(crate) witness: Witness,
    pub(crate) client: Arc<Client>,
    pub(crate) keys: KeyRing,
    sites: Vec<Site>,
    accepted: AtomicU64,
    refused: AtomicU64,
}

fn unauthorized(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::Unauthorized, message)
}

impl Transport {
    /// Creates the transport.
    pub(crate) fn new(engine: Engine, client: Client, witness: Witness) -> Arc<Self> {
        let client = Arc::new(client);
        Arc::new(Self {
            keys: KeyRing::new(engine.clone(), Arc::clone(&client)),
            sites: client.settings.sites.iter().map(|entry| entry.site.clone()).collect(),
            engine,
            witness,
            client,
            accepted: AtomicU64::new(0),
            refused: AtomicU64::new(0),
        })
    }

    /// Probes the sites and maintains the connections. Each node runs it.
    pub async fn run(self: Arc<Self>) {
        let (client, engine) = (&self.client, &self.engine);
        let probes = client.settings.sites.iter().map(|entry| watch_site(client, engine, &self.keys, entry));
        tokio::join!(join_all(probes), self.maintain(), Arc::clone(&self).bear_witness());
    }

    async fn maintain(&self) {
        for run in 0..u64::MAX {
            self.client.close_idle_connections();
            if let Some(tls) = &self.client.site_tls {
                if let Err(error) = tls.reload() {
                    tracing::warn!(%error, "the previous certificate of this site stays in use");
                }
                if run % MAINTENANCE_RUNS_PER_DAY == 0
                    && let Err(error) = tls.check_own_certificate(self.engine.now_ms() + EXPIRY_WARNING_MS)
                {
                    tracing::warn!(%error, "the certificate of this site is invalid, or expires within 30 days");
                }
            }
            tokio::time::sleep(MAINTENANCE_INTERVAL).await;
        }
    }

    /// Returns the figures for metrics.
    #[must_use]
    pub fn statistics(&self) -> Statistics {
        let of_site = |site: &Site| {
            let health = self.client.health(&site.server);
            (site.server.clone(), health.is_up(), health.clock_skew_ms.unwrap_or(0))
        };
        Statistics {
            requests_sent: self.client.sent.load(Relaxed),
            requests_failed: self.client.failed.load(Relaxed),
            requests_accepted: self.accepted.load(Relaxed),
            requests_refused: self.refused.load(Relaxed),
            sites: self.sites.iter().map(of_site).collect(),
        }
    }

    /// Checks all that needs neither the body nor a key. Returns the origin with its signatures.
    fn check_head(&self, request: &Parts) -> Result<(OwnedServerName, Vec<Authorization>), Refusal> {
        let headers = request.headers.get_all(header::AUTHORIZATION).iter().take(SIGNATURES_MAX);
        let signatures: Vec<_> =
            headers.filter_map(|value| Authorization::parse(value.to_str().ok()?)).collect();
        let first = signatures
            .first()
            .ok_or_else(|| unauthorized("the header `Authorization: X-Matrix` is missing or invalid"))?;
        let origin = ServerName::parse(&first.origin)
            .map_err(|_| Refusal::invalid_param("the origin is not a valid server name"))?;
        let own = self.engine.server_name();
        if signatures
            .iter()
            .any(|signature| signature.destination.as_ref().is_some_and(|name| name != own.as_str()))
        {
            return Err(unauthorized(format!("the request is for another destination than {own}")));
        }
        if !self.client.settings.allows(&origin) || is_same_name(&origin, own) {
            return Err(FederationError::NotAllowed(origin).into_refusal());
        }
        let certificate = request.extensions.get::<ClientCertificate>();
        let pinned = self.client.settings.site(&origin).and_then(|entry| entry.fingerprint.as_ref());
        let is_certified = certificate.is_some_and(|certificate| match pinned {
            Some(pinned) => fingerprint(&certificate.0).as_ref() == Some(pinned),
            None => names_server(&certificate.0, &origin),
        });
        if !is_certified && self.client.settings.site(&origin).is_some_and(|entry| entry.has_mutual_tls) {
            return Err(unauthorized(format!("the connection has no client certificate for {origin}")));
        }
        if is_certified && self.client.settings.site(&origin).is_some() {
            // Its body does not share memory and turns with those of strangers.
            Caller::identify(origin.as_str());
        }
        Ok((origin, signatures))
    }

    async fn check_signature(&self, request: &Parts, body: &[u8]) -> Result<OwnedServerName, Refusal> {
        let (origin, signatures) = self.check_head(request)?;
        let key_ids: Vec<_> = signatures.iter().map(|signature| signature.key.clone()).collect();
        let now = self.engine.now_ms();
        let keys = self
            .keys
            .keys(
                KeyQuery { server: &origin, key_ids: &key_ids, valid_at: now, source: None },
                Purpose::Request,
            )
            .await;
        let usable = signatures.iter().find_map(|signature| {
            let key =
                keys.iter().find(|key| key.id == signature.key && !key.is_old && key.valid_until >= now)?;
            Some((&key.key, &signature.signature))
        });
        let (key, signature) = usable.ok_or_else(|| {
            unauthorized(format!("this server knows no valid key of {origin} with that id"))
        })?;
        // A nested router has removed its prefix from the path.
        let prefix = request.extensions.get::<NestedPath>().map_or("", NestedPath::as_str);
        let uri = format!("{prefix}{}", request.uri.path_and_query().map_or("/", |path| path.as_str()));
        let line = RequestLine {
            method: request.method.as_str(),
            uri: &uri,
            origin: origin.as_str(),
            destination: self.engine.server_name().as_str(),
        };
        let check = || {
            let content = (!body.is_empty()).then(|| canonicalise(body, Numbers::Unchanged)).transpose();
            content.map(|content| verify(key, signature, &line.signed_bytes(content.as_deref())))
        };
        let outcome = if body.len() > LARGE_BODY_BYTES {
            let _turn = self.engine.wait_for_body_turn().await?;
            tokio::task::block_in_place(check)
        } else {
            check()
        };
        match outcome {
            Ok(true) => Ok(origin),
            Ok(false) => Err(unauthorized("the signature of the request is invalid")),
            Err(error) => Err(Refusal::new(ErrorCode::NotJson, error.to_string())),
        }
    }

    fn count_refusal(&self, refusal: &Refusal) {
        self.refused.fetch_add(1, Relaxed);
        tracing::debug!(reason = refusal.message, "refused the request of another server");
    }
}

impl Federation for Transport {
    fn is_allowed(&self, server: &ServerName) -> bool {
        server == self.engine.server_name() || self.client.settings.allows(server)
    }

    fn sites(&self) -> &[Site] {
        &self.sites
    }

    fn labels(&self) -> &[String] {
        &self.client.settings.labels
    }

    fn exchange<'a>(
        &'a self,
        destination: &'a ServerName,
        request: &'a FederationRequest,
    ) -> BoxFuture<'a, Result<http::Response<Body>, FederationError>> {
        Box::pin(self.client.exchange(self.engine.signer(), destination, request))
    }

    fn claimed_origin(&self, request: &Parts) -> Result<OwnedServerName, Refusal> {
        self.check_head(request).map(|(origin, _)| origin).inspect_err(|refusal| self.count_refusal(refusal))
    }

    fn authenticate<'a>(
        &'a self,
        request: &'a Parts,
        body: &'a [u8],
    ) -> BoxFuture<'a, Result<OwnedServerName, Refusal>> {
        Box::pin(async move {
            let origin = self
                .check_signature(request, body)
                .await
                .inspect_err(|refusal| self.count_refusal(refusal))?;
            self.accepted.fetch_add(1, Relaxed);
            if let Some(peer) = self.client.known_peer(&origin) {
                peer.contact.notify_waiters();
            }
            Ok(origin)
        })
    }

    fn verify_keys<'a>(&'a self, query: KeyQuery<'a>) -> BoxFuture<'a, BTreeMap<String, VerifyKey>> {
        Box::pin(async move {
            let keys = self.keys.keys(query, Purpose::Event).await.into_iter();
            keys.map(|key| (key.id, VerifyKey { key: key.key, valid_until: key.valid_until })).collect()
        })
    }

    fn next_contact<'a>(&'a self, server: &'a ServerName) -> BoxFuture<'a, ()> {
        Box::pin(async move { self.client.peer(server).contact.notified().await })
    }

    fn unreachable_since(&self, server: &ServerName) -> Option<TimestampMs> {
        self.client.known_peer(server)?.health.lock().unreachable_since
    }

    fn last_address(&self, server: &ServerName) -> Option<IpAddr> {
        self.client.known_peer(server)?.health.lock().last_address
    }
}
