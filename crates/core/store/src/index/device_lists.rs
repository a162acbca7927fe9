//! Changes of device lists: whose keys a user must query again, and whose devices no longer matter. Specification:
//! Client-Server API, "Tracking the device list for a user".

use alphorn_model::{Position, Seq};

use super::{Write, members::Membership};
use crate::{Reader, Result, StoreError, markers::Kind};

/// The changes between two positions for one user.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DeviceLists {
    /// Users whose keys must be queried again.
    pub changed: Vec<String>,
    /// Users who no longer share a room with the user.
    pub left: Vec<String>,
}

/// Users who joined a room of the viewer in the interval and did not share one before. Membership `0` is join; `3` and
/// `4` are leave and ban.
const NEW_SHARED_USERS: &str = "
SELECT DISTINCT m.user FROM members mine INDEXED BY members_by_user
CROSS JOIN members m INDEXED BY members_by_kind
WHERE mine.user = ?1 AND mine.membership = 0 AND m.room = mine.room AND m.membership = 0 AND m.user <> ?1
  AND m.pos > (CASE WHEN mine.since > ?2 THEN 0 ELSE ?2 END)
  AND (m.since > ?2 OR mine.since > ?2) AND m.since <= ?3 AND mine.since <= ?3
  AND NOT EXISTS (
    SELECT 1 FROM members a INDEXED BY members_by_user JOIN members b ON b.room = a.room AND b.user = ?1
    WHERE a.user = m.user AND a.membership = 0 AND b.membership = 0 AND a.since <= ?2 AND b.since <= ?2)";

/// Users of other servers who were invited to a room of the viewer in the interval. Their servers send no changes yet, so
/// what a client knows of their keys may be old.
const NEW_REMOTE_INVITEES: &str = "
SELECT m.user FROM members mine INDEXED BY members_by_user
CROSS JOIN members m INDEXED BY members_by_kind
WHERE mine.user = ?1 AND mine.membership = 0 AND m.room = mine.room AND m.membership = 1
  AND m.pos > ?2 AND m.since > ?2 AND m.since <= ?3 AND substr(m.user, instr(m.user, ':')) <> substr(?1, instr(?1, ':'))";

/// Users who left a room of the viewer in the interval.
const USERS_LEFT: &str = "
SELECT m.user FROM members mine INDEXED BY members_by_user
CROSS JOIN members m INDEXED BY members_by_kind
WHERE mine.user = ?1 AND mine.membership = 0 AND m.room = mine.room AND m.membership IN (3, 4) AND m.user <> ?1
  AND m.pos > ?2 AND m.since > ?2 AND m.since <= ?3";

/// Rooms that the viewer left in the interval, with the position.
const ROOMS_LEFT: &str = "
SELECT room, since FROM members INDEXED BY members_by_user
WHERE user = ?1 AND membership IN (3, 4) AND since > ?2 AND since <= ?3";

/// Current members of a room, and those who left since the start of the interval.
const RECENT_MEMBERS: &str = "
SELECT user, since FROM members INDEXED BY members_by_kind
WHERE room = ?1 AND user <> ?2 AND (membership = 0 OR (membership IN (3, 4) AND pos > ?3 AND since > ?3))";

