//! The judge. It runs in `alphorn watch` on another machine, and writes and reads like a client while a drill lasts. It takes
//! all times from its own monotonic clock, and believes nothing that the server says about itself.

mod session;
mod writer;

use std::{
    collections::HashSet,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use alphorn_egress::Egress;
use futures_util::future::join_all;
use http::Method;
use parking_lot::Mutex;
use serde_json::json;

use self::{
    session::{Session, call},
    writer::Writer,
};
use crate::protocol::{Assignment, BASE, JudgeRequest, Report, Task, Totals};

/// How often it asks for work, and how often it reports during a drill.
const REST_INTERVAL: Duration = Duration::from_secs(5);
const REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// It gives up if the server cannot end a drill in this time.
const DRILL_DURATION_MAX: Duration = Duration::from_secs(3_600);

/// How often an address is read until its missing messages count as lost. A load balancer can choose a node that lags.
const READ_ATTEMPTS: usize = 3;

/// The configuration of a judge.
pub struct JudgeSettings {
    /// The URL at which people reach the server.
    pub public_url: String,
    /// The base URLs of the nodes, if they can be reached directly.
    pub nodes: Vec<String>,
    /// The id of the watcher's source.
    pub source: String,
    /// The token of that source.
    pub token: String,
    /// The account with which it writes.
    pub username: String,
    /// The password of that account.
    pub password: String,
    /// The client for all requests.
    pub egress: Egress,
}

impl JudgeSettings {
    fn addresses(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.public_url).chain(&self.nodes)
    }
}

/// A judge.
pub struct Judge(pub JudgeSettings);

impl Judge {
    /// Judges drills until the future is dropped.
    pub async fn run(self) {
        loop {
            if let Some(Assignment { drill: Some(drill), task: Task::Write, .. }) = self.ask(None).await {
                match Session::open(&self.0).await {
                    Ok(session) => {
                        tracing::info!(drill, "judging a drill");
                        let judging = Box::pin(self.judge(drill, &session));
                        if tokio::time::timeout(DRILL_DURATION_MAX, judging).await.is_err() {
                            tracing::warn!(drill, "the server has not ended the drill");
                        }
                        session.close().await;
                    }
                    Err(error) => tracing::warn!(error, "cannot judge the drill"),
                }
            }
            tokio::time::sleep(REST_INTERVAL).await;
        }
    }

    async fn ask_at(&self, address: &str, report: Option<Report>) -> Option<Assignment> {
        let JudgeSettings { source, token, egress, .. } = &self.0;
        let (url, body) = (format!("{address}{BASE}/judges/{source}"), json!(JudgeRequest { report }));
        let response = call(egress, Method::POST, &url, Some(token), Some(body)).await;
        response.inspect_err(|error| tracing::debug!(address, %error, "could not ask for drills")).ok()
    }

    async fn ask(&self, report: Option<Report>) -> Option<Assignment> {
        for address in self.0.addresses() {
            if let Some(assignment) = self.ask_at(address, report.clone()).await {
                return Some(assignment);
            }
        }
        None
    }

    /// One writer stays at the public address, like a phone. A load balancer may keep it away from the fault, so another one
    /// begins at the node that is hit, and changes nodes like the web client.
    async fn writers(&self) -> Vec<Writer> {
        let mut writers = vec![Writer::new("public", vec![self.0.public_url.clone()])];
        let responses = join_all(self.0.nodes.iter().map(|node| self.ask_at(node, None))).await;
        let target = responses.iter().position(|response| response.as_ref().is_some_and(|it| it.is_target));
        if let Some(target) = target {
            let mut nodes = self.0.nodes.clone();
            nodes.rotate_left(target);
            writers.push(Writer::new("direct", nodes));
        }
        writers
    }

    /// Writes and reports until the server needs no more.
    async fn judge(&self, drill: u64, session: &Session<'_>) {
        let (writers, is_finishing, totals) =
            (self.writers().await, AtomicBool::new(false), Mutex::new(None));
        let measure = async {
            let writing = writers.iter().map(|writer| writer.run(session, &is_finishing));
            let acknowledged: Vec<_> = join_all(writing).await.into_iter().flatten().collect();
            let found = self.read_back(session, &acknowledged).await;
            tracing::info!(drill, pause_ms = longest_pause_ms(&writers), ?found, "measured a drill");
            *totals.lock() = Some(found);
            std::future::pending::<()>().await;
        };
        let report = async {
            loop {
                tokio::time::sleep(REPORT_INTERVAL).await;
                let (room, totals) = (session.room.clone(), *totals.lock());
                let report =
                    longest_pause_ms(&writers).map(|pause_ms| Report { drill, room, pause_ms, totals });
                match self.ask(report).await {
                    Some(assignment) if assignment.drill != Some(drill) || assignment.task == Task::Rest => {
                        return;
                    }
                    Some(assignment) if assignment.task == Task::Finish => {
                        is_finishing.store(true, Ordering::Relaxed);
                    }
                    _ => {}
                }
            }
        };
        tokio::select! {
            () = measure => {}
            () = report => {}
        }
    }

    /// Counts the acknowledged messages that any address lacks. It continues until at least one could be read.
    async fn read_back(&self, session: &Session<'_>, acknowledged: &[String]) -> Totals {
        let mut markers = 0_u64;
        loop {
            let mut lost: Option<HashSet<&String>> = None;
            for address in self.0.addresses() {
                let mut missing = None;
                for _ in 0..READ_ATTEMPTS {
                    markers += 1;
                    let Ok(found) = session.read(address, &format!("read-{markers}")).await else { continue };
                    let absent = acknowledged.iter().filter(|id| !found.contains(*id));
                    if missing.insert(absent.collect::<Vec<_>>()).is_empty() {
                        break;
                    }
                }
                if let Some(missing) = missing {
                    lost.get_or_insert_default().extend(missing);
                }
            }
            if let Some(lost) = lost {
                return Totals { acknowledged: acknowledged.len() as u64, lost: lost.len() as u64 };
            }
            tokio::time::sleep(REPORT_INTERVAL).await;
        }
    }
}

/// Returns `None` until all writers have begun to measure.
fn longest_pause_ms(writers: &[Writer]) -> Option<u64> {
    let longest =
        writers.iter().try_fold(Duration::ZERO, |longest, writer| Some(longest.max(writer.pause()?)))?;
    Some(u64::try_from(longest.as_millis()).unwrap_or(u64::MAX))
}
