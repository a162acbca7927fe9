//! Dates follow the usual growth, and none is given without enough history.

use super::*;
use crate::{Reading, SAMPLE_INTERVAL};

const START: u64 = 20_000 * DAY_MS;

/// Plans a disk of 10,000 bytes with a reserve of 1,000, which grows by the given bytes on each day.
fn plan_for(days: u64, growth: impl Fn(u64) -> i64) -> StoragePlan {
    let (mut histories, mut free) = (Histories::default(), 9_000_u64);
    for day in 0..days {
        free = free.saturating_add_signed(-growth(day));
        let mut reading = Reading::default();
        reading.levels.storages.insert(Storage::Data, Space { free, size: 10_000, reserve: 1_000 });
        histories.own.add(reading, START + day * DAY_MS, SAMPLE_INTERVAL);
    }
    plan(&histories, START + days * DAY_MS).remove(0)
}

#[test]
fn there_is_no_date_before_a_week_was_measured() {
    let plan = plan_for(7, |_| 10);
    assert_eq!((plan.outlook, plan.bytes_per_day), (Outlook::TooLittleHistory { days_needed: 8 }, None));
    assert_eq!(plan_for(8, |_| 10).outlook, Outlook::FullAt { at_ms: START + 799 * DAY_MS });
    assert_eq!(plan_for(1, |_| 8_000).outlook, Outlook::Full);
}

#[test]
fn weekends_count_and_single_events_do_not() {
    assert_eq!(plan_for(30, |day| if day % 7 < 5 { 14 } else { 0 }).bytes_per_day, Some(10));
    for once in [3_000, -500] {
        let plan = plan_for(30, |day| if day == 15 { once } else { 10 });
        assert_eq!((plan.bytes_per_day, plan.recent_full_at_ms), (Some(10), None));
    }
}

#[test]
fn a_faster_last_week_is_reported() {
    assert_eq!(plan_for(30, |_| 0).outlook, Outlook::Lasts);
    let plan = plan_for(30, |day| if day >= 23 { 100 } else { 0 });
    assert_eq!((plan.outlook, plan.recent_full_at_ms), (Outlook::Lasts, Some(START + (29 + 73) * DAY_MS)));
}
