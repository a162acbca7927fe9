//! What an administrator waits for after a loss: a backup, its restore, a cluster made from it, and a failover.

use std::path::Path;
use std::process::Output;
use std::time::{Duration, Instant};

use alphorn_tests::User;
use alphorn_tests::machines::Machines;
use alphorn_tests::user::{new_transaction_id, room_path};
use anyhow::{Context as _, Result, ensure};
use clap::Args;
use http::Method;
use serde_json::{Value, json};

use crate::report::Report;
use crate::target::Target;
use crate::{TargetArgs, population};

const MACHINES: u8 = 3;
const STEP_TIMEOUT: Duration = Duration::from_secs(3600);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// `alphorn cluster status` starts a process, which would slow down the copy that it waits for.
const STATUS_INTERVAL: Duration = Duration::from_secs(2);

/// Settings of the measurement.
#[derive(Args, Clone, Debug)]
pub(crate) struct RecoveryArgs {
    /// End after the restore, which needs three times the size of the store on the disk. A cluster needs six times that size.
    #[arg(long)]
    single: bool,
}

/// Somebody who writes before and after each step.
struct Writer {
    user: User,
    room: String,
    acknowledged: Vec<String>,
}

/// Runs the measurement.
pub(crate) async fn run(arguments: &TargetArgs, settings: &RecoveryArgs) -> Result<Report> {
    let mut machines =
        Machines::create(MACHINES).context("network namespaces need root and the program ip")?;
    let mut report = Report::new("recovery: a backup, its restore, a new cluster and a failover");
    let folder = tempfile::tempdir()?;
    let mut target = Target::open(arguments).await?;
    machines.set_binary(target.server()?.binary());
    let mut writer = back_up(&mut target, folder.path(), &mut report).await?;

    let started = Instant::now();
    let key = folder.path().join("keys/recovery.key");
    succeeded(&machines.run(0, &["restore", "--key", &key.to_string_lossy()]))?;
    machines.start(0, &["serve"]);
    wait_ready(&machines, 0).await?;
    finish(&mut report, "restore, until the server is ready", started);
    writer.verify(&machines, 0).await?;
    drop(folder);

    if !settings.single {
        let status = form_cluster(&mut machines, &mut report).await?;
        fail_over(&mut machines, &status, &mut writer, &mut report).await?;
    }
    Ok(report)
}

/// Makes the first backup of the server, and stops it.
async fn back_up(target: &mut Target, folder: &Path, report: &mut Report) -> Result<Writer> {
    let server = target.server()?;
    let user = server.register(&population::fresh_prefix("r")).await;
    let room = user.create_room(json!({})).await;
    let acknowledged = vec![user.send_text(&room, "before the backup").await];
    report.add_measurement("data folder", gigabytes(&server.data_dir())?, "GB");
    let (backups, keys) = (folder.join("backups"), folder.join("keys"));
    std::fs::create_dir(&backups)?;
    let started = Instant::now();
    let plan = ["backup", "plan", "--to", &backups.to_string_lossy(), "--keys", &keys.to_string_lossy()];
    succeeded(&server.run_async(&plan).await)?;
    succeeded(&server.run_async(&["backup", "status", "--wait"]).await)?;
    finish(report, "first backup", started);
    report.add_measurement("size of the backup", gigabytes(&backups)?, "GB");
    server.stop().await;
    Ok(Writer { user, room, acknowledged })
}

/// Turns the server of the first machine into a cluster. Returns its status.
async fn form_cluster(machines: &mut Machines, report: &mut Report) -> Result<Value> {
    machines.kill(0);
    let started = Instant::now();
    let created = machines.run_json(0, &["cluster", "create"]);
    start(machines, 0).await?;
    finish(report, "alphorn cluster create, until the node is ready", started);
    report.add_setting("records", created["records"].clone());
    let first = machines.address(0).ip().to_string();
    let mut started = Instant::now();
    for machine in 1..usize::from(MACHINES) {
        let token = population::text(&machines.run_json(0, &["cluster", "token"]), "token")?;
        machines.run_json(machine, &["cluster", "join", &first, "--token", &token]);
        start(machines, machine).await?;
        finish(report, &format!("machine {} joins, until its node is ready", machine + 1), started);
        started = Instant::now();
    }
    let status = wait_until_complete(machines, 0).await?;
    finish(report, "from then until any machine can fail", started);
    report.add_measurement("data folder of a machine", gigabytes(&machines.data_dir(0))?, "GB");
    Ok(status)
}

