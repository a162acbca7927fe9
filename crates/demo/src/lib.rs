//! `alphorn demo`: a small hospital on a real server (`docs/decisions/0151-the-demo-is-a-client-of-the-real-server.md`).
//!
//! `servers` runs this same program in a temporary folder, and `seed` fills it with the content of `hospital.toml`. Then
//! `staff` and `tour` run on one thread, as clients of the public API, until a signal arrives.

mod api;
mod device;
mod hospital;
mod nats;
mod processes;
mod secrets;
mod seed;
mod servers;
mod staff;
mod terminal;
mod tour;

use std::io::Write as _;

use anyhow::Result;
use futures_util::future::join_all;
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};

use crate::hospital::{Hospital, VISITOR};
use crate::servers::Servers;
use crate::staff::Activity;
use crate::terminal::note;

/// Options of `alphorn demo`.
#[derive(Debug, clap::Args)]
pub struct DemoOptions {
    /// Run a single server, even if a NATS server for three nodes is installed.
    #[arg(long)]
    single: bool,
    /// Run as the process that ends the servers if the demo is killed.
    #[arg(long, hide = true)]
    watchdog: bool,
}

/// Runs the demo until it is interrupted. `has_settings` says whether the command line names a configuration or data.
///
/// # Errors
/// If there are settings, or a server fails.
pub fn run(options: &DemoOptions, has_settings: bool, as_json: bool) -> Result<()> {
    anyhow::ensure!(
        !has_settings,
        "the demo has its own settings and temporary folder: leave out --data-dir, --config and --set, or use `alphorn serve`"
    );
    if options.watchdog {
        return processes::run_watchdog();
    }

    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        let mut hangup = signal(SignalKind::hangup())?;

        // Dropping the demo ends its servers and deletes its folder.
        tokio::select! {
            outcome = Box::pin(present(options, as_json)) => outcome?,
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
        note("The demo has ended.");
        Ok(())
    })
}

async fn present(options: &DemoOptions, as_json: bool) -> Result<()> {
    let servers = start_servers(options).await?;

    note("Setting up the hospital …");
    let hospital = seed::create(&servers).await?;
    let activity = Activity::default();

    let tour = tour::Tour::start(&hospital, &servers, &activity).await?;
    print_sign_in(&hospital, &servers, as_json)?;

    tokio::select! {
        outcome = servers.watch() => outcome,
        () = tour.run() => Ok(()),
        _ = join_all(hospital.staff.iter().map(|person| staff::work(person, &hospital, &activity))) => Ok(()),
    }
}

async fn start_servers(options: &DemoOptions) -> Result<Servers> {
    if let Some(program) = nats::find().filter(|_| !options.single) {
        note("Starting the demo on three nodes …");
        match Servers::start(Some(program)).await {
            Ok(servers) => return Ok(servers),
            Err(error) => note(&format!("warning: the cluster did not start: {error:#}")),
        }
    }

    note("Starting the demo on one server …");
    Servers::start(None).await
}

fn print_sign_in(hospital: &Hospital, servers: &Servers, as_json: bool) -> Result<()> {
    let url = servers.public_url();
    let password = &hospital.password;
    let folder = servers.folder().display().to_string();

    let text = if as_json {
        json!({ "url": url, "tour": url, "user": VISITOR, "password": password, "folder": folder })
            .to_string()
    } else {
        format!(
            "\nHochmatt Hospital is open. Sign in with a browser on this computer, and follow the tour:\n\n  \
             Address   {url}\n  Username  {VISITOR}\n  Password  {password}\n\n\
             All other staff are simulated. Ctrl-C ends the demo and deletes {folder}."
        )
    };
    Ok(writeln!(std::io::stdout(), "{text}")?)
}
