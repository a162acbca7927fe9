//! `GET /_matrix/client/v1/rooms/{roomId}/threads`. Specification: Client-Server API, "Threading".

use alphorn_engine::ReadError;
use alphorn_engine::view::{View, VisibleEvent};
use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, Position, Refusal};
use alphorn_store::{Membership, ThreadSummary};
use axum::extract::State;
use serde::Deserialize;

use crate::access::{self, VisibleRoom};

/// The default and maximum number of threads in a response.
const LIMIT: usize = 20;
const LIMIT_MAX: usize = 100;

/// The maximum number of threads to examine for one response.
const EXAMINED_MAX: usize = 1_000;

#[derive(Deserialize)]
pub(super) struct Params {
    include: Option<String>,
    limit: Option<usize>,
    from: Option<String>,
}

pub(super) async fn threads(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    client.require_not_guest()?;
    let participated = match params.include.as_deref() {
        None | Some("all") => false,
        Some("participated") => true,
        Some(_) => return Err(Refusal::invalid_param("`include` must be `all` or `participated`").into()),
    };
    let from = params.from.filter(|from| !from.is_empty()).map(|from| access::position(&from)).transpose()?;
    let limit = params.limit.unwrap_or(LIMIT);
    if limit == 0 {
        return Err(Refusal::invalid_param("`limit` must be greater than zero").into());
    }
    let response = access::read_as(&app, &client, move |view| {
        let room = VisibleRoom::open(view, &room)?;
        respond(view, &room, participated, from, limit.min(LIMIT_MAX))
    })
    .await?;
    Ok(JsonResponse::new(response))
}

fn respond(
    view: &View<'_>,
    room: &VisibleRoom,
    participated: bool,
    from: Option<Position>,
    limit: usize,
) -> Result<String, ReadError> {
    let mut roots: Vec<VisibleEvent> = Vec::new();
    // A token contains the latest reply of the last examined thread. The next page contains threads with earlier ones.
    let mut before = from.unwrap_or(Position::END);
    let mut next = None;
    let mut examined = 0;
    'pages: loop {
        let page = page(view, room, before, limit + 1)?;
        let last = page.len() <= limit;
        for thread in page {
            if roots.len() == limit || examined >= EXAMINED_MAX {
                next = Some(before);
                break 'pages;
            }
            examined += 1;
            before = thread.latest;
            if let Some(root) = root(view, room, &thread)?
                && (!participated || view.has_participated(&root)?)
            {
                roots.push(root);
            }
        }
        if last {
            break;
        }
    }
    let mut text = format!("{{\"chunk\":{}", access::array(view, &roots)?);
    if let Some(next) = next {
        text.push_str(&format!(",\"next_batch\":\"{}\"", next.to_token()));
    }
    text.push('}');
    Ok(text)
}

/// Returns threads whose latest reply is before a position. Former members see threads in the order at the time when
/// they left, which is determined from the replies.
fn page(
    view: &View<'_>,
    room: &VisibleRoom,
    before: Position,
    limit: usize,
) -> Result<Vec<ThreadSummary>, ReadError> {
    if room.visibility.membership_now() == Some(Membership::Join) {
        return Ok(view.reader.threads(room.row.nid, before, limit)?);
    }
    let up_to = Position(before.0 - 1).min(room.end());
    Ok(view.reader.thread_replies(room.row.nid, up_to, limit)?)
}

/// Returns the root of a thread, if the root and a reply are visible to the user. The root of an ignored user has no
/// content.
fn root(
    view: &View<'_>,
    room: &VisibleRoom,
    thread: &ThreadSummary,
) -> Result<Option<VisibleEvent>, ReadError> {
    let root = view.reader.event(&thread.root)?.filter(|root| root.room == room.row.nid);
    let Some(root) = root.map(|root| view.visible_event(root)).transpose()?.flatten() else {
        return Ok(None);
    };
    let latest = view.latest_reply(&root)?;
    let is_member = room.visibility.membership_now() == Some(Membership::Join);
    // An older reply of a thread that was already returned.
    if latest.is_none() || !is_member && latest != Some(thread.latest) {
        return Ok(None);
    }
    Ok(Some(if view.is_ignored(&root)? { root.without_content() } else { root }))
}
