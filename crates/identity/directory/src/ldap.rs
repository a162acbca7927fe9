//! LDAP and Active Directory: a follower reads people and groups, and a bind checks passwords. RFC 4511.

mod connection;
mod entry;
mod follower;
mod listing;
mod members;
mod password_state;
mod passwords;
mod plan;
mod settings;

pub use connection::LdapClient;
pub(crate) use follower::{follow, preview};
pub(crate) use listing::test_server;
pub(crate) use passwords::LdapPasswords;
pub use settings::{LdapSettings, is_filter, parse_url};
