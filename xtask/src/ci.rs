//! `cargo xtask ci`: selects steps from the catalogue, runs them, and prints their results and durations.

mod changes;
mod durations;
mod hidden_programs;
mod needs;
mod output;
mod passes;
mod runner;
mod schedule;

use std::env;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use crate::catalogue::{Catalogue, Step, Tier};
use crate::checkout::Checkout;
use crate::ci::changes::Graph;
use crate::ci::needs::Needs;
use crate::ci::passes::Passes;
use crate::ci::runner::{Outcome, Runner, Verdict};
use crate::ci::schedule::Job;

const USAGE: &str = "\
usage: ./test [--linters | --full | --changed | --all | --suites I/N] [--quick] [--only STEP] [--may-skip STEP] [--list | --install]
       ./test --replay A..B

Runs the unit tests, the capabilities and the main browser journeys. tests/catalogue.toml lists all tests and
what they need. What is missing for the selected steps is installed first.

  --linters        also run the linters and type checkers, as CI does
  --full           also run the linters, fuzzing, the drills and more browser tests
  --changed        run the tests that the changes since the upstream branch can affect, or without such a
                   branch, the changes since the last commit
  --all            also run the suites with other programs, for several hours. A step that has passed is not
                   repeated until something that it depends on changes. Services are installed only with CI=true
  --suites I/N     run share I of N of the suites that --all adds, so that N machines can divide them
  --quick          skip the steps that build and run a whole server
  --only STEP      run only this step, of any tier; can be repeated
  --may-skip STEP  with CI=true, accept that this step is skipped or not measurable; can be repeated
  --list           print the steps, what they run and what they need
  --install        only install what the steps need
  --replay A..B    print what --changed selects for each of these commits
";

const PROGRAMS: &str = "programs";

/// The steps that provide what a test of the whole server needs.
const PREPARATION: [&str; 3] = ["nats", "client", PROGRAMS];

#[derive(Debug, Default, PartialEq, Eq)]
enum Scope {
    Changed,
    #[default]
    Usual,
    Linters,
    Full,
    All,
    /// The suites of one of several machines. `number` is from 1 to `count`.
    Suites {
        number: usize,
        count: usize,
    },
}

impl Scope {
    fn parse_share(text: &str) -> Result<Self> {
        match text.split_once('/').map(|(number, count)| (number.parse(), count.parse())) {
            Some((Ok(number), Ok(count))) if (1..=count).contains(&number) => {
                Ok(Self::Suites { number, count })
            }
            _ => bail!("expected a share such as 2/8 after --suites, found `{text}`"),
        }
    }
}

/// What happens with the selected steps.
#[derive(Debug, Default, PartialEq, Eq)]
enum Action {
    List,
    Install,
    #[default]
    Run,
}

#[derive(Debug, Default, PartialEq, Eq)]
struct Options {
    scope: Scope,
    quick: bool,
    action: Action,
    only: Vec<String>,
    may_skip: Vec<String>,
    replay: Option<String>,
}

