//! Alphorn with a clock that tests can move. This is a separate program, so that nothing can move the clock of the real one.
//!
//! The variable `MOVING_CLOCK` names a folder. Its file `skipped` has the milliseconds by which the clock is ahead, for servers
//! and commands alike. A server listens on its socket `socket`, where each connection sends one line:
//!
//! | request | effect |
//! |---|---|
//! | `advance MS` | skips this time, and responds when all workers have settled |
//! | `skip MS` | responds at once, for tests in which a worker hangs |
//!
//! The response is the new content of `skipped`.

mod quiet;

use std::error::Error;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use alphorn_model::cluster_time::skipped_ms;
use alphorn_worker::{activity, clock};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The step in which the short pauses of workers are skipped.
const GATHERING_STEP_MS: u64 = 500;

const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Only a hang takes this long.
const SETTLING_TIME_MAX: Duration = Duration::from_secs(180);

fn main() -> Result<ExitCode> {
    let Some(folder) = std::env::var_os("MOVING_CLOCK").map(PathBuf::from) else { return Ok(alphorn::run()) };
    if let Ok(text) = std::fs::read_to_string(folder.join("skipped")) {
        clock::skip_ms(text.trim().parse()?);
    }

    if std::env::args().any(|argument| argument == "serve") {
        let socket = folder.join("socket");
        drop(std::fs::remove_file(&socket));
        let listener = UnixListener::bind(socket)?;
        std::thread::spawn(move || {
            listener.incoming().flatten().for_each(|stream| respond(&folder, &stream));
        });
    }
    Ok(alphorn::run())
}

fn respond(folder: &Path, mut stream: &UnixStream) {
    let response =
        execute(folder, stream).map_or_else(|error| format!("error: {error}"), |()| skipped_ms().to_string());
    drop(writeln!(stream, "{response}"));
}

fn execute(folder: &Path, stream: &UnixStream) -> Result<()> {
    let mut request = String::new();
    BufReader::new(stream).read_line(&mut request)?;

    match request.trim().split_once(' ') {
        Some(("skip", ms)) => skip(folder, ms.parse()?),
        Some(("advance", ms)) => {
            // What is due now happens before the time passes.
            settle(folder)?;
            skip(folder, ms.parse()?)?;
            settle(folder)
        }
        _ => Err(format!("expected `advance MS` or `skip MS`, found {request:?}").into()),
    }
}

fn skip(folder: &Path, ms: u64) -> Result<()> {
    // The file comes first, because a worker may start a command.
    let temporary = folder.join("skipped.new");
    std::fs::write(&temporary, (skipped_ms() + ms).to_string())?;
    std::fs::rename(temporary, folder.join("skipped"))?;

    clock::skip_ms(ms);
    Ok(())
}

/// Waits until nothing is left to do without more time or another request.
fn settle(folder: &Path) -> Result<()> {
    let started = Instant::now();
    while started.elapsed() < SETTLING_TIME_MAX {
        let read = || (activity::is_working(), activity::is_gathering());
        match if activity::is_working() { None } else { quiet::observe(read)? } {
            Some((false, false)) => return Ok(()),
            Some((false, true)) => skip(folder, GATHERING_STEP_MS)?,
            // A thread computes, or a round waits for a socket.
            None | Some((true, _)) => std::thread::sleep(POLL_INTERVAL),
        }
    }
    Err(format!("the workers have not settled within {SETTLING_TIME_MAX:?}").into())
}
