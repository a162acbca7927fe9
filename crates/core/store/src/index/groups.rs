//! Groups of people, and who still has to join or leave a room because a group changed.

use alphorn_model::{Position, fact::GroupFact, text::fold};

use super::Write;
use crate::{Reader, Result};

/// A group of people.
#[derive(Debug, Clone)]
pub struct Group {
    /// The id.
    pub id: String,
    /// The name.
    pub name: String,
    /// The number of members.
    pub members: u64,
    /// The time of creation, in milliseconds since the Unix epoch.
    pub created_at: u64,
}

/// A user who still has to join or leave a room, because a group changed.
#[derive(Debug, Clone)]
pub struct GroupRoomChange {
    /// The room id.
    pub room: String,
    /// The user.
    pub user: String,
    /// Whether the user joins. Otherwise the user leaves, unless they were in the room before.
    pub joins: bool,
    /// The position of the change.
    pub position: Position,
    /// Since when the group has connected the user with the room.
    pub since: Position,
}

/// Most rooms of a group, including those that upgrades have added.
const ROOMS_WITH_REPLACEMENTS_MAX: usize = 200;

const COLUMNS: &str = "id, name, members, created_at";

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<Group> {
    Ok(Group { id: row.get(0)?, name: row.get(1)?, members: row.get(2)?, created_at: row.get(3)? })
}

/// The name without differences that people overlook.
fn name_key(name: &str) -> String {
    fold(name.trim())
}

impl Reader<'_> {
    /// Returns a group by its id.
    pub fn group(&self, id: &str) -> Result<Option<Group>> {
        self.one(&format!("SELECT {COLUMNS} FROM people_groups WHERE id = ?1"), [id], row)
    }

    /// Returns a group by its name. Case and accents do not matter.
    pub fn group_by_name(&self, name: &str) -> Result<Option<Group>> {
        self.one(
            &format!("SELECT {COLUMNS} FROM people_groups WHERE key = ?1 ORDER BY id LIMIT 1"),
            [name_key(name)],
            row,
        )
    }

    /// Returns at most `limit` groups whose names start with `prefix`, ordered by name. `after`: the id of the last group
    /// of the previous page.
    pub fn groups_after(&self, prefix: &str, after: &str, limit: usize) -> Result<Vec<Group>> {
        let prefix = name_key(prefix);
        let after = self.group(after)?.map(|group| (name_key(&group.name), group.id)).unwrap_or_default();
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM people_groups WHERE key >= ?1 AND key < ?2 AND (key, id) > (?3, ?4) \
                 ORDER BY key, id LIMIT ?5"
            ),
            (&prefix, format!("{prefix}\u{10FFFF}"), after.0, after.1, limit),
            row,
        )
    }

    /// Returns the groups of a user, ordered by name.
    pub fn groups_of(&self, user: &str) -> Result<Vec<Group>> {
        self.all(
            "SELECT g.id, g.name, g.members, g.created_at FROM group_members m INDEXED BY group_members_by_user \
             JOIN people_groups g ON g.id = m.group_id WHERE m.user = ?1 ORDER BY g.key, g.id",
            [user],
            row,
        )
    }

    /// Returns true if a user belongs to a group.
    pub fn is_in_group(&self, group: &str, user: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM group_members WHERE group_id = ?1 AND user = ?2";
        Ok(self.one(sql, (group, user), |_| Ok(()))?.is_some())
    }

    /// Returns at most `limit` members of a group after `user`, in alphabetical order.
    pub fn group_members(&self, group: &str, user: &str, limit: usize) -> Result<Vec<String>> {
        let sql = "SELECT user FROM group_members WHERE group_id = ?1 AND user > ?2 ORDER BY user LIMIT ?3";
        self.all(sql, (group, user, limit), |row| row.get(0))
    }

    /// Returns the rooms of a group.
    pub fn group_rooms(&self, group: &str) -> Result<Vec<String>> {
        let sql = "SELECT room FROM group_rooms WHERE group_id = ?1 ORDER BY room";
        self.all(sql, [group], |row| row.get(0))
    }

    /// Returns true if any group has this room.
    pub fn is_group_room(&self, room: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM group_rooms INDEXED BY group_rooms_by_room WHERE room = ?1 LIMIT 1";
        Ok(self.one(sql, [room], |_| Ok(()))?.is_some())
    }

    /// Returns true if a user belongs to a group that has this room.
    pub fn is_in_room_by_group(&self, room: &str, user: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM group_rooms r INDEXED BY group_rooms_by_room \
                   JOIN group_members m ON m.group_id = r.group_id AND m.user = ?2 WHERE r.room = ?1 LIMIT 1";
        Ok(self.one(sql, (room, user), |_| Ok(()))?.is_some())
    }

    /// Returns at most `limit` users who still have to join or leave a room, oldest first.
    pub fn group_room_changes(&self, limit: usize) -> Result<Vec<GroupRoomChange>> {
        self.all(
            "SELECT room, user, joins, pos, since FROM group_room_changes INDEXED BY group_room_changes_by_pos \
             ORDER BY pos, room, user LIMIT ?1",
            [limit],
            |row| {
                Ok(GroupRoomChange {
                    room: row.get(0)?,
                    user: row.get(1)?,
                    joins: row.get(2)?,
                    position: Position(row.get(3)?),
 since: Position(row.get(4)?),
                })
            },
        )
    }

    /// Returns how many joins and departures are pending in all rooms, counted up to `limit`.
    pub fn all_group_room_changes_left(&self, limit: usize) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM group_room_changes LIMIT ?1)";
        Ok(self.one(sql, [limit], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns how many users still have to join or leave a room, counted up to `limit`.
    pub fn group_room_changes_left(&self, room: &str, limit: usize) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM group_room_changes WHERE room = ?1 LIMIT ?2)";
        Ok(self.one(sql, (room, limit), |row| row.get(0))?.unwrap_or(0))
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &GroupFact) -> Result<()> {
    match fact {
        GroupFact::Created { group, name } => {
            write.run(
                "INSERT OR IGNORE INTO people_groups (id, name, key, created_at) VALUES (?1, ?2, ?3, ?4)",
                (group, name, name_key(name), write.time),
            )?;
        }
        GroupFact::Renamed { group, name } => {
            let sql = "UPDATE people_groups SET name = ?2, key = ?3 WHERE id = ?1";
            write.run(sql, (group, name, name_key(name)))?;
        }
        GroupFact::Deleted { group } => {
            for room in write.reader().group_rooms(group)? {
                remove_room(write, group, &room)?;
            }
            write.run("DELETE FROM group_members WHERE group_id = ?1", [group])?;
            super::provisioning::unlink_group(write, group)?;
            write.run("DELETE FROM people_groups WHERE id = ?1", [group])?;
        }
        GroupFact::MembersChanged { group, added, removed } => {
            for user in removed {
                remove_member(write, group, user.as_str())?;
            }
            for user in added {
                add_member(write, group, user.as_str())?;
            }
        }
        GroupFact::RoomAdded { group, room } => {
            write.run(
                "INSERT OR IGNORE INTO group_rooms VALUES (?1, ?2, ?3)",
                (group, room.as_str(), write.pos.0),
            )?;
            write.run(
                "INSERT OR REPLACE INTO group_room_changes SELECT ?2, user, 1, ?3, ?3 FROM group_members WHERE group_id = ?1",
                (group, room.as_str(), write.pos.0),
            )?;
        }
        GroupFact::RoomRemoved { group, room } => remove_room(write, group, room.as_str())?,
        GroupFact::RoomReplaced { old, new } => replace_room(write, old.as_str(), new.as_str())?,
        GroupFact::RoomUpdated { room, users, up_to } => {
            for user in users {
                write.run(
                    "DELETE FROM group_room_changes WHERE room = ?1 AND user = ?2 AND pos <= ?3",
                    (room.as_str(), user.as_str(), up_to.0),
                )?;
            }
        }
    }
    Ok(())
}

