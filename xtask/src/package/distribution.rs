//! `cargo xtask release`: one folder with everything that is published.
//!
//! Building takes hours, so all that can fail without it comes first: tools, key, versions, licences, advisories and notices. The folder
//! gets its name only after its signature and checksums have been verified. A part is left out only on request, and the signed
//! `RELEASE.txt` then says so.

mod options;
mod prerequisites;
mod signature;

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use self::options::{Options, Part, USAGE};
use self::signature::Key;
use super::build::{self, Origin};
use super::desktop::{Desktop, System};
use super::release::Release;
use super::server::Server;
use super::{SUMS, empty_folder, write_checksums};
use crate::checkout::Checkout;
use crate::dependencies;
use crate::processes::output_of;

pub(crate) fn run(checkout: &Checkout, args: &[String]) -> Result<bool> {
    let Some(options) = Options::parse(args)? else {
        print!("{USAGE}");
        return Ok(true);
    };
    let commit = checkout.git(&["rev-parse", "HEAD"])?;
    let release = Release::of(checkout, options.is_rehearsal())?;
    let folder = match &options.output {
        Some(folder) => folder.clone(),
        None => checkout.target_folder()?.join("releases").join(release.semantic_version()),
    };

    let key = prerequisites::check(checkout, &options, &release, &folder)?;
    check_dependencies(checkout, &options)?;

    let origin = options.program.as_deref().map_or(Origin::ReleaseBuild, Origin::Built);
    let server = Server::prepare(checkout, origin)?;
    let prepare =
        |part, system| options.includes(part).then(|| Desktop::prepare(checkout, system)).transpose();
    let linux = prepare(Part::LinuxDesktop, System::Linux)?;
    let windows = prepare(Part::WindowsDesktop, System::Windows)?;
    if options.only_checks {
        println!("release: all prerequisites of {} are met", release.semantic_version());
        return Ok(true);
    }

    let unfinished = folder.with_added_extension("unfinished");
    empty_folder(&unfinished)?;
    if let Some((windows, program)) = windows.zip(options.windows_program.as_ref()) {
        windows.write(checkout, program, &release, &unfinished)?;
    }
    if let Some(linux) = linux {
        let program = options.linux_program.clone().map_or_else(|| build::desktop(checkout), Ok)?;
        linux.write(checkout, &program, &release, &unfinished)?;
    }
    server.write(checkout, &release, &unfinished)?;

    if !options.is_rehearsal() {
        prerequisites::check_committed(checkout)?;
        ensure!(checkout.git(&["rev-parse", "HEAD"])? == commit, "the commit has changed during the build");
    }

    let compiler = output_of(checkout.command("rustc").arg("--version"))?;
    let version = release.semantic_version();
    let summary =
        format!("Alphorn {version}\nCommit: {commit}Compiler: {compiler}{}", options.reservations());
    fs::write(unfinished.join("RELEASE.txt"), &summary)?;
    sign(&key, &unfinished)?;

    fs::rename(&unfinished, &folder).with_context(|| format!("cannot create {}", folder.display()))?;
    println!("\n{summary}Folder: {}", folder.display());
    Ok(true)
}

fn check_dependencies(checkout: &Checkout, options: &Options) -> Result<()> {
    ensure!(dependencies::check_licences(checkout), "the check of licences has failed");
    if options.includes(Part::Advisories) {
        ensure!(
            dependencies::check_advisories(checkout, None)?,
            "the check of advisories has failed; on a machine without internet access, pass --without advisories"
        );
    }
    Ok(())
}

/// Signs the checksums of all files, and verifies both with the commands of the manual.
fn sign(key: &Key, folder: &Path) -> Result<()> {
    write_checksums(folder)?;
    print!("{}", key.sign(&folder.join(SUMS))?);
    output_of(Command::new("sha256sum").args(["--check", "--strict", SUMS]).current_dir(folder))?;
    Ok(())
}
