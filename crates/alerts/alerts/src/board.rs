//! The board of an alert. It is read from totals, so its cost does not depend on the number of recipients.

use alphorn_alert_tables::{Alert, StoredUpdate, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    TimestampMs,
    alert::{Closure, Language, Severity, Stage, Step},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::queries::Queries as _;
use crate::queries::RecipientCount;
use crate::queries::sites::SiteQueries as _;
use crate::{people::Person, sites::SiteProgress};

/// Most departments on a board.
const DEPARTMENTS_MAX: usize = 100;

/// What every recipient knows about an alert. Times are milliseconds since the Unix epoch.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Summary {
    /// The id.
    id: String,
    /// How serious it is.
    severity: Severity,
    /// Whether it is a drill.
    drill: bool,
    /// What happened.
    title: String,
    /// What recipients should do.
    text: String,
    /// The possible answers, numbered from 1.
    answers: Vec<String>,
    /// Who sent it.
    sender: Person,
    /// When it was sent.
    raised_at: TimestampMs,
    /// Whether a node accepted it without the confirmation of a majority, in its alert journal.
    journaled: bool,
    /// When it ends by itself.
    expires_at: TimestampMs,
    /// Whether enough people have accepted, so that the others need not answer.
    filled: bool,
    /// Its end.
    closure: Option<Closure>,
    /// The language of title, text and answers.
    language: Language,
    /// Whether it must make no sound.
    silent: bool,
    /// Whether its second answer calls for help.
    check_in: bool,
    /// The news since it was sent, oldest first.
    updates: Vec<ShownUpdate>,
    /// Whether the caller who has raised it has said something.
    has_recording: bool,
}

/// News about an alert.
#[derive(Debug, Serialize, JsonSchema)]
struct ShownUpdate {
    text: String,
    at: TimestampMs,
    /// The name of its author.
    by: Option<String>,
}

impl Summary {
    /// Returns the summary of an alert.
    ///
    /// # Errors
    /// If the store fails.
    pub fn of(reader: &Reader<'_>, alert: &Alert) -> Result<Self, ReadError> {
        let language = alert.plan.language;
        let mut updates = Vec::new();
        for StoredUpdate { content, by, at, .. } in &alert.updates {
            let by = Person::find_optional(reader, by.as_deref())?.map(|author| author.name);
            updates.push(ShownUpdate {
                text: content.translation(language).unwrap_or(&content.text).to_owned(),
                at: *at,
                by,
            });
        }

        Ok(Self {
            id: alert.id.clone(),
            severity: alert.plan.severity,
            drill: alert.drill,
            title: alert.plan.title.clone(),
            text: alert.plan.text.clone(),
            answers: alert.plan.answers.clone(),
            sender: Person::sender_of(reader, alert)?,
            raised_at: alert.raised_at,
            journaled: alert.journaled,
            expires_at: alert.expires_at(),
            filled: alert.filled,
            closure: alert.closure.clone(),
            language,
            silent: alert.plan.silent,
            check_in: alert.plan.check_in,
            updates,
            has_recording: alert.has_recording,
        })
    }
}

/// Recipients by the last stage that is proven. The stages add up to `recipients`.
#[derive(Debug, Default, Serialize, JsonSchema)]
struct Totals {
    recipients: u32,
    waiting: u32,
    handed_over: u32,
    on_device: u32,
    seen: u32,
    answered: u32,
}

impl Totals {
    fn of(counts: &[RecipientCount]) -> Self {
        let at = |stage| counts.iter().filter(|row| row.stage == stage).map(|row| row.count).sum();
        Self {
            recipients: counts.iter().map(|row| row.count).sum(),
            waiting: at(Stage::Waiting),
            handed_over: at(Stage::HandedOver),
            on_device: at(Stage::OnDevice),
            seen: at(Stage::Seen),
            answered: at(Stage::Answered),
        }
    }
}

/// The recipients of one department.
#[derive(Debug, Serialize, JsonSchema)]
struct Department {
    /// The name; empty for people without a department.
    name: String,
    totals: Totals,
}

