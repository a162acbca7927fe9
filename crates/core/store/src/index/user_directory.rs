//! The user directory: the words by which users can be found, and the rooms whose members everybody can find.
//! Specification: Client-Server API, "User Directory".

use super::{Write, words::name_words};
use crate::{Reader, Result};

impl Reader<'_> {
    /// Returns at most `limit` users who have a word with `prefix` (folded), closest matches first.
    pub fn people(&self, prefix: &str, limit: usize) -> Result<Vec<String>> {
        self.all(
            "SELECT DISTINCT user FROM people_words WHERE word >= ?1 AND word < ?2 ORDER BY word, user LIMIT ?3",
            (prefix, format!("{prefix}\u{10FFFF}"), limit),
            |row| row.get(0),
        )
    }

    /// Returns the words by which a user can be found.
    pub fn words_of(&self, user: &str) -> Result<Vec<String>> {
        self.all("SELECT word FROM people_words WHERE user = ?1", [user], |row| row.get(0))
    }

    /// Returns true if a user is in a room that everybody can join or read.
    pub fn in_open_room(&self, user: &str) -> Result<bool> {
        self.one(
            "SELECT 1 FROM members INDEXED BY members_by_user JOIN rooms ON rooms.nid = members.room \
             WHERE members.user = ?1 AND members.membership = 0 AND rooms.open = 1 LIMIT 1",
            [user],
            |_| Ok(()),
        )
        .map(|found| found.is_some())
    }
}

/// Updates the words by which a user can be found, after the name or state of the account changed.
pub(super) fn refresh(write: &Write<'_>) -> Result<()> {
    write.run("DELETE FROM people_words WHERE user = ?1", [write.subject])?;
    let reader = write.reader();
    let account = reader.account(write.subject)?;
    if account.is_none_or(|account| account.deactivated || account.guest) {
        return Ok(());
    }
    let localpart = write.subject.split(':').next().unwrap_or_default();
    let name = reader.profile_field(write.subject, "displayname")?;
    let name = name.and_then(|name| serde_json::from_str::<String>(name.get()).ok()).unwrap_or_default();
    for word in name_words(localpart).into_iter().chain(name_words(&name)) {
        write.run("INSERT OR IGNORE INTO people_words VALUES (?1, ?2)", (word, write.subject))?;
    }
    Ok(())
}

/// Updates whether everybody can join or read a room.
pub(super) fn refresh_open(write: &Write<'_>, nid: i64) -> Result<()> {
    let says = |kind: &str, field: &str, word: &str| -> Result<bool> {
        let Some(event) = write.reader().state_event(nid, kind, "")? else { return Ok(false) };
        let event: serde_json::Value = serde_json::from_str(event.pdu.get()).unwrap_or_default();
        Ok(event.pointer(&format!("/content/{field}")).and_then(|value| value.as_str()) == Some(word))
    };
    let open = says("m.room.join_rules", "join_rule", "public")?
        || says("m.room.history_visibility", "history_visibility", "world_readable")?;
    write.run("UPDATE rooms SET open = ?2 WHERE nid = ?1", (nid, open))?;
    Ok(())
}
