//! What all nodes know of a person's directory password. It is sealed before it is written to the log.

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs, fact::ProvisioningFact};
use alphorn_store::Reader;
use serde::{Deserialize, Serialize};

use crate::queries::Queries as _;

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct PasswordState {
    /// The Argon2id hash of the password that the directory last accepted.
    pub(super) hash: Option<String>,
    pub(super) accepted_at: TimestampMs,
    /// Binds that have failed since then, and when the last one did.
    pub(super) failures: u32,
    pub(super) failed_at: TimestampMs,
}

fn purpose(user: &str) -> String {
    format!("directory password of {user}")
}

impl PasswordState {
    pub(super) fn read(engine: &Engine, reader: &Reader<'_>, user: &str) -> Result<Self, ReadError> {
        let json = reader
            .cached_password(user)?
            .and_then(|(sealed, _)| engine.signer().secrets().open(&purpose(user), &sealed));
        Ok(json.and_then(|json| serde_json::from_slice(&json).ok()).unwrap_or_default())
    }

    pub(super) async fn change(
        engine: &Engine,
        user: &str,
        change: impl Fn(Self) -> Result<Self, Refusal> + Send + Sync + 'static,
    ) -> Result<(), Refusal> {
        let (sealer, user) = (engine.clone(), user.to_owned());
        let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
            let json = serde_json::to_vec(&change(Self::read(&sealer, reader, &user)?)?)
                .map_err(|error| Refusal::caused_by(&error))?;
            let sealed_hash = Some(sealer.signer().secrets().seal(&purpose(&user), &json, sealer.entropy()));
            Ok((vec![Fact::Provisioning(ProvisioningFact::PasswordCached { sealed_hash })], ()))
        });
        decision.await
    }
}
