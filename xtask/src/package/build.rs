//! Builds the program twice: one for Debian's C library, and one that needs no library at all.
//!
//! The second one contains glibc. By itself, that would look up host names with modules of the machine's own glibc
//! (`/etc/nsswitch.conf`), and crash where the versions differ. `no_modules.c` removes the way to load modules, so that
//! only `/etc/hosts` and DNS remain. docs/decisions/0029-packages-and-their-programs.md has the alternatives.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};

use crate::checkout::Checkout;

const NO_MODULES: &str = include_str!("no_modules.c");

/// The built programs.
pub(super) struct Programs {
    /// Uses the C library of the system.
    pub(super) dynamic: Vec<u8>,
    /// Runs on every Linux system of this architecture.
    pub(super) standalone: Vec<u8>,
    /// The first one as a file, to run it.
    pub(super) path: PathBuf,
}

/// How the programs are compiled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Profile {
    /// Optimised, and independent of the folders in which they are built.
    Release,
    /// Quick, for work on the packages themselves.
    Debug,
}

pub(super) fn build(checkout: &Checkout, profile: Profile) -> Result<Programs> {
    run(&mut checkout.command("web/build.sh"))?;
    // Their licences are packaged.
    run(checkout.command("web/build.sh").arg("--packages"))?;
    let target = checkout.target_folder()?;
    let scratch = target.join("package-build");
    fs::create_dir_all(&scratch)?;
    let remapped =
        if profile == Profile::Release { remapped_folders(checkout, &target)? } else { Vec::new() };
    let built = target.join(if profile == Profile::Release { "release/alphorn" } else { "debug/alphorn" });
    let compile = |flags: &[String]| -> Result<Vec<u8>> {
        let mut command = checkout.cargo();
        command.args(["rustc", "--locked", "--package", "alphorn", "--bin", "alphorn"]);
        if profile == Profile::Release {
            let map = |option: &str, separator: &str| -> String {
                let options = remapped.iter().map(|(from, to)| format!("{option}={from}={to}"));
                options.collect::<Vec<_>>().join(separator)
            };
            command.arg("--release");
            command.env("CARGO_ENCODED_RUSTFLAGS", map("--remap-path-prefix", "\u{1f}"));
            command.env("CFLAGS", map("-ffile-prefix-map", " "));
        }
        run(command.args(["--", "-C", "strip=symbols"]).args(flags))?;
        fs::read(&built).with_context(|| format!("cannot read {}", built.display()))
    };
    println!("package: building the program with its own C library");
    let standalone = compile(&standalone_flags(&scratch)?)?;
    println!("package: building the program for Debian's C library");
    let dynamic = compile(&[])?;
    let path = scratch.join("alphorn");
    fs::copy(&built, &path)?;
    Ok(Programs { dynamic, standalone, path })
}

/// Folders of this machine that would otherwise be found in the program, and what takes their place.
fn remapped_folders(checkout: &Checkout, target: &Path) -> Result<Vec<(String, &'static str)>> {
    #[derive(serde::Deserialize)]
    struct Metadata {
        packages: Vec<Package>,
    }
    #[derive(serde::Deserialize)]
    struct Package {
        manifest_path: PathBuf,
        source: Option<String>,
    }
    let metadata: Metadata = checkout.metadata(&["--locked"])?;
    let of_others = metadata.packages.iter().filter(|package| package.source.is_some());
    let mut folders: Vec<_> = of_others
        .filter_map(|package| {
            Some((package.manifest_path.parent()?.parent()?.to_str()?.to_owned(), "/packages"))
        })
        .collect();
    folders.sort_unstable();
    folders.dedup();
    let text = |path: &Path| path.to_str().map(str::to_owned).context("a folder's name is not UTF-8");
    // The last match counts.
    folders.push((text(checkout.root())?, "/alphorn"));
    folders.push((text(target)?, "/target"));
    ensure!(
        folders.iter().all(|(folder, _)| !folder.contains(' ')),
        "the path of the checkout contains a blank"
    );
    Ok(folders)
}

/// Options that link glibc into the program, without its modules.
fn standalone_flags(scratch: &Path) -> Result<Vec<String>> {
    let (source, object) = (scratch.join("no_modules.c"), scratch.join("no_modules.o"));
    let library = scratch.join("libno_modules.a");
    fs::write(&source, NO_MODULES)?;
    run(Command::new("cc").args(["-O2", "-fPIC", "-c", "-o"]).args([&object, &source]))?;
    run(Command::new("ar").arg("crsD").args([&library, &object]))?;
    let scratch = scratch.to_str().context("the target folder's name is not UTF-8")?;
    let flags = ["-C", "target-feature=+crt-static", "-L", &format!("native={scratch}")];
    let library = ["-l", "static:+whole-archive=no_modules"];
    Ok(flags.iter().chain(&library).map(|flag| (*flag).to_owned()).collect())
}

fn run(command: &mut Command) -> Result<()> {
    let program = command.get_program().display().to_string();
    let status = command.status().with_context(|| format!("cannot run {program}"))?;
    if !status.success() {
        bail!("{program} failed ({status})");
    }
    Ok(())
}
