//! The catalogue of tests, `tests/catalogue.toml`, whose first lines explain its fields.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use serde::{Deserialize, Deserializer, de::Error as _};

use crate::checkout::Checkout;

pub(crate) const FILE: &str = "tests/catalogue.toml";

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Catalogue {
    /// After parsing, these include the suites.
    pub(crate) steps: Vec<Step>,
    #[serde(default)]
    suites: Vec<Step>,
    /// The paths of each subject that is no package.
    #[serde(default)]
    pub(crate) subjects: BTreeMap<String, Words>,
    /// What tests can need, by name.
    #[serde(default, deserialize_with = "parse_needs")]
    pub(crate) needs: BTreeMap<String, Need>,
    /// The test files by the name of their step. Parsing moves them into the steps.
    #[serde(default)]
    tests: BTreeMap<String, BTreeMap<String, toml::Value>>,
}

/// A command that must pass.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Step {
    pub(crate) name: String,
    pub(crate) run: String,
    #[serde(default)]
    pub(crate) tiers: Vec<Tier>,
    #[serde(default)]
    pub(crate) turn: Turn,
    #[serde(default)]
    pub(crate) files: Words,
    #[serde(default)]
    folder: String,
    #[serde(default)]
    pub(crate) subjects: Words,
    #[serde(default)]
    pub(crate) reads: Words,
    #[serde(default)]
    pub(crate) needs: Words,
    tests_of: Option<String>,
    /// The needs of the test files of the step that `tests_of` names.
    #[serde(skip)]
    pub(crate) borrowed_needs: Vec<String>,
    #[serde(default)]
    pub(crate) quick: bool,
    server: Option<bool>,
    #[serde(skip)]
    pub(crate) tests: Vec<Test>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Tier {
    Usual,
    Linters,
    Full,
    Changed,
}

/// When a step runs, and what may run at the same time.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Turn {
    First,
    Computes,
    Waits,
    #[default]
    Alone,
    RealTime,
}

/// A test file, with the folder of the same name.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Test {
    /// From the root of the checkout, without an ending.
    #[serde(skip)]
    pub(crate) path: String,
    pub(crate) subjects: Words,
    #[serde(default)]
    pub(crate) needs: Words,
    #[serde(default)]
    pub(crate) real_time: bool,
}

/// A program, a library or a property of the machine.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Need {
    pub(crate) packages: Words,
    pub(crate) prepare: Option<String>,
    pub(crate) check: Option<String>,
    pub(crate) programs: Words,
    pub(crate) shown: Option<String>,
    pub(crate) ci_only: bool,
}

fn parse_needs<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, Need>, D::Error> {
    let parse = |(name, entry): (String, toml::Value)| {
        let mut need = match entry {
            toml::Value::String(packages) => Need { packages: Words(packages), ..Need::default() },
            table => table.try_into().map_err(|error| D::Error::custom(format!("`{name}`: {error}")))?,
        };
        if need.check.is_none() && need.programs.is_empty() {
            need.programs = Words(name.clone());
        }
        Ok((name, need))
    };
    BTreeMap::deserialize(deserializer)?.into_iter().map(parse).collect()
}

impl Need {
    /// Returns the names under which `PATH` would have its programs.
    pub(crate) fn program_names(&self) -> impl Iterator<Item = &str> {
        self.programs.iter().filter_map(|path| path.rsplit('/').next())
    }
}

/// A list that is separated by spaces.
#[derive(Debug, Default)]
pub(crate) struct Words(String);

impl<'de> Deserialize<'de> for Words {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Self)
    }
}

impl Words {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &str> {
        self.0.split_whitespace()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.iter().next().is_none()
    }
}

impl Catalogue {
    pub(crate) fn read(checkout: &Checkout) -> Result<Self> {
        Self::parse(&checkout.read(FILE)?).context(FILE)
    }

    pub(crate) fn parse(text: &str) -> Result<Self> {
        let mut catalogue: Self = toml::from_str(text)?;
        catalogue.steps.append(&mut catalogue.suites);

        for (name, entries) in std::mem::take(&mut catalogue.tests) {
            let step = catalogue.steps.iter_mut().find(|step| step.name == name);
            let step = step.with_context(|| format!("[tests.{name}] belongs to no step"))?;
            for (key, entry) in entries {
                let test = match entry {
                    toml::Value::String(subjects) => Test { subjects: Words(subjects), ..Test::default() },
                    table => table.try_into().with_context(|| format!("`{key}` in [tests.{name}]"))?,
                };
                step.tests.push(Test { path: format!("{}{key}", step.folder), ..test });
            }
        }

        catalogue.borrow_needs()?;
        Ok(catalogue)
    }

