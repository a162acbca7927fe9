//! The process of the NATS server.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use alphorn_config::{Environment, NATS_SERVER};
use alphorn_host::data_dir::read_text;
use anyhow::Context as _;
use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use tokio::process::Child;

use crate::files::path;
use crate::nats_config;

/// Where Alphorn's packages put the NATS server, seen from the folder above that of the program.
const PACKAGED: &str = "lib/alphorn/nats-server";
const PID_FILE: &str = "nats.pid";
const STOP_TIMEOUT: Duration = Duration::from_secs(30);

/// The executable: the one that `ALPHORN_NATS_SERVER` names, the packaged one, or one in `PATH`.
pub(crate) fn program(environment: &Environment) -> anyhow::Result<PathBuf> {
    let program = match environment.get(NATS_SERVER) {
        Some(named) => named.into(),
        None => packaged().unwrap_or_else(|| PathBuf::from("nats-server")),
    };
    let output = Command::new(&program).arg("--version").stderr(Stdio::null()).output();
    let works = output.is_ok_and(|output| output.status.success());
    anyhow::ensure!(
        works,
        "there is no NATS server at {}: Alphorn's packages contain one; otherwise, install nats-server 2.14.4 or later, \
         and set {NATS_SERVER} to its path",
        program.display()
    );
    Ok(program)
}

fn packaged() -> Option<PathBuf> {
    let own = std::env::current_exe().ok();
    let prefixes =
        own.as_deref().and_then(|own| own.parent()?.parent()).into_iter().chain([Path::new("/usr")]);
    prefixes.map(|prefix| prefix.join(PACKAGED)).find(|program| program.exists())
}

/// Starts the NATS server. Its log goes to standard error, or nowhere.
pub(super) fn start(program: &Path, data_dir: &Path, quiet: bool) -> anyhow::Result<Child> {
    let mut command = tokio::process::Command::new(program);
    command.arg("--pid").arg(path(data_dir, PID_FILE));
    spawn(command, &nats_config::file(data_dir), quiet)
}

/// Starts the server that lets a single log server elect itself.
pub(super) fn start_companion(program: &Path, data_dir: &Path) -> anyhow::Result<Child> {
    spawn(tokio::process::Command::new(program), &nats_config::companion_file(data_dir), true)
}

fn spawn(mut command: tokio::process::Command, config: &Path, quiet: bool) -> anyhow::Result<Child> {
    command.arg("--config").arg(config);
    if quiet {
        command.stderr(Stdio::null());
    }
    let child = command.stdin(Stdio::null()).stdout(Stdio::null()).kill_on_drop(true).spawn();
    child.context("cannot run the NATS server")
}

fn signal(pid: Option<u32>, signal: Signal) {
    let pid = pid.and_then(|pid| i32::try_from(pid).ok()).and_then(Pid::from_raw);
    if let Some(pid) = pid
        && let Err(error) = kill_process(pid, signal)
    {
        tracing::debug!(%error, "the NATS server has ended already");
    }
}

/// Lets the NATS server hand over its leadership and end.
pub(super) async fn stop(mut child: Child) {
    signal(child.id(), Signal::TERM);
    if tokio::time::timeout(STOP_TIMEOUT, child.wait()).await.is_err() {
        tracing::warn!("the NATS server did not stop in time");
    }
}

/// Lets the NATS server read its certificate again.
pub(super) fn reload(data_dir: &Path) {
    signal(running(data_dir), Signal::HUP);
}

/// Kills the NATS server of this machine, from another process of the same user.
pub(super) fn kill(data_dir: &Path) -> anyhow::Result<()> {
    let pid = running(data_dir).and_then(|pid| i32::try_from(pid).ok()).and_then(Pid::from_raw);
    Ok(kill_process(pid.context("its process is not visible")?, Signal::KILL)?)
}

/// The process id of a NATS server with this configuration.
fn running(data_dir: &Path) -> Option<u32> {
    let pid: u32 = read_text(&path(data_dir, PID_FILE)).ok()??.trim().parse().ok()?;
    let arguments = std::fs::read(format!("/proc/{pid}/cmdline")).ok()?;
    let own = nats_config::file(data_dir);
    let is_own = arguments.split(|byte| *byte == 0).any(|one| one == own.as_os_str().as_encoded_bytes());
    is_own.then_some(pid)
}

/// Ends a NATS server that was left when this program was killed.
pub(super) async fn stop_remaining(data_dir: &Path) {
    let Some(pid) = running(data_dir) else { return };
    tracing::warn!(pid, "stopping the NATS server of a previous run");
    signal(Some(pid), Signal::TERM);
    let exists =
        || i32::try_from(pid).ok().and_then(Pid::from_raw).is_some_and(|pid| test_kill_process(pid).is_ok());
    let end = tokio::time::Instant::now() + STOP_TIMEOUT;
    while exists() && tokio::time::Instant::now() < end {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
