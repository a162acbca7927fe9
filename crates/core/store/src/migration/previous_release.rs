//! Where the same facts result in other rows than in version 1.0.0.

use std::collections::{HashMap, HashSet};

use alphorn_model::{
    Aggregate, Fact, Position, Record, Seq,
    data_map::{Category, subjects_of},
    fact::{AccountFact, ComplianceFact, KeysFact, LogFact, PrivacyFact, ProvisioningFact, RoomFact},
};
use rusqlite::Connection;

use crate::{
    Reader, Result, StoreError, Write,
    index::{self, exposure::PASSWORD_LOCK, privacy},
};

/// The format and the fingerprint of its tables.
pub(super) const LAYOUT: (u32, &str) = (10, "300a9e202fe8bbae");

/// The tables that are derived again.
pub(super) const REBUILT: &[&str] = &[
    "backup_copies",
    "backup_rooms",
    "backup_sessions",
    "feature_levels",
    "locked_identities",
    "overflowed_inboxes",
    "to_device",
];

/// Returns true if the [`REBUILT`] tables depend on a fact, directly or through other tables.
fn is_needed(fact: &Fact) -> bool {
    match fact {
        Fact::Account(AccountFact::AccountDataSet { kind, .. }) => kind == PASSWORD_LOCK,
        Fact::Account(
            AccountFact::Registered { .. }
            | AccountFact::GuestUpgraded { .. }
            | AccountFact::PasswordChanged { .. }
            | AccountFact::Deactivated { .. }
            | AccountFact::Reactivated { .. }
            | AccountFact::DeviceCreated { .. }
            | AccountFact::DeviceDeleted { .. },
        )
        | Fact::Keys(
            KeysFact::CrossSigningUploaded { .. }
            | KeysFact::DehydratedDeviceSet { .. }
            | KeysFact::ToDeviceSent { .. }
            | KeysFact::ToDeviceReceived { .. }
            | KeysFact::BackupKeysStored { .. }
            | KeysFact::BackupKeysDeleted { .. }
            | KeysFact::BackupDeleted { .. },
        )
        | Fact::Compliance(ComplianceFact::HoldPlaced { .. } | ComplianceFact::HoldReleased { .. })
        | Fact::Log(LogFact::FeatureLevelRaised { .. })
        | Fact::Privacy(PrivacyFact::ContentErased { .. })
        | Fact::Provisioning(ProvisioningFact::PersonChanged { .. }) => true,
        _ => false,
    }
}

/// One pass over the log, in which temporary tables hide all but the [`REBUILT`] ones.
pub(super) struct Replay<'a> {
    connection: &'a Connection,
    /// The ids of the devices that still exist. Messages for others leave no rows.
    devices: HashSet<String>,
    /// The numeric ids of the rooms so far.
    rooms: HashMap<String, i64>,
    /// The people whose erasure was requested so far.
    erased: HashSet<String>,
    next_void: Option<Seq>,
    /// The last record with which messages are added to the files of their senders.
    filed: Seq,
}

fn needs_rebuild(write: &Write<'_>) -> StoreError {
    StoreError::Record {
        seq: write.seq,
        why: "only a rebuild can apply it to the receipts of an erased person".to_owned(),
    }
}

fn void_after(connection: &Connection, seq: Seq) -> Result<Option<Seq>> {
    Reader::new(connection, None).one(
        "SELECT seq FROM main.voids WHERE seq > ?1 ORDER BY seq LIMIT 1",
        [seq],
        |row| row.get(0),
    )
}

impl<'a> Replay<'a> {
    pub(super) fn new(connection: &'a Connection) -> Result<Self> {
        let sql = "SELECT device FROM main.devices UNION ALL SELECT device FROM main.dehydrated_devices";
        let devices =
            Reader::new(connection, None).all(sql, [], |row| row.get::<_, String>(0))?.into_iter().collect();
        Ok(Self {
            connection,
            devices,
            rooms: HashMap::new(),
            erased: HashSet::new(),
            next_void: void_after(connection, 0)?,
            filed: 0,
        })
    }

