//! Everything that the packages contain, for the bill of materials and the notices.
//!
//! Cargo, npm and dpkg each know a part, and have a module here. What none of them knows is declared: C libraries within crates in
//! [`native`], and the font, pictures and Rust's standard library in this file.

mod cargo;
pub(super) mod debian;
mod native;
mod npm;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::checkout::Checkout;
use crate::processes::output_of;

/// The SPDX identifier for SQLite, which has no copyright and so needs no licence text.
pub(super) const PUBLIC_DOMAIN_OF_SQLITE: &str = "blessing";

/// Beginnings of the names of files with a licence or a notice.
const LICENCE_FILES: [&str; 6] = ["copying", "copyright", "licence", "license", "notice", "unlicense"];

/// Source code can have such names too, as `notice.rs` does.
const CODE_ENDINGS: [&str; 6] = [".cjs", ".js", ".map", ".mjs", ".rs", ".ts"];

/// Folders of a package whose content is not compiled as part of it.
const UNUSED_FOLDERS: [&str; 3] = ["examples", "node_modules", "tests"];

/// Debian's builds of the C library and of GCC's runtime, which the standalone program contains.
const STATIC_LIBRARIES: [&str; 2] = ["libc6", "libgcc-s1"];

/// A package that is part of the program.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Component {
    /// Its address as a package URL, such as `pkg:cargo/serde@1.0.0`.
    pub(super) url: String,
    pub(super) name: String,
    pub(super) version: String,
    /// An SPDX expression.
    pub(super) licence: Option<String>,
    /// Algorithm and hexadecimal value.
    pub(super) checksum: Option<(&'static str, String)>,
    /// Package URLs of the packages that it uses.
    pub(super) dependencies: BTreeSet<String>,
    pub(super) authors: Vec<String>,
    /// Its files with licences and notices on this machine.
    pub(super) texts: Vec<PathBuf>,
    /// Which packages contain it, if not all do.
    pub(super) scope: Option<&'static str>,
    /// Set for Debian's packages.
    pub(super) source: Option<debian::Source>,
}

impl Component {
    /// One that comes from no package manager. The version can be empty.
    pub(super) fn generic(name: &str, version: &str, licence: &str) -> Self {
        Self {
            url: format!("pkg:generic/{name}@{version}").trim_end_matches('@').to_owned(),
            name: name.to_owned(),
            version: version.to_owned(),
            licence: Some(licence.to_owned()),
            ..Self::default()
        }
    }
}

/// What the server program contains.
pub(super) fn of_server(checkout: &Checkout) -> Result<Vec<Component>> {
    let mut components = cargo::collect(checkout, "alphorn", &checkout.host_target()?)?;
    components.extend(npm::collect(checkout)?);
    components.push(standard_library(checkout)?);

    let copied = [
        ("dejavu-sans-mono", "2.37", "Bitstream-Vera", "crates/compliance/cases/font"),
        ("noto-emoji", "", "Apache-2.0", "web/src/views/security/pictures"),
    ];
    for (name, version, licence, folder) in copied {
        let texts = licence_files(&checkout.root().join(folder))?;
        components.push(Component { texts, ..Component::generic(name, version, licence) });
    }
    Ok(components)
}

/// What the container image adds: `files` of this machine, a Debian package with data, and Mozilla's certificate authorities.
pub(super) fn of_image(checkout: &Checkout, files: &[String], data: &str) -> Result<Vec<Component>> {
    let architecture = super::Architecture::current()?.debian;
    let mut packages = debian::owners(files)?;
    packages.extend(STATIC_LIBRARIES.map(|name| format!("{name}:{architecture}")));
    packages.insert(data.to_owned());
    let mut components = packages.iter().map(|name| debian::component(name)).collect::<Result<Vec<_>>>()?;

    let tools = cargo::collect(checkout, "xtask", &checkout.host_target()?)?;
    let authorities = tools.into_iter().find(|tool| tool.name == "webpki-root-certs");
    components.push(Component {
        dependencies: BTreeSet::new(),
        ..authorities.context("xtask has no webpki-root-certs")?
    });

    for component in &mut components {
        let is_static = STATIC_LIBRARIES.contains(&component.name.as_str());
        component.scope = Some(if is_static {
            "only in the container image and the tar file"
        } else {
            "only in the container image"
        });
    }
    Ok(components)
}

/// What the desktop program for this target contains. It uses the system's GTK and C library on Linux.
pub(super) fn of_desktop(checkout: &Checkout, target: &str) -> Result<Vec<Component>> {
    let workspace = Checkout::at(&checkout.root().join("desktop"));
    let mut components = cargo::collect(&workspace, "alphorn-desktop", target)?;
    components.push(standard_library(checkout)?);
    Ok(without_copies(components))
}

/// Sorts the components. Of several with the same address, the first remains.
pub(super) fn without_copies(mut components: Vec<Component>) -> Vec<Component> {
    components.sort_by(|a, b| a.url.cmp(&b.url));
    components.dedup_by(|a, b| a.url == b.url);
    components
}

fn standard_library(checkout: &Checkout) -> Result<Component> {
    let line = output_of(checkout.command("rustc").arg("--version"))?;
    let version = line.split_whitespace().nth(1).context("rustc printed no version")?;
    let authors = vec!["The Rust Project Contributors".to_owned()];
    Ok(Component { authors, ..Component::generic("rust-std", version, "MIT OR Apache-2.0") })
}

/// The licence files of a package, including those in its subfolders, which belong to code that it has copied.
pub(super) fn licence_files(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().to_lowercase();
        let is_licence =
            folder.ends_with("LICENSES") || LICENCE_FILES.iter().any(|start| name.starts_with(start));

        if entry.file_type()?.is_dir() {
            if !UNUSED_FOLDERS.contains(&name.as_str()) {
                files.extend(licence_files(&entry.path())?);
            }
        } else if is_licence && !CODE_ENDINGS.iter().any(|ending| name.ends_with(ending)) {
            files.push(entry.path());
        }
    }
    files.sort();
    Ok(files)
}

/// Reads a file that may not be UTF-8, or may have the line endings of Windows.
pub(super) fn read_text(file: &Path) -> Result<String> {
    let bytes = fs::read(file).with_context(|| format!("cannot read {}", file.display()))?;
    Ok(String::from_utf8_lossy(&bytes).replace('\r', ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn licences_of_copied_code_are_found_and_source_files_are_not() {
        let folder = tempfile::tempdir().unwrap();
        let wanted = ["LICENSE-MIT", "LICENSES/ISC.txt", "opus/COPYING"];
        for name in wanted.iter().chain(&["src/notice.rs", "node_modules/other/LICENSE", "README.md"]) {
            let file = folder.path().join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "").unwrap();
        }

        assert_eq!(licence_files(folder.path()).unwrap(), wanted.map(|name| folder.path().join(name)));
    }
}
