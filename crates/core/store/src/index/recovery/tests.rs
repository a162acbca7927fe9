//! The state of a request after each fact.

use std::collections::BTreeMap;

use alphorn_model::fact::{REQUEST_LIFETIME_MS, RecoveryFact, RecoveryRequest};

use super::{EndReason, StoredRequest};

fn request() -> StoredRequest {
    StoredRequest {
        user: "@anna:x".to_owned(),
        request: RecoveryRequest {
            id: "r".to_owned(),
            device: "D".to_owned(),
            sealed_id: "s".to_owned(),
            public_key: "k".to_owned(),
            proofs: BTreeMap::new(),
        },
        created_at: 1_000,
        consents: Vec::new(),
        opened_at: None,
        ended: None,
    }
}

fn consent(officer: &str) -> RecoveryFact {
    RecoveryFact::RequestConsented { officer: officer.to_owned(), share: format!("share of {officer}") }
}

fn after(facts: &[RecoveryFact]) -> StoredRequest {
    facts.iter().fold(request(), |request, fact| request.after(fact, 2_000))
}

#[test]
fn two_consents_open_a_request_for_a_day() {
    let one = after(&[consent("a")]);
    assert!(one.is_open(2_000) && !one.is_usable(2_000));
    let two = after(&[consent("a"), consent("b")]);
    assert!(!two.is_open(2_000) && two.is_usable(2_000));
    assert!(!two.is_usable(2_000 + REQUEST_LIFETIME_MS));
    assert!(!one.is_open(1_000 + REQUEST_LIFETIME_MS), "requests expire");
    let third = after(&[consent("a"), consent("b"), consent("c")]);
    assert_eq!(third.consents.len(), 2);
}

#[test]
fn the_end_of_a_request_deletes_its_shares() {
    let refuse = || RecoveryFact::RequestRefused { officer: "b".to_owned() };
    let withdraw = || RecoveryFact::RequestWithdrawn {};
    let removed = || RecoveryFact::SealedKeysRemoved {};
    for (facts, ending) in [
        (vec![consent("a"), refuse()], EndReason::Refused("b".to_owned())),
        (vec![consent("a"), withdraw()], EndReason::Withdrawn),
        (vec![consent("a"), consent("b"), withdraw()], EndReason::Withdrawn),
        (vec![consent("a"), removed()], EndReason::Outdated),
    ] {
        let ended = after(&facts);
        assert_eq!(ended.ended, Some((ending, 2_000)));
        assert!(!ended.is_open(2_000) && !ended.is_usable(2_000));
        assert!(ended.consents.iter().all(|consent| consent.share.is_empty()));
    }
    // An opened request cannot be refused, and does not end when the user seals new keys.
    let opened = after(&[consent("a"), consent("b"), refuse(), removed()]);
    assert_eq!((opened.ended, opened.opened_at), (None, Some(2_000)));
    assert!(opened.consents.iter().all(|consent| consent.share.is_empty()));
}
