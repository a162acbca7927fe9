//! The metrics of conferences on this node.

use alphorn_model::telephone::TelephoneState;
use prometheus_client::metrics::{counter::Counter, gauge::ConstGauge};
use prometheus_client::registry::Registry;

#[derive(Default)]
pub(crate) struct Metrics {
    ended: Counter,
    failed: Counter,
    pub(crate) call_backs: Counter,
    pub(crate) without_line: Counter,
    pub(crate) wrong_pins: Counter,
}

impl Metrics {
    pub(crate) fn count_end(&self, state: TelephoneState) {
        self.ended.inc();
        if matches!(state, TelephoneState::Failed | TelephoneState::Lost) {
            self.failed.inc();
        }
    }
}

pub(crate) fn register(registry: &mut Registry, metrics: &Metrics, lines: usize, telephones: usize) {
    for (name, help, value) in [
        ("alphorn_conference_lines", "Lines for conferences, which all nodes share", lines),
        ("alphorn_conference_telephones", "Telephones whose calls this node has", telephones),
    ] {
        registry.register(name, help, ConstGauge::new(value as u64));
    }

    let Metrics { ended, failed, call_backs, without_line, wrong_pins } = metrics;
    for (name, help, counter) in [
        ("alphorn_conference_calls_ended", "Calls of telephones that have ended", ended),
        ("alphorn_conference_calls_failed", "Calls of telephones that have failed or were lost", failed),
        ("alphorn_conference_call_backs", "Interrupted calls that were made again", call_backs),
        ("alphorn_conference_calls_without_line", "Calls that found no free line", without_line),
        ("alphorn_conference_wrong_pins", "Wrong PINs of callers who dial in", wrong_pins),
    ] {
        registry.register(name, help, counter.clone());
    }
}
