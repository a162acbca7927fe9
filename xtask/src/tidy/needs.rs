//! Each program that tests in Rust or JavaScript start by name is on every machine, or among the catalogue's needs.
//!
//! The runner hides those needs from the steps that do not declare them. That notices what this check cannot see, such as a program
//! that the server or a script starts.

use std::collections::BTreeSet;
use std::path::Path;

use super::Finding;
use super::documents::Texts;
use crate::catalogue::{Catalogue, FILE, Need, covers};

/// Programs of Debian's essential packages, and those without which nothing is built.
const EVERYWHERE: &str = "bash cargo cp date false git mount node npm rustc sh sleep tar true umount unshare";

/// What precedes the name of a program.
const STARTS: [&str; 5] = ["Command::new(\"", "spawn(\"", "spawnSync(\"", "execFile(\"", "execFileSync(\""];

pub(super) fn check(catalogue: &Catalogue, texts: &Texts) -> Vec<Finding> {
    let mut findings = check_names(catalogue);
    for (file, text) in texts {
        let name = file.to_string_lossy();
        for program in started_programs(test_code(&name, text)) {
            if !EVERYWHERE.split(' ').any(|known| known == program) && !is_declared(catalogue, &name, program)
            {
                findings.push(Finding::in_file(
                    file,
                    format!("starts `{program}`: add it to the test's needs in {FILE}"),
                ));
            }
        }
    }
    findings
}

/// Returns the needs of each step and test file, with its paths.
fn declarations(catalogue: &Catalogue) -> impl Iterator<Item = (Vec<&str>, Vec<&str>)> {
    catalogue.steps.iter().flat_map(|step| {
        let tests = step
            .tests
            .iter()
            .map(|test| (vec![test.path.as_str()], step.needs.iter().chain(test.needs.iter()).collect()));
        tests.chain([(step.files.iter().collect(), step.needs.iter().collect())])
    })
}

fn check_names(catalogue: &Catalogue) -> Vec<Finding> {
    let used: BTreeSet<_> = declarations(catalogue).flat_map(|(_, needs)| needs).collect();
    let known: BTreeSet<_> = catalogue.needs.keys().map(String::as_str).collect();

    let unknown = used.difference(&known).map(|name| format!("`{name}` is not in [needs]"));
    let unused = known.difference(&used).map(|name| format!("no test needs `{name}`"));
    unknown.chain(unused).map(|message| Finding::in_file(Path::new(FILE), message)).collect()
}

/// Returns the part of a file that belongs to tests.
fn test_code<'a>(file: &str, text: &'a str) -> &'a str {
    let is_test = ["/tests/", "/tests.rs", "/web/e2e/"].iter().any(|part| format!("/{file}").contains(part));
    match Path::new(file).extension().and_then(|ending| ending.to_str()) {
        Some("rs" | "mjs" | "ts" | "tsx") if is_test => text,
        Some("rs") => text.split_once("#[cfg(test)]\nmod tests {").unwrap_or_default().1,
        _ => "",
    }
}

fn started_programs(code: &str) -> BTreeSet<&str> {
    let rests = STARTS.iter().flat_map(|start| code.split(start).skip(1));
    rests.filter_map(|rest| rest.split('"').next()?.rsplit('/').next()).collect()
}

/// Code that belongs to no single test, such as the harness, may start the programs of all needs.
fn is_declared(catalogue: &Catalogue, file: &str, program: &str) -> bool {
    let brings = |need: &Need| need.program_names().any(|name| name == program);
    let owners: Vec<_> =
        declarations(catalogue).filter(|(paths, _)| paths.iter().any(|path| covers(path, file))).collect();
    if owners.is_empty() {
        return catalogue.needs.values().any(brings);
    }
    owners.iter().flat_map(|(_, needs)| needs).filter_map(|name| catalogue.needs.get(*name)).any(brings)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CATALOGUE: &str = "
        steps = [{ name = 'drills', run = 'true', folder = 'tests/drills/' }]
        tests.drills = { a = { subjects = 'a', needs = 'curl' }, b = 'b' }
        needs.curl = 'curl'";

    fn findings(catalogue: &str, file: &str, text: &str) -> Vec<String> {
        let texts = [(file.into(), text.to_owned())].into_iter().collect();
        check(&Catalogue::parse(catalogue).unwrap(), &texts).iter().map(Finding::to_string).collect()
    }

    #[test]
    fn a_test_starts_only_the_programs_that_it_declares() {
        for (file, before, program, is_refused) in [
            ("tests/drills/a/part.rs", "Command::new", "curl", false),
            ("tests/drills/b.rs", "Command::new", "curl", true),
            ("tests/drills/b.rs", "Command::new", "tar", false),
            ("tests/src/harness.rs", "Command::new", "curl", false),
            ("tests/src/harness.rs", "Command::new", "jq", true),
            ("web/e2e/harness.mjs", "spawnSync", "/usr/bin/jq", true),
            ("crates/a/src/lib.rs", "Command::new", "jq", false),
            ("crates/a/src/lib.rs", "#[cfg(test)]\nmod tests {\nCommand::new", "jq", true),
        ] {
            let found = findings(CATALOGUE, file, &format!("{before}({program:?})"));
            assert_eq!(found.len(), usize::from(is_refused), "{file} {program}: {found:?}");
        }
    }

    #[test]
    fn each_need_is_defined_and_used() {
        assert_eq!(
            findings(&CATALOGUE.replace("needs.curl", "needs.wget"), "a", ""),
            [format!("{FILE}: `curl` is not in [needs]"), format!("{FILE}: no test needs `wget`")]
        );
    }
}
