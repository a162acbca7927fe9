//! Invites that wait for the server of their inviter. If this server is in the room, it can check the signature itself. It
//! then stores the invite and responds to the identity server, so that a site which is cut off loses none. Each invite is a
//! fact of the invited account, so a deactivation ends it and an erasure removes it.

use std::time::Duration;

use alphorn_engine::{Engine, token_hash};
use alphorn_http::App;
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs, fact::AccountFact, feature_level};
use alphorn_worker::{NextRound, Worker};
use futures_util::future::join_all;
use serde_json::json;

use super::{Claim, forward};
use crate::queries::Queries as _;

/// The purpose of the seal.
const PURPOSE: &str = "queued invite";

/// Most invites that wait, and most of one room. Further ones are forwarded while the identity server waits.
const QUEUED_MAX: usize = 100;
const QUEUED_PER_ROOM_MAX: usize = 10;

/// How long an invite waits, and the pause between the attempts.
const LIFETIME_MS: TimestampMs = 7 * 86_400_000;
const INTERVAL: Duration = Duration::from_secs(15);

/// Stores an invite for another server, and starts to forward it. Returns false if the caller has to exchange it.
pub(super) async fn add(app: &App, claim: &Claim) -> Result<bool, Refusal> {
    let (engine, now) = (app.engine(), app.engine().now_ms());
    let (own, user) = (engine.server_name().to_string(), claim.mxid.to_string());
    if claim.sender.server_name() == own.as_str() || !claim.is_well_formed() {
        return Ok(false);
    }
    let id = token_hash(&json!([claim.room_id, claim.signed["token"], claim.mxid]).to_string());
    let sealed =
        engine.signer().secrets().seal(PURPOSE, json!([claim, now]).to_string().as_bytes(), engine.entropy());
    let (checked, key) = (claim.clone(), id.clone());
    let decided = engine.decide(Aggregate::User(user.clone()), move |reader| {
        let room_id = checked.room_id.as_str();
        let Some(room) = reader.room(room_id)? else { return Ok((Vec::new(), false)) };
        let waiting = reader.queued_invites(QUEUED_MAX)?;
        let is_accepted = reader.feature_level()? >= feature_level::SECOND
            && reader.account(checked.mxid.as_str())?.is_some_and(|account| !account.deactivated)
            && reader.is_server_in_room(room.nid, &own)?
            && matches!(checked.open_invite(reader), Ok(Some(_)))
            && waiting.iter().all(|other| other.id != key)
            && waiting.len() < QUEUED_MAX
            && waiting.iter().filter(|other| other.room_id == room_id).count() < QUEUED_PER_ROOM_MAX;
        let fact =
            AccountFact::InviteQueued { id: key.clone(), room: room_id.to_owned(), claim: sealed.clone() };
        Ok((Vec::from_iter(is_accepted.then_some(Fact::Account(fact))), is_accepted))
    });
    let is_queued = decided.await?;
    if is_queued {
        tokio::spawn(attempt(app.clone(), user, id, Some((claim.clone(), now))));
    }
    Ok(is_queued)
}

/// Forwards an invite, and removes it unless a later attempt may succeed. `None` is one that cannot be read.
async fn attempt(app: App, user: String, id: String, entry: Option<(Claim, TimestampMs)>) {
    if let Some((claim, since)) = entry
        && let Err(error) = forward(&app, &claim).await
    {
        let is_temporary = matches!(error.0.status.unwrap_or_else(|| error.0.code.status()), 429 | 500..);
        if is_temporary && app.engine().now_ms() < since.saturating_add(LIFETIME_MS) {
            return;
        }
        tracing::info!(room = %claim.room_id, refusal = %error.0, "the inviter's server did not take an invite");
    }
    let fact = Fact::Account(AccountFact::InviteDequeued { id });
    if let Err(refusal) = app.engine().append_facts(Aggregate::User(user), vec![fact]).await {
        tracing::warn!(%refusal, "could not remove a forwarded invite");
    }
}

fn open(engine: &Engine, sealed: &str) -> Option<(Claim, TimestampMs)> {
    serde_json::from_slice(&engine.signer().secrets().open(PURPOSE, sealed)?).ok()
}

/// Forwards the invites whose first attempt has failed, until the future is dropped. Only one node of a cluster runs this.
pub async fn forward_queued_invites(app: App) {
    let round = || async {
        // Invites for several accounts at the same moment can exceed the limit.
        let waiting = app.engine().read(|reader| Ok(reader.queued_invites(2 * QUEUED_MAX)?)).await?;
        let mut attempts = Vec::new();
        for invite in waiting {
            let entry = open(app.engine(), &invite.claim);
            attempts.push(attempt(app.clone(), invite.user, invite.id, entry));
        }
        join_all(attempts).await;
        Ok(NextRound::After(INTERVAL))
    };
    Worker::new("invites by address").run(round).await;
}
