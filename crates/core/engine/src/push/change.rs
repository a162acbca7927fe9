//! The pushes by which the web client's notifications follow edits and deletions (`docs/decisions/0176`).
//!
//! A browser shows one notification for each room: that of the latest message or edit that has notified. It *stands* until
//! it is read. The server keeps no list of them, and derives from the timeline which one stands.
//!
//! An edit that notifies like its message results in a *correction*. Any other change results in a silent *update*, and
//! only if the notification of its message stands. So deleting all messages of a room costs each browser one push.
//! Both kinds name the original message, and have its present form.

use std::{cell::RefCell, cmp::Reverse, collections::BTreeMap, rc::Rc, sync::Arc};

use alphorn_model::{OwnedUserId, Position, UserId};
use alphorn_store::{Reader, RelationQuery, RoomRow, StoredEvent};
use serde_json::{Value, json};

use super::{
    content::content,
    notification::{Candidate, Moment, Notification, SILENT},
    present_form::write_present_form,
    pusher::Pusher,
    quiet_hours::{is_quiet, was_quiet},
};
use crate::{
    Engine, ReadError,
    view::{EventHead, View, VisibleEvent},
};

/// The field of an update: the `origin_server_ts` of what it replaces. A browser keeps a later notification.
const REPLACES: &str = "io.alphorn.replaces";

/// Most edits of a message that are examined.
const EDITS_MAX: usize = 20;

/// Most events after a message that are searched for one that has replaced its notification.
const LATER_EVENTS_MAX: usize = 200;

/// Returns true if a notification only replaces the one that stands.
pub(super) fn is_update(notification: &Notification) -> bool {
    notification.fields[REPLACES].is_number()
}

/// A message as it was sent, or one of its edits.
struct Version {
    message: StoredEvent,
    edit: Option<StoredEvent>,
}

impl Version {
    /// Returns `None` for events that never have a notification with a text.
    fn of(reader: &Reader<'_>, event: StoredEvent) -> Result<Option<Self>, ReadError> {
        let head = EventHead::parse(&event)?;
        if head.state_key.is_some() || head.is_redaction() || head.event_type == "m.reaction" {
            return Ok(None);
        }

        if let Some(message) = head.edited_event().map(|id| reader.event(&id)).transpose()?.flatten() {
            let original = EventHead::parse(&message)?;
            if (message.room, &original.sender, &original.event_type)
                == (event.room, &head.sender, &head.event_type)
                && original.state_key.is_none()
                && original.edited_event().is_none()
            {
                return Ok(Some(Self { message, edit: Some(event) }));
            }
        }
        Ok(Some(Self { message: event, edit: None }))
    }

    fn event(&self) -> &StoredEvent {
        self.edit.as_ref().unwrap_or(&self.message)
    }
}

/// Returns the version that a redaction has removed, unless it was an edit that had gone with its message.
fn redacted_version(reader: &Reader<'_>, redaction: &StoredEvent) -> Result<Option<Version>, ReadError> {
    let pdu: Value = serde_json::from_str(redaction.pdu.get()).unwrap_or_default();
    let Some(id) = pdu["redacts"].as_str().or_else(|| pdu["content"]["redacts"].as_str()) else {
        return Ok(None);
    };
    let is_removed = |target: &StoredEvent| target.room == redaction.room && target.redacted_by.is_some();
    let Some(target) = reader.redactable_event(id)?.filter(is_removed) else { return Ok(None) };

    let is_news = |found: &Version| {
        found.edit.as_ref().is_none_or(|edit| edit.redacted_by != found.message.redacted_by)
    };
    Ok(Version::of(reader, target)?.filter(is_news))
}

/// An edit or a redaction, prepared for many pushers.
pub(super) struct Change<'a> {
    engine: &'a Engine,
    reader: &'a Reader<'a>,
    room: &'a RoomRow,
    event: &'a StoredEvent,
    /// The edit itself, or what the redaction has removed.
    subject: Version,
    is_edit: bool,
    /// The position of the first event that the pushers have not received.
    missed_from: Position,
    /// The events that were examined for earlier pushers.
    versions: RefCell<BTreeMap<Position, Option<Rc<Version>>>>,
}

