//! Requests to call a telephone. They only put it on the log, from which the dispatcher dials.

use std::sync::Arc;

use alphorn_alert_channels::phone_numbers::parse_number;
use alphorn_alert_tables::prelude::*;
use alphorn_alerts::people::{Person, is_active, profile_text};
use alphorn_engine::ReadError;
use alphorn_http::Client;
use alphorn_meetings::telephones::{refusal, unavailable};
use alphorn_model::Refusal;
use alphorn_model::alert::Language;
use alphorn_model::fact::Actor;
use alphorn_model::form::check_line;
use alphorn_model::telephone::{Telephone, TelephoneOrigin};
use alphorn_model::work_profile::{EXTENSION, PHONE};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::queries::Queries as _;
use crate::service::Conferences;

/// Whom to call: either a number or a colleague.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct Callee {
    /// Chosen by the caller. A repeated request with the same id makes no further call.
    transaction_id: String,
    /// An extension or an outside number.
    number: Option<String>,
    /// A colleague, who is called at the extension, or else at the phone number of the profile.
    user_id: Option<String>,
}

fn actor(client: &Client) -> Actor {
    Actor::person(client.user.clone(), &client.device)
}

impl Conferences {
    /// Calls a telephone into a meeting, and returns its id.
    pub(crate) async fn call_into(
        self: &Arc<Self>,
        client: &Client,
        meeting_id: String,
        callee: Callee,
    ) -> Result<String, Refusal> {
        let meeting = self.meetings.find_hosted(&meeting_id, &client.user).await?;
        if meeting.unlisted {
            return Err(refusal("full", "this call is for one telephone: start a meeting for more"));
        }

        let telephone = self.resolve(client, meeting_id, callee, meeting.language).await?;
        let id = telephone.id.clone();
        self.add(telephone, Some(actor(client))).await?;
        Ok(id)
    }

    /// Calls a telephone in a meeting of its own, and returns the telephone's id.
    pub(crate) async fn call_directly(
        self: &Arc<Self>,
        client: &Client,
        callee: Callee,
    ) -> Result<String, Refusal> {
        let meeting_id =
            self.meetings.id_for(&format!("direct call {} {}", client.user, callee.transaction_id));
        let language = self.alerts.settings.language;
        let telephone = Telephone {
            origin: TelephoneOrigin::Direct,
            ..self.resolve(client, meeting_id, callee, language).await?
        };
        let id = telephone.id.clone();

        // A call that is refused should leave no room behind.
        let service = Arc::clone(self);
        let checked = telephone.clone();
        let is_new = self.engine.read(move |reader| match reader.telephone(&checked.id)? {
            Some(_) => Ok(false),
            None => service.check_line(reader, &checked).map(|()| true),
        });
        if !is_new.await? {
            return Ok(id);
        }

        let meeting = self
            .meetings
            .open_unlisted(&telephone.meeting, &client.user, (&telephone.name, language))
            .await?;
        let added = self.add(telephone, Some(actor(client))).await;
        if added.as_ref().is_err_and(|refusal| refusal.extra.contains_key("reason")) {
            self.meetings.close_unlisted(&meeting).await?;
        }
        added.map(|()| id)
    }

    async fn resolve(
        self: &Arc<Self>,
        client: &Client,
        meeting: String,
        callee: Callee,
        language: Language,
    ) -> Result<Telephone, Refusal> {
        check_line("`transaction_id`", &callee.transaction_id, 1..=128)?;
        if self.line_count() == 0 {
            return Err(unavailable());
        }

        let id =
            self.meetings.id_for(&format!("telephone {meeting} {} {}", client.user, callee.transaction_id));
        let service = Arc::clone(self);
        let read = self.engine.read(move |reader| {
            let (number, name, language) = match (&callee.number, &callee.user_id) {
                (Some(text), None) => {
                    let number = service.allowed_number(text)?;
                    (number.clone(), number, language)
                }
                (None, Some(user)) => (
                    service.number_of(reader, user)?,
                    Person::find(reader, user)?.name,
                    reader.language_of(user)?.unwrap_or(language),
                ),
                _ => return Err(Refusal::invalid_param("expected either `number` or `user_id`").into()),
            };

            let origin = TelephoneOrigin::Meeting;
            Ok(Telephone {
                id,
                meeting,
                origin,
                number,
                name,
                person: callee.user_id,
                language,
                needs_admission: false,
            })
        });
        read.await
    }

    fn allowed_number(&self, text: &str) -> Result<String, Refusal> {
        let number = parse_number(text, self.alerts.settings.country_code())
            .map_err(|error| Refusal::invalid_param(error.to_string()).with("reason", "invalid_number"))?;

        let is_own = self.sip().current().is_some_and(|line| line.settings.user == number);
        if is_own || !self.sip().allows(&number) {
            let message = format!(
                "{number} is not among the numbers that may be called: in an emergency, use a telephone"
            );
            return Err(refusal("not_allowed", message));
        }
        Ok(number)
    }

    /// The mobile number for alerts is private, so colleagues cannot call it.
    fn number_of(&self, reader: &Reader<'_>, user: &str) -> Result<String, ReadError> {
        let mut found = Err(refusal("no_number", "this person has no extension or phone number"));

        for field in [EXTENSION, PHONE] {
            if let Some(text) = profile_text(reader, user, field)?
                && is_active(reader, user)?
            {
                found = found.or_else(|_| self.allowed_number(&text));
            }
        }
        Ok(found?)
    }
}
