//! Runs one step, and judges it.

use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant};
use std::{env, fmt, fs};

use anyhow::Result;

use super::PREPARATION;
use super::durations::Durations;
use super::hidden_programs::HiddenPrograms;
use super::needs::Needs;
use super::output::{self, Findings};
use super::passes::Passes;
use super::schedule::Job;
use crate::catalogue::Turn;
use crate::checkout::Checkout;
use crate::processes::{Exit, is_compiling, run_watched};

/// Most tests wait for a server most of the time.
const TESTS_PER_CORE: usize = 2;
const TEST_THREADS_MAX: usize = 16;

/// Steps that compute yield to the servers of those that wait. At the lowest priority, they would starve on a busy machine.
const COMPUTING_NICENESS: &str = "5";

/// A step hangs if it prints nothing for this time, and no compiler runs. That is many times as long as any single test takes.
const STEP_SILENCE_MAX: Duration = Duration::from_mins(15);
const SUITE_SILENCE_MAX: Duration = Duration::from_hours(2);

/// How long to wait for the rest of the output of a step that has ended.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct Runner<'a> {
    pub(super) checkout: &'a Checkout,
    pub(super) needs: Needs<'a>,
    /// Cargo's target folder.
    pub(super) target: PathBuf,
    pub(super) passes: Passes,
    /// Whether this run includes the step that builds the programs.
    pub(super) builds_programs: bool,
    /// False if the programs may be from earlier sources. A pass of them says nothing about the present ones.
    pub(super) has_current_programs: AtomicBool,
    /// In CI, a step fails if it cannot be judged, unless it is among `may_skip`.
    pub(super) is_ci: bool,
    pub(super) may_skip: &'a [String],
}

pub(super) struct Outcome {
    pub(super) title: String,
    pub(super) duration: Duration,
    pub(super) verdict: Verdict,
    pub(super) findings: Findings,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Passed,
    PassedEarlier,
    Skipped(String),
    NotMeasurable(String),
    Failed(String),
}

impl Verdict {
    /// Returns true if the step has neither passed nor failed.
    pub(super) fn is_open(&self) -> bool {
        matches!(self, Self::Skipped(_) | Self::NotMeasurable(_))
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed => f.write_str("passed"),
            Self::PassedEarlier => f.write_str("passed in an earlier run"),
            Self::Skipped(missing) => write!(f, "skipped, needs {missing}"),
            Self::NotMeasurable(reason) => write!(f, "not measurable here: {reason}"),
            Self::Failed(cause) => f.write_str(cause),
        }
    }
}

