//! The follower that calls the roles of incidents, creates their rooms, and sends reminders. Each step follows from the
//! store, so it continues after a crash.

use std::time::Duration;

use alphorn_alert_tables::{Incident, IncidentRole, prelude::*};
use alphorn_alerts::{
    access::officers,
    automatic::{NextRecord, advance, call_for_one, closing, messages, raising},
    people::is_active,
    plan::TARGETS_MAX,
    queries::Queries as _,
    service::Alerts,
    texts::Texts,
};
use alphorn_domain::{MemberDetails, NewRoom};
use alphorn_engine::{ReadError, RoomCommand, member_details};
use alphorn_model::{
    Aggregate, Fact, OwnedRoomId, OwnedUserId, Position, RawJson, Refusal, TimestampMs,
    alert::{Ending, Stage, Target},
    fact::{Actor, AuditAction, IncidentFact},
    incident::{Entry, IncidentChange},
};
use alphorn_store::Reader;
use alphorn_worker::NextRound;
use serde_json::json;

use super::{AUTHOR_ENTRIES_MAX, OPEN_MAX, call_id, heading};
use crate::queries::IncidentQueries as _;
use crate::texts::IncidentTexts;

/// The field of a room's creation event that names its incident.
const INCIDENT_FIELD: &str = "io.alphorn.incident";

/// The time between the reminders of the lead, of everybody with a role, and of the officers.
const REMINDER_PAUSE_MS: TimestampMs = 10 * 60_000;

pub(crate) async fn process(alerts: &Alerts) -> Result<NextRound, Refusal> {
    // Incidents that are opened at the same time can exceed the limit.
    let incidents = alerts.read(|reader| Ok(reader.incidents(false, Position::END, 2 * OPEN_MAX)?)).await?;
    let mut result = Ok(if incidents.is_empty() {
        NextRound::OnTrigger
    } else {
        NextRound::Within(Duration::from_secs(1))
    });
    for incident in incidents {
        // An incident that fails must not delay the others.
        result = process_one(alerts, incident).await.and(result);
    }
    result
}

async fn process_one(alerts: &Alerts, incident: Incident) -> Result<(), Refusal> {
    for _ in 0..=incident.roles.len() {
        let (id, now) = (incident.id.clone(), alerts.engine.now_ms());
        if !advance(alerts, move |reader| next_record(reader, &id, now)).await?
            || incident.closed_at.is_some()
        {
            break;
        }
    }
    let Some(room) = &incident.room else { return create_room(alerts, incident).await };
    for user in &incident.to_admit {
        match admit(alerts, &incident, room, user).await {
            Err(error) if error.code.status() >= 429 => return Err(error),
            Err(error) => tracing::warn!(%error, "could not add a person to the room of an incident"),
            Ok(()) => {}
        }
        let facts = vec![Fact::Incident(IncidentFact::Admitted(user.clone()))];
        alerts
            .engine
            .decide(Aggregate::Incident(incident.id.clone()), move |_| Ok((facts.clone(), ())))
            .await?;
    }
    Ok(())
}

/// People join only after the room is assigned, so a crash leaves at most an empty room behind.
async fn create_room(alerts: &Alerts, Incident { id, opening, .. }: Incident) -> Result<(), Refusal> {
    let language = opening.template.language;
    let mut room = NewRoom::new(alerts.user.clone(), alerts.settings.room_version.clone());
    room.creator_profile = MemberDetails {
        displayname: Some(Texts::of(language).service.to_owned()),
        ..MemberDetails::default()
    };
    room.name = Some(heading(&opening));
    room.topic = Some(IncidentTexts::of(language).topic.to_owned());
    room.creation_content.insert(INCIDENT_FIELD.to_owned(), id.as_str().into());
    let encryption = RawJson::of(&json!({ "algorithm": "m.megolm.v1.aes-sha2" }))
        .map_err(|error| Refusal::caused_by(&error))?;
    room.initial_state.push(("m.room.encryption".to_owned(), String::new(), encryption));
    let created = alerts.engine.create_room(room).await?;
    let decision = alerts.engine.decide(Aggregate::Incident(id.clone()), move |reader| {
        let without_room = reader.incident(&id)?.filter(|incident| incident.room.is_none());
        Ok((
            without_room
                .iter()
                .map(|_| Fact::Incident(IncidentFact::RoomAssigned(created.clone())))
                .collect(),
            (),
        ))
    });
    decision.await
}

