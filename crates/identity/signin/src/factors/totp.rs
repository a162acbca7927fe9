//! Authenticator apps (RFC 6238), with the parameters that all of them support: SHA-1, six digits, 30 seconds.

use std::sync::Arc;

use alphorn_http::rate_limited;
use alphorn_model::{
    Aggregate, Refusal, TimestampMs,
    fact::{Factor, FactorKind},
};
use serde::{Deserialize, Serialize};
use totp_rs::{Builder, Secret};

use crate::SignIn;

const ID: &str = "totp";

/// After this many wrong codes in a row, each further one doubles the wait.
const FREE_FAILURES: u32 = 5;
const FIRST_WAIT_MS: TimestampMs = 30_000;
const DOUBLINGS_MAX: u32 = 8;

pub(crate) type TotpSecret = [u8; 20];

#[derive(Serialize, Deserialize)]
struct State {
    secret: TotpSecret,
    /// The time step of the last correct code. It cannot be used again.
    last_step: u64,
    failures: u32,
    blocked_until: TimestampMs,
}

fn matching_step(secret: TotpSecret, code: &str, now: TimestampMs) -> Option<u64> {
    Builder::new().with_secret(secret).with_skew(1).build().ok()?.check(&code.replace(' ', ""), now / 1_000)
}

pub(crate) fn to_base32(secret: TotpSecret) -> String {
    Secret::from(secret).to_base32()
}

impl SignIn {
    /// The secret that a flow offers. It stays the same when the page is shown again.
    pub(crate) fn offered_totp_secret(&self, flow: &str, user: &str, stamp: &str) -> TotpSecret {
        let bytes = self.derive("TOTP secret", &[flow, user, stamp]);
        std::array::from_fn(|index| bytes.get(index).copied().unwrap_or_default())
    }

    /// Returns the factor if the code shows that the app has the secret.
    pub(crate) fn new_totp(&self, user: &str, secret: TotpSecret, code: &str) -> Option<Factor> {
        let last_step = matching_step(secret, code, self.engine.now_ms())?;
        Some(self.new_factor(
            user,
            (FactorKind::Totp, ID),
            &State { secret, last_step, failures: 0, blocked_until: 0 },
        ))
    }

    /// Uses a code. Returns false if it is wrong.
    pub(crate) async fn use_totp(self: &Arc<Self>, user: &str, code: &str) -> Result<bool, Refusal> {
        let (service, user, code, now) =
            (Arc::clone(self), user.to_owned(), code.to_owned(), self.engine.now_ms());
        let decided = self.engine.decide(Aggregate::User(user.clone()), move |reader| {
            let factor = reader.factors(&user)?.into_iter().find(|factor| factor.id == ID);
            let state = factor.as_ref().and_then(|factor| service.open_factor::<State>(&user, factor));
            let Some((factor, mut state)) = factor.zip(state) else { return Ok((Vec::new(), false)) };
            if state.blocked_until > now {
                return Err(rate_limited(state.blocked_until - now).0.into());
            }
            let step = matching_step(state.secret, &code, now).filter(|step| *step > state.last_step);
            state.last_step = step.unwrap_or(state.last_step);
            state.failures = if step.is_some() { 0 } else { state.failures.saturating_add(1) };
            if let Some(doublings) = state.failures.checked_sub(FREE_FAILURES) {
                state.blocked_until = now + (FIRST_WAIT_MS << doublings.min(DOUBLINGS_MAX));
            }
            Ok((
                vec![super::set(Factor { data: service.seal_factor(&user, &state), ..factor })],
                step.is_some(),
            ))
        });
        decided.await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The secret of RFC 6238, appendix B.
    const SECRET: TotpSecret = *b"12345678901234567890";

    #[test]
    fn a_code_is_valid_for_one_step_before_and_after_its_own() {
        for (now, step) in [
            (1_111_111_049_000, None),
            (1_111_111_050_000, Some(37_037_036)),
            (1_111_111_139_000, Some(37_037_036)),
            (1_111_111_140_000, None),
        ] {
            assert_eq!(matching_step(SECRET, "081804", now), step, "{now}");
        }
    }

    #[test]
    fn spaces_in_a_code_are_ignored() {
        assert_eq!(matching_step(SECRET, "287 082", 59_000), Some(1));
        assert_eq!(matching_step(SECRET, "287083", 59_000), None);
        assert_eq!(matching_step(SECRET, "", 59_000), None);
    }
}
