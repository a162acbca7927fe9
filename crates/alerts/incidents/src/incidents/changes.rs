//! Opening an incident, and everything that people add to its timeline.

use alphorn_alert_tables::{Incident, prelude::*};
use alphorn_alerts::queries::Queries as _;
use alphorn_alerts::{
    access::{IncidentRight, needs, require},
    automatic::messages,
    commands::{audit, conflict},
    duty::on_call,
    people::{Person, is_active},
    plan::check_id,
    principal::Principal,
};
use alphorn_engine::ReadError;
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs,
    fact::IncidentFact,
    incident::{Entry, IncidentChange, Opening},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    AUTHOR_ENTRIES_MAX, ENTRIES_MAX, OPEN_MAX, TASK_CHARS_MAX, TASKS_MAX, UPDATE_SECONDS_MAX, heading,
    views::describe,
};
use crate::queries::IncidentQueries as _;
use crate::texts::IncidentTexts;

/// Most open incidents that one person has opened.
const OWN_OPEN_MAX: usize = 10;
const TEXT_CHARS_MAX: usize = 2_000;

/// A new incident.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewIncident {
    /// The id of a template of incidents.
    pub template: String,
    /// What happened. It is also the name of the room.
    pub title: String,
    /// Whether it is a drill.
    #[serde(default)]
    pub drill: bool,
}

/// Opens an incident. Returns false if the same request has opened it before.
///
/// # Errors
/// If the person lacks permission, the id is taken, or nothing can be written now.
pub async fn open(principal: &Principal, id: String, new: NewIncident) -> Result<bool, Refusal> {
    check_id(&id)?;
    check_line("the title", &new.title, 1..=80)?;
    let decision = principal.decide(Aggregate::Incident(id.clone()), move |reader, context| {
        require(context.access.roles.sender.is_some(), needs::SENDER)?;
        let template = reader.incident_templates()?.into_iter().find(|(id, _)| *id == new.template);
        let (_, template) = template.ok_or_else(|| Refusal::not_found("template not found"))?;
        require(context.access.can_send(template.severity, None), needs::FREE_SENDER)?;
        let opening = Opening {
            title: new.title.clone(),
            template,
            by: context.access.user.clone(),
            drill: new.drill,
            alert: None,
        };
        match reader.incident(&id)? {
            Some(existing) if existing.opening == opening => return Ok((Vec::new(), false)),
            Some(_) => return Err(conflict("another incident has this id").into()),
            None => {}
        }
        let open = reader.incidents(false, Position::END, OPEN_MAX)?;
        if open.len() == OPEN_MAX
            || open
                .iter()
                .filter(|other| other.opening.by == opening.by && other.opening.alert.is_none())
                .count()
                >= OWN_OPEN_MAX
        {
            return Err(conflict("there are too many open incidents: close some of them").into());
        }
        let people = first_members(reader, &opening, context.now)?;
        let action = context.action("alerts.open_incident", &id).with("drill", new.drill);
        Ok((vec![Fact::Incident(IncidentFact::Opened(Box::new(opening), people)), audit(action)], true))
    });
    decision.await
}

/// Returns who joins the room at once.
pub(super) fn first_members(
    reader: &Reader<'_>,
    opening: &Opening,
    now: TimestampMs,
) -> Result<Vec<String>, ReadError> {
    // They join before they answer, because they could not decrypt what is written before they join.
    let mut people = vec![opening.by.clone()];
    for rota in opening.template.roles.iter().filter_map(|role| role.rota.as_ref()) {
        people.extend(on_call(reader, rota, now)?);
    }
    Ok(people)
}

/// Adds an entry to the timeline. A repeated request with the same transaction id adds nothing. `done_at` is the time of
/// a tick that has waited on a device.
///
/// # Errors
/// If the person lacks permission, the change is invalid, the incident is closed, or nothing can be written now.
pub async fn change(
    principal: &Principal,
    id: String,
    transaction: String,
    change: IncidentChange,
    done_at: Option<TimestampMs>,
) -> Result<(), Refusal> {
    check_line("the transaction id", &transaction, 1..=128)?;
    let decision = principal.change(Aggregate::Incident(id.clone()), move |reader, context| {
        let (user, (incident, right)) = (&context.access.user, context.access.visible_incident(reader, &id)?);
        match reader.incident_entry(&id, user, &transaction)? {
            Some(earlier) if earlier.change == change => return Ok(Vec::new()),
            Some(_) => return Err(conflict("another entry has this transaction id").into()),
            None => right.check(IncidentRight::needed_for(&change, user))?,
        }
        let closes = matches!(change, IncidentChange::Close { .. });
        if incident.closed_at.is_some() {
            return Err(conflict("the incident is closed").into());
        }
        if !closes
            && (incident.entries >= ENTRIES_MAX
                || reader.incident_entry_count(&id, user)? >= AUTHOR_ENTRIES_MAX)
        {
            return Err(conflict("the timeline has too many entries").into());
        }
        check(reader, &incident, &change)?;
        let original = match &change {
            IncidentChange::Message { event_id, .. } => Some(original(reader, &incident, event_id)?),
            _ => None,
        };
        let ticked_at = done_at.filter(|_| matches!(change, IncidentChange::CheckTask { .. }));
        let at = ticked_at.map_or(context.now, |at| at.max(incident.opened_at).min(context.now));
        let entry = Entry { change: change.clone(), by: Some(user.clone()), at, original };
        if ticked_at.is_some() {
            check_not_superseded(reader, &incident, &entry)?;
        }
        let mut facts = notifications(reader, &incident, &entry, user)?;
        facts.push(Fact::Incident(IncidentFact::Changed(Box::new(entry), transaction.clone())));
        facts.extend(closes.then(|| audit(context.action("alerts.close_incident", &id))));
        Ok(facts)
    });
    decision.await
}

