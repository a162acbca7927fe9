//! Media: the metadata of uploaded files, and which events refer to them. The contents are in the media storage.

use alphorn_model::{Position, fact::MediaFact, feature_level::FIFTH};

use super::{
    Write,
    file_references::{ENCRYPTED, attachments, avatar_of, files},
    timeline::Head,
};
use crate::{Reader, Result};

/// An uploaded file, or an id that was reserved for one.
#[derive(Debug, Clone)]
pub struct MediaRow {
    /// The id; for the copy of another server's file, `server/id`.
    pub id: String,
    /// The uploader; for the copy of another server's file, that server.
    pub user: String,
    /// When it was reserved or uploaded, in milliseconds since the Unix epoch.
    pub created_at: u64,
    /// When a reservation expires.
    pub expires_at: Option<u64>,
    /// The content type, according to the client.
    pub content_type: Option<String>,
    /// The file name, according to the client.
    pub file_name: Option<String>,
    /// The size in bytes.
    pub size_bytes: Option<u64>,
    /// The SHA-256 hash in hexadecimal.
    pub sha256: Option<String>,
    /// The key in the media storage; `None` if the id is only reserved.
    pub object: Option<String>,
    /// Whether it is quarantined.
    pub quarantined: bool,
    /// Whether all messages with it were deleted. It can no longer be downloaded, and its content will be removed.
    pub deleted: bool,
    /// Whether it was deleted, and a hold or class keeps its content. It then counts as removed everywhere else.
    pub hidden: bool,
}

impl MediaRow {
    /// Returns true if the alert service has taken the file over from its uploader.
    #[must_use]
    pub fn is_adopted(&self) -> bool {
        alphorn_model::alert::is_service(&self.user, &self.user)
    }

    /// Returns true if this is the copy of another server's file.
    #[must_use]
    pub fn is_remote(&self) -> bool {
        self.id.contains('/')
    }
}

/// The name under which the totals of all other servers' files are stored.
const REMOTE: &str = "/";

/// The value of `deleted` for a hidden file.
const HIDDEN: i64 = 2;

const COLUMNS: &str = "id, user, created_at, expires_at, content_type, file_name, size_bytes, sha256, object, quarantined, deleted";

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<MediaRow> {
    Ok(MediaRow {
        id: row.get(0)?,
        user: row.get(1)?,
        created_at: row.get(2)?,
        expires_at: row.get(3)?,
        content_type: row.get(4)?,
        file_name: row.get(5)?,
        size_bytes: row.get(6)?,
        sha256: row.get(7)?,
        object: row.get(8)?,
        quarantined: row.get(9)?,
        deleted: row.get(10)?,
        hidden: row.get::<_, i64>(10)? == HIDDEN,
    })
}

