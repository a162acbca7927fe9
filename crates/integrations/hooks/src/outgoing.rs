//! Outgoing hooks. Each follows the timeline of its room from a position that is stored on the log, and sends the messages
//! in order. Rooms without outgoing hooks cost nothing.

use std::{collections::HashMap, future::pending, sync::OnceLock, time::Duration};

use alphorn_egress::SignedWebhook;
use alphorn_engine::{
    ReadError, Subscription, Topic, member_details, token_hash,
    view::{EventHead, View, VisibleEvent},
};
use alphorn_model::{
    Fact, Position, Refusal, TimestampMs,
    fact::{HookFact, RoomFact},
    hook::{HOOK_USER_PREFIX, HookKind},
};
use alphorn_payloads::{Body, slack};
use alphorn_store::{Reader, StoredHook};
use alphorn_worker::{Backoff, NextRound, Worker};
use serde_json::{Value, json};
use tokio::task::{AbortHandle, JoinSet};

use crate::{
    listing::obstacle,
    service::{Hooks, describe_failure, parse_room, require_joined},
    setup::OUTGOING_MAX,
};

/// The number of events that are read at once. After a crash, at most these are sent again.
const EVENTS_MAX: usize = 20;

/// After this many rounds in which nothing was sent, the position is stored anyway.
const UNSTORED_ROUNDS_MAX: usize = 100;

/// How long a message is tried.
const LIFETIME_MS: TimestampMs = 24 * 3_600_000;

/// The pause after a failure. It doubles with each further one.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(300);

/// The pause after a round without work. It limits the reads for a busy room.
const IDLE_PAUSE: Duration = Duration::from_millis(100);

/// With these statuses, a receiver refuses one message. The next one may succeed.
const REFUSALS: [u16; 3] = [400, 413, 422];

const REPLY_BYTES_MAX: usize = 64 << 10;

/// Runs one task for each outgoing hook, until the future is dropped. Only the node with the lease runs this.
pub async fn run_outgoing(hooks: Hooks) {
    hooks.engine().catch_up("outgoing hooks").await;

    let worker = Worker::new("outgoing hooks").on_change(&hooks.changes);
    let running: HashMap<(String, Position), AbortHandle> = HashMap::new();
    worker
        .run_with((&hooks, JoinSet::new(), running), |(hooks, tasks, running)| {
            Box::pin(async move {
                // Hooks of different rooms that are created at the same time can exceed the limit.
                let read = hooks
                    .engine()
                    .read(|reader| Ok(reader.hook_versions(HookKind::Outgoing, 2 * OUTGOING_MAX)?));
                let versions = read.await?;

                let mut outdated = std::mem::take(running);
                for version in versions {
                    let task = outdated.remove(&version).unwrap_or_else(|| {
                        let (hooks, id) = (hooks.clone(), version.0.clone());
                        tasks.spawn(async move { follow(&hooks, &id).await })
                    });
                    running.insert(version, task);
                }
                outdated.values().for_each(AbortHandle::abort);
                while tasks.try_join_next().is_some() {}
                Ok(NextRound::OnTrigger)
            })
        })
        .await;
}

/// The result of a round.
enum Progress {
    /// Further events may wait.
    More,
    Idle,
    Failed,
}

/// How far a task has come. It can be ahead of the log, by events that were not sent.
#[derive(Default)]
struct Cursor {
    position: Position,
    unstored_rounds: usize,
}

async fn follow(hooks: &Hooks, id: &str) {
    let subscription = OnceLock::<Subscription>::new();
    let room_changed = || async {
        match subscription.get() {
            Some(subscription) => subscription.changed().await,
            None => pending().await,
        }
    };
    let backoff = Backoff::new(RETRY_MIN, RETRY_MAX);
    let worker = Worker::new("outgoing hooks")
        .on(room_changed)
        .gather(IDLE_PAUSE)
        .backoff(backoff)
        .error_backoff(backoff);

    worker
        .run_with((hooks, id, &subscription, Cursor::default()), |(hooks, id, subscription, cursor)| {
            Box::pin(async move {
                let (service, name, after) = (hooks.clone(), (*id).to_owned(), cursor.position);
                let batch =
                    hooks.engine().read(move |reader| read_batch(&service, reader, &name, after)).await?;
                let Some(batch) = batch else { return Ok(NextRound::Never) };

                if subscription.get().is_none() {
                    subscription.get_or_init(|| {
                        hooks.engine().notifier().subscribe(vec![Topic::room(&batch.stored.hook.room)])
                    });
                    // A message may have arrived between the read and the subscription.
                    return Ok(NextRound::Now);
                }
                Ok(
                    match send_batch(hooks, batch, cursor).await.map_err(|error| format!("{id}: {error}"))? {
                        Progress::More => NextRound::Now,
                        Progress::Idle => NextRound::OnTrigger,
                        Progress::Failed => NextRound::BackOff,
                    },
                )
            })
        })
        .await;
}

struct Batch {
    stored: StoredHook,
    /// The next events, with their ids and bodies if they are to be sent.
    events: Vec<(Position, Option<(String, String)>)>,
}

