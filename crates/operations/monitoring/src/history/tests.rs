//! Outages are counted, also across restarts and nodes, and the history is bounded.

use super::*;

const START: u64 = 20_000 * DAY_MS;

/// Adds a reading for each tenth second from `from_s` to `to_s`.
fn run(history: &mut History, from_s: u64, to_s: u64, is_readable: bool) {
    for second in (from_s..=to_s).step_by(10) {
        history.add(Reading { is_readable, ..Reading::default() }, START + second * 1000, SAMPLE_INTERVAL);
    }
}

fn restart(history: &History) -> History {
    serde_json::from_str(&serde_json::to_string(history).unwrap()).unwrap()
}

#[test]
fn the_time_between_two_runs_is_an_outage_unless_another_node_served() {
    let mut histories = Histories::default();
    assert_eq!(histories.readable_share((0, u64::MAX)), None);
    run(&mut histories.own, 0, 100, true);
    histories.own = restart(&histories.own);
    run(&mut histories.own, 300, 900, true);
    run(&mut histories.own, 910, 1000, false);
    assert_eq!(histories.readable_share((0, u64::MAX)), Some(0.7));
    let mut other = History { node: 2, ..History::default() };
    run(&mut other, 50, 200, true);
    histories.receive(other, START);
    assert_eq!(histories.readable_share((0, u64::MAX)), Some(0.8));
    assert_eq!(histories.readable_share((0, START)), None);
}

#[test]
fn counts_continue_after_a_restart() {
    let reading = |writes| Reading { counts: Counts { writes, ..Counts::default() }, ..Reading::default() };
    let mut history = History::default();
    history.add(reading(5), START, SAMPLE_INTERVAL);
    history.add(reading(7), START + 10_000, SAMPLE_INTERVAL);
    let mut history = restart(&history);
    history.add(reading(2), START + 20_000, SAMPLE_INTERVAL);
    assert_eq!((history.days[&START].counts.writes, history.hours[&START].counts.writes), (9, 9));
}

#[test]
fn the_size_is_bounded_and_a_wrong_clock_costs_one_period() {
    let mut history = History::default();
    for hour in 0..24 * 200 {
        history.add(Reading::default(), START + hour * HOUR_MS, SAMPLE_INTERVAL);
    }
    history.add(Reading::default(), 2 * START, SAMPLE_INTERVAL);
    assert_eq!(history.days.range(..2 * START).count(), DAYS_MAX - 1);
    assert_eq!((history.hours.len(), history.outages.len()), (HOURS, OUTAGES_MAX));
}
