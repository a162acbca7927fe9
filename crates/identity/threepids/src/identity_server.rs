//! Requests to the identity servers that the administrator lists. Specification: Identity Service API.

use alphorn_egress::Egress;
use alphorn_engine::{Engine, token_hash};
use alphorn_http::{Result, ThirdPartyInvite, federation::encode_component};
use alphorn_model::{ErrorCode, OwnedUserId, Refusal, ServerName, UserId, json};
use http::{Method, Request, header};
use ruma_common::CanonicalJsonValue;
use serde_json::{Value, json};

use crate::settings::Threepids;

const PREFIX: &str = "/_matrix/identity/v2";

/// Most characters of an identity server's error message that are passed on.
const MESSAGE_CHARS_MAX: usize = 200;

/// A trusted identity server.
pub(crate) struct Connection<'a> {
    pub(crate) name: &'a str,
    egress: &'a Egress,
}

impl Threepids {
    /// Returns the identity server with this host and port, if it is listed.
    pub(crate) fn identity_server<'a>(&'a self, name: &'a str) -> Result<Connection<'a>> {
        let host = ServerName::parse(name).ok().map(|name| name.host().to_owned());
        let listed = host.and_then(|host| {
            let any_port = format!("{host}:*");
            let mut servers = self.settings.identity_servers.iter();
            servers.find(|server| [name, &any_port].iter().any(|name| server.name.eq_ignore_ascii_case(name)))
        });
        let message = "this server does not trust that identity server";
        let listed = listed.ok_or_else(|| Refusal::new(ErrorCode::ServerNotTrusted, message))?;
        Ok(Connection { name, egress: &listed.egress })
    }

    /// Asks a listed identity server whether a key is still valid.
    pub(crate) async fn is_key_valid(&self, url: &str, key: &str) -> Result<bool> {
        let parts = url.strip_prefix("https://").and_then(|rest| rest.split_at_checked(rest.find('/')?));
        // Room members choose this URL, so it must not lead to other services of that host.
        let is_check = |path: &str| {
            let rest = path.strip_prefix(PREFIX).or_else(|| path.strip_prefix("/_matrix/identity/api/v1"));
            matches!(rest, Some("/pubkey/isvalid" | "/pubkey/ephemeral/isvalid"))
        };
        let Some((name, path)) = parts.filter(|(_, path)| is_check(path)) else { return Ok(false) };
        let Ok(server) = self.identity_server(name) else { return Ok(false) };
        let path = format!("{path}?public_key={}", encode_component(key));
        let (status, body) = server.send(&path, None, None).await?;
        Ok(status == 200 && body["valid"] == true)
    }
}

fn invalid_response() -> Refusal {
    Refusal::new(ErrorCode::Unknown, "the response of the identity server is invalid").with_status(502)
}

