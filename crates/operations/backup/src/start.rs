//! Starts continuous backups, and keeps a restored server mute.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use alphorn_config::SETUP_FILE;
use alphorn_host::control::response;
use alphorn_host::data_dir::ACME_FILE;
use alphorn_host::data_dir::read_text;
use alphorn_host::node::Node;
use alphorn_host::os;
use alphorn_http::{ApiError, App};
use alphorn_log::jetstream::leases::Leases;
use alphorn_model::fact::Actor;
use alphorn_model::{ErrorCode, Refusal};
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};

use crate::file_order::FileOrder;
use crate::inspection::Depth;
use crate::{BackupError, Backups, Host, IdentityFiles, PlanRequest};

/// Small files with the server's identity. They include the private authority, because devices trust it. Its key is
/// encrypted, and the secret that decrypts it is not part of the backup.
pub(crate) const IDENTITY_FILES: [&str; 12] = [
    "server_name",
    SETUP_FILE,
    ACME_FILE,
    "tls/own.pem",
    "tls/own.key",
    "signing.key",
    "tls/ca.pem",
    "tls/ca.key",
    "tls/ca.json",
    "tls/server.pem",
    "tls/server.key",
    "tls/server.json",
];
/// The name of the lease, of the folder with the state of a single server, and of the cursor that limits trimming.
pub(crate) const NAME: &str = "backup";
/// The path of requests on the control socket.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/backup";
pub(crate) const SHEET_PATH: &str = "/_alphorn/local/v1/backup/recovery-sheet";

struct Machine {
    data_dir: PathBuf,
    is_node: bool,
}

impl Host for Machine {
    fn identity_files(&self) -> io::Result<IdentityFiles> {
        let mut files = IdentityFiles::new();
        // Unlike a copy of the data directory, these backups are encrypted, and can contain the authority's secret.
        for name in IDENTITY_FILES.into_iter().chain(["authority.secret", crate::own_rehearsal::KEY_FILE]) {
            let text = read_text(&self.data_dir.join(name)).map_err(io::Error::other)?;
            files.extend(text.map(|text| (name.to_owned(), text)));
        }
        Ok(files)
    }

    fn free_bytes(&self) -> Option<u64> {
        os::disk_space(&self.data_dir).map(|(free, _)| free)
    }

    fn data_dir(&self) -> &Path {
        &self.data_dir
    }

    fn is_node(&self) -> bool {
        self.is_node
    }
}

/// Starts the tasks of backups. They wait until there is a plan.
pub fn start(node: &Node, alerts: Arc<dyn alphorn_engine::AdministratorAlerts>) -> Backups {
    let Node { config, engine, cluster, media, .. } = node;
    if cluster.is_some() {
        // The state from its time as a single server must not be used when this node leaves the cluster.
        drop(std::fs::remove_dir_all(config.data_dir.join(NAME)));
    }
    let host = Arc::new(Machine { data_dir: config.data_dir.clone(), is_node: cluster.is_some() });
    let cursors = node.cursors(NAME);
    let backups = Backups::new(engine.clone(), media.storage().clone(), cursors, host, alerts);
    let (observed, reported) = (backups.clone(), node.metrics.report(crate::metrics::register));
    tokio::spawn(async move {
        let update = |status| {
            *reported.lock() = status;
            std::future::ready(())
        };
        observed.observe("metrics of backups", update).await;
    });
    backups.start_file_restore(node);
    let rehearsing = backups.clone();
    tokio::spawn(async move { rehearsing.rehearse_regularly().await });
    let (running, trimming) = (backups.clone(), node.leases());
    node.start_on_one_node(NAME, move |_| run(running.clone(), trimming.clone()));
    backups
}

/// Returning gives up the lease.
async fn run(backups: Backups, leases: Option<Leases>) {
    let Some(leases) = leases else { return Box::pin(backups.run()).await };
    tokio::select! {
        () = Box::pin(backups.run()) => {}
        () = Box::pin(allow_trimming(&backups, &leases)) => {}
        () = backups.until_folder_is_missing() => {}
    }
}

/// Reports to the cluster up to which record the backup is complete.
async fn allow_trimming(backups: &Backups, leases: &Leases) {
    let reported = &AtomicU64::new(0);
    let report = |status: crate::Status| async move {
        if status.records > reported.load(Ordering::Relaxed)
            && leases.save_cursor(NAME, status.records).await.is_ok()
        {
            reported.store(status.records, Ordering::Relaxed);
        }
    };
    backups.observe("position of backups", report).await;
}

/// The requests of `alphorn backup` on the control socket.
pub fn control_routes(backups: Backups) -> Router {
    let sheet = async |State(backups): State<Backups>, Json(target)| {
        response(backups.recovery_sheet(target).await.map_err(Refusal::from))
    };
    Router::new().route(CONTROL_PATH, post(respond)).route(SHEET_PATH, post(sheet)).with_state(backups)
}

async fn respond(State(backups): State<Backups>, Json(request): Json<BackupRequest>) -> Response {
    let mut unreachable = None;
    let done = match request {
        BackupRequest::Status => Ok(()),
        BackupRequest::Inspect(depth) => {
            unreachable = Box::pin(backups.inspect(depth)).await.err();
            Ok(())
        }
        BackupRequest::FetchFiles(order) => backups.order_files(*order).await,
        BackupRequest::Hurry => {
            backups.hurry();
            Ok(())
        }
        BackupRequest::Plan(plan) => backups.set_plan(Actor::command_line(), *plan).await,
        BackupRequest::Start(ticket) => backups.start_with(Actor::command_line(), &ticket).await,
        BackupRequest::Stop => backups.stop().await,
        BackupRequest::Unmute => backups.unmute(Actor::command_line()).await,
    };
    // Only a request that has certainly changed nothing is called invalid.
    let unknown = |error: BackupError| Refusal::new(ErrorCode::Unknown, error.to_string());
    let status = match done {
        Ok(()) => backups.status().await.map_err(unknown),
        Err(error) => Err(error.into()),
    };
    response(status.map(|mut status| {
        status.unreachable = unreachable.map(|error| error.to_string());
        status
    }))
}

/// Lets other servers try again later while this one is mute. It could neither fetch their keys nor missing events.
pub fn refuse_servers_when_muted(routes: Router<App>) -> Router<App> {
    routes.layer(from_fn(async |request: Request, next: Next| {
        if request.uri().path().starts_with("/_matrix/federation/")
            && alphorn_egress::check_unmuted().is_err()
        {
            return ApiError::from(Refusal::writes_unavailable("this server was restored and is mute"))
                .into_response();
        }
        next.run(request).await
    }))
}

/// A request of the command line. The response is the status.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum BackupRequest {
    Status,
    /// Looks at the target first.
    Inspect(Depth),
    FetchFiles(Box<FileOrder>),
    /// Writes what the backup lacks without waiting for the interval.
    Hurry,
    Plan(Box<PlanRequest>),
    /// With the ticket of a recovery sheet.
    Start(String),
    Stop,
    Unmute,
}
