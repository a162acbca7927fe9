//! Saving and testing the phone system that is connected by SIP.

use std::sync::Arc;

use alphorn_alert_channels::voice::AlarmNumber;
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
    feature_level::{FIFTH, FOURTH, Feature},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, json};

use crate::{access::Access, queries::Queries as _};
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
        mut settings: Option<SipSettings>,
    ) -> Result<(), Refusal> {
        let engine = self.engine.without_fallback();
        engine.check_feature(Feature { level: FOURTH, path: SETTING }).await?;
        let user = actor.user.as_ref().map(ToString::to_string).unwrap_or_default();
        let (mut action, mut sealed) = (AuditAction::new(actor, "alerts.phone_system"), None);
        let before = self.settings.voice.sip.current();
        if let Some((new, line)) = settings.as_mut().zip(before.as_ref()) {
            new.conference_lines = new.conference_lines.or(line.settings.conference_lines);
            new.further_addresses =
                new.further_addresses.take().or_else(|| line.settings.further_addresses.clone());
            new.dial_in_number = new.dial_in_number.take().or_else(|| line.settings.dial_in_number.clone());
        }

        let mut is_changed = true;
        if let Some(mut settings) = settings.map(SipSettings::checked).transpose()? {
            if settings.takes_calls()
                || settings.has_conferences()
                || !settings.excluded.is_empty()
                || !(settings.public_ip.is_empty() && settings.media_ports.is_empty())
            {
                engine.check_feature(Feature { level: FIFTH, path: SETTING }).await?;
            }
            let known = before.iter().flat_map(|line| line.settings.alarm_numbers.clone()).collect();
            settings.alarm_numbers = self.authorise(user, settings.alarm_numbers, known).await?;

            if let Some(stored) = self.settings.voice.sip.current().filter(|_| settings.password.is_none()) {
                settings.password = stored.settings.password.clone().filter(|password| !password.is_empty());
                if settings.password.is_some() && stored.settings.address != settings.address {
                    return Err(Refusal::invalid_param("the address has changed: enter the password again"));
                }
            }
            is_changed = before.is_none_or(|line| json!(line.settings) != json!(settings));
            let alarms = Vec::from_iter(
                settings.alarm_numbers.iter().map(|alarm| format!("{} {}", alarm.number, alarm.template)),
            );
            action = action
                .with("alarm_numbers", alarms)
                .with("call_back", settings.call_back)
                .with("conference_lines", settings.conference_lines.unwrap_or(0))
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

        let system = self.sip_system();
        match system.is_set_up() {
            true if is_changed => health::test(self, Channel::Voice, &system, None).await,
            true => health::check_phone_system(self, &system).await,
            false => Ok(()),
        }
    }

    /// Completes alarm numbers from the stored ones. Only somebody who can send a template decides who raises it by phone.
    async fn authorise(
        &self,
        user: String,
        mut alarms: Vec<AlarmNumber>,
        known: Vec<AlarmNumber>,
    ) -> Result<Vec<AlarmNumber>, Refusal> {
        let read = self.engine.read(move |reader| {
            let access = Access::of(reader, &user)?;
            for alarm in &mut alarms {
                let before = known.iter().find(|known| known.number == alarm.number);
                if alarm.has_pin && alarm.pin.is_none() && before.is_none() {
                    return Err(
                        Refusal::invalid_param(format!("enter the PIN of {} again", alarm.number)).into()
                    );
                }
                alarm.pin = alarm.pin.take().or_else(|| before?.pin.clone()).filter(|pin| !pin.is_empty());
                alarm.has_pin = alarm.pin.is_some();

                let unknown =
                    || Refusal::invalid_param(format!("choose the template that {} raises", alarm.number));
                let plan = reader.alert_template(&alarm.template)?.ok_or_else(unknown)?;
                let same = before.filter(|before| {
                    before.template == alarm.template
                        && before.callers == alarm.callers
                        && before.pin == alarm.pin
                });
                if same.is_none() {
                    access.check_sites(&plan)?;
                }
                if same.is_none() && !access.can_send(plan.severity, Some(&alarm.template)) {
                    return Err(Refusal::forbidden(format!(
                        "this needs the alert role sender for the template of {}",
                        alarm.number
                    ))
                    .into());
                }
                alarm.saved_by.clone_from(same.map_or(&user, |same| &same.saved_by));
            }
            Ok(alarms)
        });
        read.await
    }

    /// `None` if no system is set up.
    pub(crate) async fn test_call(&self, number: &str) -> Result<Option<TestCallResult>, Refusal> {
        let (system, now) = (self.sip_system(), self.engine.now_ms());
        if !system.is_set_up() {
            return Ok(None);
        }
        let to = parse_number(number, self.settings.country_code())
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
