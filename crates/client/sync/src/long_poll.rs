//! The long poll of both sync endpoints: waits until a change is due, waits for its turn, and builds the response
//! (`docs/decisions/0135-minor-changes-are-gathered.md`).

use std::{sync::Arc, time::Duration};

use alphorn_engine::{Engine, Interest, NotificationCount, PollSubscription, Priority, Requester, Topic};
use alphorn_http::{App, Result};
use alphorn_model::Refusal;
use alphorn_store::Reader;
use futures_util::FutureExt as _;
use tokio::time::{Instant, sleep, sleep_until};

use crate::{
    attempt::{Attempt, Feeds},
    context::ReadResult,
    continuations::Continuations,
    to_device::Deletions,
};

/// The longest time that a request can wait for changes.
const TIMEOUT_MAX: Duration = Duration::from_secs(120);

/// After this time in the scheduler's queue, it is worth finding out whether a request would deliver an alert.
const QUEUED_LONG: Duration = Duration::from_millis(200);

/// A request that can wait for changes.
pub(crate) trait Poll: Send + Sync + 'static {
    /// What the request returns.
    type Response: Send + 'static;

    /// Returns the topics whose changes can affect the response.
    fn interests(&self, reader: &Reader<'_>) -> ReadResult<Vec<Interest>>;

    /// Builds the response from one snapshot of the store. An attempt that fails must have no effect.
    fn respond(&self, attempt: Attempt<'_>, reader: &Reader<'_>) -> ReadResult<PollResponse<Self::Response>>;
}

/// What the polls of all clients share.
#[derive(Default)]
pub(crate) struct Polls {
    pub(crate) continuations: Continuations,
    pub(crate) deletions: Deletions,
    feeds: Feeds,
}

/// How a request waits.
#[derive(Clone, Copy)]
pub(crate) struct Waiting {
    pub(crate) deadline: Instant,
    /// The moment up to which the client has all changes, if the request continues its last response.
    pub(crate) continues: Option<NotificationCount>,
}

/// A response.
pub(crate) struct PollResponse<T> {
    pub(crate) response: T,
    /// Whether it contains nothing new for the client.
    pub(crate) is_empty: bool,
}

/// Returns the time until which a request can wait.
pub(crate) fn deadline(timeout_ms: u64) -> Instant {
    Instant::now() + Duration::from_millis(timeout_ms).min(TIMEOUT_MAX)
}

/// Returns the first response that is due and not empty, or the current one at the deadline, with the moment up to which it
/// has all changes. Without `waiting`, this is a first sync.
pub(crate) async fn long_poll<P: Poll>(
    app: &App,
    polls: &Arc<Polls>,
    requester: &Requester,
    poll: &Arc<P>,
    waiting: Option<Waiting>,
) -> Result<(P::Response, NotificationCount)> {
    let engine = app.engine();
    let is_recent = waiting.is_some_and(|waiting| waiting.continues.is_some());
    let respond = |has_waited: bool| {
        let engine = engine.clone();
        let polls = Arc::clone(polls);
        let poll = Arc::clone(poll);
        move |reader: &Reader<'_>| {
            // The snapshot begins with the first query.
            let built_at = engine.notifier().notification_count();
            let attempt = Attempt { engine: &engine, feeds: is_recent.then_some(&polls.feeds), has_waited };
            Ok((poll.respond(attempt, reader)?, built_at))
        }
    };

    let Some(Waiting { deadline, continues }) = waiting else {
        engine.scheduler().wait(Priority::Broadcast).await?;
        Box::pin(engine.sessions().revalidate(requester)).await?;
        let (first, built_at) = Box::pin(engine.read(respond(false))).await?;
        return Ok((first.response, built_at));
    };

    let mut known_until = continues.filter(|_| Instant::now() < deadline);
    loop {
        let mut has_waited = false;
        if let Some(since) = known_until {
            let subscription = subscribe(engine, poll, since).await?;
            has_waited = subscription.due(Some(Priority::Ordinary)).now_or_never().is_none();
            wait(app, &subscription, deadline).await?;
        } else {
            Box::pin(wait_for_turn(engine, poll)).await?;
        }

        // If the account was locked or the device signed out, the client receives that error and no data.
        Box::pin(engine.sessions().revalidate(requester)).await?;
        let (built, built_at) = engine.read_short(respond(has_waited)).await?;
        let is_over = Instant::now() >= deadline || app.shutdown().stopping().now_or_never().is_some();
        if is_over || !built.is_empty {
            return Ok((built.response, built_at));
        }
        known_until = Some(built_at);
    }
}

async fn subscribe<P: Poll>(
    engine: &Engine,
    poll: &Arc<P>,
    since: NotificationCount,
) -> Result<PollSubscription, Refusal> {
    let poll = Arc::clone(poll);
    let interests = engine.read_short(move |reader| reader.latest(|| poll.interests(reader))).await?;
    Ok(engine.notifier().subscribe_poll(interests, since))
}

/// Waits for the turn of a request that continues no known response, as after a restart. It moves ahead for an alert.
async fn wait_for_turn<P: Poll>(engine: &Engine, poll: &Arc<P>) -> Result<(), Refusal> {
    let as_alert = async {
        sleep(QUEUED_LONG).await;
        subscribe(engine, poll, engine.notifier().notification_count()).await?.alerted().await;
        engine.scheduler().wait(Priority::Alert).await
    };

    tokio::select! {
        biased;
        turn = engine.scheduler().wait(Priority::Conversation) => turn,
        Ok(()) = as_alert => Ok(()),
    }
}

/// Waits until a change is due or the time is over, and then for the request's turn.
async fn wait(
    app: &App,
    subscription: &PollSubscription,
    deadline: Instant,
) -> std::result::Result<(), Refusal> {
    /// Clients take a poll that is much later than its timeout for a lost connection.
    const OVERDUE: Priority = Priority::Broadcast;

    let mut priority = tokio::select! {
        priority = subscription.due(None) => priority,
        () = sleep_until(deadline) => OVERDUE,
        () = app.shutdown().stopping() => return Ok(()),
    };
    // A poll that waits with read marks moves ahead when a message or an alert arrives for it.
    loop {
        priority = tokio::select! {
            biased;
            turn = app.engine().scheduler().wait(priority) => return turn,
            higher = subscription.due(Some(priority)) => higher,
            () = sleep_until(deadline), if priority < OVERDUE => OVERDUE,
        };
    }
}

/// Returns the topic of a user's account.
pub(crate) fn own_interest(user: &str) -> Interest {
    Interest { topic: Topic::user(user), members: 1 }
}

/// Returns the topic of a user's account, and one for each joined room.
pub(crate) fn interests_of_user(
    reader: &Reader<'_>,
    user: &str,
    topic_of: fn(&str) -> Topic,
) -> ReadResult<Vec<Interest>> {
    let mut interests = vec![own_interest(user)];
    for room in reader.joined_rooms(user)? {
        let row = reader.room_by_nid(room)?;
        interests.extend(row.map(|row| Interest { topic: topic_of(&row.room_id), members: row.joined }));
    }
    Ok(interests)
}
