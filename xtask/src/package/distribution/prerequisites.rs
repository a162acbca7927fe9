//! What a release needs. All problems are reported together, so that one attempt finds them.

use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail, ensure};

use super::options::{Options, Part};
use super::signature::Key;
use crate::checkout::Checkout;
use crate::package::build;
use crate::package::desktop::{self, System};
use crate::package::release::Release;
use crate::processes::output_of;

/// What to install, and a shell command that succeeds if it is installed.
type Tool = (&'static str, &'static str);

const ALWAYS: [Tool; 6] = [
    ("binutils", "command -v ar && command -v strip"),
    ("cargo-deny or micromamba", "command -v cargo-deny || command -v micromamba"),
    ("dpkg", "command -v dpkg-deb"),
    ("espeak-ng", "test -x /usr/bin/espeak-ng"),
    ("Node with npm", "command -v node && command -v npm"),
    ("openssh-client", "command -v ssh-keygen"),
];
const FOR_SERVER_BUILD: [Tool; 3] = [
    ("gcc with libc6-dev", "test -f \"$(cc -print-file-name=libc.a)\""),
    ("cmake", "command -v cmake"),
    ("make", "command -v make || command -v ninja"),
];
const FOR_DESKTOP_BUILD: Tool = ("libgtk-4-dev with pkg-config", "pkg-config --exists gtk4");
const FOR_WINDOWS: Tool = ("wixl", "command -v wixl");

/// Returns the key if nothing is missing.
pub(super) fn check(checkout: &Checkout, options: &Options, release: &Release, folder: &Path) -> Result<Key> {
    let mut results: Vec<_> = tools(options).into_iter().map(|tool| check_tool(checkout, tool)).collect();
    results.push(check_versions(checkout, &release.number));
    if folder.exists() {
        results.push(Err(anyhow!("{} exists: remove it, or pass another --output", folder.display())));
    }
    if !options.is_rehearsal() {
        results.push(check_committed(checkout));
    }

    if let Some(program) = &options.program {
        results.push(build::check_program(program, &release.number));
    }
    if let Some(program) = &options.linux_program {
        results.push(desktop::check_program(program, System::Linux, &release.number));
    }
    if options.includes(Part::WindowsDesktop) {
        let program = options.windows_program.as_ref().context(
            "the desktop program for Windows is missing: pass --windows-desktop FILE, or --without windows-desktop",
        );
        results.push(
            program.and_then(|program| desktop::check_program(program, System::Windows, &release.number)),
        );
    }

    let key = options.key.as_deref().context("the key is missing: pass --key FILE").and_then(Key::open);
    let problems = results.iter().filter_map(|result| result.as_ref().err()).chain(key.as_ref().err());
    let problems: String = problems.map(|problem| format!("\n  - {problem:#}")).collect();
    if !problems.is_empty() {
        bail!("nothing was built, because:{problems}");
    }
    key
}

fn tools(options: &Options) -> Vec<Tool> {
    let mut tools = ALWAYS.to_vec();
    if options.program.is_none() {
        tools.extend(FOR_SERVER_BUILD);
    }
    if options.includes(Part::LinuxDesktop) && options.linux_program.is_none() {
        tools.push(FOR_DESKTOP_BUILD);
    }
    if options.includes(Part::WindowsDesktop) {
        tools.push(FOR_WINDOWS);
    }
    tools
}

fn check_tool(checkout: &Checkout, (name, test): Tool) -> Result<()> {
    ensure!(output_of(checkout.command("sh").args(["-c", test])).is_ok(), "{name} is missing: install it");
    Ok(())
}

pub(super) fn check_committed(checkout: &Checkout) -> Result<()> {
    let changes = checkout.git(&["status", "--porcelain"])?;
    ensure!(changes.is_empty(), "the checkout has changes that are not committed");
    Ok(())
}

/// These files cannot inherit the version of the workspace.
fn check_versions(checkout: &Checkout, version: &str) -> Result<()> {
    let expected = [
        ("desktop/Cargo.toml", format!("version = \"{version}\"")),
        ("packaging/helm/alphorn/Chart.yaml", format!("version: {version}")),
    ];
    for (file, line) in expected {
        ensure!(checkout.read(file)?.lines().any(|found| found == line), "{file} lacks the line `{line}`");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_desktop_program_and_the_chart_have_the_version_of_the_server() {
        let checkout = Checkout::find().unwrap();
        check_versions(&checkout, env!("CARGO_PKG_VERSION")).unwrap();
        assert!(check_versions(&checkout, "0.0.1").is_err());
    }

    #[test]
    fn all_problems_are_named_at_once() {
        let checkout = Checkout::find().unwrap();
        let release = crate::package::release::example();
        let error = check(&checkout, &Options::default(), &release, checkout.root()).unwrap_err().to_string();
        for remedy in ["--key", "--windows-desktop", "--output"] {
            assert!(error.contains(remedy), "{error}");
        }
    }
}
