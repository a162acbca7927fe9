//! `GET` and `PUT /_matrix/client/v1/admin/lock/{userId}` and `/admin/suspend/{userId}`.
//! Specification: "Account locking", "Account suspension".

use alphorn_engine::Admin;
use alphorn_http::{App, Client, JsonBody, JsonResponse, Path, Result};
use alphorn_model::{OwnedUserId, Refusal, fact::Actor};
use alphorn_store::Account;
use axum::extract::State;
use serde::Deserialize;
use serde_json::json;

/// Checks the permission first, so that other users do not learn whether an account exists.
fn check(app: &App, client: &Client, user: &OwnedUserId) -> Result<()> {
    client.require_admin()?;
    if user.server_name() != app.engine().server_name() {
        return Err(Refusal::invalid_param("the user id belongs to another server").into());
    }
    Ok(())
}

async fn read_account(app: &App, client: &Client, user: OwnedUserId) -> Result<Account> {
    check(app, client, &user)?;
    let account = app.engine().read(move |reader| Ok(reader.account(user.as_str())?)).await?;
    let account = account.filter(|account| !account.deactivated);
    let account = account.ok_or_else(|| Refusal::not_found("user not found"))?;
    if account.admin {
        return Err(Refusal::forbidden("administrators cannot be locked or suspended").into());
    }
    Ok(account)
}

fn admin(app: &App, client: &Client) -> Admin {
    app.engine().admin(Actor::person(client.user.clone(), &client.device))
}

#[derive(Deserialize)]
pub(super) struct Lock {
    locked: bool,
}

/// `GET /admin/lock/{userId}`: returns whether an account is locked.
pub(super) async fn locked(State(app): State<App>, client: Client, Path(user): Path<OwnedUserId>) -> Result {
    JsonResponse::from_value(&json!({ "locked": read_account(&app, &client, user).await?.locked }))
}

/// `PUT /admin/lock/{userId}`: locks or unlocks an account.
pub(super) async fn lock(
    State(app): State<App>,
    client: Client,
    Path(user): Path<OwnedUserId>,
    JsonBody(Lock { locked }): JsonBody<Lock>,
) -> Result {
    check(&app, &client, &user)?;
    admin(&app, &client).set_locked(&user, locked).await?;
    JsonResponse::from_value(&json!({ "locked": locked }))
}

#[derive(Deserialize)]
pub(super) struct Suspension {
    suspended: bool,
}

/// `GET /admin/suspend/{userId}`: returns whether an account is suspended.
pub(super) async fn suspended(
    State(app): State<App>,
    client: Client,
    Path(user): Path<OwnedUserId>,
) -> Result {
    JsonResponse::from_value(&json!({ "suspended": read_account(&app, &client, user).await?.suspended }))
}

/// `PUT /admin/suspend/{userId}`: suspends an account or ends the suspension.
pub(super) async fn suspend(
    State(app): State<App>,
    client: Client,
    Path(user): Path<OwnedUserId>,
    JsonBody(Suspension { suspended }): JsonBody<Suspension>,
) -> Result {
    check(&app, &client, &user)?;
    admin(&app, &client).set_suspended(&user, suspended).await?;
    JsonResponse::from_value(&json!({ "suspended": suspended }))
}
