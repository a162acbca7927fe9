//! `cargo xtask advisories`: looks for known vulnerabilities in dependencies, in the databases of `RustSec` and npm. It
//! needs internet access, so it is not part of `ci`.

use std::process::Command;
use std::time::Duration;

use anyhow::{Result, bail};

use crate::checkout::Checkout;
use crate::processes::{Exit, run_watched};

const USAGE: &str = "\
usage: cargo xtask advisories [--db FOLDER]

  --db FOLDER   use this checkout of https://github.com/rustsec/advisory-db instead of downloading it
";

/// Folders with a `package-lock.json`.
const NPM_PROJECTS: [&str; 2] = ["web", "tests/clients/js-sdk"];

/// The timeout of one check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(300);

/// Runs the task. Returns false if there are known vulnerabilities, or if a database could not be read.
pub(crate) fn run(checkout: &Checkout, args: &[String]) -> Result<bool> {
    let database = match args {
        [] => None,
        [option, folder] if option == "--db" => Some(folder),
        [option] if option == "--help" || option == "-h" => {
            print!("{USAGE}");
            return Ok(true);
        }
        _ => bail!("unknown options\n\n{USAGE}"),
    };
    let mut cargo = checkout.command("cargo-audit");
    // Warnings concern unsound and unmaintained packages.
    cargo.args(["audit", "--deny", "warnings"]);
    if let Some(folder) = database {
        cargo.args(["--no-fetch", "--db", folder]);
    }
    let hint = "install it with `cargo install --locked cargo-audit`";
    let mut passed = check("crates (RustSec)", &mut cargo, hint);
    for project in NPM_PROJECTS {
        let mut npm = checkout.command("npm");
        npm.args(["audit", "--package-lock-only", "--prefix", project]);
        passed &= check(
            &format!("{project} (npm)"),
            &mut npm,
            "check that npm is installed and can reach its registry",
        );
    }
    Ok(passed)
}

/// Runs a program, and prints the result.
fn check(what: &str, command: &mut Command, hint: &str) -> bool {
    println!("== {what}");
    match run_watched(command, CHECK_TIMEOUT, || false) {
        Ok(Exit::Success) => {
            println!("== {what}: no known vulnerabilities\n");
            return true;
        }
        Ok(Exit::Failure(status)) => {
            println!("== {what}: known vulnerabilities, or no access to the database ({status})\n");
        }
        Ok(Exit::TimedOut) => println!("== {what}: timed out after {} seconds\n", CHECK_TIMEOUT.as_secs()),
        Err(error) => println!("== {what}: {error:#}; {hint}\n"),
    }
    false
}
