//! The follower that reads people and groups from LDAP and Active Directory.

mod follower;
mod listing;
mod members;
mod plan;

pub(crate) use follower::{follow, preview};
pub(crate) use listing::test_server;
