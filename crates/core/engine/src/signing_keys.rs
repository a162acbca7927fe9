//! The signing keys of this server. The first one comes from the data directory, and stays the root of the server's
//! secrets. Later ones are on the log, sealed, so that all nodes change at the same time.

use std::sync::{Arc, OnceLock};

use alphorn_domain::Signer;
use alphorn_model::{
    Aggregate, Fact, Record, TimestampMs,
    fact::{OwnKey, ServerKeysFact},
};

/// Most keys after the first. The document that publishes them has a signature of each, and a limited size.
pub(crate) const ROTATIONS_MAX: usize = 30;

/// The first key of this server, and those that have replaced it.
pub struct SigningKeys {
    first: Arc<Signer>,
    later: [OnceLock<(OwnKey, Signer)>; ROTATIONS_MAX],
}

impl SigningKeys {
    /// Starts with the first key.
    #[must_use]
    pub fn new(first: Arc<Signer>) -> Self {
        Self { first, later: std::array::from_fn(|_| OnceLock::new()) }
    }

    /// Adds a later key, unless it is known.
    pub fn add(&self, key: &OwnKey) {
        if let Some((slot, signer)) =
            self.later.get(key.number).zip(self.first.successor(&key.version, &key.sealed_seed))
        {
            slot.get_or_init(|| (key.clone(), signer));
        } else {
            tracing::error!(
                version = key.version,
                "a signing key on the log belongs to another `signing.key`"
            );
        }
    }

    pub(crate) fn apply(&self, record: &Record) {
        for fact in record.facts.iter().take_while(|_| matches!(record.aggregate, Aggregate::ServerKeys)) {
            if let Fact::ServerKeys(ServerKeysFact::Rotated(key)) = fact {
                self.add(key);
            }
        }
    }

    fn later(&self) -> impl Iterator<Item = &(OwnKey, Signer)> {
        self.later.iter().map_while(OnceLock::get)
    }

    /// Returns the key that signs now. `now` is called only if a rotation was planned.
    pub fn current(&self, now: impl Fn() -> TimestampMs) -> &Signer {
        let started = self.later().filter(|(key, _)| key.is_immediate || key.starts_at <= now());
        started.last().map_or(&*self.first, |(_, signer)| signer)
    }

    /// Returns all keys, oldest first, each with the time at which it was replaced, if it was.
    #[must_use]
    pub fn all(&self, now: TimestampMs) -> Vec<(&Signer, Option<TimestampMs>)> {
        let mut all = vec![(&*self.first, None)];
        for (key, signer) in self.later() {
            if key.is_immediate || key.starts_at <= now {
                for (_, replaced_at) in &mut all {
                    replaced_at.get_or_insert(key.starts_at);
                }
            }
            all.push((signer, None));
        }
        all
    }
}
