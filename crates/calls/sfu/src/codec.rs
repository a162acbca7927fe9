//! What the server has to know about codecs: their names, where decoding can start, and how pictures are numbered. All of
//! this is outside of the end-to-end encryption.
//!
//! Payload formats: RFC 7587 (Opus), RFC 7741 (VP8), RFC 6184 (H.264), RFC 9628 (VP9), and that of the Alliance for Open
//! Media (AV1).

use std::sync::Arc;
use std::time::Instant;

use str0m::format::{Codec, detect_av1_keyframe, detect_h264_nalu};
use str0m::media::Pt;
use str0m::rtp::{RtpWrite, Vp8Descriptor, Vp8Patch};

use crate::media_packet::MediaPacket;
use crate::rewrite::Numbers;

/// The codecs that are forwarded, with their MIME types.
pub(crate) const CODECS: [(Codec, &str); 5] = [
    (Codec::Opus, "audio/opus"),
    (Codec::Vp8, "video/VP8"),
    (Codec::H264, "video/H264"),
    (Codec::Vp9, "video/VP9"),
    (Codec::Av1, "video/AV1"),
];

/// Key frames of H.264 begin with this type of NAL unit.
const H264_SEQUENCE_PARAMETERS: u8 = 7;

/// Flags in the first byte of VP9's payload descriptor.
const VP9_HAS_PICTURE_ID: u8 = 0x80;
const VP9_IS_PREDICTED: u8 = 0x40;
const VP9_HAS_LAYERS: u8 = 0x20;
const VP9_IS_FLEXIBLE: u8 = 0x10;
const VP9_STARTS_FRAME: u8 = 0x08;
/// The spatial layer in its byte with the layers.
const VP9_SPATIAL_LAYER: u8 = 0x0e;
const LONG_PICTURE_ID: u16 = 0x8000;

/// Returns a codec and its MIME type. `name` can be `vp8` or `video/VP8`, for example.
pub(crate) fn find(name: &str) -> Option<(Codec, &'static str)> {
    CODECS.into_iter().find(|(_, mime_type)| subtype(mime_type).eq_ignore_ascii_case(subtype(name)))
}

/// Returns a MIME type without `audio/` or `video/`.
pub(crate) fn subtype(mime_type: &str) -> &str {
    mime_type.split_once('/').map_or(mime_type, |(_, subtype)| subtype)
}

/// The part of a payload that numbers pictures.
#[derive(Clone, Copy)]
enum Descriptor {
    None,
    Vp8(Vp8Descriptor),
    Vp9 { has_base_picture: bool },
}

/// A packet to forward to subscribers.
pub(crate) struct Forwarded {
    pub(crate) packet: MediaPacket,
    pub(crate) codec: Codec,
    pub(crate) numbers: Numbers,
    /// Whether receivers can start decoding with this packet.
    pub(crate) is_start: bool,
    descriptor: Descriptor,
}

impl Forwarded {
    pub(crate) fn new(mut packet: MediaPacket, codec: Codec) -> Self {
        packet.dependencies.take_if(|_| codec != Codec::Av1);
        let picture = packet.dependencies.as_ref().map_or(0, |descriptor| descriptor.frame);
        let MediaPacket { sequence, timestamp, .. } = packet;
        let numbers = Numbers { sequence, timestamp, picture, base_picture: 0 };
        let is_start = match codec {
            Codec::H264 => detect_h264_nalu(&packet.payload, H264_SEQUENCE_PARAMETERS),
            Codec::Av1 => detect_av1_keyframe(&packet.payload),
            _ => codec.is_audio(),
        };
        let mut forwarded = Self { packet, codec, numbers, is_start, descriptor: Descriptor::None };
        match codec {
            Codec::Vp8 => forwarded.parse_vp8(),
            Codec::Vp9 => forwarded.parse_vp9(),
            _ => {}
        }
        forwarded
    }

    fn parse_vp8(&mut self) {
        let Ok(descriptor) = Vp8Descriptor::parse(&self.packet.payload) else { return };
        self.is_start = descriptor.starts_keyframe(&self.packet.payload);
        self.numbers.picture = descriptor.picture_id().unwrap_or_default();
        self.numbers.base_picture = descriptor.tl0_pic_idx().unwrap_or_default();
        self.descriptor = Descriptor::Vp8(descriptor);
    }

