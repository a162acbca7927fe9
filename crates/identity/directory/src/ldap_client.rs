//! The client for LDAP and Active Directory: it searches entries, and checks passwords with a bind. RFC 4511.

mod connection;
mod entry;
mod password_state;
mod passwords;
mod settings;

pub use connection::LdapClient;
pub(crate) use connection::{Connection, LdapError, within};
pub(crate) use entry::{Entry, dn_key};
pub(crate) use passwords::LdapPasswords;
pub use settings::{LdapSettings, is_filter, parse_url};
