//! Samples the server with `perf`, and assigns its processor time to stages. The server must be built with frame pointers.

use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use crate::latency::as_float;

/// The stages, each with parts of the names of its functions. A sample belongs to the first stage that is on its stack.
const STAGES: &[(&str, &[&str])] = &[
    ("push follower", &["alphorn_push"]),
    ("sync responses", &["alphorn_client_sync"]),
    ("flush to disk", &["fsync", "fdatasync"]),
    ("sockets", &["sock_write_iter", "sock_read_iter", "sys_sendto", "sys_recvfrom"]),
    ("hand-over between threads", &["futex", "nanosleep", "epoll_", "eventfd"]),
    ("writing tables", &["alphorn_log::", "alphorn_store::writer"]),
    ("signatures and hashes", &["ruma_signatures", "dalek"]),
    ("deciding commands", &["alphorn_engine::rooms"]),
    ("other reads", &["alphorn_store", "sqlite3"]),
    ("HTTP and handlers", &["hyper", "axum"]),
];

const OTHER: &str = "other";

/// A running `perf record`.
pub(crate) struct Sampler {
    perf: Child,
    file: PathBuf,
    _folder: tempfile::TempDir,
}

impl Sampler {
    /// Samples a process for some time.
    pub(crate) fn start(pid: u32, duration: Duration) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let file = folder.path().join("perf.data");
        let perf = Command::new("perf")
            .args(["record", "--quiet", "--no-buildid", "--event=cpu-clock", "--freq=997", "-g"])
            .arg(format!("--pid={pid}"))
            .arg("--output")
            .arg(&file)
            .args(["--", "sleep", &duration.as_secs().to_string()])
            .spawn()
            .context("cannot run `perf`: on Debian, install the package linux-perf")?;
        Ok(Self { perf, file, _folder: folder })
    }

    /// Waits for the samples, and returns the percentage of each stage.
    pub(crate) fn finish(mut self) -> Result<Vec<(&'static str, f64)>> {
        ensure!(self.perf.wait()?.success(), "`perf record` failed: it may need root to sample the kernel");
        let mut script = Command::new("perf");
        script
            .args(["script", "--fields=ip,sym", "--no-inline", "--input"])
            .arg(&self.file)
            .stderr(Stdio::null());
        let stacks = String::from_utf8_lossy(&script.output()?.stdout).into_owned();
        ensure!(stacks.contains("alphorn"), "the samples have no symbols of the server");
        Ok(shares(&stacks))
    }
}

/// Returns the percentage of each stage. Empty lines separate the stacks.
fn shares(stacks: &str) -> Vec<(&'static str, f64)> {
    let stage_of = |stack: &str| {
        let found = STAGES.iter().find(|(_, names)| names.iter().any(|name| stack.contains(name)));
        found.map_or(OTHER, |(stage, _)| *stage)
    };
    let samples: Vec<_> =
        stacks.split("\n\n").filter(|stack| !stack.trim().is_empty()).map(stage_of).collect();
    let share =
        |stage| as_float(samples.iter().filter(|found| **found == stage).count()) / as_float(samples.len());
    STAGES.iter().map(|(stage, _)| *stage).chain([OTHER]).map(|stage| (stage, share(stage) * 100.0)).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_sample_belongs_to_the_first_stage_on_its_stack() {
        let stacks = "\n1 ext4_sync_file\n2 fsync\n3 alphorn_log::embedded\n\n1 sqlite3_step\n2 alphorn_log::embedded\n\n\
                      1 sqlite3_step\n2 alphorn_log::embedded\n\n1 memcpy\n\n";
        let mut shares = super::shares(stacks);
        shares.retain(|(_, share)| *share > 0.0);
        assert_eq!(shares, [("flush to disk", 25.0), ("writing tables", 50.0), ("other", 25.0)]);
    }
}
