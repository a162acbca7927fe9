//! Validation beyond types: invalid values, missing files, and keys that depend on each other.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::Path;

use crate::acme::is_domain;
use crate::network::parse_network;
use crate::{Config, Problem, Rate, Source, domain_of, is_base_url, outgoing};

const ARGON2_MEMORY_KIB_MAX: u32 = 4 * 1024 * 1024;

/// Collects the problems of a configuration.
pub struct Check<'a> {
    origins: &'a BTreeMap<String, Source>,
    problems: &'a mut Vec<Problem>,
    warnings: &'a mut Vec<String>,
}

impl Check<'_> {
    /// Reports a setting that is valid but questionable.
    pub fn warn(&mut self, warning: String) {
        self.warnings.push(warning);
    }

    /// Reports an invalid setting.
    pub fn fail(&mut self, key: &str, what: impl Into<String>, remedy: &str) {
        // `listeners[1].address` has the source of `listeners`.
        let origin = key.split('[').next().unwrap_or(key);
        let source = self.origins.get(origin).cloned().unwrap_or(Source::Default);
        self.problems.push(Problem {
            source,
            key: key.to_owned(),
            what: what.into(),
            remedy: remedy.to_owned(),
        });
    }

    /// Checks that a file can be read.
    pub fn file(&mut self, key: &str, path: &Path) {
        if let Err(error) = std::fs::File::open(path) {
            self.fail(
                key,
                format!("{} cannot be read: {error}", path.display()),
                "specify a file that the server's user can read",
            );
        }
    }

    /// Checks that a number is not 0.
    pub fn positive(&mut self, key: &str, value: u64) {
        if value == 0 {
            self.fail(key, "must not be 0", "use a number greater than 0");
        }
    }

    fn rate(&mut self, key: &str, rate: Rate) {
        if !rate.per_second.is_finite() || rate.per_second <= 0.0 {
            self.fail(
                &format!("{key}.per_second"),
                format!("{} is not a valid rate", rate.per_second),
                "use a number greater than 0; `limits.rate_limits = false` disables all rate limits",
            );
        }
        if rate.burst == 0 {
            self.fail(&format!("{key}.burst"), "must not be 0", "use a number greater than 0");
        }
    }
}

