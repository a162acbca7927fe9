//! The API under `/_alphorn/v1/sign-in`, for the web client and for administrators.

mod passwords;
mod people;

use std::sync::Arc;

use alphorn_engine::password_resets;
use alphorn_engine::{budget::Caller, grant_of_device};
use alphorn_http::{
    ApiBuilder, App, Callers, Json, JsonBody, MaybeClient, NonGuestClient, Path, Result,
    openapi::{Empty, OperationTypes},
};
use alphorn_http::{Client, settings::DIRECTORY_UNLOCKS};
use alphorn_model::{OwnedUserId, Refusal, Role};
use axum::{Extension, Router, extract::State};
use http::Method;
use http::{HeaderMap, Uri};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use url::Url;

use crate::{SignIn, confirmation::reset_key, settings::PasswordMode};
use crate::{
    context::host_of,
    declarations::{Declaration, SignInServices},
};

const BASE: &str = "/_alphorn/v1/sign-in";

const SIGN_OUT_PURPOSE: &str = "sign-out ticket";

type Service = Extension<Arc<SignIn>>;

fn add_passwords(api: ApiBuilder) -> ApiBuilder {
    api.on_raw(
        (Method::POST, "/password-method"),
        Callers::Anyone,
        (
            "passwords.getMethod",
            "Returns how the password for a name is proved. Unknown names get the same kinds of answers.",
        ),
        &OperationTypes::of::<Empty, passwords::TypedName, passwords::PasswordMethod>(),
        passwords::method,
    )
    .on_raw(
        (Method::GET, "/app-passwords"),
        Callers::Staff,
        ("passwords.listAppPasswords", "Returns your app passwords."),
        &OperationTypes::of::<Empty, Empty, passwords::AppPasswords>(),
        passwords::list,
    )
    .on_raw(
        (Method::POST, "/app-passwords"),
        Callers::Staff,
        (
            "passwords.createAppPassword",
            "Creates a password for `m.login.password` that unlocks no messages.",
        ),
        &OperationTypes::of::<Empty, passwords::NewAppPassword, passwords::IssuedAppPassword>(),
        passwords::create,
    )
    .on_raw(
        (Method::DELETE, "/app-passwords/{id}"),
        Callers::Staff,
        ("passwords.removeAppPassword", "Removes an app password. Its devices stay signed in."),
        &OperationTypes::of::<Empty, Empty, Empty>(),
        passwords::remove,
    )
    .on_raw(
        (Method::POST, "/undo-reset"),
        Callers::Accounts,
        (
            "keys.undoReset",
            "Brings back the key backup and secret storage that an unfinished reset has removed.",
        ),
        &OperationTypes::of::<Empty, Empty, Empty>(),
        undo_reset,
    )
}

fn add_devices(api: ApiBuilder) -> ApiBuilder {
    api.on_raw(
        (Method::GET, "/options"),
        Callers::Anyone,
        ("ways.getOptions", "Returns the ways to sign in and, with an access token, what the user can do."),
        &OperationTypes::of::<Empty, Empty, Options>(),
        options,
    )
    .on_raw(
        (Method::POST, "/sign-out"),
        Callers::Secret("the sign-out ticket of a device"),
        ("devices.signOutByTicket", "Signs out the device of a ticket, without its access token."),
        &OperationTypes::of::<Empty, SignOut, Empty>(),
        sign_out,
    )
    .on_raw(
        (Method::GET, "/requests/{code}"),
        Callers::Staff,
        ("devices.getDeviceRequest", "Returns the device that shows this code and waits to be let in."),
        &OperationTypes::of::<Empty, Empty, WaitingDevice>(),
        device_request,
    )
    .on_raw(
        (Method::POST, "/requests/{code}"),
        Callers::Staff,
        ("devices.decideDeviceRequest", "Lets a waiting device in to the caller's account, or refuses it."),
        &OperationTypes::of::<Empty, DeviceDecision, Empty>(),
        decide_device_request,
    )
}

