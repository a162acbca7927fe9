//! Finds the messages whose key is not in the archive. An encrypted event names its session and index in clear, and so
//! does a sealed key, so nothing is decrypted.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use alphorn_archive_keys::{MEGOLM, message_index};
use alphorn_archive_tables::prelude::*;
use alphorn_engine::{ReadError, archive_accounts, archived_class};
use alphorn_model::{
    Aggregate, Fact, Position, Record, Seq, TimestampMs,
    fact::{ComplianceFact, EventFact, KeyGap, Placement, RoomFact},
    text::shorten,
};
use alphorn_store::{ArchiveSetup, Membership, Reader};
use serde_json::Value;

use crate::entries::{entry_id, known_owner};

/// Records that are examined in one step.
const RECORDS_MAX: usize = 200;

/// A step ends after the record with which it has this many gaps.
const GAPS_MAX: usize = 500;

/// A record that is further in the future has a wrong time, and is not waited for.
const FUTURE_MS_MAX: TimestampMs = 60_000;

/// The length of the id of a Megolm session.
const SESSION_ID_BYTES: usize = 43;

/// The device that sent an event.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Origin {
    pub(crate) sender: String,
    /// For users of other servers, this is what the event claims.
    pub(crate) device: Option<String>,
}

impl Origin {
    pub(crate) fn of(fact: &EventFact, event: &Value) -> Self {
        let claimed = || event["content"]["device_id"].as_str().map(|id| shorten(id, 64));
        let device = fact.transaction.as_ref().map(|transaction| shorten(&transaction.device, 64));
        Self {
            sender: event["sender"].as_str().unwrap_or_default().to_owned(),
            device: device.or_else(claimed).map(|id| id.replace(char::is_control, "")),
        }
    }
}

/// The event as it was sent.
pub(crate) fn original_event(fact: &EventFact) -> Value {
    serde_json::from_str(fact.kept_pdu.as_ref().unwrap_or(&fact.pdu).get()).unwrap_or_default()
}

/// What one step has found.
#[derive(Default)]
pub(crate) struct Findings {
    /// The last record that was examined.
    pub(crate) up_to: Seq,
    /// Whether more records are due.
    pub(crate) has_more: bool,
    /// The number of encrypted messages, by class.
    pub(crate) messages: BTreeMap<String, u64>,
    pub(crate) gaps: Vec<KeyGap>,
    /// The devices that did not send a key, although the archiver had fetched all that was sent.
    pub(crate) withholding: BTreeSet<Origin>,
    /// Whether a key is missing that may still wait for the archiver.
    pub(crate) is_archiver_behind: bool,
    /// The rooms in which the archive may have to join, leave or correct the state.
    pub(crate) rooms_to_place: BTreeSet<String>,
}

/// An archived room.
struct Room {
    nid: i64,
    class: String,
}

fn find_room(reader: &Reader<'_>, room_id: &str) -> Result<Option<Room>, ReadError> {
    let Some(room) = reader.room(room_id)?.filter(|room| room.class.is_some()) else { return Ok(None) };
    Ok(archived_class(reader, room.nid)?.map(|class| Room { nid: room.nid, class: class.id }))
}

/// Examines the next records after `after` whose keys must have arrived by now.
pub(crate) fn examine(
    reader: &Reader<'_>,
    setup: &ArchiveSetup,
    after: Seq,
    now: TimestampMs,
) -> Result<Findings, ReadError> {
    let batch = reader.accepted_records_after(after, RECORDS_MAX)?;
    let mut findings =
        Findings { up_to: batch.up_to, has_more: batch.up_to < reader.applied()?, ..Findings::default() };
    let mut rooms = HashMap::new();
    for (seq, record) in &batch.records {
        let is_early = record.time.saturating_add(setup.grace_ms) > now && record.time < now + FUTURE_MS_MAX;
        if is_early || findings.gaps.len() >= GAPS_MAX {
            (findings.up_to, findings.has_more) = (seq - 1, !is_early);
            break;
        }
        for fact in &record.facts {
            if let Fact::Compliance(ComplianceFact::RoomClassified { room, .. }) = fact {
                findings.rooms_to_place.insert(room.clone());
            }
        }
        let Aggregate::Room(room_id) = &record.aggregate else { continue };
        if !rooms.contains_key(room_id) {
            rooms.insert(room_id.clone(), find_room(reader, room_id)?);
        }
        if let Some(Some(room)) = rooms.get(room_id) {
            findings.add_record(reader, setup, (room_id, room), *seq, record)?;
        }
    }
    Ok(findings)
}

