//! Finds the packets in a TCP or TLS stream.

use std::ops::Range;

use crate::message::{HEADER_BYTES, MAGIC_COOKIE, is_channel, length_bytes, split_header};

/// Larger packets do not exist in calls.
const PACKET_BYTES_MAX: usize = 2_048;

/// The protocol of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framing {
    /// Media for the media server. Each packet follows its length (RFC 6544, RFC 4571).
    Ice,
    /// STUN messages and channel data, which contain their length.
    Turn,
}

impl Framing {
    /// Recognises the protocol by the position of STUN's magic cookie in the first packet.
    #[must_use]
    pub fn detect(start: &[u8; 10]) -> Option<Self> {
        if start[4..8] == MAGIC_COOKIE {
            Some(Self::Turn)
        } else {
            (start[6..] == MAGIC_COOKIE).then_some(Self::Ice)
        }
    }

    /// Returns where the packet is in the frame that begins with these bytes. The frame ends with the packet. `None` if
    /// its length is impossible.
    #[must_use]
    pub fn locate(self, start: &[u8; 4]) -> Option<Range<usize>> {
        let (first, length, _) = split_header(start)?;
        let packet = match self {
            Self::Ice => 2..2 + usize::from(first),
            Self::Turn if is_channel(first) => 0..4 + length.next_multiple_of(4),
            Self::Turn => 0..HEADER_BYTES + length,
        };
        (4..=PACKET_BYTES_MAX).contains(&packet.len()).then_some(packet)
    }

    /// Adds a packet to a stream.
    pub fn append(self, stream: &mut Vec<u8>, packet: &[u8]) {
        if self == Self::Ice {
            stream.extend_from_slice(&length_bytes(packet.len()));
        }
        stream.extend_from_slice(packet);
    }
}
