//! `alphorn cluster`: creates, joins and manages a cluster.

pub mod arguments;
mod founding;
mod join;
mod machines;
mod sites;
mod status;

use std::sync::Arc;
use std::time::Duration;

use alphorn_cluster::SharedMedia;
use alphorn_config::{Config, Environment};
use alphorn_host::backend::{DATABASE, MEDIA};
use alphorn_host::cluster::{is_node, seal, settings};
use alphorn_host::data_dir::DataDir;
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_host::services::Services;
use alphorn_host::show::counted;
use alphorn_host::{identity, services};
use alphorn_log::jetstream::Names;
use alphorn_log::jetstream::{Cluster, TrimOutcome};
use alphorn_maintenance::media::Destination;
use alphorn_maintenance::{epoch, media, store};
use alphorn_media::storage::{SharedStore, Storage};
use alphorn_model::{Clock as _, Digest, OwnedServerName, SystemClock, SystemEntropy};
use alphorn_store::maintenance;
use anyhow::Context as _;
use arguments::ClusterCommand;
use serde_json::json;

use crate::files::LocalCluster;
use crate::marks;
use crate::salvage::{ReplicaFiles, records_after};

/// Records that are sent to the cluster's log at the same time.
const IMPORT_BATCH: usize = 250;

/// `alphorn cluster`
pub fn cluster(
    config: &Config,
    environment: &Environment,
    output: Output,
    command: &ClusterCommand,
) -> anyhow::Result<()> {
    let needs_node = !matches!(
        command,
        ClusterCommand::Create { .. }
            | ClusterCommand::Join { machine: Some(_), .. }
            | ClusterCommand::LogServer
            | ClusterCommand::Leave { without_files: true }
    );
    anyhow::ensure!(
        !needs_node || is_node(config),
        "this server does not belong to a cluster: `alphorn cluster create` turns it into one, and `alphorn cluster join` adds \
         a new machine"
    );
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(async {
        match command {
            ClusterCommand::Create { address } => {
                machines::create(config, environment, output, *address).await
            }
            ClusterCommand::Join { machine: Some(machine), token: Some(token), address, wait } => {
                let entry = join::Entry { machine: *machine, token, waits: *wait };
                Box::pin(join::join(config, environment, output, entry, *address)).await
            }
            ClusterCommand::Join { .. } => join(config, output).await,
            ClusterCommand::Token { standby, at } => {
                machines::token(config, output, standby.as_deref(), *at).await
            }
            ClusterCommand::RemoveStandby { name } => sites::remove_standby(config, output, name).await,
            ClusterCommand::Replace { machine } => machines::replace(config, output, *machine).await,
            ClusterCommand::LogServer => machines::run_log_server(config, environment).await,
            ClusterCommand::Init { replicas } => init(config, output, usize::from(*replicas)).await,
            ClusterCommand::Status => status::status(config, output).await,
            ClusterCommand::Standby { of, domain, replicas, discard_ended_log } => {
                let options = sites::StandbyOptions {
                    of,
                    domain: domain.as_deref(),
                    replicas: replicas.map(usize::from),
                    discard_ended: *discard_ended_log,
                };
                sites::standby(config, output, &options).await
            }
            ClusterCommand::Promote { other_site_is_gone } => {
                sites::promote(config, output, *other_site_is_gone).await
            }
            ClusterCommand::Lost { to } => sites::lost(config, output, to.as_deref()).await,
            ClusterCommand::Authenticate => authenticate(config, output).await,
            ClusterCommand::Trim { keep_days, forget_node } => {
                Box::pin(trim(config, output, *keep_days, forget_node)).await
            }
            ClusterCommand::Leave { without_files } => leave(config, output, *without_files).await,
        }
    })
}

async fn init(config: &Config, output: Output, replicas: usize) -> anyhow::Result<()> {
    let created = create_log(config, output, replicas, History::Whole).await?;
    let result = json!({
        "server_name": created.server_name, "cluster": config.cluster.name, "replicas": replicas,
        "records": created.records, "files": created.files,
    });
    output.print(&result, |_| {
        format!(
            "Created the cluster {:?} for {}, with {} records and {} of this server.\nStart all nodes with `alphorn \
             serve`, each with its own `cluster.node` and data directory.\n",
            config.cluster.name, created.server_name, created.records, counted(created.files, "file")
        )
    })
}

/// What a new log contains.
struct NewLog {
    server_name: OwnedServerName,
    records: u64,
    files: u64,
}

/// Which records of a server the log of its new cluster gets.
#[derive(PartialEq, Eq)]
enum History {
    /// All, so that nodes can start in any order.
    Whole,
    /// Not the compacted ones, if they are many. Other nodes receive them with a snapshot.
    Recent,
}

