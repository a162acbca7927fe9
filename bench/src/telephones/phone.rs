//! A simulated telephone. It presses 1 until all are connected, and then sends noise and tones.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use audio_codec_algorithms::{decode_alaw, encode_alaw};
use tokio::net::UdpSocket;
use tokio::time::{interval, sleep_until};

use crate::latency::Latencies;

/// Payload types.
pub(super) const PCMA: u8 = 8;
pub(super) const KEYS: u8 = 101;

const HEADER_BYTES: usize = 12;
const PACKET_SAMPLES: usize = 160;
const PACKET_TIME: Duration = Duration::from_millis(20);
const SAMPLE_TIME: Duration = Duration::from_micros(125);
/// The end of the key 1 (RFC 4733), and the packets between two presses.
const KEY_ONE: [u8; 4] = [1, 0x8a, 3, 0];
const KEY_INTERVAL_PACKETS: u32 = 100;

/// One period of 1 kHz.
const TONE: [i16; 8] = [0, 8_485, 12_000, 8_485, 0, -8_485, -12_000, -8_485];
const TONE_MS: u32 = 200;
const TONE_THRESHOLD: u16 = 4_000;
const NOISE_AMPLITUDE: i16 = 400;
const NOISE_PACKETS: usize = 50;
/// The moment in each second by which its tone has arrived.
const LULL: Duration = Duration::from_millis(900);

#[derive(Default)]
pub(super) struct Tally {
    pub(super) tones: usize,
    pub(super) echoes: usize,
    /// From the packet with the start of a tone, to the place of that start in the packets for another telephone.
    pub(super) delays: Latencies,
    /// The second of the last tone, and when it was sent.
    last_tone: Option<(u64, Instant)>,
}

/// What the telephones share.
pub(super) struct Conference {
    pub(super) size: usize,
    started_at: OnceLock<Instant>,
    tally: Mutex<Tally>,
}

impl Conference {
    pub(super) fn new(size: usize) -> Self {
        Self { size, started_at: OnceLock::new(), tally: Mutex::default() }
    }

    pub(super) fn start_tones(&self) -> Instant {
        *self.started_at.get_or_init(Instant::now)
    }

    /// Waits until no tone is under way, and returns the results since the last call.
    pub(super) async fn take_tally(&self) -> Tally {
        let start = self.start_tones();
        sleep_until((start + Duration::from_secs(start.elapsed().as_secs()) + LULL).into()).await;
        std::mem::take(&mut self.tally())
    }

    fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The first telephone speaks so often that it stays in the mixes, where a delay could build up. The others take turns.
    const fn speaker(&self, second: u64) -> usize {
        if second.is_multiple_of(2) { 0 } else { second as usize / 2 % self.size }
    }

    fn note_sending(&self, second: u64) {
        let mut tally = self.tally();
        if tally.last_tone.is_none_or(|(last, _)| last != second) {
            tally.last_tone = Some((second, Instant::now()));
            tally.tones += 1;
        }
    }

    /// `heard` is the second of the last tone that this telephone has heard.
    fn note_arrival(&self, index: usize, packet: &[u8], heard: &mut Option<u64>) {
        let mut tally = self.tally();
        let Some((second, sent_at)) = tally.last_tone.filter(|(second, _)| Some(*second) != *heard) else {
            return;
        };
        let is_loud = |byte: &u8| decode_alaw(*byte).unsigned_abs() > TONE_THRESHOLD;
        let Some(offset) = packet.iter().skip(HEADER_BYTES).position(is_loud) else { return };

        *heard = Some(second);
        if self.speaker(second) == index {
            tally.echoes += 1;
        } else {
            tally.delays.add(sent_at.elapsed() + SAMPLE_TIME * offset as u32);
        }
    }
}

pub(super) async fn talk(socket: UdpSocket, index: usize, conference: Arc<Conference>) -> io::Result<()> {
    let tone = TONE.map(encode_alaw).repeat(PACKET_SAMPLES / TONE.len());
    let noise_sample = |()| encode_alaw(rand::random_range(-NOISE_AMPLITUDE..NOISE_AMPLITUDE));
    let noise: Vec<_> = (0..NOISE_PACKETS).map(|_| [(); PACKET_SAMPLES].map(noise_sample)).collect();

    let mut clock = interval(PACKET_TIME);
    let mut buffer = [0; HEADER_BYTES + PACKET_SAMPLES];
    let mut heard = None;
    let mut number = 0_u32;
    loop {
        tokio::select! {
            length = socket.recv(&mut buffer) => {
                conference.note_arrival(index, &buffer[..length?], &mut heard);
                continue;
            }
            _ = clock.tick() => number += 1,
        }

        let (kind, payload): (u8, &[u8]) = match conference.started_at.get().map(Instant::elapsed) {
            None if number.is_multiple_of(KEY_INTERVAL_PACKETS) => (KEYS, &KEY_ONE),
            Some(time) if time.subsec_millis() < TONE_MS && conference.speaker(time.as_secs()) == index => {
                conference.note_sending(time.as_secs());
                (PCMA, &tone)
            }
            _ => (PCMA, &noise[number as usize % NOISE_PACKETS]),
        };

        let sequence = (number as u16).to_be_bytes();
        let timestamp = (number * PACKET_SAMPLES as u32).to_be_bytes();
        socket.send(&[&[0x80, kind][..], &sequence, &timestamp, &[index as u8; 4], payload].concat()).await?;
    }
}
