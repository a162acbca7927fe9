//! Repeats erasures as the last part of a restore, before anybody can read the data.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use alphorn_config::Config;
use alphorn_engine::DeleteBlob;
use alphorn_host::backend;
use alphorn_host::backend::{DATABASE, MEDIA};
use alphorn_host::data_dir::DataDir;
use alphorn_media::BlobKey;
use alphorn_media::storage::Storage;
use alphorn_model::data_map::KnownErasure;
use alphorn_store::maintenance;
use anyhow::Context as _;
use futures_util::FutureExt as _;
use serde::Deserialize;

use crate::{Replay, replay_erasures};

/// Reads the output of `alphorn person erasures --json`.
pub fn read_list(path: Option<&Path>) -> anyhow::Result<Vec<KnownErasure>> {
    #[derive(Deserialize)]
    struct List {
        erasures: Vec<KnownErasure>,
    }
    let Some(path) = path else { return Ok(Vec::new()) };
    let bytes = std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    let list: List = serde_json::from_slice(&bytes).with_context(|| {
        format!("{} is not the output of `alphorn person erasures --json`", path.display())
    })?;
    Ok(list.erasures)
}

/// Repeats erasures in the data directory of a single server, while it is being restored.
pub fn replay(root: &Path, mut erasures: Vec<KnownErasure>) -> anyhow::Result<Replay> {
    if erasures.is_empty() {
        return Ok(Replay::default());
    }
    // A backup lists an erasure when it is requested, and again when it is complete.
    erasures.sort_by_key(|one| one.completed_at_ms);
    let latest: BTreeMap<_, _> =
        erasures.into_iter().map(|one| ((one.user_id.clone(), one.account_created_at_ms), one)).collect();
    let erasures: Vec<_> = latest.into_values().collect();
    let storage = Storage::open_local(&root.join(MEDIA)).context("cannot open the media folder")?;
    let has_failed = Arc::new(AtomicBool::new(false));
    let failure = Arc::clone(&has_failed);
    let delete_blob: DeleteBlob = Arc::new(move |object| {
        let (storage, failure) = (storage.clone(), Arc::clone(&failure));
        async move {
            let Ok(key) = BlobKey::parse(&object) else { return };
            failure.fetch_or(storage.delete(&key).await.is_err(), Ordering::Relaxed);
        }
        .boxed()
    });
    // Only the engine starts: there is neither a listener nor a follower.
    let config = Config { data_dir: root.to_owned(), ..Config::default() };
    let replay = backend::run_stopped(&DataDir::lock(root)?, &config, async |engine| {
        Box::pin(replay_erasures(engine, &delete_blob, &erasures)).await
    })??;
    anyhow::ensure!(!has_failed.load(Ordering::Relaxed), "cannot delete a file of an erased person");
    if !replay.erased.is_empty() || !replay.waiting.is_empty() {
        maintenance::vacuum_at(&root.join(DATABASE)).context("cannot rewrite the database")?;
    }
    Ok(replay)
}

/// Returns the lines that tell the operator what was repeated, and what is left to do.
pub fn describe(replay: &Replay) -> String {
    let lines = [
        (&replay.erased, "Erased again"),
        (
            &replay.waiting,
            "warning: repeat later legal holds and classes before you unmute the server, which then erases",
        ),
        (&replay.impossible, "warning: run `alphorn upgrade finalise`, and then `alphorn person erase` for"),
    ];
    let lines = lines.into_iter().filter(|(users, _)| !users.is_empty());
    lines.map(|(users, text)| format!("{text}: {}\n", users.join(", "))).collect()
}
