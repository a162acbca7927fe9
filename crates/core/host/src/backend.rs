//! Opens the engine on the database in the data directory, and closes it.

use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use alphorn_cluster::{
    Members, SharedMedia, StoreBootstrap, catch_up, serve_snapshots, watch_quarantine, write_marker,
};
use alphorn_config::{Config, Limits, Passwords};
use alphorn_engine::{Dependencies, Engine, Notifier, PasswordCost};
use alphorn_log::jetstream::{ClusterHandle, Settings};
use alphorn_log::{EmbeddedLog, JetStreamLog, Log};
use alphorn_media::storage::{MediaHashes, SharedStore, Storage, StorageError};
use alphorn_media::{MediaConfig, MediaRepository};
use alphorn_model::{Clock, OwnedServerName, SystemClock, SystemEntropy};
use alphorn_store::{Store, StoreError, Writer, maintenance};
use anyhow::Context as _;
use futures_util::FutureExt as _;

use crate::data_dir::DataDir;
use crate::identity::SigningKey;
use crate::metrics::Metrics;
use crate::metrics::log::TimedLog;
use crate::{budgets, cluster, identity};

/// The name of the database in the data directory.
pub const DATABASE: &str = "alphorn.db";
/// The name of the media folder in the data directory.
pub const MEDIA: &str = "media";
/// How long closing the database can take. All writes are finished by then.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// An open engine and its writer thread.
pub struct Backend {
    /// The engine.
    pub engine: Engine,
    /// The connection to the cluster, if this server is a node of one.
    pub cluster: Option<ClusterHandle>,
    /// Ends when the store was quarantined. Returns true if the node can restart now.
    pub quarantine: Option<tokio::task::JoinHandle<bool>>,
    writer: JoinHandle<()>,
}

impl Backend {
    /// Opens the database, and creates it at the first start.
    pub async fn open(
        folder: &DataDir,
        config: &Config,
        name: &OwnedServerName,
        key: &SigningKey,
        clock: Arc<dyn Clock>,
        metrics: Arc<Metrics>,
    ) -> anyhow::Result<Self> {
        let path = folder.path(DATABASE);
        let signer = alphorn_domain::Signer::from_seed(name.clone(), &key.version, &key.seed)
            .context("the signing key is invalid")?;
        let notifier = Arc::new(Notifier::default());
        // The database of a single server is the log itself. In a cluster, it can be restored from the log.
        let is_single_server = !cluster::is_node(config);
        cluster::check_store(&path, config)?;
        if !is_single_server {
            let bootstrap = StoreBootstrap {
                database: &path,
                settings: cluster::settings(&config.cluster, name.as_str())?,
                secret: cluster::secret(&config.cluster)?,
                snapshot_from_records: config.cluster.copy_from_records,
                clock: &*clock,
            };
            bootstrap.run().await?;
        }
        let (store, writer) = open_store(&path, config, &notifier)?;
        let applied = notifier.applied();
        metrics.set_last_sequence(applied);
        let mut quarantine = None;
        let (log, writer, cluster): (Arc<dyn Log>, _, _) = if is_single_server {
            let (log, writer) = EmbeddedLog::start(writer).context("cannot start the log")?;
            (Arc::new(TimedLog::new(log, metrics)), writer, None)
        } else {
            let epoch = notifier.epochs().current();
            let authenticated = store.read(|reader| reader.log_is_authenticated());
            let settings = Settings {
                epoch,
                authenticated: authenticated.context("cannot read the database")?,
                ..cluster::settings(&config.cluster, name.as_str())?
            };
            let (log, writer) = JetStreamLog::start(settings, Arc::clone(&clock), writer).await?;
            let cluster = log.cluster_handle();
            quarantine = Some(tokio::spawn(watch_quarantine(cluster.clone(), path.clone())));
            let up = catch_up(&path, applied, cluster.state()).await;
            if up.is_err() && cluster.is_store_quarantined() {
                // Waits until the reason is stored for the next start.
                let _unused = tokio::time::timeout(
                    CLOSE_TIMEOUT,
                    quarantine.as_mut().context("the quarantine is not watched")?,
                )
                .await;
            }
            up?;
            let secret = cluster::secret(&config.cluster)?.to_owned();
            tokio::spawn(serve_snapshots(cluster.clone(), secret.into(), store.clone()));
            (Arc::new(TimedLog::new(log, metrics)), writer, Some(cluster))
        };
        let write_budget = budgets::writes(&config.limits, folder.root().to_owned(), Arc::clone(&clock));
        let engine = Engine::new(Dependencies {
            store,
            log,
            signer: Arc::new(signer),
            clock,
            entropy: Arc::new(SystemEntropy),
            notifier,
            node: cluster::number(config),
            password_cost: password_cost(&config.passwords),
            write_budget,
        });
        begin_log(&engine, is_single_server && applied == 0).await;
        Ok(Self { engine, cluster, quarantine, writer })
    }

