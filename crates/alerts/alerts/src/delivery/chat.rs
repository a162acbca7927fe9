//! Sending messages to alert rooms. The room recognises a repeated attempt, so each message appears once.

use alphorn_model::{
    Refusal,
    alert::{DeliveryOutcome, Notice, Severity},
};
use alphorn_worker::NextRound;
use futures_util::future::{BoxFuture, join_all};
use serde_json::{Value, json};

use super::{
    Carrier,
    outbox::{Batch, Demand, Job, Outbox},
};
use crate::{
    answers::keycap,
    rooms::{self, ALERT_FIELD, AlertRoom},
    service::Alerts,
};

/// Messages that are sent at the same time. They share flushes of the log.
const JOBS_MAX: usize = 200;

/// Larger alerts get no prepared reactions, which would multiply their events.
const REACTION_RECIPIENTS_MAX: u32 = 1_000;

pub(super) struct Rooms;

impl Carrier for Rooms {
    fn carry<'a>(&'a self, outbox: &'a Outbox) -> BoxFuture<'a, Result<NextRound, Refusal>> {
        Box::pin(round(outbox))
    }
}

async fn round(outbox: &Outbox) -> Result<NextRound, Refusal> {
    let alerts = &outbox.alerts;
    let demand = Demand { all: JOBS_MAX, each: JOBS_MAX, taken: Vec::new() };
    let Batch { mut jobs, mut results, next_round, .. } = outbox.take(demand).await?;

    // The messages to one person keep their order.
    let mut people = std::collections::HashSet::new();
    jobs.retain(|job| people.insert(job.key.user.clone()));

    let service = alerts.user.clone();
    let read = alerts.read(move |reader| {
        let rooms: Result<Vec<_>, _> =
            jobs.iter().map(|job| rooms::find(reader, &service, &job.key.user)).collect();
        Ok((jobs, rooms?))
    });
    let (jobs, rooms) = read.await?;

    let sent = join_all(jobs.iter().zip(rooms).map(|(job, room)| send(alerts, job, room))).await;
    if let Some(error) = sent.iter().find_map(|result| result.as_ref().err()) {
        tracing::warn!(%error, "could not send an alert to a room, retrying");
    }
    for (job, result) in jobs.iter().zip(sent) {
        results.push(job.ended(if result.is_ok() {
            DeliveryOutcome::Sent
        } else {
            DeliveryOutcome::Retrying
        }));
    }
    outbox.record(results).await?;
    Ok(next_round)
}

async fn send(alerts: &Alerts, job: &Job, room: Option<AlertRoom>) -> Result<(), Refusal> {
    let room = rooms::open(alerts, &job.key.user, room).await?;
    let event = rooms::send(alerts, &room, "m.room.message", job.id(), &content(job)).await?;
    if job.key.notice != Notice::Alert || job.alert.recipients > REACTION_RECIPIENTS_MAX {
        return Ok(());
    }
    // With these reactions, one tap answers in any client.
    for number in 1..=job.alert.plan.answers.len() {
        let relation = json!({ "rel_type": "m.annotation", "event_id": event, "key": keycap(number) });
        let id = format!("{}.{number}", job.id());
        rooms::send(alerts, &room, "m.reaction", id, &json!({ "m.relates_to": relation })).await?;
    }
    Ok(())
}

/// Confirmations and an end that is no news are notices, for which clients do not ring.
fn content(job: &Job) -> Value {
    let (alert, notice) = (&job.alert, job.key.notice);
    let about =
        json!({ "id": alert.id, "notice": notice, "severity": alert.plan.severity, "drill": alert.drill });
    let mut content =
        json!({ "msgtype": "m.notice", "body": job.message.text, "m.mentions": {}, ALERT_FIELD: about });
    if alert.plan.silent {
        content[ALERT_FIELD]["silent"] = json!(true);
    }

    let is_news = match notice {
        Notice::Confirmation | Notice::Hint => false,
        Notice::Closure => alert.is_end_announced(alphorn_model::feature_level::FIFTH),
        _ => true,
    };
    if is_news {
        content["msgtype"] = json!("m.text");
        content["m.mentions"] = json!({ "user_ids": [job.key.user] });
        if alert.plan.severity != Severity::Information && notice != Notice::Filled {
            // The priority `critical` would ask for a confirmation of its own, which is not an answer.
            content["io.alphorn.priority"] = json!("urgent");
        }
    }
    content
}
