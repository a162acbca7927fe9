//! The endpoints of Synapse's administration API that purge history and shut rooms down, for its tools
//! (`docs/reference/integrations.md`). As in Synapse, unknown fields of requests are ignored.

mod purge_history;
mod shutdown;

use alphorn_http::App;
use axum::{
    Router,
    routing::{delete, get, post},
};

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/_synapse/admin/v1/purge_history/{room_id}", post(purge_history::start))
        .route("/_synapse/admin/v1/purge_history/{room_id}/{event_id}", post(purge_history::start))
        .route("/_synapse/admin/v1/purge_history_status/{purge_id}", get(purge_history::status))
        .route("/_synapse/admin/v1/rooms/{room_id}", delete(shutdown::start_and_wait))
        .route("/_synapse/admin/v2/rooms/{room_id}", delete(shutdown::start))
        .route("/_synapse/admin/v2/rooms/{room_id}/delete_status", get(shutdown::list))
        .route("/_synapse/admin/v2/rooms/delete_status/{room_id}", get(shutdown::status))
}
