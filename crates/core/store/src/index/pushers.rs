//! Pushers. Specification: Client-Server API, "Push Notifications".

use alphorn_model::{Position, RawJson, fact::PushFact};
use rusqlite::Params;

use super::{Write, raw};
use crate::sql::to_json;
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// Selects the pushers of accounts that are neither locked nor deactivated.
const IS_ACTIVE: &str =
    "NOT EXISTS (SELECT 1 FROM accounts a WHERE a.user = p.user AND (a.locked = 1 OR a.deactivated = 1))";

/// Who delivers the notifications of a pusher.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PushRoute {
    /// A gateway or push service elsewhere.
    External,
    /// This server's own push server, to which the device connects.
    Local,
}

impl PushRoute {
    const fn condition(self) -> &'static str {
        match self {
            Self::External => "p.channel IS NULL",
            Self::Local => "p.channel IS NOT NULL",
        }
    }
}

/// A pusher.
#[derive(Debug, Clone)]
pub struct StoredPusher {
    /// The user.
    pub user: String,
    /// The device that set it.
    pub device: String,
    /// The definition.
    pub pusher: RawJson,
    /// The position of the last change.
    pub position: Position,
}

impl Reader<'_> {
    /// Returns true if any user has a pusher of this route.
    pub fn has_pushers(&self, route: PushRoute) -> Result<bool> {
        let query = || {
            self.one(&format!("SELECT 1 FROM pushers p WHERE {} LIMIT 1", route.condition()), [], |_| Ok(()))
        };
        let key = QueryKey::new("any pusher", 0, route.condition(), "");
        Ok(self.cached_one(key, Kind::Pushers.of_server(), query)?.is_some())
    }

    /// Returns at most `limit` positions of a room's timeline in `(after, before)`, oldest first. They
    /// include the edits of deleted messages, which may have been pushed.
    pub fn pushed_positions(
        &self,
        room: i64,
        after: Position,
        before: Position,
        limit: usize,
    ) -> Result<Vec<Position>> {
        let sql = "SELECT pos FROM timeline WHERE room = ?1 AND pos > ?2 AND pos < ?3 ORDER BY pos LIMIT ?4";
        self.all(sql, (room, after.0, before.0, limit), |row| Ok(Position(row.get(0)?)))
    }

    /// Returns true if a member of a room has a pusher of this route.
    pub fn room_has_pushers(&self, route: PushRoute, room: i64) -> Result<bool> {
        let markers = [Kind::Pushers.of_server(), Kind::State.of_room(room)];
        let found =
            self.cached(QueryKey::new("room pusher", room, route.condition(), ""), &markers, || {
                let sql = format!(
                    "SELECT 1 FROM pushers p JOIN members m ON m.user = p.user \
                 WHERE m.room = ?1 AND m.membership = 0 AND +{} LIMIT 1",
                    route.condition()
                );
                self.all(&sql, [room], |_| Ok(()))
            })?;
        Ok(!found.is_empty())
    }

    /// Returns the pushers of the members of a room and of one invited user, sorted by user. Those of locked and
    /// deactivated accounts are left out.
    pub fn pushers_of_room(
        &self,
        route: PushRoute,
        room: i64,
        invited: Option<&str>,
    ) -> Result<Vec<StoredPusher>> {
        // The plus sign keeps SQLite from reading all pushers of the route by their index.
        let rest = format!(
            "JOIN members m ON m.user = p.user WHERE m.room = ?1 AND (m.membership = 0 OR m.user = ?2) \
             AND +{} AND {IS_ACTIVE} ORDER BY p.user",
            route.condition()
        );
        self.select_pushers(&rest, (room, invited))
    }

    /// Returns the oldest pushers of a channel of the push server, except those of locked and deactivated accounts.
    pub fn pushers_of_channel(&self, channel: &str, limit: usize) -> Result<Vec<StoredPusher>> {
        self.select_pushers(
            &format!("WHERE p.channel = ?1 AND {IS_ACTIVE} ORDER BY p.pos LIMIT ?2"),
            (channel, limit),
        )
    }

    /// Returns the pushers of a user.
    pub fn pushers_of_user(&self, user: &str) -> Result<Vec<StoredPusher>> {
        self.select_pushers("WHERE p.user = ?1 ORDER BY p.app_id, p.pushkey", [user])
    }

    fn select_pushers(&self, rest: &str, parameters: impl Params) -> Result<Vec<StoredPusher>> {
        let sql = format!("SELECT p.user, p.device, p.pusher, p.pos FROM pushers p {rest}");
        let rows = self.all(&sql, parameters, |row| {
            Ok((row.get(0)?, row.get(1)?, row.get::<_, String>(2)?, row.get(3)?))
        })?;
        rows.into_iter()
            .map(|(user, device, pusher, position)| {
                Ok(StoredPusher { user, device, pusher: raw(pusher)?, position: Position(position) })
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
    let definition: serde_json::Value = serde_json::from_str(pusher.get()).unwrap_or_default();
    let channel = definition["io.alphorn.channel"].as_str();
    write.run(
        "INSERT OR REPLACE INTO pushers VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, NULL, NULL, NULL)",
        (write.subject, app_id, pushkey, pusher.get(), device, write.pos.0, channel),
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

pub(super) fn apply_backlog(write: &Write<'_>, fact: &PushFact) -> Result<()> {
    let (pusher, after, failure) = match fact {
        PushFact::Delayed { pusher, after, failure } => {
            (pusher, Some(after.0), failure.as_ref().map(to_json).transpose()?)
        }
        PushFact::CaughtUp(pusher) => (pusher, None, None),
    };
    let sql = "UPDATE pushers SET delayed_after = ?2, failure = ?3, \
               failing_since = iif(?3 IS NULL, NULL, coalesce(failing_since, ?4)) WHERE channel IS NULL AND pos = ?1";
    write.run(sql, (pusher.0, after, failure, write.time)).map(drop)
}
