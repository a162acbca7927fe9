//! Validation of `[addresses]`, `[captcha]` and `[compatibility]`.

use alphorn_model::ServerName;
use alphorn_threepids::Requirement;

use super::{Check, Config, sign_in::is_secure};

const SERVERS: &str = "addresses.identity_servers";

pub(super) fn check(check: &mut Check<'_>, config: &Config) {
    let (addresses, captcha) = (&config.addresses, &config.captcha);
    if addresses.validate && config.email.server.is_none() {
        check.fail("addresses.validate", "needs a mail server", "set `email.server`");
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