/// Creates the cluster's log with the data of this server.
async fn create_log(
    config: &Config,
    output: Output,
    replicas: usize,
    history: History,
) -> anyhow::Result<NewLog> {
    let folder = DataDir::open_or_create(&config.data_dir)?;
    let name = identity::server_name(&folder, config.server_name.as_deref())?;
    identity::signing_key(&folder, &SystemEntropy)?;
    let key = identity::key_text(&folder)?.context("the signing key is missing")?;
    let secret = config.cluster.secret.as_ref().context("cluster.secret is missing")?;
    let cluster = Cluster::connect(settings(&config.cluster, name.as_str())?).await?;
    if let Some(log) = cluster.describe().await? {
        anyhow::bail!(
            "the cluster {:?} has a log already, with the data of {}: to add this machine, run `alphorn cluster join` \
             with a new data directory",
            config.cluster.name,
            log.server_name
        );
    }
    let sealed = seal(secret.reveal(), name.as_str(), &key, &SystemEntropy)?;
    let path = folder.path(DATABASE);
    let horizon = if path.exists() { maintenance::LogSnapshot::open(&path)?.horizon } else { 0 };
    let can_skip = history == History::Recent
        && horizon > config.cluster.copy_from_records
        && cluster.can_skip_records();
    let skipped = if can_skip { horizon } else { 0 };
    cluster.create(replicas, &sealed, skipped).await?;
    let records = import(&folder, &cluster, config.cluster.node, skipped, output).await?;
    let mut files = 0;
    if records > 0 {
        if skipped == 0 {
            maintenance::rebase_at(&path)?;
        }
        maintenance::set_cluster_at(&path, Some(&config.cluster.name))?;
        files = replicate_media(&folder, &cluster, Destination::Cluster, output).await?;
    }
    let (mut epochs, mut digest) = (Vec::new(), Digest::default());
    if records > 0 {
        epochs = maintenance::epochs_at(&path)?.iter().map(|epoch| (epoch.number, epoch.first)).collect();
        digest = maintenance::snapshot_digest(&path)?.1;
    }
    cluster.open(&epochs, &digest, SystemClock.now_ms()).await?;
    Ok(NewLog { server_name: name, records, files })
}

/// Appends the records after `skipped` to the cluster's log, with the same sequence numbers.
async fn import(
    folder: &DataDir,
    cluster: &Cluster,
    node: u32,
    skipped: u64,
    output: Output,
) -> anyhow::Result<u64> {
    let path = folder.path(DATABASE);
    if !path.exists() {
        return Ok(0);
    }
    if maintenance::cluster_at(&path)?.is_some() {
        // The store belongs to a cluster whose log was lost. Other nodes may have had more records.
        maintenance::set_cluster_at(&path, None)?;
        epoch::start(&path, node)?;
    }
    let all = maintenance::last_record_at(&path)?;
    let mut progress = Progress::awaited("copying records to the cluster", output.json);
    let mut done = skipped;
    while done < all {
        let batch = maintenance::LogSnapshot::open(&path)?.records(done, IMPORT_BATCH)?;
        let Some((last, _, _)) = batch.last() else { break };
        let last = *last;
        cluster.import(&batch).await.with_context(|| {
            format!(
                "record {} and later ones could not be copied: delete the stream and run the command again",
                done + 1
            )
        })?;
        done = last;
        progress.show(done - skipped, all - skipped);
    }
    Ok(done)
}

/// Copies media files between this data directory and the cluster.
async fn replicate_media(
    folder: &DataDir,
    cluster: &Cluster,
    to: Destination,
    output: Output,
) -> anyhow::Result<u64> {
    let remote = SharedMedia::new(cluster.client().clone(), cluster.names().clone(), None);
    media::replicate(&folder.path(DATABASE), &open_storage(folder, Arc::new(remote))?, to, output).await
}

fn open_storage(folder: &DataDir, shared: Arc<dyn SharedStore>) -> anyhow::Result<Storage> {
    let hashes = media::hashes_at(folder.path(DATABASE));
    Storage::open(&folder.path(MEDIA), Some(shared), hashes).context("cannot open the media folder")
}