    fn borrow_needs(&mut self) -> Result<()> {
        let needs_of_tests = |step: &Step| -> Vec<String> {
            step.tests.iter().flat_map(|test| test.needs.iter()).map(str::to_owned).collect()
        };
        let by_step: BTreeMap<_, _> =
            self.steps.iter().map(|step| (step.name.clone(), needs_of_tests(step))).collect();

        for step in &mut self.steps {
            let Some(other) = &step.tests_of else { continue };
            let needs = by_step
                .get(other)
                .with_context(|| format!("`tests-of` names `{other}`, which is no step"))?;
            step.borrowed_needs.clone_from(needs);
        }
        Ok(())
    }

    /// Returns the paths of the test files of all steps.
    pub(crate) fn test_paths(&self) -> impl Iterator<Item = &str> {
        self.steps.iter().flat_map(Step::test_paths)
    }
}

impl Step {
    pub(crate) fn is_suite(&self) -> bool {
        self.tiers.is_empty()
    }

    pub(crate) fn uses_server(&self) -> bool {
        self.server.unwrap_or(true)
    }

    pub(crate) fn test_paths(&self) -> impl Iterator<Item = &str> {
        self.files.iter().chain(self.tests.iter().map(|test| test.path.as_str()))
    }
}

impl Test {
    /// Returns the argument that makes the command of its step run this file.
    pub(crate) fn filter(&self) -> String {
        match self.path.rsplit_once("tests/").unwrap_or_default() {
            ("web/e2e/", file) => format!("{file}.mjs"),
            ("", path) => format!("{}::", path.split('/').skip(1).collect::<Vec<_>>().join("::")),
            (_package, program) => format!("--test={program}"),
        }
    }
}

/// Returns true if a word among the subjects is a path, not a name.
pub(crate) fn is_path(word: &str) -> bool {
    word.contains(['/', '.', '*'])
}

/// Returns true if a path of the catalogue stands for this file.
pub(crate) fn covers(path: &str, file: &str) -> bool {
    if let Some(end) = path.strip_prefix('*') {
        return file.ends_with(end);
    }
    let rest = file.strip_prefix(path);
    rest.is_some_and(|rest| path.ends_with('/') || rest.is_empty() || rest.starts_with(['/', '.']))
}

/// A package of the workspace.
#[derive(Debug)]
pub(crate) struct Package {
    /// Its name as a subject.
    pub(crate) name: String,
    pub(crate) folder: String,
    pub(crate) dependencies: Vec<String>,
    /// The main file of each of its test programs.
    pub(crate) test_programs: Vec<String>,
}

pub(crate) fn packages(checkout: &Checkout) -> Result<Vec<Package>> {
    let metadata: serde_json::Value = checkout.metadata(&["--no-deps"])?;
    let list = |value: &serde_json::Value| value.as_array().cloned().unwrap_or_default().into_iter();
    let without = |start: &str, value: &serde_json::Value| {
        let text = value.as_str().unwrap_or_default();
        text.strip_prefix(start).unwrap_or(text).to_owned()
    };
    let root = format!("{}/", without("", &metadata["workspace_root"]));

    let packages = list(&metadata["packages"]).map(|package| Package {
        name: without("alphorn-", &package["name"]),
        folder: without(&root, &package["manifest_path"]).replace("Cargo.toml", ""),
        dependencies: list(&package["dependencies"])
            .filter(|dependency| dependency["path"].is_string())
            .map(|dependency| without("alphorn-", &dependency["name"]))
            .collect(),
        test_programs: list(&package["targets"])
            .filter(|target| target["kind"][0] == "test")
            .map(|target| without(&root, &target["src_path"]))
            .collect(),
    });
    Ok(packages.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_covers_its_file_and_its_folder_but_no_longer_name() {
        assert!(covers("tests/sign_in", "tests/sign_in.rs"));
        assert!(covers("tests/sign_in", "tests/sign_in/codes.rs"));
        assert!(!covers("tests/sign_in", "tests/sign_in_with_a_browser.rs"));
        assert!(covers("*.rs", "tests/sign_in.rs"));
        assert!(!covers("*.rs", "tests/sign_in.py"));
    }

    #[test]
    fn each_kind_of_test_file_has_its_filter() {
        let filter = |path: &str| Test { path: path.to_owned(), ..Test::default() }.filter();
        assert_eq!(filter("tests/capabilities/federation/alerts"), "federation::alerts::");
        assert_eq!(filter("web/e2e/tests/onCall"), "onCall.mjs");
        assert_eq!(filter("crates/alerts/sip/tests/sip_peers"), "--test=sip_peers");
    }

    #[test]
    fn a_misspelt_field_or_step_is_refused() {
        let error = |tests: &str| {
            let text = format!("steps = [{{ name = 'a', run = 'true' }}]\n{tests}");
            format!("{:#}", Catalogue::parse(&text).unwrap_err())
        };
        assert!(error("tests.a.file = { subjects = 'x', realtime = true }").contains("`realtime`"));
        assert!(error("needs.x = { package = 'x' }").contains("`package`"));
        assert!(
            error("suites = [{ name = 'b', run = '', tests-of = 'c' }]").contains("`c`, which is no step")
        );
        assert!(error("tests.b.file = 'x'").contains("[tests.b] belongs to no step"));
    }
}
