//! How long each Rust test took.
//!
//! On stable Rust, the harness prints only when a test ends. But it starts tests in the order of their names: one for each
//! thread at first, and then one whenever another has ended.

use std::time::{Duration, Instant};

#[derive(Default)]
pub(super) struct Durations {
    /// When each test program started, and the ends of its tests.
    programs: Vec<(Instant, Vec<(String, Instant)>)>,
}

impl Durations {
    pub(super) fn read(&mut self, at: Instant, line: &str) {
        if line.starts_with("running ") {
            self.programs.push((at, Vec::new()));
        }
        let ended = line.strip_prefix("test ").and_then(|rest| rest.split_once(" ... "));
        if let (Some((test, _)), Some((_, ends))) = (ended, self.programs.last_mut()) {
            ends.push((test.to_owned(), at));
        }
    }

    /// Returns lines of seconds and names: the whole step, and then its tests from the slowest.
    pub(super) fn table(&self, step: &str, total: Duration, threads: usize) -> String {
        let mut rows = vec![(total, step)];
        for (started, ends) in &self.programs {
            let starts = std::iter::repeat_n(started, threads).chain(ends.iter().map(|(_, at)| at));
            let mut by_name: Vec<_> = ends.iter().collect();
            by_name.sort();
            rows.extend(by_name.into_iter().zip(starts).map(|((test, end), start)| (*end - *start, &**test)));
        }

        rows.sort_by_key(|(duration, _)| std::cmp::Reverse(*duration));
        rows.iter().map(|(duration, name)| format!("{:.1}\t{name}\n", duration.as_secs_f64())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_starts_when_a_thread_becomes_free() {
        let (start, mut durations) = (Instant::now(), Durations::default());
        for (second, line) in
            [(1, "running 3 tests"), (3, "test b ... ok"), (6, "test c ... FAILED"), (9, "test a ... ok")]
        {
            durations.read(start + Duration::from_secs(second), line);
        }
        assert_eq!(
            durations.table("step", Duration::from_secs(10), 2),
            "10.0\tstep\n8.0\ta\n3.0\tc\n2.0\tb\n"
        );
    }
}
