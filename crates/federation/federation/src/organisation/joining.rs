//! How a site joins. The token names the inviting site, its addresses and its fingerprint, and has a secret. From that, both sides
//! derive a key, which the listener for sites admits for one hour. Over that connection, the sites exchange their entries.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_egress::Destinations;
use alphorn_engine::Engine;
use alphorn_http::federation::FederationError;
use alphorn_http::{App, JsonBody, JsonResponse};
use alphorn_model::fact::Actor;
use alphorn_model::{Refusal, ServerName, TimestampMs, secret};
use axum::{Extension, extract::State};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::{Request, header};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{Invitation, Member, Organisation, check_finalised, edges};
use crate::config::{ENTRIES_MAX, FederationConfig, host_and_port, own_addresses};
use crate::connection::{Connector, Route, describe};
use crate::pinning::{PinnedKey, fingerprint, host_of, is_fingerprint};
use crate::tls::ClientCertificate;

pub(crate) const PATH: &str = "/_alphorn/federation/v1/join";

const VALIDITY_MS: TimestampMs = 3_600_000;
const SECRET_CHARS: usize = 24;
const TIMEOUT: Duration = Duration::from_secs(30);
const RESPONSE_BYTES_MAX: usize = 1 << 20;

const USED: &str = "the token has expired, or was used: create another one with `alphorn site invite`";

/// A token.
#[derive(Clone, Serialize, Deserialize)]
pub struct Token {
    fingerprint: String,
    secret: String,
    pub(crate) addresses: Vec<String>,
}

impl Token {
    pub(crate) fn encode(&self) -> String {
        let words = [&self.fingerprint, &self.secret].into_iter().chain(&self.addresses);
        // The end shows that nothing is missing.
        URL_SAFE_NO_PAD.encode(Vec::from_iter(words.map(String::as_str)).join(" ") + ";")
    }
}

/// Never shows the secret.
impl std::fmt::Debug for Token {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Token(..)")
    }
}

impl FromStr for Token {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            // Mail programs break long lines.
            let bytes = URL_SAFE_NO_PAD.decode(String::from_iter(text.split_whitespace())).ok()?;
            let mut words =
                std::str::from_utf8(&bytes).ok()?.strip_suffix(';')?.split(' ').map(str::to_owned);
            let token =
                Self { fingerprint: words.next()?, secret: words.next()?, addresses: words.collect() };
            is_fingerprint(&token.fingerprint).then_some(token)
        };
        parse().ok_or("the token is incomplete or mistyped: copy all that `alphorn site invite` has printed")
    }
}

/// What a site says about itself.
#[derive(Debug, Clone, clap::Args, Serialize, Deserialize)]
pub struct Description {
    /// Name of this site that people see; by default, its server name.
    #[arg(long)]
    name: Option<String>,
    /// Address and port at which other sites reach this one, if that is not this machine's own; can be repeated.
    #[arg(long = "address", value_name = "HOST:PORT", value_parser = address)]
    addresses: Vec<String>,
}

fn address(text: &str) -> Result<String, &'static str> {
    host_and_port(text).map(|_| text.to_owned()).ok_or("expected a host with a port, such as 10.2.0.5:8450")
}

/// This site, as it invites and joins others.
pub(crate) struct OwnSite<'a> {
    pub(crate) engine: &'a Engine,
    pub(crate) config: &'a Config,
    pub(crate) key: &'a PinnedKey,
    /// Where browsers reach the nodes of its cluster.
    pub(crate) node_urls: Vec<String>,
}