fn add_administration(api: ApiBuilder) -> ApiBuilder {
    api
.on_raw((Method::GET, "/people/{user_id}"), Callers::ADMINISTRATORS, ("people.getWays", "Returns the factors and identities of an account. For administrators."), &OperationTypes::of::<Empty, Empty, people::Ways>(), people::ways)
.on_raw((Method::POST, "/people/{user_id}/code"), Callers::Roles(&[Role::Administrator, Role::HelpDesk]), ("people.issueCode", "Issues a code that signs a person in once. Only administrators get one for the holder of a role."), &OperationTypes::of::<Empty, people::Reason, people::IssuedCode>(), people::issue_code)
.on_raw((Method::POST, "/people/{user_id}/reset"), Callers::ADMINISTRATORS, ("people.resetFactors", "Removes all passkeys, authenticator apps and codes. For administrators."), &OperationTypes::of::<Empty, people::Reason, Empty>(), people::reset)
.on_raw((Method::POST, "/identities"), Callers::ADMINISTRATORS, ("people.changeIdentities", "Links accounts to identities at a provider, or unlinks them. For administrators."), &OperationTypes::of::<Empty, people::Links, people::LinkResults>(), people::change_identities)
.on_raw((Method::GET, "/services"), Callers::ADMINISTRATORS, ("services.list", "Lists the providers and the directory, with their declared states. For administrators."), &OperationTypes::of::<Empty, Empty, SignInServices>(), services)
.on_raw((Method::PUT, "/services"), Callers::ADMINISTRATORS, ("services.declare", "Declares one of them failed, compromised or working. For administrators."), &OperationTypes::of::<Empty, Declaration, SignInServices>(), declare)
}

pub(crate) fn routes() -> Router<App> {
    let description =
        "Signing in, besides the OAuth 2.0 API of the Matrix specification. See docs/people/index.md.";
    add_administration(add_devices(add_passwords(ApiBuilder::new(BASE))))
        .finish("Alphorn sign-in API", description)
}

