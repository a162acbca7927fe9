//! The running server's part in upgrades: it observes the releases of all nodes, gives turns to `alphorn upgrade
//! restart`, and finalises an upgrade (`docs/decisions/0081`).

pub mod cli;
pub mod config;
pub mod doctor;
pub mod metrics;
mod quiet_time;
mod request;
mod status;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use alphorn_admin::UpgradeStatus;
use alphorn_backup::lacks_recent_rehearsal;
use alphorn_cluster::{
    DRILL_HOLDER, Machines, Maintenance, Members, NodeRelease, Obstacle, PendingRestart, Turn,
};
use alphorn_config::Loaded;
use alphorn_config::used_settings::{USED_SETTINGS_FILE, UsedSettings};
use alphorn_engine::Engine;
use alphorn_host::cluster;
use alphorn_host::cluster::SETTLING_TIME;
use alphorn_host::control::ControlError;
use alphorn_host::data_dir::write_file;
use alphorn_host::node::Node;
use alphorn_log_server::files::LocalCluster;
use alphorn_model::{Aggregate, Fact, release};
use alphorn_model::{
    DAY_MS,
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_worker::{Backoff, NextRound, Worker, clock::Instant};
use anyhow::Context as _;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router};
use config::UpgradeConfig;
use parking_lot::Mutex;
use quiet_time::QuietTime;
use request::{Progress, Request};

/// How often the state is read.
const OBSERVE_INTERVAL: Duration = Duration::from_secs(3);
/// The same for a single server without new records.
const QUIET_INTERVAL: Duration = Duration::from_secs(15);
/// Without a response of the log servers in this time, the state contains only the nodes that are up.
const OBSERVE_TIMEOUT: Duration = Duration::from_secs(4);
/// A turn whose command has not been heard for this long is ended by the node, as soon as it is up to date.
const ABANDONED_AFTER: Duration = Duration::from_secs(15);
/// The same time if the node has not restarted yet. A reboot ends the command first, and the node perhaps much later.
const UNUSED_AFTER: Duration = Duration::from_secs(10 * 60);
/// A restart that has not happened after this time needs an administrator.
const OVERDUE_AFTER: Duration = Duration::from_secs(30 * 60);
/// The holder of the turn during which an upgrade is finalised, so that no node goes back at the same time.
const FINALISING: &str = "finalising";

struct Upgrades {
    engine: Engine,
    node: u32,
    data_dir: PathBuf,
    cluster: Option<(Members, Maintenance)>,
    finalise_after_ms: Option<u64>,
    /// What the metrics and the administration API show.
    reported: Arc<Mutex<UpgradeStatus>>,
    started_at: Instant,
    quiet_time: Mutex<QuietTime>,
    /// When the holder of this node's turn was last heard.
    holder_heard_at: Mutex<Instant>,
    /// Whether this process has given a turn, and expects to be stopped.
    expects_stop: AtomicBool,
    /// The restart that a command has asked for, and since when.
    restart: Mutex<Option<(PendingRestart, Instant)>>,
    /// Since when the file of this program has been replaced.
    replaced_at: Mutex<Option<Instant>>,
    /// Turns begin and end one after the other.
    changing: tokio::sync::Mutex<()>,
}

