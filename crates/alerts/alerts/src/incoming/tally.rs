//! Counts what each phone has done recently, on this node.

use std::{collections::VecDeque, time::Duration};

use parking_lot::Mutex;
use tokio::time::Instant;

const WINDOW: Duration = Duration::from_secs(600);
const PER_PHONE_MAX: usize = 5;
const ENTRIES_MAX: usize = 10_000;

#[derive(Default)]
pub(super) struct Tally(Mutex<VecDeque<(Instant, String)>>);

impl Tally {
    pub(super) fn count(&self, number: &str) {
        let mut entries = self.0.lock();
        entries.truncate(ENTRIES_MAX);
        entries.push_front((Instant::now(), number.to_owned()));
    }

    pub(super) fn is_exhausted(&self, number: &str) -> bool {
        let entries = self.0.lock();
        let recent = entries.iter().take_while(|(at, _)| at.elapsed() < WINDOW);
        recent.filter(|(_, other)| other == number).count() >= PER_PHONE_MAX
    }
}
