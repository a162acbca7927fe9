//! What a client may send through one connection. The excess is dropped before it costs more.

use std::collections::HashSet;
use std::time::{Duration, Instant};

/// The time that a client's bytes take up: 20 Mbit/s, several times as much as a camera and a shared screen need.
const TIME_PER_BYTE: Duration = Duration::from_nanos(400);

/// Smaller packets cost as much to handle, so they count as this size.
const PACKET_BYTES_MIN: usize = 500;

/// How far a client may be ahead of that.
const BURST: Duration = Duration::from_secs(1);

/// str0m keeps each stream that a client ever names, and visits all of them for each packet. A camera has six, and
/// Firefox names one for each track that it receives.
const STREAMS_MAX: usize = 200;

/// The budget of one connection.
pub(crate) struct Budget {
    /// The time that the client's packets have taken up so far.
    used_until: Instant,
    /// The ids (SSRC) of the client's streams.
    streams: HashSet<u32>,
}

impl Budget {
    pub(crate) fn new(now: Instant) -> Self {
        Self { used_until: now, streams: HashSet::new() }
    }

    /// Returns whether the client may send this datagram now.
    pub(crate) fn charge(&mut self, now: Instant, datagram: &[u8]) -> bool {
        let time = TIME_PER_BYTE * u32::try_from(datagram.len().max(PACKET_BYTES_MIN)).unwrap_or(u32::MAX);
        let until = self.used_until.max(now) + time;
        let is_allowed = until <= now + BURST;
        if is_allowed {
            self.used_until = until;
            self.add_streams(stream_of(datagram));
        }
        is_allowed
    }

    /// Counts streams that the client has named.
    pub(crate) fn add_streams(&mut self, streams: impl IntoIterator<Item = u32>) {
        if !self.has_too_many_streams() {
            self.streams.extend(streams);
        }
    }

    /// Returns whether the client needs a new connection.
    pub(crate) fn has_too_many_streams(&self) -> bool {
        self.streams.len() > STREAMS_MAX
    }
}

/// Returns whether a datagram is RTCP (RFC 5761, section 4).
pub(crate) fn is_feedback(datagram: &[u8]) -> bool {
    matches!(datagram, [128..192, 192..224, ..])
}

/// Returns the SSRC if this is RTP, and neither another protocol (RFC 7983) nor RTCP (RFC 5761, section 4).
pub(crate) fn stream_of(datagram: &[u8]) -> Option<u32> {
    let &[first, second, .., a, b, c, d] = datagram.first_chunk::<12>()?;
    let is_rtp = (128..192).contains(&first) && !(64..96).contains(&(second & 0x7f));
    is_rtp.then_some(u32::from_be_bytes([a, b, c, d]))
}
