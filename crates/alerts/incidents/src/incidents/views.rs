//! What people see of incidents.

use alphorn_alert_tables::{Incident, prelude::*};
use alphorn_alerts::{access::IncidentRight, people::Person, principal::Principal};
use alphorn_engine::ReadError;
use alphorn_model::{
    Position, Refusal, TimestampMs,
    incident::{Entry, IncidentChange},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::{OPEN_MAX, call_id};
use crate::texts::IncidentTexts;

const PAGE_ENTRIES: u32 = 100;

/// An incident in a list. Times are in milliseconds since the Unix epoch.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct IncidentSummary {
    id: String,
    title: String,
    drill: bool,
    pub(super) opened_by: Person,
    opened_at: TimestampMs,
    closed_at: Option<TimestampMs>,
    /// When the next update is due, unless the incident is closed.
    update_due_at: Option<TimestampMs>,
    /// The usual time between updates.
    update_seconds: u32,
    /// The encrypted room, as soon as it exists.
    room_id: Option<String>,
    /// The alert that has opened it.
    #[serde(skip_serializing_if = "Option::is_none")]
    alert_id: Option<String>,
}

/// A role in an incident.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct RoleStatus {
    pub(super) name: String,
    pub(super) holder: Option<Person>,
    /// The id of the alert that still looks for somebody.
    call: Option<String>,
}

/// A task of a checklist.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct TaskStatus {
    pub(super) text: String,
    /// The role that owns it, unless it was given to a person.
    role: usize,
    pub(super) owner: Option<Person>,
    pub(super) done_at: Option<TimestampMs>,
}

/// What an entry of a timeline says.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum EntryKind {
    Update,
    Note,
    Message,
    TaskAdded,
    TaskDone,
    TaskOpen,
    TaskAssigned,
    RoleAssigned,
    RoleVacant,
    Closed,
}

impl EntryKind {
    pub(super) const fn label(self, texts: &IncidentTexts) -> &'static str {
        match self {
            Self::Update => texts.update,
            Self::Note => texts.note,
            Self::Message => texts.message,
            Self::TaskAdded => texts.task_added,
            Self::TaskDone => texts.task_done,
            Self::TaskOpen => texts.task_open,
            Self::TaskAssigned => texts.task_assigned,
            Self::RoleAssigned => texts.role_assigned,
            Self::RoleVacant => texts.role_vacant,
            Self::Closed => texts.closed,
        }
    }
}

/// An entry of a timeline.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct TimelineEntry {
    /// Its number, from 1.
    number: u32,
    pub(super) at: TimestampMs,
    pub(super) kind: EntryKind,
    pub(super) text: String,
    /// Who received the role or task, or sent the copied message.
    pub(super) person: Option<Person>,
    /// When the copied message was sent.
    pub(super) sent_at: Option<TimestampMs>,
    /// Who added the entry, unless it follows from the answer to a call.
    pub(super) by: Option<Person>,
}

/// The content of an incident.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct IncidentContent {
    pub(super) incident: IncidentSummary,
    pub(super) roles: Vec<RoleStatus>,
    pub(super) checklist: Vec<TaskStatus>,
    /// Oldest first.
    pub(super) timeline: Vec<TimelineEntry>,
}

/// An incident, with the last entries of its timeline.
#[derive(Debug, Serialize, JsonSchema)]
pub struct IncidentDetails {
    #[serde(flatten)]
    content: IncidentContent,
    right: IncidentRight,
    /// The value of `from` for earlier entries.
    next: Option<u32>,
}

/// Incidents, newest first. A page can be empty and still have a next one.
#[derive(Debug, Serialize, JsonSchema)]
pub struct IncidentList {
    incidents: Vec<IncidentSummary>,
    next: Option<i64>,
}

