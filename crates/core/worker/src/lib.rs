//! Layer 1: the one shape of background work (`docs/decisions/0158-background-work-has-one-runner.md`).
//!
//! A feature writes a *round*: a bounded piece of work that says when the next one is due. A [`Worker`] repeats it. It sleeps
//! on the [`clock`] until that time or a trigger, backs off after failures and panics, reports them in [`status`], and begins
//! no round once the server stops. A follower of the log saves its progress in a [`Cursor`]. The host starts the workers, under
//! a lease if only one node may run them.

pub mod activity;
mod backoff;
pub mod clock;
mod cursors;
mod runner;
pub mod status;

pub use backoff::Backoff;
pub use cursors::{Cursor, CursorError, Cursors, FileCursors};
pub use runner::{Failure, NextRound, Outcome, Worker, next_change, supervise};
