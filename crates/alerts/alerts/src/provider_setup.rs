//! Trying, saving and removing the mail server and the SMS gateway that administrators enter.

use alphorn_alert_channels::provider::{Provider, ProviderError, test_message, with_timeout};
use alphorn_host::{premises, setting_maps};
use alphorn_http::settings::PHONE_COUNTRY;
use alphorn_mail::saved::ensure;
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::Channel,
    fact::{Actor, AdministrationFact, AlertProgressFact, AuditAction},
    feature_level::{Feature, SIXTH},
    phone,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, json};

use crate::{
    commands::{audit, conflict},
    health::{error_text, record_test},
    locations::provider_id,
    providers::{
        failure::TestCause,
        slot::{ProviderForm, Slot},
    },
    service::Alerts,
};

/// The path at which the command line asks for a test message.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/test_message";

/// Why administrators cannot enter a provider.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SetupObstacle {
    /// The configuration has one, which wins.
    InFile,
    /// `alerts.allow_device_setup` is off.
    NotAllowed,
    /// Messages contain links, and `public_base_url` is not set.
    NoBaseUrl,
}

/// Why a provider has not accepted a test message.
#[derive(Serialize, JsonSchema)]
pub(crate) struct TestFailure {
    cause: TestCause,
    /// The error, in English.
    detail: String,
}

/// The result of a test message that the command line has asked for.
#[derive(Serialize, Deserialize)]
pub(crate) struct SavedProviderTest {
    pub(crate) name: String,
    pub(crate) error: Option<String>,
}

impl Alerts {
    pub(crate) fn setup_obstacle<F: ProviderForm>(&self, slot: &Slot<F>) -> Option<SetupObstacle> {
        if slot.is_in_file {
            Some(SetupObstacle::InFile)
        } else if !self.settings.allows_device_setup {
            Some(SetupObstacle::NotAllowed)
        } else {
            self.settings.base_url.is_empty().then_some(SetupObstacle::NoBaseUrl)
        }
    }

    /// Sends a test message through a provider, and saves it if it accepts that. So a mistake never replaces one that works.
    pub(crate) async fn save_provider<F: ProviderForm>(
        &self,
        actor: Actor,
        slot: &Slot<F>,
        form: F,
        test_to: &str,
    ) -> Result<Option<TestFailure>, Refusal> {
        match self.setup_obstacle(slot) {
            Some(SetupObstacle::InFile) => {
                return Err(conflict("the configuration file sets this channel up"));
            }
            Some(SetupObstacle::NoBaseUrl) => return Err(conflict("this needs `public_base_url`")),
            Some(SetupObstacle::NotAllowed) | None => self.settings.check_device_setup()?,
        }
        let engine = self.engine.without_fallback();
        engine.check_feature(Feature { level: SIXTH, path: F::SETTING }).await?;

        let form = form.completed(slot.saved.current().as_ref().map(|stored| &stored.form))?;
        ensure(
            form.prefixes().iter().all(|prefix| self.settings.file_allows_sms(prefix)),
            "`alerts.sms_prefixes` in the configuration file does not allow all of these numbers",
        )?;
        let provider = form.provider(&form.client(&self.settings.base_url)?);
        let to = self.test_recipient(&form, test_to)?;

        let mut action = AuditAction::new(actor, F::ACTION).on_target(provider.host());
        if !form.prefixes().is_empty() {
            action = action.with("numbers", form.prefixes().to_vec());
        }
        if let Err(error) = self.try_provider(&*provider, &to).await {
            action.refused = Some("M_CONNECTION_FAILED".to_owned());
            engine.append_facts(Aggregate::Server, vec![audit(action)]).await?;
            return Ok(Some(TestFailure { cause: TestCause::of(&error), detail: describe(&form, &error) }));
        }

        let is_other_host = provider.host() != slot.host();
        self.store_provider(slot, Some(&form), is_other_host, action).await?;
        if is_other_host && F::CHANNEL == Channel::Sms {
            // The messages that the previous gateway has lost do not count against this one.
            self.record(vec![AlertProgressFact::TextDelivered { provider: F::NAME.to_owned() }]).await?;
        }
        record_test(&self.engine, (F::CHANNEL, F::NAME), true, None).await?;
        Ok(None)
    }

