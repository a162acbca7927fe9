//! The connection to one other node.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use prost::Message as _;

use super::cipher::Cipher;
use super::losses::{Missing, Sent};
use super::message::{Kind, RelayMessage};
use super::stream::{Inbox, Outbox, Piece, Position};
use super::{ClusterSettings, NodeContact, RUN_BYTES};
use crate::media_packet::MediaPacket;
use crate::route::Route;
use crate::window::Window;

/// How often nodes send each other a sign of life.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(250);

/// After this time without a datagram, the other node counts as dead.
const SILENCE_MAX: Duration = Duration::from_millis(900);

/// The maximum number of addresses of a node.
const ADDRESSES_MAX: usize = 16;

/// The first byte of the contents of a datagram.
const STATUS: u8 = 0;
const PIECE: u8 = 1;
const MEDIA: u8 = 2;
const REPEATED: u8 = 3;

/// What happened on a connection between nodes.
#[derive(Debug, PartialEq)]
pub(crate) enum LinkEvent {
    /// The other node needs a list of all participants of this one.
    Connected,
    /// The other node lists all its participants again.
    Restarted,
    /// A message.
    Message(Kind),
    /// A packet of the other node's track with this number.
    Media(u64, MediaPacket),
}

/// A datagram queue.
type Datagrams = VecDeque<(Route, Vec<u8>)>;

/// The connection to one other node.
pub(crate) struct Link {
    contact: NodeContact,
    cipher: Cipher,
    /// The address from which the other node sent its latest datagram.
    address: Option<SocketAddr>,
    last_contact: Option<Instant>,
    window: Window,
    missing: Missing,
    sent: Sent,
    inbox: Inbox,
    outbox: Outbox,
    heartbeat_at: Instant,
    /// The time of the last call, from which deadlines are computed.
    now: Instant,
}

impl Link {
    /// Prepares the connection. `None` if no keys can be derived.
    pub(crate) fn new(
        settings: &ClusterSettings,
        run: &[u8; RUN_BYTES],
        contact: NodeContact,
        now: Instant,
    ) -> Option<Self> {
        Some(Self {
            cipher: Cipher::new(&settings.secret, settings.node, run, &contact.run)?,
            contact,
            address: None,
            last_contact: None,
            window: Window::default(),
            missing: Missing::default(),
            sent: Sent::default(),
            inbox: Inbox::new(),
            outbox: Outbox::default(),
            heartbeat_at: now,
            now,
        })
    }

    /// Returns whether the other node responds.
    pub(crate) const fn is_connected(&self) -> bool {
        self.last_contact.is_some()
    }

    /// Updates the addresses, unless they belong to another start of the node.
    pub(crate) fn update(&mut self, contact: &NodeContact) {
        if self.contact.run == contact.run {
            self.contact.addresses.clone_from(&contact.addresses);
        }
    }

    /// Returns the time of the next call of [`Self::handle_timeout`].
    pub(crate) fn deadline(&self) -> Instant {
        let silence = self.last_contact.map(|last| last + SILENCE_MAX);
        let pieces = self.outbox.deadline(self.now).filter(|_| self.is_connected());
        let others = [silence, pieces, self.missing.deadline()].into_iter().flatten();
        others.fold(self.heartbeat_at, Instant::min)
    }

    /// Runs all tasks that are due. Returns whether the other node has just been found to be dead.
    pub(crate) fn handle_timeout(&mut self, now: Instant, datagrams: &mut Datagrams) -> bool {
        self.now = now;
        let is_silent = |last| now.saturating_duration_since(last) >= SILENCE_MAX;
        let has_died = self.last_contact.take_if(|last| is_silent(*last)).is_some();
        if has_died {
            self.address = None;
            self.missing = Missing::default();
            // What the other node said no longer counts, so it has to repeat it when it responds again.
            self.inbox.restart(self.inbox.position().epoch + 1);
        }
        if self.is_connected() {
            while let Some(piece) = self.outbox.poll(now) {
                let mut contents = vec![PIECE];
                contents.extend(piece.epoch.to_be_bytes());
                contents.extend(piece.number.to_be_bytes());
                contents.push(piece.is_last.into());
                contents.extend(piece.contents);
                self.send_kept(contents, datagrams);
            }
        }
        let requests = self.missing.requests(now);
        if self.heartbeat_at <= now || !requests.is_empty() {
            self.heartbeat_at = now + HEARTBEAT_INTERVAL;
            let Position { epoch, number } = self.inbox.position();
            let mut status = vec![STATUS];
            status.extend(epoch.to_be_bytes());
            status.extend(number.to_be_bytes());
            status.extend(requests.into_iter().flat_map(u64::to_be_bytes));
            self.send(&status, datagrams);
        }
        has_died
    }

    /// Adds a message, which arrives unless the other node dies.
    pub(crate) fn send_message(&mut self, kind: Kind) {
        let may_be_dropped = matches!(kind, Kind::Data(_));
        if self.is_connected() && (!may_be_dropped || self.outbox.has_space()) {
            self.outbox.push(&RelayMessage { kind: Some(kind) }.encode_to_vec());
        }
    }

