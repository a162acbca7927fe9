//! Finds the facts in the log that have ended what an earlier one did: an acknowledgement, a claim, a deletion.
//!
//! The tables only say where to look. If they are damaged, evidence is missed, but none is made up.
//!
//! # How the search stays cheap
//!
//! It reads a person's later records in the order of their file, and stops at the first match. What it has passed is remembered,
//! and a round asks in the order of the log, so it reads each record at most once. Records after the horizon come first:
//! the evidence for an older fact is usually there, because the previous round would otherwise have found it. Each step has a
//! read budget, because it blocks writes.

use std::{
    collections::HashMap,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash},
};

use alphorn_model::{
    Aggregate, Fact, Position, Seq,
    data_map::Category,
    fact::{AccountFact, KeysFact, LogFact, RoomFact},
};

use crate::{Reader, Result, StoreError, gaps::NEVER};

/// The categories of a person's file that have endings, the most frequent first.
const CATEGORIES: [Category; 3] = [Category::Keys, Category::Devices, Category::Account];

/// Why a record could not be judged.
pub(super) enum Halt {
    /// The step has searched enough. The next one continues.
    Pause,
    Failed(StoreError),
}

impl From<StoreError> for Halt {
    fn from(error: StoreError) -> Self {
        Self::Failed(error)
    }
}

