//! The follower that brings alerts to other sites and fetches their answers. Each pair of an alert and a site has a loop of its
//! own, so that a link that is cut delays no other.

use std::{collections::HashSet, time::Duration};

use alphorn_alert_tables::{Alert, SiteLink, prelude::*};
use alphorn_engine::ReadError;
use alphorn_http::federation::FederationRequest;
use alphorn_model::{
    Refusal, TimestampMs, UserId,
    alert::{Answer, Plan, Step, Target},
    fact::AlertProgressFact,
    feature_level::SIXTH,
    site_alert::{RemoteRecipient, SiteProblem, SiteReport},
    text::shorten,
};
use alphorn_store::Reader;
use alphorn_worker::{Backoff, NextRound, Worker, clock};
use tokio::task::JoinSet;

use super::stand_in::{add_visitors, stand_in};
use super::{
    AlertState, BASE, Changes, Failure, NAME_CHARS_MAX, PAGE_MAX, ask, department_at, one_line, progress,
    targets_at,
};
use crate::queries::sites::SiteQueries as _;
use crate::{
    audience::RECIPIENTS_MAX,
    message::{headline, severity_label},
    people::{Person, is_active},
    plan::{NOTE_CHARS_MAX, TARGETS_MAX},
    service::Alerts,
    texts::{DeliveryTexts, Texts},
};

/// Most pairs that are served at the same time.
const LINKS_MAX: usize = 1_000;

const TIMEOUT: Duration = Duration::from_secs(10);

/// The pause between exchanges grows by the first of these while nothing changes, up to the second.
const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// How long after the end of an alert its sites are still tried.
const AFTERMATH_MS: TimestampMs = 7 * 24 * 3_600_000;

const REHEARSED: &str = "this rehearsal acts as if the link were cut";

/// Runs until the future is dropped.
pub(crate) async fn run(alerts: &Alerts) {
    let (mut changes, mut served, mut loops) = (alerts.alert_facts.clone(), HashSet::new(), JoinSet::new());
    while !alerts.is_connected() {
        clock::sleep(PAUSE_MIN).await;
    }
    loop {
        changes.mark_unchanged();
        let links = alerts.read(|reader| Ok(reader.active_site_links(LINKS_MAX)?)).await;
        for link in links.iter().flatten().filter(|link| served.insert((*link).clone())) {
            loops.spawn(Box::pin(serve(alerts.clone(), link.clone())));
        }
        let has_failed = links.is_err();
        let next_look = async {
            clock::sleep(PAUSE_MIN / 2).await;
            has_failed || changes.changed().await.is_ok()
        };
        tokio::select! {
            Some(Ok(link)) = loops.join_next() => drop(served.remove(&link)),
            _ = next_look => {}
        }
    }
}

/// Returns its argument when nothing remains to be exchanged.
async fn serve(alerts: Alerts, (id, site): (String, String)) -> (String, String) {
    let worker = Worker::new("alerts to sites").error_backoff(Backoff::constant(PAUSE_MAX));
    let running = worker.run_with((&alerts, &id, &site, Duration::ZERO), |(alerts, id, site, pause)| {
        Box::pin(async move {
            *pause = match exchange(alerts, id, site).await.map_err(|error| format!("{site}: {error}"))? {
                Round::Finished => return Ok(NextRound::Never),
                Round::Incomplete => Duration::ZERO,
                Round::Changed => PAUSE_MIN,
                Round::Unchanged => PAUSE_MAX.min(*pause + PAUSE_MIN),
            };
            Ok(NextRound::After(*pause))
        })
    });
    running.await;
    (id, site)
}

/// The result of an exchange.
enum Round {
    Finished,
    Incomplete,
    Changed,
    Unchanged,
}

