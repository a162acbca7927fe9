//! Who is charged for writes, which writes have priority, and that refused writes are not charged.

use std::sync::atomic::{AtomicU64, Ordering};

use alphorn_model::TimestampMs;
use futures_util::FutureExt as _;

use super::*;

#[derive(Default)]
struct ManualClock(AtomicU64);

impl Clock for ManualClock {
    fn now_ms(&self) -> TimestampMs {
        self.0.load(Ordering::Relaxed)
    }
}

const RATE: Rate = Rate { per_second: 100.0, burst: 8_000.0 };
const WIDE: Rate = Rate { per_second: 1e6, burst: 1e9 };

fn budget(rates: WriteRates) -> (WriteBudget, Arc<ManualClock>) {
    let clock = Arc::new(ManualClock::default());
    (WriteBudget::default().with_rates(rates, Arc::clone(&clock) as Arc<dyn Clock>), clock)
}

fn only_users() -> WriteRates {
    WriteRates { user: RATE, network: WIDE, unauthenticated: RATE, account_data: WIDE, to_device: WIDE }
}

fn caller(user: Option<&str>) -> Arc<Caller> {
    let address = std::net::IpAddr::from([192, 0, 2, 1]);
    let known = async {
        if let Some(user) = user {
            Caller::identify(user);
        }
        Caller::current().unwrap()
    };
    Caller::scope(address, known).now_or_never().unwrap()
}

fn data(bytes: usize) -> Vec<Fact> {
    let content = RawJson::of(&"x".repeat(bytes)).unwrap();
    vec![Fact::Account(AccountFact::AccountDataSet { room: None, kind: "k".to_owned(), content })]
}

fn name(bytes: usize) -> Vec<Fact> {
    let display_name = Some("x".repeat(bytes));
    vec![Fact::Account(AccountFact::DeviceRenamed { device: "D".to_owned(), display_name })]
}

fn deletion() -> Vec<Fact> {
    vec![Fact::Account(AccountFact::DeviceDeleted { device: "D".to_owned() })]
}

#[test]
fn bulk_writes_leave_budget_for_messages_and_deletion_stays_possible() {
    let (budget, clock) = budget(only_users());
    let anna = caller(Some("@anna:x"));
    budget.charge(Some(&anna), &data(7_100)).unwrap().keep();
    let refused = budget.charge(Some(&anna), &data(10)).err().unwrap();
    assert_eq!(refused.code, ErrorCode::LimitExceeded);
    let wait_ms = refused.extra["retry_after_ms"].as_u64().unwrap();
    budget.charge(Some(&anna), &name(1_000)).unwrap().keep();
    assert!(budget.charge(Some(&anna), &name(10)).is_err());
    budget.charge(Some(&anna), &deletion()).unwrap().keep();
    budget.charge(Some(&caller(Some("@ben:x"))), &data(10)).unwrap().keep();
    clock.0.fetch_add(wait_ms + 20_000, Ordering::Relaxed);
    budget.charge(Some(&anna), &data(10)).unwrap().keep();
}

#[test]
fn the_last_part_of_the_disk_is_reserved_for_messages() {
    let budget = WriteBudget::default().with_reserve(Arc::new(|_| false));
    let anna = caller(Some("@anna:x"));
    assert_eq!(budget.charge(Some(&anna), &data(10)).err().unwrap().code, ErrorCode::ResourceLimitExceeded);
    budget.charge(Some(&anna), &name(10)).unwrap().keep();
    budget.charge(None, &data(10)).unwrap().keep();
}

#[test]
fn refused_writes_are_refunded() {
    let (budget, _) = budget(only_users());
    let anna = caller(Some("@anna:x"));
    for _ in 0..10 {
        drop(budget.charge(Some(&anna), &data(6_000)).unwrap());
    }
    // If one bucket refuses, the amounts from the others are put back.
    let rates = WriteRates { account_data: Rate { per_second: 1.0, burst: 100.0 }, ..only_users() };
    let (budget, _) = tests::budget(rates);
    budget.charge(Some(&anna), &data(100)).unwrap().keep();
    for _ in 0..100 {
        assert!(budget.charge(Some(&anna), &data(1_000)).is_err());
    }
    budget.charge(Some(&anna), &name(6_000)).unwrap().keep();
}

#[test]
fn unauthenticated_clients_share_one_budget_and_the_server_has_no_limit() {
    let (budget, _) = budget(only_users());
    budget.charge(Some(&caller(None)), &name(9_000)).unwrap().keep();
    assert!(budget.charge(Some(&caller(None)), &name(10)).is_err());
    budget.charge(Some(&caller(Some("@anna:x"))), &name(10)).unwrap().keep();
    for _ in 0..10 {
        budget.charge(None, &name(9_000)).unwrap().keep();
    }
}
