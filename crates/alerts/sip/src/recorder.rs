//! Records what the other side says, and notices when it has finished. Packets are placed by their timestamps, because they can be
//! lost or overtake each other, and many phones send none during pauses. Speech is whatever stays loud for longer than a click.

use std::{ops::Range, time::Duration};

use audio_codec_algorithms::{decode_alaw, decode_ulaw, encode_alaw};
use tokio::time::Instant;

use crate::{
    rtp::Packet,
    sdp::{PCMA, PCMU},
};

const TIME_MAX: Duration = Duration::from_secs(120);
const QUIET_BEFORE_SPEECH_MAX: Duration = Duration::from_secs(5);
const QUIET_AFTER_SPEECH_MAX: Duration = Duration::from_secs(2);
const SAMPLES_PER_MS: usize = 8;
/// The mean amplitude of speech is above this: 44 dB below the maximum.
const LOUDNESS_MIN: usize = 200;
const SPEECH_SAMPLES_MIN: usize = 60 * SAMPLES_PER_MS;
/// Kept around the speech, for its soft beginning and end.
const MARGIN_SAMPLES: usize = 300 * SAMPLES_PER_MS;
/// A timestamp that is further off than this belongs to another clock.
const JITTER_SAMPLES_MAX: usize = 500 * SAMPLES_PER_MS;

/// Turns a recording into samples of 16 bits, with the low byte first.
#[must_use]
pub fn decode_recording(alaw: &[u8]) -> Vec<u8> {
    alaw.iter().flat_map(|byte| decode_alaw(*byte).to_le_bytes()).collect()
}

const fn samples_in(time: Duration) -> usize {
    time.as_millis() as usize * SAMPLES_PER_MS
}

#[derive(PartialEq, Eq)]
enum State {
    Running,
    Ended,
    Reported,
}

pub(crate) struct Recorder {
    state: State,
    started_at: Instant,
    time_max: Duration,
    quiet_until: Instant,
    alaw: Vec<u8>,
    /// The source of the packets, and its timestamp for the first sample.
    origin: Option<(u32, u32)>,
    /// How many of the last samples were loud.
    loud_samples: usize,
    speech: Option<Range<usize>>,
}

impl Recorder {
    pub(crate) fn new(time_max: Duration) -> Self {
        let started_at = Instant::now();
        Self {
            state: State::Running,
            started_at,
            time_max: time_max.min(TIME_MAX),
            quiet_until: started_at + QUIET_BEFORE_SPEECH_MAX,
            alaw: Vec::new(),
            origin: None,
            loud_samples: 0,
            speech: None,
        }
    }

    pub(crate) fn add(&mut self, packet: &Packet<'_>) {
        let decode = match (packet.kind, &self.state) {
            (PCMA, State::Running) => decode_alaw,
            (PCMU, State::Running) => decode_ulaw,
            _ => return,
        };
        let Some(start) = self.position(packet) else { return };
        let end = samples_in(self.time_max).min(start + packet.payload.len());
        if start >= end {
            return;
        }

        self.alaw.resize(self.alaw.len().max(end), encode_alaw(0));
        let mut amplitudes = 0;
        for (place, sample) in
            self.alaw[start..end].iter_mut().zip(packet.payload.iter().copied().map(decode))
        {
            *place = encode_alaw(sample);
            amplitudes += usize::from(sample.unsigned_abs());
        }

        let count = end - start;
        self.loud_samples = if amplitudes / count >= LOUDNESS_MIN { self.loud_samples + count } else { 0 };
        if self.loud_samples >= SPEECH_SAMPLES_MIN {
            let speech = self.speech.get_or_insert(end.saturating_sub(self.loud_samples)..end);
            speech.end = speech.end.max(end);
            self.quiet_until = Instant::now() + QUIET_AFTER_SPEECH_MAX;
        }
    }

    /// `None` for a packet from before the first one.
    fn position(&mut self, packet: &Packet<'_>) -> Option<usize> {
        let length = self.alaw.len();
        if let Some((_, origin)) = self.origin.filter(|(source, _)| *source == packet.source) {
            let position = packet.timestamp.wrapping_sub(origin).cast_signed() as isize;
            let earliest = length.cast_signed() - JITTER_SAMPLES_MAX.cast_signed();
            let latest = length.max(samples_in(self.started_at.elapsed())) + JITTER_SAMPLES_MAX;
            if (earliest..latest.cast_signed()).contains(&position) {
                return position.try_into().ok();
            }
        }

        self.origin = Some((packet.source, packet.timestamp.wrapping_sub(length as u32)));
        Some(length)
    }

    /// Returns true if the recording ends now.
    pub(crate) fn end_if_due(&mut self) -> bool {
        let ends = self.state == State::Running
            && Instant::now() >= self.quiet_until.min(self.started_at + self.time_max);
        if ends {
            self.state = State::Ended;
        }
        ends
    }

    /// Returns true once after the end.
    pub(crate) fn take_end(&mut self) -> bool {
        let has_ended = self.state == State::Ended;
        if has_ended {
            self.state = State::Reported;
        }
        has_ended
    }

    pub(crate) fn into_speech(self) -> Vec<u8> {
        let Some(speech) = self.speech else { return Vec::new() };
        self.alaw
            [speech.start.saturating_sub(MARGIN_SAMPLES)..self.alaw.len().min(speech.end + MARGIN_SAMPLES)]
            .to_vec()
    }
}
