//! The program `alphorn`. It lists the features, connects them, and starts and stops the server.

mod cli;
mod commands;
mod connections;
mod doctor;
mod features;
mod host_stats;
mod listeners;
mod optional_resources;
mod outage;
mod remote_data;
mod router;
mod serve;
mod start_document;
mod watch;

use std::io::Write as _;
use std::process::ExitCode;

/// Runs the command that the arguments of the process name.
pub fn run() -> ExitCode {
    alphorn_host::os::restore_name();
    alphorn_store::register_table_sets(features::TABLES);
    let cli = cli::parse();
    let json = cli.common.json;
    match commands::run(&cli) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let mut stderr = std::io::stderr().lock();
            let written = if json {
                writeln!(stderr, "{}", serde_json::json!({ "error": format!("{error:#}") }))
            } else {
                writeln!(stderr, "error: {error:#}")
            };
            // If standard error is closed, the error cannot be reported.
            drop(written);
            ExitCode::FAILURE
        }
    }
}