fn state_for(
    reader: &Reader<'_>,
    alert: &Alert,
    link: &SiteLink,
    now: TimestampMs,
) -> Result<AlertState, ReadError> {
    let step = |step: &Step| Step { audience: targets_at(&step.audience, &link.site), ..step.clone() };
    let mut steps: Vec<Step> = alert.plan.steps.iter().skip(link.first_step).map(step).collect();
    // The first step needs an audience, and a site with version 1.1 alerts only those whom it names.
    if let Some(first) = steps.first_mut() {
        let named = link
            .visitors
            .iter()
            .cloned()
            .map(Target::Person)
            .filter(|person| !first.audience.contains(person));
        let named = Vec::from_iter(named.take(TARGETS_MAX.saturating_sub(first.audience.len())));
        first.audience.extend(named);
    }

    let mut visitors = Vec::new();
    for user in &link.visitors {
        let details = reader.recipient(&alert.id, user)?.and_then(|recipient| recipient.remote);
        visitors.extend(details.is_some_and(|details| details.is_unconfirmed).then(|| user.clone()));
    }

    let mut relayed = Vec::new();
    for user in link.relayed.iter().take(PAGE_MAX) {
        let Some(recipient) = reader.recipient(&alert.id, user)? else { continue };
        let answer = recipient.answer.zip(recipient.last_answer_at);
        relayed.extend(answer.map(|(answer, at)| (user.clone(), Answer { at, ..answer })));
    }
    Ok(AlertState {
        plan: Plan { steps, duty_officer: None, incident: None, conference: false, ..alert.plan.clone() },
        drill: alert.drill,
        updates: alert.updates.iter().map(|update| update.content.clone()).collect(),
        level: reader.feature_level()?,
        sender_name: Person::sender_of(reader, alert)?.name,
        remaining_seconds: u32::try_from(alert.expires_at().saturating_sub(now).div_ceil(1_000))
            .unwrap_or(u32::MAX),
        progress: progress(alert, link),
        note: alert.closure.as_ref().map(|closure| closure.note.clone()).unwrap_or_default(),
        relayed,
        cursor: link.cursor.clone(),
        visitors,
    })
}

async fn exchange(alerts: &Alerts, id: &str, site: &str) -> Result<Round, Refusal> {
    let (key, now) = ((id.to_owned(), site.to_owned()), alerts.engine.now_ms());
    let read = alerts.read(move |reader| {
        let Some((alert, link)) = reader.alert(&key.0)?.zip(reader.active_site_link(&key.0, &key.1)?) else {
            return Ok(None);
        };
        Ok(Some((state_for(reader, &alert, &link, now)?, alert, link)))
    });
    let Some((mut state, alert, link)) = read.await? else { return Ok(Round::Finished) };
    let response = match alert.cut_off.as_deref() == Some(site) {
        true => Err((SiteProblem::Unreachable, REHEARSED.to_owned())),
        false => {
            ask(alerts, site, FederationRequest::put(format!("{BASE}/state/{id}"), &state), TIMEOUT).await
        }
    };
    let changes = match response {
        Ok(changes) => checked(alerts, &alert, site, changes).await?,
        Err(failure) => Err(failure),
    };
    let Changes { recipients, cursor, is_complete, is_closed, takes_updates, unknown: named, visitors } =
        match changes {
            Ok(changes) => changes,
            Err(failure) => {
                stand_in(alerts, &alert, &link, failure.0).await?;
                return record_failure(alerts, &alert, &link, failure).await.map(|()| Round::Unchanged);
            }
        };
    // Before the report, which could make the alert complete without them.
    let mut skipped = add_visitors(alerts, id, visitors).await?;
    let is_left_out =
        |user: &&String| is_complete && recipients.iter().all(|recipient| recipient.user != **user);
    skipped.extend(
        state.visitors.iter().filter(is_left_out).filter(|_| alert.is_open(now) && !alert.filled).cloned(),
    );

    // A site can name only what it was sent.
    let can_store = state.level >= SIXTH;
    let sent = crate::plan::targets(&state.plan);
    let mut unknown = Vec::from_iter(sent.filter(|target| can_store && named.contains(target)).cloned());
    unknown.dedup();
    let skipped =
        skipped.into_iter().map(Target::Person).filter(|person| can_store && !unknown.contains(person));
    unknown.extend(Vec::from_iter(skipped.take(TARGETS_MAX)));

    // The board then shows that an older site is not up to date.
    state.progress.updates = state.progress.updates.filter(|_| takes_updates || is_closed);
    let problem = (is_closed && alert.is_open(now)).then_some(SiteProblem::Ended);
    let is_known = link.confirmed == Some(state.progress)
        && link.has_reported
        && link.unknown == unknown
        && link.problem.map(|(problem, ..)| problem) == problem;
    if is_known && recipients.is_empty() && state.relayed.is_empty() && alert.closure.is_none() {
        return Ok(Round::Unchanged);
    }
    let relayed = state.relayed.into_iter().map(|(user, answer)| (user, answer.at)).collect();
    let (site, confirmed) = (link.site, state.progress);
    let report = SiteReport {
        alert: alert.id,
        site,
        confirmed,
        relayed,
        recipients,
        cursor,
        is_complete,
        is_closed,
        unknown,
    };
    alerts.record(vec![AlertProgressFact::SiteReported(Box::new(report))]).await?;
    Ok(if is_complete { Round::Changed } else { Round::Incomplete })
}