impl<'a> Change<'a> {
    /// Returns `None` if the event changes no message.
    pub(super) fn of(
        engine: &'a Engine,
        reader: &'a Reader<'a>,
        room: &'a RoomRow,
        event: &'a StoredEvent,
        missed_from: Position,
    ) -> Result<Option<Self>, ReadError> {
        let head = EventHead::parse(event)?;
        let is_edit = !head.is_redaction();
        let subject = match is_edit {
            true if head.edited_event().is_none() => None,
            true => Version::of(reader, event.clone())?.filter(|found| found.edit.is_some()),
            false => redacted_version(reader, event)?,
        };

        let versions = RefCell::default();
        Ok(subject.map(|subject| Self {
            engine,
            reader,
            room,
            event,
            subject,
            is_edit,
            missed_from,
            versions,
        }))
    }

    /// Returns the push for a pusher that follows changes.
    pub(super) fn notification(&self, pusher: Arc<Pusher>) -> Result<Option<Notification>, ReadError> {
        let Self { engine, reader, room, event, .. } = *self;
        let view = View::new(reader, &pusher.user, "", 0);
        let Some(user) = UserId::parse(&pusher.user).ok().filter(|_| !pusher.needs_activation()) else {
            return Ok(None);
        };
        let Some(message) = view.visible_event(self.subject.message.clone())? else { return Ok(None) };

        if self.is_edit {
            if view.replacement(&message)?.is_none_or(|latest| latest.position != event.position) {
                return Ok(None);
            }
            // A device that has missed the message itself is notified of that, with its urgency.
            let original = Candidate::new(engine, reader, room, &self.subject.message)?;
            if message.position >= self.missed_from
                && !self.has_read(&user, &message)?
                && let Some(found) = original.notification(Arc::clone(&pusher), &mut None)?
            {
                return Ok(Some(Notification { position: event.position, ..found }));
            }
            if self.notifies(&user, &self.subject, Moment::Now(event.position))? {
                let mut correction = self.push(Arc::clone(&pusher), &user, &view, &message)?;
                correction.fields["prio"] = "high".into();
                correction.fields[SILENT] =
                    (original.is_silent() || is_quiet(reader, user.as_str(), engine.now_ms())?).into();
                return Ok(Some(correction));
            }
        }

        let Some(standing) = self.standing_version(&pusher, &user)? else { return Ok(None) };
        let mut update = self.push(Arc::clone(&pusher), &user, &view, &message)?;
        update.fields["prio"] = "low".into();
        update.fields[SILENT] = true.into();
        update.fields[REPLACES] = EventHead::parse(standing.event())?.origin_server_ts.into();
        Ok(Some(update))
    }

    fn push(
        &self,
        pusher: Arc<Pusher>,
        user: &OwnedUserId,
        view: &View<'_>,
        message: &VisibleEvent,
    ) -> Result<Notification, ReadError> {
        let mut fields = content(view, message)?;
        fields["event_id"] = message.event_id.as_str().into();
        fields["room_id"] = self.room.room_id.as_str().into();
        if !pusher.disable_badge_count {
            fields["counts"] =
                json!({ "unread": self.engine.unread().rooms_with_unread(self.reader, user)? });
        }
        write_present_form(self.engine, self.reader, view, message, &mut fields)?;

        Ok(Notification {
            pusher,
            position: self.event.position,
            time_ms: EventHead::parse(self.event)?.origin_server_ts,
            event_id: message.redacted_by.is_none().then(|| message.event_id.to_string()),
            // The user's other apps do not get this push, so its count must not be remembered as sent.
            unread: None,
            is_priority: false,
            fields,
        })
    }

    /// Returns the version of the message whose notification stands on a device.
    fn standing_version(
        &self,
        pusher: &Pusher,
        user: &OwnedUserId,
    ) -> Result<Option<Rc<Version>>, ReadError> {
        for position in self.received_positions(pusher)? {
            let Some(version) = self.version_at(position)? else { continue };
            if self.is_of_message(&version) && self.has_notified(user, &version)? {
                let stands = !self.is_replaced(user, position)? && !self.has_read(user, version.event())?;
                return Ok(stands.then_some(version));
            }
        }
        Ok(None)
    }