    /// Browsers send picture ids of 15 bits. Other descriptors are forwarded unchanged.
    fn parse_vp9(&mut self) {
        let [flags, high, low, layers, base_picture, ..] = *self.packet.payload else { return };
        let has = |flag: u8| flags & flag != 0;
        self.is_start = has(VP9_STARTS_FRAME) && !has(VP9_IS_PREDICTED);
        let picture = u16::from_be_bytes([high, low]);
        if has(VP9_HAS_PICTURE_ID) && picture & LONG_PICTURE_ID != 0 {
            self.is_start &= !has(VP9_HAS_LAYERS) || layers & VP9_SPATIAL_LAYER == 0;
            self.numbers.picture = picture & !LONG_PICTURE_ID;
            self.numbers.base_picture = base_picture;
            self.descriptor =
                Descriptor::Vp9 { has_base_picture: has(VP9_HAS_LAYERS) && !has(VP9_IS_FLEXIBLE) };
        }
    }

    /// Returns the packet for one subscriber, with that subscriber's numbers.
    pub(crate) fn renumber(&self, payload_type: Pt, sent: Numbers, now: Instant) -> RtpWrite {
        let packet =
            RtpWrite::new(payload_type, sent.sequence.into(), sent.timestamp, now, self.payload(sent))
                .marker(self.packet.marker)
                .ext_vals(self.packet.extensions(sent.picture))
                .nackable(self.codec.is_video());
        match self.vp8_patch(sent) {
            Some(patch) => packet.vp8_patch(patch),
            None => packet,
        }
    }

    /// All subscribers share the payload, except with VP9, which str0m cannot patch while it sends.
    fn payload(&self, sent: Numbers) -> Arc<[u8]> {
        let mut payload = Arc::clone(&self.packet.payload);
        if let Descriptor::Vp9 { has_base_picture } = self.descriptor
            && let [_, high, low, _, base_picture, ..] = Arc::make_mut(&mut payload)
        {
            [*high, *low] = (sent.picture | LONG_PICTURE_ID).to_be_bytes();
            if has_base_picture {
                *base_picture = sent.base_picture;
            }
        }
        payload
    }

    /// Replaces the picture ids in the VP8 descriptor, if it has any.
    fn vp8_patch(&self, sent: Numbers) -> Option<Vp8Patch> {
        let Descriptor::Vp8(descriptor) = self.descriptor else { return None };
        let mut patch = descriptor.patch();
        if descriptor.picture_id().is_some() {
            patch = patch.picture_id(sent.picture & !LONG_PICTURE_ID);
        }
        if descriptor.tl0_pic_idx().is_some() {
            patch = patch.tl0_pic_idx(sent.base_picture);
        }
        // Short picture ids have only 7 bits.
        patch.build().or_else(|_| descriptor.patch().picture_id(sent.picture & 0x7f).build()).ok()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const SENT: Numbers = Numbers { sequence: 1, timestamp: 2, picture: 0x0304, base_picture: 5 };

    fn parse(codec: Codec, payload: &[u8]) -> Forwarded {
        Forwarded::new(MediaPacket::decode(&[&[0; 15], payload].concat()).unwrap(), codec)
    }

    #[test]
    fn decoding_starts_with_the_first_packet_of_a_key_frame() {
        for (codec, payload, is_start) in [
            (Codec::H264, [0x78, 0, 2, 0x67, 0], true),
            // The picture itself is useless without the parameters before it.
            (Codec::H264, [0x7c, 0x85, 0, 0, 0], false),
            (Codec::Vp9, [0xa8, 0x80, 1, 0, 0], true),
            (Codec::Vp9, [0xa0, 0x80, 1, 0, 0], false),
            (Codec::Vp9, [0xa8, 0x80, 1, 2, 0], false),
            (Codec::Vp9, [0xe8, 0x80, 1, 0, 0], false),
            (Codec::Av1, [0x28, 0, 0, 0, 0], true),
            (Codec::Av1, [0x10, 0, 0, 0, 0], false),
        ] {
            assert_eq!(parse(codec, &payload).is_start, is_start, "{codec} {payload:x?}");
        }
    }

    #[test]
    fn only_the_numbers_of_a_vp9_picture_change() {
        assert_eq!(*parse(Codec::Vp9, &[0xa8, 0x80, 1, 0, 9, 9]).payload(SENT), [0xa8, 0x83, 4, 0, 5, 9]);
        assert_eq!(*parse(Codec::Vp9, &[0xb8, 0x80, 1, 0, 9, 9]).payload(SENT), [0xb8, 0x83, 4, 0, 9, 9]);
    }

    proptest! {
        #[test]
        fn never_panics(payload in prop::collection::vec(any::<u8>(), 0..12)) {
            for (codec, _) in CODECS {
                let forwarded = parse(codec, &payload);
                forwarded.vp8_patch(SENT);
                prop_assert_eq!(forwarded.payload(SENT).len(), payload.len());
            }
        }
    }
}
