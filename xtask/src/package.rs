//! `cargo xtask package`: a Debian package, a container image and an archive, with checksums and a bill of materials.
//! `cargo xtask package test` installs, uses, upgrades and removes them on a bare Debian 12 system.

mod archive;
mod build;
mod components;
mod contents;
mod debian;
mod image;
mod installation;
mod materials;
mod nats_server;
mod release;
mod speech;
mod tree;

use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;

use anyhow::{Result, bail};
use sha2::{Digest as _, Sha256};

use self::build::Profile;
use self::contents::Contents;
use self::nats_server::NatsServer;
use self::release::Release;
use crate::checkout::Checkout;

const USAGE: &str = "\
usage: cargo xtask package [--debug]
       cargo xtask package test [--upgrade-from FILE]

Creates a Debian package, a container image, an archive for other Linux distributions, and a bill of materials in the
folder `packages` of the target folder. `test` installs, uses, upgrades and removes them on a bare Debian 12 system in a
folder; it needs root, mmdebstrap and Chromium.

  --debug              package a debug build, which is quicker, for work on the packages
  --upgrade-from FILE  Debian package from which the test upgrades; by default, the new one with an older version number
";

/// The file with the checksums of all others.
const SUMS: &str = "SHA256SUMS";

/// A file that is handed out.
struct File {
    name: String,
    content: Vec<u8>,
}

/// The names that packages use for a processor architecture.
struct Architecture {
    linux: &'static str,
    debian: &'static str,
    container: &'static str,
}

impl Architecture {
    /// That of this machine, for which the program is built.
    fn current() -> Result<Self> {
        match std::env::consts::ARCH {
            "x86_64" => Ok(Self { linux: "x86_64", debian: "amd64", container: "amd64" }),
            "aarch64" => Ok(Self { linux: "aarch64", debian: "arm64", container: "arm64" }),
            other => bail!("there are no packages for {other}"),
        }
    }
}

pub(crate) fn run(checkout: &Checkout, args: &[String]) -> Result<bool> {
    let folder = checkout.target_folder()?.join("packages");
    match args.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => create(checkout, Profile::Release, &folder)?,
        ["--debug"] => create(checkout, Profile::Debug, &folder)?,
        ["test"] => installation::test(checkout, &folder, None)?,
        ["test", "--upgrade-from", file] => installation::test(checkout, &folder, Some(file.as_ref()))?,
        ["--help" | "-h"] | ["test", "--help" | "-h"] => print!("{USAGE}"),
        _ => bail!("unknown options: {}\n\n{USAGE}", args.join(" ")),
    }
    Ok(true)
}

fn create(checkout: &Checkout, profile: Profile, folder: &PathBuf) -> Result<()> {
    let release = Release::of(checkout)?;
    let programs = build::build(checkout, profile)?;
    println!("package: collecting licences");
    let mut components = components::collect(checkout)?;
    let log_server = NatsServer::obtain()?;
    components.push(log_server.component());
    let contents = Contents::collect(checkout, programs, log_server, materials::notices(&components)?)?;
    println!("package: writing to {}", folder.display());
    let files = [
        debian::package(&contents, &release)?,
        image::image(&contents, &release)?,
        archive::archive(&contents, &release)?,
        materials::bill(&components, &release)?,
    ];
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder)?;
    let mut sums = String::new();
    for file in &files {
        fs::write(folder.join(&file.name), &file.content)?;
        writeln!(sums, "{}  {}", hex(&Sha256::digest(&file.content)), file.name)?;
        println!("{:8.1} MB  {}", file.content.len() as f64 / 1e6, file.name);
    }
    Ok(fs::write(folder.join(SUMS), sums)?)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
