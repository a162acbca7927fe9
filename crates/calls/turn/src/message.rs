//! Reads and writes STUN messages and TURN's channel data. Specification: RFC 8489, sections 5 and 14; RFC 8656,
//! sections 12.4 and 18.

use std::net::{IpAddr, SocketAddr};

use ring::hmac;

pub(crate) const HEADER_BYTES: usize = 20;
pub(crate) const MAGIC_COOKIE: [u8; 4] = [0x21, 0x12, 0xa4, 0x42];
const ATTRIBUTES_MAX: usize = 32;
const INTEGRITY_BYTES: usize = 24;
const FINGERPRINT_BYTES: usize = 8;
const FINGERPRINT_MASK: u32 = 0x5354_554e;

/// Message types. That of a response is the type of its request combined with `SUCCESS` or `ERROR`.
#[expect(missing_docs, reason = "the names are those of the specification")]
pub mod kind {
    pub const BINDING: u16 = 0x001;
    pub const ALLOCATE: u16 = 0x003;
    pub const REFRESH: u16 = 0x004;
    pub const CREATE_PERMISSION: u16 = 0x008;
    pub const CHANNEL_BIND: u16 = 0x009;
    pub const SEND_INDICATION: u16 = 0x016;
    pub const DATA_INDICATION: u16 = 0x017;
    pub const SUCCESS: u16 = 0x100;
    pub const ERROR: u16 = 0x110;
}

/// Attribute types.
#[expect(missing_docs, reason = "the names are those of the specification")]
pub mod attribute {
    pub const USERNAME: u16 = 0x06;
    pub const MESSAGE_INTEGRITY: u16 = 0x08;
    pub const ERROR_CODE: u16 = 0x09;
    pub const CHANNEL_NUMBER: u16 = 0x0c;
    pub const LIFETIME: u16 = 0x0d;
    pub const XOR_PEER_ADDRESS: u16 = 0x12;
    pub const DATA: u16 = 0x13;
    pub const REALM: u16 = 0x14;
    pub const NONCE: u16 = 0x15;
    pub const XOR_RELAYED_ADDRESS: u16 = 0x16;
    pub const REQUESTED_ADDRESS_FAMILY: u16 = 0x17;
    pub const REQUESTED_TRANSPORT: u16 = 0x19;
    pub const XOR_MAPPED_ADDRESS: u16 = 0x20;
    pub const FINGERPRINT: u16 = 0x8028;
}

/// The id that a request and its response share.
pub type TransactionId = [u8; 12];

/// The key that signs the messages of one client.
pub type IntegrityKey = [u8; 16];

/// A STUN message that was received.
pub struct Message<'a> {
    /// One of [`kind`].
    pub kind: u16,
    /// The id of the request.
    pub transaction: TransactionId,
    attributes: Vec<(u16, &'a [u8])>,
    /// The signed bytes and their signature.
    integrity: Option<(&'a [u8], &'a [u8])>,
}

impl<'a> Message<'a> {
    /// Parses a message. Attributes after the signature are ignored, because anybody could have added them.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let (kind, length, rest) = split_header(bytes)?;
        let (transaction, mut rest) = rest.strip_prefix(&MAGIC_COOKIE)?.split_first_chunk()?;
        if length != rest.len() {
            return None;
        }
        let mut message = Self { kind, transaction: *transaction, attributes: Vec::new(), integrity: None };
        while !rest.is_empty() {
            let (kind, length, after) = split_header(rest)?;
            let value = after.get(..length).filter(|_| message.attributes.len() < ATTRIBUTES_MAX)?;
            if kind == attribute::MESSAGE_INTEGRITY {
                message.integrity = Some((bytes.get(..bytes.len() - rest.len())?, value));
                break;
            }
            message.attributes.push((kind, value));
            rest = after.get(length.next_multiple_of(4)..)?;
        }
        Some(message)
    }

    /// Returns the first attribute of a type.
    #[must_use]
    pub fn get(&self, kind: u16) -> Option<&'a [u8]> {
        self.attributes.iter().find(|(found, _)| *found == kind).map(|(_, value)| *value)
    }

    /// Returns an attribute of four bytes.
    #[must_use]
    pub fn word(&self, kind: u16) -> Option<[u8; 4]> {
        self.get(kind)?.try_into().ok()
    }

    /// Returns the valid addresses in all attributes of a type.
    pub fn addresses(&self, kind: u16) -> impl Iterator<Item = SocketAddr> {
        self.attributes.iter().filter(move |(found, _)| *found == kind).filter_map(|(_, value)| {
            let (&[_, family, high, low], ip) = value.split_first_chunk()?;
            let ip = match family {
                1 => IpAddr::from(mask::<4>(ip.try_into().ok()?, &self.transaction)),
                2 => IpAddr::from(mask::<16>(ip.try_into().ok()?, &self.transaction)),
                _ => return None,
            };
            Some(SocketAddr::new(ip, u16::from_be_bytes(mask([high, low], &self.transaction))))
        })
    }

    /// Returns the code of an error response.
    #[must_use]
    pub fn error_code(&self) -> Option<u16> {
        let &[_, _, class, number] = self.get(attribute::ERROR_CODE)?.first_chunk()?;
        Some(u16::from(class) * 100 + u16::from(number))
    }

    /// Returns whether the message is signed with this key.
    #[must_use]
    pub fn is_signed_with(&self, key: &IntegrityKey) -> bool {
        self.integrity.is_some_and(|(signed, signature)| {
            let mut signed = signed.to_vec();
            set_length(&mut signed, INTEGRITY_BYTES);
            hmac::verify(&hmac_key(key), &signed, signature).is_ok()
        })
    }
}

