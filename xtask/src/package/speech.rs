//! The speech program of the container image: Debian's eSpeak NG from the building machine, with its libraries and its licence.

use std::{fs, process::Command};

use anyhow::{Context as _, Result, ensure};

use super::tree::Tree;

const PROGRAM: &str = "/usr/bin/espeak-ng";
const DICTIONARIES: [&str; 4] = ["/en_dict", "/de_dict", "/fr_dict", "/it_dict"];

fn output(program: &str, arguments: &[&str]) -> Result<String> {
    let output =
        Command::new(program).args(arguments).output().with_context(|| format!("cannot run {program}"))?;
    ensure!(output.status.success(), "the image needs the package espeak-ng: install it");
    Ok(String::from_utf8(output.stdout)?)
}

pub(super) fn add(tree: &mut Tree) -> Result<()> {
    for path in
        output("ldd", &[PROGRAM])?.split_whitespace().filter(|word| word.starts_with('/')).chain([PROGRAM])
    {
        tree.add_program(path.trim_start_matches('/'), fs::read(path)?);
    }
    for path in output("dpkg-query", &["--listfiles", "espeak-ng-data"])?.lines() {
        let is_needed = !path.ends_with("_dict") || DICTIONARIES.iter().any(|name| path.ends_with(name));
        if is_needed && fs::metadata(path).is_ok_and(|found| found.is_file()) {
            tree.add(path.trim_start_matches('/'), fs::read(path)?);
        }
    }
    Ok(())
}
