//! The cost of the register.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering::Relaxed},
};

use rusqlite::Connection;

use super::*;
use crate::schema;

const LEAVER: &str = "@7:here.test";

/// Everybody has a thing of each kind, with an entry in the audit log. Only those of the leaver are orphaned.
fn organisation(people: usize) -> Connection {
    let connection = Connection::open_in_memory().unwrap();
    schema::create_derived(&connection).unwrap();
    for person in 0..people {
        let user = format!("@{person}:here.test");
        for kind in HoldingKind::ALL {
            let id = person.to_string();
            let holding = (&user, kind.as_str(), &id, NEVER, user == LEAVER);
            connection.execute("INSERT INTO holdings VALUES (?1, ?2, ?3, 0, ?4, 1, ?5, 0)", holding).unwrap();
            let entry = (&user, HAND_OVER, kind.audit_target(&id));
            connection
                .execute("INSERT INTO audit VALUES (NULL, 0, 0, ?1, 'holdings', ?2, ?3, '')", entry)
                .unwrap();
        }
    }
    connection
}

/// Counts the steps of SQLite for a preview, and for the list of former holders.
fn steps(people: usize) -> u64 {
    let mut connection = organisation(people);
    let steps = Arc::new(AtomicU64::new(0));
    let counter = Arc::clone(&steps);
    connection.progress_handler(1, Some(move || counter.fetch_add(1, Relaxed) == u64::MAX)).unwrap();

    let reader = Reader::new(&connection, None);
    for kind in HoldingKind::ALL {
        let holdings = reader.holdings(LEAVER, kind, 0, 100).unwrap();
        assert_eq!(holdings.len(), 1);
        assert_eq!(reader.holders(kind, &holdings[0].id).unwrap().len(), 1);
        reader.integration_owner((kind, "unknown"), ("unknown", &[HAND_OVER]), &|_| true).unwrap();
    }
    assert_eq!(reader.orphans(0, 10_000).unwrap().len(), HoldingKind::ALL.len());
    steps.load(Relaxed)
}

#[test]
fn ten_times_the_organisation_costs_no_more() {
    let (small, large) = (steps(100), steps(1_000));
    assert!(small > 0 && large <= small, "{small} steps for 100 people, {large} for 1,000");
}
