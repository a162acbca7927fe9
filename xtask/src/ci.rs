//! `cargo xtask ci`: runs all checks that a change must pass, and prints their results and durations.

mod changes;
mod failures;
mod steps;
mod suites;

use std::fmt;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};

use crate::checkout::Checkout;
use crate::ci::steps::{Step, Work};
use crate::ci::suites::Progress;
use crate::nats;
use crate::processes::{Exit, run_with_timeout};
use crate::tidy;

const USAGE: &str = "\
usage: cargo xtask ci [--changed | --all] [--quick] [--only STEP] [--list]

  --changed     run only what the changes since the upstream branch can affect
  --all         also run the suites with other programs, for several hours. Steps that have passed with the
                same files are not repeated, and suites whose programs are missing are skipped
  --quick       skip the steps that build and run a whole server
  --only STEP   run only this step; can be repeated
  --list        print the steps and what they run
";

/// The time limit of the whole run. Steps that exceed it are killed, so that the summary is always printed.
const RUN_TIMEOUT: Duration = Duration::from_secs(80 * 60);

/// How long to wait for the rest of the output of a step that has ended.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Default, PartialEq, Eq)]
enum Scope {
    Changed,
    #[default]
    Usual,
    All,
}

#[derive(Debug, Default, PartialEq, Eq)]
struct Options {
    scope: Scope,
    quick: bool,
    list: bool,
    only: Vec<String>,
}

impl Options {
    /// Returns `None` if the user asks for help.
    fn parse(args: &[String]) -> Result<Option<Options>> {
        let mut options = Options::default();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            match arg.as_str() {
                "--changed" => options.scope = Scope::Changed,
                "--all" => options.scope = Scope::All,
                "--quick" => options.quick = true,
                "--list" => options.list = true,
                "--only" => match args.next() {
                    Some(step) => options.only.push(step.clone()),
                    None => bail!("--only needs the name of a step"),
                },
                "--help" | "-h" => return Ok(None),
                other => bail!("unknown option `{other}`\n\n{USAGE}"),
            }
        }
        Ok(Some(options))
    }

    fn select(&self, steps: Vec<Step>) -> Result<Vec<Step>> {
        if let Some(unknown) = self.only.iter().find(|name| steps.iter().all(|step| step.name != **name)) {
            bail!("unknown step `{unknown}`: `cargo xtask ci --list` shows the steps");
        }
        let wanted = |step: &Step| {
            if self.only.is_empty() {
                !(self.quick && step.slow)
            } else {
                self.only.iter().any(|name| name == step.name)
            }
        };
        Ok(steps.into_iter().filter(wanted).collect())
    }
}

struct Outcome {
    step: &'static str,
    duration: Duration,
    verdict: Verdict,
}

enum Verdict {
    Passed,
    PassedEarlier,
    Skipped(String),
    Failed(String),
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed => f.write_str("passed"),
            Self::PassedEarlier => f.write_str("passed in an earlier run"),
            Self::Skipped(missing) => write!(f, "skipped, needs {missing}"),
            Self::Failed(cause) => f.write_str(cause),
        }
    }
}

pub(crate) fn run(checkout: &Checkout, args: &[String]) -> Result<bool> {
    let Some(options) = Options::parse(args)? else {
        print!("{USAGE}");
        return Ok(true);
    };
    let steps = options.select(match options.scope {
        Scope::Changed => changes::select(steps::all(), &changes::changed_files(checkout)?),
        Scope::Usual => steps::all(),
        Scope::All => steps::all().into_iter().chain(suites::all()).collect(),
    })?;
    if options.list {
        for step in &steps {
            println!("{:14} {}", step.name, step.describe());
        }
        return Ok(true);
    }
    let progress = (options.scope == Scope::All).then(|| Progress::open(checkout)).transpose()?;
    let deadline = progress.is_none().then(|| Instant::now() + RUN_TIMEOUT);
    let (mut outcomes, mut panics) = (Vec::new(), Vec::new());
    for step in &steps {
        println!("\n=== {}: {}", step.name, step.describe());
        let started = Instant::now();
        let timeout =
            deadline.map_or(step.timeout, |end| step.timeout.min(end.saturating_duration_since(started)));
        let missing = suites::missing(checkout, step);
        let verdict = if progress.as_ref().is_some_and(|progress| progress.has_passed(step)) {
            Verdict::PassedEarlier
        } else if missing.is_empty() {
            let failure = run_step(checkout, step, timeout, &mut panics);
            failure
                .unwrap_or_else(|error| Some(format!("{error:#}")))
                .map_or(Verdict::Passed, Verdict::Failed)
        } else {
            Verdict::Skipped(missing.join(", "))
        };
        if let (Some(progress), Verdict::Passed) = (&progress, &verdict) {
            progress.record(step)?;
        }
        let duration = started.elapsed();
        println!("=== {}: {verdict} after {:.1} s", step.name, duration.as_secs_f64());
        outcomes.push(Outcome { step: step.name, duration, verdict });
    }
    if !panics.is_empty() {
        println!("\n=== messages of failed tests\n{}", panics.join("\n"));
    }
    print_summary(&outcomes);
    Ok(!outcomes.iter().any(|outcome| matches!(outcome.verdict, Verdict::Failed(_))))
}

