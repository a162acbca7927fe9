//! If another site does not take an alert, this one finds the people in its copy, and alerts them through its own gateways. They may
//! get it twice, which is better than not at all.

use std::collections::BTreeSet;

use alphorn_alert_tables::{Alert, Recipient, SiteLink, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::alert::{Channel, Severity, Stage};
use alphorn_model::fact::{AlertFact, AlertProgressFact};
use alphorn_model::feature_level::SIXTH;
use alphorn_model::site_alert::{CopiedRecipient, SiteProblem, StandIn};
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs, UserId};
use alphorn_store::Reader;

use super::{department_at, one_line, progress, targets_at};
use crate::audience::{RECIPIENTS_MAX, new_recipient};
use crate::copies::items::SiteCopy;
use crate::health::CHANNELS;
use crate::people::{Person, is_colleague};
use crate::service::Alerts;
use crate::{site_names::site_of, visitors::VISITORS_MAX};

/// A site that has taken all steps is given this time, as for a restart, before those whom it has not reached are alerted from here.
const PATIENCE_MS: TimestampMs = 60_000;
const PEOPLE_PER_FACT: usize = 500;

/// Stands in for the steps for which that has not happened yet.
pub(super) async fn stand_in(
    alerts: &Alerts,
    alert: &Alert,
    link: &SiteLink,
    problem: SiteProblem,
) -> Result<(), Refusal> {
    let now = alerts.engine.now_ms();
    let steps = progress(alert, link).steps;
    let is_current = link.confirmed.is_some_and(|confirmed| confirmed.steps >= steps)
        && link.has_reported
        && link.recipients > 0;
    let has_lasted = link.problem.as_ref().is_some_and(|(.., since)| now.abs_diff(*since) >= PATIENCE_MS);
    // After a call was filled and has opened again, those who were released are needed again.
    let rounds = steps + usize::from(alert.stand_downs);
    let is_due = link.stand_in.is_none_or(|done| done.steps < rounds) && (!is_current || has_lasted);
    if !is_due || problem == SiteProblem::NotAllowed || !alert.is_open(now) || alert.filled {
        return Ok(());
    }

    let (copy, copied_at) = alerts.settings.copies.of(&link.site).unzip();
    let copy = copy.unwrap_or_default();
    let (own, others): (Vec<_>, Vec<_>) =
        audience(&copy, alert, link).into_iter().partition(|user| site_of(user) == link.site);
    add_visitors(alerts, &alert.id, others).await?;

    let site_name = alerts.name_of_site(&link.site);
    let id = alert.id.clone();
    let space = RECIPIENTS_MAX.saturating_sub(alert.recipients as usize);
    let read = alerts.read(move |reader| {
        let people = waiting(reader, (&id, is_current), own, space)?;
        let people = people.iter().map(|user| recipient(reader, &copy, &site_name, user));
        Ok((reader.feature_level()?, people.collect::<Result<Vec<_>, _>>()?))
    });
    let (level, people) = read.await?;
    if level < SIXTH {
        return Ok(());
    }

    let fact = |steps, people: &[CopiedRecipient]| {
        let stand_in = StandIn {
            alert: alert.id.clone(),
            site: link.site.clone(),
            steps,
            copied_at,
            channels: channels(alert, link),
            people: people.to_vec(),
        };
        vec![AlertProgressFact::StoodIn(Box::new(stand_in))]
    };
    for part in people.chunks(PEOPLE_PER_FACT).filter(|_| !channels(alert, link).is_empty()) {
        alerts.record(fact(0, part)).await?;
    }
    alerts.record(fact(rounds, &[])).await
}

fn audience(copy: &SiteCopy, alert: &Alert, link: &SiteLink) -> BTreeSet<String> {
    let taken = alert.plan.steps.iter().zip(&alert.steps_at).skip(link.first_step);
    let people = taken.flat_map(|(step, at)| copy.resolve(&targets_at(&step.audience, &link.site), *at));
    people.chain(link.visitors.iter().cloned()).collect()
}