impl OwnSite<'_> {
    /// Returns the entry of this site. What the description leaves out stays as it was.
    async fn entry(&self, description: Description) -> Result<Member, Refusal> {
        let server = self.engine.server_name();
        if server.host().eq_ignore_ascii_case("localhost") && server.port().is_none() {
            return Err(Refusal::forbidden(
                "a server named `localhost` cannot be a site: set one up with a real name",
            ));
        }
        check_finalised(self.engine).await?;

        let (organisation, edges) =
            self.engine.read(|reader| Ok((Organisation::read(reader)?, edges(reader)?))).await?;
        let before = organisation.members.get(server.as_str());
        let mut addresses = description.addresses;
        if addresses.is_empty() {
            let own = || [own_addresses(self.config), edges].concat();
            addresses = before.map_or_else(own, |before| before.addresses.clone());
        }

        let section = self.config.section::<FederationConfig>();
        let name = description.name.or_else(|| Some(before?.name.clone())).or_else(|| section.name.clone());
        let mut urls = Vec::from_iter(self.config.public_base_url.iter().chain(&self.node_urls).cloned());
        urls.dedup();
        urls.truncate(ENTRIES_MAX.saturating_sub(section.labels.len()));

        let signer = self.engine.signer();
        let member = Member {
            name: name.unwrap_or_else(|| server.to_string()),
            fingerprint: self.key.fingerprint.clone(),
            addresses,
            keys: [(signer.key_id().to_owned(), signer.public_key_base64())].into(),
            labels: section.labels.clone(),
            urls,
            is_removed: false,
        };
        member.check(server.as_str()).map(|()| member)
    }

    /// `alphorn site invite`
    pub(crate) async fn invite(&self, description: Description) -> Result<Token, Refusal> {
        let own = self.entry(description).await?;
        let token = Token {
            fingerprint: own.fingerprint.clone(),
            secret: secret::alphanumeric(self.engine.entropy(), SECRET_CHARS),
            addresses: own.addresses.clone(),
        };

        let invited = key_of(&token)?.fingerprint;
        let invitation = Invitation { expires_at: self.engine.now_ms() + VALIDITY_MS, used_by: None };
        let server = self.engine.server_name().to_string();
        Organisation::change(self.engine, (Actor::command_line(), "sites.invite"), move |organisation| {
            organisation.members.insert(server.clone(), own.clone());
            organisation.invitations.insert(invited.clone(), invitation.clone());
            Ok(())
        })
        .await?;
        Ok(token)
    }

    /// `alphorn site join`
    pub(crate) async fn join(&self, token: &Token, description: Description) -> Result<(), Refusal> {
        if token.fingerprint == self.key.fingerprint {
            return Err(Refusal::invalid_param(
                "this site has created the token: use it at the site that joins",
            ));
        }
        let request = JoinRequest {
            server: self.engine.server_name().to_string(),
            member: self.entry(description).await?,
        };

        let asked = tokio::time::timeout(TIMEOUT, Box::pin(ask(token, &request))).await;
        let members = asked.unwrap_or_else(|_| Err(unreachable(token, "no response")))?;

        let inviter = token.fingerprint.clone();
        Organisation::change(self.engine, (Actor::command_line(), "sites.join"), move |organisation| {
            // The administrator has chosen that site, even if it was removed here before.
            let has_its_name = |server: &String| members.get(server).is_some_and(|one| one.fingerprint == inviter);
            organisation.members.retain(|server, known| known.fingerprint != inviter && !(known.is_removed && has_its_name(server)));
            organisation.members.insert(request.server.clone(), request.member.clone());
            organisation.introduce(&members);

            let has_inviter = organisation.current().any(|(_, member)| member.fingerprint == inviter);
            let message = "another site has the name of the inviting one here: remove it with `alphorn site remove`, and join again";
            has_inviter.then_some(()).ok_or_else(|| Refusal::forbidden(message))
        })
        .await
        .map(drop)
    }

    /// `alphorn site update`
    pub(crate) async fn update(&self, description: Description) -> Result<(), Refusal> {
        let own = self.entry(description).await?;
        let server = self.engine.server_name().to_string();
        Organisation::change(self.engine, (Actor::command_line(), "sites.update"), move |organisation| {
            let alone =
                || Refusal::forbidden("this server is no site of an organisation: see `alphorn site invite`");
            organisation.members.get_mut(&server).ok_or_else(alone)?.clone_from(&own);
            Ok(())
        })
        .await
        .map(drop)
    }

    /// `alphorn site remove`
    pub(crate) async fn remove(&self, server: String) -> Result<(), Refusal> {
        if server == self.engine.server_name().as_str() {
            return Err(Refusal::invalid_param(
                "that is this site: remove the others here, and this one there",
            ));
        }

        let own = self.engine.server_name().to_string();
        Organisation::change(self.engine, (Actor::command_line(), "sites.remove"), move |organisation| {
            let is_meant = |(name, member): &(&String, &Member)| {
                [name, &&member.name].iter().any(|name| name.eq_ignore_ascii_case(&server))
            };
            let others = || organisation.current().filter(|(name, _)| **name != own);
            let Some(name) = others().find(is_meant).map(|(name, _)| name.clone()) else {
                let names = Vec::from_iter(others().map(|(name, _)| name.as_str())).join(", ");
                let names = if names.is_empty() { "none" } else { &names };
                return Err(Refusal::not_found(format!(
                    "{server} is no other site that has joined with a token; those are: {names}"
                )));
            };
            organisation.members.entry(name).and_modify(|member| member.is_removed = true);
            Ok(())
        })
        .await
        .map(drop)
    }
}

fn key_of(token: &Token) -> Result<PinnedKey, Refusal> {
    PinnedKey::derive(token.secret.as_bytes()).map_err(|error| Refusal::caused_by(&error))
}

#[derive(Serialize, Deserialize)]
pub(crate) struct JoinRequest {
    server: String,
    member: Member,
}

#[derive(Serialize, Deserialize)]
struct Welcome {
    members: BTreeMap<String, Member>,
}

