//! The header extension that describes on which frames a frame of AV1 depends. Without it, receivers cannot decode pictures
//! with several spatial layers. Specification: "RTP Payload Format For AV1", appendix A.

use str0m::rtp::{Extension, ExtensionSerializer, ExtensionValues};

/// The name of the extension in session descriptions.
pub(crate) const URI: &str =
    "https://aomediacodec.github.io/av1-rtp-spec/#dependency-descriptor-rtp-header-extension";

/// The largest value with a one-byte header (RFC 8285, section 4.2).
const SHORT_BYTES_MAX: usize = 16;

/// A descriptor of at most 255 bytes. The server only changes its frame number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DependencyDescriptor {
    flags: u8,
    pub(crate) frame: u16,
    rest: Vec<u8>,
}

impl DependencyDescriptor {
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let (&[flags, high, low], rest) = bytes.split_first_chunk()?;
        Some(Self { flags, frame: u16::from_be_bytes([high, low]), rest: rest.to_vec() })
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        [&[self.flags][..], &self.frame.to_be_bytes(), &self.rest].concat()
    }
}

/// Returns the extension for str0m.
pub(crate) fn extension() -> Extension {
    Extension::with_serializer(URI, Serializer)
}

#[derive(Debug)]
struct Serializer;

fn bytes_of(values: &ExtensionValues) -> Vec<u8> {
    values.user_values.get().map(DependencyDescriptor::to_bytes).unwrap_or_default()
}

impl ExtensionSerializer for Serializer {
    fn write_to(&self, buffer: &mut [u8], values: &ExtensionValues) -> usize {
        let bytes = bytes_of(values);
        let Some(target) = buffer.get_mut(..bytes.len()) else { return 0 };
        target.copy_from_slice(&bytes);
        bytes.len()
    }

    fn parse_value(&self, buffer: &[u8], values: &mut ExtensionValues) -> bool {
        DependencyDescriptor::parse(buffer).map(|descriptor| values.user_values.set(descriptor)).is_some()
    }

    fn is_video(&self) -> bool {
        true
    }

    fn is_audio(&self) -> bool {
        false
    }

    fn requires_two_byte_form(&self, values: &ExtensionValues) -> bool {
        bytes_of(values).len() > SHORT_BYTES_MAX
    }
}
