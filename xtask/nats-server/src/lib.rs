//! Finds or downloads the NATS server for tests and development tasks.
//!
//! Tests call [`find`], which never downloads anything. `cargo xtask nats` and the setup call [`obtain`], which
//! downloads the server if there is none. Both use the first of these:
//!
//! 1. the executable in `ALPHORN_NATS_SERVER`; if it is set, no other one is used
//! 2. `nats-server` in `PATH` or `/usr/sbin`, unless it is too old
//! 3. the one that was downloaded to the cache, outside the checkout

mod cache;
mod debian;
mod version;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use thiserror::Error;

use crate::cache::{Cache, executable_in};
pub use crate::debian::DownloadError;
pub use crate::version::{VERSION_MIN, VERSION_TESTED, Version};

/// The environment variable with the path of an executable that is used instead of all others.
pub const OVERRIDE: &str = "ALPHORN_NATS_SERVER";

/// Why there is no usable NATS server.
#[derive(Debug, Error)]
pub enum NatsServerError {
    /// None was found, but one can be downloaded.
    #[error(
        "there is no nats-server {VERSION_MIN} or later{}: run `cargo xtask nats`, which downloads it from Debian's \
         unstable suite, or set {OVERRIDE} to the path of one", reasons(.unsuitable)
    )]
    Absent {
        /// The executables that were not suitable, and the reasons.
        unsuitable: Vec<String>,
    },
    /// `ALPHORN_NATS_SERVER` contains an unusable executable.
    #[error("{OVERRIDE}: {0}")]
    Named(String),
    /// The cache cannot be used.
    #[error("cannot {0} the cache folder (below $XDG_CACHE_HOME, or $HOME/.cache): {1}")]
    Cache(&'static str, std::io::Error),
    /// The download failed.
    #[error(
        "cannot download nats-server {VERSION_MIN} or later: {0}\n\
         (install it yourself, and set {OVERRIDE} to its path)"
    )]
    Download(DownloadError),
}

fn reasons(unsuitable: &[String]) -> String {
    if unsuitable.is_empty() { String::new() } else { format!(" ({})", unsuitable.join("; ")) }
}

/// Returns a NATS server that is on this machine.
///
/// # Errors
/// If there is none. The message explains how to obtain one.
pub fn find() -> Result<PathBuf, NatsServerError> {
    if let Some(named) = std::env::var_os(OVERRIDE).filter(|value| !value.is_empty()) {
        let path = PathBuf::from(named);
        return match check_version(&path) {
            Ok(_) => Ok(path),
            Err(unsuitable) => Err(NatsServerError::Named(unsuitable)),
        };
    }
    let mut unsuitable = Vec::new();
    for path in installed(std::env::var_os("PATH")) {
        match check_version(&path) {
            Ok(_) => return Ok(path),
            Err(why) => unsuitable.push(why),
        }
    }
    let cached = Cache::open().ok().and_then(|cache| cache.newest());
    cached.ok_or(NatsServerError::Absent { unsuitable })
}

/// Returns a NATS server that is on this machine, or downloads it from Debian's unstable suite. `progress` receives
/// messages for the user.
///
/// # Errors
/// If there is none, and the download fails.
pub fn obtain(progress: &mut dyn FnMut(&str)) -> Result<PathBuf, NatsServerError> {
    match find() {
        Err(NatsServerError::Absent { unsuitable }) => {
            unsuitable.iter().for_each(|why| progress(why));
            let cache = Cache::open()?;
            let (unpacked, version) = debian::fetch(&cache, progress).map_err(NatsServerError::Download)?;
            cache.keep(unpacked, version)
        }
        found => found,
    }
}

