//! Background tasks: periodic work and the followers of the log.

use std::sync::Arc;

use alphorn_alerts::Alerts;
use alphorn_cluster::{Members, Trimmer, replicate_ephemeral};
use alphorn_engine::{DeleteBlob, Engine, OtherClocks, supervise};
use alphorn_log::jetstream::ClusterHandle;
use alphorn_log::jetstream::leases::Leases;
use alphorn_mail::{Mailer, send_invitations};
use alphorn_media::{BlobKey, MediaRepository};
use alphorn_push::{Cursor, FileCursor};
use futures_util::FutureExt as _;

use crate::cluster::ClusterCursor;
use crate::config::Config;
use crate::data_dir::DataDir;
use crate::log_server::node_connection::follow_log_servers;
use crate::metrics::{Metrics, observe_archive, observe_channels};
use crate::outgoing;

/// The names of leases.
const PUSH: &str = "push";
const RETENTION: &str = "retention";
const DELAYED_EVENTS: &str = "delayed-events";
const GROUP_ROOMS: &str = "group-rooms";
const ERASURES: &str = "erasures";
const MAIL: &str = "mail";
const ALERTS: &str = "alerts";
const ARCHIVE: &str = "archive";

/// Starts all background tasks. They end with the runtime.
pub(crate) fn start(
    config: &Config,
    folder: &DataDir,
    engine: &Engine,
    link: Option<&ClusterHandle>,
    members: Option<&Members>,
    media: &Arc<MediaRepository>,
    metrics: &Arc<Metrics>,
) -> anyhow::Result<()> {
    if config.compatibility.legacy_mentions {
        engine.unread().enable_legacy_mentions();
    }
    let egress = outgoing::push_client(config)?;
    tokio::spawn({
        let engine = engine.clone();
        async move { supervise("background tasks", || engine.clone().run_background_tasks()).await }
    });
    let mailer = crate::mail::mailer(config)?;
    let delete_blob = delete_blob(media);
    start_erasures(engine, link, Arc::clone(&delete_blob));
    start_archive(config, engine, link)?;
    tokio::spawn(observe_archive(engine.clone(), Arc::clone(metrics)));
    let others = other_clocks(members);
    let (engine, egress) = (engine.clone(), Arc::new(egress));
    let push_settings = crate::push::follower_settings(config, metrics);
    let Some(link) = link else {
        let cursor = Arc::new(FileCursor(folder.path("push.cursor")));
        start_engine_tasks(&engine, None);
        start_mail(mailer, &engine, None);
        let retention_engine = engine.clone();
        tokio::spawn(async move {
            let run_retention =
                || retention_engine.clone().run_retention(Arc::clone(&delete_blob), Arc::clone(&others));
            supervise_unmuted(RETENTION, run_retention).await;
        });
        tokio::spawn(async move {
            let cursor: Arc<dyn Cursor> = cursor;
            let push = || {
                let (engine, egress, cursor) = (engine.clone(), Arc::clone(&egress), Arc::clone(&cursor));
                alphorn_push::follow(engine, egress, cursor, push_settings.clone())
            };
            supervise_unmuted(PUSH, push).await;
        });
        return Ok(());
    };
    tokio::spawn({
        let (link, engine) = (link.clone(), engine.clone());
        async move { supervise("typing and presence", || replicate_ephemeral(link.clone(), engine.clone())).await }
    });
    tokio::spawn(follow_log_servers(config.data_dir.clone(), link.clone()));
    let leases = Leases::new(link.clone());
    start_engine_tasks(&engine, Some(&leases));
    start_mail(mailer, &engine, Some(&leases));
    let retention_engine = engine.clone();
    tokio::spawn(leases.clone().hold(RETENTION, move || {
        let (retention_engine, delete_blob, others) =
            (retention_engine.clone(), Arc::clone(&delete_blob), Arc::clone(&others));
        let run_retention =
            move || retention_engine.clone().run_retention(Arc::clone(&delete_blob), Arc::clone(&others));
        async move { supervise_unmuted(RETENTION, run_retention).await }.boxed()
    }));
    let cursor: Arc<dyn Cursor> = Arc::new(ClusterCursor { leases: leases.clone(), name: PUSH });
    tokio::spawn(leases.hold(PUSH, move || {
        let (engine, egress, cursor) = (engine.clone(), Arc::clone(&egress), Arc::clone(&cursor));
        let push_settings = push_settings.clone();
        let push = move || {
            let (engine, egress, cursor) = (engine.clone(), Arc::clone(&egress), Arc::clone(&cursor));
            alphorn_push::follow(engine, egress, cursor, push_settings.clone())
        };
        async move { supervise_unmuted(PUSH, push).await }.boxed()
    }));
    Ok(())
}