impl Options {
    /// Returns `None` if the user asks for help.
    fn parse(args: &[String]) -> Result<Option<Options>> {
        let mut options = Options::default();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            let mut value = |what| args.next().cloned().with_context(|| format!("{arg} needs {what}"));
            match arg.as_str() {
                "--changed" => options.scope = Scope::Changed,
                "--linters" => options.scope = Scope::Linters,
                "--full" => options.scope = Scope::Full,
                "--all" => options.scope = Scope::All,
                "--suites" => options.scope = Scope::parse_share(&value("a share such as 2/8")?)?,
                "--quick" => options.quick = true,
                "--list" => options.action = Action::List,
                "--install" => options.action = Action::Install,
                "--only" => options.only.push(value("the name of a step")?),
                "--may-skip" => options.may_skip.push(value("the name of a step")?),
                "--replay" => options.replay = Some(value("a range of commits")?),
                "--help" | "-h" => return Ok(None),
                step if !step.starts_with('-') => bail!("to run a single step, use `--only {step}`"),
                other => bail!("unknown option `{other}`\n\n{USAGE}"),
            }
        }
        Ok(Some(options))
    }

    fn select<'a>(&self, checkout: &Checkout, catalogue: &'a Catalogue) -> Result<Vec<Job<'a>>> {
        let is_known = |name: &String| catalogue.steps.iter().any(|step| step.name == *name);
        if let Some(unknown) = self.only.iter().chain(&self.may_skip).find(|name| !is_known(name)) {
            bail!("unknown step `{unknown}`: `./test --all --list` shows the steps");
        }

        let whole = |wanted: fn(&Step) -> bool| {
            catalogue.steps.iter().filter(move |step| wanted(step)).map(Job::whole)
        };
        let mut jobs = match self.scope {
            Scope::Changed => {
                let (files, earlier) = changes::since_upstream(checkout)?;
                let graph = Graph::read(checkout, catalogue)?;
                let changes: Vec<_> = files.iter().map(|file| graph.change(file)).collect();
                eprintln!("{}", changes::summary(&changes));
                prepared(catalogue, graph.select(&changes, earlier.as_ref()))
            }
            _ if !self.only.is_empty() => whole(|_| true).collect(),
            Scope::Suites { number, count } => {
                prepared(catalogue, whole(Step::is_suite).skip(number - 1).step_by(count).collect())
            }
            Scope::Usual => whole(|step| step.tiers.contains(&Tier::Usual)).collect(),
            Scope::Linters => {
                whole(|step| step.tiers.contains(&Tier::Usual) || step.tiers.contains(&Tier::Linters))
                    .collect()
            }
            Scope::Full => whole(|step| step.tiers.contains(&Tier::Full)).collect(),
            Scope::All => whole(|step| step.tiers.contains(&Tier::Full) || step.is_suite()).collect(),
        };

        if !self.only.is_empty() {
            jobs.retain(|job| self.only.contains(&job.step.name));
            if jobs.is_empty() {
                bail!("the changes do not affect {}: run it without --changed", self.only.join(" or "));
            }
        } else if self.quick {
            jobs.retain(|job| job.step.quick);
        }
        Ok(jobs)
    }
}

/// Adds the preparation, if one of the jobs runs the server.
fn prepared<'a>(catalogue: &'a Catalogue, mut jobs: Vec<Job<'a>>) -> Vec<Job<'a>> {
    if jobs.iter().any(|job| !job.step.quick && job.step.uses_server()) {
        let is_preparation = |step: &Step| PREPARATION.contains(&step.name.as_str());
        jobs.retain(|job| !is_preparation(job.step));
        jobs.extend(catalogue.steps.iter().filter(|step| is_preparation(step)).map(Job::whole));
        jobs.sort_by_key(|job| catalogue.steps.iter().position(|step| step.name == job.step.name));
    }
    jobs
}

pub(crate) fn run(checkout: &Checkout, args: &[String]) -> Result<bool> {
    let Some(options) = Options::parse(args)? else {
        print!("{USAGE}");
        return Ok(true);
    };
    let catalogue = Catalogue::read(checkout)?;
    if let Some(range) = &options.replay {
        changes::replay(checkout, &Graph::read(checkout, &catalogue)?, range)?;
        return Ok(true);
    }

    let jobs = options.select(checkout, &catalogue)?;
    if options.action == Action::List {
        jobs.iter().for_each(print_job);
        return Ok(true);
    }

    let is_ci = env::var_os("CI").is_some_and(|value| value == "true");
    let needs = Needs { checkout, catalogue: &catalogue };
    needs.install(&jobs, is_ci)?;
    if options.action == Action::Install {
        return Ok(true);
    }

    let target = checkout.target_folder()?;
    let passes = match options.scope {
        Scope::All => {
            Passes::open(checkout, &Graph::read(checkout, &catalogue)?, &jobs, &target.join("passed"))?
        }
        _ => Passes::default(),
    };
    let builds_programs = jobs.iter().any(|job| job.step.name == PROGRAMS);
    let runner = Runner {
        checkout,
        needs,
        target,
        passes,
        builds_programs,
        has_current_programs: AtomicBool::new(builds_programs),
        is_ci,
        may_skip: &options.may_skip,
    };

    let started = Instant::now();
    let outcomes = schedule::run_all(&jobs, |job| runner.judge(job))?;
    print_summary(&outcomes, started.elapsed());
    Ok(!outcomes.iter().any(|outcome| matches!(outcome.verdict, Verdict::Failed(_))))
}

