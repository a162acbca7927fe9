//! Packets of speech (RFC 3550), and keys (RFC 4733, or the body of an `INFO` request).

use std::time::Duration;

use alphorn_model::Entropy;
use audio_codec_algorithms::{decode_alaw, decode_ulaw, encode_alaw, encode_ulaw};

use crate::sdp::{PCMA, PCMU};

/// The samples of one second.
pub const SAMPLE_RATE: u32 = 8_000;
/// The time between two packets of this side.
pub const PACKET_TIME: Duration = Duration::from_millis(20);
/// The samples in such a packet.
pub const PACKET_SAMPLES: usize = 160;
const HEADER_BYTES: usize = 12;

/// Asterisk relays the first packets under numbers of its own, from the lower half, before it connects both sides directly. Some
/// phones then drop every packet with a lower number as late, although the source has changed.
const SEQUENCE_START: u16 = 0x8000;

/// The sound of one packet of this side.
pub type Frame = [i16; PACKET_SAMPLES];

/// The sound of a packet that has arrived. Packets can have any length, be lost, and overtake each other.
pub struct Speech {
    /// Timestamps of different sources are unrelated.
    pub source: u32,
    /// The number of the first sample.
    pub timestamp: u32,
    /// The sound.
    pub samples: Vec<i16>,
}

/// Writes the packets of one stream.
#[derive(Clone)]
pub(crate) struct Packetizer {
    source: [u8; 4],
    sequence: u16,
    timestamp: u32,
    is_first: bool,
}

impl Packetizer {
    pub(crate) fn new(entropy: &dyn Entropy) -> Self {
        let mut source = [0; 4];
        entropy.fill(&mut source);
        Self { source, sequence: SEQUENCE_START, timestamp: 0, is_first: true }
    }

    /// Lets the time of a packet pass without one.
    pub(crate) fn skip(&mut self) {
        (self.timestamp, self.is_first) = (self.timestamp.wrapping_add(PACKET_SAMPLES as u32), true);
    }

    pub(crate) fn speech(&mut self, codec: u8, frame: &Frame) -> Vec<u8> {
        let encode = if codec == PCMA { encode_alaw } else { encode_ulaw };
        self.packet(codec, self.is_first, 0, &frame.map(encode))
    }

    /// All packets of an event have the timestamp of the first, which was `age` packets ago.
    pub(crate) fn event(&mut self, kind: u8, age: usize, payload: [u8; 4]) -> Vec<u8> {
        self.packet(kind, age == 0, age, &payload)
    }

    fn packet(&mut self, kind: u8, has_marker: bool, age: usize, payload: &[u8]) -> Vec<u8> {
        self.skip();
        self.sequence = self.sequence.wrapping_add(1);
        self.is_first = false;

        let start = [0x80, (u8::from(has_marker) << 7) | kind];
        let timestamp = self.timestamp.wrapping_sub((age * PACKET_SAMPLES) as u32);
        [&start[..], &self.sequence.to_be_bytes(), &timestamp.to_be_bytes(), &self.source, payload].concat()
    }
}

/// A packet that has arrived.
pub(crate) struct Packet<'a> {
    /// The payload type.
    pub(crate) kind: u8,
    pub(crate) timestamp: u32,
    pub(crate) source: u32,
    pub(crate) payload: &'a [u8],
}

impl<'a> Packet<'a> {
    pub(crate) fn parse(bytes: &'a [u8]) -> Option<Self> {
        const HAS_EXTENSION: u8 = 0x10;
        const HAS_PADDING: u8 = 0x20;

        let ([flags, kind, _, _, id @ ..], rest) = bytes.split_first_chunk::<HEADER_BYTES>()?;
        let timestamp = u32::from_be_bytes(*id.first_chunk()?);
        let source = u32::from_be_bytes(*id.last_chunk()?);

        let mut payload = rest.get(4 * usize::from(flags & 0x0f)..)?;
        if flags & HAS_EXTENSION != 0 {
            let ([_, _, words @ ..], rest) = payload.split_first_chunk::<4>()?;
            payload = rest.get(4 * usize::from(u16::from_be_bytes(*words))..)?;
        }
        if flags & HAS_PADDING != 0 {
            payload = &payload[..payload.len().checked_sub(usize::from(*payload.last()?))?];
        }
        (flags >> 6 == 2).then_some(Self { kind: kind & 0x7f, timestamp, source, payload })
    }

    pub(crate) fn speech(&self) -> Option<Speech> {
        let decode = match self.kind {
            PCMA => decode_alaw,
            PCMU => decode_ulaw,
            _ => return None,
        };
        let samples = self.payload.iter().copied().map(decode).collect();
        Some(Speech { source: self.source, timestamp: self.timestamp, samples })
    }
}

/// Finds keys in packets. One key arrives as many packets, which share a timestamp and can overtake each other.
#[derive(Default)]
pub struct KeyReader {
    recent: [Option<(u32, u32)>; 4],
}

impl KeyReader {
    /// Returns the key of a packet with one of these payload types, unless it was returned before. `*` is 10, and `#` is 11.
    pub fn read(&mut self, packet: &[u8], types: [u8; 2]) -> Option<u8> {
        let Packet { kind, timestamp, source, payload } = Packet::parse(packet)?;
        let id = (source, timestamp);
        if !types.contains(&kind) || self.recent.contains(&Some(id)) {
            return None;
        }
        let [key @ ..12, _, _, _] = *payload.first_chunk()? else { return None };
        self.recent.rotate_right(1);
        self.recent[0] = Some(id);
        Some(key)
    }
}

/// Returns the key in a body of the type `application/dtmf-relay` or `application/dtmf`.
#[must_use]
pub fn key_of_info(body: &[u8]) -> Option<u8> {
    let text = str::from_utf8(body).ok()?;
    let signal = text
        .lines()
        .filter_map(|line| line.split_once('='))
        .find(|(name, _)| name.trim().eq_ignore_ascii_case("signal"));
    match signal.map_or(text, |(_, value)| value).trim() {
        "*" => Some(10),
        "#" => Some(11),
        digits => digits.parse().ok().filter(|key| *key < 12),
    }
}
