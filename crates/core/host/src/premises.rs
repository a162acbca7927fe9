//! Whether a service works without the Internet. Its address decides, unless an administrator has said otherwise.

use std::net::IpAddr;

use alphorn_engine::ReadError;
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// The setting with the answers of administrators.
pub const SETTING: &str = "service_locations";

/// The usual push services, about which nobody needs to be asked.
const CLOUDS: [&str; 7] =
    ["apple.com", "element.io", "googleapis.com", "matrix.org", "mozilla.com", "ntfy.sh", "windows.com"];

/// What a service does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ServiceKind {
    /// A push gateway.
    Push,
    /// A mail server.
    Email,
    /// An SMS gateway.
    Sms,
    /// A phone system.
    Voice,
    /// An identity provider.
    Provider,
    /// An LDAP directory.
    Directory,
    /// The name server that knows the public name.
    Name,
}

impl ServiceKind {
    /// Returns the id of the service with this name, such as `sms:modem`.
    #[must_use]
    pub fn id(self, name: &str) -> String {
        format!("{}:{name}", format!("{self:?}").to_lowercase())
    }

    /// Returns true if such a service often passes its work on to the cloud, so that a private address proves nothing.
    const fn forwards(self) -> bool {
        matches!(self, Self::Push | Self::Email | Self::Name)
    }
}

/// A service that Alphorn depends on.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Service {
    /// Its kind and name.
    pub id: String,
    /// What it does.
    pub kind: ServiceKind,
    /// Its name in the configuration, or its host.
    pub name: String,
    /// Whether it works without the Internet. If that is unknown, it counts as not working.
    pub inside: Option<bool>,
    /// Whether an administrator has said so.
    pub declared: bool,
}

impl Service {
    /// Returns true if it is known to work without the Internet.
    #[must_use]
    pub fn is_inside(&self) -> bool {
        self.inside == Some(true)
    }

    pub(crate) fn question(&self) -> Option<String> {
        let id = &self.id;
        self.inside
            .is_none()
            .then(|| format!("does {id} work without the Internet? Answer with `alphorn outage locate`"))
    }
}

/// The answers of administrators.
#[derive(Clone, Default)]
pub struct Premises(Map<String, Value>);

impl Premises {
    /// Reads the answers.
    pub fn read(reader: &Reader<'_>) -> Result<Self, ReadError> {
        crate::setting_maps::read(reader, SETTING).map(Self)
    }

    /// Locates a service. This does not wait for a name server.
    #[must_use]
    pub fn locate(&self, kind: ServiceKind, name: &str, host: &str) -> Service {
        let (id, addresses) = (kind.id(name), alphorn_egress::known_addresses(host));
        let answer = self.0.get(&id).and_then(Value::as_bool);
        let is_cloud = CLOUDS.iter().any(|cloud| host == *cloud || host.ends_with(&format!(".{cloud}")));
        let needs_no_dns =
            kind == ServiceKind::Name && (host == "localhost" || host.parse::<IpAddr>().is_ok());
        let guess = match addresses.iter().any(is_private) {
            true => (needs_no_dns || !kind.forwards()).then_some(true),
            false => (is_cloud || !addresses.is_empty()).then_some(false),
        };
        Service { id, kind, name: name.to_owned(), inside: answer.or(guess), declared: answer.is_some() }
    }
}

fn is_private(address: &IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(v4) => v4.is_private() || v4.is_loopback() || v4.is_link_local(),
        IpAddr::V6(v6) => v6.is_unique_local() || v6.is_loopback() || v6.is_unicast_link_local(),
    }
}

#[cfg(test)]
mod tests {
    use super::ServiceKind::{Name, Push, Sms};
    use super::*;

    #[test]
    fn only_what_an_address_cannot_tell_is_a_question() {
        let premises = Premises(Map::from_iter([("sms:vpn".to_owned(), false.into())]));
        for (kind, name, host, inside) in [
            (Sms, "modem", "10.0.0.7", Some(true)),
            (Sms, "vpn", "10.0.0.8", Some(false)),
            (Sms, "cloud", "203.0.113.7", Some(false)),
            (Sms, "behind a proxy", "sms.example", None),
            (Push, "relay", "10.0.0.7", None),
            (Push, "apple", "web.push.apple.com", Some(false)),
            (Name, "address", "fd00::7", Some(true)),
        ] {
            assert_eq!(premises.locate(kind, name, host).inside, inside, "{name}");
        }
    }
}
