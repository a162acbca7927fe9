//! The installed file and its settings: how to start them, and whether they have changed.

use std::{
    io,
    path::PathBuf,
    process::{Command, Stdio},
    thread::sleep,
    time::{Duration, SystemTime},
};

use super::{PAUSE_MAX, ROUND, report};
use crate::{platform, settings::Machine};

/// An installer writes the file and the settings one after the other.
const SETTLE_TIME: Duration = Duration::from_secs(3);
/// An upgrade on Windows removes the old file before it writes the new one.
const REMOVAL_TIME: Duration = Duration::from_secs(300);
const BUSY_TIME_MAX: Duration = Duration::from_secs(600);
const TRIAL_ROUNDS: u32 = 20;

pub struct Program {
    /// As it was at the start. After an upgrade, the system would name the discarded file.
    pub path: PathBuf,
    pub config: Option<String>,
}

impl Program {
    pub fn settings(&self) -> io::Result<Machine> {
        self.config.as_ref().map_or_else(platform::machine_settings, |file| Machine::read(file.as_ref()))
    }

    pub(super) fn command(&self, flag: &str) -> Command {
        let mut command = Command::new(&self.path);
        command.arg(flag).args(self.config.iter().flat_map(|file| ["--config", file])).stdin(Stdio::null());
        command
    }

    /// Replaces this process by a new watchdog. Returns only if that fails.
    pub(super) fn start_over(&self) -> io::Error {
        platform::process::replace(self.command("--background"))
    }

    /// False if the file is incomplete, or lacks a library.
    pub(super) fn starts(&self) -> bool {
        let Ok(mut trial) = self.command("--version").stdout(Stdio::null()).spawn() else { return false };
        for _ in 0..TRIAL_ROUNDS {
            sleep(ROUND);
            if let Ok(Some(status)) = trial.try_wait() {
                return status.success();
            }
        }

        let _it_may_have_ended = trial.kill().and_then(|()| trial.wait());
        false
    }

    fn fingerprint(&self) -> io::Result<Fingerprint> {
        let file = self.path.metadata()?;
        Ok(Fingerprint {
            size_bytes: file.len(),
            times: [file.created().ok(), file.modified().ok()],
            settings: self.settings()?,
        })
    }
}

#[derive(PartialEq)]
struct Fingerprint {
    size_bytes: u64,
    times: [Option<SystemTime>; 2],
    settings: Machine,
}

pub enum Change {
    Replaced,
    Removed,
}

pub struct Installation {
    running: Fingerprint,
    found: Option<Fingerprint>,
    /// For how long `found` has been the same, and at which age it is tried next.
    age: Duration,
    trial_age: Duration,
}

impl Installation {
    pub fn read(program: &Program) -> io::Result<Self> {
        Ok(Self { running: program.fingerprint()?, found: None, age: Duration::ZERO, trial_age: SETTLE_TIME })
    }

    /// To be called once per round.
    pub fn poll(&mut self, program: &Program, is_busy: bool) -> Option<Change> {
        let found = program.fingerprint().ok();
        if found != self.found {
            self.found = found;
            self.age = Duration::ZERO;
            self.trial_age = SETTLE_TIME;
        }
        self.age += ROUND;

        let Some(found) = &self.found else {
            let is_removed = self.age >= REMOVAL_TIME && matches!(program.path.try_exists(), Ok(false));
            return is_removed.then_some(Change::Removed);
        };
        if *found == self.running || self.age < self.trial_age || (is_busy && self.age < BUSY_TIME_MAX) {
            return None;
        }

        self.trial_age = self.age + PAUSE_MAX;
        if found.size_bytes > 0 && program.starts() {
            return Some(Change::Replaced);
        }
        report("the new file does not start, so the old program keeps running");
        None
    }
}
