//! Alerts the officers when somebody needs help according to a check-in, and tells them where.

use std::time::Duration;

use alphorn_alert_tables::Alert;
use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::form::check_line;
use alphorn_model::text::shorten;
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs,
    alert::{Plan, Severity, Target},
    fact::AlertProgressFact,
};
use alphorn_model::{
    alert::NEED_HELP,
    work_profile::{EXTENSION, PHONE},
};
use alphorn_store::Reader;
use alphorn_worker::NextRound;

use crate::queries::Queries as _;
use crate::{access::unknown_alert, commands::conflict, people::profile_text, plan::NOTE_CHARS_MAX};
use crate::{
    automatic::{NextRecord, advance, call_for_one, officer_targets, raising},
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
        let numbers =
            profile_text(reader, user, EXTENSION)?.into_iter().chain(profile_text(reader, user, PHONE)?);
        let line = format!("{} ({user}) {}", shorten(&name, 40), shorten(&department, 30)).trim().to_owned();
        lines.push(Vec::from_iter([line].into_iter().chain(numbers)).join(", "));
        key.extend([" ", user, " ", &times.to_string()]);
    }
    let plan = help_plan(reader, &check_in, &lines)?;
    let alert = short_hash(&key, ID_CHARS);
    let mut facts = match reader.alert(&alert)? {
        Some(_) => Vec::new(),
        None => raising(reader, &alert, service.to_owned(), plan, check_in.drill, now)?,
    };
    let users = requests.into_iter().map(|(user, _)| user).collect();
    facts.push(Fact::AlertProgress(AlertProgressFact::HelpAlerted { alert: check_in.id, users }));
    Ok(Some((Aggregate::Alert(alert), facts)))
}

/// The alert to the officers, with a line for each person.
fn help_plan(reader: &Reader<'_>, check_in: &Alert, lines: &[String]) -> Result<Plan, ReadError> {
    let officer = check_in.duty_officer().to_owned();
    let mut audience = officer_targets(reader)?;
    audience.push(Target::Person(officer.clone()));

    let mut plan = check_in.plan.clone().reword(|Plan { language, title, .. }| {
        let label = format!("{} ({})", HelpTexts::of(language).need_help, lines.len());
        call_for_one(
            Severity::Critical,
            language,
            &Texts::of(language).labelled(&label, &title),
            &lines.join("\n"),
            audience.clone(),
        )
    });
    // In a lockdown, the officers may be hiding too.
    for step in &mut plan.steps {
        step.voice &= !check_in.plan.silent;
        step.sms &= !check_in.plan.silent || check_in.plan.uses(alphorn_model::alert::Channel::Sms);
    }
    Ok(Plan { duty_officer: Some(officer), silent: check_in.plan.silent, ..plan })
}

/// Alerts the officers that somebody at the shared phone of these people needs help, at most once in [`WINDOW_MS`].
pub(crate) async fn alert_about_phone(
    alerts: &Alerts,
    check_in: &Alert,
    people: &[Person],
) -> Result<(), Refusal> {
    // Places are last, and say most about where the phone is.
    let names = Vec::from_iter(people.iter().rev().map(|person| person.name.as_str())).join(", ");
    let lines = [format!("{} {names}", HelpTexts::of(check_in.plan.language).at_shared_phone)];
    let now = alerts.engine.now_ms();
    let id = short_hash(&format!("help {} {names} {}", check_in.id, now / WINDOW_MS), ID_CHARS);

    let service = alerts.user.to_string();
    let check_in = check_in.clone();
    let decision = alerts.engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        if reader.alert(&id)?.is_some() {
            return Ok((Vec::new(), ()));
        }
        Ok((
            raising(
                reader,
                &id,
                service.clone(),
                help_plan(reader, &check_in, &lines)?,
                check_in.drill,
                now,
            )?,
            (),
        ))
    });
    decision.await
}

/// Records where somebody needs help.
pub(crate) async fn record_location(
    alerts: &Alerts,
    alert: String,
    user: String,
    text: &str,
) -> Result<(), Refusal> {
    let text = text.replace(char::is_control, " ").trim().to_owned();
    check_line("the location", &text, 1..=NOTE_CHARS_MAX)?;

    let read = alerts.engine.read(move |reader| {
        let (found, recipient) =
            reader.alert(&alert)?.zip(reader.recipient(&alert, &user)?).ok_or_else(unknown_alert)?;
        if !found.plan.check_in || recipient.choice() != NEED_HELP {
            return Err(conflict("you have not answered that you need help").into());
        }
        // A device repeats the request until it has a response.
        let is_news = recipient.remark.as_ref() != Some(&text);
        Ok(Vec::from_iter(is_news.then_some(AlertProgressFact::Remarked { alert, user, text })))
    });
    alerts.record(read.await?).await
}