fn add_member(write: &Write<'_>, group: &str, user: &str) -> Result<()> {
    if write.run("INSERT OR IGNORE INTO group_members VALUES (?1, ?2, ?3)", (group, user, write.pos.0))? == 0
    {
        return Ok(());
    }
    write.run("UPDATE people_groups SET members = members + 1 WHERE id = ?1", [group])?;
    write.run(
        "INSERT OR REPLACE INTO group_room_changes SELECT room, ?2, 1, ?3, ?3 FROM group_rooms WHERE group_id = ?1",
        (group, user, write.pos.0),
    )?;
    Ok(())
}

fn remove_member(write: &Write<'_>, group: &str, user: &str) -> Result<()> {
    let sql = "DELETE FROM group_members WHERE group_id = ?1 AND user = ?2 RETURNING pos";
    let Some(since) = write.reader().one(sql, (group, user), |row| row.get::<_, u64>(0))? else {
        return Ok(());
    };
    write.run("UPDATE people_groups SET members = members - 1 WHERE id = ?1", [group])?;
    // People who belong to the room by another group stay.
    write.run(
        "INSERT OR REPLACE INTO group_room_changes SELECT g.room, ?2, 0, ?3, max(g.pos, ?4) \
         FROM group_rooms g WHERE g.group_id = ?1 \
         AND NOT EXISTS (SELECT 1 FROM group_rooms r INDEXED BY group_rooms_by_room \
         JOIN group_members m ON m.group_id = r.group_id AND m.user = ?2 WHERE r.room = g.room)",
        (group, user, write.pos.0, since),
    )?;
    Ok(())
}

fn remove_room(write: &Write<'_>, group: &str, room: &str) -> Result<()> {
    let sql = "DELETE FROM group_rooms WHERE group_id = ?1 AND room = ?2 RETURNING pos";
    let Some(since) = write.reader().one(sql, (group, room), |row| row.get::<_, u64>(0))? else {
        return Ok(());
    };
    write.run(
        "INSERT OR REPLACE INTO group_room_changes SELECT ?2, g.user, 0, ?3, max(g.pos, ?4) \
         FROM group_members g WHERE g.group_id = ?1 \
         AND NOT EXISTS (SELECT 1 FROM group_rooms r INDEXED BY group_rooms_by_room \
         JOIN group_members m ON m.group_id = r.group_id AND m.user = g.user WHERE r.room = ?2)",
        (group, room, write.pos.0, since),
    )?;
    Ok(())
}

/// Adds the replacement of a room to its groups. They keep the old room, so that former members also leave that one.
fn replace_room(write: &Write<'_>, old: &str, new: &str) -> Result<()> {
    write.run(
        "INSERT OR IGNORE INTO group_rooms SELECT g.group_id, ?2, g.pos FROM group_rooms g INDEXED BY group_rooms_by_room \
         WHERE g.room = ?1 AND (SELECT count(*) FROM group_rooms WHERE group_id = g.group_id) < ?3",
        (old, new, ROOMS_WITH_REPLACEMENTS_MAX),
    )?;
    write.run(
        "INSERT OR REPLACE INTO group_room_changes SELECT ?2, user, joins, ?3, since FROM group_room_changes WHERE room = ?1",
        (old, new, write.pos.0),
    )?;
    Ok(())
}

/// Removes a deactivated user from all groups.
pub(super) fn remove_user(write: &Write<'_>) -> Result<()> {
    for group in write.reader().groups_of(write.subject)? {
        remove_member(write, &group.id, write.subject)?;
    }
    Ok(())
}