/// Something of a person that a fact ends.
#[derive(Clone, Copy, Hash)]
pub(super) enum Ending<'a> {
    /// All data, by a deactivation.
    Account,
    /// A device, with its keys and its inbox.
    Device(&'a str),
    /// The time in which a device did not exist.
    Absence(&'a str),
    /// The dehydrated device, whichever it was.
    DehydratedDevice,
    /// The wait of the messages for a device.
    Delivery(&'a str),
    /// A device's one-time key with this id.
    Claim(&'a str, &'a str),
    /// A device's fallback key of this algorithm.
    Fallback(&'a str, &'a str),
}

/// Hashes stand for the keys of the maps, which can have an entry for every claimed key.
fn hash_of(key: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(key)
}

/// What one round has found.
pub(super) struct Evidence {
    /// The end of the compacted part when the round began.
    horizon: Position,
    /// For each person and ending, the position before which it applies.
    ended_before: HashMap<u64, Position>,
    /// For each person, category and side of the horizon, how far the file was read.
    read_up_to: HashMap<u64, Position>,
    records_left: usize,
}

impl Evidence {
    pub(super) fn new(horizon: Seq) -> Self {
        let horizon = Position::end_of(horizon);
        Self { horizon, ended_before: HashMap::new(), read_up_to: HashMap::new(), records_left: 0 }
    }

    /// Sets how many records the next step may read.
    pub(super) const fn allow(&mut self, records: usize) {
        self.records_left = records;
    }

    pub(super) const fn is_first_examination(&self, position: Position) -> bool {
        position.0 > self.horizon.0
    }

    /// Returns true if the log has one of the endings for the fact at `position`, or the end of the person's account.
    pub(super) fn shows(
        &mut self,
        reader: &Reader<'_>,
        user: &str,
        endings: &[Ending<'_>],
        position: Position,
    ) -> std::result::Result<bool, Halt> {
        let is_known = |this: &Self| {
            endings.iter().chain([&Ending::Account]).any(|ending| this.end_of(user, *ending) > position)
        };
        let before_record = Position(Position::new(position.seq(), 0).0 - 1);

        for (after, up_to) in
            [(before_record.max(self.horizon), Position::END), (before_record, self.horizon)]
        {
            for category in CATEGORIES {
                while !is_known(self) && self.read_next(reader, (user, category), after, up_to)? {}
            }
        }

        Ok(is_known(self) || is_erased(reader, user)?)
    }

    /// Notes which device the next fact about a dehydrated device has ended. That fact does not name it.
    pub(super) fn name_dehydrated_device(&mut self, user: &str, device: &str, created_at: Position) {
        let replaced_at = self.end_of(user, Ending::DehydratedDevice);
        if replaced_at > created_at {
            self.note(user, Ending::Device(device), replaced_at);
        }
    }

    /// Frees the entry of an ending that the round has reached.
    pub(super) fn forget(&mut self, user: &str, ending: Ending<'_>, position: Position) {
        // The other facts of a record can be examined again after a pause.
        if position.index() == 0 && self.end_of(user, ending) == position {
            self.ended_before.remove(&hash_of((user, ending)));
        }
    }

    fn end_of(&self, user: &str, ending: Ending<'_>) -> Position {
        self.ended_before.get(&hash_of((user, ending))).copied().unwrap_or_default()
    }

    fn note(&mut self, user: &str, ending: Ending<'_>, before: Position) {
        let known = self.ended_before.entry(hash_of((user, ending))).or_default();
        *known = before.max(*known);
    }

    /// Reads the next record in a part of a person's file. Returns false if there is none.
    fn read_next(
        &mut self,
        reader: &Reader<'_>,
        (user, category): (&str, Category),
        after: Position,
        up_to: Position,
    ) -> std::result::Result<bool, Halt> {
        let part = hash_of((user, category as u8, up_to));
        let after = self.read_up_to.get(&part).map_or(after, |read| after.max(*read));
        let sql = "SELECT pos FROM person_facts WHERE user = ?1 AND category = ?2 AND pos > ?3 AND pos <= ?4 \
                   ORDER BY pos LIMIT 1";
        let next =
            reader.one(sql, (user, category as u8, after.0, up_to.0), |row| row.get(0).map(Position))?;
        let Some(seq) = next.map(Position::seq) else { return Ok(false) };

        self.records_left = self.records_left.checked_sub(1).ok_or(Halt::Pause)?;
        let record = reader.record(seq)?;
        self.read_up_to.insert(part, Position::end_of(seq));

        let is_own = |aggregate: &Aggregate| matches!(aggregate, Aggregate::User(owner) if owner == user);
        if let Some(record) = record.filter(|record| is_own(&record.aggregate) && record.prev != Some(NEVER))
        {
            for (index, fact) in record.facts.iter().enumerate() {
                self.note_fact(user, fact, Position::new(seq, index));
            }
        }

        Ok(true)
    }

    fn note_fact(&mut self, user: &str, fact: &Fact, position: Position) {
        let mut note = |ending| self.note(user, ending, position);

        match fact {
            Fact::Account(AccountFact::Deactivated { .. }) => note(Ending::Account),
            Fact::Account(AccountFact::DeviceCreated { device, .. }) => note(Ending::Absence(device)),
            Fact::Account(AccountFact::DeviceDeleted { device }) => note(Ending::Device(device)),
            Fact::Keys(KeysFact::OneTimeKeyClaimed { device, key }) => note(Ending::Claim(device, key)),
            Fact::Keys(KeysFact::FallbackKeysUploaded { device, keys }) => {
                keys.keys().for_each(|id| note(Ending::Fallback(device, algorithm_of(id))));
            }
            Fact::Keys(KeysFact::DehydratedDeviceSet { device, .. }) => {
                note(Ending::DehydratedDevice);
                device.iter().for_each(|device| note(Ending::Absence(device)));
            }
            Fact::Keys(KeysFact::ToDeviceReceived { device, up_to }) => {
                self.note(user, Ending::Delivery(device), position.min(Position::new(up_to + 1, 0)));
            }
            _ => {}
        }
    }
}

pub(super) fn algorithm_of(key_id: &str) -> &str {
    key_id.split(':').next().unwrap_or(key_id)
}

/// Returns true if an accepted record of an aggregate has such a fact.
fn record_has(
    reader: &Reader<'_>,
    of: &Aggregate,
    seq: Seq,
    is_wanted: impl Fn(&Fact) -> bool,
) -> Result<bool> {
    let record = reader.record(seq)?.filter(|record| record.aggregate == *of && record.prev != Some(NEVER));

    Ok(record.is_some_and(|record| record.facts.iter().any(is_wanted)))
}

/// Returns true if a record is a person's, and has such a fact.
pub(super) fn person_has(
    reader: &Reader<'_>,
    user: &str,
    seq: Seq,
    is_wanted: impl Fn(&Fact) -> bool,
) -> Result<bool> {
    record_has(reader, &Aggregate::User(user.to_owned()), seq, is_wanted)
}

/// Returns true if a person was erased. That also removes what is written about them later.
pub(super) fn is_erased(reader: &Reader<'_>, user: &str) -> Result<bool> {
    let Some(erasure) = reader.erasure(user)? else { return Ok(false) };

    person_has(reader, user, erasure.changed.seq(), |fact| matches!(fact, Fact::Privacy(_)))
}

/// Returns true if the last record of a room has ended its purge.
pub(super) fn is_purged(reader: &Reader<'_>, room: &str) -> Result<bool> {
    let room = Aggregate::Room(room.to_owned());
    let last = reader.aggregate_seq(&room.key())?;

    record_has(reader, &room, last, |fact| matches!(fact, Fact::Room(RoomFact::PurgeEnded {})))
}

/// Returns true if a later epoch has dropped all one-time keys.
pub(super) fn were_keys_dropped_after(reader: &Reader<'_>, seq: Seq) -> Result<bool> {
    let sql = "SELECT seq FROM epochs WHERE records_lost AND seq > ?1 LIMIT 1";
    let Some(first) = reader.one(sql, [seq], |row| row.get(0))? else { return Ok(false) };

    let drops = |fact: &Fact| matches!(fact, Fact::Log(LogFact::EpochBegan { records_lost: true, .. }));
    record_has(reader, &Aggregate::Server, first, drops)
}
