//! What steps need: whether this machine has it, and its installation (`docs/decisions/0174`).

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};

use super::schedule::Job;
use crate::catalogue::{Catalogue, FILE, Need, Step};
use crate::checkout::Checkout;

const INSTALLER: &str = "xtask/install-packages";

/// The needs of the catalogue, on this machine.
#[derive(Clone, Copy)]
pub(super) struct Needs<'a> {
    pub(super) checkout: &'a Checkout,
    pub(super) catalogue: &'a Catalogue,
}

impl<'a> Needs<'a> {
    /// Installs what the jobs need and this machine lacks. Nothing is installed for a step that would be skipped anyway.
    pub(super) fn install(self, jobs: &[Job<'_>], is_ci: bool) -> Result<()> {
        let can_install =
            |need: &Need| (!need.packages.is_empty() || need.prepare.is_some()) && (is_ci || !need.ci_only);

        let mut missing = Vec::new();
        for name in jobs.iter().flat_map(Job::needs).collect::<BTreeSet<_>>() {
            let need = self
                .catalogue
                .needs
                .get(name)
                .with_context(|| format!("`{name}` is not in [needs] of {FILE}"))?;
            missing.extend((!self.is_met(need)).then_some((name, need)));
        }

        let is_lost = |name: &str| missing.iter().any(|(other, need)| *other == name && !can_install(need));
        let running = jobs.iter().filter(|job| !job.step.needs.iter().any(is_lost));
        let wanted: BTreeSet<_> = running.flat_map(Job::needs).collect();
        missing.retain(|(name, need)| wanted.contains(name) && can_install(need));

        for command in missing.iter().filter_map(|(_, need)| need.prepare.as_deref()) {
            ensure!(
                self.checkout.command("sh").args(["-c", command]).status()?.success(),
                "`{command}` has failed"
            );
        }
        let packages: BTreeSet<_> = missing.iter().flat_map(|(_, need)| need.packages.iter()).collect();
        if !packages.is_empty() {
            let status = self.checkout.command("bash").arg(INSTALLER).args(&packages).status()?;
            ensure!(
                status.success(),
                "the tests need these packages: {}",
                Vec::from_iter(packages).join(" ")
            );
        }
        Ok(())
    }

    /// Describes what a step needs and this machine lacks.
    pub(super) fn missing(self, step: &Step) -> Vec<String> {
        let describe = |name: &str| match self.catalogue.needs.get(name) {
            Some(need) if self.is_met(need) => None,
            Some(Need { shown: Some(shown), .. }) => Some(shown.clone()),
            Some(need) if !need.packages.is_empty() => Some(Vec::from_iter(need.packages.iter()).join(" ")),
            _ => Some(name.to_owned()),
        };
        step.needs.iter().filter_map(describe).collect()
    }

    /// Returns the installed programs that only others have declared. Suites see all programs.
    pub(super) fn undeclared_programs(self, job: &Job<'_>) -> BTreeSet<&'a str> {
        if job.step.is_suite() {
            return BTreeSet::new();
        }

        let declared = job.needs().into_iter().filter_map(|name| self.catalogue.needs.get(name));
        let declared: BTreeSet<_> = declared.flat_map(Need::program_names).collect();
        let all = self.catalogue.needs.values().flat_map(Need::program_names);
        all.filter(|program| !declared.contains(program) && is_installed(program)).collect()
    }

    fn is_met(self, need: &Need) -> bool {
        let Some(check) = &need.check else { return need.programs.iter().all(is_installed) };
        self.checkout.command("sh").args(["-c", check]).output().is_ok_and(|output| output.status.success())
    }
}

/// The program is a name in `PATH`, or an absolute path.
fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(program).is_file())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const CATALOGUE: &str = "
        steps = [
          { name = 'speech', run = '', needs = 'no-speech sh' },
          { name = 'files', run = '' },
          { name = 'same-files', run = '', tests-of = 'files' },
          { name = 'drill', run = '', needs = 'no-root no-speech' },
          { name = 'mail', run = '', needs = 'no-service no-speech' },
          { name = 'prepared', run = '', needs = 'no-tool' },
          { name = 'misspelt', run = '', needs = 'no-spech' },
        ]
        tests.files.a = { subjects = 'a', needs = 'no-clock no-root' }
        tests.files.b = { subjects = 'b', needs = 'no-speech' }

        [needs]
        sh = 'dash'
        no-speech = 'speech voices'
        no-clock = { packages = 'clock', check = 'false' }
        no-root = { check = 'false' }
        no-service = { packages = 'service', ci-only = true }
        no-tool = { prepare = 'echo prepared >>installed' }";

    const RECORD: &str = "echo \"$*\" >>installed";

    /// Returns what an installer with this script has recorded for the first test files of the steps.
    fn install(steps: &str, tests_count: usize, is_ci: bool, script: &str) -> Result<String> {
        let folder = tempfile::tempdir()?;
        fs::create_dir(folder.path().join("xtask"))?;
        fs::write(folder.path().join(INSTALLER), script)?;

        let catalogue = Catalogue::parse(CATALOGUE)?;
        let steps = catalogue.steps.iter().filter(|step| steps.split(' ').any(|name| name == step.name));
        let jobs: Vec<_> =
            steps.map(|step| Job { step, tests: step.tests.iter().take(tests_count).collect() }).collect();
        Needs { checkout: &Checkout::at(folder.path()), catalogue: &catalogue }.install(&jobs, is_ci)?;

        Ok(fs::read_to_string(folder.path().join("installed")).unwrap_or_default().trim().to_owned())
    }

    #[test]
    fn exactly_what_the_selected_steps_and_test_files_lack_is_installed() {
        for (steps, tests_count, expected) in [
            ("speech", 0, "speech voices"),
            ("files", 0, ""),
            ("files", 1, "clock"),
            ("speech files", 2, "clock speech voices"),
            ("same-files", 0, "clock speech voices"),
            ("drill", 0, ""),
            ("prepared speech", 0, "prepared\nspeech voices"),
        ] {
            assert_eq!(install(steps, tests_count, false, RECORD).unwrap(), expected, "{steps}");
        }
    }

    #[test]
    fn a_service_is_installed_only_in_ci() {
        assert_eq!(install("mail", 0, false, RECORD).unwrap(), "");
        assert_eq!(install("mail", 0, true, RECORD).unwrap(), "service speech voices");
    }

    #[test]
    fn a_failed_installation_and_an_unknown_need_are_errors() {
        let error = |step, script| install(step, 0, false, script).unwrap_err().to_string();
        assert_eq!(error("speech", "exit 1"), "the tests need these packages: speech voices");
        assert!(error("misspelt", RECORD).contains("`no-spech` is not in [needs]"));
    }
}
