//! Alphorn for the desktop. `model` decides what is shown and heard, `app` connects it to the server and the speaker, and
//! `linux_ui` and `windows_ui` draw a [`view::View`]. All that runs in a second process, which `watchdog` keeps alive.
#![windows_subsystem = "windows"]

mod app;
mod client;
mod icon;
#[cfg(unix)]
mod linux;
#[cfg(unix)]
mod linux_ui;
mod model;
mod protocol;
mod session;
mod settings;
mod sound;
mod texts;
mod view;
mod watchdog;
#[cfg(windows)]
mod windows;
#[cfg(windows)]
mod windows_ui;

use std::process::ExitCode;

#[cfg(unix)]
use crate::{linux as platform, linux_ui as ui};
#[cfg(windows)]
use crate::{windows as platform, windows_ui as ui};

const USAGE: &str = "Usage: alphorn-desktop [--background | --quit] [--config FILE]

Rings for Alphorn's alerts and calls.

  --background   do not open the window, as when the computer starts
  --quit         end the program that runs in this session
  --config FILE  read the settings from this file";

/// The exit code of a worker that has failed. On Windows, 1 means that somebody has ended it.
const WORKER_FAILED: u8 = 70;

type Error = Box<dyn std::error::Error + Send + Sync>;

fn folder() -> std::io::Result<settings::Folder> {
    settings::Folder::open(platform::state_folder()?, &platform::session_name())
}

fn work(program: watchdog::Program) -> Result<(), Error> {
    let machine = program.settings()?;
    let folder = folder()?;
    let heartbeat = watchdog::Heartbeat::start(program)?;

    ui::run(|has_display| app::App::start(machine, folder, heartbeat, has_display))
}

fn run() -> Result<ExitCode, Error> {
    let mut arguments = std::env::args().skip(1);
    let mut is_background = false;
    let mut is_worker = false;
    let mut file = None;
    while let Some(argument) = arguments.next() {
        match argument.as_str() {
            "--background" => is_background = true,
            watchdog::WORKER_FLAG => is_worker = true,
            "--quit" => return Ok(folder()?.ask(settings::Request::Quit).map(|()| ExitCode::SUCCESS)?),
            #[cfg(windows)]
            "--start-in-sessions" => {
                return Ok(platform::start_in_sessions().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS));
            }
            "--config" => file = Some(arguments.next().ok_or(USAGE)?),
            "--help" | "-h" | "--version" => {
                // `cargo xtask release` looks for this line in a Windows program, which it cannot run.
                println!(concat!("alphorn-desktop ", env!("CARGO_PKG_VERSION")));
                println!("\n{USAGE}");
                return Ok(ExitCode::SUCCESS);
            }
            _ => return Err(USAGE.into()),
        }
    }
    #[cfg(unix)]
    platform::prepare()?;

    let program = watchdog::Program { path: std::env::current_exe()?, config: file };
    if is_worker {
        // No message box: it would delay the restart.
        let result = work(program).inspect_err(|error| eprintln!("{error}"));
        return Ok(result.map_or(WORKER_FAILED.into(), |()| ExitCode::SUCCESS));
    }

    let folder = folder()?;
    if !is_background {
        folder.ask(settings::Request::Show)?;
    }
    watchdog::run(&program, &folder)?;
    Ok(ExitCode::SUCCESS)
}

fn main() -> ExitCode {
    run().inspect_err(|error| platform::show_error(&error.to_string())).unwrap_or(ExitCode::FAILURE)
}
