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
use crate::processes::output_of;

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

/// Where the programs come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin<'a> {
    /// Optimised, and independent of the folders in which they are built.
    ReleaseBuild,
    /// Quick, for work on the packages themselves.
    DebugBuild,
    /// An existing program takes the place of both, although it may need libraries.
    Built(&'a Path),
}

/// Fails unless the file is the server of this version.
pub(super) fn check_program(program: &Path, version: &str) -> Result<()> {
    let line = output_of(Command::new(program).arg("--version"))?;
    ensure!(
        line.split_whitespace().take(2).eq(["alphorn", version]),
        "expected alphorn {version} in {}, found {}",
        program.display(),
        line.lines().next().unwrap_or_default()
    );
    Ok(())
}

pub(super) fn server(checkout: &Checkout, origin: Origin<'_>) -> Result<Programs> {
    let target = checkout.target_folder()?;
    let scratch = target.join("package-build");
    fs::create_dir_all(&scratch)?;
    let path = scratch.join("alphorn");

    if let Origin::Built(program) = origin {
        run(Command::new("strip").arg("-o").args([&path, program]))?;
        let dynamic = fs::read(&path)?;
        return Ok(Programs { standalone: dynamic.clone(), dynamic, path });
    }

    run(&mut checkout.command("web/build.sh"))?;
    let built = target.join(if origin == Origin::ReleaseBuild { "release/alphorn" } else { "debug/alphorn" });
    let compile = |flags: &[String]| -> Result<Vec<u8>> {
        let mut command = checkout.cargo();
        command.args(["rustc", "--locked", "--package", "alphorn", "--bin", "alphorn"]);
        if origin == Origin::ReleaseBuild {
            hide_folders(command.arg("--release"), checkout, &target)?;
        }
        run(command.args(["--", "-C", "strip=symbols"]).args(flags))?;
        fs::read(&built).with_context(|| format!("cannot read {}", built.display()))
    };

    println!("package: building the program with its own C library");
    let standalone = compile(&standalone_flags(&scratch)?)?;
    println!("package: building the program for Debian's C library");
    let dynamic = compile(&[])?;
    fs::copy(&built, &path)?;
    Ok(Programs { dynamic, standalone, path })
}

/// Builds the desktop program for Linux, and returns its path.
pub(super) fn desktop(checkout: &Checkout) -> Result<PathBuf> {
    println!("package: building the desktop program");
    let workspace = Checkout::at(&checkout.root().join("desktop"));
    let target = workspace.target_folder()?;

    let mut command = workspace.command_for_builds("./build");
    hide_folders(&mut command, &workspace, &target)?;
    run(&mut command)?;
    Ok(target.join("release/alphorn-desktop"))
}

/// Makes the compilers replace the folders of this machine.
fn hide_folders(cargo: &mut Command, checkout: &Checkout, target: &Path) -> Result<()> {
    let remapped = remapped_folders(checkout, target)?;
    let options = |option: &str| -> Vec<String> {
        remapped.iter().map(|(from, to)| format!("{option}={from}={to}")).collect()
    };
    cargo.env("CARGO_ENCODED_RUSTFLAGS", options("--remap-path-prefix").join("\u{1f}"));
    cargo.env("CFLAGS", options("-ffile-prefix-map").join(" "));
    Ok(())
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
