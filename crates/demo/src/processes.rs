//! The temporary folder and the child processes.
//!
//! All children, and their children, are in one process group. Its leader is a watchdog that reads a pipe from the demo.
//! The pipe closes however the demo ends, even by SIGKILL, and the watchdog then kills the group.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::{fs::PermissionsExt as _, process::CommandExt as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, Result};
use rustix::process::{Pid, Signal, getpid, kill_process_group};

use crate::terminal::note;

const OWNER_ONLY: u32 = 0o700;
const LOG_LINES_MAX: usize = 10;

/// Dropping this kills the processes and deletes the folder.
pub(crate) struct Processes {
    pub(crate) folder: PathBuf,
    watchdog: Child,
    children: RefCell<BTreeMap<String, Child>>,
}

pub(crate) fn run_watchdog() -> Result<()> {
    io::copy(&mut io::stdin(), &mut io::sink())?;
    Ok(kill_process_group(getpid(), Signal::KILL)?)
}

impl Processes {
    pub(crate) fn new(alphorn: &Path) -> Result<Self> {
        let folder = tempfile::Builder::new()
            .prefix("alphorn-demo-")
            .permissions(Permissions::from_mode(OWNER_ONLY))
            .tempdir()
            .context("cannot create a temporary folder")?;

        let watchdog = Command::new(alphorn)
            .args(["demo", "--watchdog"])
            .process_group(0)
            .stdin(Stdio::piped())
            .spawn()
            .context("cannot start the watchdog")?;
        Ok(Self { folder: folder.keep(), watchdog, children: RefCell::default() })
    }

    /// Prepares a command that runs in the folder, and inherits no settings, proxies or credentials from the environment.
    pub(crate) fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command
            .env_clear()
            .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
            .env("TMPDIR", &self.folder);
        command
            .current_dir(&self.folder)
            .process_group(self.watchdog.id().cast_signed())
            .stdin(Stdio::null());
        command
    }

    pub(crate) fn spawn(&self, name: &str, command: &mut Command) -> Result<()> {
        self.kill(name)?;

        let log = File::options().create(true).append(true).open(self.log_file(name))?;
        let child = command.stdout(log.try_clone()?).stderr(log).spawn();
        let child = child.with_context(|| format!("cannot run {}", command.get_program().display()))?;
        self.children.borrow_mut().insert(name.to_owned(), child);
        Ok(())
    }

    pub(crate) fn kill(&self, name: &str) -> Result<()> {
        if let Some(mut child) = self.children.borrow_mut().remove(name) {
            child.kill()?;
            child.wait()?;
        }
        Ok(())
    }

    /// Fails with the end of its log if a process has ended by itself.
    pub(crate) fn check_running(&self) -> Result<()> {
        for (name, child) in self.children.borrow_mut().iter_mut() {
            let Some(status) = child.try_wait()? else { continue };

            let log = fs::read_to_string(self.log_file(name))?;
            let lines: Vec<&str> = log.lines().collect();
            let end = lines[lines.len().saturating_sub(LOG_LINES_MAX)..].join("\n");
            anyhow::bail!("{name} has ended ({status}):\n{end}");
        }
        Ok(())
    }

    fn log_file(&self, name: &str) -> PathBuf {
        self.folder.join(format!("{name}.log"))
    }

    fn clean_up(&mut self) -> io::Result<()> {
        kill_process_group(Pid::from_child(&self.watchdog), Signal::KILL)?;
        for child in self.children.get_mut().values_mut().chain([&mut self.watchdog]) {
            child.wait()?;
        }
        fs::remove_dir_all(&self.folder)
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        if let Err(error) = self.clean_up() {
            note(&format!("warning: cannot delete {}: {error}", self.folder.display()));
        }
    }
}