fn read_batch(
    hooks: &Hooks,
    reader: &Reader<'_>,
    id: &str,
    after: Position,
) -> Result<Option<Batch>, ReadError> {
    let Some(stored) = reader.hook(id)? else { return Ok(None) };
    let mut events = Vec::new();
    if obstacle(hooks, reader, &stored)?.is_none() {
        let user = hooks.user(id)?;
        let member = require_joined(reader, &stored.hook.room, user.as_str())?;
        let owner = require_joined(reader, &stored.hook.room, &stored.hook.owner)?;
        // What was written while one of them was not in the room is never sent.
        let after = after.max(stored.cursor).max(member.since).max(owner.since);
        let view = View::new(reader, user.as_str(), "", hooks.engine().now_ms());
        reader.require_intact_messages();
        for event in reader.timeline_forwards(member.room, after, Position::END, EVENTS_MAX)? {
            let event = event?;
            let (position, id) = (event.position, event.event_id.to_string());
            let body = view.visible_event(event)?.map(|event| body(&view, &stored, &event)).transpose()?;
            let is_news = matches!(body, Some(Some(_))) && !is_imported(reader, position)?;
            events.push((position, body.flatten().filter(|_| is_news).map(|body| (id, body))));
        }
    }
    Ok(Some(Batch { stored, events }))
}

/// Returns true if an import has brought an event. The connected system has seen it at the source.
fn is_imported(reader: &Reader<'_>, position: Position) -> Result<bool, ReadError> {
    Ok(reader.record(position.seq())?.is_some_and(|record| {
        matches!(record.facts.get(position.index()), Some(Fact::Room(RoomFact::Event(event))) if event.original_time.is_some())
    }))
}

/// Returns the request for an event, if it is to be sent. Messages of hooks are not, so that two hooks cannot form a loop.
fn body(view: &View<'_>, stored: &StoredHook, event: &VisibleEvent) -> Result<Option<String>, ReadError> {
    let head = EventHead::parse(event)?;
    let is_wanted = head.event_type == "m.room.message"
        && head.state_key.is_none()
        && !head.sender.starts_with(HOOK_USER_PREFIX)
        && view.now_ms() < head.origin_server_ts.saturating_add(LIFETIME_MS);
    if !is_wanted {
        return Ok(None);
    }
    let content: Value = serde_json::from_str(view.content(event)?.get()).unwrap_or_default();
    let is_edit = content["m.relates_to"]["rel_type"] == "m.replace";
    let text = if is_edit { &content["m.new_content"]["body"] } else { &content["body"] };
    let Some(text) = text.as_str().filter(|text| text.starts_with(&stored.hook.settings.trigger)) else {
        return Ok(None);
    };
    let data = json!({
        "hook_id": stored.id, "room_id": stored.hook.room, "event_id": event.event_id, "sender": head.sender,
        "sender_name": member_details(view.reader, &head.sender)?.displayname, "origin_server_ts": head.origin_server_ts,
        "text": text, "content": content,
    });
    let kind = if is_edit { "message.edited" } else { "message.created" };
    Ok(Some(json!({ "type": kind, "sequence": event.position.0, "data": data }).to_string()))
}

async fn send_batch(
    hooks: &Hooks,
    Batch { stored, events }: Batch,
    cursor: &mut Cursor,
) -> Result<Progress, Refusal> {
    if events.is_empty() {
        return Ok(Progress::Idle);
    }
    let (mut progress, mut last_error, mut is_attempted, start) =
        (Progress::More, None, false, cursor.position);
    for (position, request) in events {
        if let Some((event, body)) = request {
            is_attempted = true;
            match post(hooks, &stored, &event, &body).await {
                Ok(error) => last_error = error.or(last_error),
                Err(error) => {
                    (progress, last_error) = (Progress::Failed, Some(error));
                    break;
                }
            }
        }
        cursor.position = position;
    }
    cursor.unstored_rounds += 1;
    let mut facts =
        Vec::from_iter(hooks.use_fact(&stored, last_error.as_deref(), None).filter(|_| is_attempted));
    if cursor.position > start && (is_attempted || cursor.unstored_rounds >= UNSTORED_ROUNDS_MAX) {
        facts.push(HookFact::Advanced { id: stored.id.clone(), up_to: cursor.position });
        cursor.unstored_rounds = 0;
    }
    hooks.append(&stored, facts).await?;
    Ok(progress)
}

/// Sends one message, and posts the reply. `Err` is a failure that is tried again, and `Some` one that is not.
async fn post(hooks: &Hooks, stored: &StoredHook, event: &str, body: &str) -> Result<Option<String>, String> {
    let secrets: Vec<_> = hooks.keys(&stored.hook).into_iter().map(|key| hooks.secret(key)).collect();
    let (url, id) =
        (hooks.url(&stored.hook)?, format!("msg_{}", token_hash(&format!("{} {event}", stored.id))));
    let webhook =
        SignedWebhook { url: &url, id: &id, now_ms: hooks.engine().now_ms(), secrets: &secrets, body };
    let response =
        hooks.settings.egress.post_webhook(webhook).await.map_err(|error| describe_failure(&error))?;
    let status = response.status();
    if !status.is_success() {
        let error = format!("the receiver responded with status {}", status.as_u16());
        return if REFUSALS.contains(&status.as_u16()) { Ok(Some(error)) } else { Err(error) };
    }
    let reply = reply(hooks, stored, event, response.body()).await;
    Ok(reply.err().map(|refusal| format!("the reply was not posted: {}", refusal.message)))
}

/// Posts the response of a receiver, if it is a message in Slack's format.
async fn reply(hooks: &Hooks, stored: &StoredHook, event: &str, body: &[u8]) -> Result<(), Refusal> {
    let json = Some(body)
        .filter(|body| body.len() <= REPLY_BYTES_MAX)
        .map(|body| Body::read(&http::HeaderMap::new(), body).json);
    let Some(text) = json.as_ref().map(slack::message).filter(|text| !text.is_blank()) else { return Ok(()) };
    hooks.check_hook_rate(stored, body)?;
    let (user, room) = (hooks.user(&stored.id)?, parse_room(&stored.hook.room)?);
    hooks.send(&user, &room, Some(event), &text.content(false)).await.map(drop)
}