/// Builds a STUN message.
#[must_use]
pub struct MessageBuilder {
    bytes: Vec<u8>,
    transaction: TransactionId,
}

impl MessageBuilder {
    /// Starts a message of one of the types in [`kind`].
    pub fn new(kind: u16, transaction: TransactionId) -> Self {
        Self { bytes: [&kind.to_be_bytes()[..], &[0, 0], &MAGIC_COOKIE, &transaction].concat(), transaction }
    }

    /// Starts an error response. It has no reason phrase, which would only help to amplify attacks.
    pub(crate) fn error(request: &Message<'_>, code: u16) -> Self {
        let code = (u32::from(code / 100) << 8) | u32::from(code % 100);
        Self::new(request.kind | kind::ERROR, request.transaction)
            .with(attribute::ERROR_CODE, &code.to_be_bytes())
    }

    /// Starts a success response.
    pub(crate) fn success(request: &Message<'_>) -> Self {
        Self::new(request.kind | kind::SUCCESS, request.transaction)
    }

    /// Adds an attribute.
    pub fn with(mut self, kind: u16, value: &[u8]) -> Self {
        append(&mut self.bytes, kind, value);
        set_length(&mut self.bytes, 0);
        self
    }

    /// Adds an attribute that contains an address.
    pub fn with_address(self, kind: u16, address: SocketAddr) -> Self {
        let port = mask(address.port().to_be_bytes(), &self.transaction);
        let value = match address.ip() {
            IpAddr::V4(ip) => [&[0, 1][..], &port, &mask(ip.octets(), &self.transaction)].concat(),
            IpAddr::V6(ip) => [&[0, 2][..], &port, &mask(ip.octets(), &self.transaction)].concat(),
        };
        self.with(kind, &value)
    }

    /// Returns the message without a signature.
    #[must_use]
    pub fn finish(self) -> Vec<u8> {
        self.bytes
    }

    /// Returns the message with a signature and a fingerprint.
    #[must_use]
    pub fn sign(mut self, key: &IntegrityKey) -> Vec<u8> {
        set_length(&mut self.bytes, INTEGRITY_BYTES);
        let signature = hmac::sign(&hmac_key(key), &self.bytes);
        append(&mut self.bytes, attribute::MESSAGE_INTEGRITY, signature.as_ref());
        set_length(&mut self.bytes, FINGERPRINT_BYTES);
        let fingerprint = crc32fast::hash(&self.bytes) ^ FINGERPRINT_MASK;
        self.with(attribute::FINGERPRINT, &fingerprint.to_be_bytes()).finish()
    }
}

/// Returns the channel and the content of channel data. `None` for other packets.
#[must_use]
pub fn parse_channel_data(bytes: &[u8]) -> Option<(u16, &[u8])> {
    let (channel, length, rest) = split_header(bytes)?;
    Some((channel, rest.get(..length).filter(|_| is_channel(channel))?))
}

/// Returns channel data with the padding that TCP requires and UDP allows.
#[must_use]
pub fn channel_data(channel: u16, contents: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(contents.len() + 8);
    append(&mut bytes, channel, contents);
    bytes
}

/// Returns whether a number is a channel. The range is that of RFC 5766, which older clients still use in full.
pub(crate) const fn is_channel(number: u16) -> bool {
    matches!(number, 0x4000..=0x7fff)
}

/// Returns the type and the length with which messages, attributes and channel data begin, and what follows them.
pub(crate) fn split_header(bytes: &[u8]) -> Option<(u16, usize, &[u8])> {
    let (&[a, b, c, d], rest) = bytes.split_first_chunk()?;
    Some((u16::from_be_bytes([a, b]), usize::from(u16::from_be_bytes([c, d])), rest))
}

pub(crate) fn length_bytes(length: usize) -> [u8; 2] {
    u16::try_from(length).unwrap_or(u16::MAX).to_be_bytes()
}

fn append(bytes: &mut Vec<u8>, kind: u16, value: &[u8]) {
    bytes.extend_from_slice(&kind.to_be_bytes());
    bytes.extend_from_slice(&length_bytes(value.len()));
    bytes.extend_from_slice(value);
    bytes.resize(bytes.len().next_multiple_of(4), 0);
}

/// Sets the length in the header as if `following` bytes had been added already.
fn set_length(message: &mut [u8], following: usize) {
    let length = length_bytes(message.len() - HEADER_BYTES + following);
    message[2..4].copy_from_slice(&length);
}

fn mask<const N: usize>(mut bytes: [u8; N], transaction: &TransactionId) -> [u8; N] {
    bytes.iter_mut().zip(MAGIC_COOKIE.iter().chain(transaction)).for_each(|(byte, mask)| *byte ^= mask);
    bytes
}

fn hmac_key(key: &IntegrityKey) -> hmac::Key {
    hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key)
}
