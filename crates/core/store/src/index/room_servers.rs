//! The servers that have members in a room, now and in the past.

use alphorn_model::Position;

use super::{Write, membership::Membership};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// The value of `until` for a period that has not ended.
pub const OPEN: i64 = i64::MAX;

/// Returns the server name of a user id.
#[must_use]
pub fn server_of(user: &str) -> &str {
    user.split_once(':').map_or("", |(_, server)| server)
}

impl Reader<'_> {
    /// Returns the servers with joined members in a room, those with the most first. This includes this server.
    pub fn room_servers(&self, room: i64) -> Result<std::sync::Arc<Vec<String>>> {
        self.cached(QueryKey::new("servers", room, "", ""), &[Kind::State.of_room(room)], || {
            self.all(
                "SELECT server FROM room_servers WHERE room = ?1 AND until = ?2 AND membership = 0 \
                 ORDER BY members DESC, server",
                (room, OPEN),
                |row| row.get(0),
            )
        })
    }

    /// Returns true if a server has joined members in a room.
    pub fn is_server_in_room(&self, room: i64, server: &str) -> Result<bool> {
        let query = || self.had_member_at(room, server, Membership::Join, Position::END).map(Some);
        let key = QueryKey::new("server", room, server, "");
        Ok(self.cached_one(key, Kind::State.of_room(room), query)? == Some(true))
    }

    /// Returns true if a server had a joined or an invited member directly before or after a position.
    pub fn had_member_at(
        &self,
        room: i64,
        server: &str,
        membership: Membership,
        at: Position,
    ) -> Result<bool> {
        let since = self.one(
            "SELECT since FROM room_servers INDEXED BY room_servers_by_server WHERE server = ?1 AND room = ?2 \
             AND membership = ?3 AND until >= ?4 ORDER BY until LIMIT 1",
            (server, room, membership as i64, at.0),
            |row| row.get::<_, i64>(0),
        )?;
        Ok(since.is_some_and(|since| since <= at.0))
    }

    /// Returns at most `limit` rooms after `nid` in which a server has joined members.
    pub fn rooms_of_server(&self, server: &str, nid: i64, limit: usize) -> Result<Vec<i64>> {
        self.all(
            "SELECT room FROM room_servers INDEXED BY room_servers_by_server WHERE server = ?1 AND room > ?2 \
             AND membership = 0 AND until = ?3 ORDER BY room LIMIT ?4",
            (server, nid, OPEN, limit),
            |row| row.get(0),
        )
    }
}

/// Adds `step` (1 or -1) to the number of a server's members with a membership. A period lasts while there are any.
pub(super) fn count(
    write: &Write<'_>,
    nid: i64,
    user: &str,
    membership: Membership,
    step: i64,
) -> Result<()> {
    let (server, membership) = (server_of(user), membership as i64);
    if step > 0 {
        write.run(
            "INSERT INTO room_servers VALUES (?1, ?2, ?3, ?4, ?5, 1) ON CONFLICT DO UPDATE SET members = members + 1",
            (nid, OPEN, membership, server, write.pos.0),
        )?;
    } else if step < 0 {
        write.run(
            "UPDATE OR REPLACE room_servers SET members = members - 1, until = iif(members = 1, ?5, until) \
             WHERE room = ?1 AND until = ?2 AND membership = ?3 AND server = ?4",
            (nid, OPEN, membership, server, write.pos.0),
        )?;
    }
    Ok(())
}
