//! The steps of `cargo xtask ci`, cheap ones first.

use std::time::Duration;

/// A check that must pass.
pub(super) struct Step {
    pub(super) name: &'static str,
    /// Whether `--quick` skips it.
    pub(super) slow: bool,
    pub(super) work: Work,
    /// The time after which it is killed.
    pub(super) timeout: Duration,
    /// The programs without which it is skipped.
    pub(super) needs: &'static str,
    /// If there are any, only the tests whose names contain one of them are run.
    pub(super) filters: Vec<String>,
}

/// What a step does.
pub(super) enum Work {
    /// `cargo xtask tidy`, in this process.
    Tidy,
    /// `cargo xtask nats`, in this process. Cluster tests need a NATS server, but do not download it.
    Nats,
    /// Cargo with these arguments.
    Cargo(&'static [&'static str]),
    /// A program that the step `programs` has built, with its arguments.
    Program(&'static str, &'static [&'static str]),
    /// `web/ci.sh` with this argument.
    Web(&'static str),
    /// A command of the shell.
    Shell(&'static str),
}

impl Step {
    pub(super) const fn new(name: &'static str, slow: bool, timeout: Duration, work: Work) -> Self {
        Self { name, slow, work, timeout, needs: "", filters: Vec::new() }
    }

    pub(super) fn describe(&self) -> String {
        match &self.work {
            Work::Tidy => "cargo xtask tidy".to_owned(),
            Work::Nats => "cargo xtask nats".to_owned(),
            Work::Cargo(args) if self.filters.is_empty() => format!("cargo {}", args.join(" ")),
            Work::Cargo(args) => format!("cargo {} -- {}", args.join(" "), self.filters.join(" ")),
            Work::Shell(command) => (*command).to_owned(),
            Work::Program(name, args) => format!("{name} {}", args.join(" ")),
            Work::Web(part) => format!("web/ci.sh {part}"),
        }
    }
}

/// Runs the test programs in the folders `tests` of the packages.
const PACKAGE_TESTS: &[&str] = &[
    "test",
    "--workspace",
    "--locked",
    "--no-fail-fast",
    "--test=commands",
    "--test=federated",
    "--test=finding",
    "--test=garbage_collection",
    "--test=journal_merge",
    "--test=process",
    "--test=rules",
    "--test=setup",
    "--test=simulated",
];

/// All steps select the whole workspace with its dev-dependencies (`--examples` does that for builds). Any other
/// selection enables other features of dependencies, and cargo would compile most packages again.
pub(super) fn all() -> Vec<Step> {
    let step =
        |name, slow, minutes: u64, work| Step::new(name, slow, Duration::from_secs(minutes * 60), work);
    let cargo = |name, slow, minutes, args| step(name, slow, minutes, Work::Cargo(args));
    vec![
        cargo("format", false, 2, &["fmt", "--all", "--check"]),
        step("tidy", false, 2, Work::Tidy),
        step("scripts", false, 5, Work::Shell("xtask/check-scripts")),
        step("nats", false, 10, Work::Nats),
        // This step must run before the program is built, because the program contains the web client.
        step("web", false, 10, Work::Web("check")),
        cargo(
            "clippy",
            false,
            20,
            &["clippy", "--workspace", "--all-targets", "--locked", "--quiet", "--", "-D", "warnings"],
        ),
        cargo("unit", false, 25, &["test", "--workspace", "--locked", "--lib", "--bins", "--no-fail-fast"]),
        cargo("examples", false, 10, &["test", "--workspace", "--locked", "--doc"]),
        cargo("packages", false, 15, PACKAGE_TESTS),
        cargo("programs", true, 20, &["build", "--workspace", "--bins", "--examples", "--locked"]),
        step("fuzz", true, 10, Work::Program("alphorn-fuzz", &["all", "--seconds", "3"])),
        cargo("capabilities", true, 30, &["test", "--workspace", "--locked", "--test=capabilities"]),
        step("web-e2e", true, 50, Work::Web("e2e")),
        cargo("drills", true, 15, &["test", "--workspace", "--locked", "--test=drills"]),
    ]
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn every_test_program_is_run_by_a_step() {
        let mut cargo = std::process::Command::new(env!("CARGO"));
        let output = cargo.args(["metadata", "--no-deps", "--format-version=1"]).output().unwrap();
        let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
        let packages = metadata["packages"].as_array().unwrap();
        let targets = packages.iter().flat_map(|package| package["targets"].as_array().unwrap());
        // Drills with `test = false` are commands of their own.
        for program in targets.filter(|target| target["kind"][0] == "test" && target["test"] == true) {
            let option = format!("--test={}", program["name"].as_str().unwrap());
            let runs =
                |step: &Step| matches!(step.work, Work::Cargo(args) if args.contains(&option.as_str()));
            assert!(all().iter().any(runs), "no step has `{option}`");
        }
    }
}
