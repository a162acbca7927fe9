//! What endpoints need from federation: requests to other servers, and the authentication of theirs. The package
//! `alphorn-federation` implements it. Specification: Server-Server API, "Authentication".

mod signed_request;

use std::sync::Arc;

use alphorn_model::{OwnedServerName, RawJson, Refusal};
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};

pub use self::signed_request::{Origin, SignedRequest};
pub use crate::other_servers::{
    Federation, FederationError, FederationRequest, KeyQuery, Site, VerifyKey, encode_component,
};

/// An ephemeral data unit of a transaction. Specification: Server-Server API, "EDUs".
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Edu {
    /// The type.
    pub edu_type: String,
    /// The content.
    pub content: RawJson,
}

/// Applies the EDUs of a transaction and returns when they are durable. Invalid ones are dropped. After an error, the
/// origin repeats the transaction.
pub type EduReceiver =
    Arc<dyn Fn(OwnedServerName, Vec<Edu>) -> BoxFuture<'static, Result<(), Refusal>> + Send + Sync>;
