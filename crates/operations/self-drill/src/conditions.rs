//! The preconditions of a drill, and those that follow from the state of the cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::plan::{Kind, Plan};

/// With fewer nodes, or fewer replicas for a drill of the leader, a cluster cannot spare a machine.
const MACHINES_MIN: usize = 3;

/// A node of a standby site that lacks more records is behind. Nodes announce their position only about once a second.
const STANDBY_LAG_RECORDS_MAX: u64 = 5_000;

/// A standby site that has not reached the active one for longer is cut off.
const STANDBY_SILENCE_SECONDS_MAX: u64 = 30;

/// Something that has to hold before a drill starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Condition {
    /// Two people have approved this kind.
    Approval,
    /// There are three nodes, and all are ready, with the same version and the same log.
    Nodes,
    /// All replicas of the log are up to date.
    Replicas,
    /// No machine has the lease `maintenance`.
    Maintenance,
    /// The machine undoes the fault by itself.
    Restart,
    /// Few people are in calls.
    Calls,
    /// The last rehearsal of a restore has worked, within 48 hours.
    Rehearsal,
    /// No alert is open.
    Alerts,
    /// No incident is open.
    Incidents,
    /// A watcher measures from outside.
    Judge,
    /// The duty officer was told in time.
    DutyOfficer,
    /// For a change of site, there is one standby site, and it is up to date.
    Standby,
    /// For a change of site, an operator promotes the standby site.
    Operator,
}

/// A precondition that does not hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Unmet {
    /// Which one.
    pub condition: Condition,
    /// What was found, in English.
    pub detail: String,
}

impl Unmet {
    pub(crate) fn new(condition: Condition, detail: impl Into<String>) -> Self {
        Self { condition, detail: detail.into() }
    }
}

/// A node, as another one sees it.
#[derive(Debug, Clone)]
pub struct NodeView {
    /// Its number.
    pub node: u32,
    /// Whether it belongs to the active site.
    pub is_active: bool,
    /// How it follows the active site, if it is up and belongs to a standby site.
    pub standby: Option<StandbyView>,
    /// Whether it is up and follows the log.
    pub is_current: bool,
    /// Whether it has applied other records than the observer.
    pub has_other_log: bool,
    /// The version that it runs.
    pub version: String,
}

/// A node of a standby site.
#[derive(Debug, Clone)]
pub struct StandbyView {
    /// The name of its site.
    pub site: String,
    /// The number of records that it has not applied yet.
    pub lag_records: u64,
    /// The time since its site last reached the active one, if it ever has.
    pub silence_seconds: Option<u64>,
}

/// The cluster, as one node sees it.
#[derive(Debug, Clone, Default)]
pub struct ClusterView {
    /// The site of the observer.
    pub site: String,
    /// All nodes, including those that are down.
    pub nodes: Vec<NodeView>,
    /// The number of replicas of the log.
    pub replicas: usize,
    /// Why not all replicas are up to date.
    pub replica_problem: Option<String>,
    /// The node on the machine whose log server leads, if Alphorn manages the log servers.
    pub leader: Option<u32>,
    /// The node with the lease `maintenance`.
    pub turn: Option<u32>,
    /// Whether a service manager starts the observer again when it ends.
    pub is_supervised: bool,
    /// The people in calls, on all nodes.
    pub call_participants: usize,
}

impl ClusterView {
    fn active_nodes(&self) -> Vec<u32> {
        self.nodes.iter().filter(|node| node.is_active).map(|node| node.node).collect()
    }

    /// The node that a drill hits. `count` is the number of earlier drills of this kind.
    pub(crate) fn target(&self, kind: Kind, count: usize) -> Option<u32> {
        match kind {
            Kind::KillLeader => return self.leader,
            Kind::ChangeSite => return None,
            Kind::DrainNode | Kind::KillNode => {}
        }
        let nodes = self.active_nodes();
        nodes.get(count.checked_rem(nodes.len())?).copied()
    }

    /// The site that can take over, or why there is none.
    pub(crate) fn standby_site(&self) -> Result<&str, String> {
        let mut site = None;
        for NodeView { node, standby, .. } in self.nodes.iter().filter(|node| !node.is_active) {
            let standby = standby.as_ref().ok_or_else(|| format!("node {node} does not follow this site"))?;
            if standby.silence_seconds.is_none_or(|seconds| seconds > STANDBY_SILENCE_SECONDS_MAX) {
                return Err(format!("the site of node {node} does not reach this one"));
            }
            if standby.lag_records > STANDBY_LAG_RECORDS_MAX {
                return Err(format!("node {node} lacks {} records", standby.lag_records));
            }
            if *site.get_or_insert(standby.site.as_str()) != standby.site {
                return Err("expected one standby site, found several".to_owned());
            }
        }
        site.ok_or_else(|| "there is no standby site".to_owned())
    }

    /// A change of site stops no single node, and its way back starts at a site that can be smaller.
    fn node_problem(&self, kind: Kind) -> Option<String> {
        let count = self.active_nodes().len();
        if count < MACHINES_MIN && kind != Kind::ChangeSite {
            return Some(format!("expected {MACHINES_MIN} nodes, found {count}"));
        }
        let first = self.nodes.first()?;
        let down = self.nodes.iter().find(|node| !node.is_current);
        let other_log = self.nodes.iter().find(|node| node.has_other_log);
        let other_version = self.nodes.iter().find(|node| node.version != first.version);
        down.map(|node| format!("node {} is not ready", node.node))
            .or(other_log.map(|node| format!("the log of node {} differs", node.node)))
            .or(other_version
                .map(|node| format!("nodes {} and {} run different versions", first.node, node.node)))
    }

