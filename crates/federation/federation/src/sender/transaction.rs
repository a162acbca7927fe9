//! Builds the next transaction for a server from the outgoing index. A transaction holds entries of one lane, so that keys
//! arrive before the events that they open, and events before their receipts, in whatever order a receiver works.

mod edus;

use alphorn_domain::prune;
use alphorn_engine::ReadError;
use alphorn_model::{Position, RawJson, RoomVersionId};
use alphorn_store::{Lane, Membership, Outgoing, OutgoingItem, Reader};

use crate::sender::{access::Access, checkpoint::Cursor, queues::Ephemeral, state::Sender};

/// The limits of the specification.
const PDUS_MAX: usize = 50;
pub(crate) const EDUS_MAX: usize = 100;

/// Most entries that one read examines in a lane.
const ENTRIES_MAX: usize = 500;

/// What the next transaction may contain.
#[derive(Clone)]
pub(crate) struct Plan {
    pub(crate) cursor: Cursor,
    /// The lanes are sent up to this position, one after the other.
    pub(crate) horizon: Position,
    /// The position up to which keys may go ahead.
    pub(crate) keys_up_to: Position,
    /// The position up to which urgent events may overtake others.
    pub(crate) urgent_up_to: Position,
    /// Events that are sent ahead of a large backlog, or of what is repeated after a restore.
    pub(crate) newest: Vec<Position>,
    pub(crate) ephemeral: Ephemeral,
    /// The limits. One entry is always sent.
    pub(crate) entries_max: usize,
    pub(crate) bytes_max: usize,
}

pub(crate) struct Transaction {
    pub(crate) pdus: Vec<RawJson>,
    pub(crate) edus: Vec<RawJson>,
    pub(crate) bytes: usize,
    /// The number of entries that it contains, and their lane.
    pub(crate) entries: usize,
    pub(crate) lane: Option<Lane>,
    /// How many of [`Plan::newest`] it covers.
    pub(crate) newest: usize,
    /// Whether a limit ended it.
    pub(crate) is_full: bool,
    pub(crate) has_ephemeral: bool,
    /// The cursor after it was confirmed.
    pub(crate) end: Cursor,
}

impl Transaction {
    pub(crate) const fn empty(end: Cursor) -> Self {
        Self {
            pdus: Vec::new(),
            edus: Vec::new(),
            bytes: 0,
            entries: 0,
            lane: None,
            newest: 0,
            is_full: false,
            has_ephemeral: false,
            end,
        }
    }

    /// Adds the PDUs or EDUs of an entry. Returns false if they do not fit.
    fn add(&mut self, plan: &Plan, lane: Lane, units: Vec<RawJson>) -> bool {
        if units.is_empty() {
            return true;
        }
        let bytes = self.bytes + units.iter().map(|unit| unit.get().len()).sum::<usize>();
        let (list, units_max) = match lane {
            Lane::Urgent | Lane::Events => (&mut self.pdus, PDUS_MAX),
            _ => (&mut self.edus, EDUS_MAX),
        };
        self.is_full = self.entries > 0
            && (self.entries >= plan.entries_max
                || bytes > plan.bytes_max
                || list.len() + units.len() > units_max);
        if !self.is_full {
            list.extend(units);
            (self.bytes, self.entries, self.lane) = (bytes, self.entries + 1, Some(lane));
        }
        !self.is_full
    }
}

/// Returns the next transaction, which may be empty.
pub(crate) fn build(sender: &Sender, access: &mut Access<'_>, plan: &Plan) -> Result<Transaction, ReadError> {
    let mut builder = Builder { sender, access, plan, transaction: Transaction::empty(plan.cursor) };
    builder.add_entries()?;
    let mut transaction = builder.transaction;
    let ephemeral = edus::ephemeral(sender, access, &plan.ephemeral)?;
    let space = EDUS_MAX.saturating_sub(transaction.edus.len());
    transaction.has_ephemeral = !ephemeral.is_empty() && space > 0;
    transaction.edus.extend(ephemeral.into_iter().take(space));
    Ok(transaction)
}

struct Builder<'a, 'r> {
    sender: &'a Sender,
    access: &'a mut Access<'r>,
    plan: &'a Plan,
    transaction: Transaction,
}