    /// Drops the engine. The writer ends when no other part of the program uses it.
    pub fn into_writer(self) -> WriterHandle {
        WriterHandle(self.writer)
    }
}

/// Opens the database, and tells the notifier where its log is. A node replaces a damaged one at its next start.
fn open_store(path: &Path, config: &Config, notifier: &Arc<Notifier>) -> anyhow::Result<(Store, Writer)> {
    let is_node = cluster::is_node(config);
    maintenance::remove_leftovers(path);

    let open = || {
        let (store, writer) = Store::open(path, !is_node, Arc::<Notifier>::clone(notifier))?;
        if is_node {
            writer.set_meta("cluster", &config.cluster.name)?;
        }
        notifier.set_applied(store.read(|reader| reader.applied())?);
        notifier.epochs().set(store.read(|reader| reader.epochs())?);
        Ok((store, writer))
    };

    open().or_else(|error: StoreError| {
        let remedy = match (error.is_damage(), is_node) {
            (false, _) => "",
            (true, false) => ", which is damaged (`alphorn store repair` mends it)",
            (true, true) => {
                write_marker(path, &format!("it is damaged: {error}"))?;
                ", which is damaged (the next start replaces it)"
            }
        };
        Err(error).with_context(|| format!("cannot open the database {}{remedy}", path.display()))
    })
}

/// Gives a new server all features at once.
async fn begin_log(engine: &Engine, is_new: bool) {
    if is_new && let Err(error) = engine.begin_log().await {
        tracing::warn!(%error, "could not enable all features: run `alphorn upgrade finalise`");
    }
}

fn password_cost(passwords: &Passwords) -> PasswordCost {
    PasswordCost {
        memory_kib: passwords.memory_kib,
        iterations: passwords.iterations,
        parallelism: passwords.parallelism,
    }
}

/// Runs commands on the engine of a server that does not run, and closes the database.
pub fn run_stopped<T>(
    folder: &DataDir,
    config: &Config,
    commands: impl AsyncFnOnce(&Engine) -> T,
) -> anyhow::Result<T> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let (outcome, closing) = runtime.block_on(async {
        let name = identity::server_name(folder, config.server_name.as_deref())?;
        let key = identity::signing_key(folder, &SystemEntropy)?;
        let clock: Arc<dyn Clock> = Arc::new(SystemClock);
        let backend = Backend::open(folder, config, &name, &key, clock, Arc::new(Metrics::new())).await?;
        let outcome = commands(&backend.engine).await;
        anyhow::Ok((outcome, backend.into_writer()))
    })?;
    drop(runtime);
    closing.wait();
    Ok(outcome)
}

/// Opens the media storage in the data directory.
pub fn open_media(
    folder: &DataDir,
    limits: &Limits,
    engine: &Engine,
    cluster: Option<&ClusterHandle>,
    members: Option<&Members>,
) -> anyhow::Result<Arc<MediaRepository>> {
    let path = folder.path(MEDIA);
    let embedded = cluster.map(|cluster| -> Arc<dyn SharedStore> {
        Arc::new(SharedMedia::new(cluster.client().clone(), cluster.names().clone(), members.cloned()))
    });
    let engine = engine.clone();
    let hashes: MediaHashes = Arc::new(move |object| {
        let engine = engine.clone();
        async move {
            let hash = engine.read(move |reader| Ok(reader.hash_of_object(&object)?)).await;
            hash.map_err(|refusal| StorageError::Unavailable(refusal.message.into()))
        }
        .boxed()
    });
    let storage = Storage::open(&path, embedded, hashes);
    let storage = storage.with_context(|| format!("cannot open the media folder {}", path.display()))?;
    let thumbnails = &limits.thumbnails;
    let config = MediaConfig {
        upload_size_bytes_max: limits.max_upload_bytes,
        thumbnail_source_pixels_max: thumbnails.max_source_pixels,
        thumbnail_workers: usize::try_from(thumbnails.max_parallel).unwrap_or(usize::MAX),
        thumbnail_time_ms_max: thumbnails.timeout_ms,
        ..MediaConfig::default()
    };
    Ok(Arc::new(MediaRepository::new(storage, config)))
}

/// The writer thread of a closed engine.
pub struct WriterHandle(JoinHandle<()>);

impl WriterHandle {
    /// Waits until the database is closed. Call it when nothing uses the engine any more.
    pub fn wait(self) {
        let start = Instant::now();
        while !self.0.is_finished() {
            if start.elapsed() > CLOSE_TIMEOUT {
                // No acknowledged data is lost, because all commits are durable.
                tracing::warn!("timed out waiting for the database to close");
                return;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}
