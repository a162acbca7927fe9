//! Both ends of the pipe from the worker to the watchdog.
//!
//! The worker gets its end in place of standard input. Standard output would be shared with libraries and with the browser that it opens.

use std::{
    io::{self, BufReader, Read as _, Write as _},
    process::{Child, ExitStatus},
    sync::{
        Arc,
        atomic::{AtomicU8, Ordering::Relaxed},
        mpsc,
    },
    thread,
    time::Duration,
};

use super::{PAUSE_MAX, Program, ROUND, WORKER_FLAG, report};
use crate::platform::process;

/// Whoever ends both processes, one after the other, has done so within this time.
const ORPHAN_TIME: Duration = Duration::from_secs(2);
const NO_BEAT: u8 = 0;

/// During an upgrade, an old watchdog can start a new worker, so the numbers never change.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Beat {
    Idle = 1,
    /// A restart would lose something.
    Busy = 2,
    NoDisplay = 3,
}

pub struct Heartbeat(mpsc::SyncSender<Beat>);

impl Heartbeat {
    pub fn start(program: Program) -> io::Result<Self> {
        let mut pipe = process::standard_input()?;
        let (sender, beats) = mpsc::sync_channel(0);

        thread::spawn(move || {
            while beats.recv().is_ok_and(|beat: Beat| pipe.write_all(&[beat as u8]).is_ok()) {
                thread::sleep(ROUND);
            }

            thread::sleep(ORPHAN_TIME);
            loop {
                if program.settings().is_ok() && program.starts() {
                    report(&format!("cannot start a new watchdog: {}", program.start_over()));
                }
                thread::sleep(PAUSE_MAX);
            }
        });
        Ok(Self(sender))
    }

    pub fn send(&self, beat: Beat) {
        let _one_per_round_is_enough = self.0.try_send(beat);
    }
}

/// The worker's process, which ends when this is dropped.
pub struct Worker {
    child: Child,
    beat: Arc<AtomicU8>,
}

impl Worker {
    pub fn start(program: &Program) -> io::Result<Self> {
        let (reader, writer) = io::pipe()?;
        let child = program.command(WORKER_FLAG).stdin(writer).spawn()?;

        let beat = Arc::new(AtomicU8::new(NO_BEAT));
        let shared = Arc::clone(&beat);
        thread::spawn(move || {
            BufReader::new(reader).bytes().map_while(Result::ok).for_each(|byte| shared.store(byte, Relaxed))
        });
        Ok(Self { child, beat })
    }

    pub fn exit_status(&mut self) -> io::Result<Option<ExitStatus>> {
        self.child.try_wait()
    }

    /// The last one since the previous call.
    pub fn take_beat(&self) -> Option<Beat> {
        let byte = self.beat.swap(NO_BEAT, Relaxed);
        [Beat::Idle, Beat::Busy, Beat::NoDisplay].into_iter().find(|beat| *beat as u8 == byte)
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        let _it_may_have_ended = self.child.kill().and_then(|()| self.child.wait());
    }
}