    pub(crate) async fn remove_provider<F: ProviderForm>(
        &self,
        actor: Actor,
        slot: &Slot<F>,
    ) -> Result<(), Refusal> {
        self.engine.without_fallback().check_feature(Feature { level: SIXTH, path: F::SETTING }).await?;
        let action = AuditAction::new(actor, F::ACTION).with("removed", true);
        self.store_provider(slot, None, true, action).await
    }

    /// Changes the setting. Whether the previous host works without the Internet says nothing about another one.
    async fn store_provider<F: ProviderForm>(
        &self,
        slot: &Slot<F>,
        form: Option<&F>,
        is_other_host: bool,
        action: AuditAction,
    ) -> Result<(), Refusal> {
        let (engine, id) = (self.engine.without_fallback(), provider_id(F::CHANNEL, slot));
        let sealed = form.map(|form| engine.seal(F::SETTING, form));
        let country_code = form.and_then(F::country_code);

        let decision = engine.decide(Aggregate::Server, move |reader| {
            let mut changes = Map::from_iter([(F::SETTING.to_owned(), json!(sealed))]);
            changes.extend(country_code.map(|code| (PHONE_COUNTRY.to_owned(), code.into())));
            let mut locations = setting_maps::read(reader, premises::SETTING)?;
            if is_other_host && locations.remove(&id).is_some() {
                changes.insert(premises::SETTING.to_owned(), locations.into());
            }
            let changed = Fact::Administration(AdministrationFact::SettingsChanged { changes });
            Ok((vec![changed, audit(action.clone())], ()))
        });
        decision.await
    }

    fn test_recipient<F: ProviderForm>(&self, form: &F, text: &str) -> Result<String, Refusal> {
        if F::CHANNEL == Channel::Email {
            ensure(alphorn_mail::parse_address(text.trim()).is_ok(), "enter an e-mail address for the test")?;
            return Ok(text.trim().to_owned());
        }

        let country = &self.settings.country;
        let country_code = country.configured.or_else(|| form.country_code()).or_else(|| country.code());
        let number =
            phone::parse(text, country_code).map_err(|error| Refusal::invalid_param(error.to_string()))?;
        ensure(
            form.prefixes().iter().any(|prefix| number.starts_with(prefix)),
            "the number for the test is not among the allowed numbers",
        )?;
        Ok(number)
    }

    /// The budget does not limit this, so that a provider can be replaced during a large incident.
    async fn try_provider(&self, provider: &dyn Provider, to: &str) -> Result<(), ProviderError> {
        let message = test_message(self.engine.entropy(), self.settings.language, to);
        with_timeout(provider.send(&message)).await
    }

    /// Sends a test message to an e-mail address or a number. `None` if no saved provider is in force for it.
    pub(crate) async fn test_saved_provider(&self, to: &str) -> Result<Option<SavedProviderTest>, Refusal> {
        if to.contains('@') {
            self.test_slot(&self.settings.mail_slot, to).await
        } else {
            self.test_slot(&self.settings.sms_slot, to).await
        }
    }

    async fn test_slot<F: ProviderForm>(
        &self,
        slot: &Slot<F>,
        to: &str,
    ) -> Result<Option<SavedProviderTest>, Refusal> {
        let Some(entered) = slot.in_force() else { return Ok(None) };
        let to = self.test_recipient(&entered.form, to)?;

        let error = self.try_provider(slot, &to).await.err();
        let error = error.map(|error| describe(&entered.form, &error));
        record_test(&self.engine, (F::CHANNEL, F::NAME), true, error.clone()).await?;
        Ok(Some(SavedProviderTest { name: F::NAME.to_owned(), error }))
    }
}

/// A server can repeat the password in its reply.
fn describe(form: &impl ProviderForm, error: &ProviderError) -> String {
    let text = error.to_string();
    error_text(&form.password().map_or_else(|| text.clone(), |password| text.replace(password, "…")))
}
