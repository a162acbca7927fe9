//! Transactions to other servers, and the EDUs of theirs.
//!
//! The store has an index of everything that other servers may have to receive. The dispatcher follows it and finds the
//! destinations of each entry. A destination that lacks something has a cursor and a task, which builds each transaction
//! from the index. Nothing waits in memory but typing and presence. Specification: Server-Server API, "Transactions".

mod access;
mod checkpoint;
mod destination;
mod dispatcher;
mod ephemeral;
mod inbound;
mod queues;
mod run;
mod state;
mod transaction;
mod trimming;

pub(crate) use inbound::edu_receiver;
pub(crate) use run::send_transactions;
pub(crate) use state::{Sender, Statistics};
