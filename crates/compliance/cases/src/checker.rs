//! Checks the approvals of a case, and that the entries after them are exactly those of its rooms and its period.

use alphorn_domain::jws::{Flaw, ensure};
use alphorn_model::TimestampMs;
use alphorn_room_journal_format::{
    ChainState, Entry, FileContent, Head, Kind, PeriodCheck, ProvenEntry, Signed, timestamp,
};
use serde::{Deserialize, Serialize};

use crate::{
    error::Result,
    lines::{CaseLine, FORMAT, FileLine, HeadLine, MISPLACED, from_base64},
    message::{DELAY_MS_MAX, parse_leniently},
    statements::{Approval, Request, Trust},
    text::utc_time,
};

/// Most entries of a case.
pub(crate) const ENTRIES_MAX: u64 = 5_000_000;

/// What the journal proves about a room.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RoomCoverage {
    /// The number of events in the period.
    pub events: u64,
    /// The number of these events that say that they were sent before the period, such as history from another server.
    pub older_events: u64,
    /// The number of entries whose retention period has ended, and that may have been in the period.
    pub disposed: u64,
    /// The end of the period, or the earlier time up to which the journal had the room's events.
    pub complete_until_ms: TimestampMs,
}

impl RoomCoverage {
    /// Says in sentences which events of a period that ends at `until_ms` can be missing, or may not belong to it.
    #[must_use]
    pub fn limits(&self, until_ms: TimestampMs) -> Vec<String> {
        let early_end = format!("Events after {} can be missing.", utc_time(self.complete_until_ms));
        let disposed = format!(
            "Entries that were destroyed at the end of their retention period: up to {}.",
            self.disposed
        );
        let older =
            format!("Events that arrived in the period, but were sent before it: {}.", self.older_events);
        let limits = [
            (self.older_events > 0, older),
            (self.complete_until_ms < until_ms, early_end),
            (self.disposed > 0, disposed),
        ];
        limits.into_iter().filter_map(|(applies, limit)| applies.then_some(limit)).collect()
    }
}

/// What the signatures and the journal prove about a case.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Coverage {
    /// The approved request.
    pub approval: Approval,
    /// In the order of the request.
    pub rooms: Vec<RoomCoverage>,
    /// The number of heads of the journal, counted once for each room.
    pub heads: u64,
    /// The number of heads with a timestamp token. The signatures of tokens are not checked.
    pub timestamps: u64,
}

/// An event in the scope.
pub(crate) struct JournalEvent {
    /// The place of its room in the request, from 1 on.
    pub(crate) room: usize,
    pub(crate) entry: Entry,
    pub(crate) pdu: String,
}

struct CurrentRoom {
    check: PeriodCheck,
    coverage: RoomCoverage,
    /// The number of entries of the room in the whole journal.
    length: u64,
    /// The number and time of the latest entry.
    latest: (u64, TimestampMs),
    head: Option<Head>,
    is_head_used: bool,
}

pub(crate) struct Checker<'a> {
    trust: &'a Trust,
    coverage: Coverage,
    room: Option<CurrentRoom>,
    entries: u64,
}

impl<'a> Checker<'a> {
    pub(crate) fn new(line: &CaseLine, trust: &'a Trust) -> Result<Self> {
        ensure(line.format == FORMAT, "the case has an unknown format")?;
        let approval = Approval::open(&line.request, &line.decisions, trust)?;
        let coverage = Coverage { approval, rooms: Vec::new(), heads: 0, timestamps: 0 };
        Ok(Self { trust, coverage, room: None, entries: 0 })
    }

    pub(crate) const fn approval(&self) -> &Approval {
        &self.coverage.approval
    }

    pub(crate) const fn request(&self) -> &Request {
        &self.coverage.approval.request
    }

    /// The id of the room whose entries are being checked.
    pub(crate) fn room_id(&self) -> Option<&str> {
        self.room
            .as_ref()
            .and(self.request().rooms.get(self.coverage.rooms.len()))
            .map(|room| room.room_id.as_str())
    }

