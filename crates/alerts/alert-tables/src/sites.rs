//! The other sites in the audience of an alert: what each has confirmed, and the recipients that it has reported.

use alphorn_model::{
    TimestampMs,
    alert::{Notice, Stage, Step, Target},
    site_alert::{CopiedRecipient, Progress, RemoteRecipient, SiteProblem, SiteReport, StandIn},
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{from_json, to_json},
};
use serde::{Deserialize, Serialize};

use super::{
    answers::count_answer, deliveries, recipients, recipients::Recipient, recipients::RemoteDetails, state,
    state::Alert,
};
use crate::prelude::*;

/// How an alert stands at another site.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct SiteLink {
    /// The server name of the site.
    pub site: String,
    /// The index of the first step with people of the site.
    pub first_step: usize,
    /// What the site knows; `None` until it has responded.
    pub confirmed: Option<Progress>,
    /// Whether the site has once reported all of its recipients.
    pub has_reported: bool,
    /// Where the next report continues.
    pub cursor: String,
    /// The number of its recipients.
    pub recipients: u32,
    /// Its people whose answers were entered here, and are unknown to it.
    pub relayed: Vec<String>,
    /// What is wrong, the error, and since when.
    pub problem: Option<(SiteProblem, String, TimestampMs)>,
    /// The audiences that it does not know.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<Target>,
    /// Its people who are recipients because they belong to a group or rota elsewhere.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub visitors: Vec<String>,
    /// What this site has done in its place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stand_in: Option<StandInState>,
}

/// What this site has done for another one that it did not reach.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct StandInState {
    /// The number of steps.
    pub steps: usize,
    /// The number of people.
    pub people: u32,
    /// When the copy was last confirmed; `None` if there is none.
    pub copied_at: Option<TimestampMs>,
}

fn site_link(reader: &Reader<'_>, alert: &str, site: &str) -> Result<Option<SiteLink>> {
    reader.one("SELECT link FROM alert_sites WHERE alert = ?1 AND site = ?2", (alert, site), |row| {
        from_json(row, 0)
    })
}

fn save(write: &Write<'_>, alert: &str, link: &SiteLink, is_active: bool) -> Result<()> {
    let sql = "INSERT OR REPLACE INTO alert_sites VALUES (?1, ?2, ?3, ?4)";
    write.run(sql, (alert, &link.site, is_active, to_json(link)?)).map(drop)
}

/// Adds the sites of the step that is being taken, and returns the number of new ones.
pub(super) fn add(write: &Write<'_>, alert: &Alert, step: &Step) -> Result<u32> {
    let mut count = 0;
    for (site, _) in step.audience.iter().filter_map(Target::remote) {
        if site_link(&write.reader(), &alert.id, site)?.is_none() {
            let link = SiteLink {
                site: site.to_owned(),
                first_step: alert.next_step_index(),
                ..SiteLink::default()
            };
            save(write, &alert.id, &link, true)?;
            count += 1;
        }
    }
    Ok(count)
}

/// Notes that a site has to alert one of its people, from the step with this index on.
pub(super) fn add_visitor(
    write: &Write<'_>,
    alert: &Alert,
    site: &str,
    (user, step): (&str, usize),
) -> Result<()> {
    // The alert does not wait for such a site, because it has the person as a recipient already.
    let new =
        || SiteLink { site: site.to_owned(), first_step: step, has_reported: true, ..SiteLink::default() };
    let mut link = site_link(&write.reader(), &alert.id, site)?.unwrap_or_else(new);

    link.visitors.push(user.to_owned());
    link.stand_in.iter_mut().for_each(|stand_in| stand_in.steps = 0);
    save(write, &alert.id, &link, true)
}

pub(super) fn apply_stand_in(write: &Write<'_>, stand_in: &StandIn) -> Result<()> {
    let reader = write.reader();
    let Some((mut alert, mut link)) =
        reader.alert(&stand_in.alert)?.zip(site_link(&reader, &stand_in.alert, &stand_in.site)?)
    else {
        return Ok(());
    };
    let mut people = link.stand_in.map_or(0, |before| before.people);

    let is_needed = alert.closure.is_none() && !alert.filled;
    for CopiedRecipient { user, name, department, phone } in
        stand_in.people.iter().filter(|_| is_needed).cloned()
    {
        let details = RemoteDetails {
            site: link.site.clone(),
            name,
            phone,
            obstacles: Vec::new(),
            is_unconfirmed: true,
        };
        let new = Recipient { user, department, remote: Some(Box::new(details)), ..Recipient::default() };
        alert.recipients += u32::from(recipients::insert(write, &alert, &new)?);

        let mut has_answered = false;
        recipients::update(write, &alert.id, &new.user, |recipient| {
            has_answered = recipient.answer.is_some();
            people += u32::from(!std::mem::replace(&mut recipient.is_alerted_here, true));
        })?;
        for &channel in stand_in.channels.iter().filter(|_| !has_answered) {
            deliveries::queue_one(write, &alert, Notice::Alert, channel, &new.user)?;
        }
    }

    link.stand_in = Some(StandInState { steps: stand_in.steps, people, copied_at: stand_in.copied_at });
    state::save(write, &alert)?;
    save(write, &alert.id, &link, true)
}

