//! CAS servers. CAS Protocol 3.0, sections 2.1 and 2.6.

use std::fmt::Write as _;

use alphorn_model::fact::ProviderSession;
use http::Request;

use super::{Provider, ProviderError, Visitor, cas_response::parse_cas_response, invalid};
use crate::form::{clean, encode};

const TICKET_BYTES_MAX: usize = 2_048;

/// Escapes the characters that `keeps` refuses. Specification: appendices, "Mapping from other character sets".
pub(super) fn escape(name: &str, keeps: impl Fn(char) -> bool) -> String {
    let mut escaped = String::new();
    for character in name.chars() {
        if keeps(character) {
            escaped.push(character.to_ascii_lowercase());
        } else {
            for byte in character.encode_utf8(&mut [0; 4]).bytes() {
                let _infallible = write!(escaped, "={byte:02x}");
            }
        }
    }
    escaped
}

impl Provider {
    /// With `renew`, the person has to enter their credentials, even if the server knows the browser.
    fn cas_url(&self, path: &str, fields: &[(&str, &str)], renew: bool) -> String {
        let renew = if renew { "&renew=true" } else { "" };
        format!("{}/{path}?{}{renew}", self.settings.issuer.trim_end_matches('/'), encode(fields))
    }

    /// Returns the URL to which the browser is sent.
    pub(crate) fn cas_login_url(&self, service_url: &str, renew: bool) -> String {
        self.cas_url("login", &[("service", service_url)], renew)
    }

    /// Validates a ticket that was issued for `service_url`.
    pub(super) async fn validate(
        &self,
        service_url: &str,
        ticket: &str,
        renew: bool,
    ) -> Result<Visitor, ProviderError> {
        if ticket.len() > TICKET_BYTES_MAX {
            return Err(invalid("the ticket is too long"));
        }
        // Unlike `p3/serviceValidate`, servers of all versions have this endpoint.
        let url = self.cas_url("proxyValidate", &[("service", service_url), ("ticket", ticket)], renew);
        let request = Request::get(url).body(Vec::new().into()).map_err(invalid)?;
        let response = self.settings.egress.exchange(request).await.map_err(|_| ProviderError::Silent)?;
        if response.status().is_server_error() {
            return Err(ProviderError::Silent);
        }
        let person = parse_cas_response(response.body()).filter(|_| response.status().is_success());
        let person = person.ok_or_else(|| invalid("the ticket was refused, or is a proxy's"))?;
        Ok(Visitor {
            session: ProviderSession { issuer: self.settings.issuer.clone(), id_hash: None },
            username: clean(&escape(&person.user, |c| !c.is_ascii_punctuation() || "._-@".contains(c)), 100),
            name: clean(person.name.as_deref().unwrap_or(&person.user), 100),
            subject: person.user,
        })
    }
}
