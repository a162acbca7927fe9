//! Shows an overload to administrators: as a check, and as metrics.

use alphorn_engine::{Engine, Priority, Scheduler};
use alphorn_host::{checks::Check, doctor::Finding, node::Node};
use prometheus_client::{
    metrics::{counter::Counter, family::Family, gauge::Gauge},
    registry::Registry,
};

const CHECK: &str = "load";

type ByPriority<M> = Family<[(&'static str, &'static str); 1], M>;

pub(crate) fn watch(node: &Node) {
    let scheduler = node.engine.scheduler().clone();
    let check = Check::often(CHECK, "operate/runbooks/server-is-slow.md").local();
    node.checks.add(check, &node.engine, |engine| async move { Ok(Vec::from_iter(examine(&engine))) });
    node.metrics.collect(move |registry| register(registry, &scheduler));
}

fn examine(engine: &Engine) -> Option<Finding> {
    let delayed = Priority::ALL.into_iter().find(|priority| engine.scheduler().load(*priority).is_overloaded);
    // Passwords have a queue of their own, which can be long while the scheduler is idle.
    let what = match (delayed, engine.passwords().is_overloaded()) {
        (None, false) => return None,
        (None, true) => "sign-ins",
        (Some(Priority::Background), false) => "read marks, typing and key backups",
        (Some(Priority::Background), true) => "sign-ins, read marks, typing and key backups",
        (Some(Priority::Ordinary), _) => "sign-ins, files, history, read marks and key backups",
        (Some(Priority::Broadcast), _) => "sign-ins, messages in large rooms, files and read marks",
        (Some(Priority::Conversation), _) => "all requests except alerts",
        (Some(Priority::Alert), _) => "even alerts",
    };

    let found = format!("the server is overloaded: {what} wait for seconds");
    let remedy = "it recovers by itself when the load falls. If this lasts or recurs, give it more cores or a faster disk";
    let finding = if delayed >= Some(Priority::Conversation) { Finding::problem } else { Finding::fault };
    Some(finding(CHECK, found, remedy))
}

fn register(registry: &mut Registry, scheduler: &Scheduler) {
    let waiting = ByPriority::<Gauge>::default();
    let delay = ByPriority::<Gauge<f64, std::sync::atomic::AtomicU64>>::default();
    let refused = ByPriority::<Counter>::default();
    for priority in Priority::ALL {
        let labels = [("priority", priority.as_str())];
        let load = scheduler.load(priority);
        waiting.get_or_create(&labels).set(i64::try_from(load.waiting).unwrap_or(i64::MAX));
        delay.get_or_create(&labels).set(load.delay.as_secs_f64());
        refused.get_or_create(&labels).inc_by(load.refused);
    }

    registry.register("alphorn_scheduler_waiting_requests", "Requests that wait to start", waiting);
    registry.register(
        "alphorn_scheduler_delay_seconds",
        "How long the next request has waited to start",
        delay,
    );
    registry.register(
        "alphorn_scheduler_refused_requests",
        "Requests that were refused because too many waited",
        refused,
    );
}
