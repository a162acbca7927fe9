//! Follows the records that concern calls, and carries out their effects.
//!
//! Such records are rare, so a hook selects them, and the follower reads no others. It has no cursor: effects can be repeated,
//! so after a start, a change of node or an overflow it goes through the end of the log again.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alphorn_engine::{Engine, token_hash};
use alphorn_host::node::Node;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, RawJson, Record, Refusal, Seq, ServerName, TimestampMs, fact::RemoteKeysFact,
};
use alphorn_store::server_of;
use alphorn_worker::{NextRound, Worker, activity, clock};
use futures_util::future::join_all;
use serde_json::json;
use tokio::sync::broadcast;

use super::effects::{self, Effect, SIGNAL, Signal, may_concern_calls};

const RECORDS_WAITING_MAX: usize = 1_024;

/// How far a replay goes back, in records and in time.
const REPLAY_RECORDS_MAX: Seq = 5_000;
const REPLAY_MS_MAX: TimestampMs = 10 * 60_000;
const BATCH_RECORDS_MAX: usize = 200;

const ATTEMPTS_MAX: usize = 3;
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Specification: Server-Server API, "Send-to-device messaging".
const MESSAGE_ID_CHARS: usize = 32;

pub(crate) fn start(node: &Node) {
    let records = broadcast::Sender::new(RECORDS_WAITING_MAX);
    let sender = records.clone();
    node.engine.notifier().add_record_hook(move |record| {
        if record.facts.iter().any(may_concern_calls) {
            // Nobody listens while another node follows.
            let _unheard = sender.send(Arc::new(record.clone()));
        }
    });

    node.start_on_one_node("ringing", move |engine| follow(engine, records.clone()));
}

async fn follow(engine: Engine, sender: broadcast::Sender<Arc<Record>>) {
    // A round ends when records have overflowed the channel.
    let round = || async {
        let mut records = sender.subscribe();
        if let Err(error) = replay(&engine).await {
            tracing::warn!(%error, "could not read the latest calls: some may not ring or be listed as missed");
        }

        while let Ok(record) = records.recv().await {
            process(&engine, &record).await;
        }
        Ok(NextRound::Now)
    };
    Worker::new("ringing").waits_for_others().run(round).await;
}

async fn replay(engine: &Engine) -> Result<(), Refusal> {
    let end = engine.notifier().applied();
    let oldest = engine.now_ms().saturating_sub(REPLAY_MS_MAX);

    let mut position = end.saturating_sub(REPLAY_RECORDS_MAX);
    while position < end {
        let batch = engine
            .read(move |reader| Ok(reader.accepted_records_after(position, BATCH_RECORDS_MAX)?))
            .await?;
        for (_, record) in &batch.records {
            if record.time >= oldest && record.facts.iter().any(may_concern_calls) {
                process(engine, record).await;
            }
        }
        position = batch.up_to;
    }
    Ok(())
}

async fn process(engine: &Engine, record: &Arc<Record>) {
    let _working = activity::working();
    for attempt in 1..=ATTEMPTS_MAX {
        let Err(error) = carry_out(engine, Arc::clone(record)).await else { return };

        // A refusal that would recur, such as a full quota, must not delay the calls of others.
        if attempt == ATTEMPTS_MAX || !is_temporary(&error) {
            tracing::warn!(%error, "a call may not ring or be listed as missed");
            return;
        }
        clock::sleep(RETRY_INTERVAL).await;
    }
}

fn is_temporary(error: &Refusal) -> bool {
    matches!(error.code, ErrorCode::WritesUnavailable | ErrorCode::LimitExceeded)
}

async fn carry_out(engine: &Engine, record: Arc<Record>) -> Result<(), Refusal> {
    let own = engine.server_name().to_string();
    let effects = engine.read(move |reader| effects::of_record(reader, &own, &record)).await?;

    // Different people's writes share a flush. Those of one person keep their order.
    let mut by_user = BTreeMap::<String, Vec<Effect>>::new();
    for effect in effects {
        let (Effect::Local { user, .. } | Effect::Remote { user, .. }) = &effect;
        by_user.entry(user.clone()).or_default().push(effect);
    }
    join_all(by_user.into_values().map(|effects| write(engine, effects))).await.into_iter().collect()
}

async fn write(engine: &Engine, effects: Vec<Effect>) -> Result<(), Refusal> {
    for effect in effects {
        match effect {
            Effect::Local { user, change } => change.write(engine, user).await?,
            Effect::Remote { user, caller, signal } => forward(engine, &user, caller, &signal).await?,
        }
    }
    Ok(())
}

/// Queues a signal for the server of `user`, which recognises a repeated one by its id.
async fn forward(engine: &Engine, user: &str, caller: String, signal: &Signal) -> Result<(), Refusal> {
    let server = ServerName::parse(server_of(user)).map_err(|error| Refusal::caused_by(&error))?;
    let messages = json!({ user: { "*": signal } });
    let id: String = token_hash(&messages.to_string()).chars().take(MESSAGE_ID_CHARS).collect();

    let content = json!({ "sender": caller, "type": SIGNAL, "message_id": id, "messages": messages });
    let content = RawJson::of(&content).map_err(|error| Refusal::caused_by(&error))?;
    let queued = Fact::RemoteKeys(RemoteKeysFact::MessagesQueued { server, content });
    engine.append_facts(Aggregate::User(caller), vec![queued]).await?;
    Ok(())
}
