//! Tracks and subscriptions.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use str0m::media::{Mid, Rid};

use super::{ConnectionId, ParticipantId};
use crate::layers::LAYERS;
use crate::loudness::Loudness;
use crate::protocol::{TrackInfo, TrackSource, TrackType, VideoQuality};

/// The time without packets after which a layer counts as disabled.
const LAYER_SILENCE: Duration = Duration::from_secs(2);

/// The minimum interval between requests for a key frame of the same layer.
const KEYFRAME_INTERVAL: Duration = Duration::from_millis(500);

/// The assumed bit rate of a layer until it is measured.
const ASSUMED_BITRATES: [u64; LAYERS] = [150_000, 500_000, 1_700_000];

/// What a track with sound may send in a second.
const AUDIO_BYTES_MAX: u64 = 80_000;
const AUDIO_PACKETS_MAX: u64 = 200;

/// The node from which a track comes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Origin {
    pub(super) node: u32,
    /// That node's number of the track.
    pub(super) number: u64,
}

/// A track that a participant announced.
pub(super) struct Track {
    /// `None` if the publisher is connected to this node.
    pub(super) origin: Option<Origin>,
    pub(super) publisher: ParticipantId,
    pub(super) connection: ConnectionId,
    /// The client's id of the track.
    pub(super) cid: String,
    pub(super) info: TrackInfo,
    /// The media section; `None` until an offer contains it. Then other participants are notified.
    pub(super) mid: Option<Mid>,
    /// The names of the layers, by their index.
    pub(super) rids: [Option<Rid>; LAYERS],
    pub(super) layers: [Layer; LAYERS],
    pub(super) loudness: Loudness,
    /// The sections of the subscribers.
    pub(super) outlets: Vec<(ConnectionId, Mid)>,
    /// The number of layers that other nodes need, the smallest first.
    pub(super) nodes: BTreeMap<u32, usize>,
    /// The largest layer that the publisher is supposed to send.
    pub(super) requested_layer: Option<usize>,
}

impl Track {
    pub(super) fn is_video(&self) -> bool {
        self.info.r#type() == TrackType::Video
    }

    /// Returns whether the track is a shared screen, which has priority over cameras.
    pub(super) fn is_screen(&self) -> bool {
        self.info.source() == TrackSource::ScreenShare
    }

    /// Returns whether this is sound that has exceeded the limits of Opus in the current second. Sound is forwarded
    /// regardless of the subscriber's bandwidth, so it could displace all other voices.
    pub(super) fn is_flooding(&self) -> bool {
        let [layer, ..] = &self.layers;
        !self.is_video() && (layer.bytes > AUDIO_BYTES_MAX || layer.packets > AUDIO_PACKETS_MAX)
    }

    /// Returns the index of a layer.
    pub(super) fn layer(&self, rid: Option<Rid>) -> Option<usize> {
        rid.map_or(Some(0), |rid| self.rids.iter().position(|known| *known == Some(rid)))
    }

    /// Returns the bit rate of each layer that is being sent.
    pub(super) fn bitrates(&self, now: Instant) -> [Option<u64>; LAYERS] {
        let mut bitrates = [None; LAYERS];
        for ((bitrate, layer), assumed) in bitrates.iter_mut().zip(&self.layers).zip(ASSUMED_BITRATES) {
            let is_sent = layer.last.is_some_and(|last| now.saturating_duration_since(last) < LAYER_SILENCE);
            *bitrate = is_sent.then(|| layer.bitrate.unwrap_or(assumed));
        }
        bitrates
    }
}

/// Measures the bit rate of one layer.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Layer {
    bytes: u64,
    packets: u64,
    measured_at: Option<Instant>,
    bitrate: Option<u64>,
    last: Option<Instant>,
    keyframe_requested: Option<Instant>,
}

