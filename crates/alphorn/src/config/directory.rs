//! The section `[directory]`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::sections::Secret;

/// The organisation's directory.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Directory {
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
    /// `active-directory` or `openldap`. It determines the defaults of filters and attributes: see docs/directory.md.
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
            department: None,
            role: "title".to_owned(),
            site: "physicalDeliveryOfficeName".to_owned(),
        }
    }
}
