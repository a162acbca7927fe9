//! The steps of `cargo xtask ci`, in the order in which they start.

use std::time::Duration;

/// A check that must pass.
pub(super) struct Step {
    pub(super) name: &'static str,
    /// Whether `--quick` skips it.
    pub(super) slow: bool,
    pub(super) work: Work,
    /// It hangs if it prints nothing for this time, and no compiler runs.
    pub(super) silence_max: Duration,
    /// The programs without which it is skipped.
    pub(super) needs: &'static str,
    /// If there are any, only the tests whose names contain one of them are run.
    pub(super) filters: Vec<String>,
}

/// What a step does.
pub(super) enum Work {
    /// `cargo xtask tidy`, in this process.
    Tidy,
    /// `cargo xtask licences`, in this process.
    Licences,
    /// `cargo xtask nats`, in this process. Cluster tests need a NATS server, but do not download it.
    Nats,
    /// Cargo with these arguments.
    Cargo(&'static [&'static str]),
    /// The same at the lowest priority, while the following steps run.
    BackgroundCargo(&'static [&'static str]),
    /// A program that the step `programs` has built, with its arguments.
    Program(&'static str, &'static [&'static str]),
    /// `web/ci.sh` with this argument.
    Web(&'static str),
    /// A command of the shell.
    Shell(&'static str),
}

impl Step {
    pub(super) const fn new(name: &'static str, slow: bool, silence_max: Duration, work: Work) -> Self {
        Self { name, slow, work, silence_max, needs: "", filters: Vec::new() }
    }

    pub(super) fn describe(&self) -> String {
        match &self.work {
            Work::Tidy => "cargo xtask tidy".to_owned(),
            Work::Licences => "cargo xtask licences".to_owned(),
            Work::Nats => "cargo xtask nats".to_owned(),
            Work::Cargo(args) if self.filters.is_empty() => format!("cargo {}", args.join(" ")),
            Work::Cargo(args) => format!("cargo {} -- {}", args.join(" "), self.filters.join(" ")),
            Work::BackgroundCargo(args) => format!("cargo {} (in the background)", args.join(" ")),
            Work::Shell(command) => (*command).to_owned(),
            Work::Program(name, args) => format!("{name} {}", args.join(" ")),
            Work::Web(part) => format!("web/ci.sh {part}"),
        }
    }
}

/// Runs the unit tests. The wrapper is not part of Cargo's fingerprints, so no dependency is compiled again.
const UNIT_TESTS: &[&str] = &[
    "test",
    "--workspace",
    "--locked",
    "--lib",
    "--bins",
    "--no-fail-fast",
    "--config=xtask/unoptimised-tests/config.toml",
];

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
    "--test=sip_peers",
];

/// The steps of `./test` without options.
const USUAL: [&str; 7] = ["nats", "web-unit", "programs", "unit", "packages", "capabilities", "journeys"];

/// Steps that are parts of `web` and `web-e2e`.
const PARTS: [&str; 2] = ["web-unit", "journeys"];

/// Many times as long as any single test takes.
const SILENCE_MAX: Duration = Duration::from_secs(15 * 60);

pub(super) fn usual() -> Vec<Step> {
    every().into_iter().filter(|step| USUAL.contains(&step.name)).collect()
}

pub(super) fn full() -> Vec<Step> {
    every().into_iter().filter(|step| !PARTS.contains(&step.name)).collect()
}

/// All steps select the whole workspace with its dev-dependencies (`--examples` does that for builds). Any other
/// selection enables other features of dependencies, and cargo would compile most packages again.
pub(super) fn every() -> Vec<Step> {
    let step = |name, slow, work| Step::new(name, slow, SILENCE_MAX, work);
    let cargo = |name, slow, args| step(name, slow, Work::Cargo(args));
    let background = |name, args| step(name, false, Work::BackgroundCargo(args));
    vec![
        cargo("format", false, &["fmt", "--all", "--check"]),
        step("tidy", false, Work::Tidy),
        step("scripts", false, Work::Shell("xtask/check-scripts")),
        Step { needs: "cargo-deny", ..step("licences", false, Work::Licences) },
        step("switches", false, Work::Shell("tests/clients/switched-off/run --check")),
        step("nats", false, Work::Nats),
        step("web-unit", false, Work::Web("unit")),
        // This step must run before the program is built, because the program contains the web client.
        step("web", false, Work::Web("check")),
        cargo("unit", false, UNIT_TESTS),
        background("examples", &["test", "--workspace", "--locked", "--doc"]),
        cargo("packages", false, PACKAGE_TESTS),
        cargo("programs", true, &["build", "--workspace", "--bins", "--examples", "--locked"]),
        step("fuzz", true, Work::Program("alphorn-fuzz", &["all", "--seconds", "3"])),
        cargo("capabilities", true, &["test", "--workspace", "--locked", "--test=capabilities"]),
        step("journeys", true, Work::Web("journeys")),
        step("web-e2e", true, Work::Web("e2e")),
        step("catch-up", true, Work::Shell("npm --prefix web run --silent catch-up")),
        cargo("drills", true, &["test", "--workspace", "--locked", "--test=drills", "--", "--skip=calls::"]),
        // It listens for gaps in real time, so nothing else runs meanwhile.
        cargo("call-drill", true, &["test", "--workspace", "--locked", "--test=drills", "calls::"]),
        Step {
            needs: "root sipp baresip espeak-ng",
            ..step("phones", true, Work::Shell("tests/clients/ringing/run lines"))
        },
        step("delivery", true, Work::Shell("tests/clients/delivery/run")),
        step("desktop", true, Work::Shell("desktop/check")),
        // Clippy locks the build folder. The outage drill builds nothing, and mostly waits.
        background(
            "clippy",
            &["clippy", "--workspace", "--all-targets", "--locked", "--quiet", "--", "-D", "warnings"],
        ),
        Step {
            needs: "root /usr/sbin/dnsmasq /usr/sbin/slapd",
            ..step("outage", true, Work::Shell("tests/clients/outage/run --short"))
        },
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
            assert!(full().iter().any(runs), "no step has `{option}`");
        }
    }
}
