//! Which shares of a pool are revoked, and that the amounts always add up.

use futures_util::FutureExt as _;
use proptest::prelude::*;

use super::*;

fn is_revoked(share: &PoolShare<&'static str>) -> bool {
    share.revoked().now_or_never().is_some()
}

#[test]
fn one_holder_cannot_exceed_its_limit() {
    let pool = Pool::new(2, 100);
    let first = pool.take(&"a", 1).unwrap();
    let second = pool.take(&"a", 1).unwrap();
    // A third share replaces the oldest idle one of the same holder.
    let third = pool.take(&"a", 1).unwrap();
    assert!(is_revoked(&first) && !is_revoked(&second) && !is_revoked(&third));
    second.set_busy(true);
    third.set_busy(true);
    assert!(pool.take(&"a", 1).is_err(), "busy shares are not revoked for the same holder");
    assert!(pool.take(&"b", 1).is_ok());
}

#[test]
fn the_largest_holder_loses_a_share_to_new_ones() {
    let pool = Pool::new(10, 12);
    let heavy: Vec<_> = (0..10).map(|_| pool.take(&"heavy", 1).unwrap()).collect();
    let light = [pool.take(&"light", 1).unwrap(), pool.take(&"light", 1).unwrap()];
    let newcomer = pool.take(&"new", 1).unwrap();
    assert!(is_revoked(&heavy[0]) && heavy[1..].iter().all(|share| !is_revoked(share)));
    assert!(!light.iter().any(is_revoked) && !is_revoked(&newcomer));
    assert_eq!(pool.in_use(), 12);
}

#[test]
fn busy_shares_are_revoked_only_if_none_is_idle() {
    let pool = Pool::new(10, 4);
    let busy: Vec<_> = (0..3).map(|_| pool.take(&"busy", 1).unwrap()).collect();
    busy.iter().for_each(|share| share.set_busy(true));
    let idle = pool.take(&"idle", 1).unwrap();
    let one = pool.take(&"one", 1).unwrap();
    assert!(is_revoked(&idle));
    one.set_busy(true);
    let two = pool.take(&"two", 1).unwrap();
    assert!(is_revoked(&busy[0]), "the largest holder has three shares");
    two.set_busy(true);
    let three = pool.take(&"three", 1).unwrap();
    three.set_busy(true);
    assert!(is_revoked(&busy[1]));
    assert!(pool.take(&"four", 1).is_err(), "every holder has one share");
}

#[test]
fn a_revoked_share_cannot_grow() {
    let pool = Pool::new(10, 10);
    let first = pool.take(&"a", 6).unwrap();
    let second = pool.take(&"b", 5).unwrap();
    assert!(is_revoked(&first));
    assert_eq!(first.grow(1), Err(PoolFull));
    second.grow(5).unwrap();
    assert_eq!(second.grow(1), Err(PoolFull), "no other holder has a share");
    second.empty();
    assert_eq!(pool.in_use(), 0);
}

proptest! {
    #[test]
    fn amounts_always_add_up(steps in prop::collection::vec((0_usize..4, 0_usize..6, 0_u64..9), 0..200)) {
        let pool = Pool::new(12, 20);
        let mut shares = Vec::new();
        for (holder, what, amount) in steps {
            match what {
                0 | 1 => shares.extend(pool.take(&holder, amount)),
                2 => { if !shares.is_empty() { drop(shares.swap_remove(holder % shares.len())); } }
                3 => { if let Some(share) = shares.get(holder) { let _ = share.grow(amount); } }
                4 => { if let Some(share) = shares.get(holder) { share.set_busy(amount % 2 == 0); } }
                _ => { if let Some(share) = shares.get(holder) { share.empty(); } }
            }
            let state = pool.state.lock();
            prop_assert!(state.all <= 20);
            let mut all = 0;
            for held in state.holders.values() {
                prop_assert!(held.amount <= 12);
                prop_assert_eq!(held.amount, held.shares.values().map(|part| part.amount).sum::<u64>());
                prop_assert_eq!(held.idle, held.shares.values().filter(|part| !part.busy).map(|part| part.amount).sum::<u64>());
                all += held.amount;
            }
            prop_assert_eq!(all, state.all);
        }
        shares.clear();
        prop_assert!(pool.state.lock().holders.is_empty());
    }
}