    pub(crate) fn unmet(&self, kind: Kind, plan: &Plan) -> Vec<Unmet> {
        let (kills_leader, changes_site) = (kind == Kind::KillLeader, kind == Kind::ChangeSite);
        let too_few = (kills_leader && self.replicas < MACHINES_MIN)
            .then(|| format!("expected {MACHINES_MIN} replicas of the log, found {}", self.replicas));
        let restart = if self.is_supervised || changes_site {
            (kills_leader && self.leader.is_none())
                .then_some("Alphorn does not manage the leading log server")
        } else {
            Some("systemd does not run the node, so nothing would start it again")
        };
        let (people, people_max) = (self.call_participants, plan.call_participants_max);
        collect([
            (Condition::Nodes, self.node_problem(kind)),
            (Condition::Standby, self.standby_site().err().filter(|_| changes_site)),
            (Condition::Replicas, self.replica_problem.clone().or(too_few)),
            (Condition::Maintenance, self.turn.map(|node| format!("node {node} has the turn"))),
            (Condition::Restart, restart.map(str::to_owned)),
            (
                Condition::Calls,
                (people > people_max)
                    .then(|| format!("expected at most {people_max} people in calls, found {people}")),
            ),
        ])
    }
}

fn collect(problems: impl IntoIterator<Item = (Condition, Option<String>)>) -> Vec<Unmet> {
    problems.into_iter().filter_map(|(condition, detail)| Some(Unmet::new(condition, detail?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn healthy() -> ClusterView {
        let node = |node| NodeView {
            node,
            is_active: true,
            standby: None,
            is_current: true,
            has_other_log: false,
            version: "1".into(),
        };
        let nodes = [1, 2, 3].map(node).into();
        ClusterView { nodes, replicas: 3, leader: Some(2), is_supervised: true, ..ClusterView::default() }
    }

    #[test]
    fn each_problem_of_the_cluster_is_named() {
        type Damage = fn(&mut ClusterView);
        let cases: [(Damage, Condition); 10] = [
            (|cluster| cluster.nodes[0].is_active = false, Condition::Nodes),
            (|cluster| cluster.nodes[1].is_current = false, Condition::Nodes),
            (|cluster| cluster.nodes[2].has_other_log = true, Condition::Nodes),
            (|cluster| cluster.nodes[2].version = "2".into(), Condition::Nodes),
            (|cluster| cluster.replicas = 1, Condition::Replicas),
            (|cluster| cluster.replica_problem = Some("behind".into()), Condition::Replicas),
            (|cluster| cluster.turn = Some(1), Condition::Maintenance),
            (|cluster| cluster.is_supervised = false, Condition::Restart),
            (|cluster| cluster.leader = None, Condition::Restart),
            (|cluster| cluster.call_participants = 5, Condition::Calls),
        ];
        assert_eq!(healthy().unmet(Kind::KillLeader, &Plan::default()), []);
        for (damage, expected) in cases {
            let mut cluster = healthy();
            damage(&mut cluster);
            let unmet = cluster.unmet(Kind::KillLeader, &Plan::default());
            assert_eq!(unmet.iter().map(|unmet| unmet.condition).collect::<Vec<_>>(), [expected]);
        }
    }

    #[test]
    fn a_change_of_site_needs_one_standby_site_that_is_up_to_date() {
        let unmet = |second: Option<StandbyView>, third: Option<StandbyView>| {
            let mut cluster = ClusterView { is_supervised: false, ..healthy() };
            for (node, standby) in cluster.nodes[1..].iter_mut().zip([second, third]) {
                (node.is_active, node.standby) = (false, standby);
            }
            Vec::from_iter(cluster.unmet(Kind::ChangeSite, &Plan::default()).iter().map(|it| it.condition))
        };
        let good = StandbyView { site: "seeburg".into(), lag_records: 5_000, silence_seconds: Some(30) };
        assert_eq!(unmet(Some(good.clone()), Some(good.clone())), []);
        for bad in [
            None,
            Some(StandbyView { site: "other".into(), ..good.clone() }),
            Some(StandbyView { lag_records: 5_001, ..good.clone() }),
            Some(StandbyView { silence_seconds: Some(31), ..good.clone() }),
            Some(StandbyView { silence_seconds: None, ..good.clone() }),
        ] {
            assert_eq!(unmet(Some(good.clone()), bad), [Condition::Standby]);
        }
        assert_eq!(healthy().standby_site().unwrap_err(), "there is no standby site");
    }

    #[test]
    fn drills_hit_one_node_after_the_other() {
        assert_eq!([0, 1, 2, 3].map(|count| healthy().target(Kind::KillNode, count).unwrap()), [1, 2, 3, 1]);
        assert_eq!(healthy().target(Kind::KillLeader, 0), Some(2));
        assert_eq!(ClusterView::default().target(Kind::DrainNode, 0), None);
    }
}