/// Notes that the sites have to learn of the end of an alert. One that has ended can still be withdrawn.
pub(super) fn reactivate(write: &Write<'_>, alert: &str) -> Result<()> {
    write.run("UPDATE alert_sites SET active = 1 WHERE alert = ?1", [alert]).map(drop)
}

/// Notes that a site has to learn of an answer that was entered here.
pub(super) fn relay(write: &Write<'_>, alert: &str, site: &str, user: &str) -> Result<()> {
    let Some(mut link) = site_link(&write.reader(), alert, site)? else { return Ok(()) };
    link.relayed.retain(|other| other != user);
    link.relayed.push(user.to_owned());
    save(write, alert, &link, true)
}

pub(super) fn apply_failure(
    write: &Write<'_>,
    (alert, site): (&str, &str),
    (problem, detail): (SiteProblem, &str),
    is_final: bool,
) -> Result<()> {
    let Some(mut link) = site_link(&write.reader(), alert, site)? else { return Ok(()) };
    link.problem = Some((problem, detail.to_owned(), link.problem.map_or(write.time, |(.., since)| since)));
    save(write, alert, &link, !is_final)
}

pub(super) fn apply_report(write: &Write<'_>, report: &SiteReport) -> Result<()> {
    let (reader, id) = (write.reader(), &report.alert);
    let Some(mut link) = site_link(&reader, id, &report.site)? else { return Ok(()) };
    for (user, at) in &report.relayed {
        if reader.recipient(id, user)?.is_some_and(|recipient| recipient.last_answer_at == Some(*at)) {
            link.relayed.retain(|other| other != user);
        }
    }
    for remote in &report.recipients {
        apply_recipient(write, id, &mut link, remote)?;
    }
    let Some(mut alert) = reader.alert(id)? else { return Ok(()) };
    if report.is_complete && !link.has_reported {
        link.has_reported = true;
        alert.awaited_sites = alert.awaited_sites.saturating_sub(1);
        state::save(write, &alert)?;
    }
    let has_ended_there = report.is_closed && report.confirmed.ending.is_none() && alert.is_open(write.time);
    let since = link.problem.take().map_or(write.time, |(.., since)| since);
    link.problem = has_ended_there.then(|| (SiteProblem::Ended, String::new(), since));
    (link.confirmed, link.cursor) = (Some(report.confirmed), report.cursor.clone());
    link.unknown.clone_from(&report.unknown);
    let knows_end = alert.closure.is_some_and(|closure| Some(closure.ending) == report.confirmed.ending);
    save(write, id, &link, !(knows_end && report.is_complete && link.relayed.is_empty()))
}

/// The other site decides which answers of its people count. So they also count if they arrive after the end of the alert.
fn apply_recipient(write: &Write<'_>, id: &str, link: &mut SiteLink, remote: &RemoteRecipient) -> Result<()> {
    let Some(mut alert) = write.reader().alert(id)? else { return Ok(()) };
    let RemoteRecipient { user, name, department, phone, stage, answer, remark, attempts, obstacles } =
        remote.clone();
    let details = Some(Box::new(RemoteDetails {
        site: link.site.clone(),
        name,
        phone,
        obstacles,
        is_unconfirmed: false,
    }));
    let new = Recipient { user: user.clone(), department, remote: details.clone(), ..Recipient::default() };
    if recipients::insert(write, &alert, &new)? {
        alert.recipients += 1;
        link.recipients += 1;
        state::save(write, &alert)?;
    }
    let is_relayed = link.relayed.contains(&user);
    if let Some(answer) = answer.filter(|_| !is_relayed)
        && let Some(before) = write.reader().recipient(id, &user)?
        && before.choice() != answer.choice
        // A site whose alert had ended has not taken the later answer that was given here.
        && !(before.is_alerted_here && before.last_answer_at > Some(answer.at))
    {
        count_answer(write, alert, &before, &answer, write.pos)?;
    }
    recipients::update(write, id, &user, |recipient| {
        recipient.stage = recipient.stage.max(stage.min(Stage::Seen));
        recipient.remark = remark.filter(|_| !is_relayed).or(recipient.remark.take());

        // Of the attempts of both sites, one that has handed the message over says more.
        recipient.attempts.retain(|_, _| recipient.is_alerted_here);
        for (channel, outcome, at) in attempts {
            let known = recipient.attempts.entry(channel).or_insert((outcome, at));
            if outcome.is_handed_over() || !known.0.is_handed_over() {
                *known = (outcome, at);
            }
        }

        link.recipients += u32::from(recipient.remote.as_ref().is_some_and(|known| known.is_unconfirmed));
        recipient.remote = details;
    })
}
