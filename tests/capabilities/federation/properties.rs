//! Properties of real servers on a network that delays, doubles, loses and cuts their requests. A seed determines the
//! actions and faults, but not how the processes interleave. A failed test prints it, and `ALPHORN_TEST_SEED` repeats it.
//!
//! The servers are processes, because these properties depend on how the program connects its sender, transport and
//! endpoints, and on what a real kill leaves.

mod floods;
mod joins;
mod keys;
mod network;
mod residency;
