//! What one user may see of one room: loads the history of the room's setting and of the user's membership, to which
//! `alphorn_domain::read::is_visible` applies the rule.

use std::collections::BTreeSet;

use alphorn_domain::read::{HistoryVisibility, VisibilityInput};
use alphorn_model::Position;
use alphorn_store::Membership;

use super::{EventHead, View};
use crate::ReadError;

/// The history of a room's visibility setting and of one user's membership, loaded once for many events.
#[derive(Debug)]
pub struct RoomVisibility {
    /// The values of the setting, by the position from which they apply, oldest first.
    visibility: Vec<(Position, HistoryVisibility)>,
    /// The user's memberships, by the position from which they apply, oldest first.
    memberships: Vec<(Position, Option<Membership>)>,
    /// The position of the user's last join.
    last_join: Option<Position>,
}

/// Most ranges of a timeline that are used. If there are more, only the latest ones are.
const RANGES_MAX: usize = 64;

impl View<'_> {
    /// Loads the history of one room's visibility.
    pub(super) fn load_visibility(&self, room: i64) -> Result<RoomVisibility, ReadError> {
        let mut visibility = Vec::new();
        for (from, event) in self.reader.state_entry_history(room, "m.room.history_visibility", "")? {
            let content = match self.reader.event_at(event)? {
                Some(event) => Some(self.content_of(&event)?),
                None => None,
            };
            visibility.push((from, HistoryVisibility::from_content(content.as_deref())));
        }
        let mut memberships = Vec::new();
        for (from, event) in self.reader.state_entry_history(room, "m.room.member", self.user())? {
            let membership = match self.reader.event_at(event)? {
                Some(event) => membership(&EventHead::parse(&event)?),
                None => None,
            };
            memberships.push((from, membership));
        }
        Ok(RoomVisibility::new(visibility, memberships))
    }
}

fn membership(head: &EventHead<'_>) -> Option<Membership> {
    #[derive(serde::Deserialize)]
    struct Content {
        membership: String,
    }
    let content: Content = serde_json::from_str(head.content.get()).ok()?;
    Membership::parse(&content.membership)
}

fn at<T: Copy>(changes: &[(Position, T)], position: Position) -> Option<T> {
    let after = changes.partition_point(|(from, _)| *from <= position);
    after.checked_sub(1).and_then(|index| changes.get(index)).map(|(_, value)| *value)
}

impl RoomVisibility {
    fn new(
        visibility: Vec<(Position, HistoryVisibility)>,
        memberships: Vec<(Position, Option<Membership>)>,
    ) -> Self {
        let joins = memberships.iter().filter(|(_, membership)| *membership == Some(Membership::Join));
        let last_join = joins.map(|(from, _)| *from).next_back();
        Self { visibility, memberships, last_join }
    }

    /// Returns true if the user may see the event at a position.
    #[must_use]
    pub fn is_visible(&self, position: Position) -> bool {
        let before = Position(position.0 - 1);
        let membership = |position| at(&self.memberships, position).flatten().map(Membership::as_str);
        alphorn_domain::read::is_visible(VisibilityInput {
            visibility: at(&self.visibility, position).unwrap_or(HistoryVisibility::Shared),
            visibility_before: at(&self.visibility, before),
            membership: membership(position),
            membership_before: membership(before),
            joined_later: self.last_join.is_some_and(|join| join > position),
        })
    }

    /// Returns the user's membership at a position.
    #[must_use]
    pub fn membership(&self, position: Position) -> Option<Membership> {
        at(&self.memberships, position).flatten()
    }

    /// The user's membership now.
    #[must_use]
    pub fn membership_now(&self) -> Option<Membership> {
        self.memberships.last().and_then(|(_, membership)| *membership)
    }

    /// Returns true if everybody can read the room now.
    #[must_use]
    pub fn world_readable(&self) -> bool {
        matches!(self.visibility.last(), Some((_, HistoryVisibility::WorldReadable)))
    }

    /// Returns where the user left before the latest join. Clients that know the room do not know the changes since
    /// then. `None` if the user has joined at most once.
    #[must_use]
    pub fn away_since(&self) -> Option<Position> {
        let joined = |(_, membership): &(Position, Option<Membership>)| *membership == Some(Membership::Join);
        let last = self.memberships.iter().rposition(joined)?;
        let away = self.memberships.get(..last)?.iter().rposition(|entry| !joined(entry))?;
        let earlier = self.memberships.get(..away)?.iter().rposition(joined)?;
        self.memberships.get(earlier + 1).map(|(from, _)| *from)
    }

    /// Returns the last position whose state the user may see: the end for members and in world-readable rooms, and the
    /// position of leaving for former members. `None` if the user may see nothing.
    #[must_use]
    pub fn last_visible_position(&self) -> Option<Position> {
        if self.membership_now() == Some(Membership::Join) || self.world_readable() {
            return Some(Position::END);
        }
        let last_join =
            self.memberships.iter().rposition(|(_, membership)| *membership == Some(Membership::Join))?;
        self.memberships.get(last_join + 1).map(|(from, _)| *from)
    }

    /// Returns the positions at which the room's setting or the user's membership changed, oldest first.
    fn changes(&self) -> BTreeSet<Position> {
        let memberships = self.memberships.iter().map(|(from, _)| *from);
        self.visibility.iter().map(|(from, _)| *from).chain(memberships).collect()
    }

    /// Returns the ranges of the timeline that the user may see, oldest first and with inclusive ends. Only the latest
    /// [`RANGES_MAX`] are returned.
    pub(super) fn ranges(&self) -> Vec<(Position, Position)> {
        let mut ranges: Vec<(Position, Position)> = Vec::new();
        let mut add = |first: Position, last: Position| match ranges.last_mut() {
            Some((_, end)) if end.0 + 1 >= first.0 => *end = last,
            _ => ranges.push((first, last)),
        };
        // Between two changes, either all events are visible or none. The event that makes a change is checked
        // separately.
        let mut next = Position(1);
        for change in self.changes() {
            if next < change && self.is_visible(next) {
                add(next, Position(change.0 - 1));
            }
            if self.is_visible(change) {
                add(change, change);
            }
            next = Position(change.0 + 1);
        }
        if self.is_visible(next) {
            add(next, Position::END);
        }
        ranges.split_off(ranges.len().saturating_sub(RANGES_MAX))
    }

    /// Returns the position nearest to `at` whose state the user may know: the position of a visible event, or the one
    /// before it. `None` if there is none.
    #[must_use]
    pub fn readable_state(&self, at: Position) -> Option<Position> {
        let at = at.min(self.last_visible_position()?);
        let sees = |at: Position| self.is_visible(at) || self.is_visible(Position(at.0.saturating_add(1)));
        if sees(at) {
            return Some(at);
        }
        self.changes().into_iter().find(|change| *change > at && sees(*change))
    }
}

#[cfg(test)]
mod tests;