impl Findings {
    fn add_record(
        &mut self,
        reader: &Reader<'_>,
        setup: &ArchiveSetup,
        (room_id, room): (&str, &Room),
        seq: Seq,
        record: &Record,
    ) -> Result<(), ReadError> {
        for (index, fact) in record.facts.iter().enumerate() {
            let fact = match fact {
                Fact::Room(RoomFact::Event(fact)) => fact,
                Fact::Room(RoomFact::Expired { .. } | RoomFact::HistoryPurged { .. }) => continue,
                _ => {
                    self.rooms_to_place.insert(room_id.to_owned());
                    continue;
                }
            };
            let (event, position) = (original_event(fact), Position::new(seq, index));
            // Other servers can remove the archive or change the state. A local change can lift a ban that kept it out.
            if event.get("state_key").is_some() && (fact.is_received() || !has_joined(reader, room.nid)?) {
                self.rooms_to_place.insert(room_id.to_owned());
            }
            let is_new = matches!(fact.placement, Placement::Timeline | Placement::Early | Placement::Missed);
            if !is_new || event["type"] != "m.room.encrypted" || fact.original_time.is_some() {
                continue;
            }
            let (session, index) = session_of(&event["content"]).unwrap_or_default();
            let first = known_owner(reader, room_id, &session)?;
            let session = entry_id(&session, event["sender"].as_str().unwrap_or_default(), first.as_deref());
            let has_key = reader.has_sealed_key(room_id, &session, index)?;
            // The room may have got its class after the message.
            if !has_key && reader.membership_at(room.nid, &setup.user_id, position)?.is_none() {
                continue;
            }
            *self.messages.entry(room.class.clone()).or_default() += 1;
            if has_key {
                continue;
            }
            self.gaps.push(KeyGap {
                position,
                room: room_id.to_owned(),
                session,
                index,
                class: room.class.clone(),
            });
            if has_fetched(reader, &setup.user_id, seq)? {
                self.withholding.insert(Origin::of(fact, &event));
            } else {
                self.is_archiver_behind = true;
            }
        }
        Ok(())
    }
}

/// Returns true if a room has all accounts of the archive that its class requires.
fn has_joined(reader: &Reader<'_>, nid: i64) -> Result<bool, ReadError> {
    let class = reader.room_class(nid)?.map(|stored| stored.class);
    for account in archive_accounts(reader, class.as_ref())?.iter().filter(|account| account.is_required) {
        if reader.member(nid, &account.user_id)?.is_none_or(|member| member.membership != Membership::Join) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns the session of an encrypted event, and the index of the event in it.
pub(crate) fn session_of(content: &Value) -> Option<(String, u32)> {
    let session = content["session_id"].as_str().filter(|id| id.len() == SESSION_ID_BYTES)?;
    let index = message_index(content["ciphertext"].as_str()?).filter(|_| content["algorithm"] == MEGOLM)?;
    Some((session.to_owned(), index))
}

/// Returns true if an archiver has processed all messages up to a record.
fn has_fetched(reader: &Reader<'_>, user: &str, seq: Seq) -> Result<bool, ReadError> {
    for archiver in reader.archivers()? {
        if !reader.has_to_device_messages(user, &archiver.device, seq)? {
            return Ok(true);
        }
    }
    Ok(false)
}
