//! The media sections through which a client receives, and the packets that wait for its connection.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

use str0m::format::Codec;
use str0m::media::{Mid, Pt};
use str0m::net::Receive;
use str0m::{Event, Rtc};

use super::{Connection, ConnectionError, contain};
use crate::codec::Forwarded;
use crate::ids::TrackId;
use crate::rewrite::Rewriter;
use crate::route::Route;

/// The number of packets of one track that may wait for a slow subscriber.
const QUEUED_PACKETS_MAX: usize = 1_000;

/// An RTCP packet of the client.
pub(crate) struct Feedback {
    pub(crate) received_at: Instant,
    pub(crate) route: Route,
    pub(crate) local: SocketAddr,
    pub(crate) contents: Vec<u8>,
}

/// A media section through which a client receives. When its track ends, a section is reused for another one.
pub(crate) struct Slot {
    pub(crate) mid: Mid,
    pub(crate) is_video: bool,
    /// The track that the section carries.
    pub(crate) track: Option<TrackId>,
    /// The client expects media here. It must learn that there is none before the section can carry another track,
    /// since browsers report a track only if its section was inactive before.
    pub(crate) is_announced: bool,
    /// The same for the offer that the client has not answered yet.
    pub(crate) is_offered: bool,
    /// The client is ready to receive through this section.
    pub(crate) is_open: bool,
    /// The layer that the client receives.
    pub(crate) current: Option<usize>,
    /// The layer to which the client switches at the next key frame.
    pub(crate) target: Option<usize>,
    pub(super) rewriter: Rewriter,
    pub(super) payload_type: Option<Pt>,
    /// The packets that had been sent at the last receiver report.
    pub(super) reported_packets: u64,
}

impl Slot {
    /// Removes the track.
    pub(crate) fn release(&mut self) {
        self.track = None;
        self.payload_type = None;
        self.current = None;
        self.target = None;
    }

    /// Returns the layer from which the client needs a key frame.
    pub(crate) fn missing_layer(&self) -> Option<usize> {
        self.target.filter(|_| self.target != self.current && self.is_video)
    }

    /// Returns whether the section can carry another track.
    pub(crate) const fn is_free(&self) -> bool {
        self.is_open && self.track.is_none() && !self.is_announced
    }
}

impl Connection {
    /// Queues a packet for a section. Returns false if the client does not need its layer.
    pub(crate) fn queue(&mut self, mid: Mid, forwarded: &Arc<Forwarded>) -> bool {
        let layer = Some(forwarded.packet.layer);
        let is_needed = self.slot(mid).is_some_and(|slot| slot.target == layer || slot.current == layer);
        if is_needed {
            self.queued.push((mid, Arc::clone(forwarded)));
        }
        is_needed
    }

    pub(crate) fn queue_feedback(&mut self, feedback: Feedback) {
        self.feedback.push(feedback);
    }

    pub(crate) const fn queued_packets(&self) -> usize {
        self.queued.len() + self.feedback.len()
    }

    /// Reads the queued feedback, and then sends the queued packets and whatever is due. Never panics.
    ///
    /// # Errors
    /// If the connection failed.
    pub(crate) fn run_queued(
        &mut self,
        now: Instant,
        sent: &mut VecDeque<(Route, Vec<u8>)>,
    ) -> Result<Vec<Event>, ConnectionError> {
        contain(|| {
            let mut events = Vec::new();
            let has_feedback = !self.feedback.is_empty();
            for Feedback { received_at, route, local, contents } in std::mem::take(&mut self.feedback) {
                let (protocol, source) = route.parts();
                if let Ok(packet) = Receive::new(protocol, source, local, &contents) {
                    events.extend(self.drive(received_at, Some(packet), sent)?);
                }
            }
            if has_feedback && self.queued.is_empty() && self.deadline > now {
                return Ok(events);
            }
            let mut queued = std::mem::take(&mut self.queued);
            for (mid, forwarded) in queued.drain(..) {
                self.packets_sent += u64::from(self.forward(mid, &forwarded, now));
            }
            self.queued = queued;
            events.extend(self.drive(now, None, sent)?);
            Ok(events)
        })
    }

    /// Sends a packet through a section if it belongs to the layer that the client receives. Returns whether it was
    /// sent.
    fn forward(&mut self, mid: Mid, forwarded: &Forwarded, now: Instant) -> bool {
        let Some(slot) = self.slots.iter_mut().find(|slot| slot.mid == mid) else { return false };
        let numbers = forwarded.numbers;
        let is_drowned_out = self.downlink.is_thin()
            && !slot.is_video
            && !self.loudest.admit(mid, forwarded.packet.audio_level, now);
        if slot.target.is_none() || is_drowned_out || !self.is_established {
            slot.current = None;
            return false;
        }
        if slot.current != slot.target && slot.target == Some(forwarded.packet.layer) && forwarded.is_start {
            slot.rewriter.switch(numbers, now);
            slot.current = slot.target;
        }
        if slot.current != Some(forwarded.packet.layer) {
            return false;
        }
        slot.payload_type = slot.payload_type.or_else(|| payload_type(&self.rtc, mid, forwarded.codec));
        let Some(payload_type) = slot.payload_type else { return false };
        let mut api = self.rtc.direct_api();
        let Some(stream) = api.stream_tx_by_mid(mid, None) else { return false };
        let is_full = stream.queue_info().is_some_and(|queue| queue.packet_count() > QUEUED_PACKETS_MAX);
        if is_full || slot.rewriter.is_jump(numbers) {
            // The subscriber continues at the next key frame.
            slot.current = None;
            return false;
        }
        let Some(sent) = slot.rewriter.rewrite(numbers) else { return false };
        self.downlink.count(slot.is_video);
        stream.write_rtp(forwarded.renumber(payload_type, sent, now));
        true
    }
}

/// Returns the payload type of a codec in this section.
fn payload_type(rtc: &Rtc, mid: Mid, codec: Codec) -> Option<Pt> {
    let accepted = rtc.media(mid)?.remote_pts();
    let fits = |params: &&str0m::format::PayloadParams| {
        params.spec().codec == codec && accepted.contains(&params.pt())
    };
    rtc.codec_config().params().iter().find(fits).map(str0m::format::PayloadParams::pt)
}
