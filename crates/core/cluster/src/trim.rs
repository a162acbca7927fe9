//! Trims the cluster's log, so that the log servers lose what was destroyed or erased, and reports what prevents it. Every
//! node does this: it can be repeated, and a standby site has no leases. See `docs/decisions/0105`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use alphorn_engine::AdministratorAlerts;
use alphorn_log::jetstream::TrimOutcome;
use alphorn_model::{Clock, DAY_MS, TimestampMs};
use async_nats::jetstream;

use crate::Members;
use crate::media::purge_deleted_files;

/// How often nodes report which records they have applied.
const REPORT_INTERVAL: Duration = Duration::from_secs(60);
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// How often a node reads the clock, and after how much time on it the node trims the log again.
const CLOCK_INTERVAL: Duration = Duration::from_secs(1);
const TRIM_INTERVAL_MS: u64 = 600_000;
/// Administrators are alerted if records are this late, and nothing was trimmed for `BLOCKED_MS_MAX`. After a long outage,
/// the nodes and the backup need that time to catch up.
const OVERDUE_MS_MAX: u64 = DAY_MS;
const BLOCKED_MS_MAX: u64 = 3_600_000;
const REMINDER_INTERVAL_MS: u64 = 7 * DAY_MS;

const TITLE: [&str; 4] = [
    "Deleted content remains on the log servers",
    "Gelöschte Inhalte verbleiben auf den Log-Servern",
    "Des contenus supprimés restent sur les serveurs de journal",
    "Contenuti eliminati restano sui server di log",
];
const HINT: [&str; 4] = [
    "The log cannot be trimmed. See AlphornLogNotTrimmed in the runbooks.",
    "Das Log lässt sich nicht kürzen. Siehe AlphornLogNotTrimmed in den Runbooks.",
    "Le journal ne peut pas être tronqué. Voir AlphornLogNotTrimmed dans les runbooks.",
    "Il log non può essere troncato. Vedere AlphornLogNotTrimmed nei runbook.",
];

/// Reports the positions of this node and of the nodes that it knows, until the server stops.
pub async fn report_positions(members: Members) {
    let mut tick = tokio::time::interval(REPORT_INTERVAL);
    loop {
        tick.tick().await;
        if let Err(error) = publish_positions(&members).await {
            tracing::debug!(%error, "could not report the positions of the nodes");
            tick.reset_after(RETRY_INTERVAL);
        }
    }
}

async fn publish_positions(members: &Members) -> Result<(), async_nats::Error> {
    let cluster = members.cluster();
    // A fenced node may have the number of another one.
    if cluster.is_fenced() {
        return Ok(());
    }
    let positions = members.positions();
    // Otherwise a power failure could take trimmed records from all stores.
    members.flush_store().await?;
    cluster.publish_positions(&positions).await
}

/// Deletes old records and deleted files from the log servers of this site.
pub struct Trimmer {
    /// The nodes of the cluster.
    pub members: Members,
    /// The clock.
    pub clock: Arc<dyn Clock>,
    /// For how many days records are kept; 0 keeps them permanently.
    pub keep_days: u32,
    /// Reaches the administrators.
    pub alerts: Arc<dyn AdministratorAlerts>,
    /// Receives how long ago the oldest record should have been deleted.
    pub overdue_seconds: Arc<AtomicU64>,
}

impl Trimmer {
    /// Runs until the server stops.
    pub async fn run(&self) {
        let cluster = self.members.cluster();
        let (mut tried_at, mut blocked_since) = (self.now_ms(), None);
        let (mut was_standby, mut file_cursor) = (false, 0);
        loop {
            // The last deletions before a promotion count too.
            was_standby |= cluster.standby().is_some();
            alphorn_worker::clock::sleep(CLOCK_INTERVAL).await;
            let now = self.now_ms();
            if now.abs_diff(tried_at) < TRIM_INTERVAL_MS {
                continue;
            }
            tried_at = now;
            if self.keep_days > 0 {
                Box::pin(self.trim_and_report(now, &mut blocked_since)).await;
            }
            if was_standby
                && let Err(error) =
                    Box::pin(purge_deleted_files(cluster.client(), cluster.names(), &mut file_cursor)).await
            {
                tracing::warn!(%error, "could not remove deleted files from the mirror");
            }
        }
    }

    /// A single clock that is ahead does not count.
    fn now_ms(&self) -> TimestampMs {
        self.clock.now_ms().min(self.members.slowest_clock().unwrap_or(TimestampMs::MAX))
    }

    fn keep_ms(&self) -> u64 {
        u64::from(self.keep_days) * DAY_MS
    }

    async fn trim(&self, now: TimestampMs) -> Result<TrimOutcome, async_nats::Error> {
        if !self.members.has_active_peer() {
            return Ok(TrimOutcome::Skipped("no other node runs that has a copy of the records".to_owned()));
        }
        publish_positions(&self.members).await?;
        self.members.cluster().trim(Duration::from_millis(self.keep_ms()), now).await
    }

    async fn oldest_record_ms(&self) -> Option<TimestampMs> {
        let cluster = self.members.cluster();
        let stream =
            jetstream::new(cluster.client().clone()).get_stream(cluster.names().stream()).await.ok()?;
        u64::try_from(stream.cached_info().state.first_timestamp.unix_timestamp_nanos() / 1_000_000).ok()
    }

    /// `blocked_since` is the oldest record's time, and when that record was first seen to be the oldest.
    async fn trim_and_report(
        &self,
        now: TimestampMs,
        blocked_since: &mut Option<(TimestampMs, TimestampMs)>,
    ) {
        let obstacle = match self.trim(now).await {
            Ok(TrimOutcome::Trimmed { records, first }) => {
                tracing::info!(records, first, "log trimmed");
                None
            }
            Ok(TrimOutcome::Skipped(why)) => Some(why),
            Err(error) => Some(error.to_string()),
        };
        let Some(oldest) = self.oldest_record_ms().await else { return };
        // A slow clock of another node prevents trimming, and must not prevent the alert, too.
        let overdue_ms = self.clock.now_ms().saturating_sub(oldest).saturating_sub(self.keep_ms());
        self.overdue_seconds.store(overdue_ms / 1_000, Relaxed);
        let since = blocked_since.filter(|(record, _)| *record == oldest).map_or(now, |(_, since)| since);
        *blocked_since = Some((oldest, since));
        let Some(why) = obstacle.filter(|_| overdue_ms > OVERDUE_MS_MAX) else { return };
        tracing::warn!(why, "the log cannot be trimmed, so deleted content remains on the log servers");
        if now.saturating_sub(since) >= BLOCKED_MS_MAX {
            let language = self.alerts.language();
            let key = format!("trim {oldest} {}", (overdue_ms - OVERDUE_MS_MAX) / REMINDER_INTERVAL_MS);
            let text = format!("{}\n{why}", language.choose(HINT));
            // A node that cannot write has only the metric and its log.
            drop(self.alerts.alert(&key, language.choose(TITLE), &text).await);
        }
    }
}
