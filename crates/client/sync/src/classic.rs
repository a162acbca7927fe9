//! Classic sync: `GET /_matrix/client/v3/sync`.
//! Specification: Client-Server API, "Syncing"; `state_after`: v1.16, MSC4222.

mod changes;
mod context;
mod filters;
mod joined;
mod json_object;
mod lazy_members;
mod not_joined;
mod peeked;
mod presence;
mod request;
mod response;
mod state;
mod timeline;

use std::sync::Arc;

use alphorn_engine::{Interest, Topic};
use alphorn_http::{App, Client, JsonResponse, Query, Result};
use alphorn_model::SyncToken;
use alphorn_store::Reader;
use axum::{Extension, Router, extract::State, routing::get};

use crate::{
    attempt::Attempt,
    context::ReadResult,
    long_poll::{self, Poll, PollResponse, Polls, Waiting, long_poll},
    to_device,
};
use context::ClassicContext;
use request::{Caches, Params, SyncRequest};

pub(crate) fn routes(polls: Arc<Polls>) -> Router<App> {
    Router::new()
        .route("/_matrix/client/v3/sync", get(sync))
        .route("/_matrix/client/r0/sync", get(sync))
        .layer(Extension((Arc::<Caches>::default(), polls)))
}

async fn sync(
    State(app): State<App>,
    client: Client,
    Extension((caches, polls)): Extension<(Arc<Caches>, Arc<Polls>)>,
    Query(params): Query<Params>,
) -> Result {
    let deadline = long_poll::deadline(params.timeout);
    let is_long_poll = params.timeout > 0;
    let presence = crate::presence::parse(params.set_presence.as_deref())?;
    let key = polls.continuations.key((&client.user, &client.device, &params.filter));
    let continues = polls.continuations.take(key, params.since.as_deref());
    let request = Arc::new(SyncRequest::parse(&app, &client, params, caches).await?);
    crate::presence::record_sync(&app, &client, presence).await;
    let engine = app.engine();
    if let Some(since) = request.since.map(|since| engine.epochs().translate(since))
        && since.epoch >= engine.epochs().current()
    {
        engine.wait_for_record(since.seq).await?;
    }
    to_device::acknowledge(engine, &polls.deletions, &client, request.since, is_long_poll).await?;

    let waiting = request.can_wait().then_some(Waiting { deadline, continues });
    let ((json, token), built_at) = long_poll(&app, &polls, &client, &request, waiting).await?;

    if token.inbox.is_none() && token.sticky.is_none() {
        polls.continuations.record(key, &token.to_string(), built_at);
    }
    if app.config().events_follow_sync {
        app.sync_positions().record(&client, token.seq);
    }
    app.pending_joins().wait_until_sent(&client.user).await;
    Ok(JsonResponse::new(json))
}

impl Poll for SyncRequest {
    /// The JSON, and the token in it.
    type Response = (String, SyncToken);

    fn interests(&self, reader: &Reader<'_>) -> ReadResult<Vec<Interest>> {
        let mut interests = long_poll::interests_of_user(reader, self.user.as_str(), Topic::room)?;
        if self.peeking {
            for (id, _) in reader.peeks(self.user.as_str(), &self.device)? {
                interests.extend(
                    reader.room(&id)?.map(|row| Interest { topic: Topic::room(&id), members: row.joined }),
                );
            }
        }
        Ok(interests)
    }

    fn respond(&self, attempt: Attempt<'_>, reader: &Reader<'_>) -> ReadResult<PollResponse<Self::Response>> {
        ClassicContext::new(attempt, reader, self)?.respond()
    }
}
