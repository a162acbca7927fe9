//! What is prepared for alerts: templates, roles, contact details, rooms, and people by department and role.

use alphorn_model::{
    alert::{Contact, Proposal, Roles},
    fact::AlertSetupFact,
    place::Place,
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{self, from_json, to_json},
};

/// The rows of the index `profiles_by_audience`.
const WORK_FIELDS: &str = "profiles INDEXED BY profiles_by_audience \
                           WHERE key IN ('io.alphorn.department', 'io.alphorn.role', 'io.alphorn.site') \
                           AND length(value) < 300";

/// The roles of a person.
#[derive(Debug, Clone, Default)]
pub struct RoleHolder {
    /// The user id.
    pub user: String,
    /// The roles that apply.
    pub roles: Roles,
    /// The roles that wait for confirmation.
    pub proposal: Option<Proposal>,
}

/// A place.
#[derive(Debug, Clone)]
pub struct StoredPlace {
    /// Its id.
    pub id: String,
    /// Its description.
    pub place: Place,
    /// Who saved it last.
    pub saved_by: String,
    /// The hash of its link.
    pub hash: Option<String>,
    /// Whether only earlier alerts still name it.
    pub is_deleted: bool,
}

fn place(row: &sql::Row<'_>) -> sql::Result<StoredPlace> {
    Ok(StoredPlace {
        id: row.get(0)?,
        place: from_json(row, 1)?,
        saved_by: row.get(2)?,
        hash: row.get(3)?,
        is_deleted: row.get(4)?,
    })
}

fn holder(row: &sql::Row<'_>) -> sql::Result<RoleHolder> {
    Ok(RoleHolder { user: row.get(0)?, roles: from_json(row, 1)?, proposal: from_json(row, 2)? })
}

/// Queries about roles, rooms and audiences.
#[easy_ext::ext(SetupQueries)]
pub impl Reader<'_> {
    /// Returns a place, also a deleted one.
    fn place(&self, id: &str) -> Result<Option<StoredPlace>> {
        self.one("SELECT * FROM alert_places WHERE id = ?1", [id], place)
    }

    /// Returns the place whose link has this hash.
    fn place_with_link(&self, hash: &str) -> Result<Option<StoredPlace>> {
        self.one("SELECT * FROM alert_places WHERE hash = ?1", [hash], place)
    }

    /// Returns all places that exist.
    fn places(&self) -> Result<Vec<StoredPlace>> {
        self.all("SELECT * FROM alert_places WHERE deleted = 0 ORDER BY id", [], place)
    }

    /// Returns the roles of a person.
    fn alert_roles(&self, user: &str) -> Result<RoleHolder> {
        let found =
            self.one("SELECT user, roles, proposal FROM alert_roles WHERE user = ?1", [user], holder)?;
        Ok(found.unwrap_or_else(|| RoleHolder { user: user.to_owned(), ..RoleHolder::default() }))
    }

    /// Returns at most `limit` people with roles, after a user id in alphabetical order.
    fn alert_role_holders(&self, after: &str, limit: usize) -> Result<Vec<RoleHolder>> {
        let sql = "SELECT user, roles, proposal FROM alert_roles WHERE user > ?1 ORDER BY user LIMIT ?2";
        self.all(sql, (after, limit), holder)
    }

    /// Returns how a person is reached.
    fn alert_contact(&self, user: &str) -> Result<Contact> {
        let sql = "SELECT contact FROM alert_contacts WHERE user = ?1";
        Ok(self.one(sql, [user], |row| from_json(row, 0))?.unwrap_or_default())
    }

    /// Returns the numeric id of a person's alert room.
    fn alert_room(&self, user: &str) -> Result<Option<i64>> {
        self.one("SELECT room FROM alert_rooms WHERE user = ?1", [user], |row| row.get(0))
    }

    /// Returns at most `limit` people with a department, role or site. `key` is the field of the profile.
    fn people_by_work(&self, key: &str, value: &str, limit: usize) -> Result<Vec<String>> {
        let sql = format!("SELECT user FROM {WORK_FIELDS} AND key = ?1 AND value = ?2 LIMIT ?3");
        self.all(&sql, (key, to_json(&value)?, limit), |row| row.get(0))
    }

    /// Returns at most `limit` departments, roles or sites that profiles name. `key` is the field of the profile.
    fn work_values(&self, key: &str, limit: usize) -> Result<Vec<String>> {
        let sql = format!("SELECT DISTINCT value FROM {WORK_FIELDS} AND key = ?1 ORDER BY value LIMIT ?2");
        let values = self.all(&sql, (key, limit), |row| Ok(from_json::<String>(row, 0).ok()))?;
        Ok(values.into_iter().flatten().filter(|value| !value.is_empty()).collect())
    }
}

