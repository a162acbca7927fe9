//! The form with which an administrator connects a phone system by SIP.

use std::net::Ipv6Addr;

use alphorn_model::Refusal;
use alphorn_sip::{SipAccount, SipTransport};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    phone_numbers::{is_number_prefix, parse_range},
    text::{check_line, check_range},
};

const RANGES_MAX: usize = 100;

/// A phone system that is connected by SIP.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SipSettings {
    /// Its name or IP address, perhaps with a port.
    pub address: String,
    pub(crate) transport: SipTransport,
    /// Whether this server registers as an extension. Otherwise, it is a trunk.
    pub(crate) registers: bool,
    /// The number or user from which calls come.
    pub user: String,
    /// It is never returned. Null keeps the stored one, if the address stays the same.
    pub password: Option<String>,
    /// The name for authentication, if it differs from `user`.
    pub(crate) auth_user: String,
    /// The SIP domain, if it differs from the address.
    pub(crate) domain: String,
    /// The extensions that may be called, such as `4000-4999`.
    pub extensions: Vec<String>,
    /// The beginnings of the outside numbers that may be called, such as `+4179`.
    pub prefixes: Vec<String>,
    /// What is dialled instead of the plus sign of an outside number, such as `000`. Empty: the plus sign.
    pub(crate) outside_prefix: String,
    /// Most calls at the same time, from 1 to 100. By default `alerts.voice.max_concurrent_calls`.
    pub lines: Option<usize>,
    /// This server's port for UDP, if the trunk needs a fixed one.
    pub(crate) local_port: Option<u16>,
    /// The certificate of the authority that has signed the system's certificate, in PEM format.
    pub(crate) authority: String,
}

fn ensure(condition: bool, message: impl Into<String>) -> Result<(), Refusal> {
    if condition { Ok(()) } else { Err(Refusal::invalid_param(message.into())) }
}

fn is_word(text: &str, marks: &str) -> bool {
    text.len() <= 255
        && text.chars().all(|character| character.is_ascii_alphanumeric() || marks.contains(character))
}

impl SipSettings {
    /// Removes the blanks that come with pasting, and checks everything.
    pub fn checked(mut self) -> Result<Self, Refusal> {
        let single = [
            &mut self.address,
            &mut self.user,
            &mut self.auth_user,
            &mut self.domain,
            &mut self.outside_prefix,
        ];
        for text in single.into_iter().chain(&mut self.prefixes) {
            text.retain(|character| !character.is_whitespace());
        }
        self.account()?;
        ensure(
            !self.user.is_empty() && is_word(&self.user, "+-_.*"),
            "enter the number or user from which Alphorn calls, such as 4999",
        )?;
        ensure(
            is_word(&self.auth_user, "+-_.*@"),
            "the name for authentication contains a character that SIP does not allow",
        )?;
        ensure(is_word(&self.domain, "-."), "write the domain like example.org")?;
        check_line("the password", self.password.as_deref().unwrap_or_default(), 0..=200)?;
        ensure(
            self.outside_prefix.len() < 10 && self.outside_prefix.bytes().all(|byte| byte.is_ascii_digit()),
            "what replaces the plus sign must be digits, such as 000",
        )?;
        let count = self.extensions.len() + self.prefixes.len();
        ensure(count > 0, "enter the extensions that may be called, such as 4000-4999")?;
        check_range("the number of ranges", count, 1..=RANGES_MAX)?;
        for range in &self.extensions {
            ensure(
                parse_range(range).is_some(),
                format!(
                    "`{range:.40}` is not a range of extensions: write it like 4000-4999, with 2 to 6 digits"
                ),
            )?;
        }
        for prefix in &self.prefixes {
            ensure(
                is_number_prefix(prefix),
                format!("`{prefix:.40}` is not the beginning of an outside number: write it like +4179"),
            )?;
        }
        let is_pem = self.authority.trim().is_empty()
            || alphorn_egress::parse_roots(self.authority.as_bytes()).is_ok();
        ensure(
            is_pem,
            "the certificate must be in PEM format, which starts with -----BEGIN CERTIFICATE-----",
        )?;
        check_range("the number of lines", self.lines.unwrap_or(1), 1..=100)?;
        Ok(self)
    }

    pub(super) fn account(&self) -> Result<SipAccount, Refusal> {
        let invalid = || Refusal::invalid_param("write the address like pbx.example.org or 10.0.0.5:5060");
        let address = self.address.trim_start_matches("sip:").trim_matches('/');
        let (host, port) =
            match address.rsplit_once(':').filter(|(host, _)| !host.contains(':') || host.ends_with(']')) {
                Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0).ok_or_else(invalid)?),
                None => (address, if self.transport == SipTransport::Tls { 5061 } else { 5060 }),
            };
        let host = host.trim_matches(['[', ']']);
        let in_address = match host.parse::<Ipv6Addr>() {
            Ok(_) => format!("[{host}]"),
            Err(_) if !host.is_empty() && is_word(host, "-._") => host.to_owned(),
            Err(_) => return Err(invalid()),
        };
        let or = |text: &str, default: String| if text.is_empty() { default } else { text.to_owned() };
        Ok(SipAccount {
            host: host.to_owned(),
            port,
            transport: self.transport,
            domain: or(&self.domain, in_address),
            user: self.user.clone(),
            auth_user: or(&self.auth_user, self.user.clone()),
            password: self.password.clone().unwrap_or_default(),
            registers: self.registers,
            local_port: self.local_port.unwrap_or(0),
            takes_calls: false,
            public_ip: None,
            media_ports: None,
        })
    }
}
