//! Selection with the real catalogue and the real packages.

use std::sync::LazyLock;

use super::*;

static CATALOGUE: LazyLock<Catalogue> =
    LazyLock::new(|| Catalogue::read(&Checkout::find().unwrap()).unwrap());
static GRAPH: LazyLock<Graph<'_>> =
    LazyLock::new(|| Graph::read(&Checkout::find().unwrap(), &CATALOGUE).unwrap());

const SIP: &str = "crates/alerts/sip/src/router.rs";

/// Returns the names of the selected steps, and the filters of their test files.
fn selected(files: &[&str]) -> Vec<String> {
    let changes: Vec<_> = files.iter().map(|file| GRAPH.change(file)).collect();
    let jobs = GRAPH.select(&changes, None);
    let filters = jobs.iter().flat_map(|job| &job.tests).map(|test| test.filter());
    jobs.iter().map(|job| job.step.name.clone()).chain(filters).collect()
}

#[track_caller]
fn check(file: &str, wanted: &str, unwanted: &str) {
    let selected = selected(&[file]);
    for name in wanted.split(' ') {
        assert!(selected.iter().any(|other| other == name), "{file} misses {name}: {selected:?}");
    }
    for name in unwanted.split(' ') {
        assert!(selected.iter().all(|other| other != name), "{file} selects {name}");
    }
}

#[test]
fn a_package_selects_the_tests_of_all_that_depend_on_it() {
    check(
        SIP,
        "--test=sip_peers phones delivery alert_people:: hold_meetings:: ringing.mjs upgrade_server:: unit",
        "send_messages:: --test=rules talking.mjs web-e2e desktop ringing",
    );
    check("crates/compliance/privacy/src/api.rs", "privacy.mjs back_up_continuously::", "phones calls.mjs");
}

#[test]
fn the_pages_of_a_feature_select_its_browser_tests() {
    check("web/src/views/approvals/Page.tsx", "web approvals.mjs", "web-e2e calls.mjs capabilities");
    check("web/src/main.tsx", "web web-unit web-e2e catch-up", "capabilities journeys");
    check("web/e2e/harness.mjs", "web-e2e", "web-features");
}

#[test]
fn a_test_selects_itself_and_the_tests_that_use_it() {
    check("tests/capabilities/sign_in.rs", "sign_in:: clippy", "sign_in_with_a_browser:: drills unit");
    check("tests/capabilities/purge_history.rs", "purge_history:: verify_devices::", "sign_in::");
    check("tests/capabilities/approve_requests/verify.py", "approve_requests:: approvals.mjs", "sign_in::");
    check("crates/core/engine/tests/simulated.rs", "--test=simulated", "--test=federated capabilities");
    check("web/e2e/tests/alerts.mjs", "alerts.mjs sound.mjs", "web-e2e calls.mjs");
    check("tests/clients/bridges/run", "bridges", "capabilities delivery");
}

#[test]
fn a_document_selects_the_tests_that_read_it() {
    assert_eq!(
        selected(&["CONTRIBUTING.md", "tests/clients/federation/README.md"]),
        ["format", "tidy", "scripts"]
    );
    check("README.md", "follow_the_manual::", "sign_in::");
    check("docs/decisions/0000-template.md", "tidy", "capabilities");
    check("docs/install/own-nats.md", "follow_the_manual:: nats::", "sign_in::");
    check("docs/openapi/alerts-api.openapi.json", "alert_people:: web", "sign_in::");
}

#[test]
fn the_core_and_unknown_files_select_all_of_the_full_tier() {
    for file in ["crates/core/model/src/lib.rs", "tests/src/server.rs", "Cargo.lock", "new/file"] {
        let jobs = GRAPH.select(&[GRAPH.change(file)], None);
        let full = CATALOGUE.steps.iter().filter(|step| step.tiers.contains(&Tier::Full));
        assert!(jobs.iter().map(Job::command).eq(full.map(|step| Job::whole(step).command())), "{file}");
    }
}

#[test]
fn a_changed_command_selects_its_step() {
    let text = Checkout::find().unwrap().read(catalogue::FILE).unwrap();
    let earlier = Catalogue::parse(&text.replace("desktop/check", "true")).unwrap();
    let jobs = GRAPH.select(&[], Some(&earlier));
    assert_eq!(jobs.iter().map(Job::title).collect::<Vec<_>>(), ["desktop"]);
}

#[test]
fn a_pass_is_outdated_only_by_what_the_suite_depends_on() {
    let outdates = |file, name: &str| {
        GRAPH.outdates(&GRAPH.change(file), CATALOGUE.steps.iter().find(|step| step.name == name).unwrap())
    };
    for file in ["tests/clients/journal/run", "tests/clients/backups/run", "tests/clients/shared.py", SIP] {
        assert!(outdates(file, "journal"), "{file}");
    }
    for file in ["tests/clients/bridges/run", "tests/drills/kill.rs", "web/src/main.tsx", catalogue::FILE] {
        assert!(!outdates(file, "journal"), "{file}");
    }
    for file in ["web/e2e/tests/alerts.mjs", "web/src/views/alerts/Page.tsx", "CHANGELOG.md"] {
        assert!(outdates(file, "web-e2e"), "{file}");
    }
    assert!(!outdates(SIP, "workflows"));
}

#[test]
fn each_package_of_the_server_is_the_subject_of_a_test_file() {
    let tests: Vec<_> = CATALOGUE.steps.iter().flat_map(|step| &step.tests).collect();
    for package in GRAPH.packages.iter().filter(|package| package.folder.starts_with("crates/")) {
        let file = format!("{}src/lib.rs", package.folder);
        let mut change = GRAPH.change(&file);
        change.subjects.retain(|subject| ![SERVER, "fuzz"].contains(subject));

        let is_tested =
            change.affects_everything() || tests.iter().any(|test| change.is_among(&test.subjects));
        assert!(is_tested, "no test in {} has the subject `{}`", catalogue::FILE, package.name);
    }
}