pub(crate) fn apply_setup(write: &Write<'_>, fact: &AlertSetupFact) -> Result<()> {
    match fact {
        AlertSetupFact::TemplateChanged { id, plan: Some(plan) } => {
            write.run("INSERT OR REPLACE INTO alert_templates VALUES (?1, ?2)", (id, to_json(plan)?))?
        }
        AlertSetupFact::TemplateChanged { id, plan: None } => {
            write.run("DELETE FROM alert_templates WHERE id = ?1", [id])?
        }
        AlertSetupFact::RolesChanged { roles, proposal: None } if *roles == Roles::default() => {
            write.run("DELETE FROM alert_roles WHERE user = ?1", [write.subject])?
        }
        AlertSetupFact::RolesChanged { roles, proposal } => write.run(
            "INSERT OR REPLACE INTO alert_roles VALUES (?1, ?2, ?3)",
            (write.subject, to_json(roles)?, to_json(proposal)?),
        )?,
        AlertSetupFact::ContactChanged(contact) => write.run(
            "INSERT OR REPLACE INTO alert_contacts VALUES (?1, ?2)",
            (write.subject, to_json(contact)?),
        )?,
        AlertSetupFact::PlaceChanged { id, place: Some(place), by } => write.run(
            "INSERT INTO alert_places VALUES (?1, ?2, ?3, NULL, 0) ON CONFLICT DO UPDATE SET place = ?2, saved_by = ?3, deleted = 0",
            (id, to_json(place)?, by),
        )?,
        AlertSetupFact::PlaceChanged { id, place: None, .. } => write.run("UPDATE alert_places SET deleted = 1, hash = NULL WHERE id = ?1", [id])?,
        AlertSetupFact::PlaceLinked { id, hash } => write.run("UPDATE alert_places SET hash = ?2 WHERE id = ?1", (id, hash))?,
        AlertSetupFact::FolderChanged { id, item: Some(item) } => write.run("INSERT OR REPLACE INTO folder_items VALUES (?1, ?2, ?3)", (id, write.time, to_json(item)?))?,
        AlertSetupFact::FolderChanged { id, item: None } => write.run("DELETE FROM folder_items WHERE id = ?1", [id])?,
        AlertSetupFact::FolderCopied { device, copy } => {
            let sql = "DELETE FROM folder_copies WHERE user = ?1 AND device NOT IN (SELECT device FROM devices WHERE user = ?1)";
            write.run(sql, [write.subject])?;
            write.run("INSERT OR REPLACE INTO folder_copies VALUES (?1, ?2, ?3)", (write.subject, device, to_json(copy)?))?
        }
        // See `entry.rs`.
        AlertSetupFact::EntryChanged(_) => 0,
        AlertSetupFact::RoomAssigned(room) => write.run(
            "INSERT OR REPLACE INTO alert_rooms SELECT ?1, nid FROM rooms WHERE room_id = ?2",
            (write.subject, room.as_str()),
        )?,
    };
    Ok(())
}
