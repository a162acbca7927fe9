//! Which tests a changed file can affect.
//!
//! A file belongs to a test, to a subject of the catalogue, or to a package. It affects
//!
//! - its own test,
//! - the tests that name its subject, its path, its package, or a package that depends on that one,
//! - the tests whose code names it, as an import or as a path.
//!
//! `--changed` runs these. `--all` forgets a pass for the same files, and for all sources of the server.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;

use super::schedule::Job;
use crate::catalogue::{self, Catalogue, Package, Step, Tier, Words, covers, is_path};
use crate::checkout::Checkout;

/// The subject on which all tests depend, and that of unknown files.
const EVERYTHING: &str = "everything";

/// The package that depends on all parts of the server.
const SERVER: &str = "alphorn";

/// Nearly all browser tests import the files of this subject, so they select the group of `--full` instead of each importer.
const BROWSER_HARNESS: &str = "browsers";

/// The subject of the documents that are built into the program, or whose commands are tested.
const MANUAL: &str = "manual";

/// What depends on what.
pub(super) struct Graph<'a> {
    catalogue: &'a Catalogue,
    packages: Vec<Package>,
    /// What the code of each test path names: files by their last part, and Rust modules by their path.
    mentions: BTreeMap<&'a str, BTreeSet<String>>,
}

/// A changed file.
pub(super) struct Change<'a> {
    file: &'a str,
    /// Its own subject, and the packages that depend on that.
    subjects: BTreeSet<&'a str>,
    /// How a test would name it.
    mention: Option<String>,
    /// It is text that no test reads.
    is_prose: bool,
}

impl Change<'_> {
    pub(super) fn affects_everything(&self) -> bool {
        self.subjects.contains(EVERYTHING)
    }

    fn is_in(&self, path: &str) -> bool {
        if self.is_prose { path == "*" } else { covers(path, self.file) }
    }

    fn is_among(&self, subjects: &Words) -> bool {
        subjects
            .iter()
            .any(|word| if is_path(word) { self.is_in(word) } else { self.subjects.contains(word) })
    }
}

impl<'a> Graph<'a> {
    pub(super) fn read(checkout: &Checkout, catalogue: &'a Catalogue) -> Result<Self> {
        let mut mentions = BTreeMap::<_, BTreeSet<_>>::new();
        let paths: BTreeSet<_> = catalogue.test_paths().collect();
        for file in checkout.files()? {
            let name = file.to_string_lossy();
            for path in paths.iter().filter(|path| covers(path, &name)) {
                let text = checkout.text(&file)?.unwrap_or_default();
                mentions.entry(*path).or_default().extend(mentions_in(&name, &text));
            }
        }
        Ok(Self { catalogue, packages: catalogue::packages(checkout)?, mentions })
    }

    pub(super) fn change<'b>(&'b self, file: &'b str) -> Change<'b> {
        let mut manual = self.catalogue.subjects.get(MANUAL).into_iter().flat_map(Words::iter);
        let is_prose = file.ends_with(".md") && !manual.any(|path| covers(path, file));
        let subjects = if is_prose { BTreeSet::new() } else { self.subjects_of(file) };
        let mention = match module_of(file) {
            _ if is_prose || subjects.contains(BROWSER_HARNESS) => None,
            Some((program, module)) => Some(format!("{program}/{module}")),
            None => file.rsplit('/').next().map(str::to_owned),
        };
        Change { file, subjects, mention, is_prose }
    }

    fn subjects_of(&self, file: &str) -> BTreeSet<&str> {
        let subjects = self.catalogue.subjects.iter();
        let of_subjects =
            subjects.flat_map(|(name, paths)| paths.iter().map(move |path| (path, Some(&**name))));
        let of_tests = self.catalogue.test_paths().map(|path| (path, None));
        let fitting = of_subjects.chain(of_tests).filter(|(path, _)| covers(path, file));
        if let Some((_, subject)) = fitting.max_by_key(|(path, _)| path.len()) {
            return subject.into_iter().collect();
        }

        let around = self.packages.iter().filter(|package| file.starts_with(&package.folder));
        match around.max_by_key(|package| package.folder.len()) {
            Some(package) => self.with_dependants(&package.name),
            None => BTreeSet::from([EVERYTHING]),
        }
    }

    fn with_dependants<'b>(&'b self, package: &'b str) -> BTreeSet<&'b str> {
        let mut found = BTreeSet::new();
        let mut pending = vec![package];
        while let Some(name) = pending.pop() {
            if found.insert(name) {
                let users =
                    self.packages.iter().filter(|user| user.dependencies.iter().any(|used| used == name));
                pending.extend(users.map(|user| user.name.as_str()));
            }
        }
        found
    }

    fn affects_path(&self, change: &Change<'_>, path: &str) -> bool {
        let mentions = self.mentions.get(path).zip(change.mention.as_ref());
        change.is_in(path) || mentions.is_some_and(|(mentions, mention)| mentions.contains(mention))
    }

