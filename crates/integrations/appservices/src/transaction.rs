//! Builds the transaction for a part of the log. Specification: Application Service API, "Pushing events"; MSC3202,
//! MSC4203.

mod body;

use std::collections::BTreeMap;

use alphorn_engine::{
    ReadError, skip_record,
    view::{EventHead, UnsignedFields, View},
};
use alphorn_model::{
    Aggregate, Fact, Position, RawJson, Record, Seq, TimestampMs,
    fact::{AccountFact, EventFact, KeysFact, Placement, RoomFact, ToDeviceMessage},
};
use alphorn_store::{Membership, Reader, RoomRow, StoreError};
use serde_json::json;

pub(crate) use body::Transaction;

use crate::{cursor::Mark, interest::Interest, service::Service};

/// Records that are examined for one transaction.
const RECORDS_MAX: usize = 100;

/// When a service joins a room, it is told to query the keys of this many members.
const NEW_MEMBERS_MAX: usize = 1_000;

const FOLLOWER: &str = "appservices";

type Result<T = ()> = std::result::Result<T, ReadError>;

/// Returns the transaction that starts at `start`, and its end. If `end` is given, an earlier transaction is repeated.
pub(crate) fn build(
    reader: &Reader<'_>,
    service: &Service,
    start: Mark,
    end: Option<Mark>,
    now_ms: TimestampMs,
) -> Result<(Transaction, Mark)> {
    let batch = reader.accepted_records_after(start.seq.saturating_sub(1), RECORDS_MAX)?;
    batch.unreadable.iter().for_each(|seq| skip_record(FOLLOWER, *seq));
    let interest = Interest::new(reader, service);
    let mut builder = Builder { reader, service, interest, now_ms, transaction: Transaction::default() };
    for (seq, record) in &batch.records {
        for (item, (index, message)) in items(record).enumerate() {
            let mark = Mark { seq: *seq, item };
            if mark < start {
                continue;
            }
            if end.map_or_else(|| builder.transaction.is_full(), |end| mark >= end) {
                return Ok((builder.finish()?, end.unwrap_or(mark)));
            }
            let added = builder.add(record, Position::new(*seq, index), message);
            // One damaged event must not keep all later ones from the service.
            match added {
                Err(ReadError::Store(StoreError::Inconsistent(_) | StoreError::Record { .. })) => {
                    skip_record(FOLLOWER, *seq);
                }
                added => added?,
            }
        }
    }
    Ok((builder.finish()?, end.unwrap_or(Mark::after(batch.up_to))))
}

/// Returns the items of a record: the index of the fact, and the message if it has several.
fn items(record: &Record) -> impl Iterator<Item = (usize, Option<&ToDeviceMessage>)> {
    record.facts.iter().enumerate().flat_map(|(index, fact)| {
        let messages = match fact {
            Fact::Keys(KeysFact::ToDeviceSent { messages, .. }) => messages.as_slice(),
            _ => &[],
        };
        (0..messages.len().max(1)).map(move |number| (index, messages.get(number)))
    })
}

fn raw(value: &impl serde::Serialize) -> Result<RawJson> {
    RawJson::of(value).map_err(invalid)
}

fn invalid(_: serde_json::Error) -> ReadError {
    StoreError::Inconsistent("an event is not valid JSON".to_owned()).into()
}

struct Builder<'a> {
    reader: &'a Reader<'a>,
    service: &'a Service,
    interest: Interest<'a>,
    now_ms: TimestampMs,
    transaction: Transaction,
}

