//! `GET /_matrix/client/v1/mutual_rooms`. Specification: Client-Server API, "Mutual Rooms".

use alphorn_http::{App, JsonResponse, NonGuestClient, Query, Result};
use alphorn_model::{OwnedUserId, Refusal};
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

/// The maximum number of rooms on one page.
const PAGE_MAX: usize = 100;

#[derive(Deserialize)]
pub(super) struct Params {
    user_id: OwnedUserId,
    from: Option<String>,
}

/// Lists the rooms that the client's user shares with another user.
pub(super) async fn get(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Query(params): Query<Params>,
) -> Result {
    if client.user == params.user_id {
        return Err(Refusal::invalid_param("`user_id` must be another user").into());
    }
    let after = match &params.from {
        None => i64::MIN,
        Some(token) => token
            .strip_prefix('r')
            .and_then(|number| number.parse().ok())
            .ok_or_else(|| Refusal::invalid_param("invalid `from` token"))?,
    };
    let (requester, target) = (client.user.to_string(), params.user_id.to_string());
    let (count, joined, next) = app
        .engine()
        .read(move |reader| {
            let shared = reader.common_rooms(&requester, &target)?;
            let count = shared.len();
            let page: Vec<i64> = shared.into_iter().filter(|room| *room > after).take(PAGE_MAX + 1).collect();
            let next = page.get(PAGE_MAX).and_then(|_| page.get(PAGE_MAX - 1)).map(|last| format!("r{last}"));
            let mut joined = Vec::new();
            for room in page.into_iter().take(PAGE_MAX) {
                joined.extend(reader.room_by_nid(room)?.map(|room| room.room_id));
            }
            Ok((count, joined, next))
        })
        .await?;
    let mut response = json!({ "joined": joined, "count": count });
    if let Some(next) = next {
        response["next_batch"] = next.into();
    }
    JsonResponse::from_value(&response)
}
