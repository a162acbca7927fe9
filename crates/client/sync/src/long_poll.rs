//! The long poll of both sync endpoints: builds a response, and waits for changes while it is empty.

use std::{sync::Arc, time::Duration};

use alphorn_engine::{Engine, Requester, Subscription, Topic};
use alphorn_http::{App, Result};
use alphorn_model::{Refusal, Seq};
use alphorn_store::{Membership, Reader};
use tokio::time::{Instant, sleep_until, timeout};

use crate::context::ReadResult;

/// The longest time that a request can wait for changes.
const TIMEOUT_MAX: Duration = Duration::from_secs(120);

/// How long a client's token can be ahead of this node before the node asks the log whether it is behind.
const AHEAD_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a request waits for this node if it is behind.
const BEHIND_TIMEOUT: Duration = Duration::from_secs(20);

/// A request that can wait for changes.
pub(crate) trait Poll: Send + Sync + 'static {
    /// What the request returns.
    type Response: Send + 'static;

    /// Returns the topics whose changes can affect the response.
    fn topics(&self, reader: &Reader<'_>) -> ReadResult<Vec<Topic>>;

    /// Builds the response from one snapshot of the store. An attempt that fails must have no effect.
    fn respond(&self, engine: &Engine, reader: &Reader<'_>) -> ReadResult<PollResponse<Self::Response>>;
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

/// Returns the first response that is not empty, or the current one at the deadline. Without a deadline, it returns
/// immediately.
pub(crate) async fn long_poll<P: Poll>(
    app: &App,
    requester: &Requester,
    poll: &Arc<P>,
    deadline: Option<Instant>,
) -> Result<P::Response> {
    let engine = app.engine();
    let Some(deadline) = deadline else {
        let (poll, engine_clone) = (Arc::clone(poll), engine.clone());
        let read = engine.read(move |reader| poll.respond(&engine_clone, reader));
        return Ok(Box::pin(read).await?.response);
    };
    loop {
        let before_read = engine.notifier().notification_count();
        let (response, topics) = respond(engine, poll, Instant::now() < deadline).await?;
        let Some(topics) = topics else { return Ok(response) };
        let subscription = engine.notifier().subscribe_since(topics, before_read);
        if !wait(app, &subscription, deadline).await {
            return Ok(response);
        }
        // If the account was locked or the device signed out, the client receives that error and no data.
        Box::pin(engine.sessions().revalidate(requester)).await?;
    }
}

/// Builds an incremental response. Returns it with the topics to wait for, if it is empty and the request can wait.
async fn respond<P: Poll>(
    engine: &Engine,
    poll: &Arc<P>,
    can_wait: bool,
) -> std::result::Result<(P::Response, Option<Vec<Topic>>), Refusal> {
    let (poll, engine_clone) = (Arc::clone(poll), engine.clone());
    engine
        .read_short(move |reader| {
            let PollResponse { response, is_empty } = poll.respond(&engine_clone, reader)?;
            let topics = (is_empty && can_wait).then(|| poll.topics(reader)).transpose()?;
            Ok((response, topics))
        })
        .await
}

/// Waits for a change. Returns false at the deadline, and when the server stops.
async fn wait(app: &App, subscription: &Subscription, deadline: Instant) -> bool {
    tokio::select! {
        () = subscription.changed() => true,
        () = sleep_until(deadline) => false,
        () = app.shutdown().stopping() => false,
    }
}

/// Returns the topics of a user: the account and all joined rooms.
pub(crate) fn topics_of_user(reader: &Reader<'_>, user: &str) -> ReadResult<Vec<Topic>> {
    let mut topics = vec![Topic::user(user)];
    for id in reader.room_ids_with_membership(user, Membership::Join)? {
        topics.push(Topic::room(&id));
    }
    Ok(topics)
}

/// Waits until this node has applied the record in a client's token, which another node may have issued. If the log
/// does not contain that record, the token is from before the store was restored from a backup.
///
/// # Errors
/// If this node remains behind the log. Clients should then use another one.
pub(crate) async fn catch_up(engine: &Engine, seq: Seq) -> std::result::Result<(), Refusal> {
    // Boxed, so that waiting requests do not keep its memory.
    if seq <= engine.notifier().applied() { Ok(()) } else { Box::pin(wait_for_record(engine, seq)).await }
}

async fn wait_for_record(engine: &Engine, seq: Seq) -> std::result::Result<(), Refusal> {
    if timeout(AHEAD_TIMEOUT, engine.notifier().wait_applied_after(seq - 1)).await.is_ok() {
        return Ok(());
    }
    // A node whose NATS server is frozen notices only after some seconds that it is behind, so the log itself is asked.
    if !engine.is_behind() && engine.read_barrier().await.is_ok() {
        return Ok(());
    }
    let caught_up = timeout(BEHIND_TIMEOUT, engine.notifier().wait_applied_after(seq - 1)).await.is_ok();
    if caught_up { Ok(()) } else { Err(Refusal::node_behind()) }
}
