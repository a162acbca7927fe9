//! `alphorn import` and `alphorn export`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use alphorn_cluster::SharedMedia;
use alphorn_config::Config;
use alphorn_domain::Signer;
use alphorn_host::backend::{Backend, DATABASE, MEDIA};
use alphorn_host::data_dir::DataDir;
use alphorn_host::metrics::Metrics;
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_host::{backend, cluster, identity, installed};
use alphorn_log::jetstream::Cluster;
use alphorn_maintenance::files::FileStore;
use alphorn_maintenance::{archive, files, media, store};
use alphorn_media::storage::{SharedStore, Storage};
use alphorn_model::{Clock as _, SystemClock, SystemEntropy};
use alphorn_store::{Store, maintenance};
use anyhow::Context as _;
use clap::{Args, Subcommand, ValueEnum};
use futures_util::FutureExt as _;
use serde_json::json;
use tokio::runtime::Runtime;

use crate::synapse::SynapseConfig;
use crate::{Report, Source, Target, WorkspaceOptions, mattermost, native, slack, synapse};

/// The folder for temporary files in the data directory.
const SCRATCH: &str = "migration";
/// The temporary database in which messages are sorted.
const STAGING: &str = "messages.db";

/// `alphorn import`
#[derive(Debug, Args)]
pub struct ImportOptions {
    /// Report what would be imported, and change nothing. The server can run meanwhile.
    #[arg(long, global = true)]
    pub(crate) rehearse: bool,
    #[command(subcommand)]
    pub(crate) system: ImportSystem,
}

/// The system from which data are imported.
#[derive(Debug, Subcommand)]
pub(crate) enum ImportSystem {
    /// Import a Synapse homeserver with the same server name. People keep their passwords, devices and keys.
    Synapse(SynapseOptions),
    /// Import what `alphorn export` has written.
    Alphorn {
        /// The folder of the export.
        path: PathBuf,
        /// Keep the signing key of this server, if it has another one than the export.
        #[arg(long)]
        keep_signing_key: bool,
    },
    /// Import an export of Slack or slackdump.
    Slack(ArchiveOptions),
    /// Import a bulk export of Mattermost.
    Mattermost(ArchiveOptions),
}

/// `alphorn import synapse`
#[derive(Debug, Args)]
pub(crate) struct SynapseOptions {
    /// Synapse's homeserver.yaml, and further files or folders of its configuration.
    #[arg(required = true, value_name = "HOMESERVER_YAML")]
    pub(crate) files: Vec<PathBuf>,
    /// Read this SQLite file or postgresql:// URL instead of the configured database.
    #[arg(long, value_name = "FILE_OR_URL")]
    pub(crate) database: Option<String>,
    /// Read this folder instead of the configured media store.
    #[arg(long, value_name = "DIR")]
    pub(crate) media_store: Option<PathBuf>,
    /// Also import rooms of this server that have members on other servers, who then receive no more messages.
    #[arg(long)]
    pub(crate) with_federated_rooms: bool,
    /// Keep the signing key of this server, if it has another one than Synapse.
    #[arg(long)]
    pub(crate) keep_signing_key: bool,
}

/// `alphorn import slack` and `alphorn import mattermost`
#[derive(Debug, Args)]
pub(crate) struct ArchiveOptions {
    /// The ZIP archive, or the folder with its contents.
    pub(crate) path: PathBuf,
    /// A list with lines PERSON,USERNAME that assigns people, by id, username or e-mail address, to accounts here.
    #[arg(long, value_name = "FILE")]
    pub(crate) people: Option<PathBuf>,
    /// The name of the workspace, by default that of the product. Use the same name to repeat an import.
    #[arg(long)]
    pub(crate) name: Option<String>,
}

/// `alphorn export`
#[derive(Debug, Args)]
pub struct ExportOptions {
    /// A folder that is empty or does not exist; for Slack's format, a new ZIP archive.
    pub(crate) path: PathBuf,
    /// The format.
    #[arg(long, value_enum, default_value = "alphorn")]
    pub(crate) format: ExportFormat,
}

/// The format of an export.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum ExportFormat {
    /// Accounts with their keys, rooms as Matrix events, and files.
    Alphorn,
    /// Messages that are not encrypted, with their files, as other products import them.
    Slack,
}

/// What is imported.
enum Input {
    Synapse(Box<SynapseConfig>, bool),
    Alphorn(native::Export),
    Slack(PathBuf, WorkspaceOptions),
    Mattermost(PathBuf, WorkspaceOptions),
}

/// A temporary data directory, which is removed when this is dropped.
struct Scratch(DataDir);

impl Scratch {
    fn create(data_dir: &Path) -> anyhow::Result<Self> {
        let path = data_dir.join(SCRATCH);
        if path.exists() {
            // The lock shows whether another command uses it, or a killed one has left it.
            drop(Self(DataDir::open(&path)?));
        }
        Ok(Self(DataDir::open_or_create(&path)?))
    }

