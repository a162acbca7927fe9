//! Faults on this machine. They need no privileges: a node only ends itself and the log server of its own user, and systemd
//! and the log server's service start them again.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_cluster::{DRILL_HOLDER, Machines, Maintenance, Members, Obstacle};
use alphorn_config::{Config, Environment};
use alphorn_host::cluster::SETTLING_TIME;
use alphorn_log_server::fault;
use alphorn_log_server::files::LocalCluster;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use rustix::process::{Signal, getpid, kill_process};
use tokio::sync::Notify;

use crate::{ClusterView, Kind, Machine, NodeView, StandbyView};

const OBSERVE_TIMEOUT: Duration = Duration::from_secs(10);
/// Under load, a healthy replica is often a few records behind for a moment. So it is checked several times.
const REPLICA_ATTEMPTS: u32 = 5;
const REPLICA_INTERVAL: Duration = Duration::from_millis(150);

pub(super) struct OwnMachine {
    data_dir: PathBuf,
    members: Members,
    maintenance: Maintenance,
    call_participants: Box<dyn Fn() -> usize + Send + Sync>,
    is_supervised: bool,
    started_at: Instant,
    drain: Arc<Notify>,
}

impl OwnMachine {
    pub(super) fn new(
        config: &Config,
        environment: &Environment,
        members: Members,
        call_participants: Box<dyn Fn() -> usize + Send + Sync>,
        drain: Arc<Notify>,
    ) -> Self {
        Self {
            data_dir: config.data_dir.clone(),
            maintenance: Maintenance::new(members.clone()),
            members,
            call_participants,
            is_supervised: environment.get("NOTIFY_SOCKET").is_some(),
            started_at: Instant::now(),
            drain,
        }
    }

    fn machines(&self) -> Option<Machines> {
        LocalCluster::read(&self.data_dir).ok().flatten().map(|cluster| cluster.machines)
    }

    async fn check_replicas(&self) -> Result<(), Obstacle> {
        let behind = self.members.cluster().replicas_behind().await?.pop();
        behind.map_or(Ok(()), |server| Err(Obstacle::Replica(server)))
    }

    fn standby(&self, node: u32) -> Option<StandbyView> {
        let status = self.members.nodes().into_iter().find(|status| status.node == node)?;
        let standby = status.standby?;
        let lag_records = self.members.cluster().applied().saturating_sub(status.applied).max(standby.lag);
        Some(StandbyView { site: status.site, lag_records, silence_seconds: standby.heard_s_ago })
    }

    async fn view(&self) -> Result<ClusterView, Obstacle> {
        let (machines, cluster) = (self.machines(), self.members.cluster());
        let replica_problem = despite_lag(|| self.check_replicas()).await.err().map(|why| why.to_string());
        let nodes = self.maintenance.nodes(machines.as_ref()).await?;
        let turn = self.maintenance.turn().await?.map(|turn| turn.node);
        let (leader, replicas) = self.maintenance.log_leader().await?;
        let mut machines = machines.into_iter().flat_map(|machines| machines.list);
        let own_participants = (self.call_participants)();
        let other_participants: usize =
            self.members.other_calls().borrow().iter().map(|(_, contact)| contact.load.participants).sum();
        Ok(ClusterView {
            site: self.site(),
            // The turn of a node that was removed has ended.
            turn: turn.filter(|turn| nodes.iter().any(|node| node.node == *turn)),
            nodes: Vec::from_iter(nodes.into_iter().map(|node| NodeView {
                node: node.node,
                is_active: node.site == cluster.site(),
                standby: self.standby(node.node).filter(|_| node.is_current),
                is_current: node.is_current,
                has_other_log: node.has_same_log == Some(false),
                version: node.version,
            })),
            replicas,
            replica_problem,
            leader: machines.find(|machine| Some(&machine.log_server) == leader.as_ref()).map(|it| it.node),
            is_supervised: self.is_supervised,
            call_participants: own_participants + other_participants,
        })
    }

    async fn return_turn(&self) -> Result<(), Obstacle> {
        let turn = self.maintenance.turn().await?;
        if !turn.is_some_and(|turn| turn.node == self.node() && turn.holder == DRILL_HOLDER) {
            return Ok(());
        }
        if self.started_at.elapsed() < SETTLING_TIME {
            return Err(Obstacle::Node(self.node()));
        }
        self.maintenance.end(DRILL_HOLDER, self.machines().as_ref()).await
    }
}

/// Repeats a check while it fails because of a replica.
async fn despite_lag<F: Future<Output = Result<(), Obstacle>>>(
    check: impl Fn() -> F,
) -> Result<(), Obstacle> {
    for _ in 1..REPLICA_ATTEMPTS {
        match check().await {
            Err(Obstacle::Replica(_)) => {}
            outcome => return outcome,
        }
        tokio::time::sleep(REPLICA_INTERVAL).await;
    }
    check().await
}

impl Machine for OwnMachine {
    fn node(&self) -> u32 {
        self.members.cluster().node()
    }

    fn site(&self) -> String {
        self.members.cluster().site().to_owned()
    }

    fn observe(&self) -> BoxFuture<'_, Result<ClusterView, String>> {
        async {
            if self.members.cluster().standby().is_some() {
                return Err("this is a standby site, and drills start at the active one".to_owned());
            }
            let view = tokio::time::timeout(OBSERVE_TIMEOUT, Box::pin(self.view())).await;
            view.map_err(|_| "the log servers do not respond".to_owned())?.map_err(|why| why.to_string())
        }
        .boxed()
    }

    fn begin_turn(&self) -> BoxFuture<'_, Result<(), String>> {
        async {
            let machines = self.machines();
            let begin = || self.maintenance.begin(DRILL_HOLDER, false, machines.as_ref());
            despite_lag(begin).await.map_err(|why| why.to_string())
        }
        .boxed()
    }

    fn end_turn(&self) -> BoxFuture<'_, Result<(), String>> {
        async { self.return_turn().await.map_err(|why| why.to_string()) }.boxed()
    }

    fn inject(&self, kind: Kind, duration: Duration) -> Result<(), String> {
        match kind {
            Kind::DrainNode => {
                self.drain.notify_one();
                return Ok(());
            }
            Kind::KillLeader => {
                fault::inject(&self.data_dir, duration).map_err(|error| format!("{error:#}"))?;
            }
            Kind::KillNode => {}
            Kind::ChangeSite => return Err("only an operator changes the site".to_owned()),
        }
        kill_process(getpid(), Signal::KILL).map_err(|error| error.to_string())?;
        // The first process of a container cannot kill itself with a signal.
        std::process::abort()
    }

    fn has_fault(&self) -> bool {
        fault::is_active(&self.data_dir)
    }

    fn undo_fault(&self) {
        fault::undo(&self.data_dir);
    }
}
