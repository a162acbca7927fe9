//! To-device messages that wait for delivery. Specification: Client-Server API, "Send-to-Device messaging".

use std::collections::BTreeMap;

use alphorn_model::{Position, RawJson, Seq, fact::ToDeviceMessage};

use rusqlite::Params;

use super::{Write, raw, room_servers::server_of};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// Most messages that wait for one device, and their size. The limits are approximate. If they are exceeded, the oldest
/// messages of the sender with the most messages are deleted. A device that was offline for so long restores keys from
/// the backup or requests them.
const INBOX_MAX: u64 = 20_000;
const INBOX_BYTES_MAX: u64 = 32 << 20;
/// The same limits for one sender.
const SENDER_MAX: u64 = 10_000;
const SENDER_BYTES_MAX: u64 = 8 << 20;
/// If no user of a server has this fraction of its messages, the server as a whole loses some.
const SENDER_FRACTION: u64 = 16;
/// Most bytes of messages in one read. The messages of one record are never split.
const READ_BYTES_MAX: u64 = 1 << 20;
/// Most transactions that are stored for one device. Clients retry only their latest ones.
const TRANSACTIONS_MAX: usize = 1_000;
/// Limits are enforced in every record with a multiple of this number, so that all nodes do the same.
const RECORDS_PER_TRIM: Seq = 64;

/// A message that waits for a device.
#[derive(Debug, Clone)]
pub struct QueuedMessage {
    /// The record with the message.
    pub seq: Seq,
    /// The sender.
    pub sender: String,
    /// The type.
    pub kind: String,
    /// The content.
    pub content: RawJson,
}

/// The result of one read.
#[derive(Debug, Clone)]
pub struct QueuedMessages {
    /// The messages, oldest first.
    pub messages: Vec<QueuedMessage>,
    /// The last record that was read completely.
    pub up_to: Seq,
}

impl Reader<'_> {
    /// Returns messages for a device from records in `(after, up_to]`: at most `limit`, and about one mebibyte. The
    /// messages of one record are never split, so that a token can refer to the position.
    pub fn to_device(
        &self,
        user: &str,
        device: &str,
        after: Seq,
        up_to: Seq,
        limit: usize,
    ) -> Result<QueuedMessages> {
        if self.is_unchanged(Kind::Inbox.of_user(user), after)? {
            return Ok(QueuedMessages { messages: Vec::new(), up_to });
        }
        let up_to = self.to_device_end(user, device, after, up_to, limit)?;
        let rows = self.all(
            "SELECT pos, sender, kind, content FROM to_device WHERE user = ?1 AND device = ?2 AND pos > ?3 AND pos <= ?4 \
             ORDER BY pos, sub",
            (user, device, Position::end_of(after).0, Position::end_of(up_to).0),
            map_row,
        )?;
        let messages = rows.into_iter().map(|(pos, sender, kind, content)| {
            Ok(QueuedMessage { seq: pos.seq(), sender, kind, content: raw(content)? })
        });
        Ok(QueuedMessages { messages: messages.collect::<Result<_>>()?, up_to })
    }

    /// Returns the last record in `(after, up_to]` whose messages fit into one read.
    fn to_device_end(&self, user: &str, device: &str, after: Seq, up_to: Seq, limit: usize) -> Result<Seq> {
        // One more message shows whether the last record is complete.
        let sizes = self.all(
            "SELECT pos, octet_length(content) FROM to_device WHERE user = ?1 AND device = ?2 AND pos > ?3 \
             AND pos <= ?4 ORDER BY pos, sub LIMIT ?5",
            (user, device, Position::end_of(after).0, Position::end_of(up_to).0, limit.saturating_add(1)),
            |row| Ok((Position(row.get(0)?).seq(), row.get::<_, u64>(1)?)),
        )?;
        let (mut bytes, mut complete) = (0_u64, None);
        for (index, (seq, size)) in sizes.iter().enumerate() {
            if let Some((before, _)) = index.checked_sub(1).and_then(|before| sizes.get(before))
                && before != seq
            {
                complete = Some(*before);
            }
            bytes = bytes.saturating_add(*size);
            if index >= limit || bytes > READ_BYTES_MAX {
                // The first record is always returned.
                return Ok(complete.unwrap_or(*seq));
            }
        }
        Ok(up_to)
    }

    /// Returns true if messages from records up to `up_to` wait for a device.
    pub fn has_to_device_messages(&self, user: &str, device: &str, up_to: Seq) -> Result<bool> {
        let oldest =
            self.cached_one(QueryKey::new("inbox", 0, user, device), Kind::Inbox.of_user(user), || {
                let sql = "SELECT pos FROM to_device WHERE user = ?1 AND device = ?2 ORDER BY pos LIMIT 1";
                self.one(sql, (user, device), |row| row.get(0).map(Position))
            })?;
        Ok(oldest.is_some_and(|oldest| oldest.seq() <= up_to))
    }

    /// Returns the servers whose users have messages waiting for a device, with the number and size of these.
    pub fn inbox_by_server(&self, user: &str, device: &str) -> Result<Vec<(String, u64, u64)>> {
        self.all(
            "SELECT substr(sender, instr(sender, ':') + 1), sum(messages), sum(bytes) FROM to_device_totals \
             WHERE user = ?1 AND device = ?2 GROUP BY 1",
            (user, device),
            |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)),
        )
    }

    /// Returns true if the messages of a client's transaction were already sent.
    pub fn to_device_transaction(&self, user: &str, device: &str, id: &str) -> Result<bool> {
        self.one(
            "SELECT 1 FROM to_device_transactions WHERE user = ?1 AND device = ?2 AND id = ?3",
            (user, device, id),
            |_| Ok(()),
        )
        .map(|found| found.is_some())
    }
}

