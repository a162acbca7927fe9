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

use alphorn_engine::{Interest, Topic};
use alphorn_http::{App, Client, JsonBody, JsonResponse, Query, Result};
use alphorn_store::{Membership, Reader};
use axum::{Extension, Router, extract::State, routing::post};
use serde::Deserialize;

use crate::{
    attempt::Attempt,
    context::ReadResult,
    long_poll::{self, Poll, PollResponse, Polls, Waiting, long_poll},
    presence, to_device,
};
use connection_request::{ConnectionRequest, SlidingResponse};
pub use connections::Connections;
use context::SlidingContext;
use request::{RequestBody, SyncRequest};

pub(crate) fn routes(connections: &Connections, polls: Arc<Polls>) -> Router<App> {
    Router::new()
        .route("/_matrix/client/unstable/org.matrix.simplified_msc3575/sync", post(sync))
        .layer(Extension((connections.clone(), polls)))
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
    Extension((connections, polls)): Extension<(Connections, Arc<Polls>)>,
    client: Client,
    Query(params): Query<Params>,
    JsonBody(body): JsonBody<RequestBody>,
) -> Result {
    let deadline = long_poll::deadline(params.timeout);
    let presence = presence::parse(params.set_presence.as_deref())?;
    let engine = app.engine();
    let key = polls.continuations.key((&client.user, &client.device, body.parameters()));
    let continues = polls.continuations.take(key, params.pos.as_deref());
    let request = SyncRequest::check(body, client.user.clone(), client.device.clone())?;
    let acknowledged = request.to_device_since;
    let request = Arc::new(ConnectionRequest::resume(engine, connections, request, params.pos.as_deref())?);
    presence::record_sync(&app, &client, presence).await;
    // A token of another epoch does not say which records this node should have.
    let acknowledged_seq = acknowledged
        .map(|token| engine.epochs().translate(token))
        .filter(|token| token.epoch == engine.epochs().current())
        .map_or(0, |token| token.seq);
    engine.wait_for_record(request.state.seq.max(acknowledged_seq)).await?;
    request.check_not_ahead(engine)?;
    to_device::acknowledge(engine, &polls.deletions, &client, acknowledged, params.timeout > 0).await?;
    // Requests without `pos` return immediately. MSC4186, "Top-level".
    let continues = continues.filter(|_| request.has_current_extensions());
    let waiting = (!request.is_new).then_some(Waiting { deadline, continues });
    let (response, built_at) = long_poll(&app, &polls, &client, &request, waiting).await?;
    app.pending_joins().wait_until_sent(&client.user).await;

    let has_all_rooms = response.has_all_rooms;
    let (json, pos) = request.finish(engine, response)?;
    if has_all_rooms {
        polls.continuations.record(key, &pos, built_at);
    }
    Ok(JsonResponse::new(json))
}

impl Poll for ConnectionRequest {
    type Response = SlidingResponse;

    /// Without lists, only the subscribed rooms and the devices in all rooms can affect the response.
    fn interests(&self, reader: &Reader<'_>) -> ReadResult<Vec<Interest>> {
        let user = self.request.user.as_str();
        if !self.request.lists.is_empty() {
            return long_poll::interests_of_user(reader, user, Topic::room);
        }
        let mut interests = match self.request.extensions.e2ee {
            Some(_) => long_poll::interests_of_user(reader, user, |id| Topic::DeviceLists(id.into()))?,
            None => vec![long_poll::own_interest(user)],
        };
        for (id, _) in &self.request.subscriptions {
            let Some(room) = reader.room(id)? else { continue };
            if reader.member(room.nid, user)?.is_some_and(|member| member.membership == Membership::Join) {
                interests.push(Interest { topic: Topic::room(id), members: room.joined });
            }
        }
        Ok(interests)
    }

    fn respond(
        &self,
        attempt: Attempt<'_>,
        reader: &Reader<'_>,
    ) -> ReadResult<PollResponse<SlidingResponse>> {
        SlidingContext::new(attempt, reader, self)?.respond()
    }
}
