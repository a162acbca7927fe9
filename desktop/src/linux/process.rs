//! What the watchdog needs from Linux.

use std::{
    fs::File,
    io,
    os::{
        fd::AsFd as _,
        unix::process::{CommandExt as _, ExitStatusExt as _},
    },
    process::{Command, ExitStatus},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
};

use signal_hook::consts::{SIGINT, SIGTERM};

/// SIGKILL is missing, because the kernel sends it when memory runs out.
const QUIT_SIGNALS: [i32; 2] = [SIGINT, SIGTERM];

/// Returns what tells whether this process has been asked to end.
pub fn watch_for_end() -> io::Result<impl Fn() -> bool> {
    let is_ending = Arc::new(AtomicBool::new(false));
    for signal in QUIT_SIGNALS {
        signal_hook::flag::register(signal, Arc::clone(&is_ending))?;
    }
    Ok(move || is_ending.load(Relaxed))
}

pub fn was_ended_on_purpose(status: ExitStatus) -> bool {
    status.signal().is_some_and(|signal| QUIT_SIGNALS.contains(&signal))
}

pub fn replace(mut command: Command) -> io::Error {
    command.exec()
}

pub fn standard_input() -> io::Result<File> {
    io::stdin().as_fd().try_clone_to_owned().map(File::from)
}
