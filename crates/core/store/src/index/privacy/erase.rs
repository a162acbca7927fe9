//! Removes the personal content of facts from their records, and everything that was derived from it.
//!
//! A rebuild applies the erased facts, and then the same step. It must result in the same tables. So what a step does to
//! the tables never depends on whether the records still had their content.

use std::collections::BTreeMap;

use alphorn_model::{
    Aggregate, Fact, Position, Seq,
    data_map::{Category, Declaration},
    fact::{AccountFact, DirectoryFact, KeysFact, RoomFact},
};
use serde_json::Value;

use super::{ENTRIES, KeepRules, PersonEntry, entry};
use crate::{
    Result,
    index::{
        Write, accounts, announcements, media, relations, retention, search, self_destructs, sticky_events,
        timeline::{REDACTED, WITHHELD},
        to_device,
    },
    table_set,
};

/// Erases those of the facts that are in the file of the subject, and need not be kept.
pub(super) fn erase(write: &Write<'_>, positions: &[Position]) -> Result<()> {
    let reader = write.reader();
    let mut rules = KeepRules::read(&reader, write.subject)?;
    let categories = Category::ALL.map(|category| (category as u8).to_string()).join(", ");
    let sql = format!("{ENTRIES} AND category IN ({categories}) AND pos = ?2 AND erasable = 1");
    let mut records: BTreeMap<Seq, Vec<PersonEntry>> = BTreeMap::new();
    for position in positions {
        let Some(entry) = reader.one(&sql, (write.subject, position.0), entry)? else { continue };
        if rules.keeps(&reader, &entry, write.time)? || !remove_derived(write, &entry)? {
            continue;
        }
        write.run(
            "UPDATE person_facts SET erasable = 0 WHERE user = ?1 AND category = ?2 AND pos = ?3",
            (write.subject, entry.category as u8, position.0),
        )?;
        records.entry(position.seq()).or_default().push(entry);
    }
    // Compaction may have removed the facts.
    if !rules.is_person_held {
        clear_account(write)?;
    }
    let mut had_words = false;
    for (seq, entries) in records {
        retention::rewrite_record(write.connection, seq, |record| {
            let mut changed = false;
            for entry in &entries {
                let fact = record.pointer_mut(&format!("/facts/{}", entry.position.index()));
                let is_changed = fact.is_some_and(remove_content);
                changed |= is_changed;
                had_words |= is_changed && entry.category != Category::Rooms;
            }
            changed
        })?;
    }
    // The index can also have words of messages that expired earlier. A rebuild has no need for this.
    if had_words { search::request_compaction(write.connection) } else { Ok(()) }
}

/// Removes the personal content of a fact. Returns true if there was any.
fn remove_content(fact: &mut Value) -> bool {
    if let Some(Value::Object(pdu)) = fact.pointer_mut("/room/event/pdu") {
        let invite = pdu.get_mut("content").and_then(|content| content.get_mut("third_party_invite"));
        let name = invite.and_then(Value::as_object_mut).and_then(|invite| invite.remove("display_name"));
        return retention::strip(pdu) || name.is_some();
    }
    Declaration::of_json(fact).is_some_and(|(declaration, fields)| declaration.erase(fields))
}

/// Removes what was derived from a fact, other than the tables of the account. Returns false if the fact must wait.
fn remove_derived(write: &Write<'_>, entry: &PersonEntry) -> Result<bool> {
    let reader = write.reader();
    let Some(record) = reader.record(entry.position.seq())? else { return Ok(false) };
    match (record.facts.get(entry.position.index()), &record.aggregate) {
        (Some(fact @ Fact::Account(AccountFact::ReceiptMoved { .. })), _) => {
            let sql = "UPDATE person_facts SET room = NULL WHERE user = ?1 AND category = ?2 AND pos = ?3";
            write.run(sql, (write.subject, entry.category as u8, entry.position.0))?;
            write.run("DELETE FROM outgoing WHERE pos = ?1", [entry.position.0])?;
            table_set::each(|set| set.erase_fact(write, entry.position, fact))?;
        }
        _ if entry.category == Category::Discarded => {}
        (Some(Fact::Room(RoomFact::Event(event))), _) => return remove_event(write, event.event_id.as_str()),
        (Some(Fact::Media(_)), Aggregate::Media(id)) => {
            return Ok(reader.media_row_even_if_hidden(id)?.is_none_or(|file| file.is_adopted()));
        }
        (Some(Fact::Keys(KeysFact::ToDeviceSent { messages, .. })), _) => {
            to_device::withdraw(write, entry.position, messages)?;
        }
        (Some(Fact::Directory(DirectoryFact::Reported { .. })), _) => {
            write.run(
                "UPDATE reports SET reason = '' WHERE pos = ?1 AND reason IS NOT NULL",
                [entry.position.0],
            )?;
        }
        (Some(fact), _) => table_set::each(|set| set.erase_fact(write, entry.position, fact))?,
        (None, _) => {}
    }
    Ok(true)
}

/// Lets an event count as redacted. It keeps its place, so that threads and the replies of others remain. Returns false
/// while its record has an original that a hold has kept, which is destroyed soon after the release.
fn remove_event(write: &Write<'_>, event_id: &str) -> Result<bool> {
    let sql = "SELECT room, pos, redacted, placement = 4, \
               EXISTS (SELECT 1 FROM kept_events k WHERE k.room = e.room AND k.pos = e.pos) FROM events e WHERE event_id = ?1";
    let found: Option<(i64, i64, i64, bool, bool)> =
        write.reader().one(sql, [event_id], |row| row.try_into())?;
    let Some((nid, pos, redacted, has_expired, is_kept)) = found else { return Ok(true) };
    if has_expired || is_kept {
        return Ok(!is_kept);
    }
    let pos = Position(pos);
    write.run("DELETE FROM former_media_uses WHERE pos = ?1", [pos.0])?;
    search::forget(write, pos)?;
    sticky_events::forget(write, nid, pos)?;
    self_destructs::forget(write, pos)?;
    media::remove_uses(write, pos)?;
    if redacted > 0 {
        media::expire_deleted(write, event_id)?;
    }
    relations::forget(write, nid, event_id, pos)?;
    // Without its content, an edit of a deleted message is no longer recognised as one.
    let mark = if redacted == WITHHELD { WITHHELD } else { REDACTED };
    write.run("INSERT OR REPLACE INTO redactions VALUES (?1, ?2, ?3)", (event_id, write.pos.0, nid))?;
    write.run("UPDATE events SET redacted = ?2 WHERE event_id = ?1", (event_id, mark))?;
    write.run("UPDATE timeline SET redacted = ?3 WHERE room = ?1 AND pos = ?2", (nid, pos.0, mark))?;
    announcements::add(write, event_id)?;
    Ok(true)
}

/// Deletes what a deactivation leaves in the tables, and what was written since.
fn clear_account(write: &Write<'_>) -> Result<()> {
    accounts::delete_data(write, true)?;
    table_set::each(|set| set.erase_person(write))?;
    write.run("DELETE FROM receipts WHERE user = ?1 AND room IN (SELECT nid FROM rooms)", [write.subject])?;
    write.run("DELETE FROM bindings WHERE user = ?1", [write.subject])?;
    write.run("UPDATE backups SET auth_data = '{}', etag = 0, count = 0 WHERE user = ?1", [write.subject])?;
    let aggregate = Aggregate::User(write.subject.to_owned()).key();
    write.run("DELETE FROM import_marks WHERE aggregate = ?1", [aggregate]).map(drop)
}