impl Reader<'_> {
    /// Returns a file by its id.
    pub fn media_row(&self, id: &str) -> Result<Option<MediaRow>> {
        Ok(self.media_row_even_if_hidden(id)?.filter(|file| !file.hidden))
    }

    /// Returns the size of a user's files that only a hold or class keeps.
    pub fn hidden_media_bytes(&self, user: &str) -> Result<u64> {
        let sql = "SELECT bytes FROM hidden_media_totals WHERE user = ?1";
        Ok(self.one(sql, [user], |row| row.get(0))?.unwrap_or(0))
    }

    /// Like [`Reader::media_row`], including files that only a hold or class keeps.
    pub fn media_row_even_if_hidden(&self, id: &str) -> Result<Option<MediaRow>> {
        self.one(&format!("SELECT {COLUMNS} FROM media WHERE id = ?1"), [id], row)
    }

    /// Returns at most `limit` files after `id`, including hidden ones, in alphabetical order.
    pub fn media_after(&self, id: &str, limit: usize) -> Result<Vec<MediaRow>> {
        self.all(&format!("SELECT {COLUMNS} FROM media WHERE id > ?1 ORDER BY id LIMIT ?2"), (id, limit), row)
    }

    /// Returns the number of a user's reservations that are valid at `now_ms` and not used.
    pub fn media_pending(&self, user: &str, now_ms: u64) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM media INDEXED BY media_reserved WHERE user = ?1 AND object IS NULL AND expires_at > ?2 LIMIT 1000)";
        Ok(self.one(sql, (user, now_ms), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the room that the uploader of a file named.
    pub fn media_room(&self, id: &str) -> Result<Option<String>> {
        self.one("SELECT room FROM media_rooms WHERE id = ?1", [id], |row| row.get(0))
    }

    /// Returns the SHA-256 hash of the upload with this key in the media storage.
    pub fn hash_of_object(&self, object: &str) -> Result<Option<String>> {
        let sql = "SELECT sha256 FROM media INDEXED BY media_by_object WHERE object = ?1 LIMIT 1";
        Ok(self.one(sql, [object], |row| row.get::<_, Option<String>>(0))?.flatten())
    }

    /// Returns the id of the file with this key in the media storage.
    pub fn media_of_object(&self, object: &str) -> Result<Option<String>> {
        self.one("SELECT id FROM media INDEXED BY media_by_object WHERE object = ?1", [object], |row| {
            row.get(0)
        })
    }

    /// Returns true if any file has this key in the media storage.
    pub fn object_is_used(&self, object: &str) -> Result<bool> {
        self.one("SELECT 1 FROM media INDEXED BY media_by_object WHERE object = ?1", [object], |_| Ok(()))
            .map(|found| found.is_some())
    }
}

/// The number and size of a user's files.
#[derive(Debug, Clone)]
pub struct MediaTotal {
    /// The user.
    pub user: String,
    /// The number of files.
    pub files: u64,
    /// The total size in bytes.
    pub bytes: u64,
}

fn total_row(row: &rusqlite::Row<'_>) -> rusqlite::Result<MediaTotal> {
    Ok(MediaTotal { user: row.get(0)?, files: row.get(1)?, bytes: row.get(2)? })
}

impl Reader<'_> {
    /// Returns the number and size of a user's files.
    pub fn media_total(&self, user: &str) -> Result<Option<MediaTotal>> {
        self.one("SELECT user, files, bytes FROM media_totals WHERE user = ?1", [user], total_row)
    }

    /// Returns the size of all copies of other servers' files in bytes.
    pub fn remote_media_bytes(&self) -> Result<u64> {
        Ok(self.media_total(REMOTE)?.map_or(0, |total| total.bytes))
    }

    /// Returns at most `limit` servers with the number and size of their copied files, largest first.
    pub fn remote_media_totals(&self, limit: usize) -> Result<Vec<MediaTotal>> {
        self.all(
            "SELECT user, files, bytes FROM media_totals INDEXED BY media_of_servers \
             WHERE substr(user, 1, 1) != '@' AND user NOT IN ('', '/') ORDER BY bytes DESC, user DESC LIMIT ?1",
            [limit],
            total_row,
        )
    }

    /// Returns the id of the oldest copy of a server's files that is not quarantined.
    pub fn oldest_remote_media(&self, server: &str) -> Result<Option<String>> {
        self.one(
            "SELECT id FROM media INDEXED BY media_by_user WHERE user = ?1 AND quarantined = 0 AND deleted < 2 \
             ORDER BY created_at, id LIMIT 1",
            [server],
            |row| row.get(0),
        )
    }

    /// Returns at most `limit` users with the number and size of their files, largest first, after `(bytes, user)`.
    pub fn media_totals_after(&self, after: Option<(u64, &str)>, limit: usize) -> Result<Vec<MediaTotal>> {
        let (bytes, user) = after.unwrap_or((i64::MAX as u64, "\u{10FFFF}"));
        self.all(
            "SELECT user, files, bytes FROM media_totals INDEXED BY media_by_size \
             WHERE (bytes, user) < (?1, ?2) AND user NOT IN ('', '/') ORDER BY bytes DESC, user DESC LIMIT ?3",
            (bytes, user, limit),
            total_row,
        )
    }

    /// Returns at most `limit` files and reservations of a user before `(created_at, id)`, newest first.
    pub fn media_of(&self, user: &str, before: Option<(u64, &str)>, limit: usize) -> Result<Vec<MediaRow>> {
        let (at, id) = before.unwrap_or((i64::MAX as u64, ""));
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM media INDEXED BY media_by_user WHERE user = ?1 AND deleted < 2 \
                 AND (created_at, id) < (?2, ?3) ORDER BY created_at DESC, id DESC LIMIT ?4"
            ),
            (user, at, id, limit),
            row,
        )
    }

    /// Returns the ids of at most `limit` files whose messages were deleted and whose content is to be removed.
    pub fn media_deleted(&self, limit: usize) -> Result<Vec<String>> {
        self.all(
            "SELECT id FROM media INDEXED BY media_deleted WHERE deleted = 1 ORDER BY id LIMIT ?1",
            [limit],
            |row| row.get(0),
        )
    }

    /// Returns at most `limit` hidden files after `id`, in alphabetical order.
    pub fn media_hidden(&self, id: &str, limit: usize) -> Result<Vec<MediaRow>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM media INDEXED BY media_hidden WHERE deleted = 2 AND id > ?1 ORDER BY id LIMIT ?2"
        );
        self.all(&sql, (id, limit), row)
    }

    /// Returns at most `limit` files of a user after `(created_at, id)`, including hidden ones, oldest first.
    pub fn media_uploaded_by(&self, user: &str, after: (u64, &str), limit: usize) -> Result<Vec<MediaRow>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM media INDEXED BY media_by_user WHERE user = ?1 AND (created_at, id) > (?2, ?3) \
             ORDER BY created_at, id LIMIT ?4"
        );
        self.all(&sql, (user, after.0, after.1, limit), row)
    }

    /// Returns at most `limit` quarantined files after `id`, in alphabetical order.
    pub fn media_quarantined(&self, id: &str, limit: usize) -> Result<Vec<MediaRow>> {
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM media INDEXED BY media_quarantined WHERE quarantined = 1 AND id > ?1 \
                 AND deleted < 2 ORDER BY id LIMIT ?2"
            ),
            (id, limit),
            row,
        )
    }
}

