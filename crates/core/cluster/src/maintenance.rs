//! Turns: only the node with the lease `maintenance` may be stopped on purpose (`docs/decisions/0081`).
//!
//! Unlike other leases, it outlasts the process that took it, and never expires. A node that does not return keeps it,
//! and the cluster could not spare another one anyway.

use std::collections::BTreeMap;

use alphorn_log::jetstream::{ClusterError, ClusterHandle};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{Machines, Members, NodeRelease};

/// The names of shared values: the lease, and all nodes that were ever seen.
const LEASE: &str = "maintenance";
const ROSTER: &str = "roster";

/// The holder of the turns of self-drills. Only the drill ends such a turn, and nobody takes it over.
pub const DRILL_HOLDER: &str = "drill";

/// The right to take one node and its log server out of service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Turn {
    /// The node.
    pub node: u32,
    /// Identifies who asked for it on that node.
    pub holder: String,
}

/// Why something has to wait.
#[derive(Debug, thiserror::Error)]
pub enum Obstacle {
    /// The lease is taken.
    #[error("node {0} has the turn")]
    Turn(u32),
    /// Somebody else has just changed a shared value.
    #[error("another node was faster")]
    Race,
    /// A node is down, stopping or behind.
    #[error("node {0} is not ready")]
    Node(u32),
    /// A node has applied other records than this one.
    #[error("the log of node {0} differs from this node's")]
    Digest(u32),
    /// A log server is down or behind.
    #[error("the log server {0} is not up to date")]
    Replica(String),
    /// The log servers do not respond.
    #[error(transparent)]
    Log(#[from] ClusterError),
}

/// What is remembered of a node while it is down.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct RosterEntry {
    site: String,
    version: String,
    highest_level: u32,
}

type Roster = BTreeMap<u32, RosterEntry>;

/// Gives and ends the turns of this node.
pub struct Maintenance {
    members: Members,
    cluster: ClusterHandle,
}

impl Maintenance {
    /// Creates it for the node of `members`.
    #[must_use]
    pub fn new(members: Members) -> Self {
        Self { cluster: members.cluster(), members }
    }

    async fn read<T: DeserializeOwned + Default>(&self, key: &str) -> Result<(T, u64), ClusterError> {
        let Some((text, revision)) = self.cluster.shared_values().get(key).await? else {
            return Ok((T::default(), 0));
        };
        let value = serde_json::from_str(&text);
        Ok((value.map_err(|error| ClusterError::Refused(format!("{key}: {error}")))?, revision))
    }

    async fn write(&self, key: &str, value: &impl Serialize, revision: u64) -> Result<(), Obstacle> {
        let text = serde_json::to_string(value).map_err(|error| ClusterError::Refused(error.to_string()))?;
        let written = self.cluster.shared_values().replace(key, &text, revision).await?;
        written.map(drop).ok_or(Obstacle::Race)
    }

