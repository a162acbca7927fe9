//! The server's side of the desktop program. A program asks for its whole state, and the request waits until that differs from what
//! it knows. So nothing is queued, any node can respond, and the emergency journal serves it too.

mod calls;
pub(crate) mod help;
mod notices;
pub(crate) mod state;

use std::{
    collections::HashSet,
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};

use alphorn_alert_tables::prelude::*;
use alphorn_host::{
    checks::Check,
    doctor::Finding,
    node::{self, Node},
};
use alphorn_model::{
    Aggregate, Fact, Position, Refusal,
    alert::Channel,
    fact::{AccountFact, AlertProgressFact, AlertSetupFact},
    place::PLACE_PREFIX,
};
use alphorn_worker::{NextRound, Outcome, Worker};
use tokio::sync::mpsc;

use crate::follower::{Trigger, worker};
use crate::{
    desktop_hub::{Contact, DesktopStatus},
    queries::Queries as _,
    service::Alerts,
};

const OPEN_ALERTS_MAX: usize = 1_000;
const SHARE_INTERVAL: Duration = Duration::from_secs(2);
const CONTACTS_PER_MESSAGE: usize = 2_000;
const NAMED_PLACES_MAX: usize = 10;

/// Follows the hash of a link between nodes. An older node then takes the program for not connected.
const NO_SCREEN_MARK: &str = " no screen";

pub(crate) fn start(node: &Node, alerts: &Alerts) {
    let hub = Arc::clone(&alerts.desktops);
    alerts.engine.notifier().add_record_hook(move |record| {
        if let Some((user, _)) = alphorn_engine::call_list::changed_call(record) {
            hub.wake(user);
        }
        for fact in &record.facts {
            match (fact, &record.aggregate) {
                (Fact::AlertProgress(AlertProgressFact::Answered { user, .. }), _)
                | (Fact::Account(AccountFact::AccessKeyRemoved { .. }), Aggregate::User(user)) => {
                    hub.wake(user);
                }
                (
                    Fact::AlertSetup(
                        AlertSetupFact::PlaceChanged { id, .. } | AlertSetupFact::PlaceLinked { id, .. },
                    ),
                    _,
                ) => {
                    hub.wake(&format!("{PLACE_PREFIX}{id}"));
                }
                _ => {}
            }
        }
    });
    let (sender, outgoing) = mpsc::channel(128);
    if let Some(cluster) = node.members.as_ref().map(|members| members.cluster()) {
        let (hub, engine) = (Arc::clone(&alerts.desktops), alerts.engine.clone());
        let receive = move |contacts: Vec<(String, bool)>| {
            for (hash, can_sound) in contacts {
                let (hash, status) = match hash.strip_suffix(NO_SCREEN_MARK) {
                    Some(hash) => (hash.to_owned(), DesktopStatus::NoScreen),
                    None => (hash, if can_sound { DesktopStatus::Connected } else { DesktopStatus::NoSound }),
                };
                hub.note(hash, Contact { at: engine.now_ms(), status, instance: 0 });
            }
        };
        tokio::spawn(
            async move { node::exchange(&cluster, "desktops", || outgoing, |own| own, receive).await },
        );
    }
    // A computer that restarts is no reason for a warning.
    let check = Check {
        patience: Duration::from_secs(300),
        ..Check::often("places", "operate/runbooks/silent-place.md")
    };
    node.checks.add(check, alerts, check_places);
    let alerts = alerts.clone();
    tokio::spawn(async move {
        alerts.desktops.used.notified().await;
        tokio::join!(announce_alerts(&alerts), share_contacts(&alerts, sender));
    });
}

/// Wakes the recipients of each alert that begins, takes a step, is updated, has enough people, or ends.
async fn announce_alerts(alerts: &Alerts) {
    let worker = worker(alerts, "desktop programs", Trigger::AlertFacts);
    worker
        .run_with((alerts, HashSet::new()), |(alerts, known)| Box::pin(announce_changes(alerts, known)))
        .await;
}

/// `known` has the open alerts, each with its number of steps and updates, and whether it has enough people.
async fn announce_changes(alerts: &Alerts, known: &mut HashSet<(String, usize, bool)>) -> Outcome {
    let before = known.clone();
    let read = alerts.read(move |reader| {
        let open = reader.alerts(true, Position::END, OPEN_ALERTS_MAX)?.into_iter();
        let open: HashSet<_> =
            open.map(|alert| (alert.id, alert.steps_at.len() + alert.updates.len(), alert.filled)).collect();
        let changed: HashSet<_> = open.symmetric_difference(&before).map(|(id, ..)| id).collect();
        let owners = changed.into_iter().map(|id| reader.recipient_ids(id)).collect::<Result<Vec<_>, _>>()?;
        Ok((open, owners))
    });
    let (open, owners) = read.await?;

    *known = open;
    owners.iter().flatten().for_each(|owner| alerts.desktops.wake(owner));
    Ok(NextRound::OnTrigger)
}

/// Tells the other nodes who is connected, and tells the programs if this node has lost the others.
async fn share_contacts(alerts: &Alerts, sender: mpsc::Sender<Vec<(String, bool)>>) {
    let (hub, engine) = (&alerts.desktops, alerts.engine.without_fallback());
    let round = || async {
        let contacts = std::mem::take(&mut *hub.unshared.lock()).into_iter();
        let contacts = Vec::from_iter(contacts.map(|(hash, status)| match status {
            DesktopStatus::NoScreen => (hash + NO_SCREEN_MARK, false),
            _ => (hash, status == DesktopStatus::Connected),
        }));
        for part in contacts.chunks(CONTACTS_PER_MESSAGE) {
            let _no_cluster = sender.try_send(part.to_vec());
        }
        hub.forget_old(engine.now_ms());
        let is_cut_off =
            !matches!(tokio::time::timeout(2 * SHARE_INTERVAL, engine.read_barrier()).await, Ok(Ok(_)));
        if hub.is_cut_off.swap(is_cut_off, Relaxed) != is_cut_off {
            hub.wake_all();
        }
        Ok(NextRound::After(SHARE_INTERVAL))
    };
    Worker::new("contacts of desktop programs").first_after(SHARE_INTERVAL).run(round).await;
}

async fn check_places(alerts: Alerts) -> Result<Vec<Finding>, Refusal> {
    let service = alerts.clone();
    let read = alerts.read(move |reader| {
        let places = reader.places()?;
        let reach = service.reach(reader)?;

        let mut names = Vec::new();
        for stored in &places {
            // A phone does not hide the failure of a computer.
            let channel = if stored.hash.is_some() { Channel::Chat } else { Channel::Voice };
            let cause = reach.cause(reader, &format!("{PLACE_PREFIX}{}", stored.id), channel)?;
            names.extend(cause.map(|_| stored.place.name.clone()));
        }
        Ok((places, names))
    });
    let (places, names) = read.await?;

    let found = format!("{} of {} places ring", places.len() - names.len(), places.len());
    let finding = || match names.chunks(NAMED_PLACES_MAX).next() {
        None => Finding::good("places", found.clone()),
        Some(names) => Finding::fault(
            "places",
            format!("{found}; not connected, locked or without sound: {}", names.join("; ")),
            "check their computers: see the page \"Places\"",
        ),
    };
    Ok(if places.is_empty() { Vec::new() } else { vec![finding()] })
}
