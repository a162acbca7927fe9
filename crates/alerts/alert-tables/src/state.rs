//! The state of each alert, and when its next step is due.

use alphorn_model::{
    Position, TimestampMs,
    alert::{AlertUpdate, Closure, Ending, Plan, SITE_PREFIX, Severity, Target},
    cap::CAP_PREFIX,
    feature_level::FIFTH,
    integration::SOURCE_PREFIX,
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{from_json, to_json},
};
use serde::{Deserialize, Serialize};

use crate::problem::Custody;

/// The pause between the further rounds of a check-in doubles up to this time.
const ROUND_SECONDS_MAX: u64 = 3_600;

/// An alert.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Alert {
    /// The id.
    pub id: String,
    /// The position at which it was raised.
    pub position: Position,
    /// The user id of the sender, or the prefixed id of a source.
    pub sender: String,
    /// Its content and steps.
    pub plan: Plan,
    /// Whether it is a drill.
    pub drill: bool,
    /// When it was raised.
    pub raised_at: TimestampMs,
    /// Whether it was raised in an emergency journal.
    pub journaled: bool,
    /// When each step so far was taken.
    pub steps_at: Vec<TimestampMs>,
    /// When the duty officer was notified of missing answers.
    pub reported_at: Option<TimestampMs>,
    /// The number of recipients.
    pub recipients: u32,
    /// The number of recipients who have answered.
    pub answered: u32,
    /// The number of recipients who gave the first answer.
    pub accepted: u32,
    /// Whether the remaining recipients were notified that enough people have accepted.
    pub filled: bool,
    /// How often that happened.
    pub stand_downs: u8,
    /// Its end.
    pub closure: Option<Closure>,
    /// The position of its end. Later answers do not count.
    pub closed_position: Option<Position>,
    /// The number of other sites in its audience that have not reported their recipients yet.
    #[serde(default)]
    pub awaited_sites: u32,
    /// For an alert from another site: its sender, as recipients see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sender_name: Option<String>,
    /// For an alert from another site: whether enough people have accepted at all sites together.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub filled_at_origin: bool,
    /// The id of the meeting about it, and the number of text messages with its link that could not be sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub meeting: Option<(String, u32)>,
    /// For the rehearsal of an outage: the ids of the only providers and push gateways that it uses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inside: Option<Vec<String>>,
    /// In a rehearsal: the server name of a site that counts as cut off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cut_off: Option<String>,
    /// When its lifetime began again, because the clock had jumped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarted_at: Option<TimestampMs>,
    /// The news since it was raised, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub updates: Vec<StoredUpdate>,
    /// The number of recipients whom the last update or the end has not reached.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub untold: u32,
    /// Whether the caller who has raised it has said something.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_recording: bool,
    /// If it calls the officers to help: the id of the check-in, and the people who need help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub helps: Option<(String, Vec<String>)>,
    /// If it is about the problems of a source: who has them. It goes on while nobody has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custody: Option<Custody>,
}

const fn is_zero(count: &u32) -> bool {
    *count == 0
}

/// News about an alert.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StoredUpdate {
    /// What it says.
    pub content: AlertUpdate,
    /// Who has written it.
    pub by: Option<String>,
    /// When it was stored.
    pub at: TimestampMs,
    /// Whether its author needs help, and says where they are.
    pub is_location: bool,
}

impl Alert {
    /// When it ends by itself.
    #[must_use]
    pub fn expires_at(&self) -> TimestampMs {
        self.restarted_at
            .unwrap_or(self.raised_at)
            .saturating_add(u64::from(self.plan.lifetime_seconds) * 1_000)
    }

    /// Returns false if it is a rehearsal that leaves out the provider or push gateway with this id.
    #[must_use]
    pub fn may_use(&self, service: &String) -> bool {
        self.inside.as_ref().is_none_or(|inside| inside.contains(service))
    }

    /// Returns true if it can be answered at this time.
    #[must_use]
    pub fn is_open(&self, now: TimestampMs) -> bool {
        self.closure.is_none() && now < self.expires_at()
    }

    /// Returns true if it is real, and urgent or critical.
    #[must_use]
    pub fn is_serious(&self) -> bool {
        !self.drill && self.plan.severity != Severity::Information
    }

    /// Returns true if its end is sent wherever it was. An expiry is no all-clear, and neither is an end that the server has
    /// decided without a word, or because an authority has replaced its warning.
    #[must_use]
    pub fn is_end_announced(&self, level: u32) -> bool {
        let Some(closure) = &self.closure else { return false };
        let has_reason = !closure.note.is_empty() && !self.sender.starts_with(CAP_PREFIX);
        let is_meant = closure.by.is_some() || has_reason || self.origin().is_some();
        match closure.ending {
            Ending::Withdrawn => true,
            Ending::Ended => level >= FIFTH && is_meant && self.inside.is_none(),
            Ending::Expired => false,
        }
    }

    /// Returns true if it has all the answers that it asks for.
    #[must_use]
    pub fn is_satisfied(&self) -> bool {
        let has_enough = self
            .plan
            .needed
            .map_or(self.has_all_answers() || self.is_relieved(), |needed| self.accepted >= needed);
        self.filled_at_origin || (has_enough && self.custody.as_ref().is_none_or(Custody::is_taken))
    }

    /// Returns true if it was taken over, so that whoever has slept through it and gone home is no longer asked.
    pub(crate) fn is_relieved(&self) -> bool {
        self.seeks_somebody() && self.custody.as_ref().is_some_and(Custody::is_taken_over)
    }

