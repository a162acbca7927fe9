//! The connections to other servers, as a trait that the application state can hold.

mod request;

use std::{collections::BTreeMap, net::IpAddr};

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{OwnedServerName, Refusal, ServerName, TimestampMs};
use alphorn_store::Reader;
use axum::body::Body;
use futures_util::future::BoxFuture;
use http::request::Parts;

pub use request::{FederationError, FederationRequest, encode_component};

/// A server of the administrator's table of sites.
#[derive(Debug, Clone)]
pub struct Site {
    /// The server name.
    pub server: OwnedServerName,
    /// The name that people see.
    pub name: String,
    /// The residency labels that the site has.
    pub labels: Vec<String>,
    /// Whether the link carries only a few kilobits a second.
    pub is_slow: bool,
    /// Whether the site can alert the people of this server.
    pub can_alert: bool,
}

/// A public key with which a server signs.
#[derive(Debug, Clone)]
pub struct VerifyKey {
    /// The Ed25519 key in unpadded base64.
    pub key: String,
    /// Until when signatures with it are valid.
    pub valid_until: TimestampMs,
}

/// The keys that are needed to verify signatures of a server.
#[derive(Debug, Clone, Copy)]
pub struct KeyQuery<'a> {
    /// The server.
    pub server: &'a ServerName,
    /// The ids of the keys.
    pub key_ids: &'a [String],
    /// The time at which they must be valid. Stored keys that expire earlier are fetched again.
    pub valid_at: TimestampMs,
    /// The server that passed on the signatures. If it is a site, it serves as notary.
    pub source: Option<&'a ServerName>,
}

/// The connections to other servers.
pub trait Federation: Send + Sync {
    /// Returns true if the configuration allows requests to and from a server.
    fn is_allowed(&self, server: &ServerName) -> bool;

    /// The table of sites.
    fn sites(&self) -> &[Site];

    /// The residency labels of this server.
    fn labels(&self) -> &[String];

    /// Signs and sends a request. Returns the response with any status when its head has arrived; the caller limits the
    /// size and duration of the body.
    fn exchange<'a>(
        &'a self,
        destination: &'a ServerName,
        request: &'a FederationRequest,
    ) -> BoxFuture<'a, Result<http::Response<Body>, FederationError>>;

    /// Returns the origin that a request names, if that server is allowed and the connection may be its own. This is
    /// checked before the body is received.
    ///
    /// # Errors
    /// `M_UNAUTHORIZED` or `M_FORBIDDEN`.
    fn claimed_origin(&self, request: &Parts) -> Result<OwnedServerName, Refusal>;

    /// Verifies the signature of a request, and returns its origin.
    fn authenticate<'a>(
        &'a self,
        request: &'a Parts,
        body: &'a [u8],
    ) -> BoxFuture<'a, Result<OwnedServerName, Refusal>>;

    /// Returns the requested keys by id, as far as they are stored or can be fetched. This includes the keys of this
    /// server, and expired ones.
    fn verify_keys<'a>(&'a self, query: KeyQuery<'a>) -> BoxFuture<'a, BTreeMap<String, VerifyKey>>;

    /// Waits for the next request from a server, which shows that it is up.
    fn next_contact<'a>(&'a self, server: &'a ServerName) -> BoxFuture<'a, ()>;

    /// Since when requests to a server fail; `None` if the last one got a response, or there was none.
    fn unreachable_since(&self, server: &ServerName) -> Option<TimestampMs>;

    /// The address from which a server responded last.
    fn last_address(&self, server: &ServerName) -> Option<IpAddr>;
}

impl dyn Federation {
    /// Returns the entry of a server in the table of sites.
    #[must_use]
    pub fn site(&self, server: &ServerName) -> Option<&Site> {
        self.sites().iter().find(|site| site.server == server)
    }

    /// Checks that data of a room may pass between this server and another one: the server is allowed, and neither the
    /// room's server ACL nor its residency excludes it. Every exchange about a room passes this check.
    ///
    /// # Errors
    /// `M_FORBIDDEN` with the reason.
    pub fn check_room_access(
        &self,
        reader: &Reader<'_>,
        room: i64,
        server: &ServerName,
    ) -> Result<(), ReadError> {
        if !self.is_allowed(server) {
            return Err(FederationError::NotAllowed(server.to_owned()).into_refusal().into());
        }
        let labels = self.site(server).map_or(&[][..], |site| &site.labels);
        Engine::check_server_access(reader, room, server, labels)
    }

    /// Like `check_room_access`, for callers that skip a server instead of refusing it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn has_room_access(
        &self,
        reader: &Reader<'_>,
        room: i64,
        server: &ServerName,
    ) -> Result<bool, ReadError> {
        match self.check_room_access(reader, room, server) {
            Ok(()) => Ok(true),
            Err(ReadError::Refused(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }
}
