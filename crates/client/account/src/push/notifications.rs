//! `GET /_matrix/client/v3/notifications`. Notifications are computed from the rooms' newest events and the user's push
//! rules when they are requested. Nothing is stored when messages are sent. Specification: "Listing Notifications".

use alphorn_engine::{
    ReadError,
    unread::NotifyingEvent,
    view::{UnsignedFields, View},
};
use alphorn_http::{App, JsonResponse, NonGuestClient, Query, Result};
use alphorn_model::{OwnedUserId, Position, RawJson, Refusal};
use alphorn_store::{Membership, Reader};
use axum::extract::State;
use serde::{Deserialize, Serialize};

/// The maximum number of rooms to examine for one page, those with the newest events first.
const ROOMS_MAX: usize = 100;

/// The maximum number of events of one room to examine for one page.
const EVENTS_MAX: usize = 50;

/// The maximum and default number of notifications on one page.
const PAGE_MAX: usize = 50;
const PAGE_DEFAULT: usize = 20;

#[derive(Deserialize)]
pub(super) struct Params {
    from: Option<String>,
    limit: Option<usize>,
    only: Option<String>,
}

#[derive(Serialize)]
struct Notification {
    actions: Vec<ruma_common::push::Action>,
    event: RawJson,
    profile_tag: Option<String>,
    read: bool,
    room_id: String,
    ts: u64,
}

#[derive(Serialize)]
struct Page {
    #[serde(skip_serializing_if = "Option::is_none")]
    next_token: Option<String>,
    notifications: Vec<Notification>,
}

/// Lists the user's notifications, newest first.
pub(super) async fn get(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Query(params): Query<Params>,
) -> Result {
    let from = match &params.from {
        None => Position::END,
        Some(token) => {
            Position::from_token(token).ok_or_else(|| Refusal::invalid_param("invalid `from` token"))?
        }
    };
    let limit = params.limit.unwrap_or(PAGE_DEFAULT).clamp(1, PAGE_MAX);
    let highlights_only = params.only.as_deref() == Some("highlight");
    let (engine, user) = (app.engine().clone(), client.user.clone());
    let device = client.device.clone();
    let page = app
        .engine()
        .read(move |reader| {
            let (mut found, complete_from) = collect(&engine, reader, &user, from)?;
            found.retain(|(_, notification)| {
                notification.event.position > complete_from && (notification.highlight || !highlights_only)
            });
            found.sort_by_key(|(_, notification)| std::cmp::Reverse(notification.event.position));
            let next = match found.get(limit - 1) {
                Some((_, last)) if found.len() > limit => Some(last.event.position),
                _ => Some(complete_from).filter(|complete_from| *complete_from > Position::START),
            };
            found.truncate(limit);
            let view = View::new(reader, user.as_str(), &device, engine.now_ms());
            let mut notifications = Vec::new();
            for found in found {
                notifications.extend(to_notification(&view, found)?);
            }
            Ok(Page { next_token: next.map(Position::to_token), notifications })
        })
        .await?;
    JsonResponse::from_value(&page)
}

type FoundNotifications = Vec<(String, NotifyingEvent)>;

/// Returns the notifications before `from` by room, and the position down to which they are complete.
fn collect(
    engine: &alphorn_engine::Engine,
    reader: &Reader<'_>,
    user: &OwnedUserId,
    from: Position,
) -> std::result::Result<(FoundNotifications, Position), ReadError> {
    let mut rooms = Vec::new();
    for member in reader.rooms_with_membership(user.as_str(), Membership::Join)? {
        rooms.extend(reader.room_by_nid(member.room)?.map(|room| (room, member.since)));
    }
    rooms.sort_by_key(|(room, _)| std::cmp::Reverse(room.head));
    let mut complete_from = rooms.get(ROOMS_MAX).map_or(Position::START, |(room, _)| Position(room.head));
    let mut found = Vec::new();
    for (room, since) in rooms.iter().take(ROOMS_MAX) {
        let up_to = Position(from.0.saturating_sub(1));
        let (notification, examined_from) =
            engine.unread().notifying_events(reader, user, room, *since, up_to, EVENTS_MAX)?;
        complete_from = complete_from.max(examined_from);
        found.extend(notification.into_iter().map(|notification| (room.room_id.clone(), notification)));
    }
    Ok((found, complete_from))
}

fn to_notification(
    view: &View<'_>,
    (room_id, notification): (String, NotifyingEvent),
) -> std::result::Result<Option<Notification>, ReadError> {
    let Some(event) = view.visible_event(notification.event)? else { return Ok(None) };
    Ok(Some(Notification {
        actions: notification.actions,
        event: view.sync_event(&event, UnsignedFields::Plain)?,
        profile_tag: None,
        read: notification.read,
        room_id,
        ts: notification.ts,
    }))
}
