//! People and groups of an organisation's directory, tokens for SCIM, and the state of each directory.

use alphorn_model::{
    TimestampMs,
    fact::ProvisioningFact,
    provisioning::{Assignment, DirectoryGroup, DirectoryPerson, DirectorySource, PersonStatus},
};
use rusqlite::Row;

use super::Write;
use crate::sql::{from_json, to_json};
use crate::{Reader, Result};

/// An account with its entry in a directory.
#[derive(Debug, Clone)]
pub struct LinkedPerson {
    /// The user id.
    pub user: String,
    /// The entry.
    pub entry: DirectoryPerson,
    /// Whether the account is locked because of the entry.
    pub holds_lock: bool,
    /// Whether a group has made the user an administrator.
    pub is_admin_by_group: bool,
    /// When the entry was linked.
    pub created_at: TimestampMs,
    /// When the entry last changed.
    pub changed_at: TimestampMs,
}

/// A group with its entry in a directory.
#[derive(Debug, Clone)]
pub struct LinkedGroup {
    /// The id of the group.
    pub id: String,
    /// The name.
    pub name: String,
    /// The number of members.
    pub members: u64,
    /// When the group was created.
    pub created_at: TimestampMs,
    /// The entry.
    pub entry: DirectoryGroup,
}

/// A token for SCIM, without its secret.
#[derive(Debug, Clone)]
pub struct ScimToken {
    /// The id.
    pub id: String,
    /// The name.
    pub name: String,
    /// When it was created.
    pub created_at: TimestampMs,
}

const PEOPLE: &str = "SELECT user, entry, holds_lock, admin, created_at, changed_at FROM directory_people";
const GROUPS: &str = "SELECT g.id, g.name, g.members, g.created_at, d.entry FROM directory_groups d CROSS JOIN people_groups g USING (id)";

fn person(row: &Row<'_>) -> rusqlite::Result<LinkedPerson> {
    Ok(LinkedPerson {
        user: row.get(0)?,
        entry: from_json(row, 1)?,
        holds_lock: row.get(2)?,
        is_admin_by_group: row.get(3)?,
        created_at: row.get(4)?,
        changed_at: row.get(5)?,
    })
}

fn group(row: &Row<'_>) -> rusqlite::Result<LinkedGroup> {
    let (id, name, members, created_at) = (row.get(0)?, row.get(1)?, row.get(2)?, row.get(3)?);
    Ok(LinkedGroup { id, name, members, created_at, entry: from_json(row, 4)? })
}

fn token(row: &Row<'_>) -> rusqlite::Result<ScimToken> {
    Ok(ScimToken { id: row.get(0)?, name: row.get(1)?, created_at: row.get(2)? })
}

