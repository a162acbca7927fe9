//! A restore to an earlier time places the later legal holds again. Otherwise the server would delete what they keep.

use std::path::Path;
use std::sync::Arc;

use alphorn_host::output::Output;
use alphorn_model::fact::{Actor, AdministrationFact, AuditAction, ComplianceFact};
use alphorn_model::{Fact, feature_level};
use alphorn_store::{Store, StoredHold, maintenance};

use super::restore::append;
use crate::Archive;

/// More than can be in force.
const HOLDS_MAX: usize = 100_000;

/// Places the holds that are in force at the end of the backup, and returns the ids of those that `database` lacked.
pub(super) async fn repeat(
    archive: &Archive,
    database: &Path,
    node: u32,
    output: Output,
) -> anyhow::Result<Vec<String>> {
    let scratch = database.with_file_name("latest.db");
    if !output.json {
        eprintln!("Reading the end of the backup too, for later legal holds.");
    }
    let latest = Box::pin(latest_holds(archive, &scratch, output.json)).await;
    maintenance::discard(&scratch);
    let known = holds_in_force(database)?;
    let mut holds = latest?;
    holds.retain(|hold| known.iter().all(|known| known.id != hold.id));
    let ids: Vec<_> = holds.iter().rev().map(|hold| hold.id.clone()).collect();
    anyhow::ensure!(
        ids.is_empty() || maintenance::feature_level_at(database)? > feature_level::FIRST,
        "these need `alphorn upgrade finalise` first: {}",
        ids.join(", ")
    );
    let facts = |StoredHold { id, hold, placed_by, placed_at, .. }| {
        let action = AuditAction::new(Actor::command_line(), "holds.place").on_target(&id);
        let action = action.with("first_placed_at_ms", placed_at);
        vec![
            Fact::Compliance(ComplianceFact::HoldPlaced { id, hold, by: placed_by }),
            Fact::Administration(AdministrationFact::Acted(action)),
        ]
    };
    append(database, node, holds.into_iter().rev().map(facts))?;
    Ok(ids)
}

async fn latest_holds(archive: &Archive, scratch: &Path, is_quiet: bool) -> anyhow::Result<Vec<StoredHold>> {
    let log = archive.restore_database(None, scratch, is_quiet).await?;
    let is_latest = archive.snapshots().await?.last().is_some_and(|newest| newest.chain == log.chain);
    anyhow::ensure!(is_latest, "the end of the backup is damaged: {}", log.warnings.join("; "));

    maintenance::set_cluster_at(scratch, None)?;
    holds_in_force(scratch)
}

fn holds_in_force(database: &Path) -> anyhow::Result<Vec<StoredHold>> {
    Ok(Store::open(database, true, Arc::new(()))?.0.read(|reader| reader.holds(false, HOLDS_MAX))?)
}
