//! The load generator: it uses only the interfaces of clients, loads only its own machine, and every run ends by itself.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::{Args, Parser, Subcommand};
use tokio::task::LocalSet;

mod calls;
mod crowd;
mod disk;
mod idle;
mod initial_sync;
mod latency;
mod population;
mod process;
mod readers;
mod recovery;
mod report;
mod rest;
mod send;
mod size;
mod stages;
mod start;
mod target;
mod telephones;

/// Measures an Alphorn server over HTTP and compares the results with their targets.
#[derive(Debug, Parser)]
#[command(name = "alphorn-bench")]
struct Cli {
    #[command(flatten)]
    target: TargetArgs,
    /// Print JSON instead of a table.
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: Measure,
}

/// Selects the server to measure. By default, the program starts one and kills it at the end.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Options of all measurements")]
struct TargetArgs {
    /// The server's executable. Default: `ALPHORN_BIN`, or else it is built.
    #[arg(long, global = true)]
    bin: Option<PathBuf>,
    /// A data folder that is kept after the run, so that the next run can use its content.
    #[arg(long, global = true)]
    store: Option<PathBuf>,
    /// Additional settings for the started server, as TOML text. This is not the name of a file.
    #[arg(long, global = true)]
    config: Option<String>,
    /// The loopback address of a running server to measure instead (plain HTTP).
    #[arg(long, global = true, requires = "pid")]
    attach: Option<SocketAddr>,
    /// The process id of that server.
    #[arg(long, global = true, requires = "attach")]
    pid: Option<u32>,
}

#[derive(Debug, Subcommand)]
enum Measure {
    /// Everybody signs in, chats, reads announcements, answers an alert, and returns after a failure.
    ///
    /// With the default times, a run takes nine minutes, and longer on a machine that is too slow for the crowd.
    Morning(crowd::morning::MorningArgs),
    /// The people of the morning write more than the server can carry, and receive an alert.
    Overload(crowd::overload::OverloadArgs),
    /// A message whose readers are all online: processor time, and responses for each member.
    Readers(readers::ReadersArgs),
    /// Concurrent senders: messages per second, latency, processor time per message.
    Send(send::SendArgs),
    /// Many idle long polls: memory and delivery time.
    Idle(idle::IdleArgs),
    /// One large call: packets per processor second, delay and losses.
    Call(calls::CallArgs),
    /// Telephones in one meeting: processor time, added delay and memory (needs espeak-ng).
    Telephones(telephones::TelephoneArgs),
    /// Memory of a server without activity.
    Rest(rest::RestArgs),
    /// The first sync of an account in many large rooms.
    InitialSync(initial_sync::InitialSyncArgs),
    /// Start-up time with a large store.
    Start(start::StartArgs),
    /// Everyday requests on a server with many people and messages.
    Size(size::SizeArgs),
    /// A backup of a `--store`, its restore, a new cluster and a failover (needs root).
    Recovery(recovery::RecoveryArgs),
}

/// One thread, so that the other cores are free for the server.
#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let cli = Cli::parse();
    // A bare name is looked up in `PATH`.
    if let Some(path) = cli.target.bin.as_ref().filter(|path| path.components().count() > 1) {
        ensure!(path.is_file(), "--bin: there is no program at {}", path.display());
    }

    process::raise_open_files();
    let report = match cli.command {
        Measure::Morning(arguments) => {
            LocalSet::new().run_until(Box::pin(crowd::morning::run(&cli.target, &arguments))).await?
        }
        Measure::Overload(arguments) => {
            LocalSet::new().run_until(Box::pin(crowd::overload::run(&cli.target, &arguments))).await?
        }
        Measure::Readers(arguments) => Box::pin(readers::run(&cli.target, &arguments)).await?,
        Measure::Send(arguments) => Box::pin(send::run(&cli.target, &arguments)).await?,
        Measure::Idle(arguments) => Box::pin(idle::run(&cli.target, &arguments)).await?,
        Measure::Call(arguments) => Box::pin(calls::run(&cli.target, &arguments)).await?,
        Measure::Telephones(arguments) => Box::pin(telephones::run(&cli.target, &arguments)).await?,
        Measure::Rest(arguments) => Box::pin(rest::run(&cli.target, &arguments)).await?,
        Measure::InitialSync(arguments) => Box::pin(initial_sync::run(&cli.target, &arguments)).await?,
        Measure::Size(arguments) => Box::pin(size::run(&cli.target, &arguments)).await?,
        Measure::Recovery(arguments) => Box::pin(recovery::run(&cli.target, &arguments)).await?,
        Measure::Start(arguments) => Box::pin(start::run(&cli.target, &arguments)).await?,
    };
    if cli.json {
        println!("{}", report.to_json());
    } else {
        print!("{report}");
    }
    Ok(())
}
