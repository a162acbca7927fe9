//! Deprecated endpoints from before `/sync`, which some clients still use. Specification: Client-Server API, "Getting
//! events for a room", "Room Previews".

mod event_format;
mod events;
mod initial_sync;

use alphorn_http::App;
use axum::Router;
use axum::routing::get;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/events", get(events::events))
        .route("/initialSync", get(initial_sync::all_rooms))
        .route("/rooms/{room_id}/initialSync", get(initial_sync::one_room))
}
