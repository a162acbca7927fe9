//! Alerts that tell the administrators of a problem of the server itself.

use std::collections::BTreeSet;

use alphorn_alert_tables::prelude::*;
use alphorn_engine::AdministratorAlerts;
use alphorn_model::alert::Ending;
use alphorn_model::{
    Aggregate, Refusal,
    alert::{Language, Severity, Target},
};
use futures_util::future::BoxFuture;

use crate::{access::officers, automatic::closing};
use crate::{
    automatic::{call_for_one, raising},
    link::{ID_CHARS, short_hash},
    plan::TARGETS_MAX,
    service::Alerts,
};

fn alert_id(key: &str) -> String {
    short_hash(&format!("server {key}"), ID_CHARS)
}

impl Alerts {
    /// Alerts the administrators by chat, and by e-mail if none of them accepts. An alert with the same `key` is raised
    /// only once.
    ///
    /// # Errors
    /// If nothing can be written.
    pub async fn alert_administrators(&self, key: &str, title: &str, text: &str) -> Result<(), Refusal> {
        let (id, sender) = (alert_id(key), self.user.to_string());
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

    fn end<'a>(&'a self, key: &'a str, note: &'a str) -> BoxFuture<'a, Result<bool, Refusal>> {
        let (id, note, now) = (alert_id(key), note.to_owned(), self.engine.now_ms());
        Box::pin(self.engine.decide(Aggregate::Alert(id.clone()), move |reader| {
            let is_open = reader.alert(&id)?.is_some_and(|alert| alert.is_open(now));
            Ok((if is_open { closing(&id, Ending::Ended, &note, now).1 } else { Vec::new() }, is_open))
        }))
    }

    fn inform<'a>(
        &'a self,
        key: &'a str,
        text: &'a str,
        with_officers: bool,
    ) -> BoxFuture<'a, Result<(), Refusal>> {
        Box::pin(async move {
            let people = self.read(move |reader| {
                let officers = if with_officers { officers(reader)? } else { Vec::new() };
                Ok(BTreeSet::from_iter([reader.administrators(TARGETS_MAX)?, officers].concat()))
            });
            for user in people.await? {
                self.tell(&user, &alert_id(key), text).await?;
            }
            Ok(())
        })
    }
}
