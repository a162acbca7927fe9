//! Repeats erasures in a database that was restored from before them.

use alphorn_engine::{DeleteBlob, Engine};
use alphorn_model::{ErrorCode, Refusal, data_map::KnownErasure, fact::Actor};
use serde::Serialize;

use crate::{erasure::request_erasure, follower::Eraser};

/// The user ids for which erasures were repeated.
#[derive(Debug, Default, Serialize)]
pub struct Replay {
    /// Their data is erased again.
    pub erased: Vec<String>,
    /// Their accounts are deactivated. The server erases their data when it is no longer mute, unless it must be kept.
    pub waiting: Vec<String>,
    /// The restored log is from before an upgrade was finalised, and cannot contain erasures.
    pub impossible: Vec<String>,
}

/// Repeats erasures. The server must not be running.
///
/// # Errors
/// If the store fails.
pub async fn replay_erasures(
    engine: &Engine,
    delete_blob: &DeleteBlob,
    erasures: &[KnownErasure],
) -> Result<Replay, Refusal> {
    let (eraser, mut replay, mut examined) = (Eraser { engine, delete_blob }, Replay::default(), Vec::new());
    for known in erasures {
        let (user, created_at) = (known.user_id.clone(), known.account_created_at_ms);
        let is_needed = engine.read(move |reader| {
            let is_same = reader.account(&user)?.is_some_and(|account| account.created_at == created_at);
            Ok(is_same && reader.erasure(&user)?.is_none_or(|erasure| erasure.completed_at.is_none()))
        });
        if !is_needed.await? {
            continue;
        }
        let user = known.user_id.clone();
        match request_erasure(engine, Actor::command_line(), user.clone(), "repeated after a restore").await {
            Err(refusal) if refusal.code == ErrorCode::UpgradeNotFinalised => {
                replay.impossible.push(user);
                continue;
            }
            result => result?,
        }
        // The hold or class that had deferred it may be younger than the backup. The operator has to repeat it first.
        if known.completed_at_ms.is_none() {
            replay.waiting.push(user);
            continue;
        }
        let (deferred, name) = (Box::pin(eraser.erase(&user)).await?, user.clone());
        examined.extend(
            engine.read(move |reader| Ok(reader.erasure(&name)?)).await?.map(|found| (found, deferred)),
        );
        (if deferred == 0 { &mut replay.erased } else { &mut replay.waiting }).push(user);
    }
    eraser.end(examined).await?;
    Ok(replay)
}
