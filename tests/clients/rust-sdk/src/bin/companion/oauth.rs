//! Signs in as Element X does: with a QR code, or on the server's pages.
use anyhow::Result;
use futures_util::StreamExt as _;
use matrix_sdk::{
    Client,
    authentication::oauth::{
        ClientRegistrationData,
        qrcode::{LoginProgress, QrCodeData},
    },
    ruma::serde::Raw,
    utils::UrlOrQuery,
};
use serde_json::json;

use crate::print_message;

const REDIRECT: &str = "io.element.android:/";

fn registration() -> Result<ClientRegistrationData> {
    let metadata = json!({
        "application_type": "native",
        "client_name": "Element X",
        "client_uri": "https://element.io",
        "redirect_uris": [REDIRECT],
        "token_endpoint_auth_method": "none",
        "response_types": ["code"],
        "grant_types": ["authorization_code", "refresh_token", "urn:ietf:params:oauth:grant-type:device_code"],
    });
    Ok(ClientRegistrationData::new(Raw::new(&metadata)?.cast_unchecked()))
}

/// Tells the `digits` that the other device asks for.
pub async fn scan(client: &Client, code: &QrCodeData) -> Result<()> {
    let oauth = client.oauth();
    let registration = registration()?;
    let login = oauth.login_with_qr_code(Some(&registration)).scan(code);

    let mut progress = login.subscribe_to_progress();
    tokio::spawn(async move {
        while let Some(step) = progress.next().await {
            if let LoginProgress::EstablishingSecureChannel(channel) = step {
                let digits = format!("{:02}", channel.check_code.to_digit());
                print_message(&json!({ "tell": "digits", "digits": digits }));
            }
        }
    });
    Ok(login.await?)
}

/// Tells the `page` to open, and reads the address to which it redirects from standard input.
pub async fn sign_in_on_pages(client: &Client) -> Result<()> {
    let oauth = client.oauth();
    let request = oauth.login(REDIRECT.parse()?, None, Some(registration()?), None).build().await?;
    print_message(&json!({ "tell": "page", "url": request.url }));

    let mut line = String::new();
    std::io::stdin().read_line(&mut line)?;
    Ok(oauth.finish_login(UrlOrQuery::Url(line.trim().parse()?)).await?)
}
