//! Decodes and adds the voices that the media server has chosen for a telephone. Its own is never among them.

use alphorn_sip::{Frame, PACKET_SAMPLES, SAMPLE_RATE};
use opus::{Channels, Decoder};

use crate::jitter::{Codec, JitterBuffer};

/// Timestamps of Opus count at 48 kHz, whatever the rate of the sound.
pub(crate) const OPUS_TICKS: u32 = 48_000 / SAMPLE_RATE;
/// The longest packet of Opus has 120 ms.
pub(crate) const OPUS_SAMPLES_MAX: usize = 6 * PACKET_SAMPLES;
/// The three loudest, and those that they have just replaced.
const VOICES_MAX: usize = 6;
const IDLE_FRAMES_MAX: u32 = 50;

impl Codec for Decoder {
    type Packet = Vec<u8>;
    const TICKS: i64 = OPUS_TICKS as i64;
    const RESERVE_FRAMES: i64 = 2;

    fn decode(&mut self, packet: Vec<u8>) -> Vec<i16> {
        let mut samples = vec![0; OPUS_SAMPLES_MAX];
        let count = Self::decode(self, &packet, &mut samples, false).unwrap_or(0);
        samples.truncate(count);
        samples
    }

    fn conceal(&mut self, next: Option<&Vec<u8>>) -> Frame {
        let mut frame = [0; PACKET_SAMPLES];
        let outcome = Self::decode(self, next.map_or(&[], Vec::as_slice), &mut frame, next.is_some());
        if outcome.is_ok() { frame } else { [0; PACKET_SAMPLES] }
    }
}

struct Voice {
    track: u64,
    buffer: JitterBuffer<Decoder>,
    idle_frames: u32,
}

#[derive(Default)]
pub(crate) struct Mixer {
    /// The one with the latest packet comes first.
    voices: Vec<Voice>,
}

impl Mixer {
    pub(crate) fn push(&mut self, track: u64, timestamp: u32, packet: Vec<u8>) -> opus::Result<()> {
        let mut buffer = match self.voices.iter().position(|voice| voice.track == track) {
            Some(index) => self.voices.remove(index).buffer,
            None => JitterBuffer::new(Decoder::new(SAMPLE_RATE, Channels::Mono)?),
        };
        buffer.push(timestamp, packet);

        self.voices.insert(0, Voice { track, buffer, idle_frames: 0 });
        self.voices.truncate(VOICES_MAX);
        Ok(())
    }

    pub(crate) fn pull(&mut self) -> Frame {
        let mut mix: Frame = [0; PACKET_SAMPLES];
        for voice in &mut self.voices {
            voice.idle_frames += 1;
            for (sum, sample) in mix.iter_mut().zip(&voice.buffer.pull()) {
                *sum = sum.saturating_add(*sample);
            }
        }

        self.voices.retain(|voice| voice.idle_frames < IDLE_FRAMES_MAX);
        mix
    }
}
