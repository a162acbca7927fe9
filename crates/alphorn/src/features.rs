//! The list of features: their settings, tables, rate limits, background tasks and requests of the command line. `router.rs` lists
//! their routes, and `cli.rs` their commands.

use std::sync::Arc;

use alphorn_admin::UpgradeStatus;
use alphorn_alerts::{Alerts, config::AlertsConfig, part::Parts};
use alphorn_appservices::start::Appservices;
use alphorn_backup::Backups;
use alphorn_client_calls::Calls;
use alphorn_cluster::{Trimmer, replicate_ephemeral};
use alphorn_conferences::Conferences;
use alphorn_config::{Environment, Schema, SectionType};
use alphorn_engine::{DeleteBlob, Engine, budget::Rate};
use alphorn_evidence::start::EvidenceHandle;
use alphorn_federation::start::Federation;
use alphorn_host::control::Operations;
use alphorn_host::identity::SigningKey;
use alphorn_host::node::{Node, after_unmute};
use alphorn_incidents::incidents::ReportKey;
use alphorn_log_server::node_connection::follow_log_servers;
use alphorn_maintenance::files::Files;
use alphorn_media::{BlobKey, MediaRepository};
use alphorn_meetings::Meetings;
use alphorn_monitoring::checks::CheckList;
use alphorn_push::server::config::PushConfig;
use alphorn_room_journal::Journal;
use alphorn_self_drill::Drills;
use alphorn_store::TableSet;
use alphorn_worker::supervise;
use axum::Router;
use futures_util::FutureExt as _;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::connections::{DrillHost, EvidenceHost, StoredAlerts};

const SECTIONS: &[SectionType] = &[
    SectionType::of::<alphorn_signin::config::SignInConfig>(),
    SectionType::of::<alphorn_threepids::config::AddressesConfig>(),
    SectionType::of::<alphorn_threepids::config::CaptchaConfig>(),
    SectionType::of::<alphorn_directory::config::DirectoryConfig>(),
    SectionType::of::<alphorn_client_calls::config::CallsConfig>(),
    SectionType::of::<PushConfig>(),
    SectionType::of::<alphorn_mail::config::Email>(),
    SectionType::of::<AlertsConfig>(),
    SectionType::of::<crate::watch::config::WatchConfig>(),
    SectionType::of::<alphorn_evidence::config::SecurityLogConfig>(),
    SectionType::of::<alphorn_federation::config::FederationConfig>(),
    SectionType::of::<alphorn_appservices::config::AppservicesConfig>(),
    SectionType::of::<alphorn_hooks::config::HooksConfig>(),
    SectionType::of::<alphorn_upgrade::config::UpgradeConfig>(),
];

pub(crate) const TABLES: &[&dyn TableSet] = &[
    &alphorn_alert_tables::AlertTables,
    &alphorn_approvals::ApprovalTables,
    &alphorn_archive_tables::ArchiveTables,
    &alphorn_cases::CaseTables,
    &alphorn_conferences::ConferenceTables,
    &alphorn_evidence::EvidenceTables,
    &alphorn_holds::HoldTables,
];

pub(crate) const RATES: &[&[(&str, Rate)]] = &[
    &alphorn_account_moves::start::RATES,
    &alphorn_alerts::start::RATES,
    &alphorn_appservices::start::RATES,
    &alphorn_client_calls::start::RATES,
    &alphorn_conferences::start::RATES,
    &alphorn_directory::start::RATES,
    &alphorn_federation::start::RATES,
    &alphorn_hooks::start::RATES,
    &alphorn_meetings::start::RATES,
    &alphorn_privacy::RATES,
    &alphorn_push::server::start::RATES,
    &alphorn_signin::start::RATES,
    &alphorn_threepids::RATES,
    &crate::remote_data::RATES,
];

/// Returns all keys of the configuration.
pub(crate) fn schema() -> Schema {
    Schema::new(SECTIONS)
}