/// Starts to observe upgrades. Returns the route for the control socket.
pub async fn start(
    node: &Node,
    loaded: &Loaded,
    reported: Arc<Mutex<UpgradeStatus>>,
) -> anyhow::Result<Router> {
    let (engine, members) = (&node.engine, node.members.as_ref());
    let config = &loaded.config;
    if let Err(error) = save_used_settings(loaded) {
        tracing::warn!(error = format!("{error:#}"), "could not save which settings are used");
    }
    let days = config.section::<UpgradeConfig>().finalise_after_days;
    let is_reversible = engine.feature_level().await? < release::highest_level();
    let upgrades = Arc::new(Upgrades {
        engine: engine.clone(),
        node: cluster::number(config),
        data_dir: config.data_dir.clone(),
        cluster: members.map(|members| (members.clone(), Maintenance::new(members.clone()))),
        finalise_after_ms: (days > 0).then(|| u64::from(days) * DAY_MS),
        reported,
        started_at: Instant::now(),
        quiet_time: Mutex::new(QuietTime::open(&config.data_dir, is_reversible)),
        holder_heard_at: Mutex::new(Instant::now()),
        expects_stop: AtomicBool::new(false),
        restart: Mutex::default(),
        replaced_at: Mutex::default(),
        changing: tokio::sync::Mutex::default(),
    });
    tokio::spawn(Arc::clone(&upgrades).run());
    Ok(Router::new().route(request::PATH, axum::routing::post(respond)).with_state(upgrades))
}

fn save_used_settings(loaded: &Loaded) -> anyhow::Result<()> {
    let used = loaded.origins.keys().map(|key| (key.clone(), release::version().to_owned()));
    let used: UsedSettings = used.chain(loaded.ignored.clone()).collect();
    Ok(write_file(&loaded.config.data_dir.join(USED_SETTINGS_FILE), &serde_json::to_vec(&used)?, 0o600)?)
}

async fn respond(State(upgrades): State<Arc<Upgrades>>, Json(request): Json<Request>) -> Response {
    let outcome = match request {
        Request::Status => upgrades.observe().await.map(|(status, _)| Json(status).into_response()),
        request => Box::pin(upgrades.execute(request)).await.map(|waits_for| {
            Json(Progress { waits_for, run: upgrades.engine.record_prefix().to_owned() }).into_response()
        }),
    };
    outcome.unwrap_or_else(|error| {
        let error = ControlError { errcode: "M_UNKNOWN".to_owned(), error: format!("{error:#}") };
        (StatusCode::UNPROCESSABLE_ENTITY, Json(error)).into_response()
    })
}

impl Upgrades {
    async fn run(self: Arc<Self>) {
        let round = || async {
            self.step().await?;
            Ok(NextRound::Every(if self.cluster.is_some() { OBSERVE_INTERVAL } else { QUIET_INTERVAL }))
        };
        let worker = Worker::new("upgrades").on(|| self.engine.after_next_record(OBSERVE_INTERVAL));
        worker.error_backoff(Backoff::constant(OBSERVE_INTERVAL)).run(round).await;
    }

    async fn step(&self) -> anyhow::Result<()> {
        let (status, turn) = self.observe().await?;
        self.quiet_time.lock().advance(&status);
        if let (Some((_, maintenance)), Some(turn)) =
            (&self.cluster, turn.filter(|turn| turn.node == self.node && turn.holder != DRILL_HOLDER))
        {
            let _changing = self.changing.lock().await;
            let expects_stop = self.expects_stop.load(Ordering::Relaxed);
            if self.is_holder_silent(if expects_stop { UNUSED_AFTER } else { ABANDONED_AFTER }) {
                maintenance.end(&turn.holder, self.machines().as_ref()).await?;
                self.expects_stop.store(false, Ordering::Relaxed);
                tracing::info!("the turn of this node has ended");
            }
        }
        if status.finalises_in_ms == Some(0) && status.obstacles.is_empty() {
            self.finalise(Actor::server(), false).await?;
        }
        Ok(())
    }

    fn is_holder_silent(&self, time: Duration) -> bool {
        self.holder_heard_at.lock().elapsed() > time
    }

    fn machines(&self) -> Option<Machines> {
        LocalCluster::read(&self.data_dir).ok().flatten().map(|cluster| cluster.machines)
    }

