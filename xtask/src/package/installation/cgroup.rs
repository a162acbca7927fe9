//! The cgroup of a test system. Without one, its systemd would share the groups of its services with the host and the
//! other systems.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

pub(super) struct Cgroup(PathBuf);

impl Cgroup {
    pub(super) fn create() -> Result<Self> {
        let mounts = fs::read_to_string("/proc/mounts")?;
        let root = mounts.lines().find_map(|line| line.split_once(" cgroup2 ")?.0.split(' ').nth(1));
        let root = root.context("cgroups of version 2 are not mounted")?;
        let folder = tempfile::Builder::new().prefix("alphorn-test-").tempdir_in(root);
        Ok(Self(folder.context("cannot create a cgroup")?.keep()))
    }

    /// Returns a command that runs in this group.
    pub(super) fn command(&self, program: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", r#"echo $$ >"$0/cgroup.procs" && exec "$@""#]).arg(&self.0).arg(program);
        command
    }

    /// Fails while it contains a process.
    pub(super) fn remove(&self) -> Result<()> {
        remove_with_subgroups(&self.0).with_context(|| format!("cannot remove {}", self.0.display()))
    }
}

fn remove_with_subgroups(group: &Path) -> io::Result<()> {
    for entry in fs::read_dir(group)? {
        let path = entry?.path();
        if path.is_dir() {
            remove_with_subgroups(&path)?;
        }
    }
    fs::remove_dir(group)
}
