//! What the server writes about drills, in English, German, French and Italian.

use alphorn_model::{TimestampMs, alert::Language};

use crate::{
    conditions::Condition,
    drill::{DrillResult, Outcome},
    plan::{Kind, Plan},
};

alphorn_texts::variants!(Text);

const WEEKDAYS: [Text; 7] = [
    Text::Monday,
    Text::Tuesday,
    Text::Wednesday,
    Text::Thursday,
    Text::Friday,
    Text::Saturday,
    Text::Sunday,
];

const fn future(kind: Kind) -> Text {
    match kind {
        Kind::DrainNode => Text::FutureDrainNode,
        Kind::KillNode => Text::FutureKillNode,
        Kind::KillLeader => Text::FutureKillLeader,
        Kind::ChangeSite => Text::FutureChangeSite,
    }
}

const fn past(kind: Kind) -> Text {
    match kind {
        Kind::DrainNode => Text::PastDrainNode,
        Kind::KillNode => Text::PastKillNode,
        Kind::KillLeader => Text::PastKillLeader,
        Kind::ChangeSite => Text::PastChangeSite,
    }
}

const fn reason(condition: Condition) -> Text {
    match condition {
        Condition::Approval => Text::ReasonApproval,
        Condition::Nodes => Text::ReasonNodes,
        Condition::Replicas => Text::ReasonReplicas,
        Condition::Maintenance => Text::ReasonMaintenance,
        Condition::Restart => Text::ReasonRestart,
        Condition::Calls => Text::ReasonCalls,
        Condition::Rehearsal => Text::ReasonRehearsal,
        Condition::Alerts => Text::ReasonAlerts,
        Condition::Incidents => Text::ReasonIncidents,
        Condition::Judge => Text::ReasonJudge,
        Condition::DutyOfficer => Text::ReasonDutyOfficer,
        Condition::Standby => Text::ReasonStandby,
        Condition::Operator => Text::ReasonOperator,
    }
}

/// For example "Sunday 03:10: ".
fn heading(at: TimestampMs, plan: &Plan, language: Language) -> String {
    let local = plan.local(at);
    let weekday = WEEKDAYS.get(usize::from(local.weekday().to_monday_zero_offset().unsigned_abs()));
    let weekday = weekday.map_or("", |text| text.in_language(language));
    format!("{weekday} {}{}", local.strftime("%H:%M"), Text::Colon.in_language(language))
}

/// It is rounded up, so that a pause never looks shorter than it was.
fn seconds(ms: u64, language: Language) -> String {
    let tenths = ms.div_ceil(100);
    format!("{}{}{}", tenths / 10, if language == Language::En { '.' } else { ',' }, tenths % 10)
}

pub(crate) const fn room_name(language: Language) -> &'static str {
    Text::Room.in_language(language)
}

pub(crate) const fn incident_title(language: Language) -> &'static str {
    Text::Incident.in_language(language)
}

/// The message to the duty officer.
pub(crate) fn announcement(kind: Kind, at: TimestampMs, plan: &Plan, language: Language) -> String {
    format!(
        "{}{} {}",
        heading(at, plan, language),
        future(kind).in_language(language),
        Text::StopHint.in_language(language)
    )
}

/// Describes a result in plain words.
#[must_use]
pub fn result_sentence(result: &DrillResult, plan: &Plan, language: Language) -> String {
    let text = |text: Text| text.in_language(language).to_owned();
    let with = |text: Text, value: String| text.in_language(language).replace("{}", &value);
    let first = match result.outcome {
        Outcome::Skipped => Text::Skipped,
        Outcome::Cancelled => Text::Cancelled,
        _ => past(result.kind),
    };
    let mut sentences = vec![text(first)];
    sentences.extend(result.unmet.iter().map(|unmet| text(reason(unmet.condition))));
    sentences.extend(result.pause_ms.map(|ms| with(Text::Pause, seconds(ms, language))));
    sentences.extend(result.exceeded_limit.then(|| with(Text::Exceeded, seconds(result.limit_ms, language))));
    sentences.extend(match result.lost {
        Some(0) => Some(text(Text::NothingLost)),
        Some(lost) => Some(with(Text::Lost, lost.to_string())),
        None => (result.outcome == Outcome::Failed).then(|| text(Text::LossUnknown)),
    });
    sentences.extend(result.node_missing.then(|| text(Text::NodeMissing)));
    sentences.extend(match result.outcome {
        Outcome::Unknown => Some(text(Text::Unknown)),
        Outcome::Stopped => Some(text(Text::Stopped)),
        Outcome::Failed => Some(text(Text::IncidentOpened)),
        Outcome::Passed => result
            .site_change
            .as_ref()
            .map(|it| text(if it.is_return { Text::RoundTrip } else { Text::ReturnMissing })),
        _ => None,
    });
    heading(result.at_ms, plan, language) + &sentences.join(" ")
}
