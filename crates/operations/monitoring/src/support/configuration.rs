//! The configuration for a support bundle. Numbers and truth values remain. Of texts, it shows only that they are set,
//! unless they are listed here; a new setting is therefore hidden until somebody decides otherwise.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use serde_json::Value;

use super::Filter;

const HIDDEN: &str = "(set)";

/// Settings whose values are words of the program.
const WORDS: &[&str] = &[
    "alerts.fallback_email.encryption",
    "alerts.language",
    "alerts.sms_gateways.format",
    "directory.ldap.kind",
    "email.encryption",
    "federation.mode",
    "log.format",
    "people.directory",
    "proxy_header",
    "registration.mode",
    "rooms.default_version",
];

/// Settings with addresses to listen on. The port remains.
const ADDRESSES: &[&str] =
    &["calls.listen", "federation.site_listeners", "listeners.address", "tls.acme.listen"];

/// Settings with names, which become hashes.
const NAMES: &[&str] = &[
    "cluster.name",
    "cluster.site",
    "federation.allowed_servers",
    "federation.blocked_servers",
    "server_name",
];

/// Converts the settings. `schema` is their JSON schema, which tells keys of the program from names that people chose.
#[must_use]
pub fn configuration(settings: &Value, defaults: &Value, schema: &Value, filter: &Filter) -> Value {
    let mut keys = BTreeSet::new();
    collect_keys(schema, &mut keys);
    Conversion { keys, filter }.convert("", settings, Some(defaults))
}

fn collect_keys<'a>(schema: &'a Value, keys: &mut BTreeSet<&'a str>) {
    match schema {
        Value::Object(fields) => {
            let properties = fields.get("properties").and_then(Value::as_object);
            keys.extend(properties.into_iter().flat_map(|properties| properties.keys().map(String::as_str)));
            fields.values().for_each(|inner| collect_keys(inner, keys));
        }
        Value::Array(items) => items.iter().for_each(|inner| collect_keys(inner, keys)),
        _ => {}
    }
}

struct Conversion<'a> {
    keys: BTreeSet<&'a str>,
    filter: &'a Filter,
}

impl Conversion<'_> {
    fn convert(&self, path: &str, value: &Value, default: Option<&Value>) -> Value {
        match value {
            _ if Some(value) == default => value.clone(),
            Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
            Value::String(text) => self.text(path, text).into(),
            Value::Array(items) => items.iter().map(|item| self.convert(path, item, None)).collect(),
            Value::Object(fields) => {
                let field = |(key, value): (&String, &Value)| {
                    let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                    let value = self.convert(&path, value, default.and_then(|default| default.get(key)));
                    (
                        if self.keys.contains(key.as_str()) { key.clone() } else { self.filter.hash(key) },
                        value,
                    )
                };
                Value::Object(fields.iter().map(field).collect())
            }
        }
    }

    fn text(&self, path: &str, text: &str) -> String {
        match text.parse::<SocketAddr>().ok().filter(|_| ADDRESSES.contains(&path)) {
            Some(address) if address.ip().is_unspecified() || address.ip().is_loopback() => {
                address.to_string()
            }
            Some(address) => format!("{}:{}", self.filter.hash(&address.ip().to_string()), address.port()),
            None if WORDS.contains(&path) => self.filter.identifier(text, " "),
            None if NAMES.contains(&path) => self.filter.hash(text),
            None => HIDDEN.to_owned(),
        }
    }
}
