//! Layer 4: makes one SIP call a participant of a meeting's encrypted call. To other clients, it is an ordinary device.
//!
//! A task does what a Matrix client would: `membership` announces the device, `roster` follows the others, and `key_exchange` trades
//! keys with them, by `olm` and through the `mailbox`. A thread moves the `sound`: from the telephone through the `microphone` to the
//! media server, and back through the `mixer`. Each direction has a buffer against `jitter`. Task and thread share the `key_ring`.
//! No secret key is stored.

mod gateway;
mod jitter;
mod key_exchange;
mod key_ring;
mod mailbox;
mod membership;
mod microphone;
mod mixer;
mod olm;
mod own_key;
mod roster;
mod sound;

pub use gateway::{Gateway, PhoneState, Telephone};
