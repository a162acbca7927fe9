//! What the watchdog needs from Windows.

use std::{
    fs::File,
    io,
    os::windows::io::AsHandle as _,
    process::{Command, ExitStatus},
};

use winsafe::{GetSystemMetrics, co};

/// The exit code that Task Manager and `taskkill /f` give a process.
const ENDED_BY_USER: i32 = 1;

/// Returns what tells whether this process has been asked to end. Windows ends it without asking.
pub fn watch_for_end() -> io::Result<impl Fn() -> bool> {
    Ok(|| false)
}

/// Signing out does not count: it can be cancelled after the worker has gone.
pub fn was_ended_on_purpose(status: ExitStatus) -> bool {
    status.code() == Some(ENDED_BY_USER) && GetSystemMetrics(co::SM::SHUTTINGDOWN) == 0
}

pub fn replace(mut command: Command) -> io::Error {
    match command.spawn() {
        Ok(_) => std::process::exit(0),
        Err(error) => error,
    }
}

pub fn standard_input() -> io::Result<File> {
    io::stdin().as_handle().try_clone_to_owned().map(File::from)
}
