//! `with-server`: runs a command with a new server, which has the configuration of the tests.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, ExitStatus};
use std::time::Duration;

use alphorn_tests::server::{SHARED_SECRET, Server};
use clap::Parser;

/// Interval at which the program checks the command's state and its requests.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Start a server on a free port (open registration, no rate limits), run a command with ALPHORN_URL and
/// ALPHORN_SHARED_SECRET in its environment, and exit with its status.
///
/// The command can request an outage: a file named `kill` in the folder ALPHORN_CONTROL kills the server
/// (SIGKILL), and a file named `start` starts it again with the same data and address. The file is deleted
/// afterwards.
#[derive(Debug, Parser)]
#[command(name = "with-server")]
struct Arguments {
    /// Keep data, configuration and log in this folder.
    #[arg(long)]
    home: Option<PathBuf>,
    /// The command and its arguments.
    #[arg(required = true, trailing_var_arg = true, allow_hyphen_values = true)]
    command: Vec<String>,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    match run(Arguments::parse()).await {
        Ok(status) if status.success() => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

async fn run(arguments: Arguments) -> Result<ExitStatus, String> {
    let mut builder = Server::builder().config("calls.listen = '127.0.0.1:0'");
    if let Some(home) = &arguments.home {
        builder = builder.home(home);
    }
    let mut server = builder.try_start().await.map_err(|error| error.to_string())?;
    // Calls need the public address, which is known only now.
    let url = format!("http://{}", server.address());
    server.configure(toml::Table::from_iter([("public_base_url".to_owned(), url.as_str().into())]));
    server.launch().await.map_err(|error| error.to_string())?;
    let control = tempfile::tempdir().map_err(|error| format!("cannot create a folder: {error}"))?;
    let (program, rest) = arguments.command.split_first().ok_or("no command")?;
    let mut child = Command::new(program)
        .args(rest)
        .env("ALPHORN_URL", url)
        .env("ALPHORN_SHARED_SECRET", SHARED_SECRET)
        .env("ALPHORN_CONTROL", control.path())
        .spawn()
        .map_err(|error| format!("cannot run {program}: {error}"))?;
    loop {
        match child.try_wait() {
            Ok(Some(status)) => return Ok(status),
            Ok(None) => handle_request(control.path(), &mut server).await?,
            Err(error) => return Err(format!("cannot wait for {program}: {error}")),
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Kills or starts the server if the command has requested it with a file.
async fn handle_request(control: &Path, server: &mut Server) -> Result<(), String> {
    let (kill, start) = (control.join("kill"), control.join("start"));
    let request_file = if kill.exists() {
        server.kill();
        kill
    } else if start.exists() {
        server.launch().await.map_err(|error| error.to_string())?;
        start
    } else {
        return Ok(());
    };
    std::fs::remove_file(&request_file)
        .map_err(|error| format!("cannot remove {}: {error}", request_file.display()))
}