    /// Returns the positions of the message and its edits that a pusher may have received, newest first.
    fn received_positions(&self, pusher: &Pusher) -> Result<Vec<Position>, ReadError> {
        let message = &self.subject.message;
        let sender = EventHead::parse(message)?.sender;
        let edits = RelationQuery {
            room: self.room.nid,
            parent: message.event_id.as_str(),
            rel_type: "m.replace",
            from: message.position,
            up_to: self.event.position,
            sender: Some(&sender),
            ignored: "[]",
        };

        let mut positions = vec![message.position, self.subject.event().position];
        positions.extend(self.reader.relations_of_type(&edits, EDITS_MAX)?.iter().map(|edit| edit.position));
        for id in self.reader.redacted_at(self.event.position, EDITS_MAX)? {
            positions.extend(self.reader.fact_position(&id)?);
        }

        positions.retain(|position| pusher.position < *position && *position < self.missed_from);
        positions.sort_by_key(|position| Reverse(*position));
        positions.dedup();
        Ok(positions)
    }

    /// Returns true if another message has notified after a position.
    fn is_replaced(&self, user: &OwnedUserId, after: Position) -> Result<bool, ReadError> {
        for position in
            self.reader.pushed_positions(self.room.nid, after, self.missed_from, LATER_EVENTS_MAX)?
        {
            self.reader.check_time()?;
            if let Some(later) = self.version_at(position)?
                && !self.is_of_message(&later)
                && self.has_notified(user, &later)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn version_at(&self, position: Position) -> Result<Option<Rc<Version>>, ReadError> {
        if let Some(known) = self.versions.borrow().get(&position) {
            return Ok(known.clone());
        }
        let event = self.reader.event_of_graph_at(position)?;
        let version = event.map(|event| Version::of(self.reader, event)).transpose()?.flatten().map(Rc::new);
        self.versions.borrow_mut().insert(position, version.clone());
        Ok(version)
    }

    fn is_of_message(&self, version: &Version) -> bool {
        version.message.position == self.subject.message.position
    }

    /// An edit notifies if its message would, or if it mentions the user. A later deletion is disregarded.
    fn notifies(&self, user: &OwnedUserId, version: &Version, moment: Moment) -> Result<bool, ReadError> {
        for event in std::iter::once(&version.message).chain(&version.edit) {
            let as_sent = StoredEvent { redacted_by: None, ..event.clone() };
            let candidate = Candidate::new(self.engine, self.reader, self.room, &as_sent)?;
            if candidate.verdict(user.as_str(), moment)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns true if a version was pushed when it arrived.
    fn has_notified(&self, user: &OwnedUserId, version: &Version) -> Result<bool, ReadError> {
        let Self { engine, reader, room, .. } = *self;
        let event = version.event();
        if self.notifies(user, version, Moment::Arrival(event.position))? {
            return Ok(true);
        }

        // Nobody can tell whom an erased message has mentioned.
        let head = EventHead::parse(event)?;
        let is_erased = event.redacted_by.is_some()
            && head.content.get() == "{}"
            && matches!(&*head.event_type, "m.room.message" | "m.room.encrypted");
        Ok(is_erased
            && head.sender != user.as_str()
            && !View::new(reader, user.as_str(), "", 0).is_ignored(event)?
            && !engine.unread().mutes(reader, user, &room.room_id)?
            && !was_quiet(reader, user.as_str(), event.position)?
            && !Candidate::new(engine, reader, room, event)?.is_muted(user.as_str(), event.position)?)
    }

    fn has_read(&self, user: &OwnedUserId, event: &StoredEvent) -> Result<bool, ReadError> {
        let Some(member) = self.reader.member(self.room.nid, user.as_str())? else { return Ok(true) };
        self.engine.unread().has_read(self.reader, user, self.room, member.since, event)
    }
}