/// The features that run before the API does.
pub(crate) struct Features {
    pub(crate) alerts: Alerts,
    pub(crate) alert_parts: Parts,
    pub(crate) appservices: Appservices,
    pub(crate) backups: Backups,
    pub(crate) calls: Option<Calls>,
    pub(crate) checks: CheckList,
    pub(crate) conferences: Arc<Conferences>,
    pub(crate) drills: Drills,
    /// Notified when a self-drill drains this node.
    pub(crate) drain: Arc<Notify>,
    pub(crate) evidence: EvidenceHandle,
    pub(crate) federation: Arc<Federation>,
    files: Files,
    pub(crate) meetings: Meetings,
    pub(crate) room_journal: Journal,
    pub(crate) upgrade: Arc<Mutex<UpgradeStatus>>,
}

impl Features {
    /// Starts the features. Their tasks end with the runtime.
    pub(crate) async fn start(
        node: &Node,
        key: &SigningKey,
        federation: Arc<Federation>,
        environment: &Environment,
    ) -> anyhow::Result<Self> {
        federation.follow_organisation(node);
        let files = Files::start(node).await?;
        alphorn_maintenance::scrub::start(node);
        start_core_tasks(node);
        alphorn_mail::start::start(node)?;
        alphorn_archive::start::start(node)?;
        alphorn_push::start::start(node, &node.config.section::<PushConfig>().services, &StoredAlerts)?;
        let meetings = alphorn_meetings::start::start(node, key)?;
        let follow = |link| drop(tokio::spawn(follow_log_servers(node.config.data_dir.clone(), link)));
        let sender = alphorn_emergency_journal::start(node, key, follow).await?;
        let alerts = alphorn_alerts::start::start(node, key, sender, meetings.clone())?;
        let alert_parts = Parts::from([
            alphorn_on_call::start::start(node, &alerts),
            alphorn_incidents::start::start(node),
            alphorn_alert_sources::start::start(node, &alerts),
        ]);
        alphorn_alerts::start::follow(node, alerts.clone(), Arc::clone(&alert_parts));
        start_trimming(node, &alerts);
        let backups = alphorn_backup::start::start(node, Arc::new(alerts.clone()));
        start_compaction(node, backups.clone());
        let room_journal = alphorn_room_journal::start::start(node, Arc::new(alerts.clone()));
        let appservices = Appservices::start(node).await?;
        let calls = alphorn_client_calls::start::start(node, key);
        let conferences = alphorn_conferences::start::start(node, &alerts, calls.clone());
        let host =
            DrillHost { alerts: alerts.clone(), language: node.config.section::<AlertsConfig>().language };
        let counted = calls.clone();
        let participants = move || counted.as_ref().map_or(0, |calls| calls.statistics().sfu.participants);
        let (drills, drain) =
            alphorn_self_drill::start::start(node, environment, Arc::new(host), Box::new(participants));
        let evidence = alphorn_evidence::start::start(
            node,
            Arc::new(EvidenceHost(ReportKey::new(&alerts.settings.link_key)?)),
        )?;
        let upgrade = node.metrics.report(alphorn_upgrade::metrics::register);
        alphorn_log_server::replica::add_check(node);
        alphorn_log_server::standby_sites::remember(node);
        alphorn_log_server::space::start(node).await;
        alphorn_leavers::add_check(node);
        crate::doctor::add_checks(node);
        alphorn_host::failing_workers::add_check(&node.checks);
        let checks = CheckList::start(node, Arc::new(alerts.clone()));
        Ok(Self {
            alerts,
            alert_parts,
            appservices,
            backups,
            calls,
            checks,
            conferences,
            drills,
            drain,
            evidence,
            federation,
            files,
            meetings,
            room_journal,
            upgrade,
        })
    }

