//! The account page. Specification: Client-Server API, "Account management".

use alphorn_model::{TimestampMs, fact::FactorKind};
use alphorn_store::Device;
use axum::response::Response;
use maud::{Html, html};
use time::OffsetDateTime;

use super::{
    Failure,
    keys::Keyring,
    layout::{PATH, Page, qr_code},
};
use crate::{
    factors::{passkeys::Passkeys, totp},
    flow::Proof,
    form::clean,
    rules::Person,
    texts::Text,
};

const DEVICES_SHOWN_MAX: usize = 200;

fn date(ms: TimestampMs) -> String {
    let time =
        i64::try_from(ms / 1_000).ok().and_then(|seconds| OffsetDateTime::from_unix_timestamp(seconds).ok());
    time.map(|time| time.date().to_string()).unwrap_or_default()
}

pub(super) async fn show(
    page: Page<'_>,
    proof: &Proof,
    person: &Person,
    device: Option<&str>,
) -> Result<Response, Failure> {
    let (title, body) = match page.flow.view.as_str() {
        "totp" => (Text::AddTotp, totp_form(page, proof)),
        "password" if page.context.service.may_set_password(person) => {
            (Text::ChangePassword, password_form(page, &Keyring::of(page, proof).await?))
        }
        "deactivate" => (Text::CloseAccount, deactivation_form(page, proof)),
        "reset" => {
            let warning = html! { p { (page.text(Text::OperationResetKeys)) } p.hint { (page.text(Text::ConfirmHint)) } };
            let alternative = Keyring::of(page, proof).await?.reset_warning(page);
            (
                Text::ConfirmTitle,
                html! { (warning) (alternative) (page.action("reset_keys", Text::Confirm, "")) },
            )
        }
        "replace" => {
            let warning = html! { p { (page.text(Text::OperationResetKeys)) } p.hint { (page.text(Text::ConfirmHint)) } };
            (Text::ConfirmTitle, html! { (warning) (page.action("reset_keys", Text::Confirm, "primary")) })
        }
        _ => return overview(page, proof, person, device).await,
    };
    Ok(page.render(title, &html! { p.hint { (proof.user) } (body) (page.back()) }))
}

async fn overview(
    page: Page<'_>,
    proof: &Proof,
    person: &Person,
    device: Option<&str>,
) -> Result<Response, Failure> {
    let (service, user) = (&page.context.service, proof.user.to_string());
    let mut devices = page.context.engine().read(move |reader| Ok(reader.devices(&user)?)).await?;
    devices.sort_by_key(|found| std::cmp::Reverse(found.signed_in_at));
    let chosen = devices.iter().find(|found| Some(found.device.as_str()) == device);
    if let Some(chosen) = chosen.filter(|_| page.flow.view.is_empty()) {
        let body = html! { ul { (device_row(page, proof, chosen)) } (page.link("start", Text::YourAccount)) };
        return Ok(page.render(Text::Device, &body));
    }
    let body = html! {
        p { (proof.user) }
        h2 { (page.text(Text::Devices)) }
        p.hint { (page.text(Text::LostDevice)) }
        ul { @for device in devices.iter().take(DEVICES_SHOWN_MAX) { (device_row(page, proof, device)) } }
        h2 { (page.text(Text::SecondStep)) }
        (factors(page, proof, person))
        h2 { (page.text(Text::Account)) }
        @for (index, provider) in service.providers.iter().enumerate() {
            @if person.providers.contains(&index) {
                p { (page.with(Text::ConnectedWith, &provider.settings.name)) }
            } @else {
                (page.form("provider", &html! {
                    button name="provider" value=(index) { (page.with(Text::ConnectWith, &provider.settings.name)) }
                }))
            }
        }
        @if service.may_set_password(person) { (page.link("password", Text::ChangePassword)) }
        (page.action("keep_keys", Text::RecoveryKey, ""))
        (page.link("deactivate", Text::CloseAccount))
        (page.action("cancel", Text::Done, "primary"))
    };
    Ok(page.render(Text::YourAccount, &body))
}

fn row(page: Page<'_>, name: &str, detail: &Html, (action, id): (&str, &str), label: Text) -> Html {
    let button = html! {
        button name="id" value=(id) aria-label={ (page.text(label)) ": " (name) } { (page.text(label)) }
    };
    html! { li { div { b { bdi { (name) } } div.hint { (detail) } } (page.form(action, &button)) } }
}