fn print_job(job: &Job<'_>) {
    println!("{:20} {}", job.step.name, job.command());
    let needs = Vec::from_iter(job.needs());
    if !needs.is_empty() {
        println!("{:20} needs {}", "", needs.join(" "));
    }
}

fn print_summary(outcomes: &[Outcome], total: Duration) {
    for Outcome { title, verdict, findings, .. } in outcomes {
        if matches!(verdict, Verdict::Failed(_)) && !findings.messages.is_empty() {
            println!("\n=== messages of failed tests in {title}\n{}", findings.messages.join("\n"));
        }
        // GitHub shows this on the page of the run.
        if verdict.is_open() && env::var_os("GITHUB_ACTIONS").is_some() {
            println!("::warning::{title}: {verdict}");
        }
    }

    println!("\n=== summary");
    for Outcome { title, duration, verdict, findings } in outcomes {
        println!("{title:20} {:7.1} s  {verdict}", duration.as_secs_f64());
        findings.skipped.iter().for_each(|test| println!("  skipped {test}"));
        findings.unfinished.iter().for_each(|test| println!("  never ended: {test}"));
    }

    let count = |is: fn(&Verdict) -> bool| outcomes.iter().filter(|outcome| is(&outcome.verdict)).count();
    println!(
        "ci: {} steps, {} failed, {} skipped, {} not measurable here, {:.1} s",
        outcomes.len(),
        count(|verdict| matches!(verdict, Verdict::Failed(_))),
        count(|verdict| matches!(verdict, Verdict::Skipped(_))),
        count(|verdict| matches!(verdict, Verdict::NotMeasurable(_))),
        total.as_secs_f64()
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the names of the steps that these options select.
    fn select(args: &str) -> Result<Vec<String>> {
        let checkout = Checkout::find()?;
        let args: Vec<_> = args.split_whitespace().map(str::to_owned).collect();
        let options = Options::parse(&args)?.context("help")?;
        let catalogue = Catalogue::read(&checkout)?;
        Ok(options.select(&checkout, &catalogue)?.iter().map(|job| job.step.name.clone()).collect())
    }

    #[test]
    fn unknown_options_steps_and_shares_are_refused() {
        for args in ["--fast", "--only", "--only nonsense", "--may-skip nonsense", "--suites"] {
            assert!(select(args).is_err(), "{args}");
        }
        for share in ["3", "0/3", "4/3", "1/0"] {
            assert!(select(&format!("--suites {share}")).is_err(), "{share}");
        }
        assert_eq!(Options::parse(&["--help".to_owned()]).unwrap(), None);
    }

    #[test]
    fn quick_skips_slow_steps_and_only_selects_steps() {
        assert_eq!(select("--quick").unwrap(), ["nats", "client", "web-unit", "unit", "packages"]);
        assert_eq!(select("--only sdks --only tidy").unwrap(), ["tidy", "sdks"]);
    }

    #[test]
    fn the_linters_are_added_to_the_usual_steps() {
        let (usual, mut added) = (select("").unwrap(), select("--linters").unwrap());
        assert!(usual.iter().all(|step| added.contains(step)));

        added.retain(|step| !usual.contains(step));
        assert_eq!(added, ["format", "tidy", "web", "scripts", "licences", "switches", "clippy"]);
    }

    #[test]
    fn the_shares_contain_each_suite_once_after_the_preparation() {
        let mut steps = select("--full").unwrap();
        for number in 1..=3 {
            let share = select(&format!("--suites {number}/3")).unwrap();
            assert_eq!(share[..PREPARATION.len()], PREPARATION);
            steps.extend_from_slice(&share[PREPARATION.len()..]);
        }

        let mut all = select("--all").unwrap();
        all.sort();
        steps.sort();
        assert_eq!(steps, all);
    }
}
