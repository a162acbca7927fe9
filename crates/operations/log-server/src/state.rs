//! What the parts of a running log server service share.

use std::sync::Arc;

use alphorn_cluster::{Machines, Manager};
use alphorn_config::Config;
use alphorn_host::cluster;
use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hkdf::Hkdf;
use parking_lot::Mutex;
use sha2::Sha256;
use tokio::sync::{Mutex as AsyncMutex, watch};

use crate::attempts::Attempts;
use crate::files::{Credentials, LocalCluster};
use crate::marks::Marks;

/// The state of the service.
pub(super) struct State {
    pub(super) config: Config,
    /// The cluster as this machine sees it now.
    pub(super) cluster: watch::Sender<LocalCluster>,
    pub(super) marks: Marks,
    pub(super) attempts: Mutex<Attempts>,
    /// The connection to these log servers.
    manager: AsyncMutex<Option<(Vec<String>, Arc<Manager>)>>,
}

impl State {
    pub(super) fn new(config: &Config) -> anyhow::Result<Arc<Self>> {
        let cluster = LocalCluster::read(&config.data_dir)?;
        let cluster = cluster.context(
            "this machine has no log server: run `alphorn cluster create`, or `alphorn cluster join` to add it to a cluster",
        )?;
        Ok(Arc::new(Self {
            config: config.clone(),
            cluster: watch::Sender::new(cluster),
            marks: Marks::open(&config.data_dir)?,
            attempts: Mutex::default(),
            manager: AsyncMutex::default(),
        }))
    }

    /// Returns the current state of the cluster.
    pub(super) fn cluster(&self) -> LocalCluster {
        self.cluster.borrow().clone()
    }

    /// Connects to the log servers, unless it is connected to the same ones already.
    pub(super) async fn manager(&self) -> anyhow::Result<Arc<Manager>> {
        let mut current = self.manager.lock().await;
        let cluster = self.cluster();
        let addresses = cluster.addresses();
        if let Some((connected, manager)) = &*current
            && *connected == addresses
        {
            return Ok(Arc::clone(manager));
        }
        let manager = Arc::new(connect(&self.config, &cluster).await?);
        *current = Some((addresses, Arc::clone(&manager)));
        Ok(manager)
    }

    /// Stores and announces a new list of machines. Returns false if it is the present one.
    pub(super) fn update(&self, machines: Machines) -> anyhow::Result<bool> {
        self.change(|cluster| cluster.machines = machines)
    }

    /// Stores and announces a change of the cluster. Returns false if it changes nothing.
    pub(super) fn change(&self, change: impl FnOnce(&mut LocalCluster)) -> anyhow::Result<bool> {
        let mut stored = Ok(());
        let is_changed = self.cluster.send_if_modified(|current| {
            let mut next = current.clone();
            change(&mut next);
            if (&next.machines, &next.site, &next.dialled)
                == (&current.machines, &current.site, &current.dialled)
            {
                return false;
            }
            if next.own().is_some() {
                stored = next.write(&self.config);
            }
            if stored.is_ok() {
                *current = next;
            }
            stored.is_ok()
        });
        stored.map(|()| is_changed)
    }
}

/// Connects to the log servers as a machine of the cluster.
pub(crate) async fn connect(config: &Config, cluster: &LocalCluster) -> anyhow::Result<Manager> {
    let node = cluster.configure(config)?;
    let settings = cluster::settings(&node.cluster, "")?;
    Ok(Manager::connect(settings, &cluster.operator(&config.data_dir)).await?)
}

/// Proves that a machine belongs to the cluster.
pub(crate) fn bearer(credentials: &Credentials) -> anyhow::Result<String> {
    let mut key = [0_u8; 32];
    let derived = Hkdf::<Sha256>::new(None, credentials.secret.as_bytes());
    let expanded = derived.expand(b"alphorn machines of a cluster", &mut key);
    expanded.map_err(|error| anyhow::anyhow!("cannot derive a key: {error}"))?;
    Ok(URL_SAFE_NO_PAD.encode(key))
}
