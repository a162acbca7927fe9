//! What this machine knows about its cluster, in the folder `cluster` of the data directory. No backup contains it.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use alphorn_cluster::{Machine, Machines, Stage};
use alphorn_config::{Cluster, Config, NODE_FILE};
use alphorn_host::addresses::url_of;
use alphorn_host::data_dir::{make_private_folder, read_text, write_file};
use alphorn_log::jetstream::Connection;
use alphorn_model::{SystemEntropy, secret};
use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use crate::site::Site;
use crate::{CLIENT_PORT, certificate};

/// The folder in the data directory.
pub(super) const FOLDER: &str = "cluster";
const CLUSTER: &str = "cluster.json";
const AUTHORITY: &str = "authority.pem";
/// Exists while `alphorn cluster create` runs.
const UNFINISHED: &str = "unfinished";
const SECRET_CHARS: usize = 43;
/// The users of the log servers: nodes, and the managers of the machines.
pub(super) const NODE_USER: &str = "alphorn";
pub(super) const OPERATOR_USER: &str = "operator";

/// The address of each standby site, by its name.
pub(crate) type Dialled = std::collections::BTreeMap<String, IpAddr>;

/// The secrets that all machines of a cluster share.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Credentials {
    /// `cluster.secret`
    pub(super) secret: String,
    pub(super) node_password: String,
    pub(super) operator_password: String,
    /// For connections between log servers.
    pub(super) route_password: String,
    /// For the links between sites. Sites that share the other passwords with the first one derive it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) link_password: Option<String>,
    /// The authority that issues the certificates of the log servers.
    pub(crate) authority_pem: String,
    pub(super) authority_key: String,
}

fn random() -> String {
    secret::alphanumeric(&SystemEntropy, SECRET_CHARS)
}

impl Credentials {
    pub(crate) fn new() -> anyhow::Result<Self> {
        let (authority_pem, authority_key) = certificate::new_authority()?;
        Ok(Self {
            secret: random(),
            node_password: random(),
            operator_password: random(),
            route_password: random(),
            link_password: None,
            authority_pem,
            authority_key,
        })
    }

    pub(super) fn link_password(&self) -> String {
        let derived = || {
            hex::encode(alphorn_egress::hmac_sha256(self.route_password.as_bytes(), b"links between sites"))
        };
        self.link_password.clone().unwrap_or_else(derived)
    }

    /// Returns those of a new standby site, which cannot sign in at this site's log servers with them.
    pub(super) fn for_new_site(&self) -> Self {
        Self {
            node_password: random(),
            operator_password: random(),
            route_password: random(),
            link_password: Some(self.link_password()),
            ..self.clone()
        }
    }
}

/// The cluster as one machine sees it.
#[derive(Clone, Serialize, Deserialize)]
pub struct LocalCluster {
    /// The number of this machine's node.
    pub node: u32,
    pub(crate) credentials: Credentials,
    /// The machines of the cluster.
    pub machines: Machines,
    /// `None` at the first site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) site: Option<Site>,
    /// The standby sites to which this site connects.
    #[serde(default, skip_serializing_if = "Dialled::is_empty")]
    pub(crate) dialled: Dialled,
}

/// The path of a file in the folder.
pub(super) fn path(data_dir: &Path, name: &str) -> PathBuf {
    data_dir.join(FOLDER).join(name)
}

pub(super) fn delete(file: &Path) -> anyhow::Result<()> {
    match std::fs::remove_file(file) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(error).with_context(|| format!("cannot delete {}", file.display()))
        }
        _ => Ok(()),
    }
}

impl LocalCluster {
    /// Reads the cluster of this machine; `None` if it has no log server that Alphorn manages.
    pub fn read(data_dir: &Path) -> anyhow::Result<Option<Self>> {
        let file = path(data_dir, CLUSTER);
        let Some(text) = read_text(&file)? else { return Ok(None) };
        let read = serde_json::from_str(&text).with_context(|| format!("{} is damaged", file.display()))?;
        Ok(Some(read))
    }

    /// Writes it, together with the settings of this machine's node.
    pub fn write(&self, config: &Config) -> anyhow::Result<()> {
        let data_dir = &config.data_dir;
        make_private_folder(&data_dir.join(FOLDER))?;
        write_file(&path(data_dir, AUTHORITY), self.credentials.authority_pem.as_bytes(), 0o600)?;
        let mut settings = Table::new();
        settings.insert("cluster".to_owned(), self.node_settings(config)?.into());
        let header = "# Written by `alphorn cluster`. All other sources of settings override it.\n";
        write_file(&data_dir.join(NODE_FILE), format!("{header}{settings}").as_bytes(), 0o600)?;
        Ok(write_file(&path(data_dir, CLUSTER), &serde_json::to_vec_pretty(self)?, 0o600)?)
    }

    /// Notes that this machine creates a cluster. If that is interrupted, it starts again from the beginning.
    pub fn begin(data_dir: &Path) -> anyhow::Result<()> {
        Ok(write_file(&path(data_dir, UNFINISHED), b"", 0o600)?)
    }

    /// Returns true if the creation of a cluster was interrupted.
    pub(crate) fn is_unfinished(data_dir: &Path) -> bool {
        path(data_dir, UNFINISHED).exists()
    }

    /// Notes that the cluster exists.
    pub fn finish(data_dir: &Path) -> anyhow::Result<()> {
        delete(&path(data_dir, UNFINISHED))
    }

    /// Removes this machine from its cluster. The data of the log server remain.
    pub fn forget(data_dir: &Path) -> anyhow::Result<()> {
        delete(&data_dir.join(NODE_FILE))?;
        delete(&path(data_dir, CLUSTER))
    }

