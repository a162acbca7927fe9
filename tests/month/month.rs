//! What an actor works with: the hospital, the history and the agenda.

use std::collections::BTreeMap;

use futures_util::future::LocalBoxFuture;

use crate::calendar::{NEVER, Time};
use crate::history::History;
use crate::hospital::Hospital;

type Job = Box<dyn FnOnce(&mut Month) -> LocalBoxFuture<'_, ()>>;

pub(crate) struct Month {
    pub(crate) hospital: Hospital,
    pub(crate) history: History,
    /// The jobs by their time, and then in the order in which they were added.
    agenda: BTreeMap<(Time, usize), Job>,
    jobs_added: usize,
}

impl Month {
    pub(crate) fn new(hospital: Hospital) -> Self {
        Self { hospital, history: History::default(), agenda: BTreeMap::new(), jobs_added: 0 }
    }

    /// Puts a job on the agenda. If the server is down at that time, the job runs once it is back.
    pub(crate) fn at(&mut self, time: Time, job: impl AsyncFnOnce(&mut Self) + 'static) {
        self.jobs_added += 1;
        self.agenda.insert((time, self.jobs_added), Box::new(|month| Box::pin(job(month))));
    }

    /// Puts a job on the agenda of day 0.
    pub(crate) fn at_first(&mut self, job: impl AsyncFnOnce(&mut Self) + 'static) {
        self.at(0, job);
    }

    pub(crate) fn next_job_at(&self) -> Time {
        self.agenda.first_key_value().map_or(NEVER, |((time, _), _)| *time)
    }

    pub(crate) async fn run_next_job(&mut self) {
        let (_, job) = self.agenda.pop_first().unwrap();
        job(self).await;
    }
}
