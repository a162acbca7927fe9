//! The section `[directory]`.

use std::path::PathBuf;

use alphorn_config::{Check, Config, Secret, Section, is_base_url};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{is_filter, parse_url};

/// Accounts and groups from LDAP, Active Directory or SCIM: see docs/people/index.md.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DirectoryConfig {
    /// The issuer of the OpenID provider with which people from the directory sign in. Their subject there is SCIM's
    /// `externalId`, or `directory.ldap.openid_attribute`.
    pub(crate) openid_issuer: Option<String>,
    /// LDAP or Active Directory. All nodes of a cluster need the same settings.
    pub(crate) ldap: Ldap,
}

/// The kind of an LDAP server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LdapKind {
    /// Microsoft's Active Directory, or Samba.
    #[default]
    ActiveDirectory,
    /// OpenLDAP, and other servers with the standard schemas.
    Openldap,
}

/// An LDAP directory.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Ldap {
    /// Servers with the same data, for example `["ldaps://dc1.example.org", "ldaps://dc2.example.org"]`. Without
    /// any, LDAP is not used.
    pub(crate) urls: Vec<String>,
    /// `active-directory` or `openldap`. It determines the defaults of filters and attributes: see docs/reference/directories.md.
    pub(crate) kind: LdapKind,
    /// Encrypt connections to `ldap://` URLs with StartTLS. Without it, passwords cross the network in plain text.
    pub(crate) start_tls: bool,
    /// PEM file with additional certificate authorities that are trusted for the servers.
    pub(crate) ca_file: Option<PathBuf>,
    /// The DN of an account that can read people and groups. Without it, searches are anonymous.
    pub(crate) bind_dn: Option<String>,
    /// The password of that account.
    pub(crate) bind_password: Option<Secret>,
    /// File with the password, instead of `bind_password`.
    pub(crate) bind_password_file: Option<PathBuf>,
    /// The DN below which people are, for example `ou=Staff,dc=example,dc=org`. Required with `urls`.
    pub(crate) base_dn: Option<String>,
    /// Selects the people who get an account.
    pub(crate) person_filter: Option<String>,
    /// Selects the people who are disabled. `{now}` stands for the time in Active Directory's format.
    pub(crate) disabled_filter: Option<String>,
    /// The DN below which groups are. By default `base_dn`.
    pub(crate) group_base_dn: Option<String>,
    /// Selects groups, for example `(&(objectClass=group)(cn=Chat *))`. Without it, no groups are read.
    pub(crate) group_filter: Option<String>,
    /// The attribute with the permanent id of people and groups. Do not change it later.
    pub(crate) id_attribute: Option<String>,
    /// The attribute from which the username of a new account is derived.
    pub(crate) username_attribute: Option<String>,
    /// The attribute of a group with its members: `member`, `uniqueMember` or `memberUid`.
    pub(crate) member_attribute: String,
    /// The attribute with a person's subject at `directory.openid_issuer`. People must not be able to change it.
    pub(crate) openid_attribute: Option<String>,
    /// Most wrong passwords of one person that are passed on to the directory. Keep it below the number at which the
    /// directory locks an account out. 0 disables the limit.
    pub(crate) max_failed_binds: u32,
    /// After this many minutes without a wrong password, they are counted from 0 again. Use at least the time of the
    /// directory.
    pub(crate) failed_bind_minutes: u32,
    /// Seconds between runs that read all people and groups.
    pub(crate) run_seconds: u64,
    /// Seconds between checks for people who have come or left. A check reads only ids.
    pub(crate) check_seconds: u64,
    /// The attributes for the profile, which all colleagues see. An empty name leaves a field out.
    pub(crate) profile: Profile,
}

impl Default for Ldap {
    fn default() -> Self {
        Self {
            urls: Vec::new(),
            kind: LdapKind::default(),
            start_tls: true,
            ca_file: None,
            bind_dn: None,
            bind_password: None,
            bind_password_file: None,
            base_dn: None,
            person_filter: None,
            disabled_filter: None,
            group_base_dn: None,
            group_filter: None,
            id_attribute: None,
            username_attribute: None,
            member_attribute: "member".to_owned(),
            openid_attribute: None,
            max_failed_binds: 4,
            failed_bind_minutes: 30,
            run_seconds: 300,
            check_seconds: 20,
            profile: Profile::default(),
        }
    }
}

/// The attributes for the profile.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Profile {
    /// The display name. For people without it, `cn` is used.
    pub(crate) display_name: String,
    /// The e-mail address.
    pub(crate) email: String,
    /// The phone number.
    pub(crate) phone: String,
    /// The extension on the phone system, for example `ipPhone`.
    pub(crate) extension: String,
    /// The mobile number for alerts, which colleagues do not see, for example `homePhone`. It does not replace one that the person
    /// has entered.
    pub(crate) private_mobile: String,
    /// The department. By default `department` in Active Directory, otherwise `departmentNumber`.
    pub(crate) department: Option<String>,
    /// The job title.
    pub(crate) role: String,
    /// The place of work.
    pub(crate) site: String,
}

impl Default for Profile {
    fn default() -> Self {
        Self {
            display_name: "displayName".to_owned(),
            email: "mail".to_owned(),
            phone: "telephoneNumber".to_owned(),
            extension: String::new(),
            private_mobile: String::new(),
            department: None,
            role: "title".to_owned(),
            site: "physicalDeliveryOfficeName".to_owned(),
        }
    }
}

impl Section for DirectoryConfig {
    const NAME: &'static str = "directory";

    fn check(check: &mut Check<'_>, config: &Config) {
        check_directory(check, config);
    }
}

fn check_directory(check: &mut Check<'_>, config: &Config) {
    let (issuer, ldap) =
        (&config.section::<DirectoryConfig>().openid_issuer, &config.section::<DirectoryConfig>().ldap);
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
        check.warn("passwords are sent to LDAP without encryption: see directory.ldap.start_tls".to_owned());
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
