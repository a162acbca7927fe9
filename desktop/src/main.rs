//! Alphorn for the desktop. `model` decides what is shown and heard, `app` connects it to the server and the speaker, and
//! `linux` and `windows` only draw a [`view::View`].
#![windows_subsystem = "windows"]

mod app;
mod client;
mod icon;
#[cfg(unix)]
mod linux;
mod model;
mod protocol;
mod settings;
mod sound;
mod texts;
mod view;
#[cfg(windows)]
mod windows;

use std::process::ExitCode;

#[cfg(unix)]
use crate::linux as platform;
#[cfg(windows)]
use crate::windows as platform;

const USAGE: &str = "Usage: alphorn-desktop [--background] [--config FILE]

Rings for Alphorn's alerts and calls.

  --background   do not open the window, as when the computer starts
  --config FILE  read SERVER, PLACE_KEY, PROXY and AUTHORITY from this file";

fn run() -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    let (mut arguments, mut is_background, mut file) = (std::env::args().skip(1), false, None);
    while let Some(argument) = arguments.next() {
        match argument.as_str() {
            "--background" => is_background = true,
            "--config" => file = Some(arguments.next().ok_or(USAGE)?),
            "--help" | "-h" | "--version" => {
                println!("alphorn-desktop {}\n\n{USAGE}", env!("CARGO_PKG_VERSION"));
                return Ok(());
            }
            _ => return Err(USAGE.into()),
        }
    }
    #[cfg(unix)]
    platform::prepare()?;
    let machine =
        file.map_or_else(platform::machine_settings, |file| settings::Machine::read(file.as_ref()))?;
    let Some(folder) = settings::Folder::claim(platform::state_folder()?, !is_background)? else {
        return Ok(());
    };
    platform::run(app::App::start(machine, folder, platform::SPEAKER, platform::open_url))
}

fn main() -> ExitCode {
    run()
        .inspect_err(|error| platform::show_error(&error.to_string()))
        .map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}
