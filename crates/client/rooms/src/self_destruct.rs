//! Redacts messages at the time that they name in `org.matrix.self_destruct_after`. The sender's server sends an ordinary
//! redaction in the sender's name, which all clients and servers understand. Specification: MSC2228.

use std::time::Duration;

use alphorn_engine::{Engine, RoomCommand, view::EventHead};
use alphorn_model::{Position, Refusal, RoomId, TimestampMs, UserId};
use alphorn_worker::{NextRound, Worker, clock::Instant};

/// The shortest time between two rounds.
const INTERVAL: Duration = Duration::from_millis(500);

/// After this time, messages that could not be redacted are tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);

/// Precedes all messages.
const START: (TimestampMs, Position) = (0, Position::START);

/// Messages that are read at once.
const PAGE: usize = 100;

/// Redacts messages when their time has come, until the future is dropped. Only one node of a cluster runs this.
pub async fn redact_expired_messages(engine: Engine) {
    let worker = Worker::new("self-destructing messages").on(|| engine.next_record()).gather(INTERVAL);

    worker
        .run_with((&engine, START, Instant::now()), |(engine, after, retry_at)| {
            Box::pin(async move {
                if Instant::now() >= *retry_at {
                    (*after, *retry_at) = (START, Instant::now() + RETRY_INTERVAL);
                }
                redact_due(engine, after).await?;

                let from = *after;
                let next = engine
                    .read(move |reader| Ok(reader.self_destructs_due(TimestampMs::MAX >> 1, from, 1)?))
                    .await?;
                let wait = next.first().map_or(Duration::MAX, |(due, _)| {
                    Duration::from_millis(due.saturating_sub(engine.now_ms()))
                });
                Ok(NextRound::Within(wait.min(*retry_at - Instant::now())))
            })
        })
        .await;
}

async fn redact_due(engine: &Engine, after: &mut (TimestampMs, Position)) -> Result<(), Refusal> {
    loop {
        let (now, from) = (engine.now_ms(), *after);
        let page = engine.read(move |reader| Ok(reader.self_destructs_due(now, from, PAGE)?)).await?;
        for entry in &page {
            if let Err(error) = redact(engine, entry.1).await {
                tracing::debug!(%error, "could not redact a self-destructing message");
            }
            *after = *entry;
        }
        if page.len() < PAGE {
            return Ok(());
        }
    }
}

async fn redact(engine: &Engine, position: Position) -> Result<(), Refusal> {
    let found = engine.read(move |reader| {
        let Some(event) = reader.event_at(position)?.filter(|event| event.redacted_by.is_none()) else {
            return Ok(None);
        };
        let sender = UserId::parse(&*EventHead::parse(&event)?.sender).ok();
        let room = reader.room_by_nid(event.room)?.and_then(|row| RoomId::parse(row.room_id).ok());
        Ok(room.zip(sender).map(|(room, sender)| (room, sender, event.event_id)))
    });
    let Some((room, sender, target)) = found.await? else { return Ok(()) };
    if sender.server_name() != engine.server_name().as_str() {
        return Ok(());
    }
    let further = serde_json::Map::new();
    let command = RoomCommand::Redact { sender, target, reason: None, further, transaction: None };
    engine.room(&room).execute(command).await.map(drop)
}