impl Builder<'_> {
    fn add(&mut self, record: &Record, at: Position, message: Option<&ToDeviceMessage>) -> Result {
        match (&record.aggregate, record.facts.get(at.index()), message) {
            (Aggregate::User(sender), _, Some(message)) => self.add_message(sender, message, at.seq()),
            (Aggregate::Room(room), Some(Fact::Room(RoomFact::Event(event))), _) => {
                self.add_event(room, event, at)
            }
            (Aggregate::User(user), Some(Fact::Account(fact @ AccountFact::ReceiptMoved { .. })), _) => {
                self.add_receipt(user, fact, at)
            }
            (Aggregate::User(user), Some(fact), _) if self.service.registration.receives_keys() => {
                self.add_key_change(user, fact, at)
            }
            _ => Ok(()),
        }
    }

    fn add_event(&mut self, room: &str, fact: &EventFact, at: Position) -> Result {
        // A bridge would send imported history to the other network again.
        let is_news =
            matches!(fact.placement, Placement::Timeline | Placement::Early | Placement::Unverified)
                && fact.original_time.is_none();
        let Some(room) = self.reader.room(room)?.filter(|_| is_news) else {
            return Ok(());
        };
        let head: EventHead<'_> = serde_json::from_str(fact.pdu.get()).map_err(invalid)?;
        let target = head.state_key.as_deref().filter(|_| head.event_type == "m.room.member");
        let own_target = match target {
            Some(target) if self.interest.has_user(target)? => Some(target),
            _ => None,
        };
        // The service sees what one of its users sees. In rooms without one, that is what the event's own user sees.
        let viewer = if let Some(target) = own_target {
            self.add_first_join(&room, target, at)?;
            target.to_owned()
        } else if let Some(member) = self.interest.member(room.nid, at)? {
            member
        } else if self.interest.has_user(&head.sender)? || self.interest.names_room(&room)? {
            target.unwrap_or(&head.sender).to_owned()
        } else {
            return Ok(());
        };
        if let Some(target) = target.filter(|_| own_target.is_none()) {
            self.add_membership_change(&room, target, at)?;
        }
        let view = View::new(self.reader, &viewer, "", self.now_ms);
        let event = match self.reader.event_at(at)? {
            Some(_) if target == Some(&viewer) => view.own_membership(room.nid, at)?,
            Some(event) => view.visible_event(event)?,
            None => None,
        };
        let Some(event) = event else { return Ok(()) };
        let mut text = String::new();
        view.write(&mut text, &event, true, UnsignedFields::Replaced)?;
        let mut fields: BTreeMap<String, RawJson> = serde_json::from_str(&text).map_err(invalid)?;
        // Older bridges read the sender from here.
        fields.insert("user_id".to_owned(), raw(&head.sender)?);
        if own_target.is_some()
            && self.reader.membership_at(room.nid, &viewer, at)? == Some(Membership::Invite)
        {
            add_invite_state(&mut fields, &view.stripped_state(room.nid, at)?)?;
            if self.reader.account(&viewer)?.is_none() {
                self.transaction.unknown_users.insert(viewer.clone());
            }
        }
        self.transaction.add_event(raw(&fields)?);
        Ok(())
    }

    /// Returns whether a user is joined before and after an event.
    fn joined_around(&self, room: &RoomRow, user: &str, at: Position) -> Result<(bool, bool)> {
        let is_joined =
            |at| self.reader.membership_at(room.nid, user, at).map(|found| found == Some(Membership::Join));
        Ok((is_joined(Position(at.0 - 1))?, is_joined(at)?))
    }

    /// Handles a membership event of one of the service's users. The service has not followed the devices in a room that
    /// it enters.
    fn add_first_join(&mut self, room: &RoomRow, user: &str, at: Position) -> Result {
        if self.service.registration.receives_keys()
            && self.joined_around(room, user, at)? == (false, true)
            && self.interest.member(room.nid, Position(at.0 - 1))?.is_none()
        {
            for member in self.reader.members_with_membership(room.nid, Membership::Join, NEW_MEMBERS_MAX)? {
                self.transaction.set_device_list(&member.user, true);
            }
        }
        self.interest.forget_room(room.nid);
        Ok(())
    }

    /// Handles a membership event of another user in a room of the service.
    fn add_membership_change(&mut self, room: &RoomRow, user: &str, at: Position) -> Result {
        if !self.service.registration.receives_keys() {
            return Ok(());
        }
        match self.joined_around(room, user, at)? {
            (false, true) => self.transaction.set_device_list(user, true),
            (true, false) if !self.interest.knows_user(user, at)? => {
                self.transaction.set_device_list(user, false);
            }
            _ => {}
        }
        Ok(())
    }

    /// Specification: "Pushing ephemeral data".
    fn add_receipt(&mut self, user: &str, fact: &AccountFact, at: Position) -> Result {
        let AccountFact::ReceiptMoved { room, kind, thread, event, ts } = fact else { return Ok(()) };
        if !self.service.registration.receives_ephemeral()
            || (kind != "m.read" && !self.interest.has_user(user)?)
        {
            return Ok(());
        }
        if let Some(row) = self.reader.room(room.as_str())?
            && self.interest.has_room(&row, at)?
        {
            let receipt = match thread {
                Some(thread) => json!({ "ts": ts, "thread_id": thread }),
                None => json!({ "ts": ts }),
            };
            let content = json!({ event.as_str(): { kind: { user: receipt } } });
            self.transaction
                .add_ephemeral(json!({ "type": "m.receipt", "room_id": room, "content": content }));
        }
        Ok(())
    }

    fn add_message(&mut self, sender: &str, message: &ToDeviceMessage, seq: Seq) -> Result {
        let registration = &self.service.registration;
        let ToDeviceMessage { user, device, kind, content } = message;
        if !(registration.receives_keys() || registration.receives_ephemeral())
            || !self.interest.has_user(user.as_str())?
        {
            return Ok(());
        }
        let event = BTreeMap::from([
            ("type", raw(kind)?),
            ("sender", raw(&sender)?),
            ("to_user_id", raw(user)?),
            ("to_device_id", raw(device)?),
            ("content", content.clone()),
        ]);
        self.transaction.add_to_device(raw(&event)?);
        if registration.receives_keys() {
            self.transaction.inboxes.insert((user.to_string(), device.clone()), seq);
            self.transaction.counted_devices.insert((user.to_string(), device.clone()));
        }
        Ok(())
    }

    fn add_key_change(&mut self, user: &str, fact: &Fact, at: Position) -> Result {
        if let Fact::Keys(
            KeysFact::OneTimeKeysUploaded { device, .. }
            | KeysFact::OneTimeKeyClaimed { device, .. }
            | KeysFact::FallbackKeysUploaded { device, .. }
            | KeysFact::FallbackKeyUsed { device, .. },
        ) = fact
            && self.interest.has_user(user)?
        {
            self.transaction.counted_devices.insert((user.to_owned(), device.clone()));
        }
        if changes_device_list(user, fact) && self.interest.knows_user(user, at)? {
            self.transaction.set_device_list(user, true);
        }
        Ok(())
    }

    fn finish(mut self) -> Result<Transaction> {
        self.transaction.count_keys(self.reader)?;
        Ok(self.transaction)
    }
}

