//! Invites that wait for the server of their inviter. If this server is in the room, it can check the signature itself. It
//! then stores the invite and responds to the identity server, so that a site which is cut off loses none. Each invite is a
//! sealed setting.

use std::time::Duration;

use alphorn_engine::{Engine, ReadError, token_hash};
use alphorn_http::App;
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs, fact::AdministrationFact};
use alphorn_store::Reader;
use futures_util::future::join_all;
use serde_json::{Map, Value, json};

use super::{Claim, forward};

/// The start of the names of the settings, and the purpose of their seal.
const PREFIX: &str = "bound_invite.";

/// Most invites that wait, and most of one room. Further ones are forwarded while the identity server waits.
const QUEUED_MAX: usize = 100;
const QUEUED_PER_ROOM_MAX: usize = 10;

/// How long an invite waits, and the pause between the attempts.
const LIFETIME_MS: TimestampMs = 7 * 86_400_000;
const INTERVAL: Duration = Duration::from_secs(15);

fn setting(name: &str, value: Value) -> Fact {
    Fact::Administration(AdministrationFact::SettingsChanged {
        changes: Map::from_iter([(name.to_owned(), value)]),
    })
}

fn queued(reader: &Reader<'_>) -> Result<Map<String, Value>, ReadError> {
    let mut settings = reader.settings()?;
    settings.retain(|name, _| name.starts_with(PREFIX));
    Ok(settings)
}

/// Stores an invite for another server, and starts to forward it. Returns false if the caller has to exchange it.
pub(super) async fn add(app: &App, claim: &Claim) -> Result<bool, Refusal> {
    let (engine, now) = (app.engine(), app.engine().now_ms());
    let own = engine.server_name().to_string();
    if claim.sender.server_name() == own.as_str() || !claim.is_well_formed() {
        return Ok(false);
    }
    let of_room = format!("{PREFIX}{}.", token_hash(claim.room_id.as_str()));
    let name = format!("{of_room}{}", token_hash(&json!([claim.signed["token"], claim.mxid]).to_string()));
    let sealed =
        engine.signer().secrets().seal(PREFIX, json!([claim, now]).to_string().as_bytes(), engine.entropy());
    let (checked, key) = (claim.clone(), name.clone());
    let decided = engine.decide(Aggregate::Server, move |reader| {
        let Some(room) = reader.room(checked.room_id.as_str())? else { return Ok((Vec::new(), false)) };
        let waiting = queued(reader)?;
        let is_accepted = reader.is_server_in_room(room.nid, &own)?
            && matches!(checked.open_invite(reader), Ok(Some(_)))
            && !waiting.contains_key(&key)
            && waiting.len() < QUEUED_MAX
            && waiting.keys().filter(|other| other.starts_with(&of_room)).count() < QUEUED_PER_ROOM_MAX;
        Ok((Vec::from_iter(is_accepted.then(|| setting(&key, sealed.as_str().into()))), is_accepted))
    });
    let is_queued = decided.await?;
    if is_queued {
        tokio::spawn(attempt(app.clone(), name, Some((claim.clone(), now))));
    }
    Ok(is_queued)
}

/// Forwards an invite, and removes it unless a later attempt may succeed. `None` is one that cannot be read.
async fn attempt(app: App, name: String, entry: Option<(Claim, TimestampMs)>) {
    if let Some((claim, since)) = entry
        && let Err(error) = forward(&app, &claim).await
    {
        let is_temporary = matches!(error.0.status.unwrap_or_else(|| error.0.code.status()), 429 | 500..);
        if is_temporary && app.engine().now_ms() < since.saturating_add(LIFETIME_MS) {
            return;
        }
        tracing::info!(room = %claim.room_id, refusal = %error.0, "the inviter's server did not take an invite");
    }
    if let Err(refusal) =
        app.engine().append_facts(Aggregate::Server, vec![setting(&name, Value::Null)]).await
    {
        tracing::warn!(%refusal, "could not remove a forwarded invite");
    }
}

fn open(engine: &Engine, sealed: &Value) -> Option<(Claim, TimestampMs)> {
    serde_json::from_slice(&engine.signer().secrets().open(PREFIX, sealed.as_str()?)?).ok()
}

/// Forwards the invites whose first attempt has failed, until the future is dropped. Only one node of a cluster runs this.
pub async fn forward_queued_invites(app: App) {
    loop {
        let mut attempts = Vec::new();
        for (name, sealed) in app.engine().read(queued).await.unwrap_or_default() {
            attempts.push(attempt(app.clone(), name, open(app.engine(), &sealed)));
        }
        join_all(attempts).await;
        tokio::time::sleep(INTERVAL).await;
    }
}
