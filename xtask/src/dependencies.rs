//! `cargo xtask licences` and `cargo xtask advisories`: apply `deny.toml` to the dependencies of the server and the desktop program,
//! and check the npm packages. Advisories need internet access and change daily, so they are not part of `ci`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};

use crate::checkout::Checkout;
use crate::processes::{Exit, run_watched};

const ADVISORIES_USAGE: &str = "\
usage: cargo xtask advisories [--db FOLDER]

  --db FOLDER   use this checkout of https://github.com/rustsec/advisory-db instead of downloading it
";

const POLICY: &str = "deny.toml";

/// The manifests of the Cargo workspaces whose programs are released.
const WORKSPACES: [&str; 2] = ["Cargo.toml", "desktop/Cargo.toml"];

/// Parts of the policy that only concern the server would cause these warnings for the desktop program.
const UNUSED_POLICY: [&str; 4] =
    ["advisory-not-detected", "license-exception-not-encountered", "unmatched-skip", "unused-wrapper"];

/// The folder below `db-path` in which cargo-deny expects the database of `RustSec`. The name contains a hash of its address.
const DATABASE_FOLDER: &str = "advisory-db-3157b0e258782691";

/// Folders with a `package-lock.json`.
const NPM_PROJECTS: [&str; 2] = ["web", "tests/clients/js-sdk"];

/// The timeout of one check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(900);

/// Returns false if a crate is banned, has a new duplicate version, comes from an unknown source, or has a licence that is
/// not allowed.
pub(crate) fn check_licences(checkout: &Checkout) -> bool {
    cargo_deny(checkout, &checkout.root().join(POLICY), &["licenses", "bans", "sources"])
}

/// Runs `cargo xtask advisories`.
pub(crate) fn advisories(checkout: &Checkout, args: &[String]) -> Result<bool> {
    match args {
        [] => check_advisories(checkout, None),
        [option, folder] if option == "--db" => check_advisories(checkout, Some(folder.as_ref())),
        [option] if option == "--help" || option == "-h" => {
            print!("{ADVISORIES_USAGE}");
            Ok(true)
        }
        _ => bail!("unknown options\n\n{ADVISORIES_USAGE}"),
    }
}

/// Returns false if there are advisories that the policy does not accept, or if a database could not be read.
pub(crate) fn check_advisories(checkout: &Checkout, database: Option<&Path>) -> Result<bool> {
    let mut passed = match database {
        None => cargo_deny(checkout, &checkout.root().join(POLICY), &["advisories"]),
        Some(database) => {
            let scratch = tempfile::tempdir()?;
            let policy = policy_with_database(checkout, database, scratch.path())?;
            cargo_deny(checkout, &policy, &["advisories", "--disable-fetch"])
        }
    };

    for project in NPM_PROJECTS {
        let mut npm = checkout.command("npm");
        npm.args(["audit", "--package-lock-only", "--prefix", project]);
        passed &= check(&format!("{project} (npm audit)"), &mut npm);
    }
    Ok(passed)
}

/// The SPDX identifiers that the policy allows.
pub(crate) fn allowed_licences(checkout: &Checkout) -> Result<Vec<String>> {
    let policy = policy(checkout)?;
    let allowed = policy.get("licenses").and_then(|section| section.get("allow"));
    Ok(allowed.context("deny.toml has no licenses.allow")?.clone().try_into()?)
}

fn policy(checkout: &Checkout) -> Result<toml::Table> {
    checkout.read(POLICY)?.parse().context(POLICY)
}

/// Writes a copy of the policy that uses `database`, because cargo-deny has no option for that.
fn policy_with_database(checkout: &Checkout, database: &Path, scratch: &Path) -> Result<PathBuf> {
    let database = database.canonicalize().with_context(|| format!("cannot find {}", database.display()))?;
    std::os::unix::fs::symlink(database, scratch.join(DATABASE_FOLDER))?;

    let mut policy = policy(checkout)?;
    let section = policy.get_mut("advisories").and_then(toml::Value::as_table_mut);
    let section = section.context("deny.toml has no section advisories")?;
    section.insert("db-path".to_owned(), scratch.display().to_string().into());

    let copy = scratch.join(POLICY);
    fs::write(&copy, policy.to_string())?;
    Ok(copy)
}

fn cargo_deny(checkout: &Checkout, policy: &Path, arguments: &[&str]) -> bool {
    let mut passed = true;
    for manifest in WORKSPACES {
        let mut command = checkout.command("xtask/tool");
        command.args(["cargo-deny", "--locked", "--workspace", "--manifest-path", manifest]);
        command.args(["check", "--config"]).arg(policy).args(arguments);
        // A crate can have several versions in one workspace and a single one in the other.
        command.arg("--allow=unnecessary-skip");
        if manifest.starts_with("desktop") {
            command.args(UNUSED_POLICY.map(|warning| format!("--allow={warning}")));
        }
        passed &= check(&format!("{manifest} (cargo-deny)"), &mut command);
    }
    passed
}

/// Runs a program, and prints the result.
fn check(what: &str, command: &mut Command) -> bool {
    println!("== {what}");
    let exit = run_watched(command, CHECK_TIMEOUT, || false);
    match &exit {
        Ok(Exit::Success) => println!("== {what}: passed\n"),
        Ok(Exit::Failure(status)) => println!("== {what}: failed for the reason above ({status})\n"),
        Ok(Exit::TimedOut) => println!("== {what}: timed out after {} seconds\n", CHECK_TIMEOUT.as_secs()),
        Err(error) => println!("== {what}: {error:#}\n"),
    }
    matches!(exit, Ok(Exit::Success))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_accepted_advisory_has_a_reason() {
        let policy = policy(&Checkout::find().unwrap()).unwrap();
        for advisory in policy["advisories"]["ignore"].as_array().unwrap() {
            assert!(advisory.get("reason").is_some(), "{advisory}");
        }
    }
}
