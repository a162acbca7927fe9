//! Packets of speech (RFC 3550), and keys (RFC 4733, or the body of an `INFO` request).

use std::time::Duration;

use alphorn_model::Entropy;
use audio_codec_algorithms::{encode_alaw, encode_ulaw};

use crate::sdp::PCMA;

pub(crate) const PACKET_TIME: Duration = Duration::from_millis(20);
pub(crate) const PACKET_SAMPLES: usize = 160;
const HEADER_BYTES: usize = 12;

/// Writes the packets of one stream.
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
        Self { source, sequence: 0, timestamp: 0, is_first: true }
    }

    /// Lets the time of a packet pass without one.
    pub(crate) fn skip(&mut self) {
        (self.timestamp, self.is_first) = (self.timestamp.wrapping_add(PACKET_SAMPLES as u32), true);
    }

    /// `samples` have 16 bits each. Missing ones are silence.
    pub(crate) fn packet(&mut self, codec: u8, samples: &[u8]) -> Vec<u8> {
        let (encode, marker) =
            (if codec == PCMA { encode_alaw } else { encode_ulaw }, u8::from(self.is_first) << 7);
        self.skip();
        (self.sequence, self.is_first) = (self.sequence.wrapping_add(1), false);
        let mut packet = [
            &[0x80, marker | codec][..],
            &self.sequence.to_be_bytes(),
            &self.timestamp.to_be_bytes(),
            &self.source,
        ]
        .concat();
        packet.extend(samples.as_chunks().0.iter().map(|sample| encode(i16::from_le_bytes(*sample))));
        packet.resize(HEADER_BYTES + PACKET_SAMPLES, encode(0));
        packet
    }
}

/// Finds keys in packets. One key arrives as many packets, which share a timestamp and can overtake each other.
#[derive(Default)]
pub struct KeyReader {
    recent: [Option<[u8; 8]>; 4],
}

impl KeyReader {
    /// Returns the key of a packet with one of these payload types, unless it was returned before. `*` is 10, and `#` is 11.
    pub fn read(&mut self, packet: &[u8], types: [u8; 2]) -> Option<u8> {
        let ([flags, kind, _, _, id @ ..], rest) = packet.split_first_chunk::<HEADER_BYTES>()?;
        if flags >> 6 != 2 || !types.contains(&(kind & 0x7f)) || self.recent.contains(&Some(*id)) {
            return None;
        }
        let mut payload = rest.get(4 * usize::from(flags & 0x0f)..)?;
        if flags & 0x10 != 0 {
            let ([_, _, words @ ..], rest) = payload.split_first_chunk::<4>()?;
            payload = rest.get(4 * usize::from(u16::from_be_bytes(*words))..)?;
        }
        let [key @ ..12, _, _, _] = *payload.first_chunk()? else { return None };
        self.recent.rotate_right(1);
        self.recent[0] = Some(*id);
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
