//! `--changed`: which steps and tests a set of changed files can affect.

use std::collections::BTreeSet;

use anyhow::Result;

use super::steps::Step;
use crate::checkout::Checkout;

/// The capabilities that use the packages of a folder. A change anywhere else in `crates` can affect all of them.
const CAPABILITIES: &[(&str, &str)] = &[
    (
        "crates/alerts/",
        "alert_people be_on_call handle_incidents federation::alerts ring_phones hold_meetings give_evidence",
    ),
    ("crates/calls/", "take_part_in_calls call_through_firewalls hold_meetings"),
    (
        "crates/compliance/",
        "approve_requests archive_rooms give_evidence handle_personal_data keep_records open_cases",
    ),
    ("crates/federation/", "federation"),
    ("crates/identity/", "follow_directories sign_in sign_in_with_a_browser use_addresses"),
    ("crates/integrations/", "be_on_call connect_bridges use_hooks"),
    ("crates/notifications/", "alert_people invite_by_mail receive_push_notifications ring_phones"),
];

/// The guard of released interfaces and data, which runs after every change of a feature.
const GUARD: &str = "upgrade_server::released_";

const MANUAL: &str = "follow_the_manual::";

/// The pages that other tests than those of the manual compare with the program, or follow.
const TESTED_PAGES: [&str; 7] = [
    "docs/install/own-nats.md",
    "docs/operate/backup-keys.md",
    "docs/operate/restore.md",
    "docs/operate/runbooks/",
    "docs/records/set-up-supervision.md",
    "docs/reference/configuration.md",
    "docs/reference/register.md",
];

const FOR_CONTRIBUTORS: [&str; 2] = ["docs/contributors/", "docs/decisions/"];

const ALWAYS: [&str; 3] = ["format", "tidy", "scripts"];
const FOR_RUST: [&str; 5] = ["nats", "clippy", "unit", "programs", "capabilities"];
const FOR_MANUAL: [&str; 2] = ["nats", "capabilities"];
const FOR_WEB: [&str; 5] = ["nats", "web", "programs", "web-e2e", "catch-up"];

/// Returns the files that differ from the branch's upstream, or from the last commit if it has none.
pub(super) fn changed_files(checkout: &Checkout) -> Result<Vec<String>> {
    let base = checkout.git(&["merge-base", "HEAD", "@{upstream}"]).unwrap_or_else(|_| "HEAD".to_owned());
    let changed = checkout.git(&["diff", "--name-only", "--no-renames", base.trim()])?;
    let new = checkout.git(&["ls-files", "--others", "--exclude-standard"])?;
    Ok(changed.lines().chain(new.lines()).map(str::to_owned).collect())
}

/// Returns the steps that a file affects and its filters for the capabilities, or `None` if it can affect anything.
fn effects(file: &str) -> Option<(&'static [&'static str], Vec<String>)> {
    if let Some((_, modules)) = CAPABILITIES.iter().find(|(folder, _)| file.starts_with(folder)) {
        let filters = modules.split(' ').map(|module| format!("{module}::"));
        return Some((&FOR_RUST, filters.chain([GUARD.to_owned()]).collect()));
    }

    let is_in = |paths: &[&str]| paths.iter().any(|path| file.starts_with(path));
    let is_text = file.ends_with(".md") && !file.starts_with("crates/");
    match file.split('/').next()? {
        "docs" if is_in(&TESTED_PAGES) => None,
        "docs" if is_in(&["docs/images/"]) => Some((&FOR_WEB, Vec::new())),
        // A test runs the commands of the manual.
        "docs" if is_text && !is_in(&FOR_CONTRIBUTORS) => Some((&FOR_MANUAL, vec![MANUAL.to_owned()])),
        _ if is_text => Some((&[], Vec::new())),
        "web" => Some((&FOR_WEB, Vec::new())),
        _ => None,
    }
}

/// Keeps the steps that the files can affect, and limits the capabilities.
pub(super) fn select(mut steps: Vec<Step>, files: &[String]) -> Vec<Step> {
    let Some(effects) = files.iter().map(|file| effects(file)).collect::<Option<Vec<_>>>() else {
        return steps;
    };
    let names: BTreeSet<_> = effects.iter().flat_map(|(names, _)| *names).chain(&ALWAYS).copied().collect();
    let filters: BTreeSet<_> = effects.into_iter().flat_map(|(_, filters)| filters).collect();
    steps.retain(|step| names.contains(step.name));
    if let Some(step) = steps.iter_mut().find(|step| step.name == "capabilities") {
        step.filters = filters.into_iter().collect();
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ci::steps::full;

    fn selected(files: &[&str]) -> Vec<Step> {
        select(full(), &files.iter().map(|file| (*file).to_owned()).collect::<Vec<_>>())
    }

    fn names(files: &[&str]) -> Vec<&'static str> {
        selected(files).iter().map(|step| step.name).collect()
    }

    #[test]
    fn a_change_selects_the_steps_that_it_can_affect() {
        assert_eq!(names(&["README.md", "docs/decisions/index.md"]), ALWAYS);
        assert_eq!(
            names(&["web/src/main.tsx", "docs/images/room.webp"]),
            [&ALWAYS[..], &FOR_WEB[..]].concat()
        );
        let steps = selected(&["crates/federation/federation/src/rooms.rs", "docs/operate/sites/index.md"]);
        let capabilities = steps.iter().find(|step| step.name == "capabilities").unwrap();
        assert_eq!(capabilities.filters, ["federation::", MANUAL, GUARD]);
    }

    #[test]
    fn the_core_and_unknown_files_affect_everything() {
        for file in ["crates/core/model/src/lib.rs", "Cargo.lock", "docs/operate/restore.md", "new/file"] {
            let steps = selected(&["crates/alerts/alerts/src/lib.rs", file]);
            assert!(
                steps.len() == full().len() && steps.iter().all(|step| step.filters.is_empty()),
                "{file}"
            );
        }
    }

    #[test]
    fn the_tables_name_pages_folders_and_tests_that_exist() {
        let checkout = Checkout::find().unwrap();
        for page in TESTED_PAGES {
            assert!(checkout.root().join(page).exists(), "{page}");
        }

        for (folder, modules) in CAPABILITIES {
            assert!(checkout.root().join(folder).is_dir(), "{folder}");
            for module in modules.split(' ') {
                let file = format!("tests/capabilities/{}.rs", module.replace("::", "/"));
                assert!(checkout.root().join(&file).is_file(), "{file}");
            }
        }
    }
}