/// How many people had been reached and had answered, some seconds after the alert was sent.
#[derive(Debug, Serialize, JsonSchema)]
struct CurvePoint {
    seconds: u64,
    reached: u32,
    answered: u32,
}

/// The state of an alert. Times are milliseconds since the Unix epoch.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Board {
    alert: Summary,
    totals: Totals,
    /// How many people gave each answer.
    answer_counts: Vec<u32>,
    /// How many people have to give the first answer.
    needed: Option<u32>,
    /// Whether it is a check-in. `steps_at` then also contains its further rounds.
    check_in: bool,
    /// At most 100 departments, those with the smallest share of answers first.
    departments: Vec<Department>,
    /// The progress over time.
    curve: Vec<CurvePoint>,
    /// All planned steps.
    steps: Vec<Step>,
    /// When each step so far was taken.
    steps_at: Vec<TimestampMs>,
    /// When the next step is taken, or the duty officer is notified.
    next_step_at: Option<TimestampMs>,
    /// Who is notified of missing answers.
    duty_officer: Person,
    /// When that happened.
    reported_at: Option<TimestampMs>,
    /// The other sites in the audience. The totals include the people whom they have reported.
    pub(crate) sites: Vec<SiteProgress>,
    /// If it has a meeting: how many text messages with the link could not be sent.
    meeting_links_unsent: Option<u32>,
    /// The id of the incident that it has opened.
    incident: Option<String>,
    /// The languages into which it is translated.
    translations: Vec<Language>,
    /// The people whom the last update or the end has so far not reached by e-mail, text message or call.
    untold: u32,
    /// The messages with an update or the end that still have to be sent.
    follow_ups_waiting: u32,
    /// The time of the server.
    now: TimestampMs,
}

/// Returns the board of an alert.
///
/// # Errors
/// If the store fails.
pub fn board(reader: &Reader<'_>, alert: Alert, now: TimestampMs) -> Result<Board, ReadError> {
    let counts = reader.recipient_counts(&alert.id)?;
    let mut departments: Vec<Department> = counts
        .chunk_by(|one, other| one.department == other.department)
        .filter_map(|rows| {
            Some(Department { name: rows.first()?.department.clone(), totals: Totals::of(rows) })
        })
        .collect();
    departments.sort_by_key(|Department { totals, .. }| totals.answered * 1_000 / totals.recipients.max(1));
    departments.truncate(DEPARTMENTS_MAX);
    let with_choice =
        |choice| counts.iter().filter(|row| usize::from(row.choice) == choice).map(|row| row.count).sum();
    let curve =
        reader.alert_curve(&alert.id)?.into_iter().scan((0, 0), |sum, (seconds, reached, answered)| {
            *sum = (sum.0 + reached, sum.1 + answered);
            Some(CurvePoint { seconds, reached: sum.0, answered: sum.1 })
        });
    Ok(Board {
        alert: Summary::of(reader, &alert)?,
        totals: Totals::of(&counts),
        answer_counts: (1..=alert.plan.answers.len()).map(with_choice).collect(),
        needed: alert.plan.needed,
        incident: reader.incident(&alert.incident_id())?.map(|incident| incident.id),
        translations: alert.plan.translations.iter().map(|one| one.language).collect(),
        untold: alert.untold,
        follow_ups_waiting: if alert.updates.is_empty() && alert.closure.is_none() {
            0
        } else {
            reader.pending_follow_ups(&alert.id)?
        },
        check_in: alert.plan.check_in,
        sites: reader.site_links(&alert.id)?.into_iter().map(|link| SiteProgress::of(&alert, link)).collect(),
        departments,
        curve: curve.collect(),
        next_step_at: alert.next_step_at(),
        duty_officer: Person::find(reader, alert.duty_officer())?,
        reported_at: alert.reported_at,
        meeting_links_unsent: alert.meeting.map(|(_, unsent)| unsent),
        steps: alert.plan.steps,
        steps_at: alert.steps_at,
        now,
    })
}