async fn admit(alerts: &Alerts, incident: &Incident, room: &OwnedRoomId, user: &str) -> Result<(), Refusal> {
    let name = user.to_owned();
    let read = alerts
        .read(move |reader| is_active(reader, &name)?.then(|| member_details(reader, &name)).transpose());
    let (Some(details), Ok(user)) = (read.await?, OwnedUserId::try_from(user)) else { return Ok(()) };
    let handle = alerts.engine.room(room);
    handle.execute(RoomCommand::Admit { user: user.clone(), details: details.clone() }).await?;
    handle.execute(RoomCommand::Join { user: user.clone(), details }).await?;
    if user.as_str() == incident.opening.by {
        let action = AuditAction::new(Actor::script(), "rooms.administrator")
            .on_target(room.as_str())
            .with("user", user.as_str());
        handle.execute(RoomCommand::MakeAdmin { user, action }).await?;
    }
    Ok(())
}

fn next_record(reader: &Reader<'_>, id: &str, now: TimestampMs) -> Result<NextRecord, ReadError> {
    let Some(incident) = reader.incident(id)? else { return Ok(None) };
    for (index, role) in incident.roles.iter().enumerate() {
        if let Some(record) = follow_call(reader, &incident, index, role, now)? {
            return Ok(Some(record));
        }
    }
    let facts = if incident.closed_at.is_some() {
        vec![Fact::Incident(IncidentFact::Finished {})]
    } else {
        remind(reader, &incident, now)?
    };
    Ok((!facts.is_empty()).then_some((Aggregate::Incident(incident.id), facts)))
}

/// Calls a role, gives it to whoever accepts first, and ends the call when it is no longer needed.
fn follow_call(
    reader: &Reader<'_>,
    incident: &Incident,
    index: usize,
    role: &IncidentRole,
    now: TimestampMs,
) -> Result<NextRecord, ReadError> {
    let (id, opening) = (call_id(incident, index), &incident.opening);
    let (call, language) = (reader.alert(&id)?, opening.template.language);
    let texts = IncidentTexts::of(language);
    let Some(rota) = role.rota.as_ref().filter(|_| incident.closed_at.is_none()) else {
        let note = if incident.closed_at.is_some() { texts.closed } else { "" };
        return Ok(call
            .filter(|call| call.closure.is_none())
            .map(|_| closing(&id, Ending::Ended, note, now)));
    };
    if call.is_none() {
        let title = Texts::of(language).labelled(&role.name, &opening.title);
        let mut plan = call_for_one(
            opening.template.severity,
            language,
            &title,
            texts.call,
            vec![Target::OnCall(rota.clone())],
        );
        plan.duty_officer = Some(opening.by.clone());
        if let Some((last, stored)) = plan.steps.last_mut().zip(reader.rota(rota)?) {
            last.audience = vec![Target::OnCall(stored.id), Target::Person(stored.rota.fallback)];
        }
        let facts = raising(reader, &id, opening.by.clone(), plan, opening.drill, now)?;
        return Ok(Some((Aggregate::Alert(id), facts)));
    }
    let accepted =
        reader.recipients(&id, Stage::Answered, "", TARGETS_MAX)?.into_iter().filter(|one| one.choice() == 1);
    let user = accepted.min_by_key(|one| one.answer.as_ref().map(|answer| answer.at)).map(|first| first.user);
    if user == role.holder || reader.incident_entry_count(&incident.id, "")? >= AUTHOR_ENTRIES_MAX {
        return Ok(None);
    }
    let entry =
        Entry { change: IncidentChange::AssignRole { role: index, user }, by: None, at: now, original: None };
    let changed = Fact::Incident(IncidentFact::Changed(Box::new(entry), String::new()));
    Ok(Some((Aggregate::Incident(incident.id.clone()), vec![changed])))
}

fn remind(reader: &Reader<'_>, incident: &Incident, now: TimestampMs) -> Result<Vec<Fact>, ReadError> {
    let due = incident.reminded_at.last().map_or(incident.update_due_at, |last| last + REMINDER_PAUSE_MS);
    let people = match (now >= due).then_some(incident.reminded_at.len()) {
        Some(0) => vec![incident.holder(0).unwrap_or(&incident.opening.by).to_owned()],
        Some(1) => incident.team().into_iter().collect(),
        Some(2) => officers(reader)?,
        _ => return Ok(Vec::new()),
    };
    let texts = IncidentTexts::of(incident.opening.template.language);
    let mut facts = messages(people, &format!("{} · {}", heading(&incident.opening), texts.update_due));
    facts.push(Fact::Incident(IncidentFact::Reminded {}));
    Ok(facts)
}
