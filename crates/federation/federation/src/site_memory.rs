//! What this node remembers of the other sites: their addresses and their history. It is a file and not on the log, so that a node
//! also learns while it cannot write. Without the file, a node learns everything again from the next greetings.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use alphorn_host::data_dir::{read_text, write_file};
use alphorn_model::{Seq, ServerName};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::SiteSettings;
use crate::config::{ENTRIES_MAX, host_and_port};

const FILE: &str = "sites.json";
const EPOCHS_MAX: usize = 1_000;
const ADDRESSES_OF_NODE_MAX: usize = 4;
const TEXT_BYTES_MAX: usize = 64;

/// The epochs of a site's log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct History {
    /// The number and the first record of each, except the first.
    pub(crate) epochs: Vec<(u32, Seq)>,
    /// In a cluster, the name of the active site.
    pub(crate) site: Option<String>,
    /// Shows the site that one of its own servers has stated this.
    pub(crate) proof: String,
}

impl History {
    /// The numbers alone would not do: a restore of an old backup begins an epoch with a number that was used before.
    pub(crate) fn continues(&self, other: &Self) -> bool {
        self.epochs.len() > other.epochs.len() && self.epochs.starts_with(&other.epochs)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Node {
    addresses: Vec<String>,
    is_standby: bool,
}

/// What a site says about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Statement {
    /// A standby site states none.
    pub(crate) history: Option<History>,
    /// By number.
    nodes: BTreeMap<u32, Node>,
    pub(crate) edges: Vec<String>,
}

impl Statement {
    pub(crate) fn new(history: Option<History>, edges: Vec<String>) -> Self {
        Self { history, edges, nodes: BTreeMap::new() }
    }

    pub(crate) fn add_node(&mut self, number: u32, addresses: Vec<String>, is_standby: bool) {
        self.nodes.insert(number, Node { addresses, is_standby });
    }

    fn is_valid(&self) -> bool {
        let addresses = self.nodes.values().flat_map(|node| &node.addresses);
        let is_short = |history: &History| {
            history.epochs.len() <= EPOCHS_MAX
                && history.site.iter().chain([&history.proof]).all(|text| text.len() <= TEXT_BYTES_MAX)
        };

        self.nodes.len().max(self.edges.len()) <= ENTRIES_MAX
            && self.nodes.values().all(|node| node.addresses.len() <= ADDRESSES_OF_NODE_MAX)
            && addresses.chain(&self.edges).all(|address| host_and_port(address).is_some())
            && self.history.as_ref().is_none_or(is_short)
    }

    /// Returns true if the site has moved to other machines.
    fn update(&mut self, mut new: Self) -> bool {
        let Some(history) = new.history else {
            // A standby site may be cut off, and knows only itself for certain.
            new.nodes.retain(|_, node| node.is_standby);
            self.add(new.nodes);
            return false;
        };
        if self.history.as_ref().is_some_and(|known| known.continues(&history)) {
            return false;
        }

        let has_moved = self.history.as_ref().is_some_and(|known| known.epochs != history.epochs);
        if has_moved {
            self.nodes.clear();
        }
        self.history = Some(history);
        self.edges = new.edges;
        self.add(new.nodes);
        has_moved
    }

    /// Nodes that a statement leaves out are kept as long as there is room, because they may only be down.
    fn add(&mut self, new: BTreeMap<u32, Node>) {
        let others = std::mem::replace(&mut self.nodes, new);
        for (number, node) in others {
            let is_replaced = self.nodes.values().any(|known| known.addresses == node.addresses);
            if self.nodes.len() < ENTRIES_MAX && !is_replaced {
                self.nodes.entry(number).or_insert(node);
            }
        }
    }

    fn addresses(&self, is_standby: bool) -> impl Iterator<Item = (String, u16)> {
        let nodes = self.nodes.values().filter(move |node| node.is_standby == is_standby);
        nodes.flat_map(|node| &node.addresses).filter_map(|address| host_and_port(address))
    }
}

/// The newest statement of each site. Under this server's own name, it has the history of its successor.
pub(crate) struct Memory {
    file: PathBuf,
    sites: Mutex<BTreeMap<String, Statement>>,
}

impl Memory {
    pub(crate) fn open(data_dir: &Path) -> Self {
        let file = data_dir.join(FILE);
        let stored = read_text(&file).ok().flatten().and_then(|text| serde_json::from_str(&text).ok());
        Self { file, sites: Mutex::new(stored.unwrap_or_default()) }
    }