    /// Copies the store of a server that may be running, as that of a single server.
    fn copy_store(&self, database: &Path) -> anyhow::Result<PathBuf> {
        let copy = self.0.path(DATABASE);
        maintenance::backup(database, &copy).context("cannot copy the database")?;
        maintenance::set_cluster_at(&copy, None).context("cannot prepare the copy of the database")?;
        Ok(copy)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        if let Err(error) = std::fs::remove_dir_all(self.0.root()) {
            eprintln!("warning: cannot remove {}: {error}", self.0.root().display());
        }
    }
}

fn runtime() -> std::io::Result<Runtime> {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()
}

/// Returns an outcome after the files that root may have created were given to the server's user.
fn with_owner<T>(config: &Config, outcome: anyhow::Result<T>) -> anyhow::Result<T> {
    let given = installed::give_to_owner(&config.data_dir);
    outcome.and_then(|value| given.map(|()| value))
}

/// `alphorn import`
pub fn import(config: &Config, output: Output, options: &ImportOptions) -> anyhow::Result<()> {
    let report = with_owner(config, run_import(config, output, options))?;
    output.print(&json!({ "rehearsal": options.rehearse, "report": report }), |_| match options.rehearse {
        true => format!("This was a rehearsal, which has changed nothing. The import would add:\n{report}"),
        false => format!("The import is complete. It has added:\n{report}"),
    })
}

fn run_import(config: &Config, output: Output, options: &ImportOptions) -> anyhow::Result<Report> {
    let (runtime, scratch) = (runtime()?, Scratch::create(&config.data_dir)?);
    let (input, keep_key) = runtime.block_on(open_input(&options.system, &scratch))?;
    let mut config = config.clone();
    let real = if options.rehearse { None } else { Some(DataDir::open_or_create(&config.data_dir)?) };
    let folder = real.as_ref().unwrap_or(&scratch.0);
    if options.rehearse {
        for name in
            ["server_name", "signing.key"].into_iter().filter(|name| config.data_dir.join(name).exists())
        {
            std::fs::copy(config.data_dir.join(name), folder.path(name))
                .context("cannot copy the server's identity")?;
        }
        if config.data_dir.join(DATABASE).exists() {
            scratch.copy_store(&config.data_dir.join(DATABASE))?;
        }
    }
    if cluster::is_node(&config) {
        runtime.block_on(cluster::join(folder, &config))?;
    }
    if options.rehearse {
        config.cluster.nats.clear();
    }
    match &input {
        Input::Synapse(source, _) => {
            adopt(folder, &config, &source.server_name, &source.signing_key, keep_key)?;
        }
        Input::Alphorn(source) => adopt(folder, &config, &source.server_name, &source.signing_key, keep_key)?,
        Input::Slack(..) | Input::Mattermost(..) => {}
    }
    let name = identity::server_name(folder, config.server_name.as_deref())?;
    let key = identity::signing_key(folder, &SystemEntropy)?;
    let opened = Backend::open(folder, &config, &name, &key, Arc::new(SystemClock), Arc::new(Metrics::new()));
    let backend = runtime.block_on(opened)?;
    let report = runtime.block_on(Box::pin(async {
        let media =
            backend::open_media(folder, &config.limits, &backend.engine, backend.cluster.as_ref(), None)?;
        let setting = backend.engine.store().read(FileStore::read)?;
        if real.is_some() {
            media.storage().set_buckets(setting.open(backend.engine.signer())?);
        }
        let mut progress = Progress::of("facts written", output.json);
        let mut show = |count| progress.count(count);
        let target = Target::new(&backend.engine, real.is_some().then(|| media.storage()), &mut show);
        anyhow::Ok(input.import(target).await?)
    }));
    let writer = runtime.block_on(async { backend.into_writer() });
    drop(runtime);
    writer.wait();
    report
}

/// Returns what is imported, and whether this server keeps its signing key.
async fn open_input(system: &ImportSystem, scratch: &Scratch) -> anyhow::Result<(Input, bool)> {
    let workspace = |options: &ArchiveOptions, product: &str| {
        let people = options.people.as_ref().map(std::fs::read_to_string).transpose();
        anyhow::Ok(WorkspaceOptions {
            source: options.name.clone().unwrap_or_else(|| product.to_owned()),
            people: people.context("cannot read the list of people")?.unwrap_or_default(),
            temporary_file: scratch.0.path(STAGING),
        })
    };
    Ok(match system {
        ImportSystem::Synapse(options) => {
            let mut source = SynapseConfig::read(&options.files, options.database.as_deref())?;
            if let Some(folder) = &options.media_store {
                source.media_store.clone_from(folder);
            }
            (Input::Synapse(Box::new(source), options.with_federated_rooms), options.keep_signing_key)
        }
        ImportSystem::Alphorn { path, keep_signing_key } => {
            (Input::Alphorn(native::Export::open(path).await?), *keep_signing_key)
        }
        ImportSystem::Slack(options) => {
            (Input::Slack(options.path.clone(), workspace(options, "Slack")?), true)
        }
        ImportSystem::Mattermost(options) => {
            (Input::Mattermost(options.path.clone(), workspace(options, "Mattermost")?), true)
        }
    })
}

