//! The mail server and the SMS gateway that administrators enter.

use std::sync::Arc;

use alphorn_alert_channels::sms::report::CALLBACK_PATH;
use alphorn_http::{ApiBuilder, Callers, Result, openapi::Empty};
use alphorn_mail::form::MailServerSettings;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::request::{Request, Session};
use crate::{
    access::{needs, require},
    provider_setup::{SetupObstacle, TestFailure},
    providers::{
        slot::{ProviderForm, Slot},
        sms_form::SmsGatewaySettings,
    },
};

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    api.on_request(
        Method::GET,
        "/providers",
        Callers::ADMINISTRATORS,
        ("channels.getProviders", "Returns the saved mail server and SMS gateway, without their secrets."),
        show,
    )
    .on_request(
        Method::PUT,
        "/providers/email",
        Callers::ADMINISTRATORS,
        (
            "channels.saveMailServer",
            "Sends a test message through a mail server, and saves it if that works.",
        ),
        |Request { session, body, .. }: Request<(), Empty, Trial<MailServerSettings>>| {
            save(Arc::clone(&session.alerts.settings.mail_slot), session, body)
        },
    )
    .on_request(
        Method::DELETE,
        "/providers/email",
        Callers::ADMINISTRATORS,
        ("channels.removeMailServer", "Removes the saved mail server."),
        |Request { session, .. }: Request| remove(Arc::clone(&session.alerts.settings.mail_slot), session),
    )
    .on_request(
        Method::PUT,
        "/providers/sms",
        Callers::ADMINISTRATORS,
        (
            "channels.saveSmsGateway",
            "Sends a test message through an SMS gateway, and saves it if that works.",
        ),
        |Request { session, body, .. }: Request<(), Empty, Trial<SmsGatewaySettings>>| {
            save(Arc::clone(&session.alerts.settings.sms_slot), session, body)
        },
    )
    .on_request(
        Method::DELETE,
        "/providers/sms",
        Callers::ADMINISTRATORS,
        ("channels.removeSmsGateway", "Removes the saved SMS gateway."),
        |Request { session, .. }: Request| remove(Arc::clone(&session.alerts.settings.sms_slot), session),
    )
}

/// What administrators have entered for a channel.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "{F}State")]
struct SlotState<F> {
    /// What is saved. It is not used while the configuration has such a provider.
    settings: Option<F>,
    /// Why what is saved cannot be used, in English. `settings` is null then.
    error: Option<String>,
    /// Why nothing can be saved.
    obstacle: Option<SetupObstacle>,
}

/// The providers that administrators enter.
#[derive(Serialize, JsonSchema)]
struct SavedProviders {
    email: SlotState<MailServerSettings>,
    sms: SlotState<SmsGatewaySettings>,
    /// The URL to which an SMS gateway reports, without its token.
    callback_url: String,
    /// The country of numbers in national format, such as `41`.
    country_code: Option<u16>,
}

/// A provider, and where its test message goes.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "{F}Trial")]
struct Trial<F> {
    settings: F,
    /// An e-mail address, or a phone number.
    test_to: String,
}

/// What has become of a provider.
#[derive(Serialize, JsonSchema)]
struct TrialResult {
    /// Whether it has accepted the test message, and is in use now. Otherwise, nothing has changed.
    saved: bool,
    failure: Option<TestFailure>,
}

async fn require_administrator(session: &Session) -> Result<()> {
    session.read(|_, access| Ok(require(access.can_set_up_devices(), needs::ADMIN)?)).await
}

fn state<F: ProviderForm>(session: &Session, slot: &Slot<F>) -> SlotState<F> {
    SlotState {
        settings: slot.saved.current().map(|entered| entered.form.clone().without_secrets()),
        error: slot.saved.error(),
        obstacle: session.alerts.setup_obstacle(slot),
    }
}

async fn show(Request { session, .. }: Request) -> Result<SavedProviders> {
    require_administrator(&session).await?;

    let settings = &session.alerts.settings;
    Ok(SavedProviders {
        email: state(&session, &settings.mail_slot),
        sms: state(&session, &settings.sms_slot),
        callback_url: format!("{}{CALLBACK_PATH}", settings.base_url),
        country_code: settings.country_code(),
    })
}

async fn save<F: ProviderForm>(slot: Arc<Slot<F>>, session: Session, trial: Trial<F>) -> Result<TrialResult> {
    require_administrator(&session).await?;
    session.limit("alert setup")?;

    let saving = session.alerts.save_provider(session.actor(), &slot, trial.settings, &trial.test_to);
    let failure = Box::pin(saving).await?;
    Ok(TrialResult { saved: failure.is_none(), failure })
}

async fn remove<F: ProviderForm>(slot: Arc<Slot<F>>, session: Session) -> Result<Empty> {
    require_administrator(&session).await?;
    session.limit("alert setup")?;

    session.alerts.remove_provider(session.actor(), &slot).await?;
    Ok(Empty {})
}
