//! `GET /_matrix/client/v3/keys/changes`: lists users whose keys changed between two sync tokens.
//! Specification: Client-Server API, "Tracking the device list for a user".

use alphorn_http::{App, Client, JsonResponse, Query, Result};
use alphorn_model::{Refusal, SyncToken};
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

#[derive(Deserialize)]
pub(crate) struct Parameters {
    from: String,
    to: String,
}

pub(crate) async fn changes(
    State(app): State<App>,
    client: Client,
    Query(parameters): Query<Parameters>,
) -> Result {
    let (from, lost_records) = if SyncToken::is_from_synapse(&parameters.from) {
        (app.engine().notifier().applied(), true)
    } else {
        let from = token(&parameters.from, "from")?;
        (app.engine().epochs().translate(from).seq, app.engine().epochs().saw_lost_records(from))
    };
    token(&parameters.to, "to")?;
    let user = client.user.to_string();
    // Only the last change of each user is known. Ignoring changes after `to` would miss users who changed their keys
    // before and after it, so these are included. Clients then query some keys unnecessarily.
    let lists = app.engine().read(move |reader| {
        let mut lists = reader.device_lists(&user, from, reader.applied()?)?;
        if lost_records {
            lists.changed = reader.users_in_shared_rooms(&user)?;
        }
        Ok(lists)
    });
    let lists = lists.await?;
    JsonResponse::from_value(&json!({ "changed": lists.changed, "left": lists.left }))
}

fn token(token: &str, name: &str) -> std::result::Result<SyncToken, Refusal> {
    SyncToken::parse(token).ok_or_else(|| Refusal::invalid_param(format!("invalid `{name}` token")))
}