    fn pending_restart(&self) -> Option<PendingRestart> {
        if let Some((restart, since)) = self.restart.lock().clone() {
            return Some(PendingRestart {
                is_overdue: restart.is_overdue || since.elapsed() > OVERDUE_AFTER,
                ..restart
            });
        }
        // Linux marks the path of a program whose file was replaced.
        if !std::env::current_exe().is_ok_and(|path| path.to_string_lossy().ends_with(" (deleted)")) {
            return None;
        }
        let is_overdue = self.replaced_at.lock().get_or_insert_with(Instant::now).elapsed() > OVERDUE_AFTER;
        let reason = "the node has not restarted since its program was replaced".to_owned();
        Some(PendingRestart { version: String::new(), reason, is_overdue })
    }

    /// Reads the state, and updates what the metrics and the administration API show.
    async fn observe(&self) -> anyhow::Result<(UpgradeStatus, Option<Turn>)> {
        let (restart, quiet_ms) = (self.pending_restart(), self.quiet_time.lock().ms());
        let (mut turn, mut failure) = (None, None);
        let nodes = if let Some((members, maintenance)) = &self.cluster {
            members.announce_upgrade(restart, quiet_ms);
            let machines = self.machines();
            let read = async {
                anyhow::Ok((maintenance.nodes(machines.as_ref()).await?, maintenance.turn().await?))
            };
            if let Ok(Ok((nodes, current))) = tokio::time::timeout(OBSERVE_TIMEOUT, Box::pin(read)).await {
                turn = current.filter(|turn| nodes.iter().any(|node| node.node == turn.node));
                nodes
            } else {
                failure = Some("the log servers do not respond".to_owned());
                members.releases()
            }
        } else {
            let (version, highest_level) = (release::version().to_owned(), release::highest_level());
            let own = NodeRelease { node: self.node, version, highest_level, ..NodeRelease::default() };
            vec![NodeRelease { is_current: true, has_same_log: Some(true), restart, quiet_ms, ..own }]
        };
        let now = self.engine.now_ms();
        let backups = self.engine.read(move |reader| {
            // At the end of time, every plan lacks a rehearsal.
            Ok((lacks_recent_rehearsal(reader, u64::MAX)?, lacks_recent_rehearsal(reader, now)?))
        });
        let (has_backup_plan, lacks_rehearsal) = backups.await?;
        let status = status::summarise(status::Observation {
            own: self.node,
            is_cluster: self.cluster.is_some(),
            has_backup_plan,
            lacks_rehearsal,
            feature_level: self.engine.feature_level().await?,
            turn: turn.as_ref().map(|turn| turn.node),
            finalise_after_ms: self.finalise_after_ms,
            nodes,
            failure,
        });
        self.reported.lock().clone_from(&status);
        Ok((status, turn))
    }

    /// Executes a request of the command line. Returns what it has to wait for before it repeats the request.
    async fn execute(&self, request: Request) -> anyhow::Result<Option<String>> {
        match request {
            Request::Status => Ok(None),
            Request::BeginTurn { holder, version, highest_level } => {
                let waits_for = self.begin_turn(&holder, highest_level).await?;
                let reason = waits_for.clone().unwrap_or_else(|| "the node restarts".to_owned());
                self.set_restart(PendingRestart { version, reason, is_overdue: false });
                Ok(waits_for)
            }
            Request::KeepTurn => {
                *self.holder_heard_at.lock() = Instant::now();
                Ok(None)
            }
            Request::EndTurn { holder, run } => Ok(self.end_turn(&holder, &run).await),
            Request::GiveUp { version, reason } => {
                tracing::warn!(installed = version, reason, "not restarted: the previous version continues");
                self.expects_stop.store(false, Ordering::Relaxed);
                self.set_restart(PendingRestart { version, reason, is_overdue: true });
                self.observe().await.map(|_| None)
            }
            Request::Finalise { force } => self.finalise(Actor::command_line(), force).await,
            Request::Forget { node } => self.forget(node).await.map(|()| None),
        }
    }

