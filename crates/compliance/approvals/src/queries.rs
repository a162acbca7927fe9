//! The queries that only this package needs.

use alphorn_model::TimestampMs;
use alphorn_model::approval::{Jws, State, Submission};
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

use crate::everyday::PREFIX;

/// A policy, or the list of key officers.
#[derive(Debug, Default)]
pub(crate) struct StoredDocument {
    /// The number of the latest version that two officers have signed, or 0.
    pub(crate) version: u32,
    /// That version.
    pub(crate) current: Option<Jws>,
    /// Whether it is suspended.
    pub(crate) is_suspended: bool,
    /// The next version, which lacks signatures.
    pub(crate) proposal: Option<Jws>,
}

/// A request for approval.
#[derive(Debug)]
pub(crate) struct StoredApproval {
    /// Its position on the log.
    pub(crate) position: u64,
    /// The request.
    pub(crate) submission: Submission,
    /// Its state at the time of the query.
    pub(crate) state: State,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns the feature level at which a document first took effect, but at least 3.
    fn first_level_of(&self, id: &str) -> Result<Option<u32>> {
        self.one(
            "SELECT feature_level FROM approval_versions WHERE id = ?1 ORDER BY version LIMIT 1",
            [id],
            |row| row.get(0),
        )
    }

    /// Returns a document, which is empty if the id is unknown.
    fn approval_document(&self, id: &str) -> Result<StoredDocument> {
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

    /// Returns the ids of all documents, except those of everyday approvals. Their number is limited where they are created.
    fn approval_document_ids(&self) -> Result<Vec<String>> {
        self.all("SELECT id FROM approval_documents WHERE id < ?1 ORDER BY id", [PREFIX], |row| row.get(0))
    }

    /// Returns a version of a document.
    fn approval_version(&self, id: &str, version: u32) -> Result<Option<Jws>> {
        let sql = "SELECT document FROM approval_versions WHERE id = ?1 AND version = ?2";
        self.one(sql, (id, version), |row| from_json(row, 0))
    }

    /// Returns the latest confirmation of a person's key.
    fn key_confirmation(&self, user: &str) -> Result<Option<Jws>> {
        self.one("SELECT confirmation FROM approval_keys WHERE user = ?1", [user], |row| from_json(row, 0))
    }

    /// Returns a page of the people whose keys were confirmed.
    fn people_with_confirmed_keys(&self, after: &str, limit: usize) -> Result<Vec<String>> {
        let sql = "SELECT user FROM approval_keys WHERE user > ?1 ORDER BY user LIMIT ?2";
        self.all(sql, (after, limit), |row| row.get(0))
    }

    /// Returns a request by its id.
    fn approval(&self, id: &str, now: TimestampMs) -> Result<Option<StoredApproval>> {
        self.one("SELECT pos, state, submission FROM approvals WHERE id = ?1", [id], |row| {
            let (state, submission): (State, Submission) = (from_json(row, 1)?, from_json(row, 2)?);
            let state =
                if state == State::Open && now >= submission.expires_at { State::Expired } else { state };
            Ok(StoredApproval { position: row.get(0)?, submission, state })
        })
    }

    /// Returns the decisions on a request, oldest first.
    fn approval_decisions(&self, id: &str) -> Result<Vec<Jws>> {
        self.all("SELECT decision FROM approval_decisions WHERE id = ?1 ORDER BY pos", [id], |row| {
            from_json(row, 0)
        })
    }

    /// Returns a page of the ids of all requests, or of those that concern a person, newest first.
    fn approvals_before(&self, user: Option<&str>, position: u64, limit: usize) -> Result<Vec<String>> {
        let Some(user) = user else {
            let sql = "SELECT id FROM approvals WHERE pos < ?1 ORDER BY pos DESC LIMIT ?2";
            return self.all(sql, (position, limit), |row| row.get(0));
        };
        let sql = "SELECT id FROM approval_people WHERE user = ?1 AND pos < ?2 ORDER BY pos DESC LIMIT ?3";
        self.all(sql, (user, position, limit), |row| row.get(0))
    }

    /// Returns the ids of the requests that wait for a person, in the order in which they expire.
    fn approvals_waiting_for(&self, user: &str, now: TimestampMs, limit: usize) -> Result<Vec<String>> {
        let sql =
            "SELECT id FROM approval_turns WHERE user = ?1 AND expires_at > ?2 ORDER BY expires_at LIMIT ?3";
        self.all(sql, (user, now, limit), |row| row.get(0))
    }

    /// Returns true if a person is the requester or an approver of the request at a position.
    fn approval_concerns(&self, position: u64, user: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM approval_people WHERE user = ?1 AND pos = ?2";
        Ok(self.one(sql, (user, position), |_| Ok(()))?.is_some())
    }

    /// Counts the open everyday approvals of a person, among the last 1,000 requests that concern them.
    fn open_everyday_approvals(&self, owner: &str, now: TimestampMs) -> Result<usize> {
        let sql = "SELECT count(*) FROM (SELECT id FROM approval_people WHERE user = ?1 ORDER BY pos DESC LIMIT 1000) \
                   CROSS JOIN approvals USING (id) WHERE owner = ?1 AND open_until > ?2 AND policy > ?3";
        Ok(self.one(sql, (owner, now, PREFIX), |row| row.get(0))?.unwrap_or(0))
    }

    /// Counts the open requests of a person or system under a policy.
    fn open_approvals(&self, policy: &str, owner: &str, now: TimestampMs) -> Result<usize> {
        let sql = "SELECT count(*) FROM approvals WHERE policy = ?1 AND open_until > ?3 AND owner = ?2";
        Ok(self.one(sql, (policy, owner, now), |row| row.get(0))?.unwrap_or(0))
    }
}
