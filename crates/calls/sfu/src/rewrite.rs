//! Joins several streams into one. A subscriber sees one stream per media section, although the server switches between
//! layers, pauses, and reuses sections for other tracks: numbers and timestamps must continue without gaps, because
//! otherwise the picture freezes.

use std::time::Instant;

use crate::window::Window;

/// The largest gap in sequence numbers that is passed on. After a much larger one, a subscriber would guess their upper
/// bits wrongly, and could not decrypt anything in this section any more (RFC 3711, section 3.3.1).
const GAP_MAX: u64 = 500;

/// The numbers of a packet that depend on its stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Numbers {
    /// The extended RTP sequence number, of which packets contain the lower 16 bits.
    pub(crate) sequence: u64,
    /// The RTP timestamp.
    pub(crate) timestamp: u32,
    /// The number of the picture. VP8 and VP9 use the lower 15 bits.
    pub(crate) picture: u16,
    /// The counter of pictures on the base layer (`TL0PICIDX`).
    pub(crate) base_picture: u8,
}

/// Rewrites the packets for one media section of one subscriber.
#[derive(Clone, Debug)]
pub(crate) struct Rewriter {
    clock_rate: u32,
    /// The newest packet that was sent.
    newest: Numbers,
    /// The first packet's time, from which the times of other streams are derived.
    origin: Option<(Instant, u32)>,
    /// The offset from the current stream's numbers.
    shift: Numbers,
    /// The first packet of the current stream. Earlier packets are dropped.
    first: u64,
    /// The sequence numbers that were sent. They are the nonces of the encryption, so none may be used twice.
    used: Window,
}

impl Rewriter {
    /// Creates a rewriter whose first sequence number is `sequence`. It must be below 65,536, because receivers cannot
    /// know the upper bits.
    pub(crate) fn new(clock_rate: u32, sequence: u16) -> Self {
        let newest = Numbers { sequence: sequence.into(), timestamp: 0, picture: 0, base_picture: 0 };
        Self {
            clock_rate,
            newest,
            origin: None,
            shift: Numbers { sequence: 0, timestamp: 0, picture: 0, base_picture: 0 },
            first: 0,
            used: Window::default(),
        }
    }

    /// Switches to another stream, of which this is the first packet.
    pub(crate) fn switch(&mut self, first: Numbers, now: Instant) {
        let is_first = self.origin.is_none();
        let (since, timestamp) = *self.origin.get_or_insert((now, first.timestamp));
        let elapsed =
            now.saturating_duration_since(since).as_micros() * u128::from(self.clock_rate) / 1_000_000;
        // The clock wraps around by design.
        #[expect(clippy::cast_possible_truncation, reason = "RTP timestamps wrap around")]
        let mut next = timestamp.wrapping_add(elapsed as u32);
        if !is_first && !is_newer(next, self.newest.timestamp) {
            next = self.newest.timestamp.wrapping_add(1);
        }
        self.shift = Numbers {
            sequence: (self.newest.sequence + 1).wrapping_sub(first.sequence),
            timestamp: next.wrapping_sub(first.timestamp),
            picture: self.newest.picture.wrapping_add(1).wrapping_sub(first.picture),
            base_picture: self.newest.base_picture.wrapping_add(1).wrapping_sub(first.base_picture),
        };
        self.first = first.sequence;
    }

    /// Returns whether a packet is so far from the previous ones that it needs [`Self::switch`].
    pub(crate) const fn is_jump(&self, packet: Numbers) -> bool {
        packet.sequence.abs_diff(self.newest.sequence.wrapping_sub(self.shift.sequence).wrapping_add(1))
            > GAP_MAX
    }

