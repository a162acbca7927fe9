//! Room memberships, by room and by user, and member counts.

use std::{borrow::Borrow, sync::Arc};

use alphorn_model::{Position, Seq};

pub use super::membership::Membership;
use super::{Write, outgoing, room_guests, room_servers, timeline::Head};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// A user's membership in a room.
#[derive(Debug, Clone)]
pub struct Member {
    /// The numeric id of the room.
    pub room: i64,
    /// The user.
    pub user: String,
    /// The membership.
    pub membership: Membership,
    /// The position of the membership event.
    pub position: Position,
    /// The position of the first consecutive event with this membership.
    pub since: Position,
    /// Whether the user forgot the room.
    pub forgotten: bool,
}

/// A room in the room list of a user.
#[derive(Debug, Clone)]
pub struct ListedRoom {
    /// The numeric id of the room.
    pub nid: i64,
    /// The room id.
    pub room_id: String,
    /// The user's membership.
    pub membership: Membership,
    /// The position of the membership event.
    pub position: Position,
    /// The position of the first consecutive event with this membership.
    pub since: Position,
    /// Whether the user forgot the room.
    pub forgotten: bool,
    /// Whether somebody else removed the user, by a kick or ban.
    pub put_out: bool,
    /// The position of the latest fact in the room.
    pub head: Position,
    /// The position of the latest event that moves the room up in room lists.
    pub bumped: Position,
    /// The time from which no event of the room is sticky.
    pub sticky_until: u64,
}

const COLUMNS: &str = "room, user, membership, pos, since, forgotten";

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<Member> {
    Ok(Member {
        room: row.get(0)?,
        user: row.get(1)?,
        membership: Membership::from_number(row.get(2)?),
        position: Position(row.get(3)?),
        since: Position(row.get(4)?),
        forgotten: row.get(5)?,
    })
}

