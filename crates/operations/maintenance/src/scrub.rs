//! Reads the database and all files slowly in the background, so that damage is found while a good copy still exists.
//!
//! A pass over this machine's data begins after each start, because that is when a disk has been handled, and every 30 days. The
//! regular pass of a site's first node also reads the files in the shared store. A restart continues a pass.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_engine::Engine;
use alphorn_host::backend::DATABASE;
use alphorn_host::checks::Check;
use alphorn_host::data_dir::{FETCHING_FILES, read_text, write_file};
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_host::show::readable_time;
use alphorn_media::BlobKey;
use alphorn_media::storage::Storage;
use alphorn_model::TimestampMs;
use alphorn_store::maintenance::{DatabaseProbe, probe_database};
use alphorn_store::{Scrub, ScrubCursor, StoreError};
use alphorn_worker::{Backoff, NextRound, Worker, activity, clock};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::task::spawn_blocking;

use crate::store::remedy;

const CHECK: &str = "database";
const RUNBOOK: &str = "operate/runbooks/database-is-damaged.md";
const FILE: &str = "scrub.json";
const FIRST_PAUSE: Duration = Duration::from_secs(10);
const INTERVAL_MS: TimestampMs = 30 * 24 * 3_600_000;
/// The pause after a step, as a multiple of its duration. So the scrub takes a twentieth of the time.
const PAUSE_FACTOR: u32 = 19;
/// A step that has waited for a silent store has done no work.
const PAUSE_MAX: Duration = Duration::from_secs(600);
/// How often the state is saved, and lost files are examined again.
const ROUND: Duration = Duration::from_secs(30);
const FILES_PER_STEP: usize = 100;

/// How far the scrub is. Without the file, a new pass begins.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct State {
    pass: Option<Pass>,
    /// When the database was last read to its end.
    database_read_at_ms: Option<TimestampMs>,
    /// When the last regular pass began.
    regular_at_ms: TimestampMs,
    lost_files: Vec<String>,
    /// The damage that is known, and the inode of the database that has it. Each repair replaces that file.
    damage: Option<(String, u64)>,
}

impl State {
    fn read(data_dir: &Path) -> Self {
        let saved = read_text(&data_dir.join(FILE)).ok().flatten();

        saved.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
    }

    fn unrepaired_damage(&self, data_dir: &Path) -> Option<String> {
        self.damage
            .clone()
            .filter(|(_, inode)| Some(*inode) == inode_of_database(data_dir))
            .map(|(damage, _)| damage)
    }
}

fn inode_of_database(data_dir: &Path) -> Option<u64> {
    std::fs::metadata(data_dir.join(DATABASE)).ok().map(|file| file.ino())
}

fn damage_finding(damage: &str, is_node: bool) -> Finding {
    Finding::problem(CHECK, format!("it is damaged: {damage}"), remedy(is_node)).with_runbook(RUNBOOK)
}

