//! The keys that this side presses, one after the other: as events (RFC 4733), or as tones for a system that takes none.

use std::{collections::VecDeque, f32::consts::TAU};

use crate::rtp::{Frame, PACKET_SAMPLES, SAMPLE_RATE};

const QUEUED_MAX: usize = 32;
const KEYS: u8 = 12;
/// The lengths of a key and of the pause after it, in packets. The end of an event is sent three times.
const PRESSED_PACKETS: usize = 6;
const PAUSE_PACKETS: usize = 5;
const END_PACKETS: usize = 3;
const END_FLAG: u8 = 0x80;
/// The volume of an event in decibels below 0 dBm0, and the amplitude of a tone with that volume.
const VOLUME: u8 = 10;
const AMPLITUDE: f32 = 7_000.0;
const ROWS_HZ: [f32; 4] = [697.0, 770.0, 852.0, 941.0];
const COLUMNS_HZ: [f32; 3] = [1_209.0, 1_336.0, 1_477.0];

/// Why a key is not sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyRefused {
    /// A telephone has no such key.
    #[error("expected one of the keys 0 to 9, * and #")]
    Unknown,
    /// The queue is full.
    #[error("{QUEUED_MAX} keys are waiting to be sent")]
    TooMany,
    /// Nobody has picked up, or the call is over.
    #[error("the call is not connected")]
    NotConnected,
}

#[derive(Default)]
pub(crate) struct Keypad {
    queue: VecDeque<u8>,
    packets_sent: usize,
}

/// The part of a key that falls into the time of one packet.
#[derive(Clone, Copy)]
pub(crate) struct KeyPart {
    key: u8,
    /// How many packets ago the key was pressed.
    pub(crate) age: usize,
}

impl Keypad {
    pub(crate) fn press(&mut self, key: u8) -> Result<(), KeyRefused> {
        if key >= KEYS {
            return Err(KeyRefused::Unknown);
        }
        if self.queue.len() == QUEUED_MAX {
            return Err(KeyRefused::TooMany);
        }
        self.queue.push_back(key);
        Ok(())
    }

    pub(crate) fn advance(&mut self) -> Option<KeyPart> {
        let part = KeyPart { key: *self.queue.front()?, age: self.packets_sent };
        self.packets_sent = (self.packets_sent + 1) % (PRESSED_PACKETS + PAUSE_PACKETS);
        if self.packets_sent == 0 {
            self.queue.pop_front();
        }
        Some(part)
    }
}

impl KeyPart {
    /// `None` in the pause after the event.
    pub(crate) fn event(self) -> Option<[u8; 4]> {
        let end = if self.age >= PRESSED_PACKETS { END_FLAG } else { 0 };
        let [high, low] = (((self.age + 1).min(PRESSED_PACKETS) * PACKET_SAMPLES) as u16).to_be_bytes();
        (self.age < PRESSED_PACKETS + END_PACKETS).then_some([self.key, end | VOLUME, high, low])
    }

    pub(crate) fn tones(self) -> Frame {
        let (row, column) = match usize::from(self.key) {
            10 => (3, 0),
            0 => (3, 1),
            11 => (3, 2),
            digit => ((digit - 1) / 3, (digit - 1) % 3),
        };
        let amplitude = if self.age < PRESSED_PACKETS { AMPLITUDE } else { 0.0 };

        std::array::from_fn(|index| {
            let angle = TAU * (self.age * PACKET_SAMPLES + index) as f32 / SAMPLE_RATE as f32;
            (amplitude * ((angle * ROWS_HZ[row]).sin() + (angle * COLUMNS_HZ[column]).sin())) as i16
        })
    }
}