    /// This machine; `None` if it was removed from the cluster.
    pub fn own(&self) -> Option<&Machine> {
        self.machines.get(self.node)
    }

    /// The value of `cluster.site`.
    pub(crate) fn site_name(&self) -> &str {
        self.site.as_ref().map_or("", |site| &site.name)
    }

    /// The addresses of this site's machines.
    pub(crate) fn machine_addresses(&self) -> Vec<IpAddr> {
        self.machines.list.iter().map(|machine| machine.address).collect()
    }

    /// All other machines.
    pub(crate) fn others(&self) -> impl Iterator<Item = &Machine> {
        self.machines.list.iter().filter(|machine| machine.node != self.node)
    }

    /// The addresses of the log servers for nodes. The first one is that of this machine, if it has joined.
    pub fn addresses(&self) -> Vec<String> {
        let joined = |machine: &&Machine| machine.stage == Stage::Member;
        let mut machines: Vec<_> = self.machines.list.iter().filter(joined).collect();
        machines.sort_by_key(|machine| (machine.node != self.node, machine.node));
        machines.iter().map(|one| format!("tls://{}", SocketAddr::new(one.address, CLIENT_PORT))).collect()
    }

    /// The connection with which this machine manages the log servers.
    pub fn operator(&self, data_dir: &Path) -> Connection {
        Connection {
            addresses: self.addresses(),
            user: Some(OPERATOR_USER.to_owned()),
            password: Some(self.credentials.operator_password.clone()),
            authority: Some(path(data_dir, AUTHORITY)),
            discover: true,
            ..Connection::default()
        }
    }

    fn node_settings(&self, config: &Config) -> anyhow::Result<Table> {
        let own = self.own().context("this machine does not belong to the cluster any more")?;
        let Credentials { secret, node_password, .. } = &self.credentials;
        let mut settings: Table = [
            ("nats".to_owned(), self.addresses().into()),
            ("discover".to_owned(), true.into()),
            ("node".to_owned(), i64::from(self.node).into()),
            ("secret".to_owned(), secret.clone().into()),
            ("user".to_owned(), NODE_USER.into()),
            ("password".to_owned(), node_password.clone().into()),
            ("ca_file".to_owned(), format!("{FOLDER}/{AUTHORITY}").into()),
        ]
        .into_iter()
        .collect();
        if let Some(site) = &self.site {
            settings.insert("site".to_owned(), site.name.clone().into());
        }
        if let Some(url) = node_url(config, own.address) {
            settings.insert("node_url".to_owned(), url.into());
        }
        Ok(settings)
    }

    /// Returns the configuration with the settings of this machine's node.
    pub(crate) fn configure(&self, config: &Config) -> anyhow::Result<Config> {
        let mut cluster = Table::try_from(&config.cluster)?;
        cluster.extend(self.node_settings(config)?);
        let authority = path(&config.data_dir, AUTHORITY).to_string_lossy().into_owned();
        cluster.insert("ca_file".to_owned(), authority.into());
        Ok(Config { cluster: Cluster::deserialize(Value::Table(cluster))?, ..config.clone() })
    }
}

/// The URL at which clients reach this machine directly, if a listener accepts connections there.
fn node_url(config: &Config, address: IpAddr) -> Option<String> {
    let listeners = config.listeners.iter().filter_map(|one| Some((one.tls, one.address.parse().ok()?)));
    let reachable =
        listeners.filter(|(_, at): &(bool, SocketAddr)| at.ip().is_unspecified() || at.ip() == address);
    let (encrypted, listener) = reachable.max_by_key(|(encrypted, _)| *encrypted)?;
    let host = match address {
        IpAddr::V4(ip) => ip.to_string(),
        IpAddr::V6(ip) => format!("[{ip}]"),
    };
    Some(url_of(encrypted, &host, listener.port()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_uses_the_log_servers_that_have_joined_and_its_own_first() {
        let folder = tempfile::tempdir().unwrap();
        let config = Config { data_dir: folder.path().to_owned(), ..Config::default() };
        let mut machines = Machines::first([10, 0, 0, 1].into(), "a".to_owned());
        machines.add([10, 0, 0, 2].into(), "b".to_owned(), None).unwrap();
        machines.add([10, 0, 0, 3].into(), "c".to_owned(), None).unwrap();
        machines.set_stage(3, Stage::Member);
        let cluster = LocalCluster {
            node: 3,
            credentials: Credentials::new().unwrap(),
            machines,
            site: None,
            dialled: Dialled::new(),
        };
        cluster.write(&config).unwrap();
        let read = LocalCluster::read(folder.path()).unwrap().unwrap();
        let node = read.configure(&config).unwrap().cluster;
        assert_eq!(node.nats, ["tls://10.0.0.3:4222", "tls://10.0.0.1:4222"]);
        assert_eq!(node.node_url.as_deref(), Some("https://10.0.0.3:8448"));
        let loaded = alphorn_config::load(
            &alphorn_config::Schema::new(&[]),
            &alphorn_config::Environment::default(),
            None,
            &[alphorn_config::Flag {
                name: "--data-dir".to_owned(),
                key: "data_dir".to_owned(),
                value: folder.path().to_string_lossy().as_ref().into(),
            }],
        );
        let loaded = loaded.unwrap().config.cluster;
        assert_eq!((loaded.nats, loaded.ca_file, loaded.node), (node.nats, node.ca_file, 3));
        LocalCluster::forget(folder.path()).unwrap();
        assert!(LocalCluster::read(folder.path()).unwrap().is_none());
    }
}