    /// Returns the routes with which the command line reaches the features.
    pub(crate) fn control_routes(&self, node: &Node) -> Router {
        let federation = Arc::clone(&self.federation);
        let meetings = self.meetings.clone();
        let operations = Operations::new(node)
            .with_handler(move |request: alphorn_leavers::control::ControlRequest, context| {
                request.execute(context.0.clone(), Some(meetings.clone())).boxed()
            })
            .with_handler(move |request, context| {
                let federation = Arc::clone(&federation);
                async move { federation.handle(&context.0, &context.1, request).await }.boxed()
            })
            .with::<alphorn_admin::control::ControlRequest>()
            .with::<alphorn_alerts::control::ControlRequest>()
            .with::<alphorn_alert_sources::control::ControlRequest>()
            .with::<alphorn_edge::control::ControlRequest>()
            .with::<alphorn_incidents::control::ControlRequest>()
            .with::<alphorn_on_call::control::ControlRequest>()
            .with::<alphorn_approvals::control::ControlRequest>()
            .with::<alphorn_archive::control::ControlRequest>()
            .with::<alphorn_holds::control::ControlRequest>()
            .with::<alphorn_privacy::control::ControlRequest>()
            .with::<alphorn_signin::cli::ControlRequest>()
            .with::<alphorn_setup::control::ControlRequest>();
        operations
            .routes()
            .merge(alphorn_alerts::start::control_routes(self.alerts.clone()))
            .merge(alphorn_backup::start::control_routes(self.backups.clone()))
            .merge(alphorn_log_server::standby_sites::control_routes(node.members.clone()))
            .merge(alphorn_room_journal::start::control_routes(self.room_journal.clone()))
            .merge(alphorn_self_drill::start::control_routes(self.drills.clone()))
            .merge(self.checks.control_routes())
            .merge(self.evidence.control_routes())
            .merge(self.files.control_routes())
    }
}

fn start_core_tasks(node: &Node) {
    if node.config.compatibility.legacy_mentions {
        node.engine.unread().enable_legacy_mentions();
    }
    let engine = node.engine.clone();
    tokio::spawn(supervise("background tasks", move || engine.clone().run_background_tasks()));
    if let Some(cluster) = node.cluster.clone() {
        tokio::spawn(follow_log_servers(node.config.data_dir.clone(), cluster.clone()));
        let engine = node.engine.clone();
        tokio::spawn(supervise("typing and presence", move || {
            replicate_ephemeral(cluster.clone(), engine.clone())
        }));
    }
    node.start_on_one_node("delayed-events", Engine::run_delayed_events);
    node.start_on_one_node("group-rooms", Engine::run_group_rooms);
    let (delete, clocks) = (delete_blob(&node.media), node.other_clocks());
    node.start_on_one_node("retention", move |engine| {
        engine.run_retention(Arc::clone(&delete), Arc::clone(&clocks))
    });
    let delete = delete_blob(&node.media);
    node.start_on_one_node("erasures", move |engine| {
        alphorn_privacy::run_erasures(engine, Arc::clone(&delete))
    });
}

/// Returns a function that deletes the contents of expired files. If one fails, garbage collection deletes it later.
fn delete_blob(media: &Arc<MediaRepository>) -> DeleteBlob {
    let media = Arc::clone(media);
    Arc::new(move |object| {
        let media = Arc::clone(&media);
        async move {
            if let Ok(key) = BlobKey::parse(&object)
                && let Err(error) = media.delete(&key).await
            {
                tracing::warn!(%error, "could not delete the media file; garbage collection will retry");
            }
        }
        .boxed()
    })
}

fn start_compaction(node: &Node, backups: Backups) {
    alphorn_maintenance::compaction::start(node, move || {
        let backups = backups.clone();
        async move { Ok(backups.status().await.map(|status| status.plan.map(|_| status.records))?) }
    });
}

/// Starts to trim the log of a cluster.
fn start_trimming(node: &Node, alerts: &Alerts) {
    let Some(members) = node.members.clone() else { return };
    let trimmer = Arc::new(Trimmer {
        members,
        clock: node.engine.clock(),
        keep_days: node.config.cluster.trim_after_days,
        alerts: Arc::new(alerts.clone()),
        overdue_seconds: Arc::clone(&node.metrics.trim_overdue_seconds),
    });
    tokio::spawn(after_unmute(supervise("trimming", move || {
        let trimmer = Arc::clone(&trimmer);
        async move { trimmer.run().await }
    })));
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_reference_page_is_current() {
        let page = include_str!("../../../docs/reference/configuration.md");
        assert!(
            page == super::schema().reference_page(),
            "the page is stale: run `alphorn config reference > docs/reference/configuration.md`"
        );
    }
}
