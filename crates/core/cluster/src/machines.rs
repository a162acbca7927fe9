//! The machines of a cluster whose NATS servers Alphorn manages. Each has a node and a *log server*, which stores a
//! replica of the log.
//!
//! Log servers are added and removed one at a time: see [`Machines::next_step`]. Two log servers could not replace each
//! other, because neither would have a majority alone. So the second one starts only when there is a third machine.

use std::net::IpAddr;

use alphorn_log::jetstream::MetaGroup;
use serde::{Deserialize, Serialize};

/// With three machines, any one can fail. More would only be slower.
pub const MACHINES: usize = 3;

/// How far a log server has joined the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// It does not run yet.
    Waiting,
    /// It runs, and reads what the others have.
    Joining,
    /// It stores replicas and votes.
    Member,
}

/// One machine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Machine {
    /// The number of its node.
    pub node: u32,
    /// The address at which the other machines reach it.
    pub address: IpAddr,
    /// The name of its log server. It is created together with the server's data, so that an empty disk is a new server.
    pub log_server: String,
    /// How far the log server has joined the others.
    pub stage: Stage,
    /// The machine that is removed when this one has joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<u32>,
}

/// Why a machine cannot be added.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AddMachineError {
    /// The cluster is complete.
    #[error(
        "the cluster has {MACHINES} machines already; to replace one, run `alphorn cluster replace NUMBER` on another"
    )]
    Complete,
    /// Another machine has the same address.
    #[error(
        "{address} is the address of machine {node}; if its disk is new, run `alphorn cluster replace {node}` on another \
         machine, and use that token"
    )]
    SameAddress {
        /// The address.
        address: IpAddr,
        /// The machine that has it.
        node: u32,
    },
    /// There is no machine with this number.
    #[error("the cluster has no machine {0}")]
    Unknown(u32),
}

/// What has to be done next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Start a waiting log server.
    Start(u32),
    /// The log server of this machine has joined the others.
    Admit(u32),
    /// Remove a machine that was replaced.
    Remove(Machine),
    /// Store all data on [`MACHINES`] log servers.
    Replicate,
}

/// All machines of a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Machines {
    /// The machines, ordered by number.
    pub list: Vec<Machine>,
    /// The highest number that a machine ever had. Numbers are not used again.
    last_node: u32,
}

impl Machines {
    /// The first machine of a new cluster.
    #[must_use]
    pub fn first(address: IpAddr, log_server: String) -> Self {
        Self::starting_at(1, address, log_server)
    }

    /// The first machine of a site whose nodes are numbered from `node` on.
    #[must_use]
    pub fn starting_at(node: u32, address: IpAddr, log_server: String) -> Self {
        let first = Machine { node, address, log_server, stage: Stage::Member, replaces: None };
        Self { list: vec![first], last_node: node }
    }

    /// The highest number that a machine ever had.
    #[must_use]
    pub const fn last_node(&self) -> u32 {
        self.last_node
    }

    /// Returns a machine.
    #[must_use]
    pub fn get(&self, node: u32) -> Option<&Machine> {
        self.list.iter().find(|machine| machine.node == node)
    }

    /// Adds a machine, and returns the number of its node.
    ///
    /// # Errors
    /// When the cluster is complete, or the address belongs to another machine.
    pub fn add(
        &mut self,
        address: IpAddr,
        log_server: String,
        replaces: Option<u32>,
    ) -> Result<u32, AddMachineError> {
        let old = replaces.map(|node| self.get(node).ok_or(AddMachineError::Unknown(node))).transpose()?;
        // A machine without data can be removed immediately.
        // The replacement of a machine can fail, too.
        let inherited = old.and_then(|old| old.replaces);
        let replaces = old.filter(|old| old.stage != Stage::Waiting).map(|old| old.node).or(inherited);
        let unused = old.filter(|old| old.stage == Stage::Waiting).map(|old| old.node);
        let mut list = self.list.clone();
        // A join that was interrupted is repeated from the same address.
        list.retain(|one| {
            Some(one.node) != unused && !(one.stage == Stage::Waiting && one.address == address)
        });
        let leaving = [replaces, inherited];
        let staying: Vec<_> = list.iter().filter(|one| !leaving.contains(&Some(one.node))).collect();
        if let Some(same) = staying.iter().find(|one| one.address == address) {
            return Err(AddMachineError::SameAddress { address, node: same.node });
        }
        if staying.len() >= MACHINES {
            return Err(AddMachineError::Complete);
        }
        self.last_node += 1;
        list.push(Machine { node: self.last_node, address, log_server, stage: Stage::Waiting, replaces });
        self.list = list;
        Ok(self.last_node)
    }

    /// Returns what has to be done next, or `None` if everything is done or a log server is still joining.
    #[must_use]
    pub fn next_step(&self, group: &MetaGroup) -> Option<Step> {
        let at = |stage: Stage| self.list.iter().find(move |machine| machine.stage == stage);
        if let Some(joining) = at(Stage::Joining) {
            if self.list.iter().any(|one| one.replaces == Some(joining.node)) {
                return Some(Step::Remove(joining.clone()));
            }
            return group.has_current(&joining.log_server).then_some(Step::Admit(joining.node));
        }
        let members = self.list.iter().filter(|machine| machine.stage == Stage::Member);
        let replaced = members.clone().find_map(|machine| self.get(machine.replaces?));
        if let Some(old) = replaced {
            return Some(Step::Remove(old.clone()));
        }
        match at(Stage::Waiting) {
            Some(waiting) if self.list.len() >= MACHINES => Some(Step::Start(waiting.node)),
            _ => (members.count() >= MACHINES).then_some(Step::Replicate),
        }
    }

