//! The sections `[addresses]` and `[captcha]`.

use std::path::PathBuf;

use alphorn_config::urls::is_secure;
use alphorn_config::{Check, Config, Section};
use alphorn_model::ServerName;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Requirement;

const SERVERS: &str = "addresses.identity_servers";

/// E-mail addresses of accounts, and identity servers: see docs/people/email-addresses.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AddressesConfig {
    /// Users can add e-mail addresses to their accounts, which they confirm with a link. Needs a mail server, in `[email]` or on the page "Channels".
    pub(crate) validate: bool,
    /// The only domains to which such links are sent, for example `["example.org"]`. Empty: all.
    pub(crate) domains: Vec<String>,
    /// Whether open registration asks for an address: `off`, `optional` or `required`.
    pub(crate) registration: Requirement,
    /// Users can reset their passwords by e-mail. Never applies to administrators, to accounts with a second factor, or to
    /// those of a directory.
    pub(crate) password_reset: bool,
    /// The link opens a page with a button. Otherwise opening it confirms the address, even if a mail filter does that. A
    /// password reset always has the button.
    pub(crate) confirm_with_button: bool,
    /// PEM file with additional certificate authorities that are trusted for identity servers.
    pub(crate) ca_file: Option<PathBuf>,
    /// The identity servers at which users can publish addresses, and through which they can invite by address.
    pub(crate) identity_servers: Vec<IdentityServer>,
}

impl Default for AddressesConfig {
    fn default() -> Self {
        Self {
            validate: false,
            domains: Vec::new(),
            registration: Requirement::Off,
            password_reset: false,
            confirm_with_button: true,
            ca_file: None,
            identity_servers: Vec::new(),
        }
    }
}

/// An identity server.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct IdentityServer {
    /// The host as clients name it, for example `id.example.org` or `id.example.org:8090`. `:*` allows all ports.
    pub(crate) name: String,
    /// PEM file with the server's own certificate, if that is self-signed. No other certificate is accepted then.
    #[serde(default)]
    pub(crate) certificate_file: PathBuf,
}

/// A captcha for open registration: see docs/people/email-addresses.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CaptchaConfig {
    /// Whether open registration asks for a captcha: `off`, `required`, or `optional` to try it out with clients first.
    pub(crate) registration: Requirement,
    /// The site key, which clients receive.
    pub(crate) public_key: String,
    /// A file with the secret key.
    pub(crate) secret_file: Option<PathBuf>,
    /// Where solutions are verified. The service receives the IP address of the person who registers.
    pub(crate) verify_url: String,
    /// PEM file with additional certificate authorities that are trusted for that service.
    pub(crate) ca_file: Option<PathBuf>,
}

impl Default for CaptchaConfig {
    fn default() -> Self {
        Self {
            registration: Requirement::Off,
            public_key: String::new(),
            secret_file: None,
            verify_url: "https://www.recaptcha.net/recaptcha/api/siteverify".to_owned(),
            ca_file: None,
        }
    }
}

impl Section for AddressesConfig {
    const NAME: &'static str = "addresses";

    fn check(check: &mut Check<'_>, config: &Config) {
        check_addresses(check, config);
    }
}

impl Section for CaptchaConfig {
    const NAME: &'static str = "captcha";
}

fn check_addresses(check: &mut Check<'_>, config: &Config) {
    let (addresses, captcha) = (config.section::<AddressesConfig>(), config.section::<CaptchaConfig>());
    if addresses.validate && config.public_base_url.is_none() {
        check.fail(
            "addresses.validate",
            "needs `public_base_url`",
            "set it: the links in e-mails lead there",
        );
    }
    if !addresses.validate && (addresses.password_reset || addresses.registration != Requirement::Off) {
        check.fail(
            "addresses.validate",
            "registration and password reset by e-mail need it",
            "set it to true",
        );
    }
    if addresses.password_reset && config.compatibility.add_address_without_password {
        let what = "a stolen access token could add an address, and then reset the password";
        check.fail(
            "compatibility.add_address_without_password",
            what,
            "turn it off, or `addresses.password_reset`",
        );
    }
    for server in &addresses.identity_servers {
        if ServerName::parse(server.name.strip_suffix(":*").unwrap_or(&server.name)).is_err() {
            check.fail(
                SERVERS,
                format!("`{}` is not a host", server.name),
                "write it without https:// and a path",
            );
        }
        if !server.certificate_file.as_os_str().is_empty() {
            check.file(SERVERS, &server.certificate_file);
        }
    }
    let files = [
        ("addresses.ca_file", &addresses.ca_file),
        ("captcha.ca_file", &captcha.ca_file),
        ("captcha.secret_file", &captcha.secret_file),
    ];
    for (key, path) in files {
        if let Some(path) = path {
            check.file(key, path);
        }
    }
    if captcha.registration != Requirement::Off
        && (captcha.public_key.is_empty() || captcha.secret_file.is_none())
    {
        check.fail(
            "captcha.registration",
            "needs the keys",
            "set `captcha.public_key` and `captcha.secret_file`",
        );
    }
    if !is_secure(&captcha.verify_url) {
        check.fail("captcha.verify_url", "is not a valid URL", "start it with https://");
    }
}