/// Validates the merged configuration and adds every error to `problems`.
pub(super) fn check(
    sections: impl Iterator<Item = fn(&mut Check<'_>, &Config)>,
    config: &Config,
    origins: &BTreeMap<String, Source>,
    problems: &mut Vec<Problem>,
    warnings: &mut Vec<String>,
) {
    let mut check = Check { origins, problems, warnings };
    names(&mut check, config);
    listeners(&mut check, config);
    tls(&mut check, config);
    limits(&mut check, config);
    passwords(&mut check, config);
    cluster(&mut check, config);
    network(&mut check, config);
    rest(&mut check, config);
    for check_section in sections {
        check_section(&mut check, config);
    }
}

fn names(check: &mut Check<'_>, config: &Config) {
    if let Some(name) = &config.server_name
        && alphorn_model::ServerName::parse(name).is_err()
    {
        check.fail(
            "server_name",
            format!("`{name}` is not a valid server name"),
            "use a host name or IP address, with a port only if it should be part of user ids",
        );
    }
    if let Some(url) = &config.public_base_url
        && !is_base_url(url)
    {
        check.fail(
            "public_base_url",
            format!("`{url}` is not a valid base URL"),
            "include the scheme but no query, for example https://matrix.example.org",
        );
    }
    if config.data_dir.as_os_str().is_empty() {
        check.fail("data_dir", "must not be empty", "specify a directory");
    }
    networks(check, "trusted_proxies", &config.trusted_proxies);
    networks(check, "metrics.allowed_networks", &config.metrics.allowed_networks);
}

/// Checks a list of addresses and networks.
pub fn networks(check: &mut Check<'_>, key: &str, networks: &[String]) {
    for network in networks {
        if let Err(error) = parse_network(network) {
            check.fail(key, error.to_string(), "use addresses or networks, for example 10.0.0.0/8 or ::1");
        }
    }
}

fn listeners(check: &mut Check<'_>, config: &Config) {
    if config.listeners.is_empty() {
        check.fail("listeners", "must not be empty", "specify at least one address to listen on");
    }
    let mut seen = BTreeSet::new();
    for (index, listener) in config.listeners.iter().enumerate() {
        let key = format!("listeners[{index}].address");
        match listener.address.parse::<SocketAddr>() {
            Err(_) => check.fail(
                &key,
                format!("`{}` is not a valid address", listener.address),
                "use an IP address and a port, for example 127.0.0.1:8008 or [::]:8448",
            ),
            Ok(address) => {
                if address.port() != 0 && !seen.insert(address) {
                    check.fail(
                        &key,
                        format!("{address} is specified twice"),
                        "remove one of the two listeners",
                    );
                }
                if !listener.tls && !address.ip().is_loopback() {
                    check.warn(format!(
                        "listener {address} is not encrypted: passwords and messages can be read on the network"
                    ));
                }
            }
        }
    }
}

fn tls(check: &mut Check<'_>, config: &Config) {
    let tls = &config.tls;
    acme(check, config);
    let files = [
        ("tls.cert_file", &tls.cert_file),
        ("tls.key_file", &tls.key_file),
        ("tls.password_file", &tls.password_file),
    ];
    for (key, path) in files {
        match path {
            Some(path) if tls.cert_file.is_some() => check.file(key, path),
            Some(_) => {
                check.fail(
                    key,
                    "needs `tls.cert_file`",
                    "set both, or neither for a private certificate authority",
                );
            }
            None => {}
        }
    }
    for name in &tls.extra_names {
        if name.is_empty() || !name.is_ascii() || name.contains(['/', ' ', '@']) {
            check.fail(
                "tls.extra_names",
                format!("`{name}` is not a valid host name"),
                "use host names or IP addresses",
            );
        }
    }
}

fn acme(check: &mut Check<'_>, config: &Config) {
    let acme = &config.tls.acme;
    if acme.enabled && config.tls.cert_file.is_some() {
        check.fail(
            "tls.acme.enabled",
            "conflicts with `tls.cert_file`",
            "set `tls.acme.enabled = false` to use the file",
        );
    }
    if acme.enabled && config.public_base_url.as_deref().and_then(domain_of).is_none() {
        let remedy = "set `public_base_url`, for example to https://chat.example.org";
        check.fail("tls.acme.enabled", "needs an https address with a domain name", remedy);
    }
    if !acme.directory_url.starts_with("https://") || acme.directory_url.parse::<http::Uri>().is_err() {
        check.fail(
            "tls.acme.directory_url",
            "is not a valid https URL",
            "use the URL that the authority publishes",
        );
    }
    if acme.listen.parse::<SocketAddr>().is_err() {
        check.fail(
            "tls.acme.listen",
            "is not a valid address",
            "use an IP address and a port, for example [::]:80",
        );
    }
    for name in acme.extra_names.iter().filter(|name| !is_domain(name)) {
        check.fail(
            "tls.acme.extra_names",
            format!("`{name}` is not a domain name"),
            "use no IP addresses or wildcards",
        );
    }
    if let Some(file) = &acme.trusted_ca_file {
        check.file("tls.acme.trusted_ca_file", file);
    }
}

fn limits(check: &mut Check<'_>, config: &Config) {
    let limits = &config.limits;
    // An event may have 65536 bytes, and the request around it must fit as well.
    if limits.max_body_bytes < 128 * 1024 {
        check.fail(
            "limits.max_body_bytes",
            format!("{} is too small for the largest events", limits.max_body_bytes),
            "use at least 131072",
        );
    }
    check.positive("limits.max_upload_bytes", limits.max_upload_bytes);
    check.positive("limits.max_connections", limits.max_connections.into());
    check.positive("limits.max_connections_per_address", limits.max_connections_per_address.into());
    check.positive("limits.header_timeout_seconds", limits.header_timeout_seconds);
    check.positive("limits.stall_timeout_seconds", limits.stall_timeout_seconds);
    check.rate("limits.login", limits.login);
    check.rate("limits.registration", limits.registration);
    check.rate("limits.message", limits.message);
    check.rate("limits.upload", limits.upload);
    for (key, rate) in [
        ("limits.upload_bytes", limits.upload_bytes),
        ("limits.written_bytes", limits.written_bytes),
        ("limits.written_bytes_per_network", limits.written_bytes_per_network),
        ("limits.written_bytes_of_strangers", limits.written_bytes_of_strangers),
        ("limits.account_data_bytes", limits.account_data_bytes),
        ("limits.to_device_bytes", limits.to_device_bytes),
    ] {
        check.rate(key, rate);
    }
    check.positive("limits.max_receiving_bytes", limits.max_receiving_bytes);
    check.positive("limits.max_account_data_bytes", limits.max_account_data_bytes);
    check.positive("limits.max_waiting_push_bytes", limits.max_waiting_push_bytes);
    let thumbnails = &limits.thumbnails;
    check.positive("limits.thumbnails.max_source_pixels", thumbnails.max_source_pixels);
    check.positive("limits.thumbnails.max_parallel", thumbnails.max_parallel.into());
    check.positive("limits.thumbnails.timeout_ms", thumbnails.timeout_ms);
}

fn passwords(check: &mut Check<'_>, config: &Config) {
    let passwords = &config.passwords;
    check.positive("passwords.iterations", passwords.iterations.into());
    if passwords.parallelism == 0 || passwords.parallelism > 255 {
        check.fail("passwords.parallelism", "is out of range", "use a number from 1 to 255");
    }
    let least = 8 * passwords.parallelism.clamp(1, 255);
    if !(least..=ARGON2_MEMORY_KIB_MAX).contains(&passwords.memory_kib) {
        check.fail(
            "passwords.memory_kib",
            format!("{} is out of range", passwords.memory_kib),
            "use at least 8 for each lane, and at most 4194304; the default is 19456",
        );
    }
    if !(1..=512).contains(&passwords.min_length) {
        check.fail("passwords.min_length", "is out of range", "use a number from 1 to 512");
    }
}

/// Whether `host:port` is on this machine.
fn is_loopback(address: &str) -> bool {
    let host = match address.rsplit_once(':') {
        Some((host, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => host,
        _ => address,
    };
    let host = host.trim_matches(['[', ']']);
    host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
}

fn cluster(check: &mut Check<'_>, config: &Config) {
    let cluster = &config.cluster;
    if cluster.nats.is_empty() {
        return;
    }
    for (index, address) in cluster.nats.iter().enumerate() {
        let rest = address.strip_prefix("nats://").or_else(|| address.strip_prefix("tls://"));
        if rest.is_none_or(|rest| rest.is_empty() || rest.contains(['/', '@', ' '])) {
            check.fail(
                &format!("cluster.nats[{index}]"),
                format!("`{address}` is not a valid address of a NATS server"),
                "use an address such as tls://10.0.0.1:4222, and separate keys for user and password",
            );
        }
        let encrypted = address.starts_with("tls://") || cluster.ca_file.is_some();
        if !encrypted && !cluster.private_network && rest.is_some_and(|rest| !is_loopback(rest)) {
            check.fail(
                &format!("cluster.nats[{index}]"),
                format!("`{address}` is not encrypted: all records could be read on the network"),
                "use tls:// addresses and cluster.ca_file, or set cluster.private_network = true if nobody else can \
                 listen or write on that network",
            );
        }
    }
    let plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if cluster.name.is_empty() || cluster.name.len() > 64 || !cluster.name.chars().all(plain) {
        let remedy = "use at most 64 letters, digits, hyphens and underscores";
        check.fail("cluster.name", format!("`{}` is not a valid cluster name", cluster.name), remedy);
    }
    if cluster.site.len() > 32 || !cluster.site.chars().all(plain) {
        let remedy = "use at most 32 letters, digits, hyphens and underscores";
        check.fail("cluster.site", format!("`{}` is not a valid site name", cluster.site), remedy);
    }
    check.positive("cluster.node", u64::from(cluster.node));
    if cluster.secret.as_ref().is_none_or(|secret| secret.reveal().chars().count() < 16) {
        let remedy =
            "use a random string of at least 16 characters, the same on all nodes (openssl rand -hex 32)";
        check.fail("cluster.secret", "is missing or too short", remedy);
    }
    let files = [
        ("cluster.credentials_file", &cluster.credentials_file),
        ("cluster.ca_file", &cluster.ca_file),
        ("cluster.cert_file", &cluster.cert_file),
        ("cluster.key_file", &cluster.key_file),
    ];
    for (key, path) in files {
        if let Some(path) = path {
            check.file(key, path);
        }
    }
    for (key, one, other) in [
        ("cluster.password", cluster.user.is_some(), cluster.password.is_some()),
        ("cluster.key_file", cluster.cert_file.is_some(), cluster.key_file.is_some()),
    ] {
        if one != other {
            let remedy = "set user and password together, and cert_file and key_file together";
            check.fail(key, "must be set together with its counterpart", remedy);
        }
    }
}

fn rest(check: &mut Check<'_>, config: &Config) {
    if !config.rooms.default_version.parse::<u8>().is_ok_and(|version| (1..=12).contains(&version)) {
        check.fail(
            "rooms.default_version",
            format!("`{}` is not a supported room version", config.rooms.default_version),
            "use a string from \"1\" to \"12\"; \"12\" is recommended",
        );
    }
    if config.registration.shared_secret.as_ref().is_some_and(|secret| secret.reveal().is_empty()) {
        check.fail(
            "registration.shared_secret",
            "must not be empty",
            "use a long random string, or remove the key to disable this kind of registration",
        );
    }
    if config.log.level.parse::<tracing_subscriber::filter::Targets>().is_err() {
        check.fail(
            "log.level",
            format!("`{}` is not a valid log level", config.log.level),
            "use error, warn, info, debug or trace, or a list such as info,alphorn_engine=debug",
        );
    }
}

pub(super) fn network(check: &mut Check<'_>, config: &Config) {
    if let Err(error) = outgoing::proxy(config, &[]) {
        check.fail(
            "egress.proxy",
            error.to_string(),
            "write it like http://user:password@proxy.example.org:3128",
        );
    }
    if let Err(error) = outgoing::organisation_roots(config) {
        check.fail(
            "egress.ca_file",
            format!("{error:#}"),
            "specify a file with certificates that the server's user can read",
        );
    }
}