    /// Changes the stage of a machine.
    pub fn set_stage(&mut self, node: u32, stage: Stage) {
        for machine in self.list.iter_mut().filter(|machine| machine.node == node) {
            machine.stage = stage;
        }
    }

    /// Removes a machine that was replaced.
    pub fn remove(&mut self, node: u32) {
        let inherited = self.get(node).and_then(|machine| machine.replaces);
        self.list.retain(|machine| machine.node != node);
        for machine in self.list.iter_mut().filter(|machine| machine.replaces == Some(node)) {
            machine.replaces = inherited;
        }
    }

    /// The names of all log servers that have joined, except that of one machine.
    #[must_use]
    pub fn log_servers_except(&self, node: Option<u32>) -> Vec<String> {
        let members = self.list.iter().filter(|one| one.stage == Stage::Member && Some(one.node) != node);
        members.map(|machine| machine.log_server.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use alphorn_log::jetstream::{MetaPeer, peer_id};

    use super::*;

    fn address(last: u8) -> IpAddr {
        IpAddr::from([10, 0, 0, last])
    }

    fn group(others: &[&str]) -> MetaGroup {
        let peer = |name: &&str| MetaPeer { id: peer_id(name), current: true, offline: false };
        MetaGroup { leader: "a".to_owned(), others: others.iter().map(peer).collect() }
    }

    fn three() -> Machines {
        let mut machines = Machines::first(address(1), "a".to_owned());
        assert_eq!(machines.next_step(&group(&[])), None);
        assert_eq!(machines.add(address(2), "b".to_owned(), None), Ok(2));
        assert_eq!(machines.next_step(&group(&[])), None, "two cannot replace each other");
        assert_eq!(machines.add(address(3), "c".to_owned(), None), Ok(3));
        machines
    }

    fn complete() -> Machines {
        let mut machines = three();
        machines.set_stage(2, Stage::Member);
        machines.set_stage(3, Stage::Member);
        machines
    }

    #[test]
    fn log_servers_join_one_after_the_other() {
        let mut machines = three();
        for (node, before, after) in [(2, group(&[]), group(&["b"])), (3, group(&["b"]), group(&["b", "c"]))]
        {
            assert_eq!(machines.next_step(&before), Some(Step::Start(node)));
            machines.set_stage(node, Stage::Joining);
            assert_eq!(machines.next_step(&before), None);
            assert_eq!(machines.next_step(&after), Some(Step::Admit(node)));
            machines.set_stage(node, Stage::Member);
        }
        assert_eq!(machines.next_step(&group(&["b", "c"])), Some(Step::Replicate));
    }

    #[test]
    fn a_machine_is_removed_only_after_its_replacement_has_joined() {
        let mut machines = complete();
        assert_eq!(machines.add(address(4), "d".to_owned(), None), Err(AddMachineError::Complete));
        assert_eq!(
            machines.add(address(2), "d".to_owned(), Some(2)),
            Ok(4),
            "the same machine with a new disk"
        );
        assert_eq!(machines.next_step(&group(&["c"])), Some(Step::Start(4)));
        machines.set_stage(4, Stage::Joining);
        assert_eq!(machines.next_step(&group(&["c"])), None);
        machines.set_stage(4, Stage::Member);
        let step = machines.next_step(&group(&["c", "d"]));
        assert!(matches!(step, Some(Step::Remove(old)) if old.node == 2));
        assert_eq!(machines.log_servers_except(Some(2)), ["a", "c", "d"]);
        machines.remove(2);
        assert_eq!(machines.next_step(&group(&["c", "d"])), Some(Step::Replicate));
    }

    #[test]
    fn a_machine_that_fails_while_it_joins_can_be_replaced() {
        let mut machines = complete();
        assert_eq!(machines.add(address(4), "d".to_owned(), Some(2)), Ok(4));
        machines.set_stage(4, Stage::Joining);
        assert_eq!(machines.add(address(5), "e".to_owned(), Some(4)), Ok(5));
        let step = machines.next_step(&group(&["c"]));
        assert!(matches!(step, Some(Step::Remove(failed)) if failed.node == 4));
        machines.remove(4);
        assert_eq!(machines.next_step(&group(&["c"])), Some(Step::Start(5)));
        assert_eq!(machines.get(5).and_then(|machine| machine.replaces), Some(2));
        // This one fails before it starts.
        assert_eq!(machines.add(address(6), "f".to_owned(), Some(5)), Ok(6));
        assert_eq!(machines.get(6).and_then(|machine| machine.replaces), Some(2));
        assert_eq!(machines.list.len(), 4);
    }

    #[test]
    fn a_machine_can_join_again_only_while_it_has_no_data() {
        let mut machines = three();
        assert_eq!(machines.add(address(3), "d".to_owned(), None), Ok(4));
        assert_eq!(machines.list.len(), 3);
        let refused = complete().add(address(3), "d".to_owned(), None);
        assert_eq!(refused, Err(AddMachineError::SameAddress { address: address(3), node: 3 }));
        assert_eq!(complete().add(address(5), "d".to_owned(), Some(9)), Err(AddMachineError::Unknown(9)));
    }
}