/// Adds what an invited user knows about the room.
fn add_invite_state(fields: &mut BTreeMap<String, RawJson>, state: &[RawJson]) -> Result {
    let unsigned = fields.get("unsigned").map_or("{}", |unsigned| unsigned.get());
    let mut unsigned: BTreeMap<String, RawJson> = serde_json::from_str(unsigned).map_err(invalid)?;
    unsigned.insert("invite_room_state".to_owned(), raw(&state)?);
    fields.insert("unsigned".to_owned(), raw(&unsigned)?);
    Ok(())
}

/// Returns true if others must query the keys of `user` again.
fn changes_device_list(user: &str, fact: &Fact) -> bool {
    match fact {
        Fact::Keys(KeysFact::SignatureUploaded { target_user, .. }) => target_user == user,
        Fact::Keys(KeysFact::CrossSigningUploaded { master, self_signing, .. }) => {
            master.is_some() || self_signing.is_some()
        }
        Fact::Keys(
            KeysFact::DeviceKeysUploaded { .. }
            | KeysFact::DeviceListChanged {}
            | KeysFact::DehydratedDeviceSet { .. },
        )
        | Fact::Account(
            AccountFact::DeviceRenamed { .. }
            | AccountFact::DeviceDeleted { .. }
            | AccountFact::Deactivated { .. },
        ) => true,
        _ => false,
    }
}