impl Input {
    async fn import(&self, mut target: Target<'_>) -> crate::Result<Report> {
        let (system, import) = match self {
            Self::Synapse(source, federated) => {
                ("synapse", synapse::import(&mut target, source, *federated).boxed_local())
            }
            Self::Alphorn(source) => ("alphorn", source.import(&mut target).boxed_local()),
            Self::Slack(path, options) => ("slack", slack::import(&mut target, path, options).boxed_local()),
            Self::Mattermost(path, options) => {
                ("mattermost", mattermost::import(&mut target, path, options).boxed_local())
            }
        };
        let outcome = import.await;
        target.finish(system, outcome).await
    }
}

/// Gives a new data directory the name and signing key of the imported server, or checks those of an existing one.
fn adopt(folder: &DataDir, config: &Config, name: &str, key: &str, keep_key: bool) -> anyhow::Result<()> {
    let is_unnamed = identity::is_unnamed(folder.root())?;
    let stored = (!is_unnamed).then(|| identity::server_name(folder, None)).transpose()?;
    for own in stored.iter().map(|name| name.as_str()).chain(config.server_name.as_deref()) {
        anyhow::ensure!(
            own == name,
            "the imported server is `{name}`, but this one is `{own}`: the name is part of all accounts and events, so \
             it cannot change"
        );
    }
    let Some(own) = identity::existing_signing_key(folder.root())? else {
        return Ok(identity::adopt(folder, name, key)?);
    };
    anyhow::ensure!(
        keep_key || identity::parse_signing_key(key).is_ok_and(|key| key.seed == own.seed),
        "this server already has another signing key, which cannot be replaced because its secrets are encrypted with \
         it. Import into a new data directory, or use --keep-signing-key; clients do not notice the difference"
    );
    Ok(())
}

/// `alphorn export`
pub fn export(config: &Config, output: Output, options: &ExportOptions) -> anyhow::Result<()> {
    let report = with_owner(config, run_export(config, options))?;
    output.print(&json!({ "path": options.path, "report": report }), |_| {
        let warning = match options.format {
            ExportFormat::Alphorn => "It contains the signing key, password hashes and private rooms",
            ExportFormat::Slack => "It contains private rooms",
        };
        format!("Exported to {}:\n{report}\n{warning}: protect it like a backup.\n", options.path.display())
    })
}

/// The report of an export counts at most this many holds.
const HOLDS_MAX: usize = 10_000;

fn run_export(config: &Config, options: &ExportOptions) -> anyhow::Result<Report> {
    let database = store::database(&config.data_dir)?;
    let scratch = Scratch::create(&config.data_dir)?;
    let read = |name: &str| {
        std::fs::read_to_string(config.data_dir.join(name)).context("cannot read the server's identity")
    };
    let (name, key_text) = (read("server_name")?, read("signing.key")?);
    identity::adopt(&scratch.0, name.trim(), &key_text)?;
    let (name, key) =
        (identity::server_name(&scratch.0, None)?, identity::signing_key(&scratch.0, &SystemEntropy)?);
    let signer = Signer::from_seed(name, &key.version, &key.seed).context("the signing key is invalid")?;
    let copy = scratch.copy_store(&database)?;
    let (store, _writer) =
        Store::open(&copy, true, Arc::new(())).context("cannot open the copy of the database")?;
    runtime()?.block_on(Box::pin(async {
        let mut storages = vec![Storage::open_local_read_only(&config.data_dir.join(MEDIA))];
        // The data directory has only a cache of files whose home is the cluster or a bucket.
        let mut embedded: Option<Arc<dyn SharedStore>> = None;
        if cluster::is_node(config) {
            let cluster =
                Cluster::connect(cluster::settings(&config.cluster, signer.server_name().as_str())?).await?;
            embedded =
                Some(Arc::new(SharedMedia::new(cluster.client().clone(), cluster.names().clone(), None)));
        }
        let shared = Storage::open(&scratch.0.path(MEDIA), embedded, media::hashes_at(copy.clone()))?;
        shared.set_buckets(store.read(FileStore::read)?.open(&signer)?);
        storages.push(shared.clone());
        tokio::spawn(async move { shared.limit_cache(files::CACHE_BYTES_MAX).await });
        let source =
            Source { store: &store, signer: &signer, storages: &storages, now: SystemClock.now_ms() };
        let mut report = match options.format {
            ExportFormat::Alphorn => {
                archive::create_or_check_empty(&options.path)?;
                native::export(&source, &key_text, &options.path).await?
            }
            ExportFormat::Slack => slack::export(&source, &options.path, &scratch.0.path(STAGING)).await?,
        };
        for hold in store.read(|reader| reader.holds(false, HOLDS_MAX))? {
            report.note(
                "Not exported: legal holds, which you must place again before anything expires",
                hold.hold.name,
            );
        }
        anyhow::Ok(report)
    }))
}