/// Returns a function that reads the slowest clock of the other nodes.
pub(crate) fn other_clocks(members: Option<&Members>) -> OtherClocks {
    let members = members.cloned();
    Arc::new(move || members.as_ref().and_then(Members::slowest_clock))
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

/// Starts the engine's tasks that one node at a time runs.
fn start_engine_tasks(engine: &Engine, leases: Option<&Leases>) {
    start_on_one_node(DELAYED_EVENTS, engine, leases, Engine::run_delayed_events);
    start_on_one_node(GROUP_ROOMS, engine, leases, Engine::run_group_rooms);
}

/// Starts to erase the people for whom that was requested.
fn start_erasures(engine: &Engine, link: Option<&ClusterHandle>, delete_blob: DeleteBlob) {
    let erase = move |engine| alphorn_privacy::run_erasures(engine, Arc::clone(&delete_blob));
    start_on_one_node(ERASURES, engine, link.cloned().map(Leases::new).as_ref(), erase);
}

/// Starts the follower of the sealed archive.
fn start_archive(config: &Config, engine: &Engine, link: Option<&ClusterHandle>) -> anyhow::Result<()> {
    let follower = alphorn_archive::Follower::new(engine, config.rooms.default_version.as_str().try_into()?);
    let leases = link.cloned().map(Leases::new);
    start_on_one_node(ARCHIVE, engine, leases.as_ref(), move |engine| follower.clone().run(engine));
    Ok(())
}

/// Starts to send e-mail, if a mail server is configured.
fn start_mail(mailer: Option<Mailer>, engine: &Engine, leases: Option<&Leases>) {
    let Some(mailer) = mailer.map(Arc::new) else { return };
    start_on_one_node(MAIL, engine, leases, move |engine| send_invitations(engine, Arc::clone(&mailer)));
}

/// Starts the followers of alerts.
pub(crate) fn start_alerts(
    alerts: Alerts,
    engine: &Engine,
    link: Option<&ClusterHandle>,
    metrics: &Arc<Metrics>,
) {
    metrics.channels.count_messages(engine.notifier());
    tokio::spawn(observe_channels(alerts.clone(), Arc::clone(metrics)));
    tokio::spawn(after_unmute(alphorn_alerts::run_sender(alerts.clone())));
    let leases = link.cloned().map(Leases::new);
    start_on_one_node(ALERTS, engine, leases.as_ref(), move |_| alphorn_alerts::run(alerts.clone()));
}

/// Starts to trim the log of a cluster.
pub(crate) fn start_trimming(
    config: &Config,
    engine: &Engine,
    members: Option<&Members>,
    alerts: &Alerts,
    metrics: &Metrics,
) {
    let Some(members) = members else { return };
    let trimmer = Trimmer {
        members: members.clone(),
        clock: engine.clock(),
        keep_days: config.cluster.trim_after_days,
        alerts: Arc::new(alerts.clone()),
        overdue_seconds: Arc::clone(&metrics.trim_overdue_seconds),
    };
    let trimmer = Arc::new(trimmer);
    tokio::spawn(supervise_unmuted("trimming", move || {
        let trimmer = Arc::clone(&trimmer);
        async move { trimmer.run().await }
    }));
}

/// Runs a task when the server is not mute. After a restore, followers would record failures, or delete what has expired.
pub(crate) async fn after_unmute(task: impl Future<Output = ()>) {
    alphorn_egress::wait_until_unmuted().await;
    task.await;
}

async fn supervise_unmuted<F: Future<Output = ()>>(name: &'static str, start: impl Fn() -> F) {
    alphorn_egress::wait_until_unmuted().await;
    supervise(name, start).await;
}

/// Starts a task. In a cluster, one node at a time runs it.
pub(crate) fn start_on_one_node<F: Future<Output = ()> + Send + 'static>(
    name: &'static str,
    engine: &Engine,
    leases: Option<&Leases>,
    task: impl Fn(Engine) -> F + Clone + Send + Sync + 'static,
) {
    let engine = engine.clone();
    let run = move || {
        let (engine, task) = (engine.clone(), task.clone());
        async move { supervise_unmuted(name, || task(engine.clone())).await }.boxed()
    };
    match leases {
        Some(leases) => tokio::spawn(leases.clone().hold(name, run)),
        None => tokio::spawn(run()),
    };
}
