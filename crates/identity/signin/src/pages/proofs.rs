//! The forms with which people prove who they are.

use crate::account_names::find_account;
use alphorn_engine::{Grant, NewAccount};
use alphorn_http::{Registration, usernames};
use alphorn_model::{
    OwnedUserId, UserId,
    fact::{Authentication, FactorKind, ProviderSession},
};

use super::{Failure, Outcome, layout::redirect};
use crate::settings::PasswordMode;
use crate::{
    context::Context,
    device_requests::Decision,
    factors::passkeys::Passkeys,
    flow::{Flow, Goal, Proof, Way},
    form::{Fields, clean},
    providers::{Provider, ProviderRequest, Visitor, accounts},
    texts::Text,
};

/// Notes that a person has proven who they are. `stamp` is that of the credentials that were checked, if any were: they
/// may have changed since.
pub(super) async fn prove(
    context: &Context,
    flow: &mut Flow,
    (user, stamp): (OwnedUserId, Option<String>),
    way: Way,
    provider: Option<ProviderSession>,
) -> Result<(), Failure> {
    let person = context.service.person(user.as_str()).await.map_err(|refusal| match refusal.code {
        alphorn_model::ErrorCode::NotFound => Failure(Text::Locked),
        _ => refusal.into(),
    })?;
    let failed_issuer = flow.failed_issuer(context.engine().now_ms());
    if way == Way::Password && !context.service.accepts_password_of(&person, failed_issuer).await {
        let is_emergency = context.service.settings.passwords == PasswordMode::Emergency;
        return Err(Failure(if is_emergency {
            Text::PasswordForEmergencies
        } else {
            Text::PasswordNotAllowed
        }));
    }
    let trusted = provider.as_ref().and_then(|session| context.service.provider(&session.issuer));
    let second_factor = matches!(way, Way::Passkey | Way::OfficerCode)
        || trusted.is_some_and(|provider| provider.settings.checks_second_factor);
    let at = context.engine().now_ms();
    let authentication = Authentication { at, second_factor, provider, app_password: false };
    let stamp = stamp.unwrap_or(person.stamp);
    flow.set_proof(Proof { user, stamp, way, authentication, by_device: None }, at);
    Ok(())
}

pub(super) async fn identify(context: &Context, flow: &mut Flow, form: &Fields) -> Result<Outcome, Failure> {
    if let Some(name) = form.get("username") {
        flow.name = clean(name, 255);
    }
    match form.text("action") {
        "provider" => return go_to_provider(context, flow, form.text("provider")).await,
        "password" => by_password(context, flow, form).await?,
        "passkey" => by_passkey(context, flow, form).await?,
        "code" => by_officer_code(context, flow, form).await?,
        "register" if flow.creates_session() => register(context, flow, form).await?,
        "create_account" if flow.creates_session() => create_account(context, flow).await?,
        "ask_device" if flow.creates_session() => {
            context.limit("device request")?;
            let app = match &flow.goal {
                Goal::Authorize(request) => request.access.name.clone(),
                _ => "Matrix".to_owned(),
            };
            flow.device_request = Some(context.service.create_device_request(app, None, context.address)?);
            "device".clone_into(&mut flow.view);
        }
        "check_device" => by_other_device(context, flow).await?,
        _ => {}
    }
    Ok(Outcome::Next)
}

/// Failed attempts look the same, whether or not the account exists.
async fn by_password(context: &Context, flow: &mut Flow, form: &Fields) -> Result<(), Failure> {
    let (counted, account) = find_account(context.engine(), &flow.name).await?;
    let mut attempt = context.app.start_login_attempt(context.address, Some(&counted))?;
    if let Some(account) = &account {
        attempt = attempt.for_account(&account.user);
    }
    let is_correct =
        attempt.verify_account_password(form.text("password").to_owned(), account.as_ref()).await?;
    let Some(account) = account.filter(|_| is_correct) else {
        let refusal = context.app.password_refusal().await;
        return Err(if refusal.extra.is_empty() { Failure(Text::WrongPassword) } else { refusal.into() });
    };
    let user = UserId::parse(&account.user).map_err(|_| Failure(Text::WrongPassword))?;
    let person = context.service.person(user.as_str()).await?;
    // In the meantime the owner may have changed the password, or the check may have replaced its hash.
    if person.account.password_hash != account.password_hash
        && !attempt.verify_again(form.text("password"), &person.account).await?
    {
        return Err(Failure(Text::WrongPassword));
    }
    attempt.record_success(user.as_str());
    prove(context, flow, (user, Some(person.stamp)), Way::Password, None).await
}

async fn by_passkey(context: &Context, flow: &mut Flow, form: &Fields) -> Result<(), Failure> {
    let passkeys = Passkeys::new(context, &flow.id).ok_or(Failure(Text::PasskeyFailed))?;
    let signer = passkeys.finish_use(form.text("state"), form.text("response")).await?;
    let (user, stamp) = signer.ok_or(Failure(Text::PasskeyFailed))?;
    prove(context, flow, (user, Some(stamp)), Way::Passkey, None).await
}

async fn by_officer_code(context: &Context, flow: &mut Flow, form: &Fields) -> Result<(), Failure> {
    let (counted, account) = find_account(context.engine(), &flow.name).await?;
    // Codes cannot be guessed. With a limit for the account, a stranger could block the last way in.
    let attempt = context.app.start_login_attempt(context.address, None)?;
    let user =
        account.and_then(|account| UserId::parse(account.user).ok()).ok_or(Failure(Text::WrongCode))?;
    let attempt = attempt.for_account(user.as_str());
    if !context.service.use_code(&user, FactorKind::OfficerCode, form.text("code")).await? {
        return Err(Failure(Text::WrongCode));
    }
    attempt.record_success(&counted);
    prove(context, flow, (user, None), Way::OfficerCode, None).await
}

