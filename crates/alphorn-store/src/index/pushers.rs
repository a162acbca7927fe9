//! Pushers. Specification: Client-Server API, "Push Notifications".

use alphorn_model::RawJson;

use super::{Write, raw};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// A pusher of a member of a room.
#[derive(Debug, Clone)]
pub struct RoomPusher {
    /// The user.
    pub user: String,
    /// The id of the application.
    pub app_id: String,
    /// The push key.
    pub pushkey: String,
    /// The pusher as the client set it.
    pub pusher: RawJson,
    /// The position of the last change.
    pub position: i64,
}

impl Reader<'_> {
    /// Returns true if any user has a pusher.
    pub fn has_pushers(&self) -> Result<bool> {
        let query = || self.one("SELECT 1 FROM pushers LIMIT 1", [], |_| Ok(()));
        Ok(self
            .cached_one(QueryKey::new("any pusher", 0, "", ""), Kind::Pushers.of_server(), query)?
            .is_some())
    }

    /// Returns true if a member of a room has a pusher.
    pub fn room_has_pushers(&self, room: i64) -> Result<bool> {
        let sql = "SELECT 1 FROM pushers p JOIN members m ON m.user = p.user WHERE m.room = ?1 AND m.membership = 0 LIMIT 1";
        let markers = [Kind::Pushers.of_server(), Kind::State.of_room(room)];
        let found = self.cached(QueryKey::new("room pusher", room, "", ""), &markers, || {
            self.all(sql, [room], |_| Ok(()))
        })?;
        Ok(!found.is_empty())
    }

    /// Returns the pushers of the members of a room and of one invited user, sorted by user. Those of locked and
    /// deactivated accounts are left out.
    pub fn pushers_of_room(&self, room: i64, invited: Option<&str>) -> Result<Vec<RoomPusher>> {
        let rows = self.all(
            "SELECT p.user, p.app_id, p.pushkey, p.pusher, p.pos FROM pushers p JOIN members m ON m.user = p.user \
             WHERE m.room = ?1 AND (m.membership = 0 OR m.user = ?2) AND NOT EXISTS (SELECT 1 FROM accounts a \
             WHERE a.user = p.user AND (a.locked = 1 OR a.deactivated = 1)) ORDER BY p.user",
            (room, invited),
            |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?, row.get::<_, String>(3)?, row.get(4)?)),
        )?;
        rows.into_iter()
            .map(|(user, app_id, pushkey, pusher, position)| {
                Ok(RoomPusher { user, app_id, pushkey, pusher: raw(pusher)?, position })
            })
            .collect()
    }

    /// Returns a user's pushers as `(app id, push key, definition, position of the last change)`.
    pub fn pushers(&self, user: &str) -> Result<Vec<(String, String, RawJson, i64)>> {
        let rows = self.all(
            "SELECT app_id, pushkey, pusher, pos FROM pushers WHERE user = ?1 ORDER BY app_id, pushkey",
            [user],
            |row| Ok((row.get(0)?, row.get(1)?, row.get::<_, String>(2)?, row.get(3)?)),
        )?;
        rows.into_iter().map(|(app, key, pusher, pos)| Ok((app, key, raw(pusher)?, pos))).collect()
    }

    /// Returns the users who have a pusher with this app id and push key.
    pub fn pusher_owners(&self, app_id: &str, pushkey: &str) -> Result<Vec<String>> {
        self.all(
            "SELECT user FROM pushers WHERE app_id = ?1 AND pushkey = ?2 LIMIT 100",
            (app_id, pushkey),
            |row| row.get(0),
        )
    }
}

pub(super) fn set(
    write: &Write<'_>,
    app_id: &str,
    pushkey: &str,
    pusher: &RawJson,
    device: &str,
) -> Result<()> {
    write.run(
        "INSERT OR REPLACE INTO pushers VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
        (write.subject, app_id, pushkey, pusher.get(), device, write.pos.0),
    )?;
    Ok(())
}

pub(super) fn remove(write: &Write<'_>, app_id: &str, pushkey: &str) -> Result<()> {
    write.run(
        "DELETE FROM pushers WHERE user = ?1 AND app_id = ?2 AND pushkey = ?3",
        (write.subject, app_id, pushkey),
    )?;
    Ok(())
}