impl Runner<'_> {
    /// Runs a step unless it has passed earlier or lacks a program. Later steps run even if it fails.
    pub(super) fn judge(&self, job: &Job<'_>) -> Result<Outcome> {
        let name = &job.step.name;
        println!("\n=== {name}: {}", job.command());
        let started = Instant::now();
        let mut findings = Findings::default();
        let missing = self.needs.missing(job.step);

        let mut verdict = if self.passes.contains(name) {
            Verdict::PassedEarlier
        } else if missing.is_empty() {
            self.run(job, &mut findings).unwrap_or_else(|error| Verdict::Failed(format!("{error:#}")))
        } else {
            Verdict::Skipped(missing.join(", "))
        };
        if verdict.is_open() && self.is_ci && !self.may_skip.contains(name) {
            verdict = Verdict::Failed(format!("failed, because CI skips nothing ({verdict})"));
        }

        if matches!(verdict, Verdict::Failed(_)) && PREPARATION.contains(&name.as_str()) {
            self.has_current_programs.store(false, Relaxed);
        }
        let has_tested_sources = self.has_current_programs.load(Relaxed) || !job.step.uses_server();
        if verdict == Verdict::Passed && findings.skipped.is_empty() && has_tested_sources {
            self.passes.record(name)?;
        }

        let duration = started.elapsed();
        println!("=== {name}: {verdict} after {:.1} s", duration.as_secs_f64());
        Ok(Outcome { title: job.title(), duration, verdict, findings })
    }

    fn run(&self, job: &Job<'_>, findings: &mut Findings) -> Result<Verdict> {
        let name = &job.step.name;
        let overlaps = matches!(job.turn(), Turn::Computes | Turn::Waits);
        let (reader, writer) = std::io::pipe()?;
        let lines = output::watch(
            reader,
            std::io::stdout(),
            if overlaps { format!("{name}| ") } else { String::new() },
        );
        let mut durations = Durations::default();
        let mut read = |(at, line): (Instant, String)| {
            findings.read(&line);
            durations.read(at, &line);
        };

        let started = Instant::now();
        let silence_max = if job.step.is_suite() { SUITE_SILENCE_MAX } else { STEP_SILENCE_MAX };
        // While another step compiles, this one may be waiting for Cargo's lock.
        let is_active = || {
            lines.try_iter().map(&mut read).count() > 0 || is_compiling(std::process::id()).unwrap_or(false)
        };
        let hidden = HiddenPrograms::create(self.needs.undeclared_programs(job))?;
        let exit = run_watched(
            self.command(job).env("PATH", hidden.path()?).stdout(writer),
            silence_max,
            is_active,
        )?;
        // A process that a test has left behind may keep the pipe open.
        std::iter::from_fn(|| lines.recv_timeout(OUTPUT_TIMEOUT).ok()).for_each(read);

        let folder = self.target.join("durations");
        let table = durations.table(&job.title(), started.elapsed(), test_threads(job));
        fs::create_dir_all(&folder)?;
        fs::write(folder.join(format!("{name}.tsv")), table)?;

        Ok(match exit {
            Exit::Success if findings.not_measurable.is_empty() => Verdict::Passed,
            Exit::Success => Verdict::NotMeasurable(findings.not_measurable.join("; ")),
            Exit::Failure(status) => Verdict::Failed(format!("failed ({status}){}", hidden.hint())),
            Exit::TimedOut => Verdict::Failed(format!("hung for {} s", silence_max.as_secs())),
        })
    }

    fn command(&self, job: &Job<'_>) -> Command {
        let niceness = if job.turn() == Turn::Computes { COMPUTING_NICENESS } else { "0" };
        let mut command = self.checkout.command_for_builds("nice");
        command.args(["-n", niceness, "sh", "-c", &job.command()]);
        command.env("CARGO_TARGET_DIR", &self.target).env("RUST_TEST_THREADS", test_threads(job).to_string());

        let server = self.target.join("debug/alphorn");
        if !is_cargo(job) {
            command.env("ALPHORN_BIN", server).env("ALPHORN_CLUSTER", self.target.join("debug/cluster"));
        } else if self.builds_programs && !job.step.quick && env::var_os("ALPHORN_BIN").is_none() {
            // Otherwise a Rust test builds the server itself, and would wait for the compiler of another step.
            command.env("ALPHORN_BIN", server);
        }
        command
    }
}

fn is_cargo(job: &Job<'_>) -> bool {
    job.step.run.starts_with("cargo ")
}