fn device_row(page: Page<'_>, proof: &Proof, device: &Device) -> Html {
    let seen = page.context.app.last_seen().get(proof.user.as_str(), &device.device);
    let detail = html! {
        (page.with(Text::SignedInOn, &date(device.signed_in_at)))
        @if let Some(seen) = seen { " · " (seen.address) }
    };
    let name = clean(device.display_name.as_deref().unwrap_or(&device.device), 100);
    row(page, &name, &detail, ("sign_out", &device.device), Text::SignOut)
}

fn add_passkey(page: Page<'_>, proof: &Proof, person: &Person) -> Html {
    let passkeys = Passkeys::new(page.context, &page.flow.id);
    let ceremony = passkeys.and_then(|passkeys| passkeys.start_creation(&proof.user, &person.factors));
    page.passkey_form("add_passkey", Text::AddPasskey, ceremony)
}

fn factors(page: Page<'_>, proof: &Proof, person: &Person) -> Html {
    let codes_left = page.context.service.recovery_codes_left(proof.user.as_str(), &person.factors);
    html! {
        p.hint { (page.text(Text::SecondStepHint)) }
        ul {
            @for factor in person.factors.iter().filter(|factor| factor.is_second_factor()) {
                @let kind = page.text(if factor.kind == FactorKind::Totp { Text::Totp } else { Text::Passkey });
                @let name = if factor.name.is_empty() { kind.to_owned() } else { format!("{kind} ({})", factor.name) };
                @let added = page.with(Text::AddedOn, &date(factor.created_at));
                (row(page, &name, &added, ("remove_factor", &factor.id), Text::Remove))
            }
        }
        (add_passkey(page, proof, person))
        @if !person.factors.iter().any(|factor| factor.kind == FactorKind::Totp) { (page.link("totp", Text::AddTotp)) }
        @if person.has_second_factor() {
            p.hint { (page.with(Text::RecoveryCodesLeft, &codes_left.to_string())) }
            (page.action("recovery_codes", Text::NewRecoveryCodes, ""))
        }
    }
}

fn totp_form(page: Page<'_>, proof: &Proof) -> Html {
    let secret = page.context.service.offered_totp_secret(&page.flow.id, proof.user.as_str(), &proof.stamp);
    let escape =
        |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>().replace('+', "%20");
    let (key, issuer) = (totp::to_base32(secret), escape(&page.context.organisation().replace(':', " ")));
    let url =
        format!("otpauth://totp/{issuer}:{}?secret={key}&issuer={issuer}", escape(proof.user.localpart()));
    let fields =
        html! { (page.code_field(Text::Code, "numeric")) button.primary { (page.text(Text::Continue)) } };
    html! {
        p { (page.text(Text::TotpHint)) }
        (qr_code(&url, page.text(Text::QrCode)))
        p.key { a href=(url) { (key) } }
        (page.form("add_totp", &fields))
    }
}

/// The page for people whom a policy requires to have a second factor.
pub(super) fn enrol(page: Page<'_>, proof: &Proof, person: &Person) -> Response {
    let body = html! {
        p { (page.text(Text::SecondStepRequired)) }
        (add_passkey(page, proof, person))
        h2 { (page.text(Text::Totp)) }
        (totp_form(page, proof))
    };
    page.render(Text::SecondStep, &body)
}

pub(super) fn recovery_codes(page: Page<'_>, codes: &[String]) -> Response {
    let body = html! {
        p { (page.text(Text::RecoveryCodesHint)) }
        ul.codes { @for code in codes { li { (code) } } }
        a.button.primary href=(PATH) { (page.text(Text::CodesSaved)) }
    };
    page.render(Text::RecoveryCodes, &body)
}

fn password_form(page: Page<'_>, keyring: &Keyring) -> Html {
    let fields = html! {
        (keyring.renewal(page))
        (page.new_password_field())
        label { (page.text(Text::RepeatPassword)) input type="password" name="again" autocomplete="new-password" required; }
        label.check { input type="checkbox" name="sign_out"; (page.text(Text::SignOutEverywhere)) }
        button.primary { (page.text(Text::ChangePassword)) }
    };
    page.form("change_password", &fields)
}

fn deactivation_form(page: Page<'_>, proof: &Proof) -> Html {
    let fields = html! {
        label.check { input type="checkbox" name="erase"; (page.text(Text::Erase)) }
        label { span { (page.with(Text::TypeToConfirm, proof.user.localpart())) }
            input name="name" autocomplete="off" autocapitalize="none" spellcheck="false" required;
        }
        button.critical { (page.text(Text::CloseAccount)) }
    };
    html! { p { (page.text(Text::OperationCloseAccount)) } (page.form("deactivate", &fields)) }
}
