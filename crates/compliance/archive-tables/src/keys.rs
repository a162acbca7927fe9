//! The archivers, and which messages lack a key.

use alphorn_model::{
    RawJson, TimestampMs,
    fact::{ArchiveFact, KeyGap},
};
use alphorn_store::{Reader, Result, Write};
use serde::Deserialize;

use super::{earlier_messages, journal, review};

/// The version of the key backup of the archive's account, which has no other.
pub const ARCHIVE_BACKUP_VERSION: u64 = 1;

/// A device of the archive's account.
#[derive(Debug, Clone)]
pub struct StoredArchiver {
    /// The device id.
    pub device: String,
    /// The last recorded request.
    pub seen_at: TimestampMs,
    /// The number of its latest upload of one-time keys.
    pub upload: u64,
}

/// The encrypted messages that were sent in the rooms of a class while it was archived.
#[derive(Debug, Clone)]
pub struct ArchiveCount {
    /// The id of the class.
    pub class: String,
    /// The number of messages that were checked.
    pub messages: u64,
    /// The number of those whose key is not in the archive.
    pub missing: u64,
}

/// Returns the index of the first message that an entry of a key backup opens.
fn first_index(entry: &RawJson) -> Option<u32> {
    #[derive(Deserialize)]
    struct Entry {
        first_message_index: u32,
    }
    serde_json::from_str::<Entry>(entry.get()).ok().map(|entry| entry.first_message_index)
}

/// Queries about archivers and keys.
#[easy_ext::ext(KeyQueries)]
pub impl Reader<'_> {
    /// Returns the archivers, starting with the one that was seen last.
    fn archivers(&self) -> Result<Vec<StoredArchiver>> {
        self.archive_user()?.map_or(Ok(Vec::new()), |user| self.archivers_of(&user))
    }

    /// Like `archivers`, for the devices of the archive's account or of the supervisor.
    fn archivers_of(&self, user: &str) -> Result<Vec<StoredArchiver>> {
        self.all(
            "SELECT a.device, a.seen_at, a.upload FROM archivers a WHERE EXISTS (SELECT 1 FROM devices d \
             WHERE d.user = ?1 AND d.device = a.device) ORDER BY a.seen_at DESC, a.device",
            [user],
            |row| Ok(StoredArchiver { device: row.get(0)?, seen_at: row.get(1)?, upload: row.get(2)? }),
        )
    }

    /// Returns the sealed key of a Megolm session, as an entry of a key backup.
    fn sealed_key(&self, room_id: &str, session_id: &str) -> Result<Option<RawJson>> {
        let Some(user) = self.archive_user()? else { return Ok(None) };
        self.backup_session(&user, ARCHIVE_BACKUP_VERSION, room_id, session_id)
    }

    /// Returns true if the archive has the key of a message.
    fn has_sealed_key(&self, room_id: &str, session_id: &str, index: u32) -> Result<bool> {
        let first = self.sealed_key(room_id, session_id)?.as_ref().and_then(first_index);
        Ok(first.is_some_and(|first| first <= index))
    }

    /// Returns the numbers of checked messages of each class that has any.
    fn archive_counts(&self) -> Result<Vec<ArchiveCount>> {
        self.all("SELECT class, messages, missing FROM archive_counts ORDER BY class", [], |row| {
            Ok(ArchiveCount { class: row.get(0)?, messages: row.get(1)?, missing: row.get(2)? })
        })
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &ArchiveFact) -> Result<()> {
    match fact {
        ArchiveFact::Installed { .. } => {
            write.run("INSERT INTO archive_checks VALUES (0, ?1) ON CONFLICT DO NOTHING", [write.seq])?;
        }
        ArchiveFact::KeyReplaced { .. } => {
            write.run("DELETE FROM archive_shares", [])?;
        }
        ArchiveFact::ArchiverSeen { device, upload } => {
            write
                .run("INSERT OR REPLACE INTO archivers VALUES (?1, ?2, ?3)", (device, write.time, upload))?;
        }
        ArchiveFact::ShareProved { number, proved_at } => {
            write.run("INSERT OR REPLACE INTO archive_shares VALUES (?1, ?2)", (number, proved_at))?;
        }
        ArchiveFact::Checked { up_to, messages, gaps } => {
            write.run("INSERT OR REPLACE INTO archive_checks VALUES (0, ?1)", [up_to])?;
            for (class, count) in messages {
                write.run(
                    "INSERT INTO archive_counts VALUES (?1, ?2, 0) \
                     ON CONFLICT (class) DO UPDATE SET messages = messages + ?2",
                    (class, count),
                )?;
            }
            gaps.iter().try_for_each(|gap| open_gap(write, gap))?;
        }
        ArchiveFact::EarlierMessagesCounted { room, up_to, messages } => {
            earlier_messages::add(write, room, *up_to, messages)?;
        }
        ArchiveFact::SupervisorInstalled { .. } => review::install(write)?,
        ArchiveFact::ReviewRulesChanged { rules } => review::set_rules(write, rules)?,
        ArchiveFact::MessagesRead { up_to, messages, unreadable } => {
            review::advance(write, *up_to, *messages, *unreadable)?;
        }
        ArchiveFact::MessagesSelected { excerpts, items, left_out } => {
            review::enqueue(write, excerpts, items, left_out)?;
        }
        ArchiveFact::ReviewDecided { position, by, outcome, note } => {
            review::decide(write, *position, by, *outcome, note)?;
        }
    }
    Ok(())
}

/// Notes a message without a key, unless the key has arrived since the check.
fn open_gap(write: &Write<'_>, gap: &KeyGap) -> Result<()> {
    if write.reader().has_sealed_key(&gap.room, &gap.session, gap.index)? {
        return Ok(());
    }
    let row = (gap.position.0, &gap.room, &gap.session, gap.index, &gap.class);
    let added =
        write.run("INSERT INTO archive_gaps VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT DO NOTHING", row)?;
    write.run("UPDATE archive_counts SET missing = missing + ?2 WHERE class = ?1", (&gap.class, added))?;
    Ok(())
}

/// Removes the gaps that new entries of a key backup close, if it is the archive's.
pub(super) fn close_gaps(write: &Write<'_>, sessions: &[(String, String, RawJson)]) -> Result<()> {
    const GAPS: &str = "FROM archive_gaps WHERE room = ?1 AND session = ?2 AND message_index >= ?3";
    let reader = write.reader();
    if reader.archive_user()?.as_deref() != Some(write.subject) {
        return Ok(());
    }
    for (room, session, entry) in sessions {
        journal::add_receipt(write, room)?;
        let Some(first) = first_index(entry) else { continue };
        earlier_messages::close_gaps(write, room, session, first)?;
        let closed: Vec<(String, u64)> = reader.all(
            &format!("SELECT class, count(*) {GAPS} GROUP BY class"),
            (room, session, first),
            |row| Ok((row.get(0)?, row.get(1)?)),
        )?;
        for row in closed {
            write.run("UPDATE archive_counts SET missing = missing - ?2 WHERE class = ?1", row)?;
        }
        write.run(&format!("DELETE {GAPS}"), (room, session, first))?;
    }
    Ok(())
}