/// A site speaks only for its own people, and within the limits of an alert.
async fn checked(
    alerts: &Alerts,
    alert: &Alert,
    site: &str,
    mut changes: Changes,
) -> Result<Result<Changes, Failure>, Refusal> {
    let is_valid = |recipient: &RemoteRecipient| {
        UserId::parse(&recipient.user).is_ok_and(|user| user.server_name() == site)
            && recipient
                .answer
                .as_ref()
                .is_none_or(|answer| (1..=alert.plan.answers.len()).contains(&answer.choice.into()))
            && recipient.attempts.len().max(recipient.obstacles.len()) <= 8
    };
    let is_stuck = !changes.is_complete && changes.recipients.is_empty();
    if is_stuck
        || changes.recipients.len() > 2 * PAGE_MAX
        || changes.cursor.len() > NAME_CHARS_MAX
        || !changes.recipients.iter().all(is_valid)
    {
        return Ok(Err((SiteProblem::Refused, "the site has sent an invalid report".to_owned())));
    }
    let (site_name, now) = (alerts.name_of_site(site), alerts.engine.now_ms());
    for recipient in &mut changes.recipients {
        recipient.name = one_line(&recipient.name);
        recipient.department = department_at(&site_name, &recipient.department);
        recipient.phone = recipient.phone.as_deref().map(one_line);
        recipient.remark = recipient
            .remark
            .as_deref()
            .map(|remark| shorten(&remark.replace(char::is_control, " "), NOTE_CHARS_MAX));
        if let Some(answer) = &mut recipient.answer {
            answer.at = answer.at.min(now).max(alert.raised_at);
            answer.by = answer.by.take().filter(|by| UserId::parse(by).is_ok());
        }
    }
    let space = RECIPIENTS_MAX.saturating_sub(alert.recipients as usize);
    if changes.recipients.len() <= space {
        return Ok(Ok(changes));
    }
    let id = alert.id.clone();
    let read = alerts.read(move |reader| {
        let known = changes.recipients.iter().map(|recipient| reader.recipient(&id, &recipient.user));
        let new = known.collect::<Result<Vec<_>, _>>()?.into_iter().filter(Option::is_none).count();
        let failure = (
            SiteProblem::Refused,
            format!("the site has the alert, but a board shows at most {RECIPIENTS_MAX} people"),
        );
        Ok(if new <= space { Ok(changes) } else { Err(failure) })
    });
    read.await
}

async fn record_failure(
    alerts: &Alerts,
    alert: &Alert,
    link: &SiteLink,
    (problem, detail): Failure,
) -> Result<(), Refusal> {
    let now = alerts.engine.now_ms();
    // A site that has refused an alert has nothing to end.
    let is_over = |at: TimestampMs| {
        now > at.saturating_add(AFTERMATH_MS)
            || alert.cut_off.as_ref() == Some(&link.site)
            || (problem != SiteProblem::Unreachable && link.confirmed.is_none())
    };
    let is_final = alert.closure.as_ref().is_some_and(|closure| is_over(closure.at));
    if !is_final && link.problem.as_ref().is_some_and(|(known, ..)| *known == problem) {
        return Ok(());
    }
    tracing::warn!(
        site = link.site,
        alert = alert.id,
        detail,
        "an alert does not get through to another site"
    );
    let (site, officer) = (link.site.clone(), alert.duty_officer().to_owned());
    let fact = AlertProgressFact::SiteFailed {
        alert: alert.id.clone(),
        site,
        problem,
        detail: detail.clone(),
        is_final,
    };
    alerts.record(vec![fact]).await?;
    if !is_final && alert.cut_off.is_none() && alerts.read(move |reader| is_active(reader, &officer)).await? {
        let (texts, own) = (Texts::of(alert.plan.language), DeliveryTexts::of(alert.plan.language));
        let title = headline(alert, severity_label(texts, alert.plan.severity));
        let text = format!(
            "{}\n{title}\n{detail}",
            texts.labelled(own.site_failing, &alerts.name_of_site(&link.site))
        );
        alerts.tell(alert.duty_officer(), &format!("site {} {}", alert.id, link.site), &text).await?;
    }
    Ok(())
}
