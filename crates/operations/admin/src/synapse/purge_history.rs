//! `POST /purge_history/{room_id}[/{event_id}]` and `GET /purge_history_status/{purge_id}`.

use alphorn_engine::PurgeEnd;
use alphorn_http::{Json, Result};
use alphorn_model::{OwnedEventId, Refusal, TimestampMs};
use alphorn_store::PurgeStatus;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    api::{AdminRequest, Empty},
    rooms::parse_room_id,
};

#[derive(Deserialize)]
pub(super) struct Target {
    room_id: String,
    event_id: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Body {
    delete_local_events: bool,
    purge_up_to_event_id: Option<String>,
    purge_up_to_ts: Option<TimestampMs>,
    reason: Option<String>,
}

pub(super) async fn start(call: AdminRequest<Target, Empty, Body>) -> Result<Json<Value>> {
    let (room, body) = (parse_room_id(&call.path.room_id)?, &call.body);
    let end =
        match (call.path.event_id.as_deref().or(body.purge_up_to_event_id.as_deref()), body.purge_up_to_ts) {
            (Some(event), _) => PurgeEnd::Event(
                OwnedEventId::try_from(event).map_err(|_| Refusal::invalid_param("invalid event id"))?,
            ),
            (None, Some(time)) => PurgeEnd::Time(time),
            (None, None) => {
                return Err(
                    Refusal::bad_json("`purge_up_to_event_id` or `purge_up_to_ts` is required").into()
                );
            }
        };
    let admin = call.admin(&body.reason)?;
    let id = admin.purge_history(&room, end, body.delete_local_events).await?;
    Ok(Json(json!({ "purge_id": id })))
}

pub(super) async fn status(call: AdminRequest<String>) -> Result<Json<Value>> {
    let AdminRequest { app, path: id, .. } = call;
    // Another node may have started the purge a moment ago.
    app.engine().read_barrier().await?;
    let purge = app.engine().read(move |reader| Ok(reader.history_purge(&id)?)).await?;
    Ok(Json(match purge.ok_or_else(|| Refusal::not_found("unknown purge"))?.status {
        PurgeStatus::Active => json!({ "status": "active" }),
        PurgeStatus::Complete => json!({ "status": "complete" }),
        PurgeStatus::Failed => {
            json!({ "status": "failed", "error": "the room got a class that keeps its messages" })
        }
    }))
}
