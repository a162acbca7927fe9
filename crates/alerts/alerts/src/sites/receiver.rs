//! The endpoints with which another site alerts the people of this one.

use std::collections::BTreeSet;
use std::sync::Arc;

use alphorn_alert_tables::{Alert, Recipient, outcome_at_level, prelude::*, recipient_handle};
use alphorn_engine::ReadError;
use alphorn_http::{
    App, Json, Path, Result,
    federation::{Origin, SignedRequest},
};
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs,
    alert::{Answer, AnswerWay, Closure, Ending, Plan, SITE_PREFIX, Target},
    fact::{Actor, AlertFact, AlertProgressFact, AuditAction},
    feature_level::{FIFTH, FOURTH, SIXTH},
    place::is_place,
    site_alert::RemoteRecipient,
    work_profile::PHONE,
};
use alphorn_store::Reader;
use axum::{
    Extension, Router,
    extract::State,
    routing::{get, post, put},
};

use super::feed::{self, Feed};
use super::stand_in::addition;
use super::{AlertState, BASE, Changes, PAGE_MAX, allowed_site, one_line};
use crate::queries::Queries as _;
use crate::visitors::{self, VISITORS_MAX};
use crate::{
    access::officers,
    audience::{Audiences, FirstSteps, check_target},
    chaser::next_step,
    commands::{OPEN_ALERTS_MAX, audit, conflict, is_emergency},
    link::{ID_CHARS, short_hash},
    people::{Person, is_colleague, profile_text},
    plan::{self, NOTE_CHARS_MAX, TARGETS_MAX},
    preview::{Audience, Preview},
    reach::Reach,
    service::Alerts,
    site_names::site_of,
    updates::{self, UPDATES_MAX},
};

/// Most open alerts of one site, which speaks for many senders. Critical alerts are counted separately.
const SITE_ALERTS_MAX: usize = 4 * OPEN_ALERTS_MAX;

/// Returns the routes for other sites. Their reports rest on positions, which the emergency journal does not have.
pub fn routes(mut alerts: Alerts) -> Router<App> {
    alerts.engine = alerts.engine.without_fallback();
    Router::new()
        .route(&format!("{BASE}/audiences"), get(audiences))
        .route(&format!("{BASE}/preview"), post(preview))
        .route(&format!("{BASE}/state/{{alert_id}}"), put(receive))
        .route(feed::PATH, post(feed::respond))
        .layer(Extension(Feed::new(&alerts)))
        .layer(Extension(alerts))
}

/// Returns the audiences that this site does not know, such as a deleted group. They must not keep an alert from the others.
///
/// The sending site learns nothing about rooms, and an alert goes no further than this site.
fn unknown_targets<'a>(
    reader: &Reader<'_>,
    targets: impl Iterator<Item = &'a Target>,
) -> Result<Vec<Target>, ReadError> {
    let mut unknown = Vec::new();

    for target in targets {
        let is_known = match target {
            Target::Room(_) | Target::Remote(_) => {
                return Err(Refusal::invalid_param("another site cannot choose this audience").into());
            }
            Target::Group(id) => reader.group(id)?.is_some(),
            Target::OnCall(id) => reader.rota(id)?.is_some(),
            Target::Place(id) => reader.place(id)?.is_some_and(|stored| !stored.is_deleted),
            Target::Person(id) => reader.account(id)?.is_some() || is_colleague(reader, id)?,
            _ => check_target(reader, "", target).map(|()| true)?,
        };
        if !is_known && !unknown.contains(target) {
            unknown.push(target.clone());
        }
    }
    Ok(unknown)
}

async fn audiences(State(app): State<App>, Origin(origin): Origin) -> Result<Json<Audiences>> {
    allowed_site(&app, &origin)?;
    Ok(Json(app.engine().read(Audiences::read).await?))
}

