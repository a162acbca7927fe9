//! `cargo xtask ci`: runs a tier of tests and checks, and prints their results and durations.

mod changes;
mod output;
mod steps;
mod suites;

use std::fmt;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};

use crate::checkout::Checkout;
use crate::ci::output::Findings;
use crate::ci::steps::{Step, Work};
use crate::ci::suites::{Progress, Share};
use crate::dependencies;
use crate::nats;
use crate::processes::{Exit, run_watched};
use crate::tidy;

const USAGE: &str = "\
usage: ./test [--full | --changed | --all | --suites I/N] [--quick] [--only STEP] [--list]

Runs the unit tests, the capabilities and the main browser journeys.

  --full        also run the linters, fuzzing, the drills and more browser tests, as CI does
  --changed     run those steps of --full that the changes since the upstream branch can affect
  --all         also run the suites with other programs, for several hours. Steps that have passed with the
                same files are not repeated, and suites whose programs are missing are skipped
  --suites I/N  run share I of N of the suites that --all adds, so that N machines can divide them
  --quick       skip the steps that build and run a whole server
  --only STEP   run only this step, of any tier; can be repeated
  --list        print the steps and what they run
";

/// Most tests wait for a server most of the time.
const TESTS_PER_CORE: usize = 2;

/// How long to wait for the rest of the output of a step that has ended.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Default, PartialEq, Eq)]
enum Scope {
    Changed,
    #[default]
    Usual,
    Full,
    All,
    Suites(Share),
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
                "--full" => options.scope = Scope::Full,
                "--all" => options.scope = Scope::All,
                "--suites" => {
                    options.scope = Scope::Suites(Share::parse(args.next().map_or("", String::as_str))?);
                }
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
            bail!("unknown step `{unknown}`: `./test --all --list` shows the steps");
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
    findings: Findings,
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
        Scope::Changed => changes::select(steps::full(), &changes::changed_files(checkout)?),
        _ if !options.only.is_empty() => steps::every().into_iter().chain(suites::all()).collect(),
        Scope::Suites(share) => share.steps(),
        Scope::Usual => steps::usual(),
        Scope::Full => steps::full(),
        Scope::All => steps::full().into_iter().chain(suites::all()).collect(),
    })?;
    if options.list {
        for step in &steps {
            println!("{:20} {}", step.name, step.describe());
        }
        return Ok(true);
    }
    let progress = (options.scope == Scope::All).then(|| Progress::open(checkout)).transpose()?;

    let started = Instant::now();
    let outcomes = run_all(&steps, |step| judge(checkout, step, progress.as_ref()))?;
    print_summary(&outcomes, started.elapsed());
    Ok(!outcomes.iter().any(|outcome| matches!(outcome.verdict, Verdict::Failed(_))))
}

/// Starts the steps in their order. The results of those in the background come last.
fn run_all<T: Send>(steps: &[Step], run: impl Fn(&Step) -> Result<T> + Sync) -> Result<Vec<T>> {
    std::thread::scope(|scope| {
        let mut results = Vec::new();
        let mut background = Vec::new();
        for step in steps {
            match step.work {
                Work::BackgroundCargo(_) => background.push(scope.spawn(|| run(step))),
                _ => results.push(run(step)?),
            }
        }

        for thread in background {
            results.push(thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?);
        }
        Ok(results)
    })
}

/// Runs a step unless it has passed earlier or lacks a program.
fn judge(checkout: &Checkout, step: &Step, progress: Option<&Progress>) -> Result<Outcome> {
    let is_ci = std::env::var_os("CI").is_some_and(|value| value == "true");
    println!("\n=== {}: {}", step.name, step.describe());
    let started = Instant::now();
    let mut findings = Findings::default();
    let missing = suites::missing(checkout, step);
    let verdict = if progress.is_some_and(|progress| progress.has_passed(step)) {
        Verdict::PassedEarlier
    } else if missing.is_empty() {
        let failure = run_step(checkout, step, &mut findings);
        failure.unwrap_or_else(|error| Some(format!("{error:#}"))).map_or(Verdict::Passed, Verdict::Failed)
    } else if is_ci {
        Verdict::Failed(format!("needs {}, and CI skips nothing", missing.join(", ")))
    } else {
        Verdict::Skipped(missing.join(", "))
    };
    if let (Some(progress), Verdict::Passed) = (progress, &verdict)
        && findings.skipped.is_empty()
    {
        progress.record(step)?;
    }
    let duration = started.elapsed();
    println!("=== {}: {verdict} after {:.1} s", step.name, duration.as_secs_f64());
    Ok(Outcome { step: step.name, duration, verdict, findings })
}

