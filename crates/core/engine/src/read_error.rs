//! The error of queries and decisions, and the refusal that a client receives for it.

use alphorn_domain::jws::Flaw;
use alphorn_model::{ErrorCode, Refusal};
use alphorn_store::StoreError;

use crate::faults;

/// When clients should repeat a request that timed out. The server may have been busy.
const TIMEOUT_RETRY_MS: u64 = 10_000;

/// Why a query or a decision on a snapshot returned early.
#[derive(Debug)]
pub enum ReadError {
    /// The request is refused.
    Refused(Refusal),
    /// The store failed.
    Store(StoreError),
}

impl ReadError {
    /// The refusal for the client. A failure of the store is logged here.
    #[must_use]
    pub fn into_refusal(self) -> Refusal {
        match self {
            Self::Refused(refusal) => refusal,
            Self::Store(StoreError::NumberOutOfRange) => {
                Refusal::not_found("not found: a number of the request is too large")
            }
            Self::Store(StoreError::Timeout) => {
                faults::count_read_timeout();
                Refusal::new(ErrorCode::LimitExceeded, "the request took too long: ask for less at once")
                    .with("retry_after_ms", TIMEOUT_RETRY_MS)
            }
            Self::Store(error) if error.is_damage() => {
                tracing::error!(%error, "store read failed");
                Refusal::new(
                    ErrorCode::Unknown,
                    "the server's database is damaged: an administrator has to repair it",
                )
                .with_status(500)
            }
            Self::Store(error) => {
                tracing::error!(%error, "store read failed");
                Refusal::internal()
            }
        }
    }
}

impl From<Refusal> for ReadError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<Flaw> for ReadError {
    fn from(flaw: Flaw) -> Self {
        Refusal::invalid_param(flaw.0).into()
    }
}

impl From<StoreError> for ReadError {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}
