//! Which files holds and classes protect, and what removing a file therefore does.

use std::collections::BTreeSet;

use alphorn_model::{
    Fact, Position,
    fact::{ComplianceFact, EventFact, MediaFact},
};

use super::{possible_times, sent_at};
use crate::{MediaRow, Reader, Result, server_of};

/// Most events with a file that are examined. A file with more counts as protected by every hold and class.
const USES_MAX: usize = 500;

/// How to remove a file.
#[derive(Debug, Clone, Default)]
pub struct MediaRemoval {
    /// The facts to append; none if nothing changes.
    pub facts: Vec<Fact>,
    /// The key of the content, to delete from the media storage after the facts are durable. `None` if it must stay.
    pub object: Option<String>,
}

/// What prevents the destruction of a file.
#[derive(Default)]
struct Protection {
    holds: BTreeSet<String>,
    has_class: bool,
}

impl Reader<'_> {
    /// Decides the removal of a file. One that a hold or class protects is hidden instead. This is the only way to remove
    /// a file, because the store voids removals that did not consider the current holds and classes.
    pub fn media_removal(&self, id: &str) -> Result<MediaRemoval> {
        let Some(file) = self.media_row_even_if_hidden(id)? else { return Ok(MediaRemoval::default()) };
        let (mut facts, seq) = (vec![Fact::Media(MediaFact::Removed {})], self.protection_seq()?);
        if seq > 0 {
            let protection = self.protection_of(&file)?;
            if file.object.is_some() && (protection.has_class || !protection.holds.is_empty()) {
                let hidden = (!file.hidden).then_some(Fact::Media(MediaFact::Hidden {}));
                return Ok(MediaRemoval { facts: hidden.into_iter().collect(), object: None });
            }
            facts.push(Fact::Compliance(ComplianceFact::ProtectionChecked { seq }));
        }
        Ok(MediaRemoval { facts, object: file.object })
    }

    /// Returns true if a hold covers a file.
    pub fn is_file_held_by(&self, file: &MediaRow, hold: &str) -> Result<bool> {
        Ok(self.protection_of(file)?.holds.contains(hold))
    }

    /// Returns true if nothing but this hold protects a file.
    pub fn is_file_kept_only_by(&self, file: &MediaRow, hold: &str) -> Result<bool> {
        let protection = self.protection_of(file)?;
        Ok(!protection.has_class && protection.holds.iter().eq([hold]))
    }

    fn protection_of(&self, file: &MediaRow) -> Result<Protection> {
        let mut protection = Protection::default();
        let holds = |sql| self.all(sql, (&file.user, file.created_at), |row| row.get::<_, String>(0));
        protection.holds.extend(holds(
            "SELECT h.id FROM held_people p JOIN holds h ON h.id = p.hold WHERE p.user = ?1 \
             AND ?2 BETWEEN h.from_ms AND h.until_ms",
        )?);
        let name =
            if file.is_remote() { file.id.clone() } else { format!("{}/{}", server_of(&file.user), file.id) };
        let uses = self.all(
            "SELECT pos FROM media_uses WHERE media = ?1 UNION ALL SELECT pos FROM former_media_uses WHERE media = ?1 \
             LIMIT ?2",
            (name, USES_MAX),
            |row| row.get(0).map(Position),
        )?;
        // The server cannot see which files encrypted messages refer to. Readable messages prove nothing about that.
        protection.holds.extend(holds(
            "SELECT DISTINCT h.id FROM members m INDEXED BY members_by_user CROSS JOIN held_rooms r ON r.room = m.room \
             CROSS JOIN holds h ON h.id = r.hold WHERE m.user = ?1 AND ?2 <= h.until_ms AND EXISTS \
             (SELECT 1 FROM current_state s WHERE s.room = m.room AND s.kind = 'm.room.encryption')",
        )?);
        if uses.len() == USES_MAX {
            let all =
                self.all("SELECT id FROM holds WHERE released = 0", [], |row| row.get::<_, String>(0))?;
            protection.holds.extend(all);
            let mut classes = self.classes()?.into_iter().map(|stored| stored.class);
            protection.has_class =
                classes.any(|class| class.lifetime_ms.is_some() || !class.archive.is_none());
        }
        let mut events = Vec::new();
        for position in uses {
            let Some((fact, arrived_at)) = self.event_fact(position)? else { continue };
            let Some(nid) = self.room_of(&fact)? else { continue };
            events.push((nid, position));
            protection.holds.extend(self.holds_of_room_at(nid, possible_times(&fact, arrived_at))?);
            let until = self.destroyable_until(nid, self.now.unwrap_or(0))?;
            protection.has_class |= until.is_some_and(|until| sent_at(&fact, arrived_at) > until);
        }
        protection.has_class |= self.is_file_awaited(&file.id, &events)?;
        Ok(protection)
    }

    fn room_of(&self, fact: &EventFact) -> Result<Option<i64>> {
        self.one("SELECT room FROM events WHERE event_id = ?1", [fact.event_id.as_str()], |row| row.get(0))
    }
}