    pub(super) fn apply(&mut self, seq: Seq, mut record: Record) -> Result<()> {
        let is_void = self.next_void == Some(seq);
        if is_void {
            self.next_void = void_after(self.connection, seq)?;
        }
        for fact in &mut record.facts {
            if let Fact::Keys(KeysFact::ToDeviceSent { transaction, messages }) = fact {
                *transaction = None;
                messages.retain(|message| self.devices.contains(&message.device));
            }
        }
        let first = index::write_of(self.connection, seq, &record);
        for (index, fact) in record.facts.iter().enumerate() {
            let write = Write { pos: Position::new(seq, index), ..first };
            match fact {
                Fact::Account(AccountFact::ReceiptMoved { room, .. }) => {
                    self.make_erasable(
                        &write,
                        room.as_str(),
                        if is_void { Category::Discarded } else { Category::Activity },
                    )?;
                }
                _ if is_void => continue,
                Fact::Keys(KeysFact::ToDeviceReceived { device, .. }) if !self.devices.contains(device) => {
                    continue;
                }
                Fact::Room(RoomFact::Opened { .. }) => {
                    let nid = write.reader().one(
                        "SELECT nid FROM main.rooms WHERE room_id = ?1",
                        [write.subject],
                        |row| row.get::<_, i64>(0),
                    )?;
                    self.rooms.extend(nid.map(|nid| (write.subject.to_owned(), nid)));
                }
                Fact::Privacy(fact) => self.note_erasure(&write, fact)?,
                _ => {}
            }
            if is_needed(fact) {
                index::apply_other_fact(&write, &record, fact)?;
            }
        }
        if privacy::pending::is_due(seq, &record) {
            self.filed = seq;
        }
        Ok(())
    }

    /// Marks a receipt in the file of its owner as something that an erasure removes.
    fn make_erasable(&self, write: &Write<'_>, room: &str, category: Category) -> Result<()> {
        // A receipt of an erased person makes that erasure due again, which only a rebuild can derive.
        if self.erased.contains(write.subject) {
            return Err(needs_rebuild(write));
        }
        let sql = "UPDATE main.person_facts SET room = ?4, erasable = 1 WHERE user = ?1 AND category = ?2 AND pos = ?3";
        write.run(sql, (write.subject, category as u8, write.pos.0, self.rooms.get(room))).map(drop)
    }

    fn note_erasure(&mut self, write: &Write<'_>, fact: &PrivacyFact) -> Result<()> {
        self.filed = write.seq;
        match fact {
            PrivacyFact::ErasureRequested {} => self.erased.extend([write.subject.to_owned()]),
            PrivacyFact::ContentErased { positions } if !write.reader().is_person_held(write.subject)? => {
                // This version names receipts too, and may have written the record on another node or before a downgrade.
                let sql = "SELECT 1 FROM main.person_facts WHERE user = ?1 AND category IN (?2, ?3) AND pos = ?4 AND erasable = 1";
                for position in positions {
                    if write.reader().statement(sql)?.exists((
                        write.subject,
                        Category::Activity as u8,
                        Category::Discarded as u8,
                        position.0,
                    ))? {
                        return Err(needs_rebuild(write));
                    }
                }
                write.run(
                    "DELETE FROM main.receipts WHERE user = ?1 AND room IN (SELECT nid FROM main.rooms)",
                    [write.subject],
                )?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Lets the last messages wait again, if they were filed earlier than this version does it. No table is hidden any more.
    pub(super) fn finish(self) -> Result<()> {
        let (transaction, reader) =
            (self.connection.unchecked_transaction()?, Reader::new(self.connection, None));
        let sql = "SELECT seq FROM log WHERE seq > ?1 AND seq NOT IN voids";
        for seq in reader.all(sql, [self.filed], |row| row.get(0))? {
            let Some(record) = reader.record(seq)? else { continue };
            for (index, fact) in record.facts.iter().enumerate() {
                let (Fact::Room(RoomFact::Event(event)), Aggregate::Room(room)) = (fact, &record.aggregate)
                else {
                    continue;
                };
                let (pos, time) = (Position::new(seq, index).0, event.original_time.unwrap_or(record.time));
                for subject in
                    subjects_of(&record.aggregate, fact).iter().filter(|it| it.category == Category::Messages)
                {
                    let sql = "DELETE FROM person_facts WHERE user = ?1 AND category = ?2 AND pos = ?3";
                    reader.statement(sql)?.execute((&subject.user, subject.category as u8, pos))?;
                    privacy::pending::add(self.connection, pos, &subject.user, Some(room), time)?;
                }
            }
        }
        Ok(transaction.commit()?)
    }
}