    fn set_restart(&self, new: PendingRestart) {
        let mut restart = self.restart.lock();
        let waiting = restart.take().filter(|(known, _)| !known.is_overdue);
        *restart = Some((new, waiting.map_or_else(Instant::now, |(_, since)| since)));
    }

    async fn begin_turn(&self, holder: &str, highest_level: u32) -> anyhow::Result<Option<String>> {
        let _changing = self.changing.lock().await;
        if let Some((_, maintenance)) = &self.cluster {
            let takes_over = self.is_holder_silent(ABANDONED_AFTER);
            let begun = maintenance.begin(holder, takes_over, self.machines().as_ref()).await;
            if let Err(obstacle) = begun {
                return Ok(Some(obstacle.to_string()));
            }
            *self.holder_heard_at.lock() = Instant::now();
            self.expects_stop.store(true, Ordering::Relaxed);
            // The previous turn may have finalised an upgrade. A node that cannot follow the log may restart anyway.
            if let Err(error) = self.engine.read_barrier().await {
                tracing::debug!(%error, "the node is behind before its restart");
            }
        }
        let level = self.engine.feature_level().await?;
        anyhow::ensure!(
            level <= highest_level,
            "the installed version does not support feature level {level}"
        );
        Ok(None)
    }

    async fn end_turn(&self, holder: &str, run: &str) -> Option<String> {
        *self.holder_heard_at.lock() = Instant::now();
        if run == self.engine.record_prefix() {
            return Some("the node has not restarted".to_owned());
        }
        let (_, maintenance) = self.cluster.as_ref()?;
        if self.started_at.elapsed() < SETTLING_TIME {
            return Some(Obstacle::Node(self.node).to_string());
        }
        let _changing = self.changing.lock().await;
        maintenance.end(holder, self.machines().as_ref()).await.err().map(|obstacle| obstacle.to_string())
    }

    /// Raises the feature level, if all nodes support it. Returns what has to be waited for.
    async fn finalise(&self, actor: Actor, force: bool) -> anyhow::Result<Option<String>> {
        let _changing = self.changing.lock().await;
        let Some((_, maintenance)) = &self.cluster else {
            return self.raise_level(actor, force).await.map(|()| None);
        };
        if let Err(obstacle) = maintenance.begin(FINALISING, false, self.machines().as_ref()).await {
            return Ok(Some(obstacle.to_string()));
        }
        let raised = Box::pin(self.raise_level(actor, force)).await;
        if let Err(error) = maintenance.cancel(FINALISING).await {
            tracing::debug!(%error, "the turn is ended later");
        }
        raised.map(|()| None)
    }

    async fn raise_level(&self, actor: Actor, force: bool) -> anyhow::Result<()> {
        let (status, _) = self.observe().await?;
        let obstacles = status::obstacles_to_finalising(&status, force);
        anyhow::ensure!(obstacles.is_empty(), "the upgrade cannot be finalised: {}", obstacles.join("; "));
        self.engine.raise_feature_level(actor).await?;
        tracing::info!(feature_level = status.highest_level, "upgrade finalised: only a restore goes back");
        self.observe().await.map(drop)
    }

    async fn forget(&self, node: u32) -> anyhow::Result<()> {
        let (members, maintenance) = self.cluster.as_ref().context("this server is not a cluster")?;
        anyhow::ensure!(members.releases().iter().all(|up| up.node != node), "node {node} is running");
        anyhow::ensure!(
            self.machines().is_none_or(|machines| machines.get(node).is_none()),
            "machine {node} has a replica of the log: run `alphorn cluster replace {node}` instead"
        );
        anyhow::ensure!(maintenance.forget(node).await?, "there is no node {node}");
        let action =
            AuditAction::new(Actor::command_line(), "server.forget_node").on_target(node.to_string());
        let fact = Fact::Administration(AdministrationFact::Acted(action));
        Ok(self.engine.append_facts(Aggregate::Server, vec![fact]).await.map(drop)?)
    }
}