async fn preview(
    State(app): State<App>,
    Extension(alerts): Extension<Alerts>,
    request: SignedRequest,
) -> Result<Json<Preview>> {
    allowed_site(&app, &request.origin)?;
    let audience: Audience = request.json(&app).await?;
    check_range("the number of audiences", audience.audience.len(), 0..=TARGETS_MAX + VISITORS_MAX)?;
    let read = app.engine().read(move |reader| {
        let unknown = unknown_targets(reader, audience.audience.iter())?;
        let mut preview = Preview::of(reader, &alerts, &audience)?;
        preview.unknown = unknown;
        preview.visitors.extend(visitors::resolve(reader, &audience.audience, alerts.engine.now_ms())?);
        Ok(preview)
    });
    Ok(Json(read.await?))
}

/// The state of another site's alert, and the alert that stands for it here.
struct Mirror {
    id: String,
    sender: String,
    sender_name: String,
    state: AlertState,
    now: TimestampMs,
}

impl Mirror {
    fn raise(&self, reader: &Reader<'_>) -> Result<Vec<Fact>, ReadError> {
        let AlertState { plan, drill, remaining_seconds, .. } = &self.state;
        let unknown = unknown_targets(reader, plan::targets(plan))?;
        let open = reader.alerts_from(&self.sender, true, Position::END, 2 * SITE_ALERTS_MAX)?;
        if open
            .iter()
            .filter(|alert| is_emergency(&alert.plan, alert.drill) == is_emergency(plan, *drill))
            .count()
            >= SITE_ALERTS_MAX
        {
            return Err(conflict("your site has too many open alerts here: end some of them").into());
        }
        let duty_officer = officers(reader)?.into_iter().next().or(reader.administrator()?);
        let mut first = FirstSteps::resolve(reader, SITE_PREFIX, plan, self.now)?;
        // A sender with an older version does not alert visitors.
        let has_visitors = !self.visitors(reader, &[self.now])?.is_empty();
        first.has_sites = has_visitors && self.state.level >= SIXTH;
        if (has_visitors && !first.has_sites) || (first.is_empty() && !unknown.is_empty()) {
            // Somebody here has to find out who was meant.
            first.people.extend(duty_officer.clone());
        }
        let first = first.checked()?;
        let mut plan = Plan {
            duty_officer,
            incident: None,
            conference: false,
            lifetime_seconds: plan.lifetime_seconds.min(*remaining_seconds),
            ..plan.clone()
        };
        if reader.feature_level()? < FIFTH {
            plan = Plan { translations: Vec::new(), pronunciations: Vec::new(), silent: false, ..plan };
        }
        let action = self.action("alerts.raise").with("recipients", first.people.len()).with("drill", *drill);
        let mut facts = vec![
            Fact::Alert(AlertFact::Raised {
                sender: self.sender.clone(),
                plan: Box::new(plan),
                drill: *drill,
            }),
            self.origin_fact(false),
        ];
        facts.extend(first.into_facts(reader)?);
        facts.extend([audit(action)]);
        Ok(facts)
    }

    /// Returns the people of other sites in the steps that were taken at these times.
    fn visitors(&self, reader: &Reader<'_>, steps_at: &[TimestampMs]) -> Result<Vec<String>, ReadError> {
        let mut all = BTreeSet::new();
        for (step, at) in self.state.plan.steps.iter().zip(steps_at) {
            all.extend(visitors::resolve(reader, &step.audience, *at)?);
        }
        Ok(all.into_iter().take(VISITORS_MAX).collect())
    }

    fn action(&self, name: &str) -> AuditAction {
        AuditAction::new(Actor::script(), name).on_target(&self.id).with("sender", self.sender.as_str())
    }

    fn origin_fact(&self, filled: bool) -> Fact {
        Fact::Alert(AlertFact::OriginReported { sender_name: self.sender_name.clone(), filled })
    }

