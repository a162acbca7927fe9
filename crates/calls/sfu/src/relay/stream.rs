//! Messages between nodes that must arrive, in their order: TCP's essentials on top of datagrams. Both directions start
//! again after an interruption, with a higher epoch. Then the sender repeats what is still true.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

/// The maximum content of a datagram.
const PIECE_BYTES: usize = 1_100;

/// The maximum number of pieces that the other node has not confirmed.
const UNCONFIRMED_MAX: usize = 256;

/// The time after which a piece is sent again. Usually the other node notices earlier that it is missing.
const REPEAT_AFTER: Duration = Duration::from_millis(200);

/// The maximum size of waiting messages that may be dropped, in bytes.
const OPTIONAL_BYTES_MAX: usize = 1 << 20;

/// The maximum size of a message.
const MESSAGE_BYTES_MAX: usize = 1 << 20;

/// A part of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Piece {
    pub(super) epoch: u32,
    pub(super) number: u32,
    /// Whether the message ends with this piece.
    pub(super) is_last: bool,
    pub(super) contents: Vec<u8>,
}

/// The position of a receiver: it needs this piece, and has all earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) epoch: u32,
    pub(super) number: u32,
}

/// The sending side.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    epoch: u32,
    next: u32,
    waiting: VecDeque<Piece>,
    waiting_bytes: usize,
    unconfirmed: VecDeque<(Instant, Piece)>,
}

impl Outbox {
    /// Drops everything and starts with an epoch that is higher than the last one, and at least `epoch`.
    pub(super) fn restart(&mut self, epoch: u32) {
        *self = Self { epoch: epoch.max(self.epoch + 1), ..Self::default() };
    }

    /// Adds a message.
    pub(super) fn push(&mut self, message: &[u8]) {
        let pieces = message.len().div_ceil(PIECE_BYTES).max(1);
        for index in 0..pieces {
            let contents = message.iter().skip(index * PIECE_BYTES).take(PIECE_BYTES).copied().collect();
            let piece =
                Piece { epoch: self.epoch, number: self.next, is_last: index + 1 == pieces, contents };
            self.next = self.next.wrapping_add(1);
            self.waiting.push_back(piece);
        }
        self.waiting_bytes += message.len();
    }

    /// Returns whether there is space for messages that may be dropped.
    pub(super) const fn has_space(&self) -> bool {
        self.waiting_bytes < OPTIONAL_BYTES_MAX
    }

    /// Handles the position of the receiver. Returns false if it needs a higher epoch.
    pub(super) fn confirm(&mut self, position: Position) -> bool {
        if position.epoch == self.epoch {
            while self.unconfirmed.front().is_some_and(|(_, piece)| is_before(piece.number, position.number))
            {
                self.unconfirmed.pop_front();
            }
        }
        position.epoch <= self.epoch
    }

    /// Returns when to send the next piece. `now` if that is possible immediately.
    pub(super) fn deadline(&self, now: Instant) -> Option<Instant> {
        if !self.waiting.is_empty() && self.unconfirmed.len() < UNCONFIRMED_MAX {
            return Some(now);
        }
        self.unconfirmed.iter().map(|(sent_at, _)| *sent_at + REPEAT_AFTER).min()
    }

    /// Returns the next piece to send.
    pub(super) fn poll(&mut self, now: Instant) -> Option<Piece> {
        let is_late = |sent_at: Instant| now.saturating_duration_since(sent_at) >= REPEAT_AFTER;
        if let Some((sent_at, piece)) = self.unconfirmed.iter_mut().find(|(sent_at, _)| is_late(*sent_at)) {
            *sent_at = now;
            return Some(piece.clone());
        }
        if self.unconfirmed.len() >= UNCONFIRMED_MAX {
            return None;
        }
        let piece = self.waiting.pop_front()?;
        self.waiting_bytes = self.waiting_bytes.saturating_sub(piece.contents.len());
        self.unconfirmed.push_back((now, piece.clone()));
        Some(piece)
    }
}

/// The receiving side.
#[derive(Debug)]
pub(super) struct Inbox {
    position: Position,
    /// Pieces that arrived before others.
    early: BTreeMap<u32, Piece>,
    /// The first pieces of a message.
    partial: Vec<u8>,
}

impl Inbox {
    pub(super) const fn new() -> Self {
        Self { position: Position { epoch: 1, number: 0 }, early: BTreeMap::new(), partial: Vec::new() }
    }

    /// Returns the position, which the sender has to know.
    pub(super) const fn position(&self) -> Position {
        self.position
    }

    /// Drops everything, because what the sender said so far no longer counts.
    pub(super) fn restart(&mut self, epoch: u32) {
        *self = Self { position: Position { epoch, number: 0 }, ..Self::new() };
    }

    /// Takes a piece, and returns the complete messages.
    pub(super) fn receive(&mut self, piece: Piece) -> Vec<Vec<u8>> {
        let distance = piece.number.wrapping_sub(self.position.number);
        let is_expected = usize::try_from(distance).is_ok_and(|distance| distance < 2 * UNCONFIRMED_MAX);
        let mut messages = Vec::new();
        if piece.epoch != self.position.epoch || !is_expected {
            return messages;
        }
        self.early.insert(piece.number, piece);
        while let Some(piece) = self.early.remove(&self.position.number) {
            self.position.number = self.position.number.wrapping_add(1);
            if self.partial.len() < MESSAGE_BYTES_MAX {
                self.partial.extend(piece.contents);
            }
            if piece.is_last {
                messages.push(std::mem::take(&mut self.partial));
            }
        }
        messages
    }
}

/// Numbers wrap around.
const fn is_before(number: u32, other: u32) -> bool {
    let distance = other.wrapping_sub(number);
    distance != 0 && distance < 1 << 31
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Whatever is lost, repeated or overtaken: all messages arrive once and in order.
        #[test]
        fn messages_arrive_in_order(
            sizes in prop::collection::vec(0_usize..5_000, 1..40),
            fates in prop::collection::vec(0_u8..4, 400),
        ) {
            let (mut outbox, mut inbox) = (Outbox::default(), Inbox::new());
            outbox.restart(1);
            let messages: Vec<Vec<u8>> =
                (0_u8..).zip(&sizes).map(|(index, size)| vec![index; *size]).collect();
            messages.iter().for_each(|message| outbox.push(message));
            let (mut now, mut received, mut fate) = (Instant::now(), Vec::new(), fates.iter());
            for _ in 0..410 {
                now += REPEAT_AFTER;
                let mut travelling = Vec::new();
                while let Some(piece) = outbox.poll(now) {
                    match fate.next() {
                        Some(0) => {}
                        Some(1) => travelling.extend([piece.clone(), piece]),
                        Some(2) => travelling.insert(0, piece),
                        _ => travelling.push(piece),
                    }
                }
                received.extend(travelling.into_iter().flat_map(|piece| inbox.receive(piece)));
                prop_assert!(outbox.confirm(inbox.position()));
            }
            prop_assert_eq!(received, messages);
        }
    }

    #[test]
    fn a_receiver_can_demand_a_new_start() {
        let (mut outbox, mut inbox) = (Outbox::default(), Inbox::new());
        outbox.restart(1);
        outbox.push(b"before");
        let before = outbox.poll(Instant::now()).unwrap();
        inbox.restart(2);
        assert!(inbox.receive(before).is_empty());
        assert!(!outbox.confirm(inbox.position()));
        outbox.restart(inbox.position().epoch);
        outbox.push(b"after");
        assert_eq!(inbox.receive(outbox.poll(Instant::now()).unwrap()), [b"after"]);
    }
}