    /// Returns the part of a step that these changes affect by its subjects and files.
    fn affected(&self, step: &'a Step, changes: &[Change<'_>]) -> Option<Job<'a>> {
        let affects_all = |change: &Change<'_>| {
            change.is_among(&step.subjects) || step.files.iter().any(|path| self.affects_path(change, path))
        };
        if changes.iter().any(affects_all) {
            return Some(Job::whole(step));
        }

        let tests = step.tests.iter().filter(|test| {
            changes
                .iter()
                .any(|change| change.is_among(&test.subjects) || self.affects_path(change, &test.path))
        });
        let tests: Vec<_> = tests.collect();
        (!tests.is_empty()).then_some(Job { step, tests })
    }

    /// Returns true if a change makes an earlier pass of a step worthless.
    pub(super) fn outdates(&self, change: &Change<'_>, step: &'a Step) -> bool {
        let changes_server = change.affects_everything() || change.subjects.contains(SERVER);
        (changes_server && step.uses_server())
            || change.is_among(&step.reads)
            || self.affected(step, std::slice::from_ref(change)).is_some()
    }

    /// Returns what `--changed` runs. `earlier` is the catalogue before the changes.
    pub(super) fn select(&self, changes: &[Change<'_>], earlier: Option<&Catalogue>) -> Vec<Job<'a>> {
        let is_everything = changes.iter().any(Change::affects_everything);
        let select = |step: &'a Step| {
            let is_same = |other: &Step| other.name == step.name && other.run == step.run;
            let is_redefined = earlier.is_some_and(|earlier| !earlier.steps.iter().any(is_same));
            let is_edited = step.files.iter().any(|path| changes.iter().any(|change| change.is_in(path)));

            if step.is_suite() {
                (is_redefined || is_edited).then(|| Job::whole(step))
            } else if step.tiers.contains(&Tier::Full) && (is_redefined || is_everything) {
                Some(Job::whole(step))
            } else if step.tiers == [Tier::Usual] {
                None
            } else {
                self.affected(step, changes)
            }
        };
        self.catalogue.steps.iter().filter_map(select).collect()
    }
}

/// Returns `("drills", "nats")` for `tests/drills/nats/client.rs`.
fn module_of(file: &str) -> Option<(&str, &str)> {
    let (program, path) = file.strip_prefix("tests/")?.strip_suffix(".rs")?.split_once('/')?;
    Some((program, path.split('/').next()?))
}

/// Returns the last parts of quoted paths, and the modules of the same test program that the code may use.
fn mentions_in(file: &str, text: &str) -> Vec<String> {
    let names = text.split('"').filter_map(|quoted| quoted.rsplit_once('/')).map(|(_, name)| name);
    let mut mentions: Vec<_> = names.filter(|name| name.contains('.')).map(str::to_owned).collect();

    if let Some((program, _)) = module_of(file) {
        let paths = text.split(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
        let modules = paths.filter_map(|path| path.trim_start_matches("crate::").split_once("::"));
        mentions.extend(modules.map(|(module, _)| format!("{program}/{module}")));
    }
    mentions
}

/// Returns the files that differ from the branch's upstream, or from the last commit if it has none, and the catalogue there.
pub(super) fn since_upstream(checkout: &Checkout) -> Result<(Vec<String>, Option<Catalogue>)> {
    let base = checkout.git(&["merge-base", "HEAD", "@{upstream}"]).unwrap_or_else(|_| "HEAD".to_owned());
    let changed = checkout.git(&["diff", "--name-only", "--no-renames", base.trim()])?;
    let new = checkout.git(&["ls-files", "--others", "--exclude-standard"])?;
    let files = changed.lines().chain(new.lines()).map(str::to_owned).collect();

    let earlier = checkout.git(&["show", &format!("{}:{}", base.trim(), catalogue::FILE)]);
    Ok((files, earlier.and_then(|text| Catalogue::parse(&text)).ok()))
}

/// Explains the two selections that surprise: nothing and everything.
pub(super) fn summary(changes: &[Change<'_>]) -> String {
    match changes.iter().find(|change| change.affects_everything()) {
        Some(change) => format!("{} can affect every test", change.file),
        None if changes.is_empty() => "nothing has changed".to_owned(),
        None => format!("changed files: {}", changes.len()),
    }
}

/// Prints what today's catalogue selects for each commit of a range.
pub(super) fn replay(checkout: &Checkout, graph: &Graph<'_>, range: &str) -> Result<()> {
    let log = checkout.git(&["log", "--format=%x00%h", "--name-only", "--no-renames", range, "--"])?;
    let commits: Vec<_> = log.split('\0').filter_map(|commit| commit.split_once('\n')).collect();
    let mut everything_count = 0;

    for (commit, files) in &commits {
        let changes: Vec<_> = files.trim().lines().map(|file| graph.change(file)).collect();
        if changes.iter().any(Change::affects_everything) {
            everything_count += 1;
            println!("{commit} {EVERYTHING}");
        } else {
            let jobs: Vec<_> = graph.select(&changes, None).iter().map(Job::title).collect();
            println!("{commit} {}", jobs.join(", "));
        }
    }
    println!("{everything_count} of {} commits select everything", commits.len());
    Ok(())
}

#[cfg(test)]
mod tests;
