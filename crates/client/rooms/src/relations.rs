//! Relations between events, and threads. Specification: Client-Server API, "Forming relationships between events",
//! "Threading".

mod related_events;
mod threads;

use alphorn_http::App;
use axum::Router;
use axum::routing::get;

pub(crate) fn routes_v1() -> Router<App> {
    Router::new()
        .route("/rooms/{room_id}/relations/{event_id}", get(related_events::all))
        .route("/rooms/{room_id}/relations/{event_id}/{rel_type}", get(related_events::of_type))
        .route("/rooms/{room_id}/relations/{event_id}/{rel_type}/{event_type}", get(related_events::of_types))
        .route("/rooms/{room_id}/threads", get(threads::threads))
}
