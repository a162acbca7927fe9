//! A node whose database is damaged replaces it with the data of the others.

use std::time::Duration;

use alphorn_store::Store;

use crate::Members;
use crate::bootstrap::{QUARANTINED_MAX, count_quarantined};

const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Waits for damage, and then for another node that works and room for its snapshot. It restarts this node, which quarantines the store.
pub async fn repair_when_damaged(members: Members, store: Store, has_room_for: impl Fn(u64) -> bool) {
    let cluster = members.cluster();

    loop {
        // Two damaged nodes must not count on each other.
        tokio::time::sleep(POLL_INTERVAL * (1 + cluster.node() % 8)).await;

        // A damaged node is better than one that cannot start.
        if let Some(damage) = store.damage()
            && members.has_healthy_peer()
            && std::fs::metadata(store.path()).is_ok_and(|database| has_room_for(database.len()))
            && count_quarantined(store.path()).is_ok_and(|count| count < QUARANTINED_MAX)
        {
            return cluster.quarantine_store(&format!("it is damaged: {damage}"));
        }
    }
}