async fn leave(config: &Config, output: Output, without_files: bool) -> anyhow::Result<()> {
    let services = Services::find();
    services.stop(services::NODE)?;
    let folder = DataDir::open(&config.data_dir)?;
    let path = store::database(folder.root())?;
    let of = maintenance::cluster_at(&path)?;
    anyhow::ensure!(
        of.as_deref() == Some(config.cluster.name.as_str()),
        "this data directory does not belong to a node of the cluster {:?}",
        config.cluster.name
    );
    let records = maintenance::last_record_at(&path)?;
    let files;
    let (mut complete, mut losses) = (false, String::new());
    if without_files {
        (files, losses) = save_replica(config, &folder, records, output).await?;
    } else {
        let name = identity::server_name(&folder, None)?;
        let cluster = Cluster::connect(settings(&config.cluster, name.as_str())?).await?;
        if let Some(log) = cluster.describe().await? {
            anyhow::ensure!(
                log.last <= records,
                "this node has the records up to {records}, but the log ends with record {}: stop all other nodes, start this \
                 one, and stop it when it is ready",
                log.last
            );
            complete = true;
        }
        files = replicate_media(&folder, &cluster, Destination::Local, output).await?;
    }
    maintenance::set_cluster_at(&path, None)?;
    if !complete {
        // Other nodes may have had more records.
        epoch::start(&path, config.cluster.node)?;
    }
    let is_managed = LocalCluster::read(folder.root())?.is_some();
    if is_managed {
        LocalCluster::forget(folder.root())?;
        services.disable(services::LOG_SERVER)?;
    }
    let result = json!({ "records": records, "files": files, "losses": Vec::from_iter(losses.lines()) });
    output.print(&result, |_| {
        let next = if is_managed { "Start it again." } else { "Remove `cluster.nats` from its configuration before you start it." };
        let files = counted(files, "file");
        format!(
            "This is now a standalone server with {records} records. Copied {files}.\n{losses}{next} Do not start the other \
             nodes again.\n"
        )
    })
}

/// Saves the files from the replica of this machine. Returns their number, and a line about each kind of loss.
async fn save_replica(
    config: &Config,
    folder: &DataDir,
    records: u64,
    output: Output,
) -> anyhow::Result<(u64, String)> {
    let (local, names) =
        (LocalCluster::read(folder.root())?, Names::new(&config.cluster.name, &config.cluster.site));
    let replica =
        local.as_ref().and_then(LocalCluster::own).map(|own| marks::folder(folder.root(), &own.log_server));
    let found =
        ReplicaFiles::find(replica.as_deref(), &names.media_stream()).context("cannot read the replica")?;
    let storage = open_storage(folder, Arc::new(found))?;
    let (files, lost) = media::fetch_missing(&folder.path(DATABASE), folder.root(), &storage, output).await?;
    let mut losses = String::new();
    if !lost.is_empty() {
        losses += &format!(
            "NOT on this machine: {}, which `alphorn store check` lists.\n",
            counted(lost.len(), "file")
        );
    }
    if let Some(replica) = replica
        && let count @ 1.. = records_after(&replica, &names.stream(), records)?
    {
        losses += &format!(
            "{count} records were written while this node did not follow the log, and are NOT included. They remain in {}.\n",
            replica.display()
        );
    }
    Ok((files, losses))
}

async fn join(config: &Config, output: Output) -> anyhow::Result<()> {
    let folder = DataDir::open_or_create(&config.data_dir)?;
    anyhow::ensure!(
        !identity::has_key(&folder)?,
        "the data directory {} already belongs to a server: a new node needs a new data directory",
        folder.root().display()
    );
    alphorn_host::cluster::join(&folder, config).await?;
    let name = identity::server_name(&folder, None)?;
    let result = json!({ "server_name": name, "cluster": config.cluster.name, "node": config.cluster.node });
    output.print(&result, |_| {
        format!(
            "This machine is now node {} of {name}. Start it with `alphorn serve`.\n",
            config.cluster.node
        )
    })
}

/// Requires authenticated records in a cluster that an older version created.
async fn authenticate(config: &Config, output: Output) -> anyhow::Result<()> {
    let cluster = Cluster::connect(settings(&config.cluster, "")?).await?;
    let from = cluster.authenticate(None, SystemClock.now_ms()).await?;
    output.print(&json!({ "from": from }), |_| {
        format!("From record {from} on, the log accepts only records of nodes with `cluster.secret`.\n")
    })
}

/// Trims the log now, as the nodes do every ten minutes.
async fn trim(
    config: &Config,
    output: Output,
    keep_days: Option<u32>,
    removed_nodes: &[u32],
) -> anyhow::Result<()> {
    let configured = (config.cluster.trim_after_days > 0).then_some(config.cluster.trim_after_days);
    let keep_days =
        keep_days.or(configured).context("expected --keep-days, because `cluster.trim_after_days` is 0")?;
    let cluster = Cluster::connect(settings(&config.cluster, "")?).await?;
    for node in removed_nodes {
        cluster.forget_position(*node).await?;
    }
    let keep = Duration::from_secs(u64::from(keep_days) * 24 * 3600);
    let trimmed = cluster.trim(keep, SystemClock.now_ms()).await?;
    let result = match &trimmed {
        TrimOutcome::Trimmed { records, first } => json!({ "records": records, "first": first }),
        TrimOutcome::Skipped(why) => json!({ "records": 0, "why": why }),
    };
    output.print(&result, |_| match &trimmed {
        TrimOutcome::Trimmed { records, first } => {
            format!("Deleted {records} records. The log now starts with record {first}.\n")
        }
        TrimOutcome::Skipped(why) => format!("Nothing was deleted: {why}.\n"),
    })
}