async fn by_other_device(context: &Context, flow: &mut Flow) -> Result<(), Failure> {
    let request = flow.device_request.clone().ok_or(Failure(Text::Expired))?;
    context.engine().read_barrier().await?;
    let text = match context.service.device_decision(&request).await? {
        Decision::Pending => return Err(Failure(Text::NotConfirmedYet)),
        Decision::Expired => Text::Expired,
        Decision::Refused => Text::DeviceRefused,
        Decision::Granted(grant) => {
            let Grant { user, stamp, authentication, by_device, .. } = *grant;
            let proof = Proof { user, stamp, way: Way::OtherDevice, authentication, by_device };
            flow.set_proof(proof, context.engine().now_ms());
            return Ok(());
        }
    };
    flow.device_request = None;
    Err(Failure(text))
}

async fn register(context: &Context, flow: &mut Flow, form: &Fields) -> Result<(), Failure> {
    let (app, password) = (&context.app, form.text("password"));
    if !context.offers_registration() {
        return Err(Failure(Text::Failed));
    }
    context.limit("name")?;
    let (user, token) = (usernames::parse_username(app, &flow.name)?, form.text("token").trim());
    usernames::check_password(app, password)?;
    let needs_token = app.registration() != Registration::Open;
    context.limit("registration")?;
    if needs_token && !app.registration_token_valid(token).await? {
        return Err(Failure(Text::WrongCode));
    }
    usernames::check_available(app, &user).await?;
    if needs_token {
        app.engine().use_registration_token(token).await?;
    }
    let account = NewAccount { password: Some(password.to_owned()), ..NewAccount::default() };
    app.engine().account(&user).register(account).await?;
    prove(context, flow, (user, None), Way::Password, None).await
}

async fn create_account(context: &Context, flow: &mut Flow) -> Result<(), Failure> {
    let may_create =
        |issuer: &str| context.service.provider(issuer).is_some_and(|found| found.settings.create_accounts);
    let visitor = flow.visitor.clone().filter(|visitor| may_create(&visitor.session.issuer));
    let visitor = visitor.ok_or(Failure(Text::Failed))?;
    let user = accounts::create(&context.app, &visitor).await?;
    flow.visitor = None;
    prove(context, flow, (user, None), Way::Provider, Some(visitor.session)).await
}

/// CAS has no parameter for the state, but returns to the URL as it is.
pub(super) fn callback_url(context: &Context, provider: &Provider, request: &ProviderRequest) -> String {
    let query = provider.settings.cas.map(|_| format!("?state={}", request.state)).unwrap_or_default();
    format!("{}/sign-in/callback{query}", context.origin)
}

/// Returns the account of a visitor. With `may_match`, that can be one that has their username at a CAS server.
pub(super) async fn account_of(
    context: &Context,
    provider: &Provider,
    visitor: &Visitor,
    may_match: bool,
) -> Result<Option<OwnedUserId>, Failure> {
    let owner = accounts::owner(&context.app, visitor).await?;
    if owner.is_none() && may_match && provider.settings.cas.is_some_and(|cas| cas.match_usernames) {
        return Ok(accounts::match_username(context, visitor).await?);
    }
    Ok(owner)
}

/// Sends the browser to a provider, given by its index, if that responds.
pub(super) async fn go_to_provider(
    context: &Context,
    flow: &mut Flow,
    index: &str,
) -> Result<Outcome, Failure> {
    let service = &context.service;
    let provider = index
        .parse()
        .ok()
        .and_then(|index: usize| service.providers.get(index))
        .ok_or(Failure(Text::Failed))?;
    if provider.is_switched_off() {
        return Err(Failure(Text::ProviderSwitchedOff));
    }
    let asks_again = matches!(&flow.goal, Goal::Authorize(request) if request.asks_again);
    let request = ProviderRequest {
        issuer: provider.settings.issuer.clone(),
        state: service.random_id(),
        fresh_at: (asks_again || !flow.creates_session()).then(|| context.engine().now_ms()),
        asks_again,
    };
    let url = provider.authorization_url(service, &request, &callback_url(context, provider, &request)).await;
    let url = url.ok_or(Failure(Text::ProviderSilent))?;
    flow.provider_request = Some(request);
    Ok(Outcome::Detour(redirect(&url)))
}

pub(super) async fn second_factor(
    context: &Context,
    flow: &mut Flow,
    form: &Fields,
    mut proof: Proof,
) -> Result<Outcome, Failure> {
    if form.text("action") == "passkey" {
        return by_passkey(context, flow, form).await.map(|()| Outcome::Next);
    }
    let (service, code) = (&context.service, form.text("code").trim());
    let attempt = context.app.start_login_attempt(context.address, None)?.for_account(proof.user.as_str());
    let is_correct = if code.chars().filter(char::is_ascii_alphanumeric).count() == 6 {
        service.use_totp(proof.user.as_str(), code).await?
    } else {
        service.use_code(&proof.user, FactorKind::RecoveryCodes, code).await?
            || service.use_code(&proof.user, FactorKind::OfficerCode, code).await?
    };
    if !is_correct {
        return Err(Failure(Text::WrongCode));
    }
    attempt.record_success(proof.user.as_str());
    proof.authentication.second_factor = true;
    flow.proof = Some(proof);
    Ok(Outcome::Next)
}