fn map_row(row: &rusqlite::Row<'_>) -> rusqlite::Result<(Position, String, String, String)> {
    Ok((Position(row.get(0)?), row.get(1)?, row.get(2)?, row.get(3)?))
}

pub(super) fn send(
    write: &Write<'_>,
    transaction: Option<&(String, String)>,
    messages: &[ToDeviceMessage],
) -> Result<()> {
    if let Some((device, id)) = transaction {
        write.run(
            "INSERT OR REPLACE INTO to_device_transactions VALUES (?1, ?2, ?3, ?4)",
            (write.subject, device, id, write.pos.0),
        )?;
        if write.seq.is_multiple_of(RECORDS_PER_TRIM) {
            trim(write, "to_device_transactions", (write.subject, device), TRANSACTIONS_MAX)?;
        }
    }
    // Each device has its own numbers, which stay the same when compaction removes the messages for others.
    let mut counts = BTreeMap::<_, usize>::new();
    for message in messages {
        let sub =
            *counts.entry((&message.user, &message.device)).and_modify(|count| *count += 1).or_default();
        // Deleted devices receive nothing. The order of the log decides whether a device was deleted before.
        let sent = write.run(
            "INSERT INTO to_device SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7 WHERE EXISTS ( \
             SELECT 1 FROM devices WHERE user = ?1 AND device = ?2 UNION ALL \
             SELECT 1 FROM dehydrated_devices WHERE user = ?1 AND device = ?2)",
            (
                message.user.as_str(),
                &message.device,
                write.pos.0,
                sub,
                write.subject,
                &message.kind,
                message.content.get(),
            ),
        )?;
        if sent > 0 {
            let inbox = (message.user.as_str(), message.device.as_str());
            let bytes = i64::try_from(message.content.get().len()).unwrap_or(i64::MAX);
            count(write, inbox, write.subject, 1, bytes)?;
            if write.seq.is_multiple_of(RECORDS_PER_TRIM) {
                enforce_limits(write, inbox)?;
            }
        }
    }
    Ok(())
}

/// A device, as user id and device id.
type Inbox<'a> = (&'a str, &'a str);

/// Adds to the number and size of a sender's messages in an inbox. Negative numbers subtract.
fn count(write: &Write<'_>, inbox: Inbox<'_>, sender: &str, messages: i64, bytes: i64) -> Result<()> {
    write.run(
        "INSERT INTO to_device_totals VALUES (?1, ?2, ?3, max(?4, 0), max(?5, 0)) \
         ON CONFLICT (user, device, sender) DO UPDATE SET messages = max(messages + ?4, 0), \
         bytes = max(bytes + ?5, 0)",
        (inbox.0, inbox.1, sender, messages, bytes),
    )?;
    if messages < 0 {
        write.run(
            "DELETE FROM to_device_totals WHERE user = ?1 AND device = ?2 AND messages = 0",
            (inbox.0, inbox.1),
        )?;
    }
    Ok(())
}

/// Enforces the approximate limits of an inbox, for each sender and in total.
fn enforce_limits(write: &Write<'_>, inbox: Inbox<'_>) -> Result<()> {
    // Each round halves the messages of the largest sender, so a few rounds are enough.
    for _ in 0..32 {
        let totals: Vec<(String, u64, u64)> = write.reader().all(
            "SELECT sender, messages, bytes FROM to_device_totals WHERE user = ?1 AND device = ?2 ORDER BY sender",
            inbox,
            |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)),
        )?;
        let messages = totals.iter().map(|(_, messages, _)| *messages);
        let bytes = totals.iter().map(|(_, _, bytes)| *bytes);
        let too_many = messages.clone().sum::<u64>() > INBOX_MAX || messages.max() > Some(SENDER_MAX);
        let too_large = bytes.clone().sum::<u64>() > INBOX_BYTES_MAX || bytes.max() > Some(SENDER_BYTES_MAX);
        if !too_large && !too_many {
            return Ok(());
        }
        let Some((sender, messages)) = largest_sender(&totals, server_of(inbox.0), too_large) else {
            return Ok(());
        };
        drop_oldest(write, inbox, sender, messages)?;
        write.run("INSERT OR IGNORE INTO overflowed_inboxes VALUES (?1, ?2)", inbox)?;
    }
    Ok(())
}