impl Reader<'_> {
    /// A user's membership in a room.
    pub fn member(&self, room: i64, user: &str) -> Result<Option<Member>> {
        self.cached_one(QueryKey::new("member", room, user, ""), Kind::Memberships.of_user(user), || {
            self.one(
                &format!("SELECT {COLUMNS} FROM members WHERE room = ?1 AND user = ?2"),
                (room, user),
                row,
            )
        })
    }

    /// Returns at most `limit` memberships of a room, of the users after `user` in alphabetical order.
    pub fn members_after_user(&self, room: i64, user: &str, limit: usize) -> Result<Vec<Member>> {
        let sql =
            format!("SELECT {COLUMNS} FROM members WHERE room = ?1 AND user > ?2 ORDER BY user LIMIT ?3");
        self.all(&sql, (room, user, limit), row)
    }

    /// Returns all memberships of a user, including those in forgotten rooms.
    pub fn rooms_of(&self, user: &str) -> Result<Vec<Member>> {
        Ok(self.memberships(user)?.to_vec())
    }

    /// Returns the numeric ids of the rooms that a user has joined, in ascending order.
    pub fn joined_rooms(&self, user: &str) -> Result<Vec<i64>> {
        let memberships = self.memberships(user)?;
        let joined = memberships.iter().filter(|member| member.membership == Membership::Join);
        let mut rooms: Vec<_> = joined.map(|member| member.room).collect();
        rooms.sort_unstable();
        Ok(rooms)
    }

    fn memberships(&self, user: &str) -> Result<Arc<Vec<Member>>> {
        self.cached(QueryKey::new("memberships", 0, user, ""), &[Kind::Memberships.of_user(user)], || {
            self.all(
                &format!("SELECT {COLUMNS} FROM members INDEXED BY members_by_user WHERE user = ?1"),
                [user],
                row,
            )
        })
    }

    /// Returns true if neither the user nor any member of the user's rooms changed their membership after a record. It can
    /// also return false without a change.
    pub fn are_room_members_unchanged(&self, user: &str, after: Seq) -> Result<bool> {
        if !self.is_unchanged(Kind::Memberships.of_user(user), after)? {
            return Ok(false);
        }
        for member in self.memberships(user)?.iter().filter(|member| member.membership == Membership::Join) {
            if !self.is_unchanged(Kind::State.of_room(member.room), after)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns all rooms of a user with the data for room lists, in no particular order.
    pub fn room_list(&self, user: &str) -> Result<Vec<ListedRoom>> {
        self.all(
            "SELECT r.nid, r.room_id, m.membership, m.pos, m.since, m.forgotten, m.put_out, r.head, r.bumped, r.sticky_until \
             FROM members m INDEXED BY members_by_user JOIN rooms r ON r.nid = m.room WHERE m.user = ?1",
            [user],
            |row| {
                Ok(ListedRoom {
                    nid: row.get(0)?,
                    room_id: row.get(1)?,
                    membership: Membership::from_number(row.get(2)?),
                    position: Position(row.get(3)?),
                    since: Position(row.get(4)?),
                    forgotten: row.get(5)?,
                    put_out: row.get(6)?,
                    head: Position(row.get(7)?),
                    bumped: Position(row.get(8)?),
                    sticky_until: row.get(9)?,
                })
            },
        )
    }

    /// Returns the rooms in which a user has a membership.
    pub fn rooms_with_membership(&self, user: &str, membership: Membership) -> Result<Vec<Member>> {
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM members INDEXED BY members_by_user WHERE user = ?1 AND membership = ?2"
            ),
            (user, membership.number()),
            row,
        )
    }

    /// Returns at most `limit` users with a membership in a room, in the order of their membership events.
    pub fn members_with_membership(
        &self,
        room: i64,
        membership: Membership,
        limit: usize,
    ) -> Result<Vec<Member>> {
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM members INDEXED BY members_by_kind WHERE room = ?1 AND membership = ?2 \
                 ORDER BY pos LIMIT ?3"
            ),
            (room, membership.number(), limit),
            row,
        )
    }

    /// Returns at most `limit` users with a membership in a room whose membership events are after a position, in that
    /// order.
    pub fn members_after(
        &self,
        room: i64,
        membership: Membership,
        after: Position,
        limit: usize,
    ) -> Result<Vec<Member>> {
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM members INDEXED BY members_by_kind WHERE room = ?1 AND membership = ?2 \
                 AND pos > ?3 ORDER BY pos LIMIT ?4"
            ),
            (room, membership.number(), after.0, limit),
            row,
        )
    }

    /// Returns the ids of the rooms in which a user has a membership.
    pub fn room_ids_with_membership(&self, user: &str, membership: Membership) -> Result<Vec<String>> {
        // The id of a room never changes.
        let key = QueryKey::new("room ids", 0, user, membership.as_str());
        let ids = self.cached(key, &[Kind::Memberships.of_user(user)], || {
            self.all(
                "SELECT r.room_id FROM members m INDEXED BY members_by_user JOIN rooms r ON r.nid = m.room \
                 WHERE m.user = ?1 AND m.membership = ?2",
                (user, membership.number()),
                |row| row.get::<_, String>(0),
            )
        })?;
        Ok(ids.to_vec())
    }

    /// Returns the number of rooms that a user has joined, counted up to `limit`.
    pub fn joined_count(&self, user: &str, limit: u64) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM members INDEXED BY members_by_user WHERE user = ?1 \
                   AND membership = 0 LIMIT ?2)";
        Ok(self.one(sql, (user, limit), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns users whose membership in a room changed in `(after, up_to]`, and whether they are joined now.
    pub fn membership_changes(
        &self,
        room: i64,
        after: Position,
        up_to: Position,
    ) -> Result<Vec<(String, bool)>> {
        if self.is_state_unchanged(room, after)? {
            return Ok(Vec::new());
        }
        self.all(
            "SELECT m.user, m.membership = 0 FROM state_history s INDEXED BY state_by_pos \
             JOIN members m ON m.room = s.room AND m.user = s.state_key \
             WHERE s.room = ?1 AND s.pos > ?2 AND s.pos <= ?3 AND s.kind = 'm.room.member' AND m.since > ?2",
            (room, after.0, up_to.0),
            |row| Ok((row.get(0)?, row.get(1)?)),
        )
    }

    /// Returns at most `limit` local guests in a room.
    pub fn joined_guests(&self, room: i64, limit: usize) -> Result<Vec<String>> {
        self.all(
            "SELECT m.user FROM members m INDEXED BY members_by_kind JOIN accounts a ON a.user = m.user \
             WHERE m.room = ?1 AND m.membership = 0 AND a.guest = 1 LIMIT ?2",
            (room, limit),
            |row| row.get(0),
        )
    }

    /// Returns the members of a user's smallest rooms, up to `limit` memberships, and whether these are all of the rooms with at
    /// most `members_max` members. Users appear once for each room.
    pub fn contacts(&self, user: &str, members_max: u64, limit: usize) -> Result<(Vec<String>, bool)> {
        let rooms = self.all(
            "SELECT r.nid, r.joined FROM members m INDEXED BY members_by_user JOIN rooms r ON r.nid = m.room \
             WHERE m.user = ?1 AND m.membership = 0 ORDER BY r.joined LIMIT ?2",
            (user, limit + 1),
            |row| Ok((row.get::<_, i64>(0)?, row.get::<_, usize>(1)?)),
        )?;
        let sql =
            "SELECT user FROM members INDEXED BY members_by_kind WHERE room = ?1 AND membership = 0 LIMIT ?2";
        let mut users = Vec::new();
        for (room, joined) in rooms {
            if joined as u64 > members_max {
                break;
            }
            if users.len() + joined > limit {
                return Ok((users, false));
            }
            users.extend(self.all(sql, (room, limit), |row| row.get::<_, String>(0))?);
        }
        Ok((users, true))
    }

    /// Returns true if two users share a room.
    pub fn share_room(&self, one: &str, other: &str) -> Result<bool> {
        self.one(
            "SELECT 1 FROM members a JOIN members b ON b.room = a.room AND b.user = ?2 AND b.membership = 0 \
             WHERE a.user = ?1 AND a.membership = 0 LIMIT 1",
            (one, other),
            |_| Ok(()),
        )
        .map(|found| found.is_some())
    }

    /// Returns the rooms that two users share.
    pub fn common_rooms(&self, one: &str, other: &str) -> Result<Vec<i64>> {
        self.all(
            "SELECT a.room FROM members a JOIN members b ON b.room = a.room AND b.user = ?2 AND b.membership = 0 \
             WHERE a.user = ?1 AND a.membership = 0 ORDER BY a.room",
            (one, other),
            |row| row.get(0),
        )
    }

    /// Returns a user's membership at a position.
    pub fn membership_at(&self, room: i64, user: &str, at: Position) -> Result<Option<Membership>> {
        let Some(event) = self.state_event_at(room, "m.room.member", user, at)? else { return Ok(None) };
        #[derive(serde::Deserialize)]
        struct Event {
            content: super::timeline::ContentHead,
        }
        let parsed: Option<Event> = serde_json::from_str(event.pdu.get()).ok();
        Ok(parsed.and_then(|event| event.content.membership).as_deref().and_then(Membership::parse))
    }
}

/// Applies a membership event that is now the current one.
pub(super) fn apply(write: &Write<'_>, nid: i64, user: &str, head: &Head<'_>) -> Result<()> {
    super::remote_people::index_member(write, nid, user, head.raw_content())?;
    let word = head.content().membership;
    let membership = word.as_deref().and_then(Membership::parse).unwrap_or(Membership::Leave);
    change(write, nid, user, membership, head.sender != user, write.pos)
}

/// Applies a membership event at `event` that state resolution or a join through another server selected.
pub(super) fn replace(
    write: &Write<'_>,
    nid: i64,
    user: &str,
    membership: Option<Membership>,
    event: Option<Position>,
) -> Result<()> {
    // A local user's sync must notice the change. Others keep distinct positions, by which lists of members are paged.
    let is_local = write.reader().account(user)?.is_some();
    let position = event.filter(|_| !is_local).unwrap_or(write.pos);
    change(write, nid, user, membership.unwrap_or(Membership::Leave), true, position)
}

/// Changes a user's membership. `by_others` is true if somebody else changed it.
fn change(
    write: &Write<'_>,
    nid: i64,
    user: &str,
    membership: Membership,
    by_others: bool,
    position: Position,
) -> Result<()> {
    let before = write.reader().member(nid, user)?.map(|member| member.membership);
    let gone = matches!(membership, Membership::Leave | Membership::Ban);
    let put_out = gone && by_others && before == Some(Membership::Join);
    write.run(
        "INSERT INTO members (room, user, membership, pos, since, put_out) VALUES (?1, ?2, ?3, ?6, ?4, ?5) \
         ON CONFLICT (room, user) DO UPDATE SET forgotten = 0, pos = excluded.pos, \
         put_out = excluded.put_out OR (put_out AND excluded.membership IN (3, 4)), \
         since = CASE membership WHEN excluded.membership THEN since ELSE excluded.since END, \
         membership = excluded.membership",
        (nid, user, membership.number(), write.pos.0, put_out, position.0),
    )?;
    if before.is_none() {
        super::holds::add_member(write, nid, user)?;
    }
    let step = |kind: Membership| i64::from(membership == kind) - i64::from(before == Some(kind));
    let (joined, invited) = (step(Membership::Join), step(Membership::Invite));
    if joined != 0 || invited != 0 {
        write.run(
            "UPDATE rooms SET joined = joined + ?2, invited = invited + ?3 WHERE nid = ?1",
            (nid, joined, invited),
        )?;
        room_servers::count(write, nid, user, Membership::Join, joined)?;
        room_servers::count(write, nid, user, Membership::Invite, invited)?;
        room_guests::track(write, nid, user, joined + invited)?;
    }
    if joined > 0 {
        outgoing::add_join(write, nid, user)?;
    }
    if joined != 0 {
        write.follow_leaders_after_membership(nid, user)?;
    }
    Ok(())
}

/// Marks a room as forgotten by the aggregate's user.
pub(super) fn forget(write: &Write<'_>, room: impl Borrow<str>) -> Result<()> {
    write.run(
        "UPDATE members SET forgotten = 1 WHERE user = ?1 AND room = (SELECT nid FROM rooms WHERE room_id = ?2) \
         AND membership IN (3, 4)",
        (write.subject, room.borrow()),
    )?;
    Ok(())
}