/// Refuses a tick that has waited, if somebody else has meanwhile said the opposite.
fn check_not_superseded(reader: &Reader<'_>, incident: &Incident, tick: &Entry) -> Result<(), ReadError> {
    let task_of = |entry: &Entry| match entry.change {
        IncidentChange::CheckTask { task, .. } => Some(task),
        _ => None,
    };

    let entries = reader.incident_entries(&incident.id, u32::MAX, ENTRIES_MAX)?;
    let last = entries.iter().map(|(_, entry)| entry).find(|entry| task_of(entry) == task_of(tick));
    if last.is_some_and(|last| last.at > tick.at && last.by != tick.by && last.change != tick.change) {
        return Err(conflict("somebody else has changed this task since")
            .with("io.alphorn.reason", "superseded")
            .into());
    }
    Ok(())
}

fn check(reader: &Reader<'_>, incident: &Incident, change: &IncidentChange) -> Result<(), ReadError> {
    let check_text =
        |text: &str| check_line("the text", &text.replace(['\n', '\t'], " "), 1..=TEXT_CHARS_MAX);
    let known = |what: &str, is_known: bool| {
        if is_known { Ok(()) } else { Err(Refusal::invalid_param(format!("unknown {what}"))) }
    };
    if let IncidentChange::AssignTask { user, .. } | IncidentChange::AssignRole { user: Some(user), .. } =
        change
    {
        known("person", is_active(reader, user)?)?;
    }
    Ok(match change {
        IncidentChange::Update { text, next_seconds } => {
            check_text(text).and(check_range("`next_seconds`", *next_seconds, 1..=UPDATE_SECONDS_MAX))
        }
        IncidentChange::Note { text }
        | IncidentChange::Message { text, .. }
        | IncidentChange::Close { text } => check_text(text),
        IncidentChange::AddTask { text } => check_line("a task", text, 1..=TASK_CHARS_MAX).and(check_range(
            "the number of tasks",
            incident.tasks.len() + 1,
            1..=TASKS_MAX,
        )),
        IncidentChange::CheckTask { task, .. } | IncidentChange::AssignTask { task, .. } => {
            known("task", *task < incident.tasks.len())
        }
        IncidentChange::AssignRole { role, .. } => known("role", *role < incident.roles.len()),
    }?)
}

/// Returns the sender and time of a message of the incident's room.
fn original(
    reader: &Reader<'_>,
    incident: &Incident,
    event_id: &str,
) -> Result<(String, TimestampMs), ReadError> {
    #[derive(Deserialize)]
    struct Header {
        sender: String,
        origin_server_ts: TimestampMs,
    }
    let room = incident.room.as_ref().map(|room| reader.room(room.as_str())).transpose()?.flatten();
    let event =
        reader.redactable_event(event_id)?.filter(|event| room.is_some_and(|room| room.nid == event.room));
    let event =
        event.ok_or_else(|| Refusal::invalid_param("the message is not in the room of this incident"))?;
    let header: Header = serde_json::from_str(event.pdu.get()).map_err(|error| Refusal::caused_by(&error))?;
    Ok((header.sender, header.origin_server_ts))
}

fn notifications(
    reader: &Reader<'_>,
    incident: &Incident,
    entry: &Entry,
    author: &str,
) -> Result<Vec<Fact>, ReadError> {
    let mut people = match &entry.change {
        IncidentChange::Update { .. } | IncidentChange::Close { .. } => incident.team(),
        IncidentChange::AssignTask { user, .. } | IncidentChange::AssignRole { user: Some(user), .. } => {
            [user.clone()].into()
        }
        _ => return Ok(Vec::new()),
    };
    people.remove(author);
    let (kind, text, _) = describe(incident, entry);
    let label = kind.label(IncidentTexts::of(incident.opening.template.language));
    let name = Person::find(reader, author)?.name;
    Ok(messages(people, &format!("{} · {label} · {name}\n{text}", heading(&incident.opening))))
}
