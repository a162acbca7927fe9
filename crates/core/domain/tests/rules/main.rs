//! Tests of the room rules through the public interface, as the engine uses it.
#![expect(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod creation;
mod events;
mod membership;
mod properties;
mod reading;
mod resolution;
mod room;
mod versions;
