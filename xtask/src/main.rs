//! The project's development tasks. `cargo xtask help` lists them.

mod catalogue;
mod checkout;
mod ci;
mod cluster;
mod dependencies;
mod dev;
mod nats;
mod package;
mod processes;
mod profile;
mod setup;
mod tidy;

use std::process::ExitCode;

use anyhow::{Result, bail};

use crate::checkout::Checkout;

const USAGE: &str = "\
usage: cargo xtask TASK

  setup [OPTIONS]   install what the build and ./test with these options need (Debian 12)
  dev [OPTIONS]     build and run a server for development (see `cargo xtask dev --help`)
  cluster [OPTIONS] run three nodes and three NATS servers on loopback (see `cargo xtask cluster --help`)
  drill NAME        inject faults into a cluster under load, and check the clients' history (`cargo xtask drill list`)
  hostile-load      attack a server while users exchange messages (see `cargo xtask hostile-load --help`)
  profile           show where the processor time of a message goes (see `cargo xtask profile --help`)
  nats              find or download the NATS server for tests, and print its path
  package           create and test a Debian package, a container image and an archive (see `cargo xtask package --help`)
  release           create all packages of a release, with signed checksums (see `cargo xtask release --help`)
  ci [OPTIONS]      run the tests, like ./test (see `cargo xtask ci --help`)
  tidy              check what the compiler cannot: layers, import circles, names, documentation, the catalogue
  licences          check the licences and sources of crates against deny.toml
  advisories        look for known vulnerabilities in dependencies (needs internet access)
";

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    match run(&args) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::from(2)
        }
    }
}

/// Runs a task. Returns false if it found a problem.
fn run(args: &[String]) -> Result<bool> {
    let Some((task, rest)) = args.split_first() else {
        print!("{USAGE}");
        return Ok(false);
    };
    let checkout = Checkout::find()?;
    match task.as_str() {
        "setup" => setup::run(&checkout, rest),
        "dev" => dev::run(&checkout, rest),
        "cluster" => cluster::cluster(&checkout, rest),
        "drill" => cluster::drill(&checkout, rest),
        "hostile-load" => cluster::hostile_load(&checkout, rest),
        "profile" => profile::run(&checkout, rest),
        "nats" => nats::run(rest),
        "ci" => ci::run(&checkout, rest),
        "package" => package::run(&checkout, rest),
        "release" => package::distribution::run(&checkout, rest),
        "licences" => Ok(dependencies::check_licences(&checkout)),
        "advisories" => dependencies::advisories(&checkout, rest),
        "tidy" => tidy::run(&checkout),
        "help" | "--help" | "-h" => {
            print!("{USAGE}");
            Ok(true)
        }
        other => bail!("unknown task `{other}`\n\n{USAGE}"),
    }
}