/// Adds to the totals of a user or server, and to those of all files, which are stored under the empty name.
fn count(write: &Write<'_>, user: &str, files: i64, bytes: i64) -> Result<()> {
    for user in [user, ""].into_iter().chain((!user.starts_with('@')).then_some(REMOTE)) {
        write.run(
            "INSERT INTO media_totals VALUES (?1, max(?2, 0), max(?3, 0)) ON CONFLICT (user) DO UPDATE SET \
             files = max(files + ?2, 0), bytes = max(bytes + ?3, 0)",
            (user, files, bytes),
        )?;
    }
    Ok(())
}

/// Adds the file with the subject's id to its user's hidden files, or subtracts it, if it is hidden.
fn count_hidden(write: &Write<'_>, sign: i64) -> Result<()> {
    let sql = "INSERT INTO hidden_media_totals SELECT user, max(?2 * coalesce(size_bytes, 0), 0) FROM media \
               WHERE id = ?1 AND deleted = ?3 ON CONFLICT (user) DO UPDATE SET \
               bytes = max(bytes + ?2 * coalesce((SELECT size_bytes FROM media WHERE id = ?1), 0), 0)";
    write.run(sql, (write.subject, sign, HIDDEN)).map(drop)
}

/// Subtracts the file with the subject's id from the totals, if there is one.
fn uncount(write: &Write<'_>) -> Result<()> {
    count_hidden(write, -1)?;
    let Some(file) = write.reader().media_row(write.subject)? else { return Ok(()) };
    if file.object.is_some() {
        let bytes = i64::try_from(file.size_bytes.unwrap_or(0)).unwrap_or(i64::MAX);
        count(write, &file.user, -1, -bytes)?;
    }
    Ok(())
}