    /// Returns the next facts that bring this site up to date; none if it is.
    fn next_facts(&self, reader: &Reader<'_>) -> Result<Vec<Fact>, ReadError> {
        let progress = self.state.progress;
        let Some(alert) = reader.alert(&self.id)? else {
            // An alert that has become needless while the link was cut wakes nobody.
            let is_needed = progress.ending.is_none() && !progress.filled && self.state.remaining_seconds > 0;
            return if is_needed { self.raise(reader) } else { Ok(Vec::new()) };
        };
        let known = alert.closure.as_ref().map(|closure| closure.ending);
        let news = self
            .state
            .updates
            .iter()
            .filter(|update| alert.updates.iter().all(|known| known.content != **update));
        let space =
            UPDATES_MAX.saturating_sub(alert.updates.iter().filter(|known| known.by.is_none()).count());
        let news = Vec::from_iter(
            news.take(space)
                .map(|update| Fact::Alert(AlertFact::Updated { update: update.clone(), by: None })),
        );
        Ok(match progress.ending {
            Some(ending) if known.is_none_or(|known| ending == Ending::Withdrawn && known != ending) => {
                let closure = Closure { ending, at: self.now, by: None, note: self.state.note.clone() };
                let name = if ending == Ending::Withdrawn { "alerts.withdraw" } else { "alerts.end" };
                vec![Fact::Alert(AlertFact::Closed(closure)), audit(self.action(name))]
            }
            _ if !alert.is_open(self.now) => Vec::new(),
            _ if let Some(added) = addition(reader, &alert, &self.state.visitors)? => vec![added],
            _ if !news.is_empty() && reader.feature_level()? >= FIFTH => news,
            _ if progress.filled != alert.filled_at_origin => vec![self.origin_fact(progress.filled)],
            _ if alert.steps_at.len() < progress.steps.min(alert.plan.steps.len()) && !alert.filled => {
                vec![Fact::Alert(next_step(reader, &alert, self.now)?)]
            }
            _ => Vec::new(),
        })
    }

    /// Returns the relayed answers that are newer than what their people have said here.
    fn relayed_answers(&self, reader: &Reader<'_>) -> Result<Vec<AlertProgressFact>, ReadError> {
        let mut facts = Vec::new();
        for (user, answer) in &self.state.relayed {
            let at = answer.at.min(self.now);
            let is_news = |recipient: Recipient| {
                recipient.last_answer_at < Some(at) && recipient.choice() != answer.choice
            };
            if reader.recipient(&self.id, user)?.is_some_and(is_news) {
                // Without an officer's name, the person has answered a message that the other site has sent.
                let is_own = answer.by.is_none()
                    && matches!(answer.way, AnswerWay::Link | AnswerWay::Sms | AnswerWay::Voice);
                let answer = Answer {
                    at,
                    way: if is_own { answer.way } else { AnswerWay::Officer },
                    ..answer.clone()
                };
                facts.push(AlertProgressFact::Answered {
                    alert: self.id.clone(),
                    user: user.clone(),
                    answer,
                    event: None,
                });
            }
        }
        Ok(facts)
    }

    fn changes(&self, reader: &Reader<'_>, reach: &Reach) -> Result<Changes, ReadError> {
        let Some(alert) = reader.alert(&self.id)? else {
            return Ok(Changes { is_complete: true, ..Changes::default() });
        };
        // After a restore, positions have another meaning, and everything is reported again.
        let prefix = format!("{} {} ", reader.epochs()?.len(), alert.position.0);
        let cursor = self.state.cursor.strip_prefix(&prefix).and_then(|cursor| cursor.split_once(' '));
        let after = cursor.and_then(|(position, handle)| Some((Position(position.parse().ok()?), handle)));
        let changed =
            reader.changed_recipients(&alert.id, after.unwrap_or((Position::START, "")), PAGE_MAX)?;
        let cursor = changed.last().map(|(position, last)| {
            format!("{prefix}{} {}", position.0, recipient_handle(&alert.id, &last.user))
        });
        let is_last_page = changed.len() < PAGE_MAX;
        // Places ring, but only the board of their own site shows them.
        let mut recipients = Vec::from_iter(
            changed.into_iter().map(|(_, recipient)| recipient).filter(|one| !is_place(&one.user)),
        );
        let is_complete = is_last_page || recipients.is_empty();
        for (user, _) in &self.state.relayed {
            recipients.extend(reader.recipient(&alert.id, user)?);
        }
        Ok(Changes {
            recipients: recipients
                .into_iter()
                .map(|recipient| report(reader, reach, &alert, recipient, self.state.level.max(FOURTH)))
                .collect::<Result<_, _>>()?,
            cursor: cursor.unwrap_or_else(|| self.state.cursor.clone()),
            unknown: unknown_targets(reader, plan::targets(&self.state.plan))?,
            visitors: self.visitors(reader, &alert.steps_at)?,
            takes_updates: reader.feature_level()? >= FIFTH,
            is_complete,
            is_closed: alert.closure.is_some_and(|closure| closure.ending != Ending::Expired),
        })
    }
}

