//! `.../requestToken`, and the link in the e-mail. A request stores nothing: the link contains it, sealed. Only a
//! confirmation is appended to the log, so that every node knows it. Responses are the same whether or not an account has
//! the address. Specification: "Account registration", "Password management", "Adding account administrative contact
//! information".

use std::sync::Arc;

use alphorn_engine::{Engine, budget::Subject, credentials_stamp, token_hash};
use alphorn_http::{App, JsonBody, JsonResponse, MaybeClient, PeerAddr, Query, Result};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal, TimestampMs, alert::Language, fact::SignInFact,
    text::normalize_user_name,
};
use axum::{
    Extension,
    extract::State,
    response::{IntoResponse as _, Response},
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use http::{HeaderMap, StatusCode, header};
use maud::{DOCTYPE, Html, html};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    settings::{EmailSettings, Mail, Requirement, Threepids, VALIDATION_MS},
    texts::{Text, language_of},
};

pub(crate) const PATH: &str = "/_matrix/client/unstable/io.alphorn/email";

const LINK_PURPOSE: &str = "address link";
const PROOF_PURPOSE: &str = "address proof";

const ADDRESS_BYTES_MAX: usize = 254;

const STYLE: &str = ":root{color-scheme:light dark}body{font:1.1rem/1.5 system-ui,sans-serif;max-width:32rem;\
    margin:3rem auto;padding:0 1rem}button{font:inherit;padding:.6rem 1.2rem}";

/// What an address is validated for. A validation for one purpose is useless for the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Purpose {
    Account,
    Registration,
    Password,
}

impl Purpose {
    const fn texts(self) -> (Text, Text) {
        match self {
            Self::Password => (Text::ResetTitle, Text::ResetRequest),
            Self::Account | Self::Registration => (Text::AddressTitle, Text::AddressRequest),
        }
    }
}

/// A request for the validation of an address.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Validation {
    key: String,
    purpose: Purpose,
    pub(crate) address: String,
    /// For a new password: stands for the account and its credentials at the time of the request.
    pub(crate) account: Option<String>,
    expires_at: TimestampMs,
}

impl Validation {
    pub(crate) fn from_proof(engine: &Engine, proof: &str) -> Result<Self> {
        Ok(engine.open(PROOF_PURPOSE, proof).ok_or_else(|| Refusal::internal())?)
    }
}

/// The session of a validation, as a client names it.
#[derive(Deserialize)]
pub(crate) struct Credentials {
    sid: String,
    client_secret: String,
}

fn keyed_hash(engine: &Engine, values: &serde_json::Value) -> String {
    URL_SAFE_NO_PAD.encode(*engine.signer().secrets().derive(&format!("address validation {values}")))
}

impl Credentials {
    fn key(&self, engine: &Engine, purpose: Purpose) -> String {
        keyed_hash(engine, &json!(["key", purpose, self.sid, self.client_secret]))
    }

    /// Returns the proof of the address, if its owner has confirmed this session.
    pub(crate) async fn proof(&self, engine: &Engine, purpose: Purpose) -> Result<Option<String>> {
        let (key, now) = (self.key(engine, purpose), engine.now_ms());
        // The link may have led to another node.
        engine.read_barrier().await?;
        Ok(engine.read(move |reader| Ok(reader.request_decision(&key, now)?)).await?)
    }
}

/// Returns what changes when an account gets another password or second factor.
pub(crate) fn account_stamp(
    reader: &alphorn_store::Reader<'_>,
    user: &str,
) -> Result<String, alphorn_engine::ReadError> {
    Ok(token_hash(&format!("{user} {}", credentials_stamp(reader, user)?)))
}

#[derive(Deserialize)]
pub(crate) struct Request {
    client_secret: String,
    send_attempt: u64,
    email: Option<String>,
    country: Option<String>,
    phone_number: Option<String>,
}

impl Request {
    fn check(&self) -> Result<()> {
        let is_allowed = |character: char| character.is_ascii_alphanumeric() || ".=_-".contains(character);
        let secret = &self.client_secret;
        if secret.is_empty() || secret.len() > 255 || !secret.chars().all(is_allowed) {
            let message = "`client_secret` must be 1 to 255 of the characters a-z, A-Z, 0-9 and .=_-";
            return Err(Refusal::invalid_param(message).into());
        }
        if self.email.is_none() && (self.country.is_none() || self.phone_number.is_none()) {
            return Err(Refusal::missing_param("missing `email`, or `country` and `phone_number`").into());
        }
        Ok(())
    }
}

/// Returns an address as it is stored. Quoted parts and routes are refused, because they could name another mailbox.
fn parse_address(text: &str) -> Option<String> {
    let address = normalize_user_name(text);
    let (name, domain) = address.split_once('@')?;
    let is_made_of = |part: &str, others: &str| {
        part.split('.')
            .all(|word| !word.is_empty() && word.chars().all(|c| c.is_alphanumeric() || others.contains(c)))
    };
    let is_valid = address.len() <= ADDRESS_BYTES_MAX
        && is_made_of(name, "#$&'*+-/=?^_`{|}~")
        && is_made_of(domain, "-");
    is_valid.then_some(address)
}