/// This site cannot chat with those people. So an alert that would only have used chat becomes a text message, unless it can wait, or
/// must make no sound.
fn channels(alert: &Alert, link: &SiteLink) -> Vec<Channel> {
    let taken = || alert.plan.steps.iter().take(alert.steps_at.len()).skip(link.first_step);
    let mut channels =
        Vec::from_iter(CHANNELS.into_iter().filter(|channel| taken().any(|step| step.uses(*channel))));
    if alert.plan.severity != Severity::Information
        && !alert.plan.silent
        && channels.iter().all(|channel| *channel == Channel::Email)
    {
        channels.push(Channel::Sms);
    }
    channels
}

/// Returns those who have not answered. With `is_current`, it also leaves out those whom their own site has reached.
fn waiting(
    reader: &Reader<'_>,
    (alert, is_current): (&str, bool),
    people: Vec<String>,
    mut space: usize,
) -> Result<Vec<String>, ReadError> {
    let is_reached = |known: &Recipient| {
        let has_rung = known
            .attempts
            .iter()
            .any(|(channel, (outcome, _))| *channel != Channel::Chat && outcome.is_handed_over());
        known.answer.is_some() || (is_current && (has_rung || known.stage >= Stage::OnDevice))
    };

    let mut waiting = Vec::new();
    for user in people {
        match reader.recipient(alert, &user)? {
            Some(known) if is_reached(&known) => continue,
            Some(_) => {}
            None if space == 0 => continue,
            None => space -= 1,
        }
        waiting.push(user);
    }
    Ok(waiting)
}

fn recipient(
    reader: &Reader<'_>,
    copy: &SiteCopy,
    site_name: &str,
    user: &str,
) -> Result<CopiedRecipient, ReadError> {
    let person = copy.people.get(user).cloned().unwrap_or_default();
    let name = if person.name.is_empty() { Person::find(reader, user)?.name } else { one_line(&person.name) };
    let department = department_at(site_name, &person.department);
    Ok(CopiedRecipient {
        user: user.to_owned(),
        name,
        department,
        phone: person.phone.as_deref().map(one_line),
    })
}

/// Returns the fact that adds those of the people to an open alert who are colleagues, and no recipients yet.
pub(super) fn addition(
    reader: &Reader<'_>,
    alert: &Alert,
    people: &[String],
) -> Result<Option<Fact>, ReadError> {
    if alert.closure.is_some() || reader.feature_level()? < SIXTH {
        return Ok(None);
    }

    let space = RECIPIENTS_MAX.saturating_sub(alert.recipients as usize);
    let mut added = Vec::new();
    for user in people.iter().take(VISITORS_MAX) {
        if added.len() < space && reader.recipient(&alert.id, user)?.is_none() && is_colleague(reader, user)?
        {
            added.push(new_recipient(reader, user.clone(), None)?);
        }
    }
    Ok((!added.is_empty()).then_some(Fact::Alert(AlertFact::RecipientsAdded { added })))
}

/// Adds the people of this or a third site who belong to the audience at another one. Returns those who are unknown here. The duty
/// officer is alerted in their place, and has to find out who was meant.
pub(super) async fn add_visitors(
    alerts: &Alerts,
    id: &str,
    mut people: Vec<String>,
) -> Result<Vec<String>, Refusal> {
    if people.is_empty() {
        return Ok(people);
    }
    people.truncate(VISITORS_MAX);

    let id = id.to_owned();
    let decision = alerts.engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        let Some(alert) = reader.alert(&id)? else { return Ok((Vec::new(), Vec::new())) };
        let mut unknown = Vec::new();
        for user in people.iter().filter(|user| UserId::parse(user.as_str()).is_ok()) {
            if reader.recipient(&id, user)?.is_none() && !is_colleague(reader, user)? {
                unknown.push(user.clone());
            }
        }

        let officer = unknown.first().map(|_| alert.duty_officer().to_owned());
        let wanted = Vec::from_iter(officer.into_iter().chain(people.iter().cloned()));
        Ok((Vec::from_iter(addition(reader, &alert, &wanted)?), unknown))
    });
    decision.await
}
