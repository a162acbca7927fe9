//! The cache for downloaded servers, outside the checkout. `nats-server-<version>/` contains Debian's unpacked package.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::{NatsServerError, Version, check_version};

/// The path of the executable in Debian's package.
const EXECUTABLE: &str = "usr/sbin/nats-server";
const PREFIX: &str = "nats-server-";

/// The cache.
pub(crate) struct Cache {
    folder: PathBuf,
}

impl Cache {
    /// Opens the cache, and creates its folder if it does not exist.
    pub(crate) fn open() -> Result<Self, NatsServerError> {
        let set = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
        let base = set("XDG_CACHE_HOME").or_else(|| set("HOME").map(|home| home.join(".cache")));
        let nowhere = || std::io::Error::other("neither is set");
        let base = base.ok_or_else(nowhere).map_err(|error| NatsServerError::Cache("find", error))?;
        Self::at(base.join("alphorn"))
    }

    fn at(folder: PathBuf) -> Result<Self, NatsServerError> {
        fs::create_dir_all(&folder).map_err(|error| NatsServerError::Cache("make", error))?;
        Ok(Self { folder })
    }

    /// Returns the newest usable executable.
    pub(crate) fn newest(&self) -> Option<PathBuf> {
        let versions = fs::read_dir(&self.folder).ok()?.flatten().filter_map(|entry| {
            let version = Version::parse(entry.file_name().to_str()?.strip_prefix(PREFIX)?)?;
            Some((version, entry.path().join(EXECUTABLE)))
        });
        let mut versions: Vec<_> = versions.collect();
        versions.sort_unstable();
        versions.into_iter().rev().map(|(_, path)| path).find(|path| check_version(path).is_ok())
    }

    /// Creates a temporary folder on the file system of the cache.
    pub(crate) fn scratch(&self) -> std::io::Result<TempDir> {
        tempfile::Builder::new().prefix("fetching-").tempdir_in(&self.folder)
    }

    /// Returns the folder for the package of a version.
    pub(crate) fn folder_of(&self, version: Version) -> PathBuf {
        self.folder.join(format!("{PREFIX}{version}"))
    }

    /// Moves an unpacked package into the cache, atomically.
    pub(crate) fn keep(&self, unpacked: TempDir, version: Version) -> Result<PathBuf, NatsServerError> {
        let place = self.folder_of(version);
        let executable = place.join(EXECUTABLE);
        let moved = fs::rename(unpacked.path().join("unpacked"), &place);
        // Another process may have stored the same package in the meantime.
        if let Err(error) = moved
            && check_version(&executable).is_err()
        {
            return Err(NatsServerError::Cache("move the package into", error));
        }
        Ok(executable)
    }
}

/// Returns the path of the executable in an unpacked package.
pub(crate) fn executable_in(unpacked: &Path) -> PathBuf {
    unpacked.join(EXECUTABLE)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(folder: &Path, version: &str) {
        let path = folder.join("unpacked").join(EXECUTABLE);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        crate::tests::executable(path.parent().unwrap(), &format!("nats-server: v{version}"));
    }

    #[test]
    fn the_newest_executable_is_found() {
        let home = tempfile::tempdir().unwrap();
        let cache = Cache::at(home.path().join("cache")).unwrap();
        assert_eq!(cache.newest(), None);
        for version in ["2.15.1", "2.15.10", "2.15.9", "2.15.10"] {
            let scratch = cache.scratch().unwrap();
            put(scratch.path(), version);
            cache.keep(scratch, Version::parse(version).unwrap()).unwrap();
        }
        assert!(cache.newest().unwrap().ends_with(format!("nats-server-2.15.10/{EXECUTABLE}")));
    }

    #[test]
    fn unusable_executables_are_skipped() {
        let home = tempfile::tempdir().unwrap();
        let cache = Cache::at(home.path().to_owned()).unwrap();
        fs::create_dir_all(home.path().join("nats-server-9.0.0")).unwrap();
        assert_eq!(cache.newest(), None);
    }
}
