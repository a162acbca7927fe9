//! Where people and groups are found in LDAP.

use std::time::Duration;

/// The settings of an LDAP directory.
#[derive(Clone)]
pub struct LdapSettings {
    /// Servers with the same data, as `ldaps://` or `ldap://` URLs.
    pub urls: Vec<String>,
    /// Whether connections to `ldap://` URLs are encrypted with StartTLS.
    pub start_tls: bool,
    /// The DN of the account that searches; empty for an anonymous search.
    pub bind_dn: String,
    /// The password of that account.
    pub bind_password: String,
    /// The DN below which people are.
    pub base_dn: String,
    /// Selects people.
    pub person_filter: String,
    /// Selects those who are disabled. `{now}` stands for the time in Active Directory's format.
    pub disabled_filter: String,
    /// The DN below which groups are.
    pub group_base_dn: String,
    /// Selects groups; `None` if no groups are read.
    pub group_filter: Option<String>,
    /// The attribute with the permanent id of people and groups.
    pub id_attribute: String,
    /// The attribute with the username.
    pub username_attribute: String,
    /// The attribute of a group with the DNs or usernames of its members.
    pub member_attribute: String,
    /// The attribute with a person's subject at the OpenID provider.
    pub openid_attribute: Option<String>,
    /// The attributes for display name, e-mail address, phone number, department, role, site, extension and private number. Empty
    /// ones are not read.
    pub profile_attributes: [String; 8],
    /// Most wrong passwords of one person that are passed on; 0 for no limit.
    pub failed_binds_max: u32,
    /// After this time without wrong passwords, they are counted from 0 again.
    pub failed_bind_window_ms: u64,
    /// The pause between full runs.
    pub run_interval: Duration,
    /// The pause between checks for leavers.
    pub check_interval: Duration,
}

/// Returns the host and port of an LDAP URL, or `None` if it is invalid.
#[must_use]
pub fn parse_url(url: &str) -> Option<(String, u16)> {
    let uri: http::Uri = url.parse().ok()?;
    let default_port = match uri.scheme_str()? {
        "ldap" => 389,
        "ldaps" => 636,
        _ => return None,
    };
    let host = uri.host()?.trim_matches(['[', ']']);
    let is_plain = !host.is_empty() && !url.contains(['@', '?']) && uri.path() == "/";
    is_plain.then(|| (host.to_owned(), uri.port_u16().unwrap_or(default_port)))
}

/// Returns true for a valid search filter in parentheses. RFC 4515.
#[must_use]
pub fn is_filter(filter: &str) -> bool {
    filter.starts_with('(') && ldap3::parse_filter(filter).is_ok()
}

/// Active Directory has these for every person, so one that is missing is hidden from the account that searches.
const STATUS_ATTRIBUTES: [&str; 2] = ["userAccountControl", "accountExpires"];

impl LdapSettings {
    /// The attributes without which the filter for disabled people silently matches nobody.
    pub(crate) fn status_attributes(&self) -> impl Iterator<Item = &'static str> + use<> {
        let filter = self.disabled_filter.to_ascii_lowercase();
        STATUS_ATTRIBUTES
            .into_iter()
            .filter(move |attribute| filter.contains(&attribute.to_ascii_lowercase()))
    }

    /// The filter for disabled people at a time.
    pub(crate) fn disabled_at(&self, now_ms: u64) -> String {
        // Active Directory counts in units of 100 ns since 1601.
        let file_time = (now_ms + 11_644_473_600_000) * 10_000;
        format!("(&{}{})", self.person_filter, self.disabled_filter.replace("{now}", &file_time.to_string()))
    }
}