/// Returns what is known of damage while the server does not run.
#[must_use]
pub fn check_stopped(data_dir: &Path, is_node: bool) -> Option<Finding> {
    let damage = match probe_database(&data_dir.join(DATABASE)) {
        DatabaseProbe::Damaged(why) => Some(why),
        _ => State::read(data_dir).unrepaired_damage(data_dir),
    };

    damage.map(|damage| damage_finding(&damage, is_node))
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Pass {
    is_regular: bool,
    /// `None` when the database is read.
    database: Option<ScrubCursor>,
    after_file: String,
}

struct Scrubber {
    engine: Engine,
    storage: Storage,
    data_dir: PathBuf,
    is_node: bool,
    reads_shared_store: Box<dyn Fn() -> bool + Send + Sync>,
    state: Mutex<State>,
}

/// Starts the scrub, and adds the check of the database.
pub fn start(node: &Node) {
    // A restart is no cure.
    let state = State::read(&node.config.data_dir);
    if let Some(damage) = state.unrepaired_damage(&node.config.data_dir) {
        node.engine.store().note_damage(&StoreError::Damaged(damage));
    }

    let storage = node.media.storage().clone();
    state.lost_files.iter().filter_map(|key| BlobKey::parse(key).ok()).for_each(|key| storage.note_lost(key));

    // The mirror of a standby site may lag.
    let (cluster, is_first) = (node.cluster.clone(), node.is_first_at_site());
    let is_active = move || cluster.as_ref().is_none_or(|cluster| cluster.standby().is_none());
    let scrubber = Arc::new(Scrubber {
        engine: node.engine.clone(),
        storage,
        data_dir: node.config.data_dir.clone(),
        is_node: node.cluster.is_some(),
        reads_shared_store: Box::new(move || is_first() && is_active()),
        state: Mutex::new(state),
    });

    let check = Check::often(CHECK, RUNBOOK).local();
    node.checks.add(check, &scrubber, |scrubber| async move { Ok(Vec::from_iter(scrubber.finding())) });
    tokio::spawn(scrubber.run());
}

impl Scrubber {
    fn finding(&self) -> Option<Finding> {
        if let Some(damage) = self.engine.store().damage() {
            return Some(damage_finding(damage, self.is_node));
        }

        let read_at = readable_time(self.state.lock().database_read_at_ms?);
        Some(Finding::good(CHECK, format!("its checksums and indexes were right at {read_at}")))
    }

    async fn run(self: Arc<Self>) {
        clock::sleep(FIRST_PAUSE).await;
        self.begin_pass();

        Worker::new("scrub")
            .error_backoff(Backoff::constant(ROUND))
            .run_with((self, State::default()), |(scrubber, saved)| {
                Box::pin(async move {
                    for key in scrubber.storage.lost() {
                        drop(scrubber.storage.verify(&key, true).await);
                    }
                    if scrubber.is_regular_pass_due() {
                        scrubber.begin_pass();
                    }

                    let end = clock::Instant::now() + ROUND;
                    let result = scrubber.work_until(end).await;
                    scrubber.save(saved).await;

                    result?;
                    Ok(NextRound::After(end - clock::Instant::now()))
                })
            })
            .await;
    }

    fn is_regular_pass_due(&self) -> bool {
        self.engine.now_ms().abs_diff(self.state.lock().regular_at_ms) >= INTERVAL_MS
    }

    /// A pass that is under way begins with the database again, so that a long one over many files does not neglect it.
    fn begin_pass(&self) {
        let is_regular = self.is_regular_pass_due();
        let mut state = self.state.lock();
        if is_regular {
            state.regular_at_ms = self.engine.now_ms();
        }

        let pass =
            state.pass.get_or_insert_with(|| Pass { is_regular, database: None, after_file: String::new() });
        pass.is_regular |= is_regular;
        pass.database.get_or_insert_default();
    }

    async fn work_until(&self, deadline: clock::Instant) -> anyhow::Result<()> {
        let mut open = None;

        while clock::Instant::now() < deadline && self.engine.store().damage().is_none() {
            let Some(mut pass) = self.state.lock().pass.clone() else { break };
            let began = Instant::now();

            let has_more = match pass.database.take() {
                Some(cursor) => {
                    pass.database = self.read_database(&mut open, cursor).await?;
                    true
                }
                // The restore verifies each file itself.
                None if self.data_dir.join(FETCHING_FILES).exists() => break,
                None => self.read_files(&mut pass).await?,
            };

            self.state.lock().pass = has_more.then_some(pass);
            activity::rest(clock::sleep((began.elapsed() * PAUSE_FACTOR).min(PAUSE_MAX))).await;
        }

        Ok(())
    }

    /// Takes one step, and returns the next cursor.
    async fn read_database(
        &self,
        open: &mut Option<Scrub>,
        cursor: ScrubCursor,
    ) -> anyhow::Result<Option<ScrubCursor>> {
        let (store, scrub) = (self.engine.store().clone(), open.take());

        let step = spawn_blocking(move || {
            let step = || {
                let mut scrub = scrub.map_or_else(|| Scrub::resume(store.path(), cursor), Ok)?;
                scrub.step().map(|has_more| has_more.then_some(scrub))
            };
            step().inspect_err(|error| store.note_damage(error))
        });
        *open = step.await??;

        if open.is_none() {
            self.state.lock().database_read_at_ms = Some(self.engine.now_ms());
        }
        Ok(open.as_ref().map(|scrub| scrub.cursor.clone()))
    }

    /// Verifies files for about a second. Returns false at the end.
    async fn read_files(&self, pass: &mut Pass) -> anyhow::Result<bool> {
        let after = pass.after_file.clone();
        let rows = self.engine.read(move |reader| Ok(reader.media_after(&after, FILES_PER_STEP)?)).await?;
        let (has_more, began) = (!rows.is_empty(), Instant::now());
        let includes_home = pass.is_regular && (self.reads_shared_store)();

        for row in rows {
            if let Some(key) = row.object.as_deref().and_then(|key| BlobKey::parse(key).ok()) {
                self.storage.verify(&key, includes_home).await?;
            }

            pass.after_file = row.id;
            if began.elapsed() > Duration::from_secs(1) {
                break;
            }
        }

        Ok(has_more)
    }

    async fn save(&self, saved: &mut State) {
        let lost_files = self.storage.lost().iter().map(ToString::to_string).collect();
        let damage = self.engine.store().damage().map(str::to_owned).zip(inode_of_database(&self.data_dir));
        let state = State { lost_files, damage, ..self.state.lock().clone() };
        if state == *saved {
            return;
        }

        let (path, json) = (self.data_dir.join(FILE), serde_json::to_vec(&state).unwrap_or_default());
        match spawn_blocking(move || write_file(&path, &json, 0o600)).await {
            Ok(Ok(())) => *saved = state,
            // The next start then repeats some work.
            _ => tracing::debug!("could not save the state of the scrub"),
        }
    }
}
