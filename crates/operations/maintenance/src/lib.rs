//! Layer 3: works on the files of a data directory: checks, rebuilds, exports and copies them.

pub mod archive;
pub mod compaction;
pub mod epoch;
pub mod log;
pub mod media;
pub mod store;