fn unreachable(token: &Token, why: &str) -> Refusal {
    let addresses = token.addresses.join(" or ");
    Refusal::forbidden(format!(
        "the inviting site is not reached ({why}): check that the firewalls let this machine connect to {addresses}"
    ))
}

/// Sends the entry of this site to the inviting one, and returns all sites.
async fn ask(token: &Token, request: &JoinRequest) -> Result<BTreeMap<String, Member>, Refusal> {
    let tls = key_of(token)?.client_config().map_err(|error| Refusal::caused_by(&error))?;
    let host = host_of(&token.fingerprint);
    let targets = token.addresses.iter().filter_map(|address| host_and_port(address)).collect();
    let route = Route { targets, certificate_name: host.clone(), authority: host.clone() };
    let connector = Connector::new(tls, Destinations::All);
    let mut connection =
        connector.connect(&route, &[], false).await.map_err(|why| unreachable(token, &why))?;

    let request = Request::post(format!("https://{host}{PATH}"))
        .header(header::CONTENT_TYPE, "application/json")
        .body(json!(request).to_string().into())
        .map_err(|error| Refusal::caused_by(&error))?;
    // A listener refuses an unknown key only after the client has finished its part of the handshake.
    let response = connection.send(request).await.map_err(|_| Refusal::forbidden(USED))?;

    let status = response.status().as_u16();
    let body = axum::body::to_bytes(axum::body::Body::new(response.into_body()), RESPONSE_BYTES_MAX).await;
    let body = body.map_err(|error| unreachable(token, &describe(error)))?;
    if status != 200 {
        let site = ServerName::parse(token.addresses.first().map_or(&host, |address| address));
        let site = site.map_err(|error| Refusal::caused_by(&error))?;
        return Err(Refusal::forbidden(FederationError::from_response(&site, status, &body).to_string()));
    }
    Ok(alphorn_model::json::parse::<Welcome>(&body)?.members)
}

/// Admits the site that has a token.
pub(crate) async fn admit(
    State(app): State<App>,
    Extension(transport): Extension<Arc<crate::Transport>>,
    certificate: Option<Extension<ClientCertificate>>,
    JsonBody(JoinRequest { server, member }): JsonBody<JoinRequest>,
) -> alphorn_http::Result {
    let invited = certificate
        .and_then(|certificate| fingerprint(&certificate.0.0))
        .ok_or_else(|| Refusal::forbidden(USED))?;
    member.check(&server)?;
    let is_configured =
        |entry: &crate::SiteSettings| entry.site.server == server && entry.fingerprint.is_none();
    if transport.client.settings.sites.iter().any(is_configured) {
        return Err(Refusal::forbidden(format!(
            "its configuration has an entry for {server}: delete that first"
        ))
        .into());
    }

    let now = app.engine().now_ms();
    let admitted = Organisation::change(
        app.engine(),
        (Actor::server(), "sites.admit"),
        move |organisation| {
            let is_taken = organisation.is_taken(&server, &member);
            let has_namesake =
                organisation.current().any(|(name, other)| *name != server && other.name == member.name);
            let invitation = organisation.invitations.get_mut(&invited).filter(|invitation| {
                invitation.expires_at > now
                    && invitation.used_by.as_ref().is_none_or(|user| *user == member.fingerprint)
            });
            let invitation = invitation.ok_or_else(|| Refusal::forbidden(USED))?;
            if is_taken {
                let message = format!(
                    "it knows another site named {server}: if that is gone, run `alphorn site remove {server}` at all sites"
                );
                return Err(Refusal::forbidden(message));
            }

            if has_namesake {
                return Err(Refusal::forbidden(format!(
                    "another site is called {}: choose another `--name`",
                    member.name
                )));
            }

            // Whoever was removed since must not return with the same token.
            let is_repeated = invitation.used_by.replace(member.fingerprint.clone()).is_some();
            if is_repeated && organisation.members.get(&server).is_none_or(|known| known.is_removed) {
                return Err(Refusal::forbidden(USED));
            }
            organisation.members.insert(server.clone(), Member { is_removed: false, ..member.clone() });
            Ok(())
        },
    );
    JsonResponse::from_value(&Welcome { members: admitted.await?.members })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_survives_line_breaks_but_not_a_missing_end() {
        let addresses = vec!["10.0.0.1:8450".to_owned(), "[2001:db8::1]:8450".to_owned()];
        let text =
            Token { fingerprint: "a".repeat(48), secret: "secret".to_owned(), addresses: addresses.clone() }
                .encode();

        let (start, end) = text.split_at(70);
        assert_eq!(format!(" {start}\r\n{end}\n").parse::<Token>().unwrap().addresses, addresses);
        for length in 0..text.len() {
            assert!(text.split_at(length).0.parse::<Token>().is_err(), "{length}");
        }
    }
}