impl Reader<'_> {
    /// Returns the entry of an account.
    pub fn linked_person(&self, user: &str) -> Result<Option<LinkedPerson>> {
        self.one(&format!("{PEOPLE} WHERE user = ?1"), [user], person)
    }

    /// Returns an entry by its permanent id, also if it is gone.
    pub fn linked_person_by_subject(
        &self,
        source: DirectorySource,
        subject: &str,
    ) -> Result<Option<LinkedPerson>> {
        self.one(&format!("{PEOPLE} WHERE source = ?1 AND subject = ?2"), (source.as_str(), subject), person)
    }

    /// Returns an entry that is not gone by its username. Case does not matter.
    pub fn linked_person_by_name(&self, source: DirectorySource, name: &str) -> Result<Option<LinkedPerson>> {
        let sql = format!(
            "{PEOPLE} INDEXED BY directory_people_by_name WHERE source = ?1 AND name = ?2 AND gone = 0"
        );
        self.one(&sql, (source.as_str(), name.to_lowercase()), person)
    }

    /// Returns at most `limit` entries that are not gone by their external id.
    pub fn linked_people_by_external_id(
        &self,
        source: DirectorySource,
        id: &str,
        limit: usize,
    ) -> Result<Vec<LinkedPerson>> {
        let sql = format!(
            "{PEOPLE} INDEXED BY directory_people_by_external_id WHERE source = ?1 AND external_id = ?2 AND gone = 0 LIMIT ?3"
        );
        self.all(&sql, (source.as_str(), id, limit), person)
    }

    /// Returns at most `limit` entries that are not gone by the e-mail address that they give a profile.
    pub fn linked_people_by_email(
        &self,
        source: DirectorySource,
        address: &str,
        limit: usize,
    ) -> Result<Vec<LinkedPerson>> {
        let sql = format!(
            "{PEOPLE} INDEXED BY directory_people_by_email WHERE source = ?1 \
             AND lower(entry -> 'fields' ->> '$.\"io.alphorn.email\"') = lower(?2) AND gone = 0 LIMIT ?3"
        );
        self.all(&sql, (source.as_str(), address, limit), person)
    }

    /// Returns at most `limit` entries after `subject`, including those that are gone.
    pub fn linked_people_after(
        &self,
        source: DirectorySource,
        subject: &str,
        limit: usize,
    ) -> Result<Vec<LinkedPerson>> {
        let sql = format!("{PEOPLE} WHERE source = ?1 AND subject > ?2 ORDER BY subject LIMIT ?3");
        self.all(&sql, (source.as_str(), subject, limit), person)
    }

    /// Returns at most `limit` entries that are not gone, oldest first, without the first `offset`.
    pub fn linked_people_page(
        &self,
        source: DirectorySource,
        offset: usize,
        limit: usize,
    ) -> Result<Vec<LinkedPerson>> {
        let sql = format!(
            "{PEOPLE} WHERE user IN (SELECT user FROM directory_people INDEXED BY directory_people_by_age \
             WHERE source = ?1 AND gone = 0 ORDER BY created_at, user LIMIT ?3 OFFSET ?2) ORDER BY created_at, user"
        );
        self.all(&sql, (source.as_str(), offset, limit), person)
    }

    /// Returns the entry of a group.
    pub fn linked_group(&self, id: &str) -> Result<Option<LinkedGroup>> {
        self.one(&format!("{GROUPS} WHERE d.id = ?1"), [id], group)
    }

    /// Returns at most `limit` groups by their external id.
    pub fn linked_groups_by_external_id(
        &self,
        source: DirectorySource,
        id: &str,
        limit: usize,
    ) -> Result<Vec<LinkedGroup>> {
        let sql = format!("{GROUPS} WHERE d.source = ?1 AND d.external_id = ?2 LIMIT ?3");
        self.all(&sql, (source.as_str(), id, limit), group)
    }

    /// Returns at most `limit` groups of a directory, ordered by id, without the first `offset`.
    pub fn linked_groups(
        &self,
        source: DirectorySource,
        offset: usize,
        limit: usize,
    ) -> Result<Vec<LinkedGroup>> {
        let sql = format!("{GROUPS} WHERE d.source = ?1 ORDER BY d.id LIMIT ?3 OFFSET ?2");
        self.all(&sql, (source.as_str(), offset, limit), group)
    }

    /// Returns the user ids and subjects of at most `limit` members of a group who have an entry in a directory.
    pub fn linked_members(
        &self,
        source: DirectorySource,
        group: &str,
        limit: usize,
    ) -> Result<Vec<(String, String)>> {
        let sql = "SELECT p.user, p.subject FROM group_members m CROSS JOIN directory_people p ON p.user = m.user \
                   WHERE m.group_id = ?2 AND +p.source = ?1 LIMIT ?3";
        self.all(sql, (source.as_str(), group, limit), |row| Ok((row.get(0)?, row.get(1)?)))
    }

    /// Returns a token for SCIM by its hash.
    pub fn scim_token(&self, hash: &str) -> Result<Option<ScimToken>> {
        self.one("SELECT id, name, created_at FROM scim_tokens WHERE hash = ?1", [hash], token)
    }

    /// Returns all tokens for SCIM. There are only a few.
    pub fn scim_tokens(&self) -> Result<Vec<ScimToken>> {
        self.all("SELECT id, name, created_at FROM scim_tokens ORDER BY created_at, id", [], token)
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &ProvisioningFact) -> Result<()> {
    let change_state = |source: DirectorySource, assignments: &str, value: Option<&str>| {
        write.run("INSERT OR IGNORE INTO directory_states (source) VALUES (?1)", [source.as_str()])?;
        let sql = format!("UPDATE directory_states SET {assignments} WHERE source = ?3");
        write.run(&sql, (write.time, value, source.as_str()))
    };
    match fact {
        ProvisioningFact::PersonChanged { person, holds_lock } => set_person(write, person, *holds_lock),
        ProvisioningFact::PasswordCached { sealed_hash } => write.run(
            "UPDATE directory_people SET password = ?2, password_at = ?3 WHERE user = ?1 AND active = 1",
            (write.subject, sealed_hash, write.time),
        ),
        ProvisioningFact::AdminByGroup { granted } => {
            write.run("UPDATE directory_people SET admin = ?2 WHERE user = ?1", (write.subject, granted))
        }
        ProvisioningFact::GroupLinked { group, entry: None } => unlink_group(write, group),
        ProvisioningFact::GroupLinked { group, entry: Some(entry) } => write.run(
            "INSERT OR REPLACE INTO directory_groups VALUES (?1, ?2, ?3, ?4, ?5)",
            (group, entry.source.as_str(), &entry.external_id, entry.grants_admin, to_json(entry)?),
        ),
        ProvisioningFact::Assigned(assignment) => assign(write, assignment),
        ProvisioningFact::TokenCreated { id, name, token_hash } => write.run(
            "INSERT OR IGNORE INTO scim_tokens VALUES (?1, ?2, ?3, ?4)",
            (token_hash, id, name, write.time),
        ),
        ProvisioningFact::TokenRevoked { id } => write.run("DELETE FROM scim_tokens WHERE id = ?1", [id]),
        ProvisioningFact::RunRequested {} => change_state(DirectorySource::Ldap, "requested_at = ?1", None),
        ProvisioningFact::RemovalsConfirmed { source, fingerprint } => {
            change_state(*source, "confirmed_at = ?1, fingerprint = ?2", Some(fingerprint))
        }
        ProvisioningFact::Reported { source, report } => {
            let report = report.as_ref().map(|report| report.get());
            change_state(*source, "reported_at = ?1, report = coalesce(?2, report)", report)
        }
    }
    .map(drop)
}