impl Layer {
    /// Counts a packet.
    pub(super) fn count(&mut self, bytes: usize, now: Instant) {
        self.bytes = self.bytes.saturating_add(u64::try_from(bytes).unwrap_or(u64::MAX));
        self.packets += u64::from(bytes > 0);
        self.last = Some(now);
    }

    /// Computes the bit rate since the last call.
    pub(super) fn measure(&mut self, now: Instant) {
        let elapsed =
            self.measured_at.replace(now).map(|since| now.saturating_duration_since(since).as_millis());
        self.packets = 0;
        let bytes = std::mem::take(&mut self.bytes);
        let Some(elapsed) =
            elapsed.and_then(|elapsed| u64::try_from(elapsed).ok()).filter(|elapsed| *elapsed > 0)
        else {
            return;
        };
        let latest = bytes.saturating_mul(8_000) / elapsed;
        // The average compensates for large key frames.
        self.bitrate = match self.bitrate {
            _ if latest == 0 => self.bitrate,
            None => Some(latest),
            Some(before) => Some((before * 3 + latest) / 4),
        };
    }

    /// Returns whether to request a key frame from the publisher now.
    pub(super) fn request_keyframe(&mut self, now: Instant) -> bool {
        let is_due = self
            .keyframe_requested
            .is_none_or(|last| now.saturating_duration_since(last) >= KEYFRAME_INTERVAL);
        if is_due {
            self.keyframe_requested = Some(now);
        }
        is_due
    }
}

/// A participant's subscription to a track, which starts as soon as there is a media section for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Subscription {
    /// The media section.
    pub(super) mid: Option<Mid>,
    /// Whether the client hides the track.
    pub(super) is_hidden: bool,
    /// The largest layer that the client requests.
    pub(super) quality: VideoQuality,
    /// The size at which the client shows it, in pixels.
    pub(super) size: Option<(u32, u32)>,
    /// Whether the track is paused because of the client's bandwidth.
    pub(super) is_paused: bool,
}

impl Subscription {
    pub(super) const fn new() -> Self {
        Self { mid: None, is_hidden: false, quality: VideoQuality::High, size: None, is_paused: false }
    }

    /// Returns the smallest layer that is at least as large as the track's tile.
    pub(super) fn wanted_layer(&self, info: &TrackInfo) -> usize {
        let index = |quality: VideoQuality| usize::try_from(quality as i32).unwrap_or(0).min(LAYERS - 1);
        let Some((width, height)) = self.size else { return index(self.quality) };
        let is_enough = |layer: &&crate::protocol::VideoLayer| layer.width >= width && layer.height >= height;
        let smallest = info.layers.iter().filter(is_enough).min_by_key(|layer| layer.width);
        smallest.map_or(LAYERS - 1, |layer| index(layer.quality()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::VideoLayer;

    #[test]
    fn wants_the_layer_that_fills_the_tile() {
        let layer = |quality, width, height| VideoLayer { quality, width, height, ..VideoLayer::default() };
        let info = TrackInfo {
            layers: vec![layer(0, 320, 180), layer(1, 640, 360), layer(2, 1280, 720)],
            ..TrackInfo::default()
        };
        let shown = |size| Subscription { size: Some(size), ..Subscription::new() }.wanted_layer(&info);
        assert_eq!(
            [shown((200, 100)), shown((321, 180)), shown((640, 360)), shown((3000, 2000))],
            [0, 1, 1, 2]
        );
        assert_eq!(Subscription { quality: VideoQuality::Low, ..Subscription::new() }.wanted_layer(&info), 0);
    }

    #[test]
    fn measures_layers_and_spares_the_publisher() {
        let start = Instant::now();
        let second = Duration::from_secs(1);
        let mut layer = Layer::default();
        layer.measure(start);
        layer.count(12_500, start);
        layer.measure(start + second);
        assert_eq!(layer.bitrate, Some(100_000));
        assert!(layer.request_keyframe(start));
        assert!(!layer.request_keyframe(start + second / 4));
        assert!(layer.request_keyframe(start + second));
    }
}
