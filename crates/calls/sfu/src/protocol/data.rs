//! The sender and addressees of data packets. The server does not decode their other fields.

use prost::Message;

/// The addressees of a data packet. Its other fields are forwarded unchanged.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct DataPacketAddressees {
    /// The addressees' identities. If empty, the packet is for everybody.
    #[prost(string, repeated, tag = "5")]
    pub destination_identities: Vec<String>,
}

/// The sender of a data packet. Its encoding is appended to the packet, where it overrides what the sender wrote.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct DataPacketSender {
    /// The sender's identity.
    #[prost(string, tag = "4")]
    pub participant_identity: String,
    /// The sender.
    #[prost(string, tag = "17")]
    pub participant_sid: String,
}
