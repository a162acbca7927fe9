//! `GET /_matrix/client/v1/rooms/{roomId}/timestamp_to_event`. Specification: Client-Server API, "Getting
//! events for a room".

use alphorn_engine::view::EventHead;
use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, Position};
use alphorn_store::StoredEvent;
use axum::extract::State;
use serde::Deserialize;

use super::paginate::Direction;
use crate::access::{self, VisibleRoom};

/// Most parts of history that one request fetches from other servers.
const BACKFILLS_MAX: usize = 10;

#[derive(Deserialize)]
pub(super) struct Params {
    ts: u64,
    dir: Direction,
}

pub(super) async fn event_at_time(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    client.require_not_guest()?;
    backfill_until(&app, &client, &room, params.ts).await?;
    let response = access::read_as(&app, &client, move |view| {
        let room = VisibleRoom::open(view, &room)?;
        let is_visible = |event: &StoredEvent| view.is_visible(event.room, event.position);
        let is_forwards = params.dir == Direction::Forward;
        alphorn_engine::view::event_at_time(
            view.reader,
            (room.row.nid, room.end()),
            params.ts,
            is_forwards,
            is_visible,
        )
    })
    .await?;
    JsonResponse::from_value(&response)
}

/// Fetches the history of another server's room back to a time, or a part of the way.
async fn backfill_until(app: &App, client: &Client, room: &OwnedRoomId, time: u64) -> Result<()> {
    let Some(remote) = app.engine().remote_rooms() else { return Ok(()) };
    for _ in 0..BACKFILLS_MAX {
        let id = room.clone();
        let read = access::read_as(app, client, move |view| {
            let room = VisibleRoom::open(view, &id)?;
            let oldest =
                view.reader.timeline_forwards(room.row.nid, Position::EARLIEST, room.end(), 1)?.next();
            Ok(oldest
                .transpose()?
                .as_ref()
                .map(EventHead::parse)
                .transpose()?
                .map(|head| head.origin_server_ts))
        });
        if read.await?.is_none_or(|oldest| oldest < time) || !remote.backfill(room.clone()).await {
            break;
        }
    }
    Ok(())
}