async fn undo_reset(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result<Json<Empty>> {
    app.engine().undo_unfinished_reset(client.user.to_string()).await?;
    Ok(Json(Empty {}))
}

async fn services(
    State(app): State<App>,
    Extension(service): Service,
    client: Client,
) -> Result<Json<SignInServices>> {
    client.require_admin()?;
    let known = service
        .providers
        .iter()
        .map(|one| (one.settings.issuer.clone(), one.settings.name.clone()))
        .collect();
    Ok(Json(SignInServices::read(&service.engine, known, app.directory().is_some()).await?))
}

async fn declare(
    app: State<App>,
    service: Service,
    client: Client,
    JsonBody(body): JsonBody<Declaration>,
) -> Result<Json<SignInServices>> {
    let (engine, actor) = (service.engine.clone(), client.actor());
    Ok(Json(services(app, service, client).await?.0.declare(&engine, actor, body).await?))
}

/// The ways to sign in.
#[derive(Default, Serialize, JsonSchema)]
struct Options {
    /// The origins at which the sign-in pages work, the public one first. Empty if the server has none.
    origins: Vec<String>,
    /// The host of this request. Passwords and one-time codes also work on the pages there.
    host: Option<String>,
    /// Whether anybody can use a password.
    passwords: bool,
    /// The names of the identity providers.
    providers: Vec<String>,
    /// Whether users can add e-mail addresses to their accounts.
    validates_addresses: bool,
    /// Whether users can reset their passwords by e-mail.
    resets_passwords: bool,
    /// Whether the caller's account has a password.
    has_password: bool,
    /// Whether the caller could not sign in while their provider or directory fails.
    lacks_second_way: bool,
    /// Whether the caller can choose a password on the account page.
    may_set_password: bool,
    /// Whether an administrator has ever set the caller's password, or made a link that does.
    password_was_reset: bool,
    /// When the caller's password was last reset by an administrator, with a link or by e-mail, in milliseconds since the Unix epoch.
    password_reset_ts: Option<u64>,
    /// Whether an administrator has set the caller's current password.
    password_is_temporary: bool,
    /// Whether the server or an administrator has seen the user's current password.
    password_seen: bool,
    /// Whether a password that the server has seen opens the user's current identity.
    keys_exposed: bool,
    /// Null unless a directory checks the user's password: whether that may unlock their history.
    directory_unlocks: Option<bool>,
    /// Whether the caller confirms sensitive actions with their password, and not on a page.
    confirms_with_password: bool,
    /// Whether the caller has just allowed a reset of their cross-signing keys.
    reset_confirmed: bool,
    /// Whether the caller can issue one-time codes.
    issues_codes: bool,
    /// The domain to which passkeys are bound, if this server can have any.
    passkey_domain: Option<String>,
    /// Signs the caller's device out, and does nothing else. A shared computer keeps it for a window that is closed.
    sign_out_ticket: Option<String>,
}

async fn options(
    State(app): State<App>,
    Extension(service): Service,
    MaybeClient(client): MaybeClient,
    (headers, uri): (HeaderMap, Uri),
) -> Result<Json<Options>> {
    let passwords = service.settings.passwords != PasswordMode::Off;
    let providers = service.providers.iter().map(|provider| provider.settings.name.clone()).collect();
    let mut options = Options { origins: service.origins(), passwords, providers, ..Options::default() };
    options.host = host_of(&headers, &uri).map(str::to_owned);
    let public_domain = || Url::parse(options.origins.first()?).ok()?.domain().map(str::to_owned);
    options.passkey_domain = service.settings.passkey_domain.clone().or_else(public_domain);
    if let Some(third_parties) = app.third_parties() {
        options.validates_addresses = third_parties.validates_addresses();
        options.resets_passwords = passwords && third_parties.resets_passwords();
    }
    if let Some(client) = client {
        let person = service.person(client.user.as_str()).await?;
        let (key, now) = (reset_key(&service, client.user.as_str()), service.engine.now_ms());
        options.has_password = passwords && person.has_password();
        options.password_was_reset = password_was_reset(&service, client.user.to_string()).await?;
        (options.password_reset_ts, options.password_is_temporary) =
            last_reset(&service, client.user.to_string()).await?;
        let (account, user) = (&person.account, client.user.to_string());
        options.password_seen = account.is_password_seen();
        options.keys_exposed =
            service.engine.read(move |reader| Ok(reader.is_identity_exposed(&user)?)).await?;
        options.directory_unlocks =
            account.has_directory_password.then(|| app.settings().boolean(DIRECTORY_UNLOCKS).unwrap_or(true));
        options.confirms_with_password = service.password_confirms(&person);
        options.reset_confirmed =
            service.engine.read(move |reader| Ok(reader.request_decision(&key, now)?.is_some())).await?;
        options.may_set_password = service.may_set_password(&person);
        let (reading, directory) = (Arc::clone(&service), app.directory());
        let ways =
            service.engine.read(move |reader| reading.ways_of(reader, directory.as_deref(), &person.account));
        options.lacks_second_way = ways.await?.lack_a_second();
        options.issues_codes = people::issues_codes(&service, &client).await?;
        options.sign_out_ticket =
            Some(service.engine.seal(SIGN_OUT_PURPOSE, &(&client.user, &client.device)));
    }
    Ok(Json(options))
}

/// Asks the audit log, because an administrator who knows the password can change everything else about the account.
async fn password_was_reset(service: &SignIn, user: String) -> std::result::Result<bool, Refusal> {
    let found = service.engine.read(move |reader| {
        Ok(reader.was_audited(&user, "people.password")?
            || reader.was_audited(&user, "people.renew_invitation")?)
    });
    found.await
}

/// Returns when the password was reset, and whether it is still an administrator's.
async fn last_reset(service: &SignIn, user: String) -> std::result::Result<(Option<u64>, bool), Refusal> {
    let found = service.engine.read(move |reader| {
        Ok((password_resets::last_reset(reader, &user)?, password_resets::is_temporary(reader, &user)?))
    });
    found.await
}

#[derive(Deserialize, JsonSchema)]
struct SignOut {
    /// The `sign_out_ticket` of the options.
    ticket: String,
}

async fn sign_out(Extension(service): Service, JsonBody(body): JsonBody<SignOut>) -> Result<Json<Empty>> {
    let ticket: Option<(OwnedUserId, String)> = service.engine.open(SIGN_OUT_PURPOSE, &body.ticket);
    let (user, device) = ticket.ok_or_else(|| Refusal::forbidden("this is not a sign-out ticket"))?;
    Caller::identify(user.as_str());
    service.engine.account(&user).log_out(device).await?;
    Ok(Json(Empty {}))
}

/// A device that waits to be let in.
#[derive(Serialize, JsonSchema)]
struct WaitingDevice {
    /// The code that it shows.
    code: String,
    /// The name that its application has given itself.
    app: String,
    /// Its IP address.
    address: String,
}

#[derive(Deserialize, JsonSchema)]
struct DeviceDecision {
    /// Whether the device is let in.
    allow: bool,
}

async fn device_request(
    State(app): State<App>,
    Extension(service): Service,
    NonGuestClient(client): NonGuestClient,
    Path(code): Path<String>,
) -> Result<Json<WaitingDevice>> {
    let request = service.find_device_request(&app, client.user.as_str(), &code).await?;
    Ok(Json(WaitingDevice { code: request.code, app: request.app, address: request.address.to_string() }))
}

async fn decide_device_request(
    State(app): State<App>,
    Extension(service): Service,
    NonGuestClient(client): NonGuestClient,
    Path(code): Path<String>,
    JsonBody(body): JsonBody<DeviceDecision>,
) -> Result<Json<Empty>> {
    if client.appservice.is_some() || client.owner.is_some() {
        return Err(Refusal::forbidden("application services and bots cannot let devices in").into());
    }
    let user = client.user.clone();
    let request = service.find_device_request(&app, user.as_str(), &code).await?;
    let (id, expires_at) = (request.id.clone(), request.expires_at);
    let grant = app
        .engine()
        .read(move |reader| grant_of_device(reader, (&client.user, &client.device), id, expires_at));
    let grant = body.allow.then_some(grant.await?);
    service.decide_device_request(&request, &user, grant).await?;
    Ok(Json(Empty {}))
}