/// Kills the machine that leads the log, and starts it again.
async fn fail_over(
    machines: &mut Machines,
    status: &Value,
    writer: &mut Writer,
    report: &mut Report,
) -> Result<()> {
    let lost = machines.leader(status).context("no log server leads")?;
    let other = (lost + 1) % usize::from(MACHINES);
    writer.send(machines, other).await?;
    machines.kill(lost);
    let started = Instant::now();
    writer.send(machines, other).await?;
    finish(report, "the leading machine is killed, until a message is acknowledged", started);
    let started = Instant::now();
    start(machines, lost).await?;
    finish(report, "it starts again, until its node is ready", started);
    wait_until_complete(machines, other).await?;
    finish(report, "it starts again, until any machine can fail", started);
    for machine in 0..usize::from(MACHINES) {
        writer.send(machines, machine).await?;
        writer.verify(machines, machine).await?;
    }
    Ok(())
}

impl Writer {
    /// Repeats a message until the node of a machine acknowledges it.
    async fn send(&mut self, machines: &Machines, machine: usize) -> Result<()> {
        let path = room_path(&self.room, &format!("send/m.room.message/{}", new_transaction_id()));
        let (client, message) =
            (machines.client(machine), json!({ "msgtype": "m.text", "body": "still here" }));
        let sent = poll(machines, POLL_INTERVAL, async || {
            let response = client.json(Method::PUT, Some(&self.user.access_token), &path, &message).await;
            population::text(&population::ok(response?)?, "event_id")
        });
        self.acknowledged.push(sent.await?);
        Ok(())
    }

    /// Fails unless the node of a machine has all acknowledged messages.
    async fn verify(&self, machines: &Machines, machine: usize) -> Result<()> {
        let user = self.user.with_client(machines.client(machine));
        for event in &self.acknowledged {
            let response = population::get(&user, &room_path(&self.room, &format!("event/{event}"))).await?;
            population::ok(response).with_context(|| format!("machine {machine} lacks {event}"))?;
        }
        Ok(())
    }
}

async fn start(machines: &mut Machines, machine: usize) -> Result<()> {
    machines.start(machine, &["cluster", "log-server"]);
    machines.start(machine, &["serve"]);
    wait_ready(machines, machine).await
}

async fn wait_ready(machines: &Machines, machine: usize) -> Result<()> {
    let client = machines.client(machine);
    poll(machines, POLL_INTERVAL, async || {
        let response = client.get(None, "/ready").await?;
        ensure!(response.status == 200, "machine {machine} is not ready: {response:?}");
        Ok(())
    })
    .await
}

async fn wait_until_complete(machines: &Machines, machine: usize) -> Result<Value> {
    poll(machines, STATUS_INTERVAL, async || {
        let status: Value =
            serde_json::from_slice(&machines.run(machine, &["cluster", "status", "--json"]).stdout)?;
        ensure!(status["any_machine_can_fail"] == true, "the log is incomplete: {status}");
        Ok(status)
    })
    .await
}

/// Repeats an attempt until it succeeds.
async fn poll<T>(machines: &Machines, interval: Duration, attempt: impl AsyncFn() -> Result<T>) -> Result<T> {
    let end = Instant::now() + STEP_TIMEOUT;
    loop {
        match attempt().await {
            Err(error) if Instant::now() > end => return Err(error.context(machines.logs())),
            Err(_) => tokio::time::sleep(interval).await,
            done => return done,
        }
    }
}

fn succeeded(output: &Output) -> Result<()> {
    let printed = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes)).concat();
    ensure!(output.status.success(), "{printed}");
    Ok(())
}

/// Reports the time of a step, and prints it as progress.
fn finish(report: &mut Report, step: &str, started: Instant) {
    let seconds = started.elapsed().as_secs_f64();
    eprintln!("{step}: {seconds:.1} s");
    report.add_measurement(step, seconds, "s");
}

#[expect(clippy::cast_precision_loss, reason = "sizes are rounded anyway")]
fn gigabytes(path: &Path) -> Result<f64> {
    let metadata = std::fs::symlink_metadata(path)?;
    if !metadata.is_dir() {
        return Ok(metadata.len() as f64 / 1e9);
    }
    // The server deletes temporary files at any time.
    Ok(std::fs::read_dir(path)?.filter_map(|entry| gigabytes(&entry.ok()?.path()).ok()).sum())
}
