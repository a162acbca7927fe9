//! Incidents: a room, roles, a checklist and a timeline. Requests append facts, and a follower creates the room, calls the
//! roles and sends reminders. `docs/alerts/run-an-incident.md` describes what users see.

mod changes;
pub(crate) mod progress;
mod report;
mod signature;
mod templates;
mod views;
pub(crate) mod with_alerts;

use alphorn_alert_tables::Incident;
use alphorn_alerts::{
    access::{Access, IncidentRight},
    link::{ID_CHARS, short_hash},
    texts::Texts,
};
use alphorn_engine::ReadError;
use alphorn_model::incident::Opening;
use alphorn_store::Reader;

pub use changes::{NewIncident, change, open};
pub use report::{ReportFormat, report};
pub use signature::{ReportKey, verify_report};
pub use templates::{IncidentTemplateList, save_template, templates};
pub use views::{IncidentDetails, IncidentList, details, list};

/// Most open incidents.
const OPEN_MAX: usize = 100;

/// Most tasks of a checklist.
const TASKS_MAX: usize = 100;
const TASK_CHARS_MAX: usize = 200;

/// Most entries of a timeline, and of one author in it. The incident can always be closed.
const ENTRIES_MAX: u32 = 3_000;
const AUTHOR_ENTRIES_MAX: u32 = 1_000;

const UPDATE_SECONDS_MAX: u32 = 7 * 24 * 3_600;

/// Returns whether a person can lead an incident, or `None` if they must not know of it.
///
/// # Errors
/// If the store fails.
pub fn leads(reader: &Reader<'_>, user: &str, incident: &Incident) -> Result<Option<bool>, ReadError> {
    Ok(Access::of(reader, user)?.incident_right(reader, incident)?.map(|right| right == IncidentRight::Lead))
}

/// The id of the alert that calls a role.
pub(crate) fn call_id(incident: &Incident, role: usize) -> String {
    short_hash(&format!("incident {} {} {role}", incident.id, incident.opened_at), ID_CHARS)
}

/// The title, which starts with the word for a drill if it is one.
pub(crate) fn heading(opening: &Opening) -> String {
    if opening.drill {
        format!("{} · {}", Texts::of(opening.template.language).drill, opening.title)
    } else {
        opening.title.clone()
    }
}
