//! Starts the conference service, and connects it to meetings and alerts.

use std::sync::{Arc, Weak};
use std::time::Duration;

use alphorn_alerts::conferences::ConferenceHooks;
use alphorn_alerts::service::{Alerts, Changes};
use alphorn_client_calls::{Calls, SERVICE};
use alphorn_engine::budget::Rate;
use alphorn_host::checks::Check;
use alphorn_host::node::{Node, after_unmute, exchange};
use alphorn_meetings::telephones::Telephony;
use alphorn_model::fact::{AdministrationFact, AlertFact, MeetingFact};
use alphorn_model::{Fact, Refusal, secret};
use alphorn_phone_gateway::Gateway;
use alphorn_worker::{Backoff, NextRound, Worker, next_change, supervise};
use parking_lot::Mutex;

use crate::doctor::CHECK;
use crate::metrics::{self, Metrics};
use crate::peers::Peers;
use crate::pin_budget::PinBudget;
use crate::service::{Conferences, Faults};

/// The rate limits of the endpoints.
pub const RATES: [(&str, Rate); 1] = [("telephone call", Rate { per_second: 1.0 / 30.0, burst: 50.0 })];

const PROCESS_CHARS: usize = 12;
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Creates the service, and starts its followers.
pub fn start(node: &Node, alerts: &Alerts, calls: Option<Calls>) -> Arc<Conferences> {
    let engine = &node.engine;
    let base_url = node.config.public_base_url.as_ref().or(node.config.cluster.node_url.as_ref());
    let calls_url = base_url.map(|url| format!("{}{SERVICE}", url.trim_end_matches('/')));

    let service = Arc::new_cyclic(|this| Conferences {
        this: Weak::clone(this),
        engine: engine.clone(),
        alerts: alerts.clone(),
        meetings: alerts.settings.meetings.clone(),
        gateway: calls.map(|calls| Gateway::new(engine.clone(), calls, calls_url)),
        peers: Peers::new(secret::alphanumeric(engine.entropy(), PROCESS_CHARS), node.cluster.is_some()),
        changes: engine.changes(affects_telephones),
        handles: Mutex::default(),
        claims: Mutex::default(),
        opening: tokio::sync::Mutex::default(),
        pin_budget: Mutex::new(PinBudget::default()),
        faults: Faults::default(),
        metrics: Metrics::default(),
    });

    let weak = Arc::downgrade(&service);
    alerts.conferences.get_or_init(|| Weak::clone(&weak) as Weak<dyn ConferenceHooks>);
    service
        .meetings
        .connect_phone_system(move || weak.upgrade().map(|service| telephony(&service)).unwrap_or_default());

    // The engine holds the metrics, so a strong reference would keep the database open at shutdown.
    let measured = Arc::downgrade(&service);
    node.metrics.collect(move |registry| {
        let Some(measured) = measured.upgrade() else { return };
        metrics::register(registry, &measured.metrics, measured.line_count(), measured.call_count());
    });
    let check = Check::often(CHECK, "reference/conferences.md#when-something-fails").local();
    node.checks.add(check, &service, async |service| service.findings().await);

    start_followers(Arc::clone(&service));
    start_exchange(node, Arc::clone(&service));
    service
}

const fn affects_telephones(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::Meeting(MeetingFact::TelephoneAdded { .. } | MeetingFact::TelephoneChanged { .. })
            | Fact::Administration(AdministrationFact::SettingsChanged { .. })
    )
}

fn telephony(service: &Conferences) -> Telephony {
    let line = service.sip().current().filter(|_| service.line_count() > 0);
    Telephony {
        available: line.is_some(),
        dial_in_number: line.and_then(|line| line.settings.dial_in().map(str::to_owned)),
    }
}

/// Repeats `round` while this node sends alerts. Unlike their followers, it does not delay a handover, because it can wait long
/// for the log.
async fn follow<F>(
    alerts: &Alerts,
    name: &'static str,
    changes: &Changes,
    round: impl Fn() -> F + Send + Sync,
) where
    F: Future<Output = Result<NextRound, Refusal>> + Send,
{
    let round = || async {
        if alerts.sender.try_begin_round().is_none() {
            return Ok(NextRound::OnTrigger);
        }
        Ok(round().await?)
    };
    let worker = Worker::new(name)
        .on_change(changes)
        .on_change(&alerts.sender.choice())
        .retry_on(|| next_change(changes));
    worker.error_backoff(Backoff::constant(RETRY_INTERVAL)).run(round).await;
}

fn start_followers(service: Arc<Conferences>) {
    let raised = service
        .engine
        .changes(|fact| matches!(fact, Fact::Alert(AlertFact::Raised { plan, .. }) if plan.conference));

    tokio::spawn(after_unmute(async move {
        let telephones =
            follow(&service.alerts, "phones in meetings", &service.changes, || service.dispatch());
        let meetings = follow(&service.alerts, "conferences of alerts", &raised, || service.open_all());

        tokio::join!(telephones, meetings);
    }));
}

fn start_exchange(node: &Node, service: Arc<Conferences>) {
    let Some(cluster) = node.cluster.clone() else { return };

    tokio::spawn(async move {
        let messages = || {
            exchange(
                &cluster,
                "telephones",
                || service.peers.connect(),
                |own| own,
                |message| service.receive(message),
            )
        };

        tokio::join!(supervise("messages about telephones", messages), service.send_heartbeats());
    });
}