    /// Starts the next room of the request.
    pub(crate) fn chain(&mut self, signed: &Signed) -> Result<()> {
        self.finish_room()?;
        let (state, request) = (ChainState::open(signed, &self.trust.journal_key)?, self.request());
        let expected = request.rooms.get(self.coverage.rooms.len());
        ensure(
            state.server == request.server && expected.is_some_and(|room| room.room_id == state.chain),
            "the room is not the next one of the approved request",
        )?;
        let written_until =
            state.pending_since_ms.map_or(state.stated_at_ms, |since| since.saturating_sub(1));
        let complete_until_ms = request.until_ms.min(state.stated_at_ms).min(written_until);
        self.room = Some(CurrentRoom {
            coverage: RoomCoverage { events: 0, older_events: 0, disposed: 0, complete_until_ms },
            length: state.entries,
            latest: (0, 0),
            head: None,
            is_head_used: true,
            check: PeriodCheck::new(state, request.from_ms, request.until_ms),
        });
        Ok(())
    }

    fn open_head(&self, line: &HeadLine) -> Result<Head> {
        let head = Head::open(&line.signed, &self.trust.journal_key)?;
        ensure(head.server == self.request().server, "the head belongs to another server")?;
        if let Some(token) = &line.token {
            timestamp::read(&from_base64(token)?, &line.signed.hash())?;
        }
        Ok(head)
    }

    pub(crate) fn head(&mut self, line: &HeadLine) -> Result<()> {
        let head = self.open_head(line)?;
        let room = self.room.as_mut().filter(|room| room.is_head_used).ok_or(MISPLACED)?;
        (room.head, room.is_head_used) = (Some(head), false);
        self.coverage.heads += 1;
        self.coverage.timestamps += u64::from(line.token.is_some());
        Ok(())
    }

    /// Checks the next entry of the room. Returns it if it is an event in the period.
    pub(crate) fn entry(&mut self, proven: &ProvenEntry) -> Result<Option<JournalEvent>> {
        self.entries += 1;
        ensure(self.entries <= ENTRIES_MAX, "a case has at most 5 million entries")?;
        let (from_ms, until_ms) = (self.request().from_ms, self.request().until_ms);
        let room = self.room.as_mut().ok_or(MISPLACED)?;
        let entry = room.check.push(proven, room.head.as_ref().ok_or(MISPLACED)?)?;
        if entry.time_ms >= from_ms && room.latest.1 <= until_ms {
            room.coverage.disposed += entry.number.saturating_sub(room.latest.0).saturating_sub(1);
        }
        (room.latest, room.is_head_used) = ((entry.number, entry.time_ms), true);
        let is_in_scope = entry.kind == Kind::Event && (from_ms..=until_ms).contains(&entry.time_ms);
        let Some(pdu) = proven.content.as_ref().filter(|_| is_in_scope) else { return Ok(None) };
        room.coverage.events += 1;
        let sent_ms = parse_leniently(pdu)["origin_server_ts"].as_u64().unwrap_or(entry.time_ms);
        room.coverage.older_events += u64::from(sent_ms.saturating_add(DELAY_MS_MAX) < from_ms);
        Ok(Some(JournalEvent { room: self.coverage.rooms.len() + 1, entry, pdu: pdu.clone() }))
    }

    /// Checks the entry of an upload, and returns its media id and description.
    pub(crate) fn file(&self, line: &FileLine) -> Result<(String, FileContent)> {
        const NO_FILE: Flaw = Flaw("the entry does not describe a file");
        let entry = line.proven.open(&self.open_head(&line.head)?)?;
        let content = line.proven.content.as_ref().filter(|_| entry.kind == Kind::File).ok_or(NO_FILE)?;
        Ok((entry.id, FileContent::parse(content)?))
    }

    fn finish_room(&mut self) -> Result<()> {
        let Some(mut room) = self.room.take() else { return Ok(()) };
        room.check.finish()?;
        ensure(room.is_head_used, "no entry follows a head")?;
        if room.latest.1 <= self.request().until_ms {
            room.coverage.disposed += room.length.saturating_sub(room.latest.0);
        }
        self.coverage.rooms.push(room.coverage);
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Result<Coverage> {
        self.finish_room()?;
        ensure(self.coverage.rooms.len() == self.request().rooms.len(), "a room of the request is missing")?;
        Ok(self.coverage)
    }
}