pub(super) fn apply(write: &Write<'_>, fact: &MediaFact) -> Result<()> {
    match fact {
        MediaFact::Reserved { user, expires_at } => {
            // Deletes expired reservations of the user, which would accumulate otherwise.
            write.run(
                "DELETE FROM media WHERE user = ?1 AND object IS NULL AND expires_at <= ?2",
                (user.as_str(), write.time),
            )?;
            write.run(
            "INSERT INTO media (id, user, created_at, expires_at) VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO NOTHING",
            (write.subject, user.as_str(), write.time, expires_at),
        )
        }
        MediaFact::Uploaded { user, content_type, file_name, size_bytes, sha256, object } => {
            uncount(write)?;
            count(write, user.as_str(), 1, i64::try_from(*size_bytes).unwrap_or(i64::MAX))?;
            write.run(
            "INSERT INTO media VALUES (?1, ?2, ?3, NULL, ?4, ?5, ?6, ?7, ?8, 0, 0, 0) ON CONFLICT (id) DO UPDATE SET \
             created_at = excluded.created_at, expires_at = NULL, content_type = excluded.content_type, \
             file_name = excluded.file_name, size_bytes = excluded.size_bytes, sha256 = excluded.sha256, \
             object = excluded.object",
            (write.subject, user.as_str(), write.time, content_type, file_name, size_bytes, sha256, object),
        )
        }
        MediaFact::Adopted { owner, sha256 } => {
            let Some(size_bytes) = write.reader().media_row(write.subject)?.and_then(|file| file.size_bytes)
            else {
                return Ok(());
            };
            uncount(write)?;
            count(write, owner.as_str(), 1, i64::try_from(size_bytes).unwrap_or(i64::MAX))?;
            // An erasure of the uploader takes the name out of the log.
            write.run(
                "UPDATE media SET user = ?2, file_name = NULL, sha256 = ?3 WHERE id = ?1",
                (write.subject, owner.as_str(), sha256),
            )
        }
        MediaFact::RoomNamed { room } => {
            write.run("INSERT OR REPLACE INTO media_rooms VALUES (?1, ?2)", (write.subject, room.as_str()))
        }
        MediaFact::Cached { server, content_type, file_name, size_bytes, sha256, object } => {
            uncount(write)?;
            count(write, server.as_str(), 1, i64::try_from(*size_bytes).unwrap_or(i64::MAX))?;
            write.run(
                "INSERT OR REPLACE INTO media VALUES (?1, ?2, ?3, NULL, ?4, ?5, ?6, ?7, ?8, 0, 0, 0)",
                (
                    write.subject,
                    server.as_str(),
                    write.time,
                    content_type,
                    file_name,
                    size_bytes,
                    sha256,
                    object,
                ),
            )
        }
        MediaFact::QuarantineChanged { quarantined } => {
            write.run("UPDATE media SET quarantined = ?2 WHERE id = ?1", (write.subject, quarantined))
        }
        MediaFact::Hidden {} => {
            uncount(write)?;
            write.run("UPDATE media SET deleted = ?2 WHERE id = ?1", (write.subject, HIDDEN))?;
            return count_hidden(write, 1);
        }
        MediaFact::Removed {} => {
            uncount(write)?;
            write.run("DELETE FROM media_rooms WHERE id = ?1", [write.subject])?;
            write.run("DELETE FROM media WHERE id = ?1", [write.subject])
        }
    }?;
    Ok(())
}

/// Stores to which files an event refers.
pub(super) fn add_uses(write: &Write<'_>, head: &Head<'_>) -> Result<()> {
    for media in files(&head.kind, head.raw_content()) {
        write.run("INSERT OR IGNORE INTO media_uses VALUES (?1, ?2)", (write.pos.0, media))?;
    }
    // A few members have an avatar in this room that differs from their profile.
    if head.kind == "m.room.member"
        && let Some(member) = head.state_key.as_deref()
        && let Some(media) = avatar_of(head.raw_content())
        && !is_avatar(write, member, &media)?
    {
        write.run("INSERT OR IGNORE INTO media_uses VALUES (?1, ?2)", (write.pos.0, media))?;
    }
    Ok(())
}