fn test_threads(job: &Job<'_>) -> usize {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let chosen = env::var_os("RUST_TEST_THREADS").and_then(|threads| threads.to_str()?.parse().ok());
    chosen.unwrap_or(if is_cargo(job) { (cores * TESTS_PER_CORE).min(TEST_THREADS_MAX) } else { cores })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalogue::Catalogue;
    use crate::ci::changes::Graph;

    const SMALL_MACHINE: &str = "run = 'echo NOT MEASURABLE two cores'";
    const MISSING_PROGRAM: &str = "run = 'false', needs = 'sh no-such-program'";
    const NEEDS: &str = "needs = { sh = { check = 'true' }, no-such-program = {}, date = {} }";

    /// Returns the verdict on a step with these fields, and the durations that it has recorded.
    fn judge(fields: &str, is_ci: bool, may_skip: &[String]) -> (String, String) {
        let folder = tempfile::tempdir().unwrap();
        // With this turn, its output has a label. Otherwise the step `unit` would take these lines for its own.
        let text = format!("steps = [{{ name = 'step', turn = 'waits', {fields} }}]\n{NEEDS}");
        let catalogue = Catalogue::parse(&text).unwrap();
        let checkout = Checkout::at(folder.path());
        let runner = Runner {
            checkout: &checkout,
            needs: Needs { checkout: &checkout, catalogue: &catalogue },
            target: folder.path().to_owned(),
            passes: Passes::default(),
            builds_programs: false,
            has_current_programs: AtomicBool::new(false),
            is_ci,
            may_skip,
        };
        let verdict = runner.judge(&Job::whole(&catalogue.steps[0])).unwrap().verdict;
        (
            verdict.to_string(),
            fs::read_to_string(folder.path().join("durations/step.tsv")).unwrap_or_default(),
        )
    }

    #[test]
    fn only_a_step_that_was_judged_passes() {
        for (fields, expected) in [
            ("run = 'true'", "passed"),
            ("run = 'echo NOT MEASURABLE two cores; false'", "failed (exit status: 1)"),
            (SMALL_MACHINE, "not measurable here: two cores"),
            (MISSING_PROGRAM, "skipped, needs no-such-program"),
        ] {
            assert_eq!(judge(fields, false, &[]).0, expected);
        }
    }

    #[test]
    fn a_step_cannot_use_an_installed_program_that_it_does_not_declare() {
        let verdict =
            |needs| judge(&format!("run = 'date', tiers = ['usual'], needs = '{needs}'"), false, &[]).0;

        assert_eq!(verdict("date"), "passed");
        assert_eq!(
            verdict(""),
            "failed (exit status: 127), and started what its needs in tests/catalogue.toml lack: date"
        );
    }

    #[test]
    fn ci_skips_only_the_steps_that_it_names() {
        for fields in [SMALL_MACHINE, MISSING_PROGRAM] {
            assert!(judge(fields, true, &["other".to_owned()]).0.starts_with("failed, because CI"));
            assert_eq!(judge(fields, true, &["step".to_owned()]).0, judge(fields, false, &[]).0);
        }
    }

    #[test]
    fn a_pass_is_not_remembered_after_a_failed_build() {
        let is_remembered = |build: &str| {
            let root = tempfile::tempdir().unwrap();
            let target = tempfile::tempdir().unwrap();
            let checkout = Checkout::at(root.path());
            checkout.git(&["init"]).unwrap();
            fs::write(root.path().join("Cargo.toml"), "[workspace]").unwrap();

            let text = format!(
                "steps = [{{ name = 'programs', run = '{build}' }}, {{ name = 'suite', run = 'true' }}]"
            );
            let catalogue = Catalogue::parse(&text).unwrap();
            let jobs: Vec<_> = catalogue.steps.iter().map(Job::whole).collect();
            let graph = Graph::read(&checkout, &catalogue).unwrap();
            let runner = Runner {
                checkout: &checkout,
                needs: Needs { checkout: &checkout, catalogue: &catalogue },
                target: target.path().to_owned(),
                passes: Passes::open(&checkout, &graph, &jobs, target.path()).unwrap(),
                builds_programs: true,
                has_current_programs: AtomicBool::new(true),
                is_ci: false,
                may_skip: &[],
            };

            for job in &jobs {
                runner.judge(job).unwrap();
            }
            runner.passes.contains("suite")
        };

        assert!(is_remembered("true"));
        assert!(!is_remembered("false"));
    }

    #[test]
    fn the_durations_of_a_step_and_its_tests_are_recorded() {
        let (_, table) = judge("run = 'echo running 1 test; echo test a ... ok'", false, &[]);
        assert!(table.contains("\tstep\n") && table.contains("\ta\n"), "{table}");
    }
}
