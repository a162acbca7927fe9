//! The follower that alerts the officers when somebody needs help according to a check-in.

use std::time::Duration;

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::text::shorten;
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs,
    alert::{Plan, Severity, Target},
    fact::AlertProgressFact,
};
use alphorn_store::Reader;

use crate::queries::Queries as _;
use crate::{
    automatic::{NextRecord, advance, call_for_one, officer_targets, raising},
    follower::NextRound,
    link::{ID_CHARS, short_hash},
    people::Person,
    service::Alerts,
    texts::{HelpTexts, Texts},
};

/// Most people in one alert to the officers.
const PEOPLE_MAX: usize = 1_000;

/// After this many alerts within [`WINDOW_MS`], each further one waits for [`PAUSE_MS`] and names all who asked meanwhile.
const IMMEDIATE_ALERTS_MAX: usize = 5;
const WINDOW_MS: TimestampMs = 5 * 60_000;
const PAUSE_MS: TimestampMs = 30_000;

pub(crate) async fn alert_officers(alerts: &Alerts) -> Result<NextRound, Refusal> {
    let (service, now) = (alerts.user.to_string(), alerts.engine.now_ms());
    // A pause ends for all check-ins at once. Otherwise, the alert of the first one would always start the next pause.
    let read = alerts.read(move |reader| {
        let check_ins = reader.check_ins_needing_help()?;
        let pauses =
            if check_ins.is_empty() { Pauses::default() } else { Pauses::at(reader, &service, now)? };
        Ok((check_ins, pauses))
    });
    let (check_ins, pauses) = read.await?;
    let mut result = Ok(if check_ins.is_empty() {
        NextRound::OnTrigger
    } else {
        NextRound::Within(Duration::from_secs(1))
    });
    for id in check_ins {
        let (service, now) = (alerts.user.to_string(), alerts.engine.now_ms());
        result =
            advance(alerts, move |reader| next_alert(reader, &id, &service, pauses, now)).await.and(result);
    }
    result
}

/// Which requests for help have to wait. Drills do not delay real alerts.
#[derive(Clone, Copy, Default)]
struct Pauses {
    real: bool,
    drills: bool,
}

impl Pauses {
    fn at(reader: &Reader<'_>, service: &str, now: TimestampMs) -> Result<Self, ReadError> {
        let recent = reader.alerts_from(service, true, Position::END, 4 * IMMEDIATE_ALERTS_MAX)?;
        let within = |drill, ms| {
            recent.iter().filter(|alert| alert.drill == drill && now.abs_diff(alert.raised_at) < ms).count()
        };
        let is_paused =
            |drill| within(drill, WINDOW_MS) >= IMMEDIATE_ALERTS_MAX && within(drill, PAUSE_MS) > 0;
        Ok(Self { real: is_paused(false), drills: is_paused(true) })
    }
}

fn next_alert(
    reader: &Reader<'_>,
    id: &str,
    service: &str,
    pauses: Pauses,
    now: TimestampMs,
) -> Result<NextRecord, ReadError> {
    let requests = reader.help_requests(id, PEOPLE_MAX)?;
    let Some(check_in) = reader.alert(id)? else { return Ok(None) };
    let is_paused = if check_in.drill { pauses.drills } else { pauses.real };
    if requests.is_empty() || is_paused {
        return Ok(None);
    }
    let (mut lines, mut key) = (Vec::new(), format!("help {id}"));
    for (user, times) in &requests {
        let recipient = reader.recipient(id, user)?.unwrap_or_default();
        let (name, department) = (Person::of_recipient(reader, &recipient)?.name, recipient.department);
        lines.push(format!("{} ({user}) {}", shorten(&name, 40), shorten(&department, 30)).trim().to_owned());
        key.extend([" ", user, " ", &times.to_string()]);
    }
    let (language, officer) = (check_in.plan.language, check_in.duty_officer().to_owned());
    let label = format!("{} ({})", HelpTexts::of(language).need_help, requests.len());
    let title = Texts::of(language).labelled(&label, &check_in.plan.title);
    let mut audience = officer_targets(reader)?;
    audience.push(Target::Person(officer.clone()));
    let plan = Plan {
        duty_officer: Some(officer),
        ..call_for_one(Severity::Critical, language, &title, &lines.join("\n"), audience)
    };
    let alert = short_hash(&key, ID_CHARS);
    let mut facts = match reader.alert(&alert)? {
        Some(_) => Vec::new(),
        None => raising(reader, &alert, service.to_owned(), plan, check_in.drill, now)?,
    };
    let users = requests.into_iter().map(|(user, _)| user).collect();
    facts.push(Fact::AlertProgress(AlertProgressFact::HelpAlerted { alert: check_in.id, users }));
    Ok(Some((Aggregate::Alert(alert), facts)))
}
