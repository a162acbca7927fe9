//! Application services and their room directories. Specification: Application Service API.

use alphorn_model::{Position, Seq, fact::AppserviceFact};

use super::Write;
use crate::{Reader, Result, RoomRow};

/// The rooms of the directory `?1`. If that is null, the rooms of all directories, including the server's own.
const LISTED: &str = "FROM rooms WHERE nid IN ( \
    SELECT room FROM appservice_rooms WHERE instance = ?1 UNION ALL \
    SELECT room FROM appservice_rooms WHERE ?1 IS NULL UNION ALL \
    SELECT nid FROM rooms INDEXED BY rooms_public_by_nid WHERE ?1 IS NULL AND public = 1) AND closed = 0";

/// Returns the id by which clients select the directory of a service's network.
#[must_use]
pub fn instance_id(service: &str, network: &str) -> String {
    format!("{service}|{network}")
}

impl Reader<'_> {
    /// Like [`Reader::public_rooms`] and [`Reader::public_rooms_before`], for the directory of a network, or for all
    /// directories if `instance` is `None`.
    pub fn network_rooms(
        &self,
        instance: Option<&str>,
        from: Option<(u64, i64)>,
        backwards: bool,
        limit: usize,
    ) -> Result<Vec<RoomRow>> {
        let (page, start) = if backwards {
            ("(joined > ?2 OR (joined = ?2 AND nid < ?3)) ORDER BY joined, nid DESC", (0, i64::MAX))
        } else {
            ("(joined < ?2 OR (joined = ?2 AND nid > ?3)) ORDER BY joined DESC, nid", (u64::MAX >> 1, -1))
        };
        let (joined, nid) = from.unwrap_or(start);
        let sql = format!("SELECT nid {LISTED} AND {page} LIMIT ?4");
        let nids: Vec<i64> = self.all(&sql, (instance, joined, nid, limit), |row| row.get(0))?;
        nids.into_iter().filter_map(|nid| self.room_by_nid(nid).transpose()).collect()
    }

    /// Returns the number of rooms that [`Reader::network_rooms`] lists.
    pub fn network_rooms_count(&self, instance: Option<&str>) -> Result<u64> {
        Ok(self.one(&format!("SELECT count(*) {LISTED}"), [instance], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns at most `limit` users whose ids start with `prefix` and follow `after`, and who are joined to a room or
    /// whose membership changed after record `seq`.
    pub fn recent_members_with_prefix(
        &self,
        room: i64,
        prefix: &str,
        after: &str,
        seq: Seq,
        limit: usize,
    ) -> Result<Vec<String>> {
        self.all(
            "SELECT user FROM members WHERE room = ?1 AND user >= max(?2, ?3) AND user <> ?3 AND user < ?4 \
             AND (+membership = 0 OR since > ?5) ORDER BY user LIMIT ?6",
            (room, prefix, after, format!("{prefix}\u{10FFFF}"), Position::end_of(seq).0, limit),
            |row| row.get(0),
        )
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &AppserviceFact) -> Result<()> {
    match fact {
        AppserviceFact::Registered { id, sealed, file_node } => {
            write.run("DELETE FROM appservices WHERE id = ?1 AND sealed IS NULL", [id])?;
            write.run(
                "INSERT INTO appservices VALUES (?1, ?2, ?3, 0, ?4) \
                 ON CONFLICT (id) DO UPDATE SET sealed = excluded.sealed, file_node = excluded.file_node",
                (id, sealed, file_node, write.seq),
            )?
        }
        AppserviceFact::PauseChanged { id, paused } => {
            write.run("UPDATE appservices SET paused = ?2 WHERE id = ?1", (id, paused))?
        }
        AppserviceFact::BacklogDiscarded { id } => {
            write.run("UPDATE appservices SET since = ?2 WHERE id = ?1", (id, write.seq))?
        }
        AppserviceFact::Removed { id } => {
            write.run("UPDATE appservices SET sealed = NULL WHERE id = ?1", [id])?;
            write.run(
                "DELETE FROM appservice_rooms WHERE instance >= ?1 || '|' AND instance < ?1 || '}'",
                [id],
            )?
        }
        AppserviceFact::RoomListed { id, network, room, listed } => {
            let sql = if *listed {
                "INSERT OR IGNORE INTO appservice_rooms SELECT ?1, nid FROM rooms WHERE room_id = ?2"
            } else {
                "DELETE FROM appservice_rooms WHERE instance = ?1 AND room = (SELECT nid FROM rooms WHERE room_id = ?2)"
            };
            write.run(sql, (instance_id(id, network), room.as_str()))?
        }
    };
    Ok(())
}
