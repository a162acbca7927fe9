//! Validation of the section `[federation]`.

use std::net::SocketAddr;

use alphorn_federation::{Mode, normalise_key};
use alphorn_model::ServerName;

use super::Check;
use crate::config::Config;
use crate::config::federation::{Federation, Site, host_and_port};

const ENTRY: &str = "`alphorn federation entry` on that site prints its entry";

pub(super) fn check(check: &mut Check<'_>, config: &Config, warnings: &mut Vec<String>) {
    let federation = &config.federation;
    if let Some(path) = &federation.trusted_ca_file {
        check.file("federation.trusted_ca_file", path);
    }
    if !federation.enabled {
        if !federation.sites.is_empty() {
            warnings.push("`federation.sites` has no effect without `federation.enabled`".to_owned());
        }
        return;
    }
    check.positive("federation.probe_seconds", federation.probe_seconds);
    servers(check, federation);
    mutual_tls(check, federation);
    for (name, entry) in &federation.sites {
        site(check, federation, name, entry);
    }
    if federation.mode == Mode::Sites && federation.sites.is_empty() {
        warnings.push("`federation.sites` is empty: this server federates with nobody".to_owned());
    }
}

fn servers(check: &mut Check<'_>, federation: &Federation) {
    for (key, names) in [
        ("federation.allowed_servers", federation.allowed_servers.as_slice()),
        ("federation.blocked_servers", &federation.blocked_servers),
        ("federation.notaries", &federation.notaries),
        ("federation.public_address", federation.public_address.as_slice()),
    ] {
        for name in names.iter().filter(|name| ServerName::parse(name).is_err()) {
            check.fail(
                key,
                format!("`{name}` is not a valid server name"),
                "use a host name, perhaps with a port",
            );
        }
    }
    for (key, names, mode, mode_name) in [
        ("federation.allowed_servers", &federation.allowed_servers, Mode::List, "list"),
        ("federation.blocked_servers", &federation.blocked_servers, Mode::Open, "open"),
    ] {
        if !names.is_empty() && federation.mode != mode {
            check.fail(
                key,
                format!("applies only in the mode `{mode_name}`"),
                "change `federation.mode`, or remove it",
            );
        }
    }
    let is_allowed = |name: &String| {
        federation.mode == Mode::Open
            || federation.allowed_servers.contains(name)
            || federation.sites.contains_key(name)
    };
    for name in federation.notaries.iter().filter(|name| !is_allowed(name)) {
        let what = format!("this server does not federate with {name}");
        check.fail("federation.notaries", what, "add it to the sites or to `federation.allowed_servers`");
    }
}

fn mutual_tls(check: &mut Check<'_>, federation: &Federation) {
    let files = [
        ("federation.site_ca_file", &federation.site_ca_file),
        ("federation.site_cert_file", &federation.site_cert_file),
        ("federation.site_key_file", &federation.site_key_file),
    ];
    if files.iter().all(|(_, path)| path.is_none()) {
        return;
    }
    for (key, path) in files {
        match path {
            Some(path) => check.file(key, path),
            None => {
                check.fail(key, "is missing", "set all three files of mutual TLS: see docs/federation.md");
            }
        }
    }
    for address in federation.site_listeners.iter().filter(|address| address.parse::<SocketAddr>().is_err()) {
        let what = format!("`{address}` is not an IP address with a port");
        check.fail("federation.site_listeners", what, "use for example 0.0.0.0:8449");
    }
}

fn site(check: &mut Check<'_>, federation: &Federation, name: &str, entry: &Site) {
    let key = |field: &str| format!("federation.sites.{name}.{field}");
    if ServerName::parse(name).is_err() {
        check.fail(&key("addresses"), format!("`{name}` is not a valid server name"), ENTRY);
    }
    if entry.addresses.is_empty() || entry.addresses.iter().any(|address| host_and_port(address).is_none()) {
        let remedy = "use for example [\"10.2.0.5:8449\"]";
        check.fail(&key("addresses"), "needs at least one address, each with a port", remedy);
    }
    if entry.keys.is_empty() {
        check.fail(&key("keys"), "needs the site's signing key", ENTRY);
    }
    for (id, _) in entry.keys.iter().filter(|(id, public)| normalise_key(id, public).is_none()) {
        check.fail(&key(&format!("keys.{id}")), "is not an Ed25519 key in base64", ENTRY);
    }
    for url in entry.urls.iter().filter(|url| alphorn_web::origin(url).is_none()) {
        check.fail(&key("urls"), format!("`{url}` is not a URL with http or https"), ENTRY);
    }
    if entry.mutual_tls && federation.site_cert_file.is_none() {
        let remedy =
            "set `federation.site_cert_file` as docs/federation.md describes, or `mutual_tls = false`";
        check.fail(&key("mutual_tls"), "this server has no certificate for mutual TLS", remedy);
    }
}