/// Runs a step, and returns why it failed. Later steps run even if it fails.
fn run_step(checkout: &Checkout, step: &Step, findings: &mut Findings) -> Result<Option<String>> {
    let mut command = match &step.work {
        Work::Tidy => return Ok((!tidy::run(checkout)?).then(|| "there are findings".to_owned())),
        Work::Licences => {
            return Ok((!dependencies::check_licences(checkout)).then(|| "cargo-deny failed".to_owned()));
        }
        Work::Nats => return Ok((!nats::run(&[])?).then(|| "there is no NATS server".to_owned())),
        Work::Cargo(args) => {
            let mut command = checkout.cargo();
            command.args(*args).args(step.filters.first().map(|_| "--")).args(&step.filters);
            if std::env::var_os("RUST_TEST_THREADS").is_none() {
                let cores = std::thread::available_parallelism().map_or(1, usize::from);
                command.env("RUST_TEST_THREADS", (cores * TESTS_PER_CORE).min(16).to_string());
            }
            command
        }
        Work::BackgroundCargo(args) => {
            let mut command = checkout.command_for_builds("nice");
            command.args(["-n", "19"]).arg(checkout.cargo().get_program()).args(*args);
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
            let (mut command, target) = (checkout.command("web/ci.sh"), checkout.target_folder()?);
            command.arg(part).env("CARGO_TARGET_DIR", target);
            command
        }
    };
    let (reader, writer) = std::io::pipe()?;
    let lines = output::watch(reader, std::io::stdout());
    let has_printed = || lines.try_iter().inspect(|line| findings.read(line)).count() > 0;
    let exit = run_watched(command.stdout(writer), step.silence_max, has_printed)?;
    drop(command);
    // A process that a test has left behind may keep the pipe open.
    std::iter::from_fn(|| lines.recv_timeout(OUTPUT_TIMEOUT).ok()).for_each(|line| findings.read(&line));
    Ok(match exit {
        Exit::Success => None,
        Exit::Failure(status) => Some(format!("failed ({status})")),
        Exit::TimedOut => Some(format!("hung for {} s", step.silence_max.as_secs())),
    })
}

fn print_summary(outcomes: &[Outcome], total: Duration) {
    for Outcome { step, verdict, findings, .. } in outcomes {
        if matches!(verdict, Verdict::Failed(_)) && !findings.messages.is_empty() {
            println!("\n=== messages of failed tests in {step}\n{}", findings.messages.join("\n"));
        }
    }
    println!("\n=== summary");
    for Outcome { step, duration, verdict, findings } in outcomes {
        println!("{step:20} {:7.1} s  {verdict}", duration.as_secs_f64());
        findings.skipped.iter().for_each(|test| println!("  skipped {test}"));
        findings.unfinished.iter().for_each(|test| println!("  never ended: {test}"));
    }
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
        assert!(options(&["--only", "nonsense"]).unwrap().unwrap().select(steps::full()).is_err());
        assert_eq!(options(&["--help"]).unwrap(), None);
    }

    #[test]
    fn quick_skips_slow_steps_and_only_selects_steps() {
        let quick = options(&["--quick"]).unwrap().unwrap().select(steps::full()).unwrap();
        assert!(quick.iter().all(|step| !step.slow));
        assert!(quick.iter().any(|step| step.name == "unit"));
        let only = options(&["--only", "tidy"]).unwrap().unwrap().select(steps::full()).unwrap();
        assert_eq!(only.iter().map(|step| step.name).collect::<Vec<_>>(), ["tidy"]);
    }

    #[test]
    fn a_step_in_the_background_is_awaited_and_reported() {
        let steps = options(&["--only", "clippy", "--only", "outage"])
            .unwrap()
            .unwrap()
            .select(steps::full())
            .unwrap();
        assert_eq!(steps[0].name, "clippy");
        assert_eq!(run_all(&steps, |step| Ok(step.name)).unwrap(), ["outage", "clippy"]);
    }

    #[test]
    fn step_names_are_unique() {
        let mut names: Vec<_> =
            steps::every().into_iter().chain(suites::all()).map(|step| step.name).collect();
        names.sort_unstable();
        let count = names.len();
        names.dedup();
        assert_eq!(names.len(), count);
    }
}
