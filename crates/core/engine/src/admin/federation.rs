//! Actions that concern this server as a site: a new signing key, and writing after a restore.

use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    fact::{LogFact, OwnKey, ServerKeysFact},
    secret,
};

use super::Admin;
use crate::signing_keys::ROTATIONS_MAX;

/// Other servers cache keys for at most this time, so all of them know a new key before it signs.
const PUBLICATION_MS: TimestampMs = 7 * 24 * 3_600_000;

impl Admin {
    /// Creates a signing key that replaces the current one after seven days, or at once. Returns its id, and when it
    /// starts to sign.
    ///
    /// # Errors
    /// `M_FORBIDDEN` if another key is about to start or there are too many, or that nothing can be written now.
    pub async fn rotate_signing_key(&self, is_immediate: bool) -> Result<(String, TimestampMs), Refusal> {
        let (engine, now) = (&self.engine, self.engine.now_ms());
        let version = format!("r_{}", secret::alphanumeric(engine.entropy(), 6));
        let sealed_seed = engine.signer().new_sealed_seed(&version, engine.entropy());
        let (id, starts_at) =
            (format!("ed25519:{version}"), if is_immediate { now } else { now + PUBLICATION_MS });
        let key = OwnKey { number: 0, version, sealed_seed, starts_at, is_immediate };
        let action = self.action("federation.rotate_key").on_target(&id).with("starts_at", starts_at);
        let decision = self.execute(Aggregate::ServerKeys, action, move |reader| {
            let earlier = reader.own_keys()?;
            if earlier.len() >= ROTATIONS_MAX {
                return Err(Refusal::forbidden(format!(
                    "a server can replace its key {ROTATIONS_MAX} times"
                ))
                .into());
            }
            if !is_immediate && earlier.last().is_some_and(|last| !last.is_immediate && last.starts_at > now)
            {
                return Err(
                    Refusal::forbidden("a new key is published already, and does not sign yet").into()
                );
            }
            let key = OwnKey { number: earlier.len(), ..key.clone() };
            Ok((vec![Fact::ServerKeys(ServerKeysFact::Rotated(key))], ()))
        });
        decision.await.map(|()| (id, starts_at))
    }

    /// Lets people write in shared rooms after a restore, without waiting for other sites. Returns false if nothing
    /// waits.
    ///
    /// # Errors
    /// If nothing can be written now.
    pub async fn resume_writing(&self) -> Result<bool, Refusal> {
        let decision = self.execute(Aggregate::Server, self.action("federation.resume"), |reader| {
            let epoch = reader.epoch_to_resume()?;
            Ok((
                Vec::from_iter(epoch.map(|epoch| Fact::Log(LogFact::WritingResumed { epoch }))),
                epoch.is_some(),
            ))
        });
        decision.await
    }
}
