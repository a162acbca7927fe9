//! The refusal in a room that an administrator has closed.

use alphorn_model::Refusal;

/// The specification has no error code for closed rooms: clients recognise them by a field.
pub(crate) fn refusal() -> Refusal {
    Refusal::forbidden("this room was closed by an administrator of the server")
        .with("io.alphorn.reason", "room_closed")
}
