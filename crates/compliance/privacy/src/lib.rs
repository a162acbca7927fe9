//! Layer 4: person files, erasure, and the register of processing activities. All three are derived from the
//! [data map](alphorn_model::data_map). `docs/reference/privacy.md` describes what people see, and decision 0085 the design.

mod announcer;
mod api;
pub mod cli;
pub mod control;
mod erasure;
mod file;
mod follower;
mod register;
mod replay;
mod summary;

pub use api::{RATES, routes};
pub use erasure::{
    ErasureList, ErasureState, ErasureStatus, Preview, list_erasures, preview, request_erasure,
};
pub use file::{FilePage, read_file};
pub use follower::run_erasures;
pub use register::Register;
pub use replay::{Replay, replay_erasures};
pub use summary::{Summary, summary};
