//! The tables of proposed changes, of the rules that the web client checks before it sends, and of the checks that clients
//! have reported. Holds and classes themselves are in the store, which enforces them.

mod schema;

use alphorn_model::{
    Fact, Position, Record, TimestampMs,
    compliance::ComplianceChange,
    content_checks::{ContentCheck, ContentRule},
    fact::ComplianceFact,
};
use alphorn_store::{
    Reader, Result, Schema, TableSet, Write,
    index::room_servers,
    sql::{self, from_json, to_json},
};

/// What decides which content rules apply in a room.
#[derive(Debug, Clone)]
pub(crate) struct RoomAudience {
    /// The room id.
    pub(crate) room_id: String,
    /// The id of its class.
    pub(crate) class: Option<String>,
    /// Whether guests or people of other servers have joined or are invited.
    pub(crate) has_outsiders: bool,
}

/// A change that waits for a second person.
#[derive(Debug, Clone)]
pub(crate) struct ChangeProposal {
    /// The id.
    pub(crate) id: String,
    /// The change.
    pub(crate) change: ComplianceChange,
    /// The user who proposed it.
    pub(crate) by: String,
    /// When it was proposed.
    pub(crate) proposed_at: TimestampMs,
}

fn proposal(row: &sql::Row<'_>) -> sql::Result<ChangeProposal> {
    let change = from_json(row, 1)?;
    Ok(ChangeProposal { id: row.get(0)?, change, by: row.get(2)?, proposed_at: row.get(3)? })
}

/// Queries about proposals and content rules.
#[easy_ext::ext(TableQueries)]
pub(crate) impl Reader<'_> {
    /// Returns a proposal by its id.
    fn change_proposal(&self, id: &str) -> Result<Option<ChangeProposal>> {
        self.one("SELECT id, change, user, time FROM change_proposals WHERE id = ?1", [id], proposal)
    }

    /// Returns the proposal that has the same subject as a change.
    fn change_proposal_like(&self, change: &ComplianceChange) -> Result<Option<ChangeProposal>> {
        let sql = "SELECT id, change, user, time FROM change_proposals WHERE subject = ?1";
        self.one(sql, [change.subject()], proposal)
    }

    /// Returns at most `limit` proposals. Those about rooms come last.
    fn change_proposals(&self, limit: usize) -> Result<Vec<ChangeProposal>> {
        self.all(
            "SELECT id, change, user, time FROM change_proposals ORDER BY subject LIMIT ?1",
            [limit],
            proposal,
        )
    }

    /// Returns at most `limit` rooms that a user has joined. `server` is the name of this server.
    fn room_audiences(&self, user: &str, server: &str, limit: usize) -> Result<Vec<RoomAudience>> {
        self.all(
            "SELECT r.room_id, r.class, \
             EXISTS (SELECT 1 FROM room_servers s WHERE s.room = r.nid AND s.until = ?3 AND s.server <> ?2) \
             OR EXISTS (SELECT 1 FROM room_guests g CROSS JOIN accounts a \
             WHERE g.room = r.nid AND a.user = g.user AND a.guest = 1) \
             FROM members m INDEXED BY members_by_user CROSS JOIN rooms r \
             WHERE m.user = ?1 AND m.membership = 0 AND r.nid = m.room LIMIT ?4",
            (user, server, room_servers::OPEN, limit),
            |row| Ok(RoomAudience { room_id: row.get(0)?, class: row.get(1)?, has_outsiders: row.get(2)? }),
        )
    }
}

fn save_rule(write: &Write<'_>, id: &str, rule: Option<&ContentRule>) -> Result<()> {
    match rule {
        Some(rule) => write.run("INSERT OR REPLACE INTO content_rules VALUES (?1, ?2)", (id, to_json(rule)?)),
        None => write.run("DELETE FROM content_rules WHERE id = ?1", [id]),
    }
    .map(drop)
}

/// The reason has a column of its own, so that an erasure can remove it.
fn record(write: &Write<'_>, id: &str, rule_name: Option<&str>, check: &ContentCheck) -> Result<()> {
    let report = to_json(&ContentCheck { reason: String::new(), ..check.clone() })?;
    let row = (write.pos.0, write.subject, id, write.time, rule_name, report, &check.reason);
    write.run("INSERT OR REPLACE INTO content_checks VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)", row).map(drop)
}

/// The tables, for the store.
pub struct HoldTables;

impl TableSet for HoldTables {
    fn schema(&self) -> Schema {
        schema::SCHEMA
    }

    fn apply(&self, write: &Write<'_>, _: &Record, fact: &Fact) -> Result<()> {
        let Fact::Compliance(fact) = fact else { return Ok(()) };
        match fact {
            ComplianceFact::ContentRuleSaved { id, rule } => save_rule(write, id, rule.as_ref()),
            ComplianceFact::ContentCheckRecorded { id, rule_name, check } => {
                record(write, id, rule_name.as_deref(), check)
            }
            ComplianceFact::ChangeProposed { id, change, by } => {
                let row = (change.subject(), id, to_json(change)?, by, write.time);
                write
                    .run("INSERT OR REPLACE INTO change_proposals VALUES (?1, ?2, ?3, ?4, ?5)", row)
                    .map(drop)
            }
            ComplianceFact::ProposalEnded { id } => {
                write.run("DELETE FROM change_proposals WHERE id = ?1", [id]).map(drop)
            }
            _ => Ok(()),
        }
    }

    fn erase_fact(&self, write: &Write<'_>, position: Position, fact: &Fact) -> Result<()> {
        if matches!(fact, Fact::Compliance(ComplianceFact::ContentCheckRecorded { .. })) {
            write.run("UPDATE content_checks SET reason = '' WHERE pos = ?1", [position.0])?;
        }
        Ok(())
    }
}
