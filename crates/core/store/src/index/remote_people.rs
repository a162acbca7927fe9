//! People of other servers in the user directory: members of rooms, and the copied directories of sites. Also the changes
//! in this server's own people, which other sites copy.

use std::collections::BTreeMap;

use alphorn_model::{
    Position,
    fact::{AccountFact, PeopleChanges},
    work_profile::COPIED_FIELDS,
};

use super::{Write, timeline::Head, words::name_words};
use crate::{Reader, Result};

/// The room under which the words of a site's directory are stored.
const DIRECTORY: i64 = 0;

/// A person in the copied directory of a site.
#[derive(Debug, Clone)]
pub struct SitePerson {
    /// The user id.
    pub user: String,
    /// When the person was last copied.
    pub position: Position,
    /// The profile fields.
    pub profile: BTreeMap<String, String>,
}

/// A name of a remote user.
#[derive(Debug, Clone)]
pub struct RemoteName {
    /// The user id.
    pub user: String,
    /// The room in which the user has this name; `None` for the directory of the user's site.
    pub room: Option<i64>,
}

fn person(row: &rusqlite::Row<'_>) -> rusqlite::Result<SitePerson> {
    let profile = serde_json::from_str(&row.get::<_, String>(2)?).unwrap_or_default();
    Ok(SitePerson { user: row.get(0)?, position: Position(row.get(1)?), profile })
}

