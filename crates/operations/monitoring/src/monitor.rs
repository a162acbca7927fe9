//! Measures this node regularly, keeps the history of its metrics, and exchanges it with the other nodes.

mod probe;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::cluster;
use alphorn_host::data_dir::{read_text, write_file};
use alphorn_listener::certificates::Certificates;
use alphorn_model::{Clock as _, SystemClock};
use alphorn_worker::{NextRound, Worker, clock::Instant};
use axum::routing::post;
use axum::{Json, Router};
use futures_util::FutureExt as _;
use parking_lot::Mutex;
use probe::Probe;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::health::HealthState;
use crate::metrics::NodeState;
use crate::{Histories, History, HistorySource, Reading, SAMPLE_INTERVAL};

/// The file in the data directory. It is no part of the log, because it must grow while nothing can be written there.
const HISTORY_FILE: &str = "history.json";
/// The path of [`Measurements`] at the control socket.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/measurements";
/// After a crash, up to this time counts as an outage although the node ran.
const SAVE_INTERVAL: Duration = Duration::from_secs(60);
/// How long a request or the end of the server waits for a new reading.
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(3);

/// What a running server tells the command line.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Measurements {
    /// The text of `/metrics`.
    pub(crate) metrics: String,
    pub(crate) histories: Histories,
}

/// Reads the stored histories. Those of a damaged file begin again.
pub(crate) fn stored_histories(data_dir: &Path) -> Histories {
    let text = read_text(&data_dir.join(HISTORY_FILE)).ok().flatten();
    text.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
}

/// Measures this node.
pub struct Monitor {
    probe: Probe,
    /// The last measurement.
    state: Arc<Mutex<Option<NodeState>>>,
    health: HealthState,
    file: PathBuf,
    histories: Mutex<Histories>,
    /// The time of the last reading. It is locked during a reading, so that they are added in order.
    sampled_at: tokio::sync::Mutex<Instant>,
    /// Locked while the file is written.
    saving: tokio::sync::Mutex<()>,
    published: watch::Sender<History>,
}

impl Monitor {
    /// Loads the history, and starts to count deliveries.
    pub fn new(
        config: &Config,
        engine: &Engine,
        health: &HealthState,
        certificates: &Arc<Certificates>,
    ) -> Arc<Self> {
        health.metrics.observe_deliveries(engine.notifier());
        let mut histories = stored_histories(&config.data_dir);
        histories.set_node(cluster::number(config));
        Arc::new(Self {
            probe: Probe::new(config, health.clone(), Arc::clone(certificates)),
            state: health.metrics.report(|registry, state: &Option<NodeState>| {
                if let Some(state) = state {
                    crate::metrics::register(registry, state);
                }
            }),
            health: health.clone(),
            file: config.data_dir.join(HISTORY_FILE),
            histories: Mutex::new(histories),
            sampled_at: tokio::sync::Mutex::new(Instant::now()),
            saving: tokio::sync::Mutex::default(),
            published: watch::channel(History::default()).0,
        })
    }

    pub(crate) async fn state(&self) -> NodeState {
        Box::pin(self.probe.measure()).await
    }

    /// Starts the regular readings, once the server accepts requests.
    pub fn start(self: &Arc<Self>) {
        tokio::spawn(Arc::clone(self).run());
        let Some(members) = &self.health.members else { return };
        let monitor = Arc::clone(self);
        let receive = move |history| monitor.histories.lock().receive(history, SystemClock.now_ms());
        tokio::spawn(alphorn_cluster::exchange_measurements(
            members.cluster(),
            self.published.subscribe(),
            receive,
        ));
    }

    async fn run(self: Arc<Self>) {
        Worker::new("history of the metrics")
            .run_with((self, Instant::now()), |(monitor, saved_at)| {
                Box::pin(async move {
                    monitor.sample().await;
                    if saved_at.elapsed() >= SAVE_INTERVAL {
                        *saved_at = Instant::now();
                        monitor.save().await;
                    }
                    Ok(NextRound::Every(SAMPLE_INTERVAL))
                })
            })
            .await;
    }

    /// Takes a reading, and returns the metrics on which it is based.
    async fn sample(&self) -> String {
        let mut sampled_at = self.sampled_at.lock().await;
        let state = self.probe.measure().await;
        *self.state.lock() = Some(state);
        let health = self.health.clone();
        // Counting the open files takes some milliseconds on a large server.
        let metrics = tokio::task::spawn_blocking(move || health.render_metrics());
        let Ok(metrics) = metrics.await else { return String::new() };
        let (now, now_ms) = (Instant::now(), SystemClock.now_ms());
        let mut histories = self.histories.lock();
        histories.own.add(Reading::from_metrics(&metrics, now_ms), now_ms, now - *sampled_at);
        *sampled_at = now;
        self.published.send_replace(histories.own.clone());
        metrics
    }

    async fn save(&self) {
        let _saving = self.saving.lock().await;
        let Ok(content) = serde_json::to_vec(&*self.histories.lock()) else { return };
        let file = self.file.clone();
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || write_file(&file, &content, 0o600)).await
        {
            tracing::warn!(%error, "could not save the history of the metrics");
        }
    }

    /// Saves the history when the server stops.
    pub async fn stop(&self) {
        let _last_reading = timeout(Duration::from_millis(500), self.sample()).await;
        if timeout(SAMPLE_TIMEOUT, self.save()).await.is_err() {
            tracing::warn!("could not save the history of the metrics in time");
        }
    }

    async fn measurements(&self) -> Measurements {
        let metrics = timeout(SAMPLE_TIMEOUT, self.sample()).await;
        let metrics = metrics.unwrap_or_else(|_| self.health.render_metrics());
        Measurements { metrics, histories: self.histories.lock().clone() }
    }

    /// The source of the page *Operation*.
    pub fn source(self: &Arc<Self>) -> HistorySource {
        let monitor = Arc::clone(self);
        Arc::new(move || {
            let monitor = Arc::clone(&monitor);
            async move { monitor.measurements().await.histories }.boxed()
        })
    }

    /// The route for the control socket.
    pub fn control_routes(self: &Arc<Self>) -> Router {
        let monitor = Arc::clone(self);
        Router::new().route(CONTROL_PATH, post(move || async move { Json(monitor.measurements().await) }))
    }
}
