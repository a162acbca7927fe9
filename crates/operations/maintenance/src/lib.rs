//! Layer 3: checks, rebuilds and exports the database, and decides where uploaded files live.

pub mod archive;
pub mod compaction;
pub mod epoch;
pub mod files;
pub mod log;
pub mod media;
pub mod scrub;
pub mod store;
