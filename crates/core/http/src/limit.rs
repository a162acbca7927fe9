//! Rate limits by user or address. Specification: Client-Server API, "Rate limiting".

use std::{collections::HashMap, sync::Arc};

use alphorn_engine::budget::{Caller, Rate, Subject, TokenBuckets};
use alphorn_model::{Clock, ErrorCode, Refusal};

use crate::ApiError;

/// The rate limits of all actions. An action without a rate is not limited.
pub struct RateLimits {
    actions: HashMap<&'static str, TokenBuckets>,
    clock: Arc<dyn Clock>,
}

/// Returns `M_LIMIT_EXCEEDED` with the time to wait.
#[must_use]
pub fn rate_limited(wait_ms: u64) -> ApiError {
    Refusal::new(ErrorCode::LimitExceeded, "too many requests").with("retry_after_ms", wait_ms).into()
}

impl RateLimits {
    /// Creates rate limits by action: `login`, `registration`, `message`, `upload`, ...
    #[must_use]
    pub fn new(clock: Arc<dyn Clock>, rates: impl IntoIterator<Item = (&'static str, Rate)>) -> Self {
        let actions = rates.into_iter().map(|(name, rate)| (name, TokenBuckets::new(rate))).collect();
        Self { actions, clock }
    }

    /// Takes one token from a subject's bucket.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` with the time to wait.
    pub fn check(&self, action: &str, subject: Subject) -> Result<(), ApiError> {
        self.check_amount(action, &subject, 1.0, 1.0)
    }

    /// Takes one token from the bucket of the running request's account, server or network.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` with the time to wait.
    pub fn check_caller(&self, action: &str) -> Result<(), Refusal> {
        let Some(caller) = Caller::current() else { return Ok(()) };
        self.check(action, caller.subject()).map_err(|error| error.0)
    }

    /// Takes `amount` from a subject's bucket if it contains at least `least`.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` with the time to wait.
    pub fn check_amount(
        &self,
        action: &str,
        subject: &Subject,
        amount: f64,
        least: f64,
    ) -> Result<(), ApiError> {
        let Some(buckets) = self.actions.get(action) else { return Ok(()) };
        if Caller::current().is_some_and(|caller| caller.is_exempt()) {
            return Ok(());
        }
        buckets.take(subject, amount, least, self.clock.now_ms()).map_err(rate_limited)
    }

    /// Returns the rate of an action, or `None` if it is not limited.
    #[must_use]
    pub fn rate(&self, action: &str) -> Option<Rate> {
        self.actions.get(action).map(TokenBuckets::rate)
    }

    /// Puts back what was taken for a request that does not count.
    pub fn refund(&self, action: &str, subject: &Subject, amount: f64) {
        if let Some(buckets) = self.actions.get(action) {
            buckets.put_back(subject, amount, self.clock.now_ms());
        }
    }
}
