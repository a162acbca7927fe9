//! A media packet without its encryption for one connection. Clients and other nodes send them.

use std::sync::Arc;

use str0m::rtp::{ExtensionValues, RtpPacket, VideoOrientation};

use crate::dependency_descriptor::DependencyDescriptor;

const MARKER: u8 = 1;
const HAS_LEVEL: u8 = 1 << 1;
const HAS_VOICE_ACTIVITY: u8 = 1 << 2;
const VOICE_ACTIVITY: u8 = 1 << 3;
const HAS_ORIENTATION: u8 = 1 << 4;
const ORIENTATION_SHIFT: u8 = 5;
const HAS_DEPENDENCIES: u8 = 1 << 7;

/// A media packet of one layer of a track.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MediaPacket {
    pub(crate) layer: usize,
    /// The extended RTP sequence number.
    pub(crate) sequence: u64,
    /// The RTP timestamp.
    pub(crate) timestamp: u32,
    pub(crate) marker: bool,
    /// The volume in decibels relative to the maximum.
    pub(crate) audio_level: Option<i8>,
    pub(crate) voice_activity: Option<bool>,
    pub(crate) orientation: Option<VideoOrientation>,
    pub(crate) dependencies: Option<DependencyDescriptor>,
    pub(crate) payload: Arc<[u8]>,
}

impl MediaPacket {
    pub(crate) fn new(packet: RtpPacket, layer: usize) -> Self {
        let RtpPacket { seq_no, header, payload, .. } = packet;
        Self {
            layer,
            sequence: *seq_no,
            timestamp: header.timestamp,
            marker: header.marker,
            audio_level: header.ext_vals.audio_level,
            voice_activity: header.ext_vals.voice_activity,
            orientation: header.ext_vals.video_orientation,
            dependencies: header.ext_vals.user_values.get().cloned(),
            payload,
        }
    }

    /// Returns the header extensions for a subscriber, to whom this frame has the number `frame`.
    pub(crate) fn extensions(&self, frame: u16) -> ExtensionValues {
        let mut values = ExtensionValues {
            audio_level: self.audio_level,
            voice_activity: self.voice_activity,
            video_orientation: self.orientation,
            ..ExtensionValues::default()
        };
        if let Some(mut descriptor) = self.dependencies.clone() {
            descriptor.frame = frame;
            values.user_values.set(descriptor);
        }
        values
    }

    /// Appends the packet in the format for other nodes.
    pub(crate) fn encode(&self, bytes: &mut Vec<u8>) {
        let mut flags = 0;
        for (flag, is_set) in [
            (MARKER, self.marker),
            (HAS_LEVEL, self.audio_level.is_some()),
            (HAS_VOICE_ACTIVITY, self.voice_activity.is_some()),
            (VOICE_ACTIVITY, self.voice_activity == Some(true)),
            (HAS_ORIENTATION, self.orientation.is_some()),
            (HAS_DEPENDENCIES, self.dependencies.is_some()),
        ] {
            flags |= if is_set { flag } else { 0 };
        }
        flags |= self.orientation.map_or(0, |orientation| (orientation as u8) << ORIENTATION_SHIFT);
        bytes.push(u8::try_from(self.layer).unwrap_or(u8::MAX));
        bytes.push(flags);
        bytes.extend(self.audio_level.unwrap_or_default().to_be_bytes());
        bytes.extend(self.sequence.to_be_bytes());
        bytes.extend(self.timestamp.to_be_bytes());
        if let Some(descriptor) = self.dependencies.as_ref().map(DependencyDescriptor::to_bytes) {
            bytes.push(u8::try_from(descriptor.len()).unwrap_or(u8::MAX));
            bytes.extend(descriptor);
        }
        bytes.extend(&*self.payload);
    }

    /// Parses what [`Self::encode`] wrote.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (&[layer, flags, level], rest) = bytes.split_first_chunk()?;
        let (sequence, rest) = rest.split_first_chunk()?;
        let (timestamp, rest) = rest.split_first_chunk()?;
        let (length, rest) = if flags & HAS_DEPENDENCIES == 0 { (&0, rest) } else { rest.split_first()? };
        let (dependencies, payload) = rest.split_at_checked(usize::from(*length))?;
        let orientation = VideoOrientation::from((flags >> ORIENTATION_SHIFT) & 3);
        Some(Self {
            layer: layer.into(),
            sequence: u64::from_be_bytes(*sequence),
            timestamp: u32::from_be_bytes(*timestamp),
            marker: flags & MARKER != 0,
            audio_level: (flags & HAS_LEVEL != 0).then_some(i8::from_be_bytes([level])),
            voice_activity: (flags & HAS_VOICE_ACTIVITY != 0).then_some(flags & VOICE_ACTIVITY != 0),
            orientation: (flags & HAS_ORIENTATION != 0).then_some(orientation),
            dependencies: DependencyDescriptor::parse(dependencies),
            payload: payload.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_nodes_read_what_was_written() {
        let voice = MediaPacket {
            layer: 0,
            sequence: 70_000,
            timestamp: 4_000_000_000,
            marker: true,
            audio_level: Some(-30),
            voice_activity: Some(false),
            orientation: None,
            dependencies: None,
            payload: [1, 2, 3].as_slice().into(),
        };
        let picture = MediaPacket {
            layer: 2,
            marker: false,
            audio_level: None,
            voice_activity: None,
            orientation: Some(VideoOrientation::Deg90),
            dependencies: DependencyDescriptor::parse(&[1, 2, 3, 4]),
            ..voice.clone()
        };
        for packet in [voice, picture] {
            let mut bytes = Vec::new();
            packet.encode(&mut bytes);
            assert_eq!(MediaPacket::decode(&bytes), Some(packet));
            assert_eq!(MediaPacket::decode(&bytes[..14]), None);
        }
    }
}
