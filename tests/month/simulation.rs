//! Moves the clock from one job or check to the next.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;

use rand::SeedableRng as _;
use rand::rngs::StdRng;

use crate::calendar::{LAST_DAY, NEVER, SECOND, Time};
use crate::hospital::{Hospital, advance_to};
use crate::month::Month;
use crate::observer::{Clause, JUMP_MAX, Observer, Occasion, Promise, Verdict};
use crate::{actors, promises};

/// Checks that follow each other this closely share a stop.
const SAME_STOP: u64 = 3 * SECOND;

struct Simulation {
    seed: u64,
    month: Month,
    promises: Vec<Box<dyn Promise>>,
    verdicts: BTreeMap<Clause, Verdict>,
    /// The time of the last stop.
    checked_at: Time,
    stops: usize,
}

/// Runs the month, and returns what went wrong.
pub(crate) async fn run(seed: u64) -> Vec<String> {
    let mut month = Month::new(Hospital::open().await);
    for (name, plan) in actors::ALL {
        // Each actor has its own generator, so that a new actor changes nothing for the others.
        let mut hasher = DefaultHasher::new();
        (seed, name).hash(&mut hasher);
        plan(&mut month, &mut StdRng::seed_from_u64(hasher.finish()));
    }

    let checked_at = month.hospital.now();
    let promises = promises::all();
    let mut simulation =
        Simulation { seed, month, promises, verdicts: BTreeMap::new(), checked_at, stops: 0 };
    while simulation.step().await != Occasion::EndOfMonth {}

    simulation.report()
}

impl Simulation {
    /// Goes to the next stop, where the actors work and the observer checks.
    async fn step(&mut self) -> Occasion {
        let (day, end_of_day) = self.next_end_of_day();
        let mut settled_at = advance_to(&self.month.hospital.server, self.next_stop(end_of_day)).await;
        self.stops += 1;

        while self.month.next_job_at() <= settled_at {
            self.month.run_next_job().await;
            settled_at = self.month.hospital.now();
            self.month.hospital.server.settle().await;
        }

        let occasion = match day {
            _ if settled_at < end_of_day => Occasion::Stop,
            LAST_DAY => Occasion::EndOfMonth,
            _ => Occasion::EndOfDay,
        };
        self.check(occasion, settled_at).await;
        if occasion != Occasion::Stop {
            println!("Day {day} has ended, after {} stops of the clock.", self.stops);
        }
        occasion
    }

    fn next_end_of_day(&self) -> (u64, Time) {
        let mut ends = (1..=LAST_DAY).map(|day| (day, self.month.hospital.calendar.at(day, 23, 50)));
        ends.find(|(_, end)| *end > self.checked_at).unwrap()
    }

    fn next_stop(&self, end_of_day: Time) -> Time {
        let checks = Vec::from_iter(self.promises.iter().flat_map(|promise| self.coming_stops(&**promise)));
        let first = checks.iter().copied().min().unwrap_or(NEVER);
        let shared = checks.into_iter().filter(|time| *time <= first + SAME_STOP).max().unwrap_or(NEVER);

        shared.min(self.month.next_job_at()).min(end_of_day).min(self.checked_at + JUMP_MAX)
    }

    fn coming_stops(&self, promise: &dyn Promise) -> Vec<Time> {
        let mut stops = promise.stops(&self.month.hospital, &self.month.history);
        stops.retain(|time| *time > self.checked_at);
        stops
    }

    async fn check(&mut self, occasion: Occasion, settled_at: Time) {
        let has_stop =
            |promise: &dyn Promise| self.coming_stops(promise).iter().any(|time| *time <= settled_at);
        let are_due: Vec<_> =
            self.promises.iter().map(|promise| occasion != Occasion::Stop || has_stop(&**promise)).collect();
        self.checked_at = settled_at;

        let Month { hospital, history, .. } = &self.month;
        let verdicts = &mut self.verdicts;
        let mut observer = Observer { hospital, history, occasion, settled_at, verdicts, disk: None };
        for (promise, is_due) in self.promises.iter_mut().zip(are_due) {
            if is_due {
                promise.check(&mut observer).await;
            }
        }
    }

    /// Prints how often each clause was tested, and returns the failures.
    fn report(&mut self) -> Vec<String> {
        let manual = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
        for clause in self.promises.iter().flat_map(|promise| promise.clauses()) {
            self.verdicts.entry(clause).or_default();
        }

        println!("Tests of each clause:");
        let mut failures = Vec::new();
        for (Clause { page, says }, verdict) in &self.verdicts {
            println!("{:>7}  {page}: {says}", verdict.tests);
            failures.extend(verdict.failure.clone());
            if verdict.tests == 0 {
                failures.push(format!("nothing has tested what docs/{page} promises: {says}"));
            }
            if !manual.join(page).exists() {
                failures.push(format!("docs/{page} does not exist"));
            }
        }
        failures
    }
}

/// A failed request panics in the library, which knows neither seed nor day.
impl Drop for Simulation {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let when = self.month.hospital.calendar.describe(self.checked_at);
            eprintln!("With ALPHORN_MONTH_SEED={}, the month has failed after {when}.", self.seed);
        }
    }
}