/// Returns the mailbox by which e-mails are counted: `anna+1@` and `an.na@` often lead to that of `anna@`.
fn mailbox(address: &str) -> String {
    let (name, domain) = address.split_once('@').unwrap_or_default();
    format!("{}@{domain}", name.split('+').next().unwrap_or_default().replace('.', ""))
}

fn organisation(app: &App) -> String {
    app.settings().string("organisation_name").unwrap_or_else(|| app.engine().server_name().to_string())
}

fn unsupported(purpose: Purpose) -> Result {
    let code = if purpose == Purpose::Account {
        ErrorCode::ThreepidMediumNotSupported
    } else {
        ErrorCode::ThreepidDenied
    };
    Err(Refusal::new(code, "this server does not validate such addresses for this purpose").into())
}

pub(crate) async fn for_phone_of_account(JsonBody(request): JsonBody<Request>) -> Result {
    request.check()?;
    unsupported(Purpose::Account)
}

pub(crate) async fn for_phone(JsonBody(request): JsonBody<Request>) -> Result {
    request.check()?;
    unsupported(Purpose::Registration)
}

pub(crate) async fn for_account(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    client: Result<MaybeClient>,
    (peer, headers): (PeerAddr, HeaderMap),
    JsonBody(request): JsonBody<Request>,
) -> Result {
    let client = client.ok().and_then(|client| client.0).filter(|client| !client.guest);
    let caller =
        client.map_or_else(|| Subject::address(peer.ip()), |client| Subject::User(client.user.to_string()));
    service.request_token(&app, Purpose::Account, caller, language_of(&headers), request).await
}

pub(crate) async fn for_password(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    (peer, headers): (PeerAddr, HeaderMap),
    JsonBody(request): JsonBody<Request>,
) -> Result {
    service
        .request_token(&app, Purpose::Password, Subject::address(peer.ip()), language_of(&headers), request)
        .await
}

pub(crate) async fn for_registration(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    (peer, headers): (PeerAddr, HeaderMap),
    JsonBody(request): JsonBody<Request>,
) -> Result {
    service
        .request_token(
            &app,
            Purpose::Registration,
            Subject::address(peer.ip()),
            language_of(&headers),
            request,
        )
        .await
}

impl Threepids {
    async fn request_token(
        &self,
        app: &App,
        purpose: Purpose,
        caller: Subject,
        language: Language,
        request: Request,
    ) -> Result {
        request.check()?;
        let is_offered = |email: &&EmailSettings| match purpose {
            Purpose::Account => true,
            Purpose::Registration => {
                email.registration != Requirement::Off
                    && app.registration() == alphorn_http::Registration::Open
            }
            Purpose::Password => email.password_reset,
        };
        let Some(email) = self.settings.email.as_ref().filter(is_offered).filter(|email| email.can_send())
        else {
            return unsupported(purpose);
        };
        let address = request.email.as_deref().and_then(parse_address);
        let address = address.ok_or_else(|| Refusal::invalid_param("`email` is not an e-mail address"))?;
        let domain = address.rsplit('@').next().unwrap_or_default();
        if !email.domains.is_empty()
            && !email.domains.iter().any(|allowed| allowed.eq_ignore_ascii_case(domain))
        {
            return Err(
                Refusal::new(ErrorCode::ThreepidDenied, "addresses of this domain are not allowed").into()
            );
        }
        let (engine, now) = (app.engine(), app.engine().now_ms());
        let (owned, is_reset) = (address.clone(), purpose == Purpose::Password);
        let account = engine.read(move |reader| {
            let owner = reader.threepid_owner("email", &owned)?.filter(|_| is_reset);
            owner.map(|user| account_stamp(reader, &user)).transpose()
        });
        let account = account.await?;
        let sid = keyed_hash(engine, &json!(["sid", purpose, address, request.client_secret]));
        if self.attempts.with(&sid, now, |sent| *sent >= request.send_attempt) != Some(true) {
            let is_stranger = !matches!(caller, Subject::User(_));
            app.limits().check("validation mail", caller)?;
            app.limits().check("validation mail to address", Subject::User(mailbox(&address)))?;
            if is_stranger {
                app.limits().check("validation mail of strangers", Subject::Unauthenticated)?;
            }
            let key =
                Credentials { sid: sid.clone(), client_secret: request.client_secret }.key(engine, purpose);
            let validation = Validation { key, purpose, address, account, expires_at: now + VALIDATION_MS };
            if !email.send(mail(app, email, language, validation)).await {
                return Err(Refusal::new(ErrorCode::ConnectionFailed, "the e-mail could not be sent").into());
            }
            self.attempts.put(sid.clone(), request.send_attempt, now);
        }
        JsonResponse::from_value(&json!({ "sid": sid }))
    }
}

