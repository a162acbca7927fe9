//! The last step of a flow: the consent to an app, the decision about another device, or a confirmation.

use alphorn_model::ErrorCode;
use axum::response::Response;
use http::StatusCode;
use maud::{Html, html};

use super::{
    Failure, Outcome,
    keys::Keyring,
    layout::{Page, message, redirect},
};
use crate::{
    confirmation::{self, CROSS_SIGNING, ConfirmationRequest},
    context::Context,
    flow::{Flow, Goal, Proof},
    form::{Fields, clean},
    oauth::authorize::{login_token_url, recipient, response_url},
    texts::Text,
};

pub(super) async fn show(page: Page<'_>, proof: &Proof) -> Result<Response, Failure> {
    Ok(match &page.flow.goal {
        Goal::Authorize(request) => {
            let warning = replacement(page, proof, Some(&request.access.device)).await?;
            consent(page, proof, &request.redirect_uri, Some(&request.access.name), &warning).await?
        }
        Goal::LoginToken(url) => consent(page, proof, url, None, &html! {}).await?,
        Goal::Confirm(request) if request.operation == CROSS_SIGNING => {
            let alternative = Keyring::of(page, proof).await?.reset_warning(page);
            let body =
                html! { (describe(page, request)) (alternative) (page.action("allow", Text::Confirm, "")) };
            page.render(Text::ConfirmTitle, &body)
        }
        Goal::Confirm(request) => confirm(page, request),
        Goal::Link(Some(code)) => link(page, proof, code).await?,
        Goal::Link(None) | Goal::Account(_) => ask_for_code(page, None),
    })
}

/// Warns if the new session would replace a device of the account.
async fn replacement(page: Page<'_>, proof: &Proof, device: Option<&str>) -> Result<Html, Failure> {
    let Some(device) = device.filter(|_| proof.by_device.is_none()) else { return Ok(html! {}) };
    let name = page.context.service.device_name(proof.user.as_str(), device).await?;
    Ok(html! { @if let Some(name) = name { p.notice { (page.with(Text::ReplacesDevice, &name)) } } })
}

/// Names who receives the code, because an app can call itself anything.
async fn consent(
    page: Page<'_>,
    proof: &Proof,
    url: &str,
    name: Option<&str>,
    warning: &Html,
) -> Result<Response, Failure> {
    let keyring = Keyring::of(page, proof).await?;
    let recipient = recipient(url);
    // The scheme of an installed app is its id.
    let app =
        recipient.split_once(":/").filter(|(_, path)| !path.starts_with('/') && !path.contains([':', '.']));

    let body = html! {
        @if let Some((id, _)) = app { p { (page.with(Text::ConsentToApp, id)) } }
        @else { p { (page.with(Text::Consent, &recipient)) } }
        dl {
            dt { (page.text(Text::Account)) } dd { (proof.user) }
            @if let Some(name) = name { dt { (page.text(Text::AppCallsItself)) } dd { bdi { (name) } } }
        }
        (warning)
        p.hint { (page.text(Text::ConsentHint)) }
        @if keyring.has_recovery_key() { (keyring.recovery_key(page)) }
        (page.action("allow", Text::Allow, "primary"))
        (page.action("cancel", Text::Cancel, ""))
    };
    Ok(page.render(Text::ConsentTitle, &body))
}

/// Says what a device wants confirmed.
pub(super) fn describe(page: Page<'_>, request: &ConfirmationRequest) -> Html {
    let what = match request.operation.as_str() {
        CROSS_SIGNING => Text::OperationResetKeys,
        "POST /account/password" => Text::OperationPassword,
        "POST /account/deactivate" => Text::OperationCloseAccount,
        "POST /login/get_token" => Text::OperationNewDevice,
        operation if operation.starts_with("PUT /moves/departure ") => Text::OperationMoveAway,
        operation if operation.starts_with("PUT /moves/arrival ") => Text::OperationMoveHere,
        operation if operation.contains("devices") => Text::OperationSignOut,
        _ => Text::OperationOther,
    };
    let other_account = request.operation.rsplit(' ').next().unwrap_or_default();
    html! {
        p { b { @if page.text(what).contains("{}") { (page.with(what, other_account)) } @else { (page.text(what)) } } }
        dl {
            dt { (page.text(Text::Account)) } dd { (request.user) }
            dt { (page.text(Text::Device)) } dd { bdi { (request.device_name) } }
        }
        p.hint { (page.text(Text::ConfirmHint)) }
    }
}

