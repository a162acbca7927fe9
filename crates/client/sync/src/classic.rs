//! Classic sync: `GET /_matrix/client/v3/sync`.
//! Specification: Client-Server API, "Syncing"; `state_after`: v1.16, MSC4222.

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

use alphorn_engine::{Engine, Topic};
use alphorn_http::{App, Client, JsonResponse, Query, Result};
use alphorn_model::Seq;
use alphorn_store::Reader;
use axum::{Extension, Router, extract::State, routing::get};

use crate::{
    context::ReadResult,
    long_poll::{self, Poll, PollResponse, long_poll},
    to_device,
};
use context::ClassicContext;
use request::{Caches, Params, SyncRequest};

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/_matrix/client/v3/sync", get(sync))
        .route("/_matrix/client/r0/sync", get(sync))
        .layer(Extension(Arc::<Caches>::default()))
}

async fn sync(
    State(app): State<App>,
    client: Client,
    Extension(caches): Extension<Arc<Caches>>,
    Query(params): Query<Params>,
) -> Result {
    let deadline = long_poll::deadline(params.timeout);
    let presence = crate::presence::parse(params.set_presence.as_deref())?;
    let request = Arc::new(SyncRequest::parse(&app, &client, params, caches).await?);
    crate::presence::record_sync(&app, &client, presence).await;
    let engine = app.engine();
    if let Some(since) = request.since.map(|since| engine.epochs().translate(since))
        && since.epoch >= engine.epochs().current()
    {
        long_poll::catch_up(engine, since.seq).await?;
    }
    to_device::acknowledge(engine, &client, request.since).await?;
    let deadline = request.can_wait().then_some(deadline);
    let (json, seq) = long_poll(&app, &client, &request, deadline).await?;
    if app.config().events_follow_sync {
        app.sync_positions().record(&client, seq);
    }
    app.pending_joins().wait_until_sent(&client.user).await;
    Ok(JsonResponse::new(json))
}

impl Poll for SyncRequest {
    /// The JSON, and the last record that it covers.
    type Response = (String, Seq);

    fn topics(&self, reader: &Reader<'_>) -> ReadResult<Vec<Topic>> {
        let mut topics = long_poll::topics_of_user(reader, self.user.as_str())?;
        if self.peeking {
            topics.extend(
                reader.peeks(self.user.as_str(), &self.device)?.iter().map(|(id, _)| Topic::room(id)),
            );
        }
        Ok(topics)
    }

    fn respond(&self, engine: &Engine, reader: &Reader<'_>) -> ReadResult<PollResponse<Self::Response>> {
        let context = ClassicContext::new(engine, reader, self)?;
        let PollResponse { response, is_empty } = context.respond()?;
        Ok(PollResponse { response: (response, context.applied), is_empty })
    }
}