impl Reader<'_> {
    /// Returns a record after which no device list has changed.
    pub fn last_device_list_change(&self) -> Result<Seq> {
        self.last_change(Kind::DeviceLists.of_server())
    }

    /// Returns all users whose devices, keys or signatures changed after a record, with their last change, newest first.
    pub fn all_device_list_changes(&self, after: Seq) -> Result<Vec<(String, Seq)>> {
        let sql = "SELECT user, seq FROM device_list_changes WHERE seq > ?1 ORDER BY seq DESC";
        self.all(sql, [after], |row| Ok((row.get(0)?, row.get(1)?)))
    }

    /// Returns users whose devices, keys or signatures changed in `(after, up_to]`, if they share a room with `viewer`. Only
    /// the last change of each user is stored, so `up_to` must not be before the end of the snapshot.
    fn changed_contacts(&self, viewer: &str, after: Seq, up_to: Seq) -> Result<Vec<String>> {
        if self.is_unchanged(Kind::DeviceLists.of_server(), after)? {
            return Ok(Vec::new());
        }
        self.all(
            "SELECT c.user FROM device_list_changes c WHERE c.seq > ?2 AND c.seq <= ?3 AND EXISTS ( \
             SELECT 1 FROM members a JOIN members b ON b.room = a.room AND b.user = ?1 AND b.membership = 0 \
             WHERE a.user = c.user AND a.membership = 0)",
            (viewer, after, up_to),
            |row| row.get(0),
        )
    }

    /// Returns the changes that only `viewer` sees: of their own keys, and their signatures.
    fn private_key_changes(&self, viewer: &str, after: Seq, up_to: Seq) -> Result<Vec<String>> {
        if self.are_public_keys_unchanged(viewer, after)?
            && self.is_unchanged(Kind::Signatures.of_user(viewer), after)?
        {
            return Ok(Vec::new());
        }
        self.all(
            "SELECT user FROM device_list_changes WHERE user = ?1 AND own > ?2 AND own <= ?3 \
             UNION SELECT target_user FROM key_signatures WHERE signer = ?1 AND seq > ?2 AND seq <= ?3",
            (viewer, after, up_to),
            |row| row.get(0),
        )
    }

    /// Returns the viewer and all users who share a room with them. The cost grows with the size of the rooms, so this
    /// is only for clients that must query all keys again.
    pub fn users_in_shared_rooms(&self, viewer: &str) -> Result<Vec<String>> {
        self.all(
            "SELECT DISTINCT m.user FROM members mine INDEXED BY members_by_user \
             CROSS JOIN members m INDEXED BY members_by_kind \
             WHERE mine.user = ?1 AND mine.membership = 0 AND m.room = mine.room AND m.membership = 0 \
             UNION SELECT ?1",
            [viewer],
            |row| row.get(0),
        )
    }

    /// Returns the changes of device lists in `(after, up_to]` that `viewer` needs: changed devices, users who joined a
    /// shared room, and users who no longer share one. The cost grows with the number of changes and of the viewer's
    /// rooms, but not with the size of the rooms.
    pub fn device_lists(&self, viewer: &str, after: Seq, up_to: Seq) -> Result<DeviceLists> {
        self.complete_device_lists(viewer, after, up_to, self.changed_contacts(viewer, after, up_to)?)
    }

    /// Like [`Reader::device_lists`], for a caller that knows whose devices have `changed` in the viewer's rooms.
    pub fn complete_device_lists(
        &self,
        viewer: &str,
        after: Seq,
        up_to: Seq,
        mut changed: Vec<String>,
    ) -> Result<DeviceLists> {
        let bounds = (viewer, Position::end_of(after).0, Position::end_of(up_to).0);
        changed.extend(self.private_key_changes(viewer, after, up_to)?);
        changed.sort_unstable();
        changed.dedup();
        if self.are_room_members_unchanged(viewer, after)? {
            return Ok(DeviceLists { changed, left: Vec::new() });
        }
        changed.extend(self.all(NEW_SHARED_USERS, bounds, |row| row.get::<_, String>(0))?);
        changed.extend(self.all(NEW_REMOTE_INVITEES, bounds, |row| row.get::<_, String>(0))?);
        changed.sort_unstable();
        changed.dedup();
        let mut left = Vec::new();
        let mut candidates = self.all(USERS_LEFT, bounds, |row| row.get::<_, String>(0))?;
        for (room, since) in self.all(ROOMS_LEFT, bounds, |row| Ok((row.get(0)?, row.get(1)?)))? {
            candidates.extend(self.members_when_left(
                viewer,
                room,
                Position(since),
                Position::end_of(after),
            )?);
        }
        candidates.sort_unstable();
        candidates.dedup();
        for user in candidates {
            if !self.share_room(viewer, &user)? {
                left.push(user);
            }
        }
        Ok(DeviceLists { changed, left })
    }
}

impl Reader<'_> {
    /// Returns the members of a room at the time when `viewer` left it. Empty if the viewer was only invited.
    fn members_when_left(
        &self,
        viewer: &str,
        room: i64,
        left: Position,
        after: Position,
    ) -> Result<Vec<String>> {
        let before = Position(left.0 - 1);
        let was_in = |user: &str, at| {
            Ok::<_, StoreError>(self.membership_at(room, user, at)? == Some(Membership::Join))
        };
        if !was_in(viewer, before)? && !was_in(viewer, after)? {
            return Ok(Vec::new());
        }
        let found = self.all(RECENT_MEMBERS, (room, viewer, after.0), |row| {
            Ok((row.get::<_, String>(0)?, row.get::<_, i64>(1)?))
        })?;
        let mut members = Vec::new();
        for (user, since) in found {
            if since <= left.0 || was_in(&user, left)? {
                members.push(user);
            }
        }
        Ok(members)
    }
}

/// Records that others must query a user's keys again.
pub(super) fn mark_changed(write: &Write<'_>, user: &str) -> Result<()> {
    write.run("INSERT OR REPLACE INTO device_list_changes VALUES (?1, ?2, ?2)", (user, write.seq))?;
    Ok(())
}

/// Records that only the user must query their own keys again, because others do not see the change.
pub(super) fn mark_own_changed(write: &Write<'_>, user: &str) -> Result<()> {
    write.run(
        "INSERT INTO device_list_changes VALUES (?1, 0, ?2) ON CONFLICT (user) DO UPDATE SET own = excluded.own",
        (user, write.seq),
    )?;
    Ok(())
}