fn set_person(write: &Write<'_>, entry: &DirectoryPerson, holds_lock: bool) -> Result<usize> {
    let (user, source, subject) = (write.subject, entry.source.as_str(), &entry.subject);
    // An entry has one account. An administrator can assign another one to it, after the first was deactivated.
    write.run(
        "DELETE FROM directory_people WHERE source = ?2 AND subject = ?3 AND user != ?1",
        (user, source, subject),
    )?;
    let (active, gone) = (entry.status == PersonStatus::Active, entry.status == PersonStatus::Gone);
    let name = entry.name.to_lowercase();
    write.run(
        "INSERT INTO directory_people (user, source, subject, name, external_id, active, gone, entry, holds_lock, \
         created_at, changed_at) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?10) ON CONFLICT (user) DO UPDATE SET \
         source = ?2, subject = ?3, name = ?4, external_id = ?5, active = ?6, gone = ?7, entry = ?8, holds_lock = ?9, \
         changed_at = ?10, password = CASE WHEN ?6 AND subject = ?3 THEN password END, \
         left_at = CASE WHEN ?6 THEN NULL WHEN active THEN ?10 ELSE left_at END",
        (user, source, subject, name, &entry.external_id, active, gone, to_json(entry)?, holds_lock, write.time),
    )?;
    write.run(
        "UPDATE accounts SET directory_password = ?2 WHERE user = ?1",
        (user, entry.source == DirectorySource::Ldap),
    )
}

fn assign(write: &Write<'_>, assignment: &Assignment) -> Result<usize> {
    let (source, kind, name) =
        (assignment.source.as_str(), assignment.kind.as_str(), assignment.name.to_lowercase());
    if assignment.target.is_empty() {
        let sql = "DELETE FROM directory_assignments WHERE source = ?1 AND kind = ?2 AND name = ?3";
        return write.run(sql, (source, kind, name));
    }
    let sql = "INSERT OR REPLACE INTO directory_assignments VALUES (?1, ?2, ?3, ?4)";
    write.run(sql, (source, kind, name, to_json(assignment)?))
}

pub(super) fn unlink_group(write: &Write<'_>, group: &str) -> Result<usize> {
    write.run("DELETE FROM directory_groups WHERE id = ?1", [group])
}

/// Deletes what a directory says about a deactivated user. The subject remains, so that no new account is created for it.
pub(super) fn remove_user(write: &Write<'_>) -> Result<()> {
    let Some(LinkedPerson { mut entry, holds_lock, .. }) = write.reader().linked_person(write.subject)?
    else {
        return Ok(());
    };
    entry.status = PersonStatus::Gone;
    entry.name.clear();
    entry.fields.clear();
    entry.attributes.clear();
    // It was not the directory that removed this person, so it does not count towards the limit of leavers.
    write.run("UPDATE directory_people SET active = 0, admin = 0 WHERE user = ?1", [write.subject])?;
    set_person(write, &entry, holds_lock).map(drop)
}
