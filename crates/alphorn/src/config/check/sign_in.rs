//! Validation of `[signin]`.

use alphorn_signin::{PasswordMode, usable_origin};

use super::{Check, Config, domain_of, networks};
use crate::config::sign_in::{Cas, Provider};

const PROVIDERS: &str = "signin.providers";
const POLICIES: &str = "signin.policies";

/// Claims that people can change or inherit.
const UNSTABLE_CLAIMS: [&str; 6] = ["email", "preferred_username", "name", "nickname", "upn", "unique_name"];

pub(super) fn check(check: &mut Check<'_>, config: &Config) {
    let settings = &config.signin;
    check.positive("signin.access_token_seconds", settings.access_token_seconds.into());
    if let Some(path) = &settings.ca_file {
        check.file("signin.ca_file", path);
    }
    let needs_pages = !settings.providers.is_empty()
        || !settings.cas.is_empty()
        || settings.passwords == PasswordMode::Off
        || settings.policies.iter().any(|policy| policy.second_factor || policy.max_idle_hours > 0.0);
    if needs_pages && config.sign_in_origin().is_none() {
        let remedy = "set `public_base_url` to an https URL without a path, and leave `signin.oauth` on";
        check.fail("signin.oauth", "these settings need the sign-in pages", remedy);
    }
    if let Some(domain) = &settings.passkey_domain {
        let host = config.public_base_url.as_deref().and_then(domain_of).unwrap_or_default();
        if host != *domain && !host.ends_with(&format!(".{domain}")) {
            let remedy = "use the host of `public_base_url` or one of its parents";
            check.fail("signin.passkey_domain", "does not contain the public address", remedy);
        }
    }
    for (index, one) in settings.providers.iter().enumerate() {
        if settings.providers.iter().take(index).any(|other| other.issuer == one.issuer) {
            check.fail(
                PROVIDERS,
                format!("two providers have the issuer `{}`", one.issuer),
                "remove one of them",
            );
        }
        provider(check, one);
    }
    for (index, one) in settings.cas.iter().enumerate() {
        if !is_secure(&one.url) || one.url.contains(['?', '#']) {
            check.fail(
                "signin.cas",
                format!("`{}` has an invalid URL", one.name),
                "start it with https://, and add no query",
            );
        }
        let is_rival = |other: &Cas| other.url == one.url || (other.legacy_endpoints && one.legacy_endpoints);
        if settings.cas.iter().take(index).any(is_rival)
            || settings.providers.iter().any(|other| other.issuer == one.url)
        {
            check.fail(
                "signin.cas",
                "two servers have the same URL, or `legacy_endpoints`",
                "change one of them",
            );
        }
    }
    for policy in &settings.policies {
        networks(check, POLICIES, &policy.networks);
        if ![policy.max_session_hours, policy.max_idle_hours].iter().all(|hours| (0.0..1e6).contains(hours)) {
            check.fail(
                POLICIES,
                "a number of hours is out of range",
                "use a positive number, or 0 for no limit",
            );
        }
    }
}

/// Returns true for a URL with TLS, or on loopback.
pub(super) fn is_secure(url: &str) -> bool {
    let uri = url.parse::<http::Uri>().ok();
    let origin = uri.as_ref().and_then(|uri| Some(format!("{}://{}", uri.scheme_str()?, uri.authority()?)));
    origin.as_deref().and_then(usable_origin).is_some()
}

fn provider(check: &mut Check<'_>, provider: &Provider) {
    let Provider { name, issuer, subject_claim, client_secret_file, .. } = provider;
    if !is_secure(issuer) {
        check.fail(PROVIDERS, format!("`{name}` has an invalid issuer"), "start it with https://");
    }
    let is_shared = |part: &str| ["common", "organizations", "consumers"].contains(&part);
    if issuer.contains("microsoftonline.") && issuer.split('/').any(is_shared) {
        let remedy = "use https://login.microsoftonline.com/TENANT-ID/v2.0";
        check.fail(
            PROVIDERS,
            format!("`{name}` names an issuer that Entra ID never puts into tokens"),
            remedy,
        );
    }
    if UNSTABLE_CLAIMS.contains(&subject_claim.as_str()) {
        let what = format!("`{name}` identifies people by `{subject_claim}`, which somebody else can obtain");
        check.fail(PROVIDERS, what, "use `sub`, or `oid` for Entra ID");
    }
    if !client_secret_file.as_os_str().is_empty() {
        check.file(PROVIDERS, client_secret_file);
    }
}
