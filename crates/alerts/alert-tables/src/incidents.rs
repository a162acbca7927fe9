//! Incidents with their templates and timelines.

use std::collections::BTreeSet;

use alphorn_model::{
    OwnedRoomId, Position, TimestampMs,
    fact::IncidentFact,
    incident::{Entry, IncidentChange, Opening},
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{from_json, to_json},
};
use serde::{Deserialize, Serialize};

/// An incident.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Incident {
    /// The id.
    pub id: String,
    /// The position at which it was opened.
    pub position: Position,
    /// How it began.
    pub opening: Opening,
    /// When it was opened.
    pub opened_at: TimestampMs,
    /// When it was closed.
    pub closed_at: Option<TimestampMs>,
    /// Its room.
    pub room: Option<OwnedRoomId>,
    /// The people who still have to join the room.
    pub to_admit: BTreeSet<String>,
    /// The roles, in the order of the template.
    pub roles: Vec<IncidentRole>,
    /// The checklist.
    pub tasks: Vec<IncidentTask>,
    /// When the next update is due.
    pub update_due_at: TimestampMs,
    /// When people were reminded of that update.
    pub reminded_at: Vec<TimestampMs>,
    /// The number of entries of the timeline.
    pub entries: u32,
}

/// A role in an incident.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct IncidentRole {
    /// The name.
    pub name: String,
    /// Who has it.
    pub holder: Option<String>,
    /// The rota whose answers decide the holder, until a person assigns the role.
    pub rota: Option<String>,
}

/// A task of a checklist.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct IncidentTask {
    /// What has to be done.
    pub text: String,
    /// The role that owns it, unless a person does.
    pub role: usize,
    /// The person who owns it.
    pub owner: Option<String>,
    /// When it was done.
    pub done_at: Option<TimestampMs>,
}

impl Incident {
    /// Who has a role.
    #[must_use]
    pub fn holder(&self, role: usize) -> Option<&str> {
        self.roles.get(role)?.holder.as_deref()
    }

    /// The person who opened it, and those with a role.
    #[must_use]
    pub fn team(&self) -> BTreeSet<String> {
        self.roles.iter().filter_map(|role| role.holder.clone()).chain([self.opening.by.clone()]).collect()
    }

    fn apply(&mut self, entry: &Entry) {
        self.entries += 1;
        match &entry.change {
            IncidentChange::Update { next_seconds, .. } => {
                self.update_due_at = entry.at.saturating_add(u64::from(*next_seconds) * 1_000);
                self.reminded_at.clear();
            }
            IncidentChange::Note { .. } | IncidentChange::Message { .. } => {}
            IncidentChange::AddTask { text } => self.tasks.push(new_task(text, 0)),
            IncidentChange::CheckTask { task, done } => {
                if let Some(task) = self.tasks.get_mut(*task) {
                    task.done_at = done.then_some(entry.at);
                }
            }
            IncidentChange::AssignTask { task, user } => {
                if let Some(task) = self.tasks.get_mut(*task) {
                    task.owner = Some(user.clone());
                    self.to_admit.insert(user.clone());
                }
            }
            IncidentChange::AssignRole { role, user } => {
                if let Some(role) = self.roles.get_mut(*role) {
                    role.holder.clone_from(user);
                    role.rota.take_if(|_| entry.by.is_some());
                    self.to_admit.extend(user.clone());
                }
            }
            IncidentChange::Close { .. } => self.closed_at = Some(entry.at),
        }
    }
}

fn new_task(text: &str, role: usize) -> IncidentTask {
    IncidentTask { text: text.to_owned(), role, owner: None, done_at: None }
}

/// Queries about incidents.
#[easy_ext::ext(IncidentQueries)]
pub impl Reader<'_> {
    /// Returns an incident by its id.
    fn incident(&self, id: &str) -> Result<Option<Incident>> {
        self.one("SELECT content FROM incidents WHERE id = ?1", [id], |row| from_json(row, 0))
    }

    /// Returns at most `limit` finished or unfinished incidents before a position, newest first.
    fn incidents(&self, finished: bool, before: Position, limit: usize) -> Result<Vec<Incident>> {
        let sql = "SELECT content FROM incidents INDEXED BY incidents_by_pos WHERE finished = ?1 AND pos < ?2 \
                   ORDER BY pos DESC LIMIT ?3";
        self.all(sql, (finished, before.0, limit), |row| from_json(row, 0))
    }

    /// Returns at most `limit` entries of a timeline before a number, with their numbers, newest first.
    fn incident_entries(&self, id: &str, before: u32, limit: u32) -> Result<Vec<(u32, Entry)>> {
        let sql = "SELECT number, content FROM incident_entries WHERE incident = ?1 AND number < ?2 \
                   ORDER BY number DESC LIMIT ?3";
        self.all(sql, (id, before, limit), |row| Ok((row.get(0)?, from_json(row, 1)?)))
    }
}

fn open(write: &Write<'_>, opening: &Opening, people: &[String]) -> Incident {
    let template = &opening.template;
    let roles = template.roles.iter().map(|role| IncidentRole {
        name: role.name.clone(),
        holder: role.rota.is_none().then(|| opening.by.clone()),
        rota: role.rota.clone(),
    });
    Incident {
        id: write.subject.to_owned(),
        position: write.pos,
        opening: opening.clone(),
        opened_at: write.time,
        closed_at: None,
        room: None,
        to_admit: people.iter().cloned().collect(),
        roles: roles.collect(),
        tasks: template.checklist.iter().map(|task| new_task(&task.text, task.role)).collect(),
        update_due_at: write.time.saturating_add(u64::from(template.update_seconds) * 1_000),
        reminded_at: Vec::new(),
        entries: 0,
    }
}

pub(crate) fn apply_incident(write: &Write<'_>, fact: &IncidentFact) -> Result<()> {
    let id = write.subject;
    let mut found = write.reader().incident(id)?;
    match (fact, &mut found) {
        (IncidentFact::TemplateChanged(id, Some(template)), _) => {
            write
                .run("INSERT OR REPLACE INTO incident_templates VALUES (?1, ?2)", (id, to_json(template)?))?;
        }
        (IncidentFact::TemplateChanged(id, None), _) => {
            write.run("DELETE FROM incident_templates WHERE id = ?1", [id])?;
        }
        (IncidentFact::Opened(opening, people), None) => found = Some(open(write, opening, people)),
        (IncidentFact::RoomAssigned(room), Some(incident)) => incident.room = Some(room.clone()),
        (IncidentFact::Admitted(user), Some(incident)) => incident.to_admit.retain(|other| other != user),
        (IncidentFact::Reminded {}, Some(incident)) => incident.reminded_at.push(write.time),
        (IncidentFact::Changed(entry, transaction), Some(incident)) => {
            incident.apply(entry);
            write.run(
                "INSERT OR REPLACE INTO incident_entries VALUES (?1, ?2, ?3, ?4, ?5)",
                (id, incident.entries, entry.by.as_deref().unwrap_or_default(), transaction, to_json(entry)?),
            )?;
        }
        (IncidentFact::Finished {}, _) => {
            write.run("UPDATE incidents SET finished = 1 WHERE id = ?1", [id])?;
        }
        _ => {}
    }
    let Some(incident) = found else { return Ok(()) };
    let sql = "INSERT INTO incidents VALUES (?1, ?2, 0, ?3) ON CONFLICT (id) DO UPDATE SET content = ?3";
    write.run(sql, (id, incident.position.0, to_json(&incident)?)).map(drop)
}