    /// Forgets former sites, because another server may take the name of one.
    pub(crate) fn keep_only(&self, is_site: impl Fn(&str) -> bool) {
        let mut sites = self.sites.lock();
        if sites.extract_if(.., |server, _| !is_site(server)).count() > 0 {
            self.save(&sites);
        }
    }

    fn save(&self, sites: &BTreeMap<String, Statement>) {
        if let Err(error) = write_file(&self.file, &serde_json::to_vec(sites).unwrap_or_default(), 0o600) {
            tracing::warn!(%error, "the addresses of other sites are remembered only until the next start");
        }
    }

    pub(crate) fn history(&self, server: &ServerName) -> Option<History> {
        self.sites.lock().get(server.as_str())?.history.clone()
    }

    /// Stores a statement, unless a replaced server has made it. Returns true if the site has moved to other machines.
    pub(crate) fn note(&self, server: &ServerName, statement: Statement) -> bool {
        if !statement.is_valid() {
            tracing::warn!(site = %server, "a site has stated invalid addresses, or too many");
            return false;
        }

        let mut sites = self.sites.lock();
        let known = sites.entry(server.to_string()).or_default();
        let before = known.clone();
        let has_moved = known.update(statement);

        if *known != before {
            self.save(&sites);
        }
        has_moved
    }

    /// Returns the addresses of a site, the most promising ones first.
    pub(crate) fn addresses(&self, entry: &SiteSettings) -> Vec<(String, u16)> {
        let sites = self.sites.lock();
        let Some(known) = sites.get(entry.site.server.as_str()).filter(|_| entry.has_mutual_tls) else {
            return entry.addresses.clone();
        };

        // The table may lead through a gateway, so it wins until the site has moved.
        let has_moved = known.history.as_ref().is_some_and(|history| !history.epochs.is_empty());
        let first = known.addresses(false).filter(|_| has_moved).chain(entry.addresses.iter().cloned());
        let edges =
            known.edges.iter().filter(|_| entry.fingerprint.is_some()).filter_map(|edge| host_and_port(edge));

        let mut addresses = Vec::new();
        for address in first.chain(known.addresses(false)).chain(edges).chain(known.addresses(true)) {
            if !addresses.contains(&address) {
                addresses.push(address);
            }
        }
        addresses
    }

    /// Returns the addresses on which this node would depend after a promotion at a site. With an edge, there are none.
    pub(crate) fn standby_addresses(&self, entry: &SiteSettings) -> Vec<(String, u16)> {
        let sites = self.sites.lock();
        let has_edge = |known: &Statement| entry.fingerprint.is_some() && !known.edges.is_empty();
        let known =
            sites.get(entry.site.server.as_str()).filter(|known| entry.has_mutual_tls && !has_edge(known));
        known.map(|known| known.addresses(true).collect()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn statement(epochs: &[(u32, Seq)], node: u32) -> Statement {
        let history = History { epochs: epochs.to_vec(), site: None, proof: String::new() };
        let mut statement = Statement::new(Some(history), Vec::new());
        statement.add_node(node, vec![format!("10.0.0.{node}:8450")], false);
        statement
    }

    #[test]
    fn a_replaced_server_changes_nothing_but_a_restored_one_does() {
        let mut known = statement(&[], 1);
        assert!(known.update(statement(&[(2, 50), (3, 90)], 101)));

        for replaced in [statement(&[], 1), statement(&[(2, 50)], 2)] {
            assert!(!known.update(replaced));
            assert_eq!(known, statement(&[(2, 50), (3, 90)], 101));
        }

        assert!(known.update(statement(&[(2, 40)], 3)));
        assert_eq!(known, statement(&[(2, 40)], 3));
    }

    #[test]
    fn a_standby_site_that_is_down_is_not_forgotten() {
        let mut known = statement(&[], 1);
        known.add_node(101, vec!["10.0.0.101:8450".to_owned()], true);

        known.update(statement(&[], 1));
        assert_eq!(Vec::from_iter(known.addresses(true)), [("10.0.0.101".to_owned(), 8450)]);
    }
}
