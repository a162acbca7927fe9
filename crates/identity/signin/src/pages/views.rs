//! The pages on which people prove who they are.

use alphorn_http::Registration;
use alphorn_model::fact::FactorKind;
use axum::response::Response;
use maud::{Html, html};

use super::{
    Failure,
    layout::{Page, qr_code},
};
use crate::{
    device_requests::DeviceRequest,
    factors::passkeys::Passkeys,
    flow::{Goal, Proof},
    form::encode,
    providers::{Visitor, accounts},
    rules::Person,
    settings::PasswordMode,
    texts::Text,
};

pub(super) async fn identify(page: Page<'_>) -> Result<Response, Failure> {
    let flow = page.flow;
    Ok(match (flow.view.as_str(), &flow.visitor, &flow.device_request) {
        ("first", Some(visitor), _) => first_visit(page, visitor).await?,
        ("device", _, Some(request)) => other_device(page, request),
        ("code", ..) => officer_code(page),
        ("register", ..) if page.context.offers_registration() && flow.creates_session() => register(page),
        _ => sign_in(page),
    })
}

fn username_field(page: Page<'_>) -> Html {
    html! {
        label { (page.text(Text::Username))
            input name="username" value=(page.flow.name) autocomplete="username" autocapitalize="none" spellcheck="false" required;
        }
    }
}

/// Returns true if the browser uses an address that providers and passkeys do not know.
fn is_at_other_address(page: Page<'_>) -> bool {
    let is_known =
        |uri: &str| page.context.service.origins().iter().any(|origin| uri == format!("{origin}/"));
    matches!(&page.flow.goal, Goal::Authorize(request) if request.is_web_client && !is_known(&request.redirect_uri))
}

fn use_passkey(page: Page<'_>) -> Html {
    if is_at_other_address(page) {
        return html! { p.hint { a href=(page.context.public) { (page.with(Text::OnlyAtPublicAddress, &page.context.public)) } } };
    }
    let ceremony = Passkeys::new(page.context, &page.flow.id).and_then(|passkeys| passkeys.start_use());
    page.passkey_form("passkey", Text::UsePasskey, ceremony)
}

fn sign_in(page: Page<'_>) -> Response {
    let (flow, service) = (page.flow, &page.context.service);
    let has_providers = !service.providers.is_empty() && !is_at_other_address(page);
    let is_web_client = matches!(&flow.goal, Goal::Authorize(request) if request.is_web_client);
    let password = html! {
        (username_field(page))
        label { (page.text(Text::Password)) input type="password" name="password" autocomplete="current-password" required; }
        (page.password_notices())
        button.primary[!has_providers] { (page.text(Text::SignIn)) }
    };
    let body = html! {
        @if flow.visitor.is_some() { p { (page.text(Text::JoinSignIn)) } }
        @else if !flow.creates_session() { p { (page.text(Text::ProveFirst)) } }
        @for (index, provider) in service.providers.iter().enumerate().filter(|_| has_providers) {
            (page.form("provider", &html! {
                button.primary name="provider" value=(index) { (page.with(Text::ContinueWith, &provider.settings.name)) }
            }))
        }
        @if service.settings.passwords != PasswordMode::Off { (page.form("password", &password)) }
        h2 { (page.text(Text::OtherWays)) }
        (use_passkey(page))
        @if flow.creates_session() && flow.visitor.is_none() {
            // The web client's own code also brings the keys of earlier messages.
            @if is_web_client { a.button href="/#/phone" { (page.text(Text::UseOtherDevice)) } }
            @else { (page.action("ask_device", Text::UseOtherDevice, "")) }
        }
        @if let Goal::Link(code) = &flow.goal {
            a.button href={ "/settings/security?" (encode(&[("link", code.as_deref().unwrap_or_default())])) } {
                (page.text(Text::ConfirmInWebClient))
            }
        }
        (page.link("code", Text::UseOfficerCode))
        @if page.context.offers_registration() && flow.creates_session() { (page.link("register", Text::CreateAccount)) }
        @if is_web_client { (page.action("cancel", Text::Back, "plain")) }
    };
    page.render(Text::SignIn, &body)
}

fn officer_code(page: Page<'_>) -> Response {
    let fields = html! {
        (username_field(page))
        (page.code_field(Text::Code, "text"))
        button.primary { (page.text(Text::SignIn)) }
    };
    let body = html! { p { (page.text(Text::OfficerCodeHint)) } (page.form("code", &fields)) (page.back()) };
    page.render(Text::OneTimeCode, &body)
}

fn other_device(page: Page<'_>, request: &DeviceRequest) -> Response {
    let url = format!("{}/settings/security?link={}", page.context.origin, request.code);
    let body = html! {
        p { (page.text(Text::OtherDeviceHint)) }
        (qr_code(&url, page.text(Text::QrCode)))
        p.code { (request.code) }
        (page.action("check_device", Text::HaveConfirmed, "primary"))
        (page.back())
    };
    page.render(Text::UseOtherDevice, &body)
}

fn register(page: Page<'_>) -> Response {
    let fields = html! {
        (username_field(page))
        (page.new_password_field())
        @if page.context.app.registration() != Registration::Open {
            label { (page.text(Text::InvitationCode)) input name="token" autocomplete="off" autocapitalize="none" required; }
        }
        button.primary { (page.text(Text::CreateAccount)) }
    };
    page.render(
        Text::CreateAccount,
        &html! { (page.form("register", &fields)) (page.link("start", Text::HaveAccount)) },
    )
}

async fn first_visit(page: Page<'_>, visitor: &Visitor) -> Result<Response, Failure> {
    let provider = page.context.service.provider(&visitor.session.issuer);
    let may_create =
        page.flow.creates_session() && provider.is_some_and(|found| found.settings.create_accounts);
    let user = accounts::free_user_id(&page.context.app, visitor).await?;
    let body = html! {
        p { (page.with(Text::FirstVisit, &visitor.name)) }
        @if may_create {
            p { (page.with(Text::NewAccountWillBe, user.as_str())) }
            (page.action("create_account", Text::CreateAccount, "primary"))
        } @else {
            p { (page.text(Text::AskAdministrator)) }
        }
        (page.link("start", Text::HaveAccount))
    };
    Ok(page.render(Text::Welcome, &body))
}

pub(super) fn join(page: Page<'_>, proof: &Proof, visitor: &Visitor) -> Response {
    let provider = page.context.service.provider(&visitor.session.issuer);
    let body = html! {
        dl {
            dt { (provider.map_or("", |provider| provider.settings.name.as_str())) }
            dd { bdi { (visitor.name) } " (" bdi { (visitor.username) } ")" }
            dt { (page.text(Text::Account)) } dd { (proof.user) }
        }
        p.hint { (page.text(Text::JoinHint)) }
        (page.action("join", Text::Connect, "primary"))
        (page.action("skip", Text::DoNotConnect, ""))
    };
    page.render(Text::JoinTitle, &body)
}

pub(super) fn second_factor(page: Page<'_>, person: &Person) -> Response {
    let has = |kind: FactorKind| person.factors.iter().any(|factor| factor.kind == kind);
    let fields =
        html! { (page.code_field(Text::Code, "text")) button.primary { (page.text(Text::Continue)) } };
    let body = html! {
        @if has(FactorKind::Passkey) { (use_passkey(page)) }
        @if has(FactorKind::Totp) { p { (page.text(Text::EnterTotp)) } }
        p.hint { (page.text(Text::EnterRecoveryCode)) }
        (page.form("second_factor", &fields))
    };
    page.render(Text::SecondStep, &body)
}
