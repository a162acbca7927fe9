//! The sounds, and the thread that plays them.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
        mpsc::{self, RecvTimeoutError},
    },
    time::Duration,
};

pub const RATE: u32 = 22_050;
const PROBE_INTERVAL: Duration = Duration::from_secs(20);

/// The most important one is the last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sound {
    Chime,
    Ring,
    Drill,
    Siren,
}

impl Sound {
    /// The frequencies of its notes, the length of each in milliseconds, and the pause after them. The sirens are the web client's.
    const fn score(self) -> (&'static [u32], u32, u64) {
        match self {
            Self::Chime => (&[660, 880], 220, 3_000),
            Self::Ring => (&[520, 650, 520, 650, 520, 650], 130, 1_500),
            Self::Drill => (&[490, 390], 700, 0),
            Self::Siren => (&[960, 700, 960, 700], 330, 0),
        }
    }

    /// Samples of 16 bits.
    fn samples(self) -> Vec<u8> {
        let (notes, length_ms, _) = self.score();
        let count = RATE * length_ms / 1_000;
        let sample = move |frequency: u32, index: u32| {
            let triangle = 4.0 * (f64::from(index * frequency % RATE) / f64::from(RATE) - 0.5).abs() - 1.0;
            let fade = f64::from(index.min(count - index).min(100)) / 100.0;
            ((24_000.0 * triangle * fade) as i16).to_le_bytes()
        };
        notes
            .iter()
            .flat_map(|frequency| (0..count).flat_map(move |index| sample(*frequency, index)))
            .collect()
    }
}

/// The sound output of a platform.
#[derive(Clone, Copy)]
pub struct Speaker {
    pub exists: fn() -> bool,
    /// Unmutes it, and raises it to at least half of its volume.
    pub turn_up: fn(),
    /// Returns when the samples have been played, or false.
    pub play: fn(&[u8]) -> bool,
}

pub struct Player {
    sender: mpsc::Sender<Option<Sound>>,
    current: Option<Sound>,
    pub works: Arc<AtomicBool>,
}

impl Player {
    pub fn start(speaker: Speaker) -> Self {
        let ((sender, receiver), works) =
            (mpsc::channel::<Option<Sound>>(), Arc::new(AtomicBool::new((speaker.exists)())));
        let shared = Arc::clone(&works);
        std::thread::spawn(move || {
            let (mut current, mut pause) = (None, PROBE_INTERVAL);
            loop {
                match receiver.recv_timeout(pause) {
                    Ok(next) => {
                        current = receiver.try_iter().last().unwrap_or(next);
                        if current >= Some(Sound::Drill) {
                            (speaker.turn_up)();
                        }
                    }
                    Err(RecvTimeoutError::Timeout) => {}
                    Err(RecvTimeoutError::Disconnected) => return,
                }
                let works =
                    current.is_none_or(|sound| (speaker.play)(&sound.samples())) && (speaker.exists)();
                shared.store(works, Relaxed);
                pause = current.map_or(PROBE_INTERVAL, |sound| {
                    Duration::from_millis(if works { sound.score().2 } else { 1_000 })
                });
            }
        });
        Self { sender, current: None, works }
    }

    /// Repeats a sound until the next call names another.
    pub fn set(&mut self, sound: Option<Sound>) {
        if std::mem::replace(&mut self.current, sound) != sound && self.sender.send(sound).is_err() {
            self.works.store(false, Relaxed);
        }
    }
}
