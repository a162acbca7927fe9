//! Registration with the dummy stage, as clients do, and through Synapse's admin endpoint with a shared
//! secret.
use anyhow::{Context, Result, bail, ensure};
use hmac::{Hmac, Mac};
use matrix_sdk::{
    Client, reqwest,
    ruma::{
        UserId,
        api::client::{
            account::register,
            uiaa::{AuthData, Dummy},
        },
        api::error::ErrorKind,
    },
};
use serde_json::{Value, json};
use sha1::Sha1;

use crate::device::{Account, Environment, build_client};

/// Registers through the client API: the first request returns the flows, the second completes the dummy
/// stage.
///
/// # Errors
/// If the server offers no dummy flow or refuses the registration.
pub async fn register(environment: &Environment, name: &str, password: &str) -> Result<Account> {
    let client = build_client(environment, &environment.stores.join(format!("{name}-registration"))).await?;
    let mut request = register::v3::Request::new();
    request.username = Some(name.to_owned());
    request.password = Some(password.to_owned());
    request.inhibit_login = true;

    let refusal = match client.matrix_auth().register(request.clone()).await {
        Ok(_) => bail!("registration without any authentication stage was accepted"),
        Err(error) => error,
    };
    let info =
        refusal.as_uiaa_response().with_context(|| format!("expected 401 with flows, got: {refusal}"))?;
    ensure!(
        info.flows.iter().any(|flow| flow.stages.iter().all(|stage| stage.as_str() == "m.login.dummy")),
        "no flow with only m.login.dummy: {:?}",
        info.flows
    );
    let mut dummy = Dummy::new();
    dummy.session = info.session.clone();
    request.auth = Some(AuthData::Dummy(dummy));
    let response = client.matrix_auth().register(request).await.context("POST /register")?;
    ensure!(response.access_token.is_none(), "inhibit_login was ignored");
    Ok(Account { name: name.to_owned(), password: password.to_owned(), user_id: response.user_id })
}

/// Registers like Synapse's `register_new_matrix_user`: with a nonce, and an HMAC of the fields.
///
/// # Errors
/// If the server refuses the registration.
pub async fn register_with_secret(
    environment: &Environment,
    secret: &str,
    name: &str,
    password: &str,
) -> Result<Account> {
    let url = format!("{}/_synapse/admin/v1/register", environment.url);
    let http = reqwest::Client::new();
    let nonce = http.get(&url).send().await?.error_for_status()?.text().await?;
    let nonce: Value = serde_json::from_str(&nonce).context("the nonce is not JSON")?;
    let nonce = nonce["nonce"].as_str().context("no nonce in the response")?;
    let mut mac = Hmac::<Sha1>::new_from_slice(secret.as_bytes())?;
    mac.update([nonce, name, password, "notadmin"].join("\0").as_bytes());
    let mac: String = mac.finalize().into_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
    let body = json!({"nonce": nonce, "username": name, "password": password, "admin": false, "mac": mac});
    let response = http.post(&url).body(body.to_string()).send().await?;
    let status = response.status();
    let response = response.text().await?;
    let response: Value =
        serde_json::from_str(&response).with_context(|| format!("{status}, not JSON: {response}"))?;
    ensure!(status.is_success(), "{status}: {response}");
    let user_id = response["user_id"].as_str().context("no user_id in the response")?;
    Ok(Account { name: name.to_owned(), password: password.to_owned(), user_id: UserId::parse(user_id)? })
}

/// Signs in to an account of the web client, with its password and with an app password.
///
/// # Errors
/// If one of them is refused.
pub async fn both_passwords(environment: &Environment, name: &str) -> Result<()> {
    // What a browser derives from "zwölf Tannen".
    const SECRET: &str =
        "$alphorn1$00000000000000000000000000000000$Q8ssTePGL7AW7j4RaMgv+HdseAKHXhRuOuOqyYqbFVI=";
    let post = async |path: &str, token: &Value, body: Value| {
        let mut request =
            reqwest::Client::new().post(format!("{}{path}", environment.url)).body(body.to_string());
        if let Some(token) = token.as_str() {
            request = request.bearer_auth(token);
        }
        anyhow::Ok(serde_json::from_str::<Value>(&request.send().await?.error_for_status()?.text().await?)?)
    };
    let body = json!({"username": name, "password": SECRET, "auth": {"type": "m.login.dummy"}});
    let session = post("/_matrix/client/v3/register", &Value::Null, body).await?;
    let body = json!({"name": "SDK", "auth": {"type": "m.login.password", "user": name, "password": SECRET}});
    let created = post("/_alphorn/v1/sign-in/app-passwords", &session["access_token"], body).await?;
    for (store, password) in
        [("app", created["password"].as_str().context("no app password")?), ("own", "zwölf Tannen")]
    {
        let client = build_client(environment, &environment.stores.join(store)).await?;
        client.matrix_auth().login_username(name, password).send().await?;
    }
    Ok(())
}

/// Checks that a login with a wrong password is refused with `M_FORBIDDEN`.
///
/// # Errors
/// If the login is accepted, or refused for another reason.
pub async fn wrong_password(environment: &Environment, account: &Account) -> Result<()> {
    let client: Client = build_client(environment, &environment.stores.join("wrong-password")).await?;
    match client.matrix_auth().login_username(&account.name, "not the password").send().await {
        Ok(_) => bail!("the wrong password was accepted"),
        Err(error) => {
            ensure!(
                matches!(error.client_api_error_kind(), Some(ErrorKind::Forbidden)),
                "expected M_FORBIDDEN, got {error}"
            );
            Ok(())
        }
    }
}

/// Checks that a username that is taken is refused with `M_USER_IN_USE`.
///
/// # Errors
/// If the registration is accepted, or refused for another reason.
pub async fn taken_name(environment: &Environment, account: &Account) -> Result<()> {
    match register(environment, &account.name, "another password").await {
        Ok(_) => bail!("the same name was registered twice"),
        Err(error) => {
            let text = format!("{error:#}");
            ensure!(text.contains("M_USER_IN_USE"), "expected M_USER_IN_USE, got {text}");
            Ok(())
        }
    }
}
