//! LDAP and SCIM, as configured.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use alphorn_egress::{Destinations, Egress};
use alphorn_engine::budget::Rate;
use alphorn_host::checks::Check;
use alphorn_host::node::Node;
use alphorn_http::App;
use anyhow::Context as _;
use axum::Router;

use crate::config::{DirectoryConfig, Ldap, LdapKind};
use crate::{Directory, Health, LdapClient, LdapSettings, Settings};

/// The rate limits of the endpoints.
pub const RATES: [(&str, Rate); 2] = [
    ("unknown scim token", Rate { per_second: 1.0, burst: 30.0 }),
    ("scim", Rate { per_second: 100.0, burst: 2_000.0 }),
];

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const ACTIVE_DIRECTORY: Defaults = Defaults {
    person_filter: "(&(objectCategory=person)(objectClass=user)(!(isCriticalSystemObject=TRUE)))",
    disabled_filter: "(|(userAccountControl:1.2.840.113556.1.4.803:=2)(&(accountExpires>=1)(accountExpires<={now})))",
    id: "objectGUID",
    username: "sAMAccountName",
    department: "department",
};
/// A lockout after wrong passwords does not count, because anybody can cause it.
const OPENLDAP: Defaults = Defaults {
    person_filter: "(objectClass=inetOrgPerson)",
    disabled_filter: "(|(pwdAccountLockedTime=000001010000Z)(nsAccountLock=TRUE))",
    id: "entryUUID",
    username: "uid",
    department: "departmentNumber",
};

/// The defaults for a kind of server.
struct Defaults {
    person_filter: &'static str,
    disabled_filter: &'static str,
    id: &'static str,
    username: &'static str,
    department: &'static str,
}

/// Starts the followers, and returns the routes.
pub fn start(node: &Node, app: &App) -> anyhow::Result<Router<App>> {
    let (config, health) = (&node.config, Arc::<Health>::default());
    let ldap = &config.section::<DirectoryConfig>().ldap;
    let ldap = (!ldap.urls.is_empty()).then(|| ldap_client(ldap)).transpose()?;
    let directory = Directory::new(
        app.clone(),
        Settings { ldap, openid_issuer: config.section::<DirectoryConfig>().openid_issuer.clone() },
    );
    let (follower, observed) = (directory.clone(), directory.clone());
    node.start_on_one_node("directory", move |_| crate::run(follower.clone()));
    let reported = Arc::clone(&health);
    node.metrics.collect(move |registry| crate::metrics::register(registry, &reported));
    let check = Check {
        interval: Duration::from_secs(10),
        ..Check::often("directory", "operate/runbooks/nobody-can-sign-in.md")
    };
    node.checks
        .add(check, &(health, observed), |(health, directory)| async move { health.check(&directory).await });
    Ok(crate::routes(directory))
}

fn ldap_client(ldap: &Ldap) -> anyhow::Result<LdapClient> {
    let defaults = if ldap.kind == LdapKind::ActiveDirectory { ACTIVE_DIRECTORY } else { OPENLDAP };
    let or = |value: &Option<String>, default: &str| value.as_deref().unwrap_or(default).to_owned();
    let bind_password = match (&ldap.bind_password_file, &ldap.bind_password) {
        (Some(path), _) => {
            let text = fs::read_to_string(path).context("cannot read directory.ldap.bind_password_file")?;
            text.trim_end_matches(['\r', '\n']).to_owned()
        }
        (None, password) => {
            password.as_ref().map(|password| password.reveal().to_owned()).unwrap_or_default()
        }
    };
    // The bind would be anonymous, and searches would find fewer people.
    anyhow::ensure!(
        ldap.bind_dn.is_none() || !bind_password.is_empty(),
        "the password of directory.ldap.bind_dn is empty"
    );
    let (base_dn, profile) = (or(&ldap.base_dn, ""), ldap.profile.clone());
    let department = or(&profile.department, defaults.department);
    let settings = LdapSettings {
        urls: ldap.urls.clone(),
        start_tls: ldap.start_tls,
        bind_dn: or(&ldap.bind_dn, ""),
        bind_password,
        group_base_dn: or(&ldap.group_base_dn, &base_dn),
        base_dn,
        person_filter: or(&ldap.person_filter, defaults.person_filter),
        disabled_filter: or(&ldap.disabled_filter, defaults.disabled_filter),
        group_filter: ldap.group_filter.clone(),
        id_attribute: or(&ldap.id_attribute, defaults.id),
        username_attribute: or(&ldap.username_attribute, defaults.username),
        member_attribute: ldap.member_attribute.clone(),
        openid_attribute: ldap.openid_attribute.clone(),
        profile_attributes: [
            profile.display_name,
            profile.email,
            profile.phone,
            department,
            profile.role,
            profile.site,
            profile.extension,
            profile.private_mobile,
        ],
        failed_binds_max: ldap.max_failed_binds,
        failed_bind_window_ms: u64::from(ldap.failed_bind_minutes) * 60_000,
        run_interval: Duration::from_secs(ldap.run_seconds),
        check_interval: Duration::from_secs(ldap.check_seconds),
    };
    let authorities =
        ldap.ca_file.as_ref().map(fs::read).transpose().context("cannot read directory.ldap.ca_file")?;
    // The operator has chosen these servers, so they can have private addresses.
    let egress = Egress::new(Destinations::All, CONNECT_TIMEOUT, authorities.as_deref());
    Ok(LdapClient::new(settings, egress.context("cannot create the client for LDAP")?))
}
