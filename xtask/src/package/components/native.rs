//! The C libraries that crates bring with them. Cargo knows neither their versions nor their licences.

use std::path::Path;

use anyhow::{Context as _, Result, bail};

use super::{Component, read_text};

/// A crate with one of these build dependencies can compile C code.
pub(super) const BUILDERS: [&str; 2] = ["cc", "cmake"];

/// The library in such a crate. An unknown crate is an error, so that no new library is missed.
pub(super) fn library(name: &str, folder: &Path) -> Result<Option<Component>> {
    match name {
        "libsqlite3-sys" => {
            let version = quoted_value(&folder.join("sqlite3/sqlite3.h"), "#define SQLITE_VERSION ")?;
            Ok(Some(Component::generic("sqlite", &version, super::PUBLIC_DOMAIN_OF_SQLITE)))
        }
        "opusic-sys" => {
            let version = quoted_value(&folder.join("opus/package_version"), "PACKAGE_VERSION=")?;
            let texts = vec![folder.join("opus/COPYING")];
            Ok(Some(Component { texts, ..Component::generic("libopus", &version, "BSD-3-Clause") }))
        }
        // Their C code has no version of its own, and their licence files cover it.
        "ring" | "signal-hook" => Ok(None),
        _ => bail!("the crate {name} can compile C code: declare what it contains in {}", file!()),
    }
}

fn quoted_value(file: &Path, start: &str) -> Result<String> {
    let text = read_text(file)?;
    let value = text.lines().find_map(|line| line.strip_prefix(start));
    let value = value.with_context(|| format!("{} has no line `{start}`", file.display()))?;
    Ok(value.trim().trim_matches('"').to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn undeclared_c_code_is_refused() {
        let error = library("zstd-sys", Path::new("")).unwrap_err();
        assert!(error.to_string().contains("zstd-sys can compile C code"), "{error}");
    }
}
