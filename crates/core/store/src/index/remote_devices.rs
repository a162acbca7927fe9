//! What is known about the device lists of other servers' users, and which of their to-device messages have arrived. The
//! keys are in the same tables as those of local users. Specification: Server-Server API, "Device Management".

use alphorn_model::{Seq, TimestampMs, fact::RemoteKeysFact};

use super::{Write, outgoing, room_servers::server_of};
use crate::{Reader, Result};

/// How long the ids of received messages are remembered.
const MESSAGE_ID_LIFETIME_MS: TimestampMs = 30 * 86_400_000;

/// The state of the stored device list of a remote user.
#[derive(Debug, Clone, Copy, Default)]
pub struct RemoteDeviceList {
    /// The stream id of the last change that it contains.
    pub stream_id: u64,
    /// The last record before the whole list was requested; 0 if it never was.
    pub fetched_after: Seq,
    /// Whether changes are known to be missing.
    pub is_stale: bool,
    /// The last record that changed this state.
    pub changed_in: Seq,
    /// The time of that record.
    pub changed_at: TimestampMs,
}

impl Reader<'_> {
    /// Returns the state of a remote user's device list.
    pub fn remote_device_list(&self, user: &str) -> Result<RemoteDeviceList> {
        let sql =
            "SELECT stream_id, fetched_after, stale, seq, time FROM remote_device_lists WHERE user = ?1";
        let found = self.one(sql, [user], |row| {
            Ok(RemoteDeviceList {
                stream_id: row.get(0)?,
                fetched_after: row.get(1)?,
                is_stale: row.get(2)?,
                changed_in: row.get(3)?,
                changed_at: row.get(4)?,
            })
        })?;
        Ok(found.unwrap_or_default())
    }

    /// Returns the first server after `after` that has users with stale device lists.
    pub fn next_server_with_stale_lists(&self, after: &str) -> Result<Option<String>> {
        let sql = "SELECT server FROM remote_device_lists INDEXED BY stale_device_lists WHERE stale = 1 AND server > ?1 \
                   ORDER BY server LIMIT 1";
        self.one(sql, [after], |row| row.get(0))
    }

    /// Returns at most `limit` users of a server after `after` whose device lists are stale.
    pub fn users_with_stale_lists(&self, server: &str, after: &str, limit: usize) -> Result<Vec<String>> {
        self.all(
            "SELECT user FROM remote_device_lists INDEXED BY stale_device_lists WHERE stale = 1 AND server = ?1 \
             AND user > ?2 ORDER BY user LIMIT ?3",
            (server, after, limit),
            |row| row.get(0),
        )
    }

    /// Returns true if to-device messages with this id have arrived from a server.
    pub fn has_received_messages(&self, server: &str, id: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM received_messages WHERE server = ?1 AND id = ?2";
        Ok(self.one(sql, (server, id), |_| Ok(()))?.is_some())
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &RemoteKeysFact) -> Result<()> {
    let user = write.subject;
    let set_state = |stream_id: Option<u64>, fetched_after: Option<Seq>, is_stale: bool| {
        write.run(
            "INSERT INTO remote_device_lists VALUES (?1, ?2, coalesce(?3, 0), coalesce(?4, 0), ?5, ?6, ?7) \
             ON CONFLICT (user) DO UPDATE SET stream_id = coalesce(?3, stream_id), \
             fetched_after = coalesce(?4, fetched_after), stale = ?5, seq = ?6, time = ?7",
            (user, server_of(user), stream_id, fetched_after, is_stale, write.seq, write.time),
        )
    };
    match fact {
        RemoteKeysFact::ListUpdated { stream_id, fetched_after } => {
            set_state(Some(*stream_id), *fetched_after, false)?;
        }
        RemoteKeysFact::ListBecameStale {} => {
            set_state(None, None, true)?;
        }
        RemoteKeysFact::DeviceRemoved { device } => {
            for table in ["device_keys", "fallback_keys"] {
                write.run(&format!("DELETE FROM {table} WHERE user = ?1 AND device = ?2"), (user, device))?;
            }
        }
        RemoteKeysFact::MessagesArrived { id } => {
            write.run(
                "DELETE FROM received_messages WHERE (server, id) IN (SELECT server, id FROM received_messages \
                 INDEXED BY received_messages_by_time WHERE time < ?1 ORDER BY time, server, id LIMIT 4)",
                [write.time.saturating_sub(MESSAGE_ID_LIFETIME_MS)],
            )?;
            let sql = "INSERT OR REPLACE INTO received_messages VALUES (?1, ?2, ?3)";
            write.run(sql, (server_of(user), id, write.time))?;
        }
        RemoteKeysFact::MessagesQueued { server, .. } => outgoing::add_messages(write, server.as_str())?,
    }
    Ok(())
}