fn report(
    reader: &Reader<'_>,
    reach: &Reach,
    alert: &Alert,
    recipient: Recipient,
    level: u32,
) -> Result<RemoteRecipient, ReadError> {
    Ok(RemoteRecipient {
        name: Person::find(reader, &recipient.user)?.name,
        phone: profile_text(reader, &recipient.user, PHONE)?,
        obstacles: reach.obstacles_of(reader, alert, &recipient)?,
        attempts: recipient
            .attempts
            .into_iter()
            .map(|(channel, (outcome, at))| (channel, outcome_at_level(outcome, level), at))
            .collect(),
        user: recipient.user,
        department: recipient.department,
        stage: recipient.stage,
        answer: recipient.answer,
        remark: recipient.remark,
    })
}

fn check(state: &AlertState) -> Result<(), Refusal> {
    plan::check(&state.plan)?;
    state.updates.iter().try_for_each(updates::check)?;
    check_line("the note", &state.note, 0..=NOTE_CHARS_MAX)?;
    check_range("the number of answers", state.relayed.len(), 0..=PAGE_MAX)?;
    state.relayed.iter().try_for_each(|(_, answer)| {
        check_line("`by`", answer.by.as_deref().unwrap_or_default(), 0..=255)?;
        check_range("`choice`", usize::from(answer.choice), 1..=state.plan.answers.len())
    })
}

async fn receive(
    State(app): State<App>,
    Extension(alerts): Extension<Alerts>,
    Path(id): Path<String>,
    request: SignedRequest,
) -> Result<Json<Changes>> {
    let (site, mut state) = (allowed_site(&app, &request.origin)?, request.json::<AlertState>(&app).await?);
    check(&state)?;
    state.visitors.retain(|user| site_of(user) == app.engine().server_name().as_str());
    let (engine, sender) = (app.engine(), format!("{SITE_PREFIX}{}", site.server));
    let sender_name = format!("{} ({})", one_line(&state.sender_name), site.name);
    let mirror = Arc::new(Mirror {
        id: short_hash(&format!("{sender} {id}"), ID_CHARS),
        sender,
        sender_name,
        state,
        now: engine.now_ms(),
    });
    engine.read_barrier().await?;
    let record_relayed = async || {
        let shared = Arc::clone(&mirror);
        alerts.record(engine.read(move |reader| shared.relayed_answers(reader)).await?).await
    };
    record_relayed().await?;
    // Each step depends on the recipients of the previous one, and so has a record of its own.
    for _ in 0..mirror.state.plan.steps.len() + 4 {
        let shared = Arc::clone(&mirror);
        let decision = engine.decide(Aggregate::Alert(mirror.id.clone()), move |reader| {
            let facts = shared.next_facts(reader)?;
            let is_current = facts.is_empty();
            Ok((facts, is_current))
        });
        if decision.await? {
            break;
        }
        // People who have answered the other site during a cut have only now become recipients here.
        record_relayed().await?;
    }
    Ok(Json(engine.read(move |reader| mirror.changes(reader, &alerts.reach(reader)?)).await?))
}
