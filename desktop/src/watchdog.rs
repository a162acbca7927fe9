//! Keeps the program running.
//!
//! The process that somebody starts is the watchdog. It holds the lock of the session, and starts the same file again as the worker,
//! which does everything else. The worker's window thread sends a heartbeat through a pipe, so each notices the loss of the other.
//!
//! | event | response |
//! |---|---|
//! | the worker crashes or hangs | a new one, after a pause that grows with each failure |
//! | the watchdog is killed | the worker becomes a watchdog |
//! | the file or the settings change | both are replaced, once the new file has proved that it starts |
//! | somebody quits, the display is gone, or the file stays away | both end |
//!
//! Time is counted in rounds and not read from a clock, so that the sleep of a computer does not look like a hang.

mod heartbeat;
mod program;

use std::{
    fs::{File, TryLockError},
    io,
    thread::sleep,
    time::Duration,
};

use heartbeat::Worker;
pub use heartbeat::{Beat, Heartbeat};
pub use program::Program;
use program::{Change, Installation};

use crate::{
    platform::process,
    settings::{Folder, Request},
};

pub const WORKER_FLAG: &str = "--worker";

const ROUND: Duration = Duration::from_millis(500);
/// How long a start waits for an earlier watchdog to end.
const CLAIM_ROUNDS: u32 = 6;
const HANG_TIME: Duration = Duration::from_secs(60);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// After a worker has run for so long, earlier failures are forgotten.
const STABLE_TIME: Duration = Duration::from_secs(60);

enum Ending {
    Quit,
    Replace,
}

/// Returns when the program has ended for good, or if it runs already.
pub fn run(program: &Program, folder: &Folder) -> io::Result<()> {
    let installation = Installation::read(program)?;
    let Some(mut lock) = claim(folder)? else { return Ok(()) };
    let mut watchdog = Watchdog {
        program,
        folder,
        installation,
        is_ending: process::watch_for_end()?,
        has_had_display: false,
    };

    while let Ending::Replace = watchdog.watch() {
        drop(lock);
        report(&format!("cannot start the new program: {}", program.start_over()));

        let Some(again) = claim(folder)? else { break };
        lock = again;
    }
    Ok(())
}

/// Unlike `eprintln`, this survives a closed terminal or a full disk.
fn report(text: &str) {
    let _nobody_may_listen = io::Write::write_all(&mut io::stderr(), format!("{text}\n").as_bytes());
}

fn claim(folder: &Folder) -> io::Result<Option<File>> {
    let lock = folder.lock_file()?;
    // Where locks do not work, two programs are better than none.
    let is_free = || !matches!(lock.try_lock(), Err(TryLockError::WouldBlock));

    let becomes_free = || {
        (0..CLAIM_ROUNDS).any(|_| {
            sleep(ROUND);
            is_free()
        })
    };

    let mut is_claimed = is_free();
    if !is_claimed {
        folder.ask(Request::GiveWay)?;
        // Whoever has taken the request is about to end, even if that was at the last moment.
        is_claimed = becomes_free() || (!folder.take(Request::GiveWay) && becomes_free());
    }

    if is_claimed {
        folder.take(Request::GiveWay);
        folder.take(Request::Quit);
    }
    Ok(is_claimed.then_some(lock))
}

fn next_pause(previous: Duration, lifetime: Duration) -> Duration {
    if lifetime >= STABLE_TIME { ROUND } else { (2 * previous).clamp(ROUND, PAUSE_MAX) }
}

struct Watchdog<'a, F> {
    program: &'a Program,
    folder: &'a Folder,
    installation: Installation,
    is_ending: F,
    has_had_display: bool,
}

impl<F: Fn() -> bool> Watchdog<'_, F> {
    fn watch(&mut self) -> Ending {
        let mut pause = Duration::ZERO;
        loop {
            let mut lifetime = Duration::ZERO;
            match self.follow_worker(&mut lifetime) {
                Ok(ending) => return ending,
                Err(error) => report(&format!("restarting after a failure: {error}")),
            }

            pause = next_pause(pause, lifetime);
            for _ in 0..pause.as_millis() / ROUND.as_millis() {
                if self.folder.take(Request::GiveWay) {
                    return Ending::Quit;
                }
                if let Some(ending) = self.round(None) {
                    return ending;
                }
            }
        }
    }

    fn follow_worker(&mut self, lifetime: &mut Duration) -> io::Result<Ending> {
        let mut worker = Worker::start(self.program)?;
        let mut last_beat = None;
        let mut silence = Duration::ZERO;

        while silence < HANG_TIME {
            if let Some(ending) = self.round(last_beat) {
                return Ok(ending);
            }
            *lifetime += ROUND;

            match worker.exit_status()? {
                Some(status) if process::was_ended_on_purpose(status) => return Ok(Ending::Quit),
                Some(status) => return Err(io::Error::other(status.to_string())),
                None => {}
            }

            let beat = worker.take_beat();
            silence = if beat.is_some() { Duration::ZERO } else { silence + ROUND };
            last_beat = beat.or(last_beat);
        }
        Err(io::Error::other("the window does not respond"))
    }

    /// Waits for one round, and looks for a reason to end.
    fn round(&mut self, beat: Option<Beat>) -> Option<Ending> {
        sleep(ROUND);

        let lacks_display = beat == Some(Beat::NoDisplay);
        self.has_had_display |= beat.is_some() && !lacks_display;
        let is_signed_out = lacks_display && self.has_had_display;
        let gives_way = lacks_display && self.folder.take(Request::GiveWay);
        if is_signed_out || gives_way || (self.is_ending)() || self.folder.take(Request::Quit) {
            return Some(Ending::Quit);
        }

        match self.installation.poll(self.program, beat == Some(Beat::Busy))? {
            Change::Replaced => Some(Ending::Replace),
            Change::Removed => Some(Ending::Quit),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restarts_slow_down_to_one_a_minute_until_a_worker_lasts() {
        let pauses = std::iter::successors(Some(ROUND), |pause| Some(next_pause(*pause, ROUND)));
        let seconds = Vec::from_iter(pauses.take(9).map(|pause| pause.as_secs()));

        assert_eq!(seconds, [0, 1, 2, 4, 8, 16, 32, 60, 60]);
        assert_eq!(next_pause(PAUSE_MAX, STABLE_TIME), ROUND);
    }
}
