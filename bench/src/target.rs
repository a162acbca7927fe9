//! The measured server: either started for the run, or already running.

use alphorn_tests::{Client, Server};
use anyhow::{Context as _, Result, bail};

use crate::TargetArgs;
use crate::disk;
use crate::process::{self, Memory};
use crate::report::Report;
use crate::stages::Sampler;

/// The measured server.
#[derive(Debug)]
pub(crate) struct Target {
    client: Client,
    pid: u32,
    server: Option<Server>,
}

impl Target {
    /// Starts a server, or attaches to the one that the arguments name.
    pub(crate) async fn open(arguments: &TargetArgs) -> Result<Self> {
        if let (Some(address), Some(pid)) = (arguments.attach, arguments.pid) {
            if !address.ip().is_loopback() {
                bail!("{address} is not a loopback address: only servers on this machine can be measured");
            }
            return Ok(Self { client: Client::new(address), pid, server: None });
        }
        let mut builder = Server::builder();
        if let Some(binary) = &arguments.bin {
            builder = builder.binary(binary);
        }
        if let Some(store) = &arguments.store {
            builder = builder.home(store);
        }
        if let Some(fragment) = &arguments.config {
            builder = builder.config(fragment);
        }
        let server = builder.try_start().await?;
        let pid = server.pid().context("the server has exited")?;
        Ok(Self { client: server.client().clone(), pid, server: Some(server) })
    }

    /// Returns a client of the server.
    pub(crate) fn client(&self) -> &Client {
        &self.client
    }

    /// Adds the disk below the server's data to the report, if the server was started for the run.
    pub(crate) fn describe_disk(&self, report: &mut Report) -> Result<()> {
        let Some(data_dir) = self.server.as_ref().map(Server::data_dir) else { return Ok(()) };
        let flushes = disk::flush_latencies(&data_dir)?;
        report.add_setting("data on", disk::filesystem(&data_dir));
        report.add_setting("flush of this disk, p50 ms", flushes.percentile_ms(50.0));
        report.add_setting("flush of this disk, p99 ms", flushes.percentile_ms(99.0));
        Ok(())
    }

    /// Returns the server, for measurements that stop and start it. Fails if it was already running.
    pub(crate) fn server(&mut self) -> Result<&mut Server> {
        self.server
            .as_mut()
            .context("this measurement restarts the server, so it cannot use one that is already running")
    }

    /// Updates the process id after a restart.
    pub(crate) fn update_pid(&mut self) -> Result<()> {
        self.pid = self.server()?.pid().context("the server has exited")?;
        Ok(())
    }

    /// Starts to sample the server's processor time.
    pub(crate) fn sample(&self, duration: std::time::Duration) -> Result<Sampler> {
        Sampler::start(self.pid, duration)
    }

    /// Returns the processor time used so far.
    pub(crate) fn cpu_time(&self) -> Result<std::time::Duration> {
        process::cpu_time(self.pid)
    }

    /// Returns the resident memory.
    pub(crate) fn memory(&self) -> Result<Memory> {
        process::memory(self.pid)
    }
}