fn confirm(page: Page<'_>, request: &ConfirmationRequest) -> Response {
    let body = html! {
        (describe(page, request))
        (page.action("allow", Text::Confirm, "primary"))
        (page.action("cancel", Text::Cancel, ""))
    };
    page.render(Text::ConfirmTitle, &body)
}

fn ask_for_code(page: Page<'_>, error: Option<Text>) -> Response {
    let fields = html! {
        @if let Some(error) = error { p.notice role="alert" { (page.text(error)) } }
        (page.code_field(Text::DeviceCode, "text"))
        button.primary { (page.text(Text::Continue)) }
    };
    page.render(
        Text::LinkTitle,
        &html! { (page.form("link_code", &fields)) (page.action("cancel", Text::Cancel, "")) },
    )
}

async fn link(page: Page<'_>, proof: &Proof, code: &str) -> Result<Response, Failure> {
    let context = page.context;
    let request = match context.service.find_device_request(&context.app, proof.user.as_str(), code).await {
        Err(refusal) if refusal.code == ErrorCode::NotFound => {
            return Ok(ask_for_code(page, Some(Text::WrongCode)));
        }
        request => request?,
    };
    let warning = replacement(page, proof, request.device.as_deref()).await?;
    let is_near =
        alphorn_engine::budget::network(request.address) == alphorn_engine::budget::network(context.address);
    let body = html! {
        p { (page.text(Text::LinkHint)) }
        p.code { (request.code) }
        dl {
            dt { (page.text(Text::Account)) } dd { (proof.user) }
            dt { (page.text(Text::AppCallsItself)) } dd { bdi { (request.app) } }
            dt { (page.text(Text::Address)) }
            dd { (request.address) " · " (page.text(if is_near { Text::SameNetwork } else { Text::OtherNetwork })) }
        }
        (warning)
        (page.action("allow", Text::LetIn, "primary"))
        (page.action("refuse", Text::Refuse, ""))
    };
    Ok(page.render(Text::LinkTitle, &body))
}

/// Ends a flow: with a proof, the client receives its code; without one, the person has cancelled.
pub(super) fn finish(page: Page<'_>, proof: Option<&Proof>) -> Result<Outcome, Failure> {
    let (engine, flow) = (page.context.engine(), page.flow);
    let grant = proof.map(|proof| flow.grant(proof, engine.now_ms()));
    let url = match (&flow.goal, grant) {
        // Before that, no page has shown where the browser would go.
        (Goal::Authorize(request), grant) if request.is_web_client || flow.proof.is_some() => {
            response_url(engine, request, grant)
        }
        (Goal::LoginToken(url), Some(grant)) => login_token_url(engine, url, &grant),
        _ => {
            return Ok(Outcome::End(message(
                page.context,
                flow.language,
                StatusCode::OK,
                Text::Done,
                Text::ClosePage,
                "",
            )));
        }
    };
    let response = redirect(&url.ok_or(Failure(Text::Failed))?);
    Ok(if proof.is_some() { Outcome::Grant(response) } else { Outcome::End(response) })
}

pub(super) async fn act(
    context: &Context,
    flow: &mut Flow,
    form: &Fields,
    proof: &Proof,
) -> Result<Outcome, Failure> {
    let (service, action) = (&context.service, form.text("action"));
    match (&flow.goal, action) {
        (Goal::Authorize(_) | Goal::LoginToken(_), "allow") => finish(Page { context, flow }, Some(proof)),
        (Goal::Link(_), "link_code") => {
            flow.goal = Goal::Link(Some(clean(form.text("code"), 20)));
            Ok(Outcome::Next)
        }
        (Goal::Link(Some(code)), "allow" | "refuse") => {
            let request = service.find_device_request(&context.app, proof.user.as_str(), code).await?;
            let grant = (action == "allow").then(|| flow.grant(proof, context.engine().now_ms()));
            let title = if grant.is_some() { Text::DeviceLetIn } else { Text::DeviceRefused };
            service.decide_device_request(&request, &proof.user, grant).await?;
            let response = message(context, flow.language, StatusCode::OK, title, Text::ClosePage, "");
            Ok(if action == "allow" { Outcome::Grant(response) } else { Outcome::End(response) })
        }
        (Goal::Confirm(request), "allow") => {
            confirmation::confirm(context.engine(), &proof.user, request.key.clone()).await?;
            Ok(Outcome::End(message(
                context,
                flow.language,
                StatusCode::OK,
                Text::Confirmed,
                Text::ClosePage,
                "",
            )))
        }
        _ => Ok(Outcome::Next),
    }
}
