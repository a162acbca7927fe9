//! Validation of `[directory]`.

use alphorn_directory::{is_filter, parse_url};

use super::{Check, Config, is_base_url};

pub(super) fn check(check: &mut Check<'_>, config: &Config, warnings: &mut Vec<String>) {
    let (issuer, ldap) = (&config.directory.openid_issuer, &config.directory.ldap);
    if issuer.as_deref().map_or(ldap.openid_attribute.is_some(), |issuer| !is_base_url(issuer)) {
        check.fail(
            "directory.openid_issuer",
            "is missing or invalid",
            "write it exactly as the provider does",
        );
    }
    if ldap.urls.is_empty() {
        return;
    }
    let key = |name: &str| format!("directory.ldap.{name}");
    if !ldap.urls.iter().all(|url| parse_url(url).is_some()) {
        check.fail(&key("urls"), "contains an invalid URL", "write them like ldaps://dc1.example.org");
    }
    if !ldap.start_tls && ldap.urls.iter().any(|url| url.starts_with("ldap:")) {
        warnings
            .push("passwords are sent to LDAP without encryption: see directory.ldap.start_tls".to_owned());
    }
    if ldap.base_dn.is_none() {
        check.fail(&key("base_dn"), "is missing", "write it like ou=Staff,dc=example,dc=org");
    }
    let passwords =
        usize::from(ldap.bind_password.is_some()) + usize::from(ldap.bind_password_file.is_some());
    if passwords != usize::from(ldap.bind_dn.is_some()) {
        let remedy = "set `bind_dn` together with either `bind_password` or `bind_password_file`";
        check.fail(&key("bind_dn"), "needs exactly one password", remedy);
    }
    for (name, path) in [("ca_file", &ldap.ca_file), ("bind_password_file", &ldap.bind_password_file)] {
        path.iter().for_each(|path| check.file(&key(name), path));
    }
    let filters = [
        ("person_filter", &ldap.person_filter),
        ("disabled_filter", &ldap.disabled_filter),
        ("group_filter", &ldap.group_filter),
    ];
    for (name, filter) in filters {
        if filter.as_deref().is_some_and(|filter| !is_filter(filter)) {
            check.fail(
                &key(name),
                "is not a valid filter",
                "write it like (&(objectClass=person)(ou=Staff))",
            );
        }
    }
    check.positive(&key("run_seconds"), ldap.run_seconds);
    check.positive(&key("check_seconds"), ldap.check_seconds);
}
