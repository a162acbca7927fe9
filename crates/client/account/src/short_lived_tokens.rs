//! Used nonces, in memory.

mod nonce;

use std::{convert::Infallible, sync::Arc};

use axum::extract::FromRequestParts;
use http::request::Parts;

use nonce::Nonces;

struct Inner {
    nonces: Nonces,
}

/// The short-lived tokens of this node, shared by all routes. Cheap to clone.
#[derive(Clone)]
pub(crate) struct ShortLivedTokens(Arc<Inner>);

impl Default for ShortLivedTokens {
    fn default() -> Self {
        Self(Arc::new(Inner { nonces: Nonces::default() }))
    }
}

impl ShortLivedTokens {
    pub(crate) fn nonces(&self) -> &Nonces {
        &self.0.nonces
    }
}

impl<S: Send + Sync> FromRequestParts<S> for ShortLivedTokens {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        // `routes` adds a layer that sets it.
        Ok(parts.extensions.get::<Self>().cloned().unwrap_or_default())
    }
}
