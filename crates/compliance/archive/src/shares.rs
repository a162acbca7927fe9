//! The yearly proofs that the officers still have their shares.

use alphorn_archive_keys::{Manifest, ShareProof};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, DAY_MS, Fact, Refusal, TimestampMs,
    fact::{Actor, ArchiveFact},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::queries::Queries as _;
use crate::{conflict, require_archive};

/// How long a proof counts.
const PROOF_LIFETIME_MS: TimestampMs = 365 * DAY_MS;

/// A share of the archive's key.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ShareStatus {
    /// Its number.
    number: u8,
    /// The person who received it.
    officer: String,
    /// When it was last proved, or else when it was created.
    proved_at_ms: TimestampMs,
    /// Whether it was ever proved.
    is_proved: bool,
    /// Whether it was proved or created less than a year ago.
    pub(crate) is_current: bool,
}

pub(crate) fn share_status(
    reader: &Reader<'_>,
    manifest: &Manifest,
    now: TimestampMs,
) -> Result<Vec<ShareStatus>, ReadError> {
    let proofs = reader.share_proofs()?;
    let shares = manifest.shares.iter().map(|share| {
        let proof = proofs.iter().find(|(number, _)| *number == share.number);
        let proved_at_ms = proof.map_or(manifest.created_ms, |(_, time)| *time);
        let is_current = now.saturating_sub(proved_at_ms) < PROOF_LIFETIME_MS;
        ShareStatus {
            number: share.number,
            officer: share.officer.clone(),
            proved_at_ms,
            is_proved: proof.is_some(),
            is_current,
        }
    });
    Ok(shares.collect())
}

/// Records the proof that `alphorn archive check-share` has printed. The caller checks the actor's role.
///
/// # Errors
/// `M_INVALID_PARAM` if the proof is invalid, or dated in the future.
pub async fn record_proof(engine: &Engine, actor: Actor, proof: &str) -> Result<(), Refusal> {
    let (setup, manifest) = engine.read(require_archive).await?;
    let proof = ShareProof::parse(proof).and_then(|proof| proof.verify(&manifest).map(|()| proof));
    let ShareProof { number, proved_ms, .. } =
        proof.map_err(|error| Refusal::invalid_param(error.to_string()))?;
    // The clock of an offline machine may be a little wrong.
    if proved_ms > engine.now_ms() + DAY_MS {
        return Err(Refusal::invalid_param("the proof is dated in the future"));
    }
    let admin = engine.admin(actor);
    let action = admin.action("archive.prove_share").with("share", number);
    let decision = admin.execute(Aggregate::User(setup.user_id), action, move |reader| {
        if require_archive(reader)?.1 != manifest {
            return Err(conflict("the key of this share was replaced").into());
        }
        let is_known =
            reader.share_proofs()?.iter().any(|(other, time)| *other == number && *time >= proved_ms);
        let proved = Fact::Archive(ArchiveFact::ShareProved { number, proved_at: proved_ms });
        Ok((if is_known { Vec::new() } else { vec![proved] }, ()))
    });
    decision.await
}
