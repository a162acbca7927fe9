//! `POST /oauth2/token`, `/oauth2/device` and `/oauth2/revoke`. Specification: Client-Server API, "Login flows", "Token
//! revocation".

use alphorn_engine::{Grant, budget::Caller, token_hash};
use alphorn_http::{ApiError, Json};
use alphorn_model::{ErrorCode, Refusal, UserId, secret};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    authorize::{CODE_PURPOSE, Code},
    clients::{CODE_GRANT, Client, DEVICE_GRANT, REFRESH_GRANT},
    error::OAuthError,
    id_token,
    refresh::{self, RefreshToken},
};
use crate::{
    context::Context,
    device_requests::{Decision, DeviceRequest, REQUEST_MS},
    flow::Access,
    form::{Fields, clean},
    settings::WEB_CLIENT,
};

const DEVICE_CODE_PURPOSE: &str = "device code";
const DEVICE_ID_CHARS: usize = 12;
const POLL_SECONDS: u64 = 2;

type OAuthResult = Result<Json<Value>, OAuthError>;

#[derive(Serialize, Deserialize)]
struct DeviceCode {
    request: DeviceRequest,
    access: Access,
}

pub(super) async fn post(context: Context, form: Result<Fields, ApiError>) -> OAuthResult {
    let form = form.map_err(|error| error.0)?;
    match form.text("grant_type") {
        CODE_GRANT => by_code(&context, &form).await,
        DEVICE_GRANT => by_device_code(&context, &form).await,
        REFRESH_GRANT => refresh::refresh(&context, &form).await.map(Json),
        _ => Err(OAuthError::new("unsupported_grant_type", "unsupported `grant_type`")),
    }
}

async fn by_code(context: &Context, form: &Fields) -> OAuthResult {
    let code: Option<Code> = context.engine().open(CODE_PURPOSE, form.text("code"));
    let code = code.ok_or_else(|| OAuthError::invalid_grant("unknown code"))?;
    let verifier = form.text("code_verifier");
    if !(43..=128).contains(&verifier.len()) || token_hash(verifier) != code.challenge {
        return Err(OAuthError::invalid_grant("wrong `code_verifier`"));
    }
    if form.text("redirect_uri") != code.redirect_uri {
        return Err(OAuthError::invalid_grant("wrong `redirect_uri`"));
    }
    create_session(context, form, code.grant, code.access).await
}

async fn by_device_code(context: &Context, form: &Fields) -> OAuthResult {
    let code: Option<DeviceCode> = context.engine().open(DEVICE_CODE_PURPOSE, form.text("device_code"));
    let code = code.ok_or_else(|| OAuthError::invalid_grant("unknown code"))?;
    if context.limit("sign-in page").is_err() {
        return Err(OAuthError::new("slow_down", "too many requests"));
    }
    match context.service.device_decision(&code.request).await? {
        Decision::Pending => Err(OAuthError::new("authorization_pending", "nobody has decided yet")),
        Decision::Expired => Err(OAuthError::new("expired_token", "the code has expired")),
        Decision::Refused => Err(OAuthError::new("access_denied", "the user has refused")),
        Decision::Granted(grant) => create_session(context, form, *grant, code.access).await,
    }
}

async fn create_session(context: &Context, form: &Fields, grant: Grant, mut access: Access) -> OAuthResult {
    let (client_id, user) = (form.text("client_id"), grant.user.clone());
    if token_hash(client_id) != access.client {
        return Err(OAuthError::invalid_grant("the code belongs to another client"));
    }
    // A session replaces the device with its id. That takes more than the access token of another device.
    if grant.by_device.is_some()
        && context.service.device_name(user.as_str(), &access.device).await?.is_some()
    {
        if client_id != WEB_CLIENT {
            return Err(OAuthError::invalid_grant("the device id is in use"));
        }
        access.device = secret::uppercase(context.engine().entropy(), DEVICE_ID_CHARS);
    }
    let own_name = form.get("io.alphorn.device_name").filter(|_| client_id == WEB_CLIENT);
    let name = clean(own_name.unwrap_or(&access.name), 100);
    let first = RefreshToken::first(&grant, &access.device);
    let (session, refresh_key) = first.issue(&context.service, &context.service.random_id());
    let used =
        context.engine().use_grant(grant, &session, Some(name), Some((access.client.clone(), refresh_key)));
    used.await.map_err(|refusal| match refusal.code {
        ErrorCode::UserLocked => OAuthError::invalid_grant(&refusal.message),
        _ => refusal.into(),
    })?;
    let mut response = refresh::token_response(&session);
    response["scope"] = access.scope().into();
    response["io.alphorn.user_id"] = user.as_str().into();
    response["io.alphorn.device_id"] = access.device.as_str().into();
    if access.openid {
        response["id_token"] =
            id_token::issue(context, user.as_str(), client_id, access.nonce.as_deref()).into();
    }
    Ok(Json(response))
}

/// RFC 8628, section 3.1.
pub(super) async fn request_for_device(context: Context, form: Fields) -> OAuthResult {
    let client = Client::find(&context, form.text("client_id"))?;
    if !client.has_device_grant {
        return Err(OAuthError::new("unauthorized_client", "the client has not registered this grant type"));
    }
    let access = client.access(form.text("client_id"), form.text("scope"))?;
    context.limit("device request")?;
    let request =
        context.service.create_device_request(client.name, Some(access.device.clone()), context.address)?;
    let (code, page) = (request.code.clone(), format!("{}/link", context.public));
    Ok(Json(json!({
        "device_code": context.engine().seal(DEVICE_CODE_PURPOSE, &DeviceCode { request, access }),
        "verification_uri_complete": format!("{page}?user_code={code}"),
        "verification_uri": page,
        "user_code": code,
        "expires_in": REQUEST_MS / 1_000,
        "interval": POLL_SECONDS,
    })))
}

/// Signs out the device of a token, for any caller. Unknown tokens are accepted (RFC 7009, section 2.2).
pub(super) async fn revoke(context: Context, form: Fields) -> OAuthResult {
    let token = form.get("token").ok_or_else(|| OAuthError::new("invalid_request", "missing `token`"))?;
    let (engine, hash) = (context.engine(), token_hash(token));
    let refresh_token = RefreshToken::open(engine, token);
    context.limit("sign-in page")?;
    engine.read_barrier().await?;
    let owner = engine.read(move |reader| match refresh_token {
        Some(token) => Ok(token.session(reader)?.map(|_| (token.user, token.device))),
        None => Ok(reader.token_owner(&hash)?.map(|owner| (owner.user, owner.device))),
    });
    if let Some((user, device)) = owner.await? {
        Caller::identify(&user);
        let user = UserId::parse(user).map_err(|error| Refusal::caused_by(&error))?;
        engine.account(&user).log_out(device).await?;
    }
    Ok(Json(json!({})))
}