/// Returns the kind of an entry, its text, and the person whom it concerns.
pub(super) fn describe<'a>(
    incident: &'a Incident,
    entry: &'a Entry,
) -> (EntryKind, &'a str, Option<&'a str>) {
    let task_text = |task: &usize| incident.tasks.get(*task).map_or("", |task| &task.text);
    match &entry.change {
        IncidentChange::Update { text, .. } => (EntryKind::Update, text, None),
        IncidentChange::Note { text } => (EntryKind::Note, text, None),
        IncidentChange::Message { text, .. } => {
            (EntryKind::Message, text, entry.original.as_ref().map(|(sender, _)| sender.as_str()))
        }
        IncidentChange::AddTask { text } => (EntryKind::TaskAdded, text, None),
        IncidentChange::CheckTask { task, done: true } => (EntryKind::TaskDone, task_text(task), None),
        IncidentChange::CheckTask { task, done: false } => (EntryKind::TaskOpen, task_text(task), None),
        IncidentChange::AssignTask { task, user } => (EntryKind::TaskAssigned, task_text(task), Some(user)),
        IncidentChange::AssignRole { role, user } => {
            let kind = if user.is_some() { EntryKind::RoleAssigned } else { EntryKind::RoleVacant };
            (kind, incident.roles.get(*role).map_or("", |role| &role.name), user.as_deref())
        }
        IncidentChange::Close { text } => (EntryKind::Closed, text, None),
    }
}

fn summary(reader: &Reader<'_>, incident: &Incident) -> Result<IncidentSummary, ReadError> {
    Ok(IncidentSummary {
        id: incident.id.clone(),
        title: incident.opening.title.clone(),
        drill: incident.opening.drill,
        alert_id: incident.opening.alert.clone(),
        opened_by: Person::find(reader, &incident.opening.by)?,
        opened_at: incident.opened_at,
        closed_at: incident.closed_at,
        update_due_at: incident.closed_at.is_none().then_some(incident.update_due_at),
        update_seconds: incident.opening.template.update_seconds,
        room_id: incident.room.as_ref().map(ToString::to_string),
    })
}

pub(super) fn content(
    reader: &Reader<'_>,
    incident: &Incident,
    before: u32,
    limit: u32,
) -> Result<IncidentContent, ReadError> {
    let (mut roles, mut checklist, mut timeline) = (Vec::new(), Vec::new(), Vec::new());
    for (index, role) in incident.roles.iter().enumerate() {
        let call = reader
            .alert(&call_id(incident, index))?
            .filter(|call| incident.closed_at.is_none() && call.next_step_at().is_some());
        let holder = Person::find_optional(reader, role.holder.as_deref())?;
        roles.push(RoleStatus { name: role.name.clone(), holder, call: call.map(|call| call.id) });
    }
    for task in &incident.tasks {
        let owner =
            Person::find_optional(reader, task.owner.as_deref().or_else(|| incident.holder(task.role)))?;
        checklist.push(TaskStatus { text: task.text.clone(), role: task.role, owner, done_at: task.done_at });
    }
    for (number, entry) in reader.incident_entries(&incident.id, before, limit)?.into_iter().rev() {
        let (kind, text, person) = describe(incident, &entry);
        timeline.push(TimelineEntry {
            number,
            at: entry.at,
            kind,
            text: text.to_owned(),
            person: Person::find_optional(reader, person)?,
            sent_at: entry.original.as_ref().map(|(_, at)| *at),
            by: Person::find_optional(reader, entry.by.as_deref())?,
        });
    }
    Ok(IncidentContent { incident: summary(reader, incident)?, roles, checklist, timeline })
}

/// Returns an incident, with the entries before the number `from`.
///
/// # Errors
/// If the person cannot see it.
pub async fn details(
    principal: &Principal,
    id: String,
    from: Option<u32>,
) -> Result<IncidentDetails, Refusal> {
    let read = principal.read(move |reader, context| {
        let (incident, right) = context.access.visible_incident(reader, &id)?;
        let content = content(reader, &incident, from.unwrap_or(u32::MAX), PAGE_ENTRIES)?;
        let next = content.timeline.first().map(|entry| entry.number).filter(|number| *number > 1);
        Ok(IncidentDetails { content, right, next })
    });
    read.await
}

/// Lists the open or closed incidents that a person can see.
///
/// # Errors
/// If the store fails.
pub async fn list(principal: &Principal, closed: bool, from: Option<i64>) -> Result<IncidentList, Refusal> {
    let read = principal.read(move |reader, context| {
        let page = reader.incidents(closed, from.map_or(Position::END, Position), OPEN_MAX)?;
        let mut incidents = Vec::new();
        for incident in &page {
            if context.access.incident_right(reader, incident)?.is_some() {
                incidents.push(summary(reader, incident)?);
            }
        }
        Ok(IncidentList { incidents, next: page.get(OPEN_MAX - 1).map(|last| last.position.0) })
    });
    read.await
}
