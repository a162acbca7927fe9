//! `cargo xtask package`: a Debian package, a container image and an archive, with checksums and a bill of materials.
//! `cargo xtask package test` installs, uses, upgrades and removes them on a bare Debian 12 system. [`distribution`] makes a release of them.

mod archive;
mod build;
mod components;
mod contents;
mod debian;
mod desktop;
pub(crate) mod distribution;
mod image;
mod installation;
mod materials;
mod nats_server;
mod release;
mod server;
mod system_files;
mod tree;

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf, absolute};

use anyhow::{Context as _, Result, bail};
use sha2::{Digest as _, Sha256};

use self::build::Origin;
use self::release::Release;
use self::server::Server;
use crate::checkout::Checkout;

const USAGE: &str = "\
usage: cargo xtask package [--debug | --program FILE]
       cargo xtask package test [--folder FOLDER] [--upgrade-from FILE] [--only TEXT]

Creates a Debian package, a container image, an archive for other Linux distributions, and a bill of materials in the
folder `packages` of the target folder. `test` installs, uses, upgrades and removes them on a bare Debian 12 system in a
folder; it needs root, mmdebstrap and Chromium.

  --debug              package a debug build, which is quicker, for work on the packages
  --program FILE       package this server without compiling or compressing anything, as a rehearsal
  --folder FOLDER      test the packages in this folder, such as that of `cargo xtask release`
  --only TEXT          run only the tests whose names contain the text, such as `demo` or `upgrade`
  --upgrade-from FILE  Debian package from which the test upgrades; by default, the new one with an older version number
";

/// The file with the checksums of all others.
const SUMS: &str = "SHA256SUMS";

/// A file that is handed out.
struct File {
    name: String,
    content: Vec<u8>,
}

impl File {
    /// Returns its path.
    fn write(&self, folder: &Path) -> Result<PathBuf> {
        let path = folder.join(&self.name);
        fs::write(&path, &self.content).with_context(|| format!("cannot write {}", path.display()))?;
        Ok(path)
    }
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
        [] => create(checkout, Origin::ReleaseBuild, &folder)?,
        ["--debug"] => create(checkout, Origin::DebugBuild, &folder)?,
        ["--program", file] => create(checkout, Origin::Built(&absolute(file)?), &folder)?,
        ["--help" | "-h"] | ["test", "--help" | "-h"] => print!("{USAGE}"),
        ["test", ref options @ ..] => {
            installation::test(checkout, &installation::Options::parse(options, &folder)?)?;
        }
        _ => bail!("unknown options: {}\n\n{USAGE}", args.join(" ")),
    }
    Ok(true)
}

fn create(checkout: &Checkout, origin: Origin<'_>, folder: &Path) -> Result<()> {
    let release = Release::of(checkout, matches!(origin, Origin::Built(_)))?;
    if let Origin::Built(program) = origin {
        build::check_program(program, &release.number)?;
    }
    if !checkout.git(&["status", "--porcelain"])?.is_empty() {
        eprintln!("warning: the packages contain changes that are not committed");
    }

    let server = Server::prepare(checkout, origin)?;
    empty_folder(folder)?;
    server.write(checkout, &release, folder)?;
    write_checksums(folder)
}

fn empty_folder(folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))
}

/// Writes the checksums of all files in the folder, and prints their sizes.
fn write_checksums(folder: &Path) -> Result<()> {
    let mut names = fs::read_dir(folder)?.map(|entry| Ok(entry?.file_name())).collect::<Result<Vec<_>>>()?;
    names.sort();

    let mut sums = String::new();
    for name in names {
        let content = fs::read(folder.join(&name))?;
        writeln!(sums, "{}  {}", hex::encode(Sha256::digest(&content)), name.display())?;
        println!("{:8.1} MB  {}", content.len() as f64 / 1e6, name.display());
    }
    Ok(fs::write(folder.join(SUMS), sums)?)
}