    /// Returns all nodes, including those that have been down for long, and remembers those that are up. `machines` are
    /// those of a cluster whose log servers Alphorn manages: it has no other nodes at this site.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn nodes(&self, machines: Option<&Machines>) -> Result<Vec<NodeRelease>, Obstacle> {
        let (known, revision) = self.read::<Roster>(ROSTER).await?;
        let (mut roster, awake) = (known.clone(), self.members.releases());
        if let Some(machines) = machines {
            roster.retain(|node, entry| entry.site != self.cluster.site() || machines.get(*node).is_some());
            for machine in &machines.list {
                let site = self.cluster.site().to_owned();
                roster.entry(machine.node).or_insert(RosterEntry { site, ..RosterEntry::default() });
            }
        }
        for node in &awake {
            let (site, version) = (node.site.clone(), node.version.clone());
            roster.insert(node.node, RosterEntry { site, version, highest_level: node.highest_level });
        }
        if roster != known
            && let Err(error) = self.write(ROSTER, &roster, revision).await
        {
            tracing::debug!(%error, "could not update the list of nodes");
        }
        let release = |(node, RosterEntry { site, version, highest_level }): (u32, RosterEntry)| {
            let down = NodeRelease { node, site, version, highest_level, ..NodeRelease::default() };
            awake.iter().find(|awake| awake.node == node).cloned().unwrap_or(down)
        };
        Ok(roster.into_iter().map(release).collect())
    }

    /// Stops waiting for a node that was removed, and ends its turn. Returns false if the node is unknown.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn forget(&self, node: u32) -> Result<bool, Obstacle> {
        let (mut roster, revision) = self.read::<Roster>(ROSTER).await?;
        let is_known = roster.remove(&node).is_some();
        self.write(ROSTER, &roster, revision).await.map(|()| is_known)
    }

    /// Returns the current turn.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn turn(&self) -> Result<Option<Turn>, Obstacle> {
        Ok(self.read(LEASE).await?.0)
    }

    /// Returns the log server that leads the log, and the number of replicas.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn log_leader(&self) -> Result<(Option<String>, usize), Obstacle> {
        let context = async_nats::jetstream::new(self.cluster.client().clone());
        let stream = context.get_stream(self.cluster.names().stream()).await;
        let stream = stream.map_err(|error| ClusterError::Refused(error.to_string()))?;
        let info = stream.cached_info();
        Ok((info.cluster.as_ref().and_then(|cluster| cluster.leader.clone()), info.config.num_replicas))
    }

    /// Takes the turn, if all other nodes of this site and their log servers are up to date. With `takes_over`, it
    /// replaces the turn of another holder on this node.
    ///
    /// # Errors
    /// What the caller has to wait for.
    pub async fn begin(
        &self,
        holder: &str,
        takes_over: bool,
        machines: Option<&Machines>,
    ) -> Result<(), Obstacle> {
        let own = self.cluster.node();
        // The revision is read first. If it is unchanged at the end, nobody had a turn during the checks.
        let (turn, revision) = self.read::<Option<Turn>>(LEASE).await?;
        let mut nodes = self.nodes(machines).await?;
        nodes.retain(|node| node.site == self.cluster.site());
        check_turn(turn.as_ref(), &nodes, &Turn { node: own, holder: holder.to_owned() }, takes_over)?;
        let mut behind = self.cluster.replicas_behind().await?;
        behind.retain(|server| Some(server) != self.own_log_server(machines));
        if let Some(server) = behind.pop() {
            return Err(Obstacle::Replica(server));
        }
        self.write(LEASE, &Some(Turn { node: own, holder: holder.to_owned() }), revision).await
    }

    /// Ends the turn of a holder on this node, if the node and its log server are up to date.
    ///
    /// # Errors
    /// What the caller has to wait for.
    pub async fn end(&self, holder: &str, machines: Option<&Machines>) -> Result<(), Obstacle> {
        let own = self.cluster.node();
        if !self.members.releases().iter().any(|node| node.node == own && node.is_current) {
            return Err(Obstacle::Node(own));
        }
        let mut behind = self.cluster.replicas_behind().await?;
        behind.retain(|server| self.own_log_server(machines).is_none_or(|own| own == server));
        match behind.pop() {
            Some(server) => Err(Obstacle::Replica(server)),
            None => self.cancel(holder).await,
        }
    }

    /// Ends the turn of a holder on this node that has stopped nothing.
    ///
    /// # Errors
    /// When the log servers do not respond.
    pub async fn cancel(&self, holder: &str) -> Result<(), Obstacle> {
        let (turn, revision) = self.read::<Option<Turn>>(LEASE).await?;
        if turn.is_some_and(|turn| turn.node == self.cluster.node() && turn.holder == holder) {
            self.write(LEASE, &None::<Turn>, revision).await?;
        }
        Ok(())
    }

    fn own_log_server<'a>(&self, machines: Option<&'a Machines>) -> Option<&'a String> {
        Some(&machines?.get(self.cluster.node())?.log_server)
    }
}

/// Checks whether the lease and the other nodes allow a turn.
fn check_turn(
    current: Option<&Turn>,
    nodes: &[NodeRelease],
    wanted: &Turn,
    takes_over: bool,
) -> Result<(), Obstacle> {
    // The turn of a node that was removed has ended.
    if let Some(current) = current.filter(|turn| nodes.iter().any(|node| node.node == turn.node))
        && current != wanted
        && !(takes_over && current.node == wanted.node && current.holder != DRILL_HOLDER)
    {
        return Err(Obstacle::Turn(current.node));
    }
    for node in nodes.iter().filter(|node| node.node != wanted.node) {
        if !node.is_current {
            return Err(Obstacle::Node(node.node));
        }
        if node.has_same_log == Some(false) {
            return Err(Obstacle::Digest(node.node));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_turn_needs_a_free_lease_and_all_other_nodes() {
        let turn = |node, holder: &str| Turn { node, holder: holder.to_owned() };
        let mut nodes =
            [1, 2, 3].map(|node| NodeRelease { node, is_current: node != 1, ..NodeRelease::default() });
        let check = |current: Option<Turn>, nodes: &[NodeRelease], takes_over| {
            check_turn(current.as_ref(), nodes, &turn(1, "a"), takes_over).map_err(|why| why.to_string())
        };
        assert_eq!(check(None, &nodes, false), Ok(()), "the own node need not work");
        assert_eq!(check(Some(turn(1, "a")), &nodes, false), Ok(()), "a repeated request");
        assert_eq!(check(Some(turn(1, "b")), &nodes, false), Err("node 1 has the turn".to_owned()));
        assert_eq!(check(Some(turn(1, "b")), &nodes, true), Ok(()));
        assert!(check(Some(turn(1, DRILL_HOLDER)), &nodes, true).is_err(), "a drill keeps its turn");
        assert_eq!(check(Some(turn(2, "a")), &nodes, true), Err("node 2 has the turn".to_owned()));
        assert_eq!(check(Some(turn(4, "a")), &nodes, false), Ok(()), "a node that was removed");
        nodes[2].has_same_log = Some(false);
        assert!(check(None, &nodes, false).unwrap_err().contains("node 3 differs"));
        nodes[1].is_current = false;
        assert_eq!(check(None, &nodes, false), Err("node 2 is not ready".to_owned()));
    }
}