    /// Returns true if one person can settle it. A fire panel that alerts whole departments needs everybody's answer.
    #[must_use]
    pub fn seeks_somebody(&self) -> bool {
        let mut first = self.plan.steps.iter().take(1).flat_map(|step| &step.audience);
        self.plan.needed.is_some()
            || first.all(|target| matches!(target, Target::OnCall(_) | Target::Person(_)))
    }

    const fn has_all_answers(&self) -> bool {
        self.answered >= self.recipients && self.awaited_sites == 0
    }

    /// The server name of the other site that has sent it.
    #[must_use]
    pub fn origin(&self) -> Option<&str> {
        self.sender.strip_prefix(SITE_PREFIX)
    }

    /// Returns true if another system raised it, and not a person.
    #[must_use]
    pub fn is_from_source(&self) -> bool {
        self.sender.starts_with(SOURCE_PREFIX)
    }

    /// The id of the source whose problems it is about. An official warning is no such problem.
    #[must_use]
    pub fn source(&self) -> Option<&str> {
        self.sender.strip_prefix(SOURCE_PREFIX).filter(|_| !self.sender.starts_with(CAP_PREFIX))
    }

    /// The id of the incident that opens with it, if its plan names one.
    #[must_use]
    pub fn incident_id(&self) -> String {
        format!("alert-{}", self.id)
    }

    /// Who is notified of missing answers.
    #[must_use]
    pub fn duty_officer(&self) -> &str {
        self.plan.duty_officer.as_deref().unwrap_or(&self.sender)
    }

    /// The index of the next step in the plan. A check-in repeats its last step after the duty officer was notified.
    #[must_use]
    pub fn next_step_index(&self) -> usize {
        if self.is_repeating() { self.plan.steps.len().saturating_sub(1) } else { self.steps_at.len() }
    }

    /// The index of the last step that was taken.
    #[must_use]
    pub fn last_step_index(&self) -> usize {
        self.steps_at.len().min(self.plan.steps.len()).saturating_sub(1)
    }

    const fn is_repeating(&self) -> bool {
        self.plan.check_in && self.reported_at.is_some()
    }

    fn next_round_at(&self) -> Option<TimestampMs> {
        let first = u64::from(self.plan.steps.last()?.wait_seconds);
        let doubled = first << self.steps_at.len().saturating_sub(self.plan.steps.len()).min(12);
        Some(self.steps_at.last()?.saturating_add(doubled.min(ROUND_SECONDS_MAX).max(first) * 1_000))
    }

    /// When the next step is taken, or the duty officer is notified. The time counts from the previous step, so that
    /// steps do not pile up during an outage.
    #[must_use]
    pub fn next_step_at(&self) -> Option<TimestampMs> {
        if self.closure.is_some() || self.is_satisfied() {
            return None;
        }
        if self.reported_at.is_some() {
            return self.next_round_at().filter(|_| self.plan.check_in);
        }
        let (at, step) = self.steps_at.iter().zip(&self.plan.steps).next_back()?;
        // If everybody has answered and too few have accepted, there is nothing to wait for.
        let is_refused = self.awaited_sites == 0 && self.custody.as_ref().is_some_and(Custody::is_refused);
        let is_futile = is_refused || (self.has_all_answers() && self.origin().is_none());
        let wait_seconds = if is_futile { 0 } else { step.wait_seconds };
        Some(at.saturating_add(u64::from(wait_seconds) * 1_000))
    }
}

/// Queries about alerts.
#[easy_ext::ext(AlertQueries)]
pub impl Reader<'_> {
    /// Returns an alert by its id.
    fn alert(&self, id: &str) -> Result<Option<Alert>> {
        self.one("SELECT alert FROM alerts WHERE id = ?1", [id], |row| from_json(row, 0))
    }

    /// Returns what the caller who has raised an alert has said, as it is on the log.
    fn alert_recording(&self, id: &str) -> Result<Option<String>> {
        self.one("SELECT audio FROM alert_recordings WHERE alert = ?1", [id], |row| row.get(0))
    }

    /// Returns the ids of at most `limit` open alerts with the time of their next step or their expiry, earliest first.
    fn alert_timers(&self, limit: usize) -> Result<Vec<(String, TimestampMs)>> {
        let sql = "SELECT id, due FROM alerts INDEXED BY alerts_due WHERE open = 1 ORDER BY due LIMIT ?1";
        self.all(sql, [limit], |row| Ok((row.get(0)?, row.get(1)?)))
    }

    /// Returns at most `limit` open or closed alerts before a position, newest first.
    fn alerts(&self, open: bool, before: Position, limit: usize) -> Result<Vec<Alert>> {
        let sql = "SELECT alert FROM alerts INDEXED BY alerts_by_pos WHERE open = ?1 AND pos < ?2 \
                   ORDER BY pos DESC LIMIT ?3";
        self.all(sql, (open, before.0, limit), |row| from_json(row, 0))
    }
}

/// Stores an alert, and sets its timer.
pub(super) fn save(write: &Write<'_>, alert: &Alert) -> Result<()> {
    let due = alert.next_step_at().unwrap_or(TimestampMs::MAX).min(alert.expires_at());
    // Drills rank below all real alerts.
    let (severity, open) =
        (if alert.drill { -1 } else { alert.plan.severity as i8 }, alert.closure.is_none());
    write.run(
        "INSERT INTO alerts VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) \
         ON CONFLICT (id) DO UPDATE SET open = ?5, due = ?6, alert = ?7",
        (&alert.id, alert.position.0, &alert.sender, severity, open, due, to_json(alert)?),
    )?;
    Ok(())
}
