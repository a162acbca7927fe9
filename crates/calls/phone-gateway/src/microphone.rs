//! Turns the speech of a telephone into packets of Opus. Like a browser, it sends hardly any during silence.

use alphorn_sfu::{InternalStatus, SentFrame};
use alphorn_sip::{Frame, PACKET_SAMPLES, SAMPLE_RATE, Speech};
use opus::{Application, Bitrate, Channels, Encoder, Signal};

use crate::jitter::{Codec, JitterBuffer};
use crate::mixer::{OPUS_SAMPLES_MAX, OPUS_TICKS};

/// Bits per second, and the mode. That for music keeps the waveform. That for voices needs fewer bits, but makes tones waver.
const USUAL_QUALITY: (i32, Signal) = (32_000, Signal::Music);
const LOW_QUALITY: (i32, Signal) = (12_000, Signal::Voice);
/// Of 10. Higher values take more processor time.
const COMPLEXITY: i32 = 2;
/// The loss for which the encoder prepares.
const LOSS_PERCENT: i32 = 5;
const PACKET_BYTES_MAX: usize = 1_000;
/// Levels in decibels relative to the maximum (RFC 6464).
const LEVEL_MIN_DB: f64 = -127.0;
const SILENCE_DB: i8 = -55;
/// After 400 ms of silence, one packet is sent in each such time. Browsers would report a voice without any as missing.
const SILENCE_SAMPLES: usize = 20 * PACKET_SAMPLES;

/// Plain samples. A loss repeats the last frame, ever more quietly.
struct Linear {
    last: Frame,
}

impl Codec for Linear {
    type Packet = Vec<i16>;
    const TICKS: i64 = 1;
    const RESERVE_FRAMES: i64 = 1;

    fn decode(&mut self, samples: Vec<i16>) -> Vec<i16> {
        let count = samples.len().min(PACKET_SAMPLES);
        self.last.copy_within(count.., 0);
        self.last[PACKET_SAMPLES - count..].copy_from_slice(&samples[samples.len() - count..]);
        samples
    }

    fn conceal(&mut self, _: Option<&Vec<i16>>) -> Frame {
        self.last = self.last.map(|sample| sample / 3 * 2);
        self.last
    }
}

pub(crate) struct Microphone {
    /// The source of the telephone's packets, and their buffer.
    input: Option<(u32, JitterBuffer<Linear>)>,
    encoder: Encoder,
    /// The samples of the next packet, and its timestamp.
    samples: Vec<i16>,
    timestamp: u32,
    sequence: u64,
    silent_samples: usize,
}

impl Microphone {
    pub(crate) fn new() -> opus::Result<Self> {
        let mut encoder = Encoder::new(SAMPLE_RATE, Channels::Mono, Application::Voip)?;
        encoder.set_complexity(COMPLEXITY)?;
        encoder.set_inband_fec(true)?;
        encoder.set_packet_loss_perc(LOSS_PERCENT)?;
        Ok(Self { input: None, encoder, samples: Vec::new(), timestamp: 0, sequence: 0, silent_samples: 0 })
    }

    pub(crate) fn push(&mut self, speech: Speech) {
        self.input.take_if(|(source, _)| *source != speech.source);
        let new = || (speech.source, JitterBuffer::new(Linear { last: [0; PACKET_SAMPLES] }));
        self.input.get_or_insert_with(new).1.push(speech.timestamp, speech.samples);
    }

    /// Lets 20 ms pass, and returns a packet if one is due. It is not encrypted yet.
    pub(crate) fn pull(&mut self, status: InternalStatus) -> opus::Result<Option<SentFrame>> {
        let frame = self.input.as_mut().map(|(_, buffer)| buffer.pull());
        self.samples.extend_from_slice(&frame.filter(|_| !status.is_muted).unwrap_or([0; PACKET_SAMPLES]));

        // On a thin line, the headers of short packets would take more room than the sound.
        if status.needs_low_bitrate && self.samples.len() < OPUS_SAMPLES_MAX {
            return Ok(None);
        }
        let samples = std::mem::take(&mut self.samples);
        let timestamp = self.timestamp;
        self.timestamp = timestamp.wrapping_add(samples.len() as u32 * OPUS_TICKS);

        let level_db = level_db(&samples);
        self.silent_samples = if level_db > SILENCE_DB { 0 } else { self.silent_samples + samples.len() };
        let is_paused =
            self.silent_samples > SILENCE_SAMPLES && self.silent_samples % SILENCE_SAMPLES >= samples.len();
        if is_paused || status.is_muted {
            return Ok(None);
        }

        let (bitrate, signal) = if status.needs_low_bitrate { LOW_QUALITY } else { USUAL_QUALITY };
        self.encoder.set_bitrate(Bitrate::Bits(bitrate))?;
        self.encoder.set_signal(signal)?;

        let payload = self.encoder.encode_vec(&samples, PACKET_BYTES_MAX)?.into();
        self.sequence += 1;
        Ok(Some(SentFrame { sequence: self.sequence, timestamp, level_db, payload }))
    }
}

fn level_db(samples: &[i16]) -> i8 {
    let energy: i64 = samples.iter().map(|sample| i64::from(*sample) * i64::from(*sample)).sum();
    let amplitude = (energy as f64 / samples.len() as f64).sqrt() / f64::from(i16::MAX);
    (20.0 * amplitude.log10()).max(LEVEL_MIN_DB) as i8
}