/// Runs a step, and returns why it failed. Later steps run even if it fails. The messages of its failed tests are
/// added to `panics`.
fn run_step(
    checkout: &Checkout,
    step: &Step,
    timeout: Duration,
    panics: &mut Vec<String>,
) -> Result<Option<String>> {
    let mut command = match &step.work {
        Work::Tidy => return Ok((!tidy::run(checkout)?).then(|| "there are findings".to_owned())),
        Work::Nats => return Ok((!nats::run(&[])?).then(|| "there is no NATS server".to_owned())),
        Work::Cargo(args) => {
            let mut command = checkout.cargo();
            command.args(*args).args(step.filters.first().map(|_| "--")).args(&step.filters);
            command
        }
        Work::Shell(line) => {
            let (mut command, target) = (checkout.command_for_builds("sh"), checkout.target_folder()?);
            command
                .args(["-c", line])
                .env("ALPHORN_BIN", target.join("debug/alphorn"))
                .env("ALPHORN_CLUSTER", target.join("debug/cluster"))
                .env("CARGO_TARGET_DIR", target);
            command
        }
        Work::Program(name, args) => {
            let program = checkout.target_folder()?.join("debug").join(name);
            let mut command = checkout.command(&program.to_string_lossy());
            command.args(*args);
            command
        }
        Work::Web(part) => {
            let mut command = checkout.command("web/ci.sh");
            command.arg(part).env("CARGO_TARGET_DIR", checkout.target_folder()?);
            command
        }
    };
    let (reader, writer) = std::io::pipe()?;
    let lines = failures::watch(reader, std::io::stdout());
    let exit = run_with_timeout(command.stdout(writer), timeout)?;
    drop(command);
    // A process that a test has left behind may keep the pipe open.
    let lines: Vec<_> = std::iter::from_fn(|| lines.recv_timeout(OUTPUT_TIMEOUT).ok()).collect();
    if exit != Exit::Success {
        panics.extend(lines);
    }
    Ok(match exit {
        Exit::Success => None,
        Exit::Failure(status) => Some(format!("failed ({status})")),
        Exit::TimedOut => Some(format!("timed out after {} s", timeout.as_secs())),
    })
}

fn print_summary(outcomes: &[Outcome]) {
    println!("\n=== summary");
    for Outcome { step, duration, verdict } in outcomes {
        println!("{step:14} {:7.1} s  {verdict}", duration.as_secs_f64());
    }
    let total: Duration = outcomes.iter().map(|outcome| outcome.duration).sum();
    let failed = outcomes.iter().filter(|outcome| matches!(outcome.verdict, Verdict::Failed(_))).count();
    let skipped = outcomes.iter().filter(|outcome| matches!(outcome.verdict, Verdict::Skipped(_))).count();
    println!(
        "ci: {} steps, {failed} failed, {skipped} skipped, {:.1} s",
        outcomes.len(),
        total.as_secs_f64()
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(args: &[&str]) -> Result<Option<Options>> {
        Options::parse(&args.iter().map(|arg| (*arg).to_owned()).collect::<Vec<_>>())
    }

    #[test]
    fn unknown_options_and_steps_are_refused() {
        assert!(options(&["--fast"]).is_err());
        assert!(options(&["--only"]).is_err());
        assert!(options(&["--only", "nonsense"]).unwrap().unwrap().select(steps::all()).is_err());
        assert_eq!(options(&["--help"]).unwrap(), None);
    }

    #[test]
    fn quick_skips_slow_steps_and_only_selects_steps() {
        let quick = options(&["--quick"]).unwrap().unwrap().select(steps::all()).unwrap();
        assert!(quick.iter().all(|step| !step.slow));
        assert!(quick.iter().any(|step| step.name == "unit"));
        let only = options(&["--only", "tidy"]).unwrap().unwrap().select(steps::all()).unwrap();
        assert_eq!(only.iter().map(|step| step.name).collect::<Vec<_>>(), ["tidy"]);
    }

    #[test]
    fn step_names_are_unique() {
        let mut names: Vec<_> = steps::all().into_iter().chain(suites::all()).map(|step| step.name).collect();
        names.sort_unstable();
        let count = names.len();
        names.dedup();
        assert_eq!(names.len(), count);
    }
}