    /// Returns the numbers with which to send a packet of the current stream. `None` if it is too late.
    pub(crate) fn rewrite(&mut self, packet: Numbers) -> Option<Numbers> {
        if packet.sequence < self.first {
            return None;
        }
        let sent = Numbers {
            sequence: packet.sequence.wrapping_add(self.shift.sequence),
            timestamp: packet.timestamp.wrapping_add(self.shift.timestamp),
            picture: packet.picture.wrapping_add(self.shift.picture),
            base_picture: packet.base_picture.wrapping_add(self.shift.base_picture),
        };
        if sent.sequence > self.newest.sequence {
            self.newest = sent;
        }
        self.used.accept(sent.sequence).then_some(sent)
    }
}

/// Returns whether a timestamp is later than another one. Timestamps wrap around.
const fn is_newer(timestamp: u32, than: u32) -> bool {
    let distance = timestamp.wrapping_sub(than);
    distance != 0 && distance < 1 << 31
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proptest::prelude::*;

    use super::*;

    /// A layer as a browser sends it: all its numbers start anywhere.
    #[derive(Clone, Debug)]
    struct Layer {
        next: Numbers,
    }

    impl Layer {
        fn advance(&mut self) -> Numbers {
            let packet = self.next;
            self.next = Numbers {
                sequence: packet.sequence + 1,
                timestamp: packet.timestamp.wrapping_add(3000),
                picture: packet.picture.wrapping_add(1),
                base_picture: packet.base_picture.wrapping_add(1),
            };
            packet
        }
    }

    fn layer() -> impl Strategy<Value = Layer> {
        (1_u64..200_000, any::<u32>(), any::<u16>(), any::<u8>()).prop_map(
            |(sequence, timestamp, picture, base)| Layer {
                next: Numbers { sequence, timestamp, picture, base_picture: base },
            },
        )
    }

    proptest! {
        /// Whatever layers are switched to, and when: the subscriber sees one stream without gaps whose time advances.
        #[test]
        fn subscribers_see_one_stream(
            mut layers in prop::collection::vec(layer(), 3),
            runs in prop::collection::vec((0_usize..3, 1_usize..20), 1..20),
            start in any::<u16>(),
            wait_ms in 0_u64..200,
        ) {
            let mut now = Instant::now();
            let mut rewriter = Rewriter::new(90_000, start);
            let mut before: Option<Numbers> = None;
            for (layer, packets) in runs {
                now += Duration::from_millis(wait_ms);
                rewriter.switch(layers[layer].next, now);
                for _ in 0..packets {
                    now += Duration::from_micros(33_333);
                    let sent = rewriter.rewrite(layers[layer].advance()).unwrap();
                    if let Some(before) = before {
                        prop_assert_eq!(sent.sequence, before.sequence + 1);
                        prop_assert_eq!(sent.picture, before.picture.wrapping_add(1));
                        prop_assert_eq!(sent.base_picture, before.base_picture.wrapping_add(1));
                        prop_assert!(is_newer(sent.timestamp, before.timestamp));
                    }
                    before = Some(sent);
                }
            }
        }

        /// Packets that overtook each other keep their order, and those from before a switch are dropped.
        #[test]
        fn late_packets_keep_their_place(first in 100_u64..100_000, late in 2_u64..50) {
            let packet = |sequence| Numbers { sequence, timestamp: 0, picture: 0, base_picture: 0 };
            let mut rewriter = Rewriter::new(48_000, 7);
            rewriter.switch(packet(first), Instant::now());
            let start = rewriter.rewrite(packet(first)).unwrap().sequence;
            prop_assert_eq!(rewriter.rewrite(packet(first + late)).unwrap().sequence, start + late);
            prop_assert_eq!(rewriter.rewrite(packet(first + 1)).unwrap().sequence, start + 1);
            prop_assert_eq!(rewriter.rewrite(packet(first - late)), None);
            prop_assert_eq!(rewriter.rewrite(packet(first + 1)), None);
            prop_assert!(!rewriter.is_jump(packet(first + 100)) && rewriter.is_jump(packet(first + 200_000)));
        }
    }
}
