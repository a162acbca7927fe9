//! Saving and testing the phone system that is connected by SIP.

use std::sync::Arc;

use alphorn_alert_channels::{
    phone_numbers::parse_number,
    provider::{Provider as _, test_message, with_timeout},
    voice::{PhoneSystem, SETTING, SipSettings},
};
use alphorn_alert_tables::prelude::*;
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::Channel,
    fact::{Actor, AdministrationFact, AuditAction},
    feature_level::{FOURTH, Feature},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, json};

use crate::{
    commands::{audit, conflict},
    health::{self, ordinary_budget, usage_fact},
    service::Alerts,
};

/// The path at which the command line asks for a test call.
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/test_call";

/// The result of a test call.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct TestCallResult {
    /// Why the phone did not ring. Null if it did.
    pub(crate) error: Option<String>,
}

impl Alerts {
    pub(crate) fn sip_system(&self) -> PhoneSystem {
        PhoneSystem::Sip(Arc::clone(&self.settings.voice.sip))
    }

    /// Saves and checks the system, or removes it.
    pub(crate) async fn save_phone_system(
        &self,
        actor: Actor,
        settings: Option<SipSettings>,
    ) -> Result<(), Refusal> {
        let engine = self.engine.without_fallback();
        engine.check_feature(Feature { level: FOURTH, path: SETTING }).await?;
        let (mut action, mut sealed) = (AuditAction::new(actor, "alerts.phone_system"), None);
        if let Some(mut settings) = settings.map(SipSettings::checked).transpose()? {
            if let Some(stored) = self.settings.voice.sip.current().filter(|_| settings.password.is_none()) {
                settings.password = stored.settings.password.clone().filter(|password| !password.is_empty());
                if settings.password.is_some() && stored.settings.address != settings.address {
                    return Err(Refusal::invalid_param("the address has changed: enter the password again"));
                }
            }
            action = action
                .on_target(&settings.address)
                .with("numbers", [&settings.extensions[..], &settings.prefixes].concat());
            sealed = Some(engine.signer().secrets().seal(
                SETTING,
                json!(settings).to_string().as_bytes(),
                engine.entropy(),
            ));
        }
        let changes = Map::from_iter([(SETTING.to_owned(), json!(sealed))]);
        let facts =
            vec![Fact::Administration(AdministrationFact::SettingsChanged { changes }), audit(action)];
        engine.decide(Aggregate::Server, move |_| Ok((facts.clone(), ()))).await?;
        if self.sip_system().is_set_up() {
            health::test(self, Channel::Voice, &self.sip_system(), None).await
        } else {
            Ok(())
        }
    }

    /// `None` if no system is set up.
    pub(crate) async fn test_call(&self, number: &str) -> Result<Option<TestCallResult>, Refusal> {
        let (system, now) = (self.sip_system(), self.engine.now_ms());
        if !system.is_set_up() {
            return Ok(None);
        }
        let to = parse_number(number, self.settings.country_code)
            .map_err(|error| Refusal::invalid_param(error.to_string()))?;
        if !system.allows(&to) {
            return Ok(Some(TestCallResult {
                error: Some(format!("{to} is not among the numbers that may be called")),
            }));
        }
        let used = self.engine.read(move |reader| Ok(reader.used_alert_budget(Channel::Voice, now)?)).await?;
        if used >= ordinary_budget(&self.settings.voice.route) {
            return Err(conflict("the remaining budget is reserved for critical alerts"));
        }
        let result =
            with_timeout(system.send(&test_message(self.engine.entropy(), self.settings.language, &to)))
                .await;
        self.record(vec![usage_fact(Channel::Voice, &system, std::slice::from_ref(&result))]).await?;
        Ok(Some(TestCallResult { error: result.err().map(|error| error.to_string()) }))
    }
}
