//! Threads that share the work of many connections: encrypting and sending their packets, and reading their feedback.

use std::collections::VecDeque;
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use str0m::Event;

use crate::connection::{Connection, ConnectionError};
use crate::ids::ConnectionId;
use crate::route::Route;
use crate::settings::{SendDatagram, Settings};

/// Waking a thread for fewer packets takes longer than it saves.
const PACKETS_PER_THREAD_MIN: usize = 48;

/// A connection that has to run.
pub(crate) struct Job {
    pub(crate) id: ConnectionId,
    pub(crate) connection: Box<Connection>,
    pub(crate) now: Instant,
}

/// The results of jobs.
#[derive(Default)]
pub(crate) struct Results {
    pub(crate) jobs: Vec<(Job, Result<Vec<Event>, ConnectionError>)>,
    /// The datagrams that were not sent directly.
    pub(crate) datagrams: VecDeque<(Route, Vec<u8>)>,
}

struct Queue {
    jobs: Mutex<Vec<Job>>,
    send: Option<SendDatagram>,
}

impl Queue {
    fn take(&self) -> Option<Job> {
        self.jobs.lock().unwrap_or_else(PoisonError::into_inner).pop()
    }

    /// Runs jobs until none is left.
    fn work(&self) -> Results {
        let (mut results, mut datagrams) = (Results::default(), VecDeque::new());
        while let Some(mut job) = self.take() {
            let outcome = job.connection.run_queued(job.now, &mut datagrams);
            results.jobs.push((job, outcome));
            let is_sent =
                |route, contents: &[u8]| self.send.as_ref().is_some_and(|send| send(route, contents));
            results
                .datagrams
                .extend(datagrams.drain(..).filter(|(route, contents)| !is_sent(*route, contents)));
        }
        results
    }
}

/// The threads start when they are first needed, and end when this is dropped.
pub(crate) struct Workers {
    queue: Arc<Queue>,
    threads: Vec<SyncSender<()>>,
    threads_max: usize,
    results: (Sender<Results>, Receiver<Results>),
}

impl Workers {
    pub(crate) fn new(settings: &Settings) -> Self {
        let queue = Arc::new(Queue { jobs: Mutex::default(), send: settings.send.clone() });
        Self { queue, threads: Vec::new(), threads_max: settings.threads, results: channel() }
    }

    /// Runs all jobs. The calling thread takes part, so it waits only for jobs that another one has begun.
    pub(crate) fn run(&mut self, jobs: Vec<Job>) -> Results {
        let packets: usize = jobs.iter().map(|job| job.connection.queued_packets().max(1)).sum();
        let count = jobs.len();
        *self.queue.jobs.lock().unwrap_or_else(PoisonError::into_inner) = jobs;
        self.wake((packets / PACKETS_PER_THREAD_MIN).min(count).min(self.threads_max).saturating_sub(1));
        let mut all = self.queue.work();
        while all.jobs.len() < count
            && let Ok(results) = self.results.1.recv()
        {
            all.jobs.extend(results.jobs);
            all.datagrams.extend(results.datagrams);
        }
        all
    }

    fn wake(&mut self, count: usize) {
        while self.threads.len() < count.min(self.threads_max.saturating_sub(1)) {
            self.start_thread();
        }
        for thread in self.threads.iter().take(count) {
            // A thread whose channel is full is about to look for jobs anyway.
            let _awake = thread.try_send(());
        }
    }

    fn start_thread(&mut self) {
        let (wake, woken) = sync_channel(1);
        let (queue, sender) = (Arc::clone(&self.queue), self.results.0.clone());
        let run = move || {
            for results in woken.iter().map(|()| queue.work()).filter(|results| !results.jobs.is_empty()) {
                let _ended = sender.send(results);
            }
        };
        match std::thread::Builder::new().name("calls".to_owned()).spawn(run) {
            Ok(_) => self.threads.push(wake),
            Err(error) => {
                tracing::warn!(%error, "calls cannot use all processor cores");
                self.threads_max = self.threads.len() + 1;
            }
        }
    }
}