impl Reader<'_> {
    /// Returns at most `limit` local users whose entry in the directory changed after a position, in that order.
    pub fn people_changed_after(&self, after: Position, limit: usize) -> Result<Vec<(String, Position)>> {
        self.all(
            "SELECT user, pos FROM people_changes INDEXED BY people_changes_by_pos WHERE pos > ?1 \
             ORDER BY pos LIMIT ?2",
            (after.0, limit),
            |row| Ok((row.get(0)?, Position(row.get(1)?))),
        )
    }

    /// Returns the sites whose people are copied, each with the token for further changes.
    pub fn site_directories(&self) -> Result<BTreeMap<String, String>> {
        let sql = "SELECT server, token FROM site_directories";
        Ok(self.all(sql, [], |row| Ok((row.get(0)?, row.get(1)?)))?.into_iter().collect())
    }

    /// Returns a person of another site.
    pub fn site_person(&self, user: &str) -> Result<Option<SitePerson>> {
        self.one("SELECT user, pos, profile FROM site_people WHERE user = ?1", [user], person)
    }

    /// Returns at most `limit` people of other sites after a user id, in alphabetical order.
    pub fn site_people_after(&self, user: &str, limit: usize) -> Result<Vec<SitePerson>> {
        let sql = "SELECT user, pos, profile FROM site_people WHERE user > ?1 ORDER BY user LIMIT ?2";
        self.all(sql, (user, limit), person)
    }

    /// Returns at most `limit` people of a site who were copied after `(position, user)`, in that order.
    pub fn site_people_copied_after(
        &self,
        server: &str,
        (position, user): (Position, &str),
        limit: usize,
    ) -> Result<Vec<SitePerson>> {
        self.all(
            "SELECT user, pos, profile FROM site_people INDEXED BY site_people_by_server WHERE server = ?1 \
             AND (pos, user) > (?2, ?3) ORDER BY pos, user LIMIT ?4",
            (server, position.0, user, limit),
            person,
        )
    }

    /// Returns the number of a site's people.
    pub fn site_people_count(&self, server: &str) -> Result<usize> {
        let sql = "SELECT count(*) FROM site_people INDEXED BY site_people_by_server WHERE server = ?1";
        Ok(self.one(sql, [server], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns at most `limit` names of remote users that have a word with `prefix` (folded), closest matches first.
    pub fn remote_names(&self, prefix: &str, limit: usize) -> Result<Vec<RemoteName>> {
        self.all(
            "SELECT user, nullif(room, 0) FROM remote_words INDEXED BY remote_words_by_word \
             WHERE word >= ?1 AND word < ?2 ORDER BY word, user, room LIMIT ?3",
            (prefix, format!("{prefix}\u{10FFFF}"), limit),
            |row| Ok(RemoteName { user: row.get(0)?, room: row.get(1)? }),
        )
    }

    /// Like [`Self::remote_names`], but only from the directories of sites.
    pub fn site_names(&self, prefix: &str, limit: usize) -> Result<Vec<RemoteName>> {
        self.all(
            "SELECT user FROM remote_words INDEXED BY site_words_by_word \
             WHERE room = 0 AND word >= ?1 AND word < ?2 ORDER BY word, user LIMIT ?3",
            (prefix, format!("{prefix}\u{10FFFF}"), limit),
            |row| Ok(RemoteName { user: row.get(0)?, room: None }),
        )
    }

    /// Returns the words of a name.
    pub fn words_of_remote(&self, name: &RemoteName) -> Result<Vec<String>> {
        let sql = "SELECT word FROM remote_words WHERE room = ?1 AND user = ?2";
        self.all(sql, (name.room.unwrap_or(DIRECTORY), &name.user), |row| row.get(0))
    }

    /// Returns the rooms in which `user` can see that a remote user has joined: the open rooms that `server` is in, and then
    /// those of `user`. The latest membership comes first.
    pub fn rooms_showing(&self, remote: &str, user: &str, server: &str) -> Result<Vec<i64>> {
        self.all(
            "SELECT m.room FROM members m INDEXED BY members_by_user JOIN rooms r ON r.nid = m.room \
             WHERE m.user = ?1 AND m.membership = 0 AND (r.open = 1 AND EXISTS (SELECT 1 FROM room_servers s \
             WHERE s.room = m.room AND s.until = ?4 AND s.membership = 0 AND s.server = ?3) \
             OR EXISTS (SELECT 1 FROM members o WHERE o.room = m.room AND o.user = ?2 AND o.membership = 0)) \
             ORDER BY r.open DESC, m.pos DESC LIMIT 100",
            (remote, user, server, i64::MAX),
            |row| row.get(0),
        )
    }
}

/// Notes a change of an account that other sites have to copy.
pub(super) fn note_change(write: &Write<'_>, fact: &AccountFact) -> Result<()> {
    let is_copied = match fact {
        AccountFact::Registered { guest, appservice, .. } => !guest && appservice.is_none(),
        AccountFact::ProfileChanged { key, .. } => COPIED_FIELDS.contains(&key.as_str()),
        AccountFact::GuestUpgraded { .. }
        | AccountFact::Deactivated { .. }
        | AccountFact::Reactivated { .. }
        | AccountFact::LockChanged { .. } => true,
        _ => false,
    };
    if is_copied {
        write.run("INSERT OR REPLACE INTO people_changes VALUES (?1, ?2)", (write.subject, write.pos.0))?;
    }
    Ok(())
}

/// Applies changes in the people of a site.
pub(super) fn copy(write: &Write<'_>, server: &str, changes: &PeopleChanges) -> Result<()> {
    write.run(
        "INSERT INTO site_directories VALUES (?1, ?2, ?3) ON CONFLICT (server) DO UPDATE SET token = ?2, \
         restarted = iif(?4, ?3, restarted)",
        (server, &changes.next_batch, write.pos.0, changes.restarted),
    )?;
    for (user, profile) in &changes.people {
        let user = user.as_str();
        let name = profile.as_ref().map(|profile| profile.get("displayname").map_or("", String::as_str));
        set_words(write, DIRECTORY, user, name)?;
        match profile {
            Some(profile) => write.run(
                "INSERT OR REPLACE INTO site_people VALUES (?1, ?2, ?3, ?4)",
                (user, server, write.pos.0, serde_json::json!(profile).to_string()),
            )?,
            None => write.run("DELETE FROM site_people WHERE user = ?1", [user])?,
        };
    }
    if changes.complete {
        let outdated = "FROM site_people WHERE server = ?1 \
                        AND pos < (SELECT restarted FROM site_directories WHERE server = ?1)";
        write.run(
            &format!("DELETE FROM remote_words WHERE room = 0 AND user IN (SELECT user {outdated})"),
            [server],
        )?;
        write.run(&format!("DELETE {outdated}"), [server])?;
        write.run("DELETE FROM site_directories WHERE server = ?1 AND token = ''", [server])?;
    }
    Ok(())
}

/// Updates the words by which a remote member of a room can be found. `content` is that of the membership event.
pub(super) fn index_member(write: &Write<'_>, nid: i64, user: &str, content: &str) -> Result<()> {
    if write.reader().account(user)?.is_some() {
        return Ok(());
    }
    set_words(write, nid, user, joined_name(content).as_deref())
}

/// Returns the display name in the content of a join, which may be empty; `None` for other memberships.
pub(super) fn joined_name(content: &str) -> Option<String> {
    let content: serde_json::Value = serde_json::from_str(content).unwrap_or_default();
    let text = |field: &str| content.get(field).and_then(serde_json::Value::as_str).unwrap_or_default();
    (text("membership") == "join").then(|| text("displayname").to_owned())
}

/// Like [`index_member`], for the changes `(type, state key, event)` that state resolution selected.
pub(super) fn index_members<'a>(
    write: &Write<'_>,
    nid: i64,
    changes: impl Iterator<Item = (&'a String, &'a String, Option<Position>)>,
) -> Result<()> {
    let members = changes.filter(|(kind, ..)| *kind == "m.room.member");
    let mut members: Vec<_> = members.map(|(_, user, event)| (event, user)).collect();
    // In this order, each record is decoded once.
    members.sort_unstable();
    let reader = write.reader();
    for (event, user) in members {
        let fact = event.map(|position| reader.event_fact(position)).transpose()?.flatten();
        let head = fact.as_ref().and_then(|(fact, _)| Head::parse(fact).ok());
        index_member(write, nid, user, head.as_ref().map_or("", |head| head.raw_content()))?;
    }
    Ok(())
}

/// Returns the words by which a user with a name can be found.
pub(super) fn words_of(user: &str, name: &str) -> impl Iterator<Item = String> {
    let localpart = user.split(':').next().unwrap_or_default();
    name_words(localpart).into_iter().chain(name_words(name))
}

/// Replaces the words of a name. Without a name, the user cannot be found.
pub(super) fn set_words(write: &Write<'_>, room: i64, user: &str, name: Option<&str>) -> Result<()> {
    write.run("DELETE FROM remote_words WHERE room = ?1 AND user = ?2", (room, user))?;
    let Some(name) = name else { return Ok(()) };
    for word in words_of(user, name) {
        write.run("INSERT OR IGNORE INTO remote_words VALUES (?1, ?2, ?3)", (room, user, word))?;
    }
    Ok(())
}