fn mail(app: &App, email: &EmailSettings, language: Language, validation: Validation) -> Mail {
    let (title, request) = validation.purpose.texts();
    let link = format!("{}{PATH}?token={}", email.base_url, app.engine().seal(LINK_PURPOSE, &validation));
    let body = format!(
        "{} {}\r\n\r\n{link}\r\n\r\n{}\r\n",
        request.in_language(language).replacen("{}", &organisation(app), 1),
        Text::OpenLink.in_language(language),
        Text::Otherwise.in_language(language),
    );
    Mail { address: validation.address, subject: title.in_language(language).to_owned(), body }
}

#[derive(Deserialize)]
pub(crate) struct Link {
    #[serde(default)]
    token: String,
}

impl Link {
    fn open(&self, engine: &Engine) -> Option<Validation> {
        engine.open::<Validation>(LINK_PURPOSE, &self.token).filter(|link| link.expires_at > engine.now_ms())
    }
}

/// `GET` of the link. Mail filters open links, so a person has to press a button.
pub(crate) async fn open_link(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    (peer, headers): (PeerAddr, HeaderMap),
    Query(link): Query<Link>,
) -> Response {
    let has_button = service.settings.email.as_ref().is_none_or(|email| email.confirm_with_button);
    let validation = link.open(app.engine()).filter(|link| has_button || link.purpose == Purpose::Password);
    let Some(validation) = validation else { return confirm(State(app), (peer, headers), Query(link)).await };
    let (language, (title, request)) = (language_of(&headers), validation.purpose.texts());
    let body = html! {
        p { b { (validation.address) } }
        p { (request.in_language(language).replacen("{}", &organisation(&app), 1)) " " (Text::Otherwise.in_language(language)) }
        form method="post" { button { (Text::Confirm.in_language(language)) } }
    };
    page(language, StatusCode::OK, title, &body)
}

/// `POST` of the link.
pub(crate) async fn confirm(
    State(app): State<App>,
    (peer, headers): (PeerAddr, HeaderMap),
    Query(link): Query<Link>,
) -> Response {
    let (language, validation) = (language_of(&headers), link.open(app.engine()));
    let title = validation.as_ref().map_or(Purpose::Account, |validation| validation.purpose).texts().0;
    let (status, text) = match validation {
        None => (StatusCode::BAD_REQUEST, Text::Expired),
        Some(validation) => match record(&app, peer, validation).await {
            Ok(()) => (StatusCode::OK, Text::Confirmed),
            Err(_) => (StatusCode::SERVICE_UNAVAILABLE, Text::Unavailable),
        },
    };
    page(language, status, title, &html! { p { (text.in_language(language)) } })
}

async fn record(app: &App, peer: PeerAddr, validation: Validation) -> Result<()> {
    app.limits().check("validation link", Subject::address(peer.ip()))?;
    let (engine, now) = (app.engine(), app.engine().now_ms());
    let (key, decision) = (validation.key.clone(), engine.seal(PROOF_PURPOSE, &validation));
    let opener = engine.clone();
    let decided = engine.decide(Aggregate::Server, move |reader| {
        let mut facts = Vec::new();
        if let Some(proof) = reader.request_decision(&key, now)? {
            let earlier = opener.open::<Validation>(PROOF_PURPOSE, &proof);
            // A client can use the same secret for a later reset.
            if earlier
                .is_none_or(|it| it.account == validation.account || it.expires_at >= validation.expires_at)
            {
                return Ok((facts, ()));
            }
            facts.push(Fact::SignIn(SignInFact::ConfirmationUsed { key: key.clone() }));
        }
        let fact = SignInFact::RequestDecided {
            key: key.clone(),
            decision: decision.clone(),
            expires_at: now + VALIDATION_MS,
        };
        facts.push(Fact::SignIn(fact));
        Ok((facts, ()))
    });
    Ok(decided.await?)
}

fn page(language: Language, status: StatusCode, title: Text, body: &Html) -> Response {
    let page = html! {
        (DOCTYPE)
        html lang=(language.code()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title.in_language(language)) }
                style { (STYLE) }
            }
            body { main { h1 { (title.in_language(language)) } (body) } }
        }
    };
    let policy = "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'";
    let headers = [
        (header::CONTENT_SECURITY_POLICY, policy),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (status, headers, axum::response::Html(page.into_string())).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_names_one_mailbox() {
        assert_eq!(parse_address(" Anna.B+x@Example.org").as_deref(), Some("anna.b+x@example.org"));
        for text in
            ["", "anna", "@a.org", "a@", "a@b@c.org", "a%b.org@c.org", "a@b.org\r\nBcc: c", "\"a\"@b.org"]
        {
            assert_eq!(parse_address(text), None, "{text}");
        }
        assert_eq!(mailbox("an.na+1@example.org"), "anna@example.org");
    }
}