/// Returns the folder with Debian's unpacked package of [`VERSION_TESTED`], which is downloaded the first time. Other
/// servers on this machine are not used.
///
/// # Errors
/// If the download fails, or Debian has another version now.
pub fn obtain_tested(progress: &mut dyn FnMut(&str)) -> Result<PathBuf, NatsServerError> {
    let cache = Cache::open()?;
    let folder = cache.folder_of(VERSION_TESTED);
    if check_version(&executable_in(&folder)) != Ok(VERSION_TESTED) {
        let (unpacked, version) = debian::fetch(&cache, progress).map_err(NatsServerError::Download)?;
        if version != VERSION_TESTED {
            let found =
                format!("version {version} instead of {VERSION_TESTED}, with which Alphorn is tested");
            return Err(NatsServerError::Download(DownloadError::Unsuitable(found)));
        }
        cache.keep(unpacked, version)?;
    }
    Ok(folder)
}

/// Checks that an executable is usable, and returns its version.
///
/// # Errors
/// If it does not run, is no NATS server, or is older than [`VERSION_MIN`].
pub fn check_version(path: &Path) -> Result<Version, String> {
    let path_text = path.display();
    let output = Command::new(path)
        .arg("--version")
        .output()
        .map_err(|error| format!("{path_text} does not run: {error}"))?;
    let output_line = String::from_utf8_lossy(&output.stdout);
    let output_line = output_line.lines().next().unwrap_or_default();
    let version = Version::parse(output_line)
        .ok_or_else(|| format!("{path_text} printed {output_line:?} instead of its version"))?;
    if version < VERSION_MIN {
        return Err(format!("{path_text} is version {version}, but at least {VERSION_MIN} is required"));
    }
    Ok(version)
}

/// Returns all files named `nats-server` in `search_path` and in `/usr/sbin`, where Debian installs it.
fn installed(search_path: Option<OsString>) -> impl Iterator<Item = PathBuf> {
    let folders: Vec<PathBuf> =
        search_path.map(|path| std::env::split_paths(&path).collect()).unwrap_or_default();
    let debian = PathBuf::from("/usr/sbin");
    let further = (!folders.contains(&debian)).then_some(debian);
    folders
        .into_iter()
        .chain(further)
        .filter(|folder| folder.is_absolute())
        .map(|folder| folder.join("nats-server"))
        .filter(|file| file.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates an executable that prints this version.
    ///
    /// Another process writes it. A child of a parallel test could inherit our open file, and Linux runs no file that is open for writing.
    pub(crate) fn executable(folder: &Path, version: &str) -> PathBuf {
        let path = folder.join("nats-server");
        let script = format!("#!/bin/sh\necho '{version}'");
        let write = r#"echo "$0" >"$1" && chmod +x "$1""#;
        assert!(Command::new("sh").args(["-c", write, &script]).arg(&path).status().unwrap().success());
        path
    }

    #[test]
    fn old_servers_and_other_programs_are_refused() {
        let folder = tempfile::tempdir().unwrap();
        assert!(check_version(&executable(folder.path(), "nats-server: v2.15.1")).is_ok());
        let old = check_version(&executable(folder.path(), "nats-server: v2.9.10")).unwrap_err();
        assert!(old.contains("is version 2.9.10, but at least 2.14.4"), "{old}");
        assert!(check_version(&executable(folder.path(), "gnatsd 7")).is_err());
        assert!(check_version(&folder.path().join("absent")).unwrap_err().contains("does not run"));
    }

    #[test]
    fn the_search_path_is_searched_in_order_without_relative_folders() {
        let (first, second) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let expected = [executable(first.path(), "1"), executable(second.path(), "2")];
        let path = std::env::join_paths([Path::new("."), first.path(), second.path()]).unwrap();
        let found: Vec<PathBuf> = installed(Some(path)).collect();
        assert_eq!(found[..2], expected);
    }

    #[test]
    fn the_error_explains_what_to_do_and_what_was_unsuitable() {
        let error = NatsServerError::Absent { unsuitable: vec!["/usr/sbin/nats-server is 2.9.10".into()] };
        let output_line = error.to_string();
        assert!(
            output_line.contains("cargo xtask nats") && output_line.contains("is 2.9.10"),
            "{output_line}"
        );
    }
}
