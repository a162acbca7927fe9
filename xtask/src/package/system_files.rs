//! What the container image takes from the building machine: Debian's eSpeak NG, and the libraries of the image's programs.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use super::tree::Tree;
use crate::processes::output_of;

const SPEECH_PROGRAM: &str = "/usr/bin/espeak-ng";

/// The Debian package with the voices.
pub(super) const SPEECH_DATA: &str = "espeak-ng-data";

const DICTIONARIES: [&str; 4] = ["/en_dict", "/de_dict", "/fr_dict", "/it_dict"];

/// The paths of eSpeak NG and its libraries.
pub(super) fn speech_program() -> Result<Vec<String>> {
    ensure!(Path::new(SPEECH_PROGRAM).exists(), "the image needs the package espeak-ng: install it");
    let mut paths = libraries_of(SPEECH_PROGRAM.as_ref())?;
    paths.push(SPEECH_PROGRAM.to_owned());
    Ok(paths)
}

/// The paths of a program's shared libraries and their loader.
pub(super) fn libraries_of(program: &Path) -> Result<Vec<String>> {
    let listing = output_of(Command::new("ldd").arg(program))?;
    ensure!(!listing.contains("not found"), "{} lacks a library:\n{listing}", program.display());
    Ok(listing.split_whitespace().filter(|word| word.starts_with('/')).map(str::to_owned).collect())
}

/// Adds these programs and libraries, and the voices for Alphorn's languages.
pub(super) fn add(tree: &mut Tree, programs: &[String]) -> Result<()> {
    let read = |path: &str| fs::read(path).with_context(|| format!("cannot read {path}"));
    for path in programs {
        tree.add_program(path.trim_start_matches('/'), read(path)?);
    }

    for path in output_of(Command::new("dpkg-query").args(["--listfiles", SPEECH_DATA]))?.lines() {
        let is_needed = !path.ends_with("_dict") || DICTIONARIES.iter().any(|name| path.ends_with(name));
        if is_needed && Path::new(path).is_file() {
            tree.add(path.trim_start_matches('/'), read(path)?);
        }
    }
    Ok(())
}
