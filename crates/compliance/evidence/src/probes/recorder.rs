//! The recorder. It runs in `alphorn watch`, keeps every probe in a file for each day, and reports their sums. The server
//! says up to which hour it has them, so an outage, a restart and a restore of the server need no special steps.

use std::{
    fs, io,
    io::Write as _,
    path::PathBuf,
    sync::atomic::{AtomicU32, Ordering},
    time::Duration,
};

use alphorn_egress::Egress;
use alphorn_model::{TimestampMs, evidence::ProbeSum, json};
use http::{Request, header};
use tokio::sync::Notify;

use super::{Probe, ProbeResult, sum};
use crate::{
    availability::{ACCEPTED_DAYS, BASE, ProbeReceipt, ProbeReport},
    quarter::{DAY_MS, utc},
};

/// Without an outage, sums are reported after this many probes: every five minutes by default.
const PROBES_PER_REPORT: u32 = 60;

/// The pause between the reports of two days. Probes share their rate limit.
const CATCH_UP_PAUSE: Duration = Duration::from_millis(500);

/// The configuration of a recorder.
pub struct RecorderSettings {
    /// The folder of the raw probes.
    pub folder: PathBuf,
    /// The base URLs of all nodes.
    pub nodes: Vec<String>,
    /// The id of the watcher's source.
    pub source: String,
    /// The token of that source.
    pub token: String,
    /// The client for all requests.
    pub egress: Egress,
}

/// Keeps and reports the probes of a watcher.
pub struct Recorder {
    settings: RecorderSettings,
    /// The number of probes in a row that have succeeded.
    successes: AtomicU32,
    is_due: Notify,
}

impl Recorder {
    /// Creates a recorder.
    #[must_use]
    pub fn new(settings: RecorderSettings) -> Self {
        Self { settings, successes: AtomicU32::new(0), is_due: Notify::new() }
    }

    /// Keeps a probe. If that fails, its time is unknown, and the watcher continues.
    pub fn record(&self, probe: Probe) {
        let append = || {
            fs::create_dir_all(&self.settings.folder)?;
            let mut file =
                fs::OpenOptions::new().create(true).append(true).open(self.path(probe.time / DAY_MS))?;
            file.write_all(probe.line().as_bytes())
        };
        if let Err(error) = append() {
            tracing::warn!(%error, "could not save a probe");
        }
        if probe.result != ProbeResult::Up {
            self.successes.store(0, Ordering::Relaxed);
        } else if self.successes.fetch_add(1, Ordering::Relaxed) % PROBES_PER_REPORT == 1 {
            self.is_due.notify_one();
        }
    }

    /// Reports sums until the future is dropped. `now` returns the time.
    pub async fn run(&self, now: impl Fn() -> TimestampMs) {
        loop {
            self.is_due.notified().await;
            if let Err(error) = self.report(now() / DAY_MS).await {
                tracing::warn!(error, "could not report the probes: they are kept for the next attempt");
            }
        }
    }

    fn path(&self, day: u64) -> PathBuf {
        self.settings.folder.join(utc(day * DAY_MS).strftime("%Y-%m-%d.log").to_string())
    }

    fn read(&self, day: u64) -> io::Result<Vec<Probe>> {
        let bytes = match fs::read(self.path(day)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            bytes => bytes?,
        };
        let text = String::from_utf8_lossy(&bytes);
        Ok(text.lines().filter_map(Probe::parse).filter(|probe| probe.time / DAY_MS == day).collect())
    }

    /// The first and the last probe of a day have their neighbours in other files.
    fn sums_of(&self, day: u64) -> io::Result<Vec<ProbeSum>> {
        let mut probes = [self.read(day.saturating_sub(1))?, self.read(day)?, self.read(day + 1)?].concat();
        probes.sort_by_key(|probe| probe.time);
        Ok(sum(&probes).into_iter().filter(|sum| sum.hour_ms / DAY_MS == day).collect())
    }

    async fn report(&self, today: u64) -> Result<(), String> {
        let from = self.send(Vec::new()).await?.last_hour_ms.unwrap_or(0);
        let first_day = (from / DAY_MS).max(today.saturating_sub(ACCEPTED_DAYS));
        for day in (first_day..=today).filter(|day| self.path(*day).exists()) {
            let mut sums = self.sums_of(day).map_err(|error| error.to_string())?;
            sums.retain(|sum| sum.hour_ms >= from);
            self.send(sums).await?;
            tokio::time::sleep(CATCH_UP_PAUSE).await;
        }
        Ok(())
    }

    async fn send(&self, sums: Vec<ProbeSum>) -> Result<ProbeReceipt, String> {
        let RecorderSettings { nodes, source, token, egress, .. } = &self.settings;
        let (body, mut problem) = (serde_json::json!(ProbeReport { sums }).to_string(), String::new());
        for node in nodes {
            let request =
                Request::post(format!("{}{BASE}/watchers/{source}/probes", node.trim_end_matches('/')))
                    .header(header::AUTHORIZATION, format!("Bearer {token}"))
                    .header(header::CONTENT_TYPE, "application/json")
                    .body(body.clone().into())
                    .map_err(|error| error.to_string())?;
            match Box::pin(egress.exchange(request)).await {
                Ok(response) => match json::parse::<ProbeReceipt>(response.body()) {
                    Ok(receipt) if response.status() == 200 => return Ok(receipt),
                    _ => problem = format!("unexpected response with status {}", response.status()),
                },
                Err(error) => problem = error.to_string(),
            }
        }
        Err(problem)
    }
}