impl Builder<'_, '_> {
    fn add_entries(&mut self) -> Result<(), ReadError> {
        let plan = self.plan;
        self.transaction.end.urgent = plan.cursor.urgent.max(plan.cursor.events);
        if self.add_lane(Lane::Urgent, plan.urgent_up_to)? || self.add_lane(Lane::Keys, plan.keys_up_to)? {
            return Ok(());
        }
        for position in &plan.newest {
            let pdu = event(self.access, *position)?;
            if !self.transaction.add(plan, Lane::Events, Vec::from_iter(pdu)) {
                break;
            }
            self.transaction.newest += 1;
        }
        if plan.newest.is_empty() && !self.add_lane(Lane::Events, plan.horizon)? {
            self.add_lane(Lane::Receipts, plan.horizon)?;
        }
        Ok(())
    }

    /// Adds entries of a lane. Returns true if later lanes must wait.
    fn add_lane(&mut self, lane: Lane, up_to: Position) -> Result<bool, ReadError> {
        let after = *self.transaction.end.lane(lane);
        if after >= up_to {
            return Ok(false);
        }
        let entries = self.access.reader.outgoing(Some(lane), after, up_to, ENTRIES_MAX)?;
        for entry in &entries {
            let units = self.units(lane, entry)?;
            if !self.transaction.add(self.plan, lane, units) {
                return Ok(true);
            }
            *self.transaction.end.lane(lane) = entry.position;
        }
        if entries.len() == ENTRIES_MAX {
            return Ok(true);
        }
        *self.transaction.end.lane(lane) = up_to;
        Ok(self.transaction.entries > 0)
    }

    /// Returns the PDUs or EDUs that the server receives for an entry.
    fn units(&mut self, lane: Lane, entry: &Outgoing) -> Result<Vec<RawJson>, ReadError> {
        match entry.item {
            OutgoingItem::UrgentEvent
                if lane == Lane::Events && entry.position <= self.transaction.end.urgent =>
            {
                Ok(Vec::new())
            }
            OutgoingItem::Event | OutgoingItem::UrgentEvent if is_addressed(self.access, entry)? => {
                Ok(Vec::from_iter(event(self.access, entry.position)?))
            }
            _ => edus::of_entry(self.sender, self.access, entry),
        }
    }
}

/// Returns the first events for the server in `(after, up_to]`, and the position up to which the list is complete.
pub(crate) fn events_between(
    access: &Access<'_>,
    after: Position,
    up_to: Position,
) -> Result<(Vec<Position>, Position), ReadError> {
    let entries = access.reader.outgoing(Some(Lane::Events), after, up_to, ENTRIES_MAX)?;
    let mut positions = Vec::new();
    for entry in &entries {
        if matches!(entry.item, OutgoingItem::Event | OutgoingItem::UrgentEvent)
            && is_addressed(access, entry)?
        {
            positions.push(entry.position);
        }
    }
    Ok((positions, entries.get(ENTRIES_MAX - 1).map_or(up_to, |last| last.position)))
}

fn is_addressed(access: &Access<'_>, entry: &Outgoing) -> Result<bool, ReadError> {
    let server = access.server.as_str();
    let Some(room) = entry.room.filter(|_| entry.origin.as_deref() != Some(server)) else { return Ok(false) };
    Ok(entry.server.as_deref() == Some(server)
        || access.reader.had_member_at(room, server, Membership::Join, entry.position)?)
}

/// Returns an event if the server may receive it. Content that was redacted or has expired is removed.
fn event(access: &mut Access<'_>, position: Position) -> Result<Option<RawJson>, ReadError> {
    let reader: &Reader<'_> = access.reader;
    let Some(event) = reader.event_of_graph_at(position)? else { return Ok(None) };
    if !access.allows_event(&event)? {
        return Ok(None);
    }
    if event.redacted_by.is_none() && !reader.has_expired(&event)? {
        return Ok(Some(event.pdu));
    }
    let version = reader.room_by_nid(event.room)?.and_then(|room| RoomVersionId::try_from(room.version).ok());
    Ok(version.and_then(|version| version.rules()).and_then(|rules| prune(&event.pdu, &rules).ok()))
}
