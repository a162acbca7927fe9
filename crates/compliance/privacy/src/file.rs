//! The person file: all facts about a person, as far as the data map shows them, in pages.

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs,
    data_map::{Category, Declaration},
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_store::{AuditFilter, PersonEntry, Reader};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::summary::find_account;

/// Most entries of a page, and the bytes of records after which it ends.
const ENTRIES_MAX: usize = 500;
const BYTES_MAX: usize = 2 << 20;

const EXPORT: &str = "privacy.export";

/// For how long one entry of the audit log covers the pages that the same actor reads.
const AUDIT_COVERS_MS: TimestampMs = 3_600_000;

/// The latest exports of one person's file that are examined for such an entry.
const AUDIT_ENTRIES_MAX: usize = 50;

/// A page of a person file.
#[derive(Debug, Serialize, JsonSchema)]
pub struct FilePage {
    /// The entries, by category and then in the order in which they were written.
    pub entries: Vec<FileEntry>,
    /// Where the next page starts; `null` after the last one. It does not expire.
    pub next: Option<String>,
}

/// One fact about a person.
#[derive(Debug, Serialize, JsonSchema)]
pub struct FileEntry {
    /// The category.
    pub category: Category,
    /// The kind of fact, as the register names it.
    pub kind: &'static str,
    /// The number of the record in the log.
    pub record: u64,
    /// The index of the fact in that record.
    pub index: usize,
    /// When it was written, in milliseconds since the Unix epoch.
    pub time_ms: TimestampMs,
    /// The id of the room, file, alert or other thing that it belongs to.
    pub belongs_to: Option<String>,
    /// The fields that the data map shows.
    pub data: Map<String, Value>,
}

/// Returns a page of a person's file. No page is read without an entry in the audit log.
///
/// # Errors
/// `M_NOT_FOUND` for an unknown account, `M_INVALID_PARAM` for an invalid `from`, or that nothing can be written now.
pub async fn read_file(
    engine: &Engine,
    actor: Actor,
    user: String,
    from: Option<&str>,
) -> Result<FilePage, Refusal> {
    let invalid = || Refusal::invalid_param("`from` must be the `next` of an earlier page");
    let after = from.map(|from| parse_cursor(from).ok_or_else(invalid)).transpose()?;
    audit(engine, actor, &user).await?;
    engine.read(move |reader| read_page(reader, &user, after)).await
}

async fn audit(engine: &Engine, actor: Actor, user: &str) -> Result<(), Refusal> {
    let (action, now) = (AuditAction::new(actor, EXPORT).on_target(user), engine.now_ms());
    let name = action.actor.user.as_ref().map_or_else(|| action.actor.via.clone(), ToString::to_string);
    let filter = AuditFilter {
        actor: Some(name),
        target: action.target.clone(),
        action: Some(EXPORT.to_owned()),
        from: Some(now.saturating_sub(AUDIT_COVERS_MS)),
        ..AuditFilter::default()
    };
    let user = user.to_owned();
    let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
        find_account(reader, &user)?;
        let is_audited = !reader.audit_before(&filter, None, 1, AUDIT_ENTRIES_MAX)?.0.is_empty();
        let fact = Fact::Administration(AdministrationFact::Acted(action.clone()));
        Ok((if is_audited { Vec::new() } else { vec![fact] }, ()))
    });
    decision.await
}

fn parse_cursor(text: &str) -> Option<(Category, Position)> {
    let (category, position) = text.split_once('.')?;
    Some((serde_json::from_value(category.into()).ok()?, Position(position.parse().ok()?)))
}

fn cursor(entry: &PersonEntry) -> Option<String> {
    Some(format!("{}.{}", serde_json::to_value(entry.category).ok()?.as_str()?, entry.position.0))
}

fn read_page(
    reader: &Reader<'_>,
    user: &str,
    after: Option<(Category, Position)>,
) -> Result<FilePage, ReadError> {
    let found = reader.person_entries(user, after, false, ENTRIES_MAX)?;
    let mut page = FilePage { entries: Vec::new(), next: None };
    let (mut loaded, mut record, mut bytes) = (0, Value::Null, 0);
    for (count, entry) in (1..).zip(&found) {
        if loaded != entry.position.seq() {
            loaded = entry.position.seq();
            let (json, size_bytes) = reader.record_json(loaded)?;
            (record, bytes) = (json, bytes + size_bytes);
        }
        page.entries.push(file_entry(&mut record, entry, user).ok_or_else(|| Refusal::internal())?);
        if count == ENTRIES_MAX || bytes >= BYTES_MAX {
            page.next = cursor(entry);
            break;
        }
    }
    Ok(page)
}

fn file_entry(record: &mut Value, entry: &PersonEntry, user: &str) -> Option<FileEntry> {
    let aggregate = record["aggregate"].as_object().and_then(|aggregate| aggregate.iter().next());
    let belongs_to =
        aggregate.filter(|(kind, _)| *kind != "user").and_then(|(_, id)| id.as_str()).map(str::to_owned);
    let index = entry.position.index();
    let (declaration, fields) = Declaration::of_json(record.get_mut("facts")?.get_mut(index)?)?;
    Some(FileEntry {
        category: entry.category,
        kind: declaration.kind,
        record: entry.position.seq(),
        index,
        time_ms: entry.time,
        belongs_to,
        data: declaration.show(fields, user),
    })
}
