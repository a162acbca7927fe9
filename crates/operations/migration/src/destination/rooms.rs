//! Writes rooms, with many events in each record.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_domain::Pdu;
use alphorn_model::{
    Aggregate, Fact, OwnedEventId, OwnedRoomAliasId, OwnedRoomId, OwnedUserId, Position, RawJson,
    RoomVersionId, Seq, TimestampMs,
    fact::{DirectoryFact, EventFact, Placement, RoomFact},
};
use alphorn_store::Reader;
use serde::{Deserialize, Serialize};

use super::{Batch, Target, marked};
use crate::queries::Queries as _;
use crate::{Error, Result, account::storable};

/// The largest event. The specification allows 64 KiB, but old servers did not count everything.
const EVENT_BYTES_MAX: usize = 128 << 10;

/// The key of the mark on a room that is in use, although an import has added its latest event.
const IN_USE: &str = "in use";

/// What a room has in addition to its events.
#[derive(Serialize, Deserialize)]
pub(crate) struct Room {
    pub(crate) room_id: OwnedRoomId,
    pub(crate) version: String,
    pub(crate) public: bool,
    pub(crate) closed: bool,
    pub(crate) remove_members: bool,
    /// The aliases with their creators.
    pub(crate) aliases: Vec<(OwnedRoomAliasId, OwnedUserId)>,
}

/// An event of another homeserver.
#[derive(Serialize, Deserialize)]
pub(crate) struct Event {
    pub(crate) event_id: OwnedEventId,
    /// The start of its retention period.
    pub(crate) time: TimestampMs,
    pub(crate) pdu: RawJson,
    /// Further changes of the state, by state resolution.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) resolved: Vec<(String, String, Option<OwnedEventId>)>,
}

/// Collects the facts of one room, and appends them.
pub(crate) struct RoomWriter {
    pub(crate) id: OwnedRoomId,
    pub(crate) exists: bool,
    /// Whether events were sent on this server. Then imports must not change the room's state.
    pub(crate) is_in_use: bool,
    head: Seq,
    batch: Batch,
    /// The marks and events of the batch, which the store does not have yet.
    marks: BTreeMap<String, String>,
    events: BTreeSet<OwnedEventId>,
}

/// Returns the fact of the event at a position, and when it was sent.
pub(crate) fn event_fact(
    reader: &Reader<'_>,
    position: Position,
) -> alphorn_store::Result<Option<(EventFact, TimestampMs)>> {
    Ok(reader.record(position.seq())?.and_then(|record| match record.facts.get(position.index()) {
        Some(Fact::Room(RoomFact::Event(fact))) => {
            Some((fact.clone(), fact.original_time.unwrap_or(record.time)))
        }
        _ => None,
    }))
}

impl RoomWriter {
    pub(crate) fn open(target: &Target<'_>, id: OwnedRoomId) -> Result<Self> {
        let head = target.read(|reader| reader.aggregate_seq(&Aggregate::Room(id.to_string()).key()))?;
        let (batch, marks, events) = Default::default();
        let mut writer = Self { id, exists: head > 0, is_in_use: false, head, batch, marks, events };
        writer.is_in_use = writer.latest_event(target)?.is_some_and(|event| event.original_time.is_none())
            || writer.mark(target, IN_USE)?.is_some();
        Ok(writer)
    }

    fn aggregate(&self) -> Aggregate {
        Aggregate::Room(self.id.to_string())
    }

    /// Returns the latest event in the store.
    pub(crate) fn latest_event(&self, target: &Target<'_>) -> Result<Option<EventFact>> {
        target.read(|reader| {
            let Some(room) = reader.room(self.id.as_str())? else { return Ok(None) };
            let Some((position, _)) = reader.latest_event(room.nid)? else { return Ok(None) };
            Ok(event_fact(reader, position)?.map(|(fact, _)| fact))
        })
    }

    pub(crate) fn mark(&self, target: &Target<'_>, key: &str) -> Result<Option<String>> {
        self.marks
            .get(key)
            .map_or_else(|| target.mark(&self.aggregate(), key), |value| Ok(Some(value.clone())))
    }

    /// Adds facts, and a mark in the same record.
    pub(crate) async fn add(
        &mut self,
        target: &mut Target<'_>,
        mut facts: Vec<Fact>,
        mark: Option<(&str, &str)>,
    ) -> Result<()> {
        if self.batch.is_full() {
            self.flush(target).await?;
        }
        if let Some((key, value)) = mark {
            facts.push(marked(key, Some(value)));
            self.marks.insert(key.to_owned(), value.to_owned());
        }
        self.exists = true;
        self.batch.add(facts)
    }

    /// Adds a mark to the record of the facts that were added last.
    pub(crate) fn add_to_last(&mut self, key: &str, value: &str) {
        self.batch.facts.push(marked(key, Some(value)));
        self.marks.insert(key.to_owned(), value.to_owned());
    }

