//! `/_matrix/client/v3/account/3pid`, `.../add` and `.../delete`. Specification: Client-Server API, "Adding account
//! administrative contact information".

use std::sync::Arc;

use alphorn_engine::ReadError;
use alphorn_http::{App, JsonBody, JsonResponse, NonGuestClient, PeerAddr, Result, empty_object};
use alphorn_model::{Aggregate, ErrorCode, Fact, OwnedUserId, Refusal, fact::AccountFact};
use alphorn_store::Reader;
use axum::{Extension, extract::State};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::{
    bindings::{Threepid, unbind_result},
    settings::Threepids,
    validation::{Credentials, Purpose, Validation},
};

/// Most identifiers of one account.
const THREEPIDS_MAX: usize = 10;

pub(crate) async fn list(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    let name = client.user.to_string();
    let threepids = app.engine().read(move |reader| Ok(reader.threepids(&name)?)).await?;
    let threepids: Vec<_> = threepids
        .into_iter()
        .map(|(medium, address, validated_at, added_at)| {
            json!({ "medium": medium, "address": address, "validated_at": validated_at, "added_at": added_at })
        })
        .collect();
    JsonResponse::from_value(&json!({ "threepids": threepids }))
}

fn parse<T: serde::de::DeserializeOwned>(body: &Map<String, Value>) -> Result<T> {
    alphorn_http::parse_json(Value::Object(body.clone()).to_string().as_bytes())
}

fn not_validated() -> Refusal {
    Refusal::new(ErrorCode::ThreepidAuthFailed, "validated session not found")
}

pub(crate) async fn add(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    peer: PeerAddr,
    JsonBody(body): JsonBody<Map<String, Value>>,
) -> Result {
    let credentials: Credentials = parse(&body)?;
    let proof = credentials.proof(app.engine(), Purpose::Account).await?;
    let proof = proof.ok_or_else(|| not_validated().with_status(400))?;
    let completed_auth = app.require_user_auth(&client, "POST /account/3pid/add", &body, peer).await?;
    add_address(&app, Some(&client.user), &proof).await?;
    app.finish_auth(&completed_auth);
    empty_object()
}

/// `POST /account/3pid`. The specification asks for no password here, but then a stolen access token could add an address.
pub(crate) async fn add_deprecated(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    NonGuestClient(client): NonGuestClient,
    peer: PeerAddr,
    JsonBody(body): JsonBody<Map<String, Value>>,
) -> Result {
    #[derive(Deserialize)]
    struct Body {
        #[serde(alias = "threePidCreds")]
        three_pid_creds: Credentials,
    }
    let body_fields: Body = parse(&body)?;
    let proof =
        body_fields.three_pid_creds.proof(app.engine(), Purpose::Account).await?.ok_or_else(not_validated)?;
    if !service.settings.email.as_ref().is_some_and(|email| email.add_without_password) {
        app.finish_auth(&app.require_user_auth(&client, "POST /account/3pid", &body, peer).await?);
    }
    add_address(&app, Some(&client.user), &proof).await?;
    empty_object()
}

/// Returns true if the user has the address already. That of somebody else is refused.
fn check_owner(reader: &Reader<'_>, user: Option<&str>, address: &str) -> Result<bool, ReadError> {
    match reader.threepid_owner("email", address)? {
        Some(owner) if Some(owner.as_str()) != user => {
            Err(Refusal::new(ErrorCode::ThreepidInUse, "this address belongs to another account").into())
        }
        owner => Ok(owner.is_some()),
    }
}

/// Returns true if a user has validated an address since an administrator has last given them a new password.
pub(crate) fn is_validated(reader: &Reader<'_>, user: &str, address: &str) -> Result<bool, ReadError> {
    let own = reader.threepids(user)?;
    Ok(own
        .iter()
        .any(|(medium, own, validated_at, _)| medium == "email" && own == address && *validated_at > 0))
}

/// See [`alphorn_http::ThirdParties::add_address`].
pub(crate) async fn add_address(app: &App, user: Option<&OwnedUserId>, proof: &str) -> Result<()> {
    let (engine, now) = (app.engine(), app.engine().now_ms());
    let address = Validation::from_proof(engine, proof)?.address;
    let Some(user) = user.map(ToString::to_string) else {
        return Ok(engine.read(move |reader| check_owner(reader, None, &address).map(drop)).await?);
    };
    let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
        let is_own = check_owner(reader, Some(&user), &address)?;
        if is_validated(reader, &user, &address)? {
            return Ok((Vec::new(), ()));
        }
        if reader.account(&user)?.is_none_or(|account| account.deactivated) {
            return Err(Refusal::new(ErrorCode::UserDeactivated, "this account is deactivated").into());
        }
        if !is_own && reader.threepids(&user)?.len() >= THREEPIDS_MAX {
            let message = format!("an account can have at most {THREEPIDS_MAX} addresses");
            return Err(Refusal::new(ErrorCode::ThreepidDenied, message).into());
        }
        let (medium, address) = ("email".to_owned(), address.clone());
        Ok((
            vec![Fact::Account(AccountFact::ThreepidChanged { medium, address, validated_at: Some(now) })],
            (),
        ))
    });
    Ok(decision.await?)
}

/// Removes an identifier from the account, and from identity servers.
pub(crate) async fn delete(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    NonGuestClient(client): NonGuestClient,
    JsonBody(body): JsonBody<Threepid>,
) -> Result {
    let (name, medium, address) = (client.user.to_string(), body.medium.clone(), body.address.clone());
    let decision = app.engine().decide(Aggregate::User(name.clone()), move |reader| {
        let own = reader.threepids(&name)?.into_iter();
        let meant = own.filter(|own| own.0 == medium && own.1.to_lowercase() == address.to_lowercase());
        let fact =
            |(medium, address, _, _)| AccountFact::ThreepidChanged { medium, address, validated_at: None };
        Ok((meant.map(fact).map(Fact::Account).collect(), ()))
    });
    decision.await?;
    unbind_result(service.unbind(&app, client.user.as_str(), &body).await?)
}
