//! Approvals: policies, key officers, confirmed keys, and requests with their decisions.

use alphorn_model::{
    TimestampMs,
    approval::{Jws, State, Submission},
    fact::ApprovalFact,
};

use super::{
    Write,
    alerts::{from_json, to_json},
};
use crate::{Reader, Result};

/// A policy, or the list of key officers.
#[derive(Debug, Default)]
pub struct StoredDocument {
    /// The number of the latest version that two officers have signed, or 0.
    pub version: u32,
    /// That version.
    pub current: Option<Jws>,
    /// Whether it is suspended.
    pub is_suspended: bool,
    /// The next version, which lacks signatures.
    pub proposal: Option<Jws>,
}

/// A request for approval.
#[derive(Debug)]
pub struct StoredApproval {
    /// Its position on the log.
    pub position: u64,
    /// The request.
    pub submission: Submission,
    /// Its state at the time of the query.
    pub state: State,
}

impl Reader<'_> {
    /// Returns a document, which is empty if the id is unknown.
    pub fn approval_document(&self, id: &str) -> Result<StoredDocument> {
        let sql = "SELECT version, coalesce(document, 'null'), suspended, proposal FROM approval_documents \
                   LEFT JOIN approval_versions USING (id, version) WHERE id = ?1";
        let found = self.one(sql, [id], |row| {
            Ok(StoredDocument {
                version: row.get(0)?,
                current: from_json(row, 1)?,
                is_suspended: row.get(2)?,
                proposal: from_json(row, 3)?,
            })
        });
        Ok(found?.unwrap_or_default())
    }

    /// Returns the ids of all documents. Their number is limited where they are created.
    pub fn approval_document_ids(&self) -> Result<Vec<String>> {
        self.all("SELECT id FROM approval_documents ORDER BY id", [], |row| row.get(0))
    }

    /// Returns a version of a document.
    pub fn approval_version(&self, id: &str, version: u32) -> Result<Option<Jws>> {
        let sql = "SELECT document FROM approval_versions WHERE id = ?1 AND version = ?2";
        self.one(sql, (id, version), |row| from_json(row, 0))
    }

    /// Returns the latest confirmation of a person's key.
    pub fn key_confirmation(&self, user: &str) -> Result<Option<Jws>> {
        self.one("SELECT confirmation FROM approval_keys WHERE user = ?1", [user], |row| from_json(row, 0))
    }

    /// Returns a page of the people whose keys were confirmed.
    pub fn people_with_confirmed_keys(&self, after: &str, limit: usize) -> Result<Vec<String>> {
        let sql = "SELECT user FROM approval_keys WHERE user > ?1 ORDER BY user LIMIT ?2";
        self.all(sql, (after, limit), |row| row.get(0))
    }

    /// Returns a request by its id.
    pub fn approval(&self, id: &str, now: TimestampMs) -> Result<Option<StoredApproval>> {
        self.one("SELECT pos, state, submission FROM approvals WHERE id = ?1", [id], |row| {
            let (state, submission): (State, Submission) = (from_json(row, 1)?, from_json(row, 2)?);
            let state =
                if state == State::Open && now >= submission.expires_at { State::Expired } else { state };
            Ok(StoredApproval { position: row.get(0)?, submission, state })
        })
    }

    /// Returns the decisions on a request, oldest first.
    pub fn approval_decisions(&self, id: &str) -> Result<Vec<Jws>> {
        self.all("SELECT decision FROM approval_decisions WHERE id = ?1 ORDER BY pos", [id], |row| {
            from_json(row, 0)
        })
    }

    /// Returns a page of the ids of all requests, or of those that concern a person, newest first.
    pub fn approvals_before(&self, user: Option<&str>, position: u64, limit: usize) -> Result<Vec<String>> {
        let Some(user) = user else {
            let sql = "SELECT id FROM approvals WHERE pos < ?1 ORDER BY pos DESC LIMIT ?2";
            return self.all(sql, (position, limit), |row| row.get(0));
        };
        let sql = "SELECT id FROM approval_people WHERE user = ?1 AND pos < ?2 ORDER BY pos DESC LIMIT ?3";
        self.all(sql, (user, position, limit), |row| row.get(0))
    }

    /// Returns the ids of the requests that wait for a person, in the order in which they expire.
    pub fn approvals_waiting_for(&self, user: &str, now: TimestampMs, limit: usize) -> Result<Vec<String>> {
        let sql =
            "SELECT id FROM approval_turns WHERE user = ?1 AND expires_at > ?2 ORDER BY expires_at LIMIT ?3";
        self.all(sql, (user, now, limit), |row| row.get(0))
    }

    /// Returns true if a person is the requester or an approver of the request at a position.
    pub fn approval_concerns(&self, position: u64, user: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM approval_people WHERE user = ?1 AND pos = ?2";
        Ok(self.one(sql, (user, position), |_| Ok(()))?.is_some())
    }

    /// Counts the open requests of a person or system under a policy.
    pub fn open_approvals(&self, policy: &str, owner: &str, now: TimestampMs) -> Result<usize> {
        let sql = "SELECT count(*) FROM approvals WHERE policy = ?1 AND open_until > ?3 AND owner = ?2";
        Ok(self.one(sql, (policy, owner, now), |row| row.get(0))?.unwrap_or(0))
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &ApprovalFact) -> Result<()> {
    let (subject, pos) = (write.subject, write.pos.0);
    match fact {
        ApprovalFact::ProposalChanged(proposal) => {
            let sql = "INSERT INTO approval_documents VALUES (?1, 0, 0, ?2) ON CONFLICT (id) DO UPDATE SET proposal = ?2";
            write.run(sql, (subject, to_json(proposal)?))?;
            write.run(
                "DELETE FROM approval_documents WHERE id = ?1 AND version = 0 AND proposal = 'null'",
                [subject],
            )?;
        }
        ApprovalFact::Enacted { version, document } => {
            write.run(
                "INSERT OR REPLACE INTO approval_documents VALUES (?1, ?2, 0, 'null')",
                (subject, version),
            )?;
            let sql = "INSERT OR REPLACE INTO approval_versions VALUES (?1, ?2, ?3)";
            write.run(sql, (subject, version, to_json(document)?))?;
            cancel_open(write)?;
        }
        ApprovalFact::Suspended {} => {
            write.run(
                "UPDATE approval_documents SET suspended = 1, proposal = 'null' WHERE id = ?1",
                [subject],
            )?;
            cancel_open(write)?;
        }
        ApprovalFact::KeyConfirmed { user, confirmation } => {
            write.run(
                "INSERT OR REPLACE INTO approval_keys VALUES (?1, ?2)",
                (user, to_json(confirmation)?),
            )?;
        }
        ApprovalFact::Requested { submission, people } => {
            let Submission { id, owner, expires_at, .. } = &**submission;
            write.run(
                "INSERT OR REPLACE INTO approvals VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
                (id, pos, subject, owner, expires_at, to_json(&State::Open)?, to_json(submission)?),
            )?;
            for user in people {
                write.run("INSERT OR REPLACE INTO approval_people VALUES (?1, ?2, ?3)", (user, pos, id))?;
            }
        }
        ApprovalFact::Decided { id, decision } => {
            write.run(
                "INSERT OR REPLACE INTO approval_decisions VALUES (?1, ?2, ?3)",
                (id, pos, to_json(decision)?),
            )?;
        }
        ApprovalFact::Advanced { id, state, turn } => advance(write, id, *state, turn)?,
    }
    Ok(())
}

fn advance(write: &Write<'_>, id: &str, state: State, turn: &[String]) -> Result<()> {
    if state != State::Open {
        write.run("UPDATE approvals SET state = ?2, open_until = 0 WHERE id = ?1", (id, to_json(&state)?))?;
    }
    write.run("DELETE FROM approval_turns WHERE id = ?1", [id])?;
    let sql = "INSERT OR REPLACE INTO approval_turns SELECT id, ?2, open_until FROM approvals WHERE id = ?1";
    turn.iter().try_for_each(|user| write.run(sql, (id, user)).map(drop))
}

fn cancel_open(write: &Write<'_>) -> Result<()> {
    let sql = "SELECT id FROM approvals WHERE policy = ?1 AND open_until > ?2";
    let open: Vec<String> = write.reader().all(sql, (write.subject, write.time), |row| row.get(0))?;
    open.iter().try_for_each(|id| advance(write, id, State::Cancelled, &[]))
}