/// Removes the references of an event whose content was removed. A file is deleted with the last event that refers to
/// it, if its uploader deleted a message with it. This is final: a later event does not restore the file.
pub(super) fn remove_uses(write: &Write<'_>, position: Position) -> Result<()> {
    let used: Vec<String> =
        write.reader().all("SELECT media FROM media_uses WHERE pos = ?1", [position.0], |row| row.get(0))?;
    if used.is_empty() {
        return Ok(());
    }
    write.run("DELETE FROM media_uses WHERE pos = ?1", [position.0])?;
    for media in used {
        let sql = "SELECT m.id, m.user FROM media m WHERE m.id = ?2 AND m.let_go > 0 AND m.deleted = 0 \
             AND NOT EXISTS (SELECT 1 FROM media_uses WHERE media = ?1)";
        let id = media.split_once('/').map_or("", |(_, id)| id);
        let found = write
            .reader()
            .one(sql, (&media, id), |row| Ok((row.get::<_, String>(0)?, row.get::<_, String>(1)?)))?;
        let Some((id, user)) = found.filter(|(_, user)| is_local(&media, user)) else { continue };
        if !is_avatar(write, &user, &media)? {
            write.run("UPDATE media SET deleted = 1 WHERE id = ?1", [id])?;
        }
    }
    Ok(())
}

/// Removes the references of a deleted message, and counts the deletion for its attachments.
pub(super) fn delete_uses(write: &Write<'_>, event_id: &str, position: Position) -> Result<()> {
    count_deleted_message(write, event_id, 1)?;
    // The log still has the message, so a hold or class can protect its files.
    write.run(
        "INSERT OR IGNORE INTO former_media_uses SELECT pos, media FROM media_uses WHERE pos = ?1",
        [position.0],
    )?;
    // The copy of another server's file is deleted with the last event that refers to it.
    write.run(
        "UPDATE media SET deleted = 1 WHERE id IN (SELECT media FROM media_uses WHERE pos = ?1) AND quarantined = 0 \
         AND deleted = 0 AND NOT EXISTS (SELECT 1 FROM media_uses u WHERE u.media = media.id AND u.pos != ?1)",
        [position.0],
    )?;
    remove_uses(write, position)
}

/// Reverts the count for a deleted message whose content is being removed from the log. Afterwards it could not be
/// derived again.
pub(super) fn expire_deleted(write: &Write<'_>, event_id: &str) -> Result<()> {
    count_deleted_message(write, event_id, -1)
}

/// Changes the number of deleted messages by the uploader for each attachment of an event.
fn count_deleted_message(write: &Write<'_>, event_id: &str, step: i64) -> Result<()> {
    #[derive(serde::Deserialize)]
    struct Event<'a> {
        #[serde(rename = "type", borrow)]
        kind: std::borrow::Cow<'a, str>,
        sender: String,
        #[serde(borrow)]
        content: &'a serde_json::value::RawValue,
    }
    let Some(event) = write.reader().event_of_graph(event_id)? else { return Ok(()) };
    let Ok(event) = serde_json::from_str::<Event<'_>>(event.pdu.get()) else { return Ok(()) };
    let files = attachments(&event.kind, event.content.get());
    // Earlier releases do not count the files of encrypted messages.
    let sql = "SELECT 1 FROM feature_levels WHERE level >= ?1";
    if event.kind == ENCRYPTED && !files.is_empty() && !write.reader().statement(sql)?.exists([FIFTH])? {
        return Ok(());
    }
    for media in files {
        if let Some((_, id)) = media.split_once('/').filter(|_| is_local(&media, &event.sender)) {
            write.run(
                "UPDATE media SET let_go = max(let_go + ?3, 0) WHERE id = ?1 AND user = ?2",
                (id, &event.sender, step),
            )?;
        }
    }
    Ok(())
}

/// Returns true if a file (`server/id`) is on the same server as a user.
fn is_local(media: &str, user: &str) -> bool {
    let server = user.split_once(':').map(|(_, server)| server);
    server.is_some() && server == media.split_once('/').map(|(server, _)| server)
}

/// Returns true if a file is the avatar of a user's profile.
fn is_avatar(write: &Write<'_>, user: &str, media: &str) -> Result<bool> {
    let avatar = write.reader().profile_field(user, "avatar_url")?;
    let avatar: Option<String> = avatar.and_then(|avatar| serde_json::from_str(avatar.get()).ok());
    Ok(avatar.is_some_and(|avatar| avatar.strip_prefix("mxc://") == Some(media)))
}
