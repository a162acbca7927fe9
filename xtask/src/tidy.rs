//! `cargo xtask tidy`: checks rules of the project that the compiler does not know. Each rule has a module.

mod catalogue;
mod circles;
mod commits;
mod documents;
mod layers;
mod manifests;
mod names;
mod needs;
mod sources;

use std::fmt;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::catalogue::{Catalogue, packages};
use crate::checkout::Checkout;

/// A violation of a rule in a file.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Finding {
    file: PathBuf,
    /// The line, starting from 1, or 0 for the whole file.
    line: usize,
    message: String,
}

impl Finding {
    fn in_file(file: &Path, message: impl Into<String>) -> Finding {
        Finding::at(file, 0, message)
    }

    fn at(file: &Path, line: usize, message: impl Into<String>) -> Finding {
        Finding { file: file.to_owned(), line, message: message.into() }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => write!(f, "{}: {}", self.file.display(), self.message),
            line => write!(f, "{}:{line}: {}", self.file.display(), self.message),
        }
    }
}

/// Checks all rules, and prints the findings. Returns true if there are none.
pub(crate) fn run(checkout: &Checkout) -> Result<bool> {
    let files = checkout.files()?;
    let mut findings = check_files(checkout, &files)?;
    findings.extend(commits::check(checkout)?);
    findings.sort();
    for finding in &findings {
        println!("{finding}");
    }
    println!("tidy: {} files, {} findings", files.len(), findings.len());
    Ok(findings.is_empty())
}

/// Checks all rules for files of the checkout.
fn check_files(checkout: &Checkout, files: &[PathBuf]) -> Result<Vec<Finding>> {
    let mut texts = documents::Texts::new();
    for file in files {
        texts.extend(checkout.text(file)?.map(|text| (file.clone(), text)));
    }

    let mut findings = names::check(files);
    findings.extend(documents::check(&texts, files));

    let names: Vec<_> = files.iter().filter_map(|file| file.to_str()).collect();
    let tests = Catalogue::read(checkout)?;
    findings.extend(catalogue::check(&tests, &packages(checkout)?, &names, &texts));
    findings.extend(needs::check(&tests, &texts));

    let mut manifests = Vec::new();
    let mut rust_sources = Vec::new();
    for (file, text) in texts {
        findings.extend(sources::check(&file, &text));
        if file.file_name().is_some_and(|name| name == "Cargo.toml") {
            match manifests::Manifest::parse(&file, &text) {
                Ok(manifest) => manifests.push(manifest),
                Err(message) => findings.push(Finding::in_file(&file, message)),
            }
        }
        if file.extension().is_some_and(|extension| extension == "rs") {
            rust_sources.push((file, text));
        }
    }

    findings.extend(manifests::check(&manifests));
    findings.extend(layers::check(&manifests));
    findings.extend(circles::check(&rust_sources));
    Ok(findings)
}
