//! The order of steps. After the first ones, two run at a time: one that mostly waits for servers, and one that mostly computes.
//! The rest, which includes all that judge real time, run alone at the end.

use std::collections::BTreeSet;

use anyhow::Result;

use crate::catalogue::{Step, Test, Turn};

/// A step, or a part of it.
pub(super) struct Job<'a> {
    pub(super) step: &'a Step,
    pub(super) tests: Vec<&'a Test>,
}

impl<'a> Job<'a> {
    pub(super) fn whole(step: &'a Step) -> Self {
        Self { step, tests: step.tests.iter().collect() }
    }

    fn is_whole(&self) -> bool {
        self.tests.len() == self.step.tests.len()
    }

    pub(super) fn title(&self) -> String {
        if self.is_whole() {
            return self.step.name.clone();
        }
        format!("{} ({}/{})", self.step.name, self.tests.len(), self.step.tests.len())
    }

    pub(super) fn command(&self) -> String {
        // Without filters, a test program runs all its modules, also those that the catalogue lacks.
        let filters = self.tests.iter().map(|test| test.filter());
        let filters = filters.filter(|filter| !(self.is_whole() && filter.ends_with("::")));
        filters.fold(self.step.run.clone(), |command, filter| format!("{command} {filter}"))
    }

    /// Returns the names of what the step and the selected test files need.
    pub(super) fn needs(&self) -> BTreeSet<&'a str> {
        let of_tests = self.tests.iter().flat_map(|test| test.needs.iter());
        let borrowed = self.step.borrowed_needs.iter().map(String::as_str);
        self.step.needs.iter().chain(of_tests).chain(borrowed).collect()
    }

    pub(super) fn turn(&self) -> Turn {
        if self.tests.iter().any(|test| test.real_time) { Turn::RealTime } else { self.step.turn }
    }
}

/// Runs each job at its turn, and returns the results in the order of the turns.
pub(super) fn run_all<T: Send>(
    jobs: &[Job<'_>],
    run: impl Fn(&Job<'_>) -> Result<T> + Sync,
) -> Result<Vec<T>> {
    let run_turns = |turns: &[Turn]| -> Result<Vec<T>> {
        jobs.iter().filter(|job| turns.contains(&job.turn())).map(&run).collect()
    };
    let mut results = run_turns(&[Turn::First])?;

    let (waited, computed) = std::thread::scope(|scope| {
        let waiting = scope.spawn(|| run_turns(&[Turn::Waits]));
        let computed = run_turns(&[Turn::Computes]);
        (waiting.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)), computed)
    });
    results.extend(waited?);
    results.extend(computed?);

    results.extend(run_turns(&[Turn::Alone, Turn::RealTime])?);
    Ok(results)
}

#[cfg(test)]
mod tests {
    use std::sync::{Condvar, Mutex};
    use std::time::Duration;

    use super::*;
    use crate::catalogue::Catalogue;

    const CATALOGUE: &str = "
        steps = [
          { name = 'sound', turn = 'waits', folder = 'tests/drills/', run = 'test --' },
          { name = 'waits', turn = 'waits', run = '' },
          { name = 'alone', run = '' },
          { name = 'computes', turn = 'computes', run = '' },
          { name = 'first', turn = 'first', run = '' },
        ]
        tests.sound = { calls = { subjects = 'a', real-time = true }, kill = 'a' }";

    #[test]
    fn only_waiting_and_computing_overlap() {
        let catalogue = Catalogue::parse(CATALOGUE).unwrap();
        let jobs: Vec<_> = catalogue.steps.iter().map(Job::whole).collect();
        let (events, changed) = (Mutex::new(Vec::new()), Condvar::new());

        run_all(&jobs, |job| {
            let overlaps = ["waits", "computes"].contains(&&*job.step.name);
            let name = if overlaps { "pair" } else { &job.step.name };
            events.lock().unwrap().push(format!("+{name}"));
            changed.notify_all();

            // Each of the pair ends only after the other has started.
            let is_single = |events: &mut Vec<String>| events.iter().filter(|it| *it == "+pair").count() == 1;
            let waited =
                changed.wait_timeout_while(events.lock().unwrap(), Duration::from_secs(60), is_single);
            waited.unwrap().0.push(format!("-{name}"));
            Ok(())
        })
        .unwrap();

        let events = events.into_inner().unwrap().join(" ");
        assert_eq!(events, "+first -first +pair +pair -pair -pair +sound -sound +alone -alone");
    }

    #[test]
    fn a_part_of_a_step_has_filters_and_a_turn_of_its_own() {
        let catalogue = Catalogue::parse(CATALOGUE).unwrap();
        let step = &catalogue.steps[0];
        let part = Job { step, tests: vec![&step.tests[1]] };
        assert_eq!((&*part.command(), part.turn()), ("test -- kill::", Turn::Waits));
        assert_eq!(Job::whole(step).command(), "test --");
    }
}
