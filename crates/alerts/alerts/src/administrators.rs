//! Alerts that tell the administrators of a problem of the server itself.

use alphorn_alert_tables::prelude::*;
use alphorn_engine::AdministratorAlerts;
use alphorn_model::{
    Aggregate, Refusal,
    alert::{Language, Severity, Target},
};
use futures_util::future::BoxFuture;

use crate::{
    automatic::{call_for_one, raising},
    link::{ID_CHARS, short_hash},
    plan::TARGETS_MAX,
    service::Alerts,
};

impl Alerts {
    /// Alerts the administrators by chat, and by e-mail if none of them accepts. An alert with the same `key` is raised
    /// only once.
    ///
    /// # Errors
    /// If nothing can be written.
    pub async fn alert_administrators(&self, key: &str, title: &str, text: &str) -> Result<(), Refusal> {
        let (id, sender) = (short_hash(&format!("server {key}"), ID_CHARS), self.user.to_string());
        let (language, now) = (self.settings.language, self.engine.now_ms());
        let (title, text) = (title.to_owned(), text.to_owned());
        let engine = self.engine.without_fallback();
        let decision = engine.decide(Aggregate::Alert(id.clone()), move |reader| {
            let administrators = reader.administrators(TARGETS_MAX)?;
            if administrators.is_empty() || reader.alert(&id)?.is_some() {
                return Ok((Vec::new(), ()));
            }
            let duty_officer = administrators.first().cloned();
            let audience = administrators.into_iter().map(Target::Person).collect();
            let mut plan = call_for_one(Severity::Urgent, language, &title, &text, audience);
            plan.duty_officer = duty_officer;
            plan.steps.iter_mut().for_each(|step| step.sms = false);
            Ok((raising(reader, &id, sender.clone(), plan, false, now)?, ()))
        });
        decision.await
    }
}

impl AdministratorAlerts for Alerts {
    fn language(&self) -> Language {
        self.settings.language
    }

    fn alert<'a>(
        &'a self,
        key: &'a str,
        title: &'a str,
        text: &'a str,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        Box::pin(self.alert_administrators(key, title, text))
    }
}