impl Connection<'_> {
    /// Sends `POST` if there is a body, and otherwise `GET`.
    async fn send(
        &self,
        path: &str,
        authorization: Option<String>,
        body: Option<&Value>,
    ) -> Result<(u16, Value)> {
        let mut request = Request::builder().uri(format!("https://{}{path}", self.name));
        if body.is_some() {
            request = request.method(Method::POST).header(header::CONTENT_TYPE, "application/json");
        }
        if let Some(authorization) = authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        let request = request.body(body.map(Value::to_string).unwrap_or_default().into());
        let request = request.map_err(|_| Refusal::invalid_param("invalid `id_access_token`"))?;
        let response = self.egress.exchange(request).await.map_err(|error| {
            tracing::warn!(server = self.name, %error, "the identity server cannot be reached");
            Refusal::new(ErrorCode::ConnectionFailed, "the identity server cannot be reached")
        })?;
        Ok((response.status().as_u16(), json::parse(response.body()).unwrap_or_default()))
    }

    /// Sends a request with a user's token. Its refusal never has status 401, which would sign the client out here.
    pub(crate) async fn call(&self, path: &str, token: &str, body: Option<&Value>) -> Result<Value> {
        let (status, body) =
            self.send(&format!("{PREFIX}{path}"), Some(format!("Bearer {token}")), body).await?;
        let text = |field: &str| {
            body[field].as_str().unwrap_or_default().chars().take(MESSAGE_CHARS_MAX).collect::<String>()
        };
        match status {
            200 if body.is_object() => Ok(body),
            400..500 => {
                let message =
                    format!("the identity server has refused: {} {}", text("errcode"), text("error"));
                Err(Refusal::new(ErrorCode::ThreepidAuthFailed, message).into())
            }
            _ => Err(invalid_response().into()),
        }
    }

    /// Returns the user to whom an address is bound. The address is sent as a hash if the server supports that.
    pub(crate) async fn look_up(&self, invite: &ThirdPartyInvite) -> Result<Option<OwnedUserId>> {
        let details = self.call("/hash_details", &invite.id_access_token, None).await?;
        let pepper = details["lookup_pepper"].as_str().ok_or_else(invalid_response)?;
        let plain = format!("{} {}", invite.address.to_lowercase(), invite.medium);
        let has_hashes =
            details["algorithms"].as_array().is_some_and(|names| names.contains(&json!("sha256")));
        let (algorithm, key) =
            if has_hashes { ("sha256", token_hash(&format!("{plain} {pepper}"))) } else { ("none", plain) };
        let body = json!({ "addresses": [key], "algorithm": algorithm, "pepper": pepper });
        let found = self.call("/lookup", &invite.id_access_token, Some(&body)).await?;
        Ok(found["mappings"][&key].as_str().map(UserId::parse).transpose().map_err(|_| invalid_response())?)
    }

    /// Stores an invite. Returns its token, and the content of the event `m.room.third_party_invite`.
    pub(crate) async fn store_invite(&self, token: &str, invite: &Value) -> Result<(String, Value)> {
        let stored = self.call("/store-invite", token, Some(invite)).await?;
        let keys = stored["public_keys"].as_array().into_iter().flatten();
        let keys: Vec<Value> = keys
            .filter_map(|key| {
                let (key, url) = (key["public_key"].as_str()?, key["key_validity_url"].as_str()?);
                Some(json!({ "public_key": key, "key_validity_url": url }))
            })
            .collect();
        let mut content = keys.first().cloned().ok_or_else(invalid_response)?;
        content["display_name"] = stored["display_name"].as_str().ok_or_else(invalid_response)?.into();
        content["public_keys"] = keys.into();
        Ok((stored["token"].as_str().ok_or_else(invalid_response)?.to_owned(), content))
    }

    /// Removes a binding, with the signature of this server. Returns false if the identity server will never do that.
    pub(crate) async fn unbind(
        &self,
        engine: &Engine,
        user: &str,
        medium: &str,
        address: &str,
    ) -> Result<bool> {
        let (signer, path) = (engine.signer(), format!("{PREFIX}/3pid/unbind"));
        let body = json!({ "mxid": user, "threepid": { "medium": medium, "address": address } });
        // Identity servers expect `destination_is` where homeservers have `destination`.
        let request = json!({
            "method": "POST", "uri": path, "origin": signer.server_name(), "destination_is": self.name, "content": body,
        });
        let canonical =
            CanonicalJsonValue::try_from(request).map_err(|error| Refusal::caused_by(&error))?.to_string();
        let authorization = format!(
            "X-Matrix origin=\"{}\",key=\"{}\",sig=\"{}\",destination=\"{}\"",
            signer.server_name(),
            signer.key_id(),
            signer.sign_canonical(canonical.as_bytes()),
            self.name,
        );
        match self.send(&path, Some(authorization), Some(&body)).await?.0 {
            200 => Ok(true),
            400 | 404 | 501 => Ok(false),
            _ => Err(invalid_response().into()),
        }
    }
}