    /// Sends a packet of this node's track with this number.
    pub(crate) fn send_media(&mut self, track: u64, packet: &MediaPacket, datagrams: &mut Datagrams) {
        if self.is_connected() {
            let mut contents = Vec::with_capacity(32 + packet.payload.len());
            contents.push(MEDIA);
            contents.extend(track.to_be_bytes());
            packet.encode(&mut contents);
            self.send_kept(contents, datagrams);
        }
    }

    /// Sends a datagram that is repeated if the other node misses it.
    fn send_kept(&mut self, contents: Vec<u8>, datagrams: &mut Datagrams) {
        if let Some(number) = self.send(&contents, datagrams) {
            self.sent.keep(number, contents);
        }
    }

    /// Sends a datagram to the known address, or to all possible ones. Returns its number.
    fn send(&mut self, contents: &[u8], datagrams: &mut Datagrams) -> Option<u64> {
        let (number, datagram) = self.cipher.seal(contents);
        if let Some(address) = self.address {
            datagrams.push_back((Route::Udp(address), datagram));
            return Some(number);
        }
        for address in self.contact.addresses.iter().take(ADDRESSES_MAX) {
            datagrams.push_back((Route::Udp(*address), datagram.clone()));
        }
        None
    }

    /// Takes a datagram. `None` if the other node did not send it, or if it arrived before.
    pub(crate) fn receive(
        &mut self,
        now: Instant,
        source: SocketAddr,
        datagram: &[u8],
        datagrams: &mut Datagrams,
    ) -> Option<Vec<LinkEvent>> {
        let (number, contents) = self.cipher.open(datagram)?;
        let next = self.window.next();
        if !self.window.accept(number) {
            return None;
        }
        self.now = now;
        self.missing.remove(number);
        let mut events = Vec::new();
        if self.last_contact.replace(now).is_none() {
            // Datagrams from before the interruption are of no use any more.
            self.outbox.restart(0);
            events.push(LinkEvent::Connected);
        } else if number > next {
            self.missing.note(next, number, now);
        }
        if number >= next {
            self.address = Some(source);
        }
        self.handle(&contents, &mut events, datagrams);
        Some(events)
    }

    fn handle(&mut self, contents: &[u8], events: &mut Vec<LinkEvent>, datagrams: &mut Datagrams) {
        let Some((kind, rest)) = contents.split_first() else { return };
        match *kind {
            STATUS => self.handle_status(rest, events, datagrams),
            PIECE => self.handle_piece(rest, events),
            MEDIA => {
                let media = rest.split_first_chunk().and_then(|(track, packet)| {
                    Some(LinkEvent::Media(u64::from_be_bytes(*track), MediaPacket::decode(packet)?))
                });
                events.extend(media);
            }
            REPEATED => {
                // The first one may have arrived meanwhile.
                if let Some((number, contents)) = rest.split_first_chunk()
                    && contents.first() != Some(&REPEATED)
                    && self.window.accept(u64::from_be_bytes(*number))
                {
                    self.missing.remove(u64::from_be_bytes(*number));
                    self.handle(contents, events, datagrams);
                }
            }
            _ => {}
        }
    }

    fn handle_status(&mut self, status: &[u8], events: &mut Vec<LinkEvent>, datagrams: &mut Datagrams) {
        let Some((epoch, rest)) = status.split_first_chunk() else { return };
        let Some((number, requests)) = rest.split_first_chunk() else { return };
        let position = Position { epoch: u32::from_be_bytes(*epoch), number: u32::from_be_bytes(*number) };
        if !self.outbox.confirm(position) {
            self.outbox.restart(position.epoch);
            if !events.contains(&LinkEvent::Connected) {
                events.push(LinkEvent::Connected);
            }
        }
        for number in requests.as_chunks().0 {
            if let Some(contents) = self.sent.get(u64::from_be_bytes(*number)) {
                let mut repeated = vec![REPEATED];
                repeated.extend(number);
                repeated.extend(contents);
                self.send(&repeated, datagrams);
            }
        }
    }

    fn handle_piece(&mut self, piece: &[u8], events: &mut Vec<LinkEvent>) {
        let Some((epoch, rest)) = piece.split_first_chunk() else { return };
        let Some((number, rest)) = rest.split_first_chunk() else { return };
        let Some((is_last, contents)) = rest.split_first() else { return };
        let piece = Piece {
            epoch: u32::from_be_bytes(*epoch),
            number: u32::from_be_bytes(*number),
            is_last: *is_last != 0,
            contents: contents.to_vec(),
        };
        if piece.epoch > self.inbox.position().epoch {
            self.inbox.restart(piece.epoch);
            events.push(LinkEvent::Restarted);
        }
        // The other node learns soon that the piece has arrived.
        self.heartbeat_at = self.now;
        for message in self.inbox.receive(piece) {
            let kind = RelayMessage::decode(message.as_slice()).ok().and_then(|message| message.kind);
            events.extend(kind.map(LinkEvent::Message));
        }
    }
}
