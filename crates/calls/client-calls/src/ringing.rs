//! Decides whose devices ring (decision 0148).
//!
//! Invitations to calls are encrypted, and people who have not accepted a chat cannot see them. But the server sees who
//! enters and leaves the call of a room. One node follows that, and writes each person's list of calls, from which the web
//! client, the desktop program and push notifications ring.
//!
//! | module | job |
//! |---|---|
//! | `follower` | follows the log, and writes the lists |
//! | `effects` | finds whom a record concerns |
//! | `room` | reads who is in a room and in its call |
//! | `list` | the rules by which a list changes |
//! | `api` | ringing a group, and declining |

pub(crate) mod api;
mod effects;
pub(crate) mod follower;
mod list;
mod room;
