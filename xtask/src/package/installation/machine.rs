//! A bare Debian 12 system in a folder, with its own systemd, processes and network.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use tempfile::TempDir;

use super::SERVER;
use super::cgroup::Cgroup;
use crate::processes::children_of;

const BOOT: &str = include_str!("boot.sh");

/// What every Debian machine has that runs services, and a client for the tests.
const PACKAGES: &str = "adduser,curl,systemd-sysv";

/// Packages are copied to this folder, and commands run in it.
const FOLDER: &str = "srv";

const START_MAX: Duration = Duration::from_secs(90);

/// An archive with Debian 12 and `further` packages, downloaded if it is not in `cache`.
pub(super) fn debian(cache: &Path, further: &str) -> Result<PathBuf> {
    let archive = cache.join(format!("debian-12{further}.tar"));
    if archive.exists() {
        return Ok(archive);
    }
    fs::create_dir_all(cache)?;
    println!("package test: downloading Debian 12");
    let unfinished = cache.join("unfinished.tar");
    let mut command = Command::new("mmdebstrap");
    command.args(["--quiet", "--variant=minbase", &format!("--include={PACKAGES}{further}"), "bookworm"]);
    let status = command.arg(&unfinished).status();
    let status = status.context("cannot run mmdebstrap; install Debian's package of that name")?;
    ensure!(status.success(), "mmdebstrap failed ({status})");
    fs::rename(unfinished, &archive)?;
    Ok(archive)
}

/// A running system. It ends with this value.
pub(super) struct Machine {
    folder: TempDir,
    cgroup: Cgroup,
    namespaces: Child,
    /// Process id of its systemd.
    systemd: u32,
}

impl Machine {
    /// Unpacks and starts a system.
    pub(super) fn boot(archive: &Path) -> Result<Self> {
        let folder = tempfile::tempdir_in(archive.parent().context("the archive is in no folder")?)?;
        let mut unpack = Command::new("tar");
        unpack
            .args(["--extract", "--numeric-owner", "--file"])
            .arg(archive)
            .arg("--directory")
            .arg(folder.path());
        ensure!(unpack.status()?.success(), "cannot unpack {}; is this root?", archive.display());
        let cgroup = Cgroup::create()?;
        let mut command = cgroup.command("unshare");
        command
            .args(["--mount", "--pid", "--fork", "--kill-child", "--net", "--uts", "--ipc", "--cgroup"])
            .args(["sh", "-c", BOOT, "boot"])
            .arg(folder.path())
            .stdin(Stdio::null())
            .stdout(Stdio::null());
        let namespaces = command.spawn().context("cannot run unshare")?;
        let mut machine = Self { folder, cgroup, namespaces, systemd: 0 };
        machine.systemd = wait_for("a process of the system", || {
            children_of(machine.namespaces.id())?.first().copied().context("there is none")
        })?;
        // Commands fail until systemd has taken the place of the script.
        wait_for("systemd", || machine.run("systemctl is-system-running --wait"))?;
        Ok(machine)
    }

    /// The process id of its systemd, as the host sees it.
    pub(super) fn process(&self) -> u32 {
        self.systemd
    }

    /// Copies a file to the folder in which commands run.
    pub(super) fn copy(&self, file: &Path, name: &str) -> Result<()> {
        let target = self.folder.path().join(FOLDER).join(name);
        fs::copy(file, target).with_context(|| format!("cannot copy {}", file.display()))?;
        Ok(())
    }

    /// Runs shell commands as root and returns what they print.
    pub(super) fn run(&self, script: &str) -> Result<String> {
        let mut command = Command::new("nsenter");
        command
            .args(["--target", &self.systemd.to_string(), "--all", "env", "--ignore-environment"])
            .args(["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8"])
            .args(["DEBIAN_FRONTEND=noninteractive", "sh", "-ec", &format!("cd /{FOLDER}\n{script}")]);
        let output = command.stdin(Stdio::null()).output().context("cannot run nsenter")?;
        let printed = String::from_utf8_lossy(&output.stdout).into_owned();
        if !output.status.success() {
            bail!(
                "{script}\nfailed ({}):\n{printed}{}",
                output.status,
                String::from_utf8_lossy(&output.stderr)
            );
        }
        Ok(printed)
    }

    /// Waits until the server answers clients.
    pub(super) fn wait_for_server(&self) -> Result<()> {
        let check = format!("curl --silent --fail --max-time 5 {SERVER}/ready");
        wait_for("the server", || self.run(&check)).map(drop)
    }

    fn end(&mut self) -> Result<()> {
        // Its processes end with the first one.
        self.namespaces.kill()?;
        self.namespaces.wait()?;
        wait_for("the end of its processes", || self.cgroup.remove())
    }
}

/// Tries until it succeeds.
pub(super) fn wait_for<T>(what: &str, attempt: impl Fn() -> Result<T>) -> Result<T> {
    let end = Instant::now() + START_MAX;
    loop {
        match attempt() {
            Err(error) if Instant::now() >= end => {
                return Err(error.context(format!("waited {} s in vain for {what}", START_MAX.as_secs())));
            }
            Err(_) => thread::sleep(Duration::from_millis(200)),
            success => return success,
        }
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        if let Err(error) = self.end() {
            eprintln!("warning: the test system still runs: {error:#}");
        }
    }
}