/// Returns the user or server that loses messages, and their number. Another server can invent senders, so its users
/// count as one.
fn largest_sender<'a>(
    totals: &'a [(String, u64, u64)],
    own_server: &str,
    by_bytes: bool,
) -> Option<(&'a str, u64)> {
    let size = |total: &&(String, u64, u64)| if by_bytes { total.2 } else { total.1 };
    let largest = totals.iter().max_by_key(size)?;
    if size(&largest) > if by_bytes { SENDER_BYTES_MAX } else { SENDER_MAX } {
        return Some((&largest.0, largest.1));
    }
    let mut groups = BTreeMap::<&str, Vec<_>>::new();
    for total in totals {
        let server = server_of(&total.0);
        groups.entry(if server == own_server { &total.0 } else { server }).or_default().push(total);
    }
    let sum = |senders: &[&(String, u64, u64)]| senders.iter().map(size).sum::<u64>();
    let (name, senders) = groups.into_iter().max_by_key(|(_, senders)| sum(senders))?;
    let largest = senders.iter().copied().max_by_key(size)?;
    Some(if size(&largest) * SENDER_FRACTION >= sum(&senders) {
        (&largest.0, largest.1)
    } else {
        (name, senders.iter().map(|total| total.1).sum())
    })
}

/// Deletes the older half of the messages of a user, or of all users of a server, in an inbox.
fn drop_oldest(write: &Write<'_>, inbox: Inbox<'_>, sender: &str, messages: u64) -> Result<()> {
    const IS_SENDER: &str = "?3 IN (sender, substr(sender, instr(sender, ':') + 1))";
    let last: Option<(i64, i64)> = write.reader().one(
        &format!(
            "SELECT pos, sub FROM to_device WHERE user = ?1 AND device = ?2 AND {IS_SENDER} ORDER BY pos, sub \
             LIMIT 1 OFFSET ?4"
        ),
        (inbox.0, inbox.1, sender, messages / 2),
        |row| Ok((row.get(0)?, row.get(1)?)),
    )?;
    let Some((pos, sub)) = last else { return Ok(()) };
    remove(
        write,
        inbox,
        &format!("{IS_SENDER} AND (pos, sub) <= (?4, ?5)"),
        (inbox.0, inbox.1, sender, pos, sub),
    )
}

/// Deletes the messages of an inbox that match a condition, and subtracts them from the totals.
fn remove(write: &Write<'_>, inbox: Inbox<'_>, condition: &str, params: impl Params + Copy) -> Result<()> {
    let rows = format!("FROM to_device WHERE user = ?1 AND device = ?2 AND {condition}");
    let deleted: Vec<(String, i64, i64)> = write.reader().all(
        &format!("SELECT sender, count(*), sum(octet_length(content)) {rows} GROUP BY sender"),
        params,
        |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)),
    )?;
    write.run(&format!("DELETE {rows}"), params)?;
    for (sender, messages, bytes) in deleted {
        count(write, inbox, &sender, -messages, -bytes)?;
    }
    Ok(())
}

/// Deletes the oldest rows of a device, except the latest `keep`.
fn trim(write: &Write<'_>, table: &str, (user, device): (&str, &str), keep: usize) -> Result<()> {
    write.run(
        &format!(
            "DELETE FROM {table} WHERE user = ?1 AND device = ?2 AND pos < (SELECT pos FROM {table} \
             WHERE user = ?1 AND device = ?2 ORDER BY pos DESC LIMIT 1 OFFSET ?3)"
        ),
        (user, device, keep),
    )?;
    Ok(())
}

pub(super) fn receive(write: &Write<'_>, device: &str, up_to: Seq) -> Result<()> {
    let inbox = (write.subject, device);
    remove(write, inbox, "pos <= ?3", (inbox.0, inbox.1, Position::end_of(up_to).0))
}

/// Deletes those messages of the fact at a position that still wait for their devices.
pub(super) fn withdraw(write: &Write<'_>, position: Position, messages: &[ToDeviceMessage]) -> Result<()> {
    messages.iter().try_for_each(|message| {
        let inbox = (message.user.as_str(), message.device.as_str());
        remove(write, inbox, "pos = ?3", (inbox.0, inbox.1, position.0))
    })
}

#[cfg(test)]
mod tests;
