//! Segments and periods are refused after any change.

use super::*;

const ROOM: &str = "!a:here.test";

fn key() -> SigningKey {
    SigningKey::from_seed(&[7; 32])
}

/// A segment with one entry of another room, and entries of the room at the times 10, 20, and so on.
fn file(entries: u64) -> Vec<u8> {
    let mut builder = SegmentBuilder::default();
    builder.continue_chain("!other:here.test", ChainEnd::default());
    builder.push(Kind::Event, "$other", 1, 5, "{\n}").unwrap();
    builder.continue_chain(ROOM, ChainEnd::default());
    for number in 1..=entries {
        builder.push(Kind::Event, &format!("${number}"), 1, number * 10, &format!("[{number}]")).unwrap();
    }
    let head = |entries, root, summary| Head {
        server: "here.test".to_owned(),
        number: 1,
        previous: None,
        written_at_ms: 100,
        entries,
        root,
        summary,
        audit_entry: 0,
        audit_hash: String::new(),
    };
    builder.finish("trading", 1_000, &key(), head).unwrap()
}

fn segment(entries: u64) -> Segment {
    Segment::parse(&file(entries), &key().public()).unwrap()
}

fn page(segment: &Segment, (from_ms, until_ms): (u64, u64)) -> Vec<ProvenEntry> {
    segment.page(&PageQuery { chain: ROOM.to_owned(), from_ms, until_ms, after: 0, entries: 5 }).entries
}

fn check(segment: &Segment, entries: &[ProvenEntry], period: (u64, u64), disposed: &[(u64, u64)]) -> bool {
    let state = ChainState {
        server: "here.test".to_owned(),
        chain: ROOM.to_owned(),
        entries: 5,
        last: Some(segment.head.summary.parts[1].last_hash),
        disposed: disposed.to_vec(),
        pending_since_ms: None,
        stated_at_ms: 100,
    };
    let state = ChainState::open(&state.sign(&key()).unwrap(), &key().public()).unwrap();
    let mut check = PeriodCheck::new(state, period.0, period.1);
    entries.iter().all(|entry| check.push(entry, &segment.head.head).is_ok()) && check.finish().is_ok()
}

#[test]
fn a_segment_with_any_flipped_byte_is_refused() {
    let (file, key) = (file(1), key().public());
    for index in 0..file.len() {
        let mut changed = file.clone();
        changed[index] ^= 1;
        assert!(Segment::parse(&changed, &key).is_err(), "{index}");
    }
    assert!(Segment::parse(&file, &SigningKey::from_seed(&[8; 32]).public()).is_err());
}

#[test]
fn every_period_is_complete_only_with_all_entries_in_order() {
    let segment = segment(5);
    for period in [(0, 100), (0, 5), (20, 40), (21, 29), (25, 100), (60, 70)] {
        let entries = page(&segment, period);
        assert!(check(&segment, &entries, period, &[]), "{period:?}");
        for index in 0..entries.len() {
            let mut changed = entries.clone();
            changed.remove(index);
            assert!(!check(&segment, &changed, period, &[]), "{period:?} without {index}");
            let mut changed = entries.clone();
            changed.swap(index, 0);
            assert_eq!(check(&segment, &changed, period, &[]), index == 0, "{period:?} with {index} first");
            let mut changed = entries.clone();
            let had_content = changed[index].content.take().is_some();
            assert_eq!(check(&segment, &changed, period, &[]), !had_content);
        }
    }
}

#[test]
fn only_disposed_entries_may_be_left_out() {
    let (segment, period) = (segment(5), (0, 100));
    let all = page(&segment, period);
    let some = [all[1].clone(), all[3].clone()];
    assert!(check(&segment, &some, period, &[(1, 1), (3, 3), (5, 5)]));
    for disposed in [[(1, 1), (3, 3)], [(1, 1), (5, 5)], [(3, 3), (5, 5)]] {
        assert!(!check(&segment, &some, period, &disposed), "{disposed:?}");
    }
    assert!(check(&segment, &[], period, &[(1, 5)]));
}

#[test]
fn a_signature_is_valid_for_one_type() {
    let segment = segment(1);
    assert!(ChainState::open(&segment.head.signed, &key().public()).is_err());
    let head = segment.head.signed.hash();
    let file = Disposal { head, disposed_at_ms: 1 }.to_file(&key()).unwrap();
    assert!(Disposal::parse(&file, &head, &key().public()).is_ok());
    assert!(Disposal::parse(&file, &Hash::of(""), &key().public()).is_err());
}
