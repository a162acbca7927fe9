//! Fault injection with the real program, one module per fault.

mod alerts;
mod calls;
mod clock;
mod clones;
mod cluster_conversion;
mod compaction;
mod delayed_events;
mod disk_full;
mod forged_messages;
mod kill;
mod nats;
mod nodes;
mod snapshots;
mod standby_sites;
mod three_machines;
mod trimming;
