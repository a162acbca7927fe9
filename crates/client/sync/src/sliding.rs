//! Sliding sync: `POST /_matrix/client/unstable/org.matrix.simplified_msc3575/sync`.
//! MSC4186 in the form that clients use today, at the path of its "Unstable prefix".

mod connection;
mod connection_request;
mod connections;
mod context;
mod direct_rooms;
mod extensions;
mod list_filter;
mod lists;
mod not_joined;
mod pos;
mod progress;
mod replication;
mod request;
mod required_state;
mod response;
mod room;
mod room_json;
mod room_name;
mod room_types;
mod state;
mod sticky_events;
mod timeline;

use std::sync::Arc;

use alphorn_engine::{Engine, Topic};
use alphorn_http::{App, Client, JsonBody, JsonResponse, Query, Result};
use alphorn_store::{Membership, Reader};
use axum::{Extension, Router, extract::State, routing::post};
use serde::Deserialize;

use crate::{
    context::ReadResult,
    long_poll::{self, Poll, PollResponse, long_poll},
    presence, to_device,
};
use connection_request::{ConnectionRequest, SlidingResponse};
pub use connections::Connections;
use context::SlidingContext;
use request::{RequestBody, SyncRequest};

pub(crate) fn routes(connections: &Connections) -> Router<App> {
    Router::new()
        .route("/_matrix/client/unstable/org.matrix.simplified_msc3575/sync", post(sync))
        .layer(Extension(connections.clone()))
}

#[derive(Deserialize)]
struct Params {
    pos: Option<String>,
    #[serde(default)]
    timeout: u64,
    set_presence: Option<String>,
}

async fn sync(
    State(app): State<App>,
    Extension(connections): Extension<Connections>,
    client: Client,
    Query(params): Query<Params>,
    JsonBody(body): JsonBody<RequestBody>,
) -> Result {
    let deadline = long_poll::deadline(params.timeout);
    let presence = presence::parse(params.set_presence.as_deref())?;
    let engine = app.engine();
    let request = SyncRequest::check(body, client.user.clone(), client.device.clone())?;
    let acknowledged = request.to_device_since;
    let request = Arc::new(ConnectionRequest::resume(engine, connections, request, params.pos.as_deref())?);
    presence::record_sync(&app, &client, presence).await;
    // A token of another epoch does not say which records this node should have.
    let acknowledged_seq = acknowledged
        .map(|token| engine.epochs().translate(token))
        .filter(|token| token.epoch == engine.epochs().current())
        .map_or(0, |token| token.seq);
    long_poll::catch_up(engine, request.state.seq.max(acknowledged_seq)).await?;
    request.check_not_ahead(engine)?;
    to_device::acknowledge(engine, &client, acknowledged).await?;
    // Requests without `pos` return immediately. MSC4186, "Top-level".
    let response = long_poll(&app, &client, &request, (!request.is_new).then_some(deadline)).await?;
    app.pending_joins().wait_until_sent(&client.user).await;
    Ok(JsonResponse::new(request.finish(engine, response)?))
}

impl Poll for ConnectionRequest {
    type Response = SlidingResponse;

    /// Without lists, only the subscribed rooms can affect the response.
    fn topics(&self, reader: &Reader<'_>) -> ReadResult<Vec<Topic>> {
        let user = self.request.user.as_str();
        if !self.request.lists.is_empty() {
            return long_poll::topics_of_user(reader, user);
        }
        let mut topics = vec![Topic::user(user)];
        for (id, _) in &self.request.subscriptions {
            let Some(room) = reader.room(id)? else { continue };
            if reader.member(room.nid, user)?.is_some_and(|member| member.membership == Membership::Join) {
                topics.push(Topic::room(id));
            }
        }
        Ok(topics)
    }

    fn respond(&self, engine: &Engine, reader: &Reader<'_>) -> ReadResult<PollResponse<SlidingResponse>> {
        SlidingContext::new(engine, reader, self)?.respond()
    }
}
