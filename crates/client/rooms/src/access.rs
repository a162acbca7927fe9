//! Access checks for reading a room. Specification: Client-Server API, "Room History Visibility".

use std::rc::Rc;

use alphorn_engine::ReadError;
use alphorn_engine::view::{RoomVisibility, View, VisibleEvent, VisiblePosition};
use alphorn_http::{App, Client};
use alphorn_model::{Position, Refusal, RoomId};
use alphorn_store::RoomRow;

/// Reads from the store with the visibility of the client's user and device.
pub(crate) async fn read_as<T: Send + 'static>(
    app: &App,
    client: &Client,
    read: impl FnOnce(&View<'_>) -> Result<T, ReadError> + Send + 'static,
) -> Result<T, Refusal> {
    let (user, device, now_ms) = (client.user.to_string(), client.device.clone(), app.engine().now_ms());
    app.engine().read(move |reader| read(&View::new(reader, &user, &device, now_ms))).await
}

/// Waits until this node has the events before a pagination token. A page would otherwise skip those that it lacks.
pub(crate) async fn wait_for_token(app: &App, token: Option<Position>) -> Result<(), Refusal> {
    match token.filter(|at| (Position::START..Position::END).contains(at)) {
        Some(at) => app.engine().wait_for_record(at.seq()).await,
        None => Ok(()),
    }
}

/// A room that the user can read.
pub(crate) struct VisibleRoom {
    pub(crate) row: RoomRow,
    /// Which of its events are visible to the user.
    pub(crate) visibility: Rc<RoomVisibility>,
    /// The room's state is visible up to this position. [`Position::END`]: the current state.
    pub(crate) last_visible: Position,
}

impl VisibleRoom {
    /// Opens a room for current and former members, and for everybody if it is world-readable.
    pub(crate) fn open(view: &View<'_>, room: &RoomId) -> Result<Self, ReadError> {
        let refusal = || Refusal::forbidden("you are not a member of this room");
        let row = view.reader.room(room.as_str())?.ok_or_else(refusal)?;
        let visibility = view.visibility(row.nid)?;
        let last_visible = visibility.last_visible_position().ok_or_else(refusal)?;
        let forgotten = view.reader.member(row.nid, view.user())?.is_some_and(|member| member.forgotten);
        if forgotten && !visibility.world_readable() {
            return Err(refusal().into());
        }
        Ok(Self { row, visibility, last_visible })
    }

    /// Opens a room to read its state. Who has left can read the state of that time, but not who was banned from it.
    pub(crate) fn open_for_state(view: &View<'_>, room: &RoomId) -> Result<Self, ReadError> {
        let room = Self::open(view, room)?;
        let memberships = [room.visibility.membership(room.last_visible), room.visibility.membership_now()];
        if memberships == [Some(alphorn_store::Membership::Ban); 2] && !room.visibility.world_readable() {
            return Err(Refusal::forbidden("you are banned from this room").into());
        }
        Ok(room)
    }

    /// Opens a room for current members only.
    pub(crate) fn open_as_member(view: &View<'_>, room: &RoomId) -> Result<Self, ReadError> {
        joined_room(view, room)?;
        Self::open(view, room)
    }

    /// Returns an event of this room, if it is visible to the user.
    pub(crate) fn event(&self, view: &View<'_>, id: &str) -> Result<VisibleEvent, ReadError> {
        event(view, self.row.nid, id)
    }

    /// Returns the last visible position, for tokens.
    pub(crate) fn end(&self) -> Position {
        self.last_visible.min(Position(self.row.head))
    }

    /// Returns the positions of the state that is visible to the user, as `(type, state key, position)`.
    pub(crate) fn state(
        &self,
        view: &View<'_>,
        members: bool,
    ) -> Result<Vec<(String, String, VisiblePosition)>, ReadError> {
        view.state_at(self.row.nid, self.last_visible, members)
    }

    /// Returns a state event as it is visible to the user.
    pub(crate) fn state_event(
        &self,
        view: &View<'_>,
        event_type: &str,
        key: &str,
    ) -> Result<Option<VisibleEvent>, ReadError> {
        view.state_event_at(self.row.nid, event_type, key, self.last_visible)
    }
}

/// Returns a room of which the user is a member. Unlike [`VisibleRoom`], it does not load the history of memberships.
pub(crate) fn joined_room(view: &View<'_>, room: &RoomId) -> Result<RoomRow, ReadError> {
    let refusal = || Refusal::forbidden("you are not a member of this room");
    let row = view.reader.room(room.as_str())?.ok_or_else(refusal)?;
    let membership = view.reader.member(row.nid, view.user())?.map(|member| member.membership);
    if membership == Some(alphorn_store::Membership::Join) { Ok(row) } else { Err(refusal().into()) }
}

/// Returns an event of a room, if it is visible to the user.
pub(crate) fn event(view: &View<'_>, room: i64, id: &str) -> Result<VisibleEvent, ReadError> {
    let event = view.reader.event(id)?.filter(|event| event.room == room);
    let visible = event.map(|event| view.visible_event(event)).transpose()?.flatten();
    Ok(visible.ok_or_else(event_not_found)?)
}

/// The refusal of an event that does not exist or is not visible to the user, who must not learn which of both is true.
pub(crate) fn event_not_found() -> Refusal {
    Refusal::not_found("event not found or not visible to you")
}

/// Parses a pagination token.
pub(crate) fn position(token: &str) -> Result<Position, Refusal> {
    Position::from_token(token).ok_or_else(|| Refusal::invalid_param("invalid pagination token"))
}

/// Serialises events as a JSON array.
pub(crate) fn array<'e>(
    view: &View<'_>,
    events: impl IntoIterator<Item = &'e VisibleEvent>,
) -> Result<String, ReadError> {
    let mut text = String::from("[");
    for event in events {
        if text.len() > 1 {
            text.push(',');
        }
        view.write(&mut text, event, true, alphorn_engine::view::UnsignedFields::Bundled)?;
    }
    text.push(']');
    Ok(text)
}
