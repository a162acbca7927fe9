//! `POST /_matrix/client/v3/register` by an application service.
//! Specification: Application Service API, "Server admin style permissions".

use alphorn_engine::NewAccount;
use alphorn_http::{App, Result, usernames};
use alphorn_model::{ErrorCode, Refusal};
use alphorn_store::Membership;

use super::request::{RegistrationRequest, registration_response};

/// Creates an account in the application service's namespace.
pub(super) async fn register(app: &App, token: Option<String>, request: RegistrationRequest) -> Result {
    let service = app.authenticate_appservice(token).await?;
    let username =
        request.username.as_deref().ok_or_else(|| Refusal::missing_param("missing field `username`"))?;
    let user = usernames::parse_appservice_username(app, username)?;
    if !service.namespaces.contains(user.as_str())
        || app.appservices().is_reserved(user.as_str(), Some(&service.id))
    {
        let message = "username outside the application service's namespace";
        return Err(Refusal::new(ErrorCode::Exclusive, message).into());
    }
    service.identify_caller(&user);
    // The new account would inherit the rooms of a member without an account.
    let name = user.to_string();
    let rooms = app.engine().read(move |reader| Ok(reader.rooms_with_membership(&name, Membership::Join)?));
    if !rooms.await?.is_empty() {
        return Err(Refusal::new(ErrorCode::UserInUse, "the username is taken").into());
    }
    let account = NewAccount { appservice: Some(service.id.clone()), ..NewAccount::default() };
    app.engine().account(&user).register(account).await?;
    registration_response(app, &user, request.session(), request.inhibit_login == Some(true)).await
}
