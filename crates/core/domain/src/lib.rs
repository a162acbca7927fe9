//! Layer 1: the rules of rooms, as pure functions. [`decide`] turns commands into facts, [`RoomState`] applies facts,
//! and [`read`] converts stored events into what clients see. No input or output happens here; time and randomness are
//! passed in with [`Context`].

pub mod decide;
pub mod graph;
mod history_visibility;
pub mod jws;
pub mod pdu;
pub mod read;
pub mod room;
pub mod secrets;
pub mod server_access;
mod signer;

pub use decide::{
    Context, Decision, MemberDetails, MembershipChange, NewEvent, NewRoom, Preset, Redaction,
    check_later_event, choose_room_id, complete_template, decide_creation, decide_event, decide_membership,
    decide_redaction, decide_template, is_valid_state, needs_authorising_user,
};
pub use pdu::{Pdu, PduError};
pub use read::{HistoryVisibility, VisibilityInput, client_event, is_visible, prune};
pub use room::{LoadError, Member, PowerLevels, RoomState, UserPower};
pub use secrets::ServerSecrets;
pub use signer::Signer;
