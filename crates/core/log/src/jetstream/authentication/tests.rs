//! Forged, replayed and moved records are rejected.

use proptest::prelude::*;

use super::*;

fn keys() -> Keys {
    Keys::derive("a secret of some length", "bank").unwrap()
}

fn received_record(seq: Seq, id: &str, prev: Option<Seq>, claim: Option<Claim>) -> ReceivedRecord {
    let record = Record {
        v: RECORD_VERSION,
        id: RecordId(id.to_owned()),
        aggregate: Aggregate::Server,
        prev,
        node: 1,
        time: 0,
        facts: Vec::new(),
    };
    let body = serde_json::to_vec(&record).unwrap().into();
    ReceivedRecord { record: LogEntry { seq, record: Arc::new(record), body }, claim }
}

fn authentication_record(seq: Seq, claim: Option<Claim>) -> ReceivedRecord {
    let mut received = received_record(seq, "begin", None, claim);
    let record = Arc::make_mut(&mut received.record.record);
    record.facts.push(Fact::Log(LogFact::AuthenticationBegan {}));
    received
}

#[test]
fn only_recent_records_of_nodes_are_accepted_once() {
    let claim = |applied| Some(Claim::new(applied, None));
    let mut filter = RecordFilter::default();
    // Unauthenticated records are valid until a node requires authentication.
    assert_eq!(filter.rejection_reason(&received_record(1, "old", None, None)), None);
    filter.accept(&authentication_record(2, None));
    assert!(!filter.required(), "not written by a node");
    filter.accept(&authentication_record(3, claim(2)));
    assert!(filter.required());

    assert!(filter.rejection_reason(&received_record(4, "a", None, None)).is_some(), "forged");
    let first = received_record(4, "a", None, claim(3));
    assert_eq!(filter.rejection_reason(&first), None);
    filter.accept(&first);
    assert_eq!(filter.rejection_reason(&first), None, "the same record, read twice");
    assert!(filter.rejection_reason(&received_record(5, "a", None, claim(3))).is_some(), "sent again");
    assert_eq!(
        filter.rejection_reason(&received_record(5, "a", Some(1), claim(3))),
        None,
        "the precondition decides"
    );
    assert!(filter.rejection_reason(&received_record(5, "b", None, claim(5))).is_some(), "from another log");
    assert!(
        filter.rejection_reason(&received_record(4 + REPLAY_WINDOW, "b", None, claim(3))).is_some(),
        "much later"
    );
    // Ids that are too old for a replay are not remembered.
    filter.accept(&received_record(5 + REPLAY_WINDOW, "c", None, claim(4 + REPLAY_WINDOW)));
    assert_eq!(filter.recent.len(), 1);
    assert_eq!(RecordFilter::new(true, vec![(4, RecordId("a".to_owned()))]).recent.len(), 1);
}

#[test]
fn void_records_are_deterministic_and_never_valid() {
    let (one, other) = (void_record(7, None), void_record(7, None));
    assert_eq!(one.body, other.body);
    assert_eq!(one.record.prev, Some(Seq::MAX >> 1));
    let id = RecordId("mine".to_owned());
    assert_eq!(void_record(7, Some(&id)).record.id, id);
}

#[test]
fn claims_are_compared_with_the_applied_log() {
    let digest = [7; 32];
    assert_eq!(Claim::new(5, Some(&digest)).contradicts(&digest), Some(false));
    assert_eq!(Claim::new(5, Some(&digest)).contradicts(&Digest::default()), Some(true));
    assert_eq!(Claim::new(5, None).contradicts(&digest), None);
}

proptest! {
    #[test]
    fn headers_are_valid_only_for_their_body(body in ".{0,40}", other in ".{0,40}", applied: u32, at in 0_usize..80, with in "[A-Za-z0-9._-]") {
        let keys = keys();
        let claim = Claim::new(applied.into(), Some(&[3; 32]));
        let header = claim.header_value(&keys, body.as_bytes());
        prop_assert_eq!(Claim::parse_header(&keys, &header, body.as_bytes()), Some(claim));
        prop_assert_eq!(Claim::parse_header(&keys, &header, other.as_bytes()).is_some(), body == other);
        let mut changed = header.clone();
        let at = at % changed.len();
        changed.replace_range(at..=at, &with);
        // The last character of base64 has unused bits.
        let is_rejected_or_equal = changed == header || at + 1 == changed.len() || Claim::parse_header(&keys, &changed, body.as_bytes()).is_none();
        prop_assert!(is_rejected_or_equal, "{} {}", header, changed);
    }
}
