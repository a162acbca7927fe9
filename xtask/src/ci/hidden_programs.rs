//! Hides installed programs from a step, so that an undeclared need fails on every machine, and not only on a fresh one.
//!
//! A folder at the start of `PATH` has a failing script in the place of each program. That also reaches programs that the server starts.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::os::unix::fs::symlink;
use std::{env, iter};

use anyhow::Result;
use tempfile::TempDir;

use crate::catalogue::FILE;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/hidden-program");

pub(super) struct HiddenPrograms<'a> {
    folder: TempDir,
    programs: BTreeSet<&'a str>,
}

impl<'a> HiddenPrograms<'a> {
    pub(super) fn create(programs: BTreeSet<&'a str>) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        for program in &programs {
            symlink(SCRIPT, folder.path().join(program))?;
        }
        Ok(Self { folder, programs })
    }

    /// Returns the step's `PATH`.
    pub(super) fn path(&self) -> Result<OsString> {
        let path = env::var_os("PATH").unwrap_or_default();
        Ok(env::join_paths(iter::once(self.folder.path().to_owned()).chain(env::split_paths(&path)))?)
    }

    /// Returns an addition to the message of a failure, if the step has tried to start one of the programs.
    pub(super) fn hint(&self) -> String {
        let was_started = |program: &&str| self.folder.path().join(format!("{program}.started")).exists();
        let started: Vec<_> = self.programs.iter().copied().filter(was_started).collect();
        if started.is_empty() {
            return String::new();
        }
        format!(", and started what its needs in {FILE} lack: {}", started.join(" "))
    }
}