    /// Adds an event of another homeserver, unless it is here already or cannot be used.
    pub(crate) async fn add_event(
        &mut self,
        target: &mut Target<'_>,
        version: &str,
        event: Event,
    ) -> Result<()> {
        let Event { event_id, time, pdu, resolved } = event;
        if self.events.contains(&event_id) || target.read(|reader| reader.has_event(event_id.as_str()))? {
            return Ok(());
        }
        if self.is_in_use {
            target.report.note("Not imported: new events of rooms that are already in use here", &self.id);
            return Ok(());
        }
        let parsed = Pdu::parse(event_id.clone(), self.id.clone(), &pdu, false).ok().filter(|parsed| {
            let is_object = |json: &RawJson| json.get().starts_with('{');
            let is_storable = parsed.depth == storable(parsed.depth) && pdu.get().len() <= EVENT_BYTES_MAX;
            is_storable && is_object(&pdu) && is_object(&parsed.content)
        });
        let Some(parsed) = parsed else {
            target.report.note("Not imported: invalid events", &event_id);
            return Ok(());
        };
        let mut facts = Vec::new();
        if !self.exists {
            let is_supported =
                RoomVersionId::try_from(version).is_ok_and(|version| version.rules().is_some());
            if !is_supported || !parsed.is_state("m.room.create", "") {
                let what = "Not imported: events of rooms with an unsupported version or without a beginning";
                target.report.note(what, format!("{} (version {version})", self.id));
                return Ok(());
            }
            facts.push(Fact::Room(RoomFact::Opened { version: version.to_owned() }));
            target.report.count("rooms", 1);
        }
        let original_time = Some(time.min(target.engine.now_ms()));
        let placement = Placement::Timeline;
        let fact = EventFact {
            event_id: event_id.clone(),
            pdu,
            placement,
            transaction: None,
            resolved,
            original_time,
            graph: None,
            kept_pdu: None,
            is_purged: false,
        };
        facts.push(Fact::Room(RoomFact::Event(fact)));
        self.add(target, facts, None).await?;
        self.events.insert(event_id);
        target.report.count("events", 1);
        Ok(())
    }

    /// Appends the collected facts.
    pub(crate) async fn flush(&mut self, target: &mut Target<'_>) -> Result<()> {
        let mut facts = std::mem::take(&mut self.batch).facts;
        if self.is_in_use && !facts.is_empty() {
            facts.push(marked(IN_USE, Some("true")));
        }
        let time = facts.iter().find_map(|fact| match fact {
            Fact::Room(RoomFact::Event(event)) => event.original_time,
            _ => None,
        });
        let time = time.unwrap_or_else(|| target.engine.now_ms());
        while !facts.is_empty() {
            if let Some(seq) =
                target.append_at(self.aggregate(), Some(self.head), time, facts.clone()).await?
            {
                self.head = seq;
                break;
            }
            // Another node has written to the room. That is harmless if it has only removed expired messages.
            let current = Self::open(target, self.id.clone())?;
            if current.is_in_use || current.head == self.head {
                let id = &self.id;
                return Err(Error::Input(format!(
                    "somebody has just written to {id}; run the command again"
                )));
            }
            self.head = current.head;
        }
        self.marks.clear();
        self.events.clear();
        Ok(())
    }

    /// Appends the collected facts, and what the room has in addition to its events.
    pub(crate) async fn finish(mut self, target: &mut Target<'_>, room: Room) -> Result<()> {
        if !self.exists {
            return Ok(());
        }
        let Room { public, closed, remove_members, .. } = room;
        let settings = [
            ("public", public, RoomFact::DirectoryVisibility { public }),
            ("closed", closed, RoomFact::ClosureChanged { closed, remove_members }),
        ];
        for (key, value, fact) in settings {
            if self.mark(target, key)?.is_some_and(|known| known == "true") != value {
                self.add(target, vec![Fact::Room(fact)], Some((key, &value.to_string()))).await?;
            }
        }
        self.flush(target).await?;
        for (alias, creator) in room.aliases {
            let aggregate = Aggregate::Alias(alias.to_string());
            let known = target.mark(&aggregate, "room")?;
            if known.as_deref() == Some(self.id.as_str()) {
                continue;
            }
            let current = target.read(|reader| reader.alias(alias.as_str()))?;
            if current.is_some_and(|(room, _)| Some(room) != known) {
                target.report.note("Not imported: aliases that are already taken", &alias);
                continue;
            }
            let set = Fact::Directory(DirectoryFact::AliasSet { alias, room: self.id.clone(), creator });
            target.append(aggregate, vec![set, marked("room", Some(self.id.as_str()))]).await?;
            target.report.count("aliases", 1);
        }
        Ok(())
    }
}
