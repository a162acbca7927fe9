//! What is said and answered in an incoming or outgoing call about an alert. Only a key proves that a person has heard it, and at a
//! shared phone, only a second key says who that is.

use std::{
    sync::atomic::{AtomicBool, Ordering::SeqCst},
    time::Duration,
};

use alphorn_alert_channels::{
    provider::ProviderError,
    voice::{Call, Passage, Reaction, spell_out},
};
use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    Fact, Refusal,
    alert::{Answer, AnswerWay, DeliveryOutcome, NEED_HELP, Plan, Stage},
    fact::AlertProgressFact,
    feature_level::FIFTH,
};
use alphorn_store::Reader;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use parking_lot::Mutex;

use crate::{
    answers,
    conferences::Offer,
    message::{Line, Message, key_prompts},
    people::Person,
    phone_book::Listeners,
    service::Alerts,
    texts::{DeliveryTexts, HelpTexts, PhoneTexts, Texts},
};

/// How often the message is spoken if no key is pressed.
const READINGS: usize = 2;

/// The time for a key after each reading.
pub(crate) const KEY_PAUSE: Duration = Duration::from_secs(4);

/// The time after a confirmation in which a wrong key can be corrected.
const CORRECTION_PAUSE: Duration = Duration::from_secs(2);

/// Most answers in one call.
const KEYS_MAX: usize = 5;

/// Most names that are offered at once. With more, the next key turns the page.
const NAMES_MAX: usize = 8;

/// Returns lines as they are spoken. Those that follow each other in one language are one passage.
pub(crate) fn passages(lines: &[Line], plan: &Plan, recording: &[u8]) -> Vec<Passage> {
    let mut passages = Vec::new();
    for line in lines {
        let Line::Text(language, text) = line else {
            passages.push(Passage::Recorded(recording.to_vec()));
            continue;
        };

        let own =
            plan.pronunciations.iter().filter(|word| word.language.is_none_or(|only| only == *language));
        let own = Vec::from_iter(own.map(|word| (word.written.trim(), word.spoken.as_str())));
        let spoken = spell_out(text, *language, &own);
        match passages.last_mut() {
            Some(Passage::Text(last, earlier)) if last == language => earlier.extend(["\n", &spoken]),
            _ => passages.push(Passage::Text(*language, spoken)),
        }
    }
    passages
}

/// Returns what the caller who has raised an alert has said, as A-law samples.
pub(crate) fn recorded_words(reader: &Reader<'_>, alert: &str) -> Result<Vec<u8>, ReadError> {
    Ok(reader.alert_recording(alert)?.and_then(|audio| STANDARD.decode(audio).ok()).unwrap_or_default())
}

pub(crate) struct Conversation<'a> {
    alerts: &'a Alerts,
    alert: &'a Alert,
    message: &'a Message,
    listeners: Listeners,
    passages: Vec<Passage>,
    has_key: AtomicBool,
    /// Whose answer was stored last.
    answered_by: Mutex<Option<String>>,
}

impl<'a> Conversation<'a> {
    /// Prepares a message for `user`, at a phone with these owners. Its speech is made in the background.
    pub(crate) async fn prepare(
        alerts: &'a Alerts,
        alert: &'a Alert,
        message: &'a Message,
        user: &str,
        owners: &[String],
    ) -> Result<Self, Refusal> {
        let id = alert.id.clone();
        let user = user.to_owned();
        let owners = owners.to_vec();
        let read = alerts.read(move |reader| {
            Ok((Listeners::read(reader, &id, &user, &owners)?, recorded_words(reader, &id)?))
        });
        let (listeners, words) = read.await?;

        let language = message.plan.language;
        let mut lines = message.lines.clone();
        if let Listeners::Shared(people) = &listeners
            && people.len() <= NAMES_MAX
        {
            let names = Vec::from_iter(people.iter().map(|person| person.name.as_str())).join(", ");
            // The keys stay last.
            lines.insert(
                lines.len() - 1,
                Line::Text(
                    language,
                    Texts::of(language).labelled(DeliveryTexts::of(language).addressee, &names),
                ),
            );
        }

        let passages = passages(&lines, &message.plan, &words);
        alerts.settings.voice.speech.prepare(&passages);
        Ok(Self {
            alerts,
            alert,
            message,
            listeners,
            passages,
            has_key: false.into(),
            answered_by: Mutex::default(),
        })
    }

    pub(crate) fn has_key(&self) -> bool {
        self.has_key.load(SeqCst)
    }

    /// Returns the offer of the alert's conference, if it has one and an answer is stored.
    pub(crate) fn offer(&self, number: &str, is_dialled: bool) -> Option<Offer> {
        Some(Offer {
            recipient: self.answered_by.lock().clone().filter(|_| self.alert.plan.conference)?,
            alert: self.alert.id.clone(),
            number: number.to_owned(),
            language: self.message.plan.language,
            is_dialled,
        })
    }

    /// What a call that was picked up has proven.
    pub(crate) fn outcome(&self) -> DeliveryOutcome {
        match self.listeners {
            _ if !self.has_key() => DeliveryOutcome::Unconfirmed,
            Listeners::Owner(_) => DeliveryOutcome::Sent,
            Listeners::Shared(_) => DeliveryOutcome::SharedPhone,
        }
    }

    /// Speaks the message and takes the answer. Returns the last reaction.
    pub(crate) async fn hold(&self, call: &mut Call) -> Result<Reaction, ProviderError> {
        let speech = &self.alerts.settings.voice.speech;
        let Ok(message) = speech.record(&self.passages).await else {
            // The display has the title. A key would mean nothing.
            return call.say(&speech.tones(), Duration::ZERO).await;
        };

        let mut reaction = Reaction::Silence;
        let mut readings = 0;
        let mut keys = 0;
        loop {
            reaction = match reaction {
                Reaction::Silence if readings < READINGS => {
                    readings += 1;
                    call.say(&message, KEY_PAUSE).await?
                }
                Reaction::Key(key) if keys < KEYS_MAX => {
                    keys += 1;
                    self.has_key.store(true, SeqCst);
                    let response = Box::pin(self.respond(call, key)).await?;
                    readings = READINGS - usize::from(response.is_none());
                    response.unwrap_or(Reaction::Silence)
                }
                last => return Ok(last),
            };
        }
    }

    /// Responds to a key. `None` if it is no answer, so that the message is spoken again.
    async fn respond(&self, call: &mut Call, choice: u8) -> Result<Option<Reaction>, ProviderError> {
        let plan = &self.message.plan;
        let texts = PhoneTexts::of(plan.language);
        if !self.message.asks {
            return self.say(call, texts.thanks, Duration::ZERO).await.map(Some);
        }
        let Some(text) = usize::from(choice).checked_sub(1).and_then(|index| plan.answers.get(index)) else {
            self.note_heard().await;
            return Ok(None);
        };

        let needs_help = plan.check_in && choice == NEED_HELP;
        let (user, label) = match &self.listeners {
            Listeners::Owner(user) => (user, texts.recorded.to_owned()),
            Listeners::Shared(people) => match self.identify(call, people).await {
                // One wrong key must not mark a colleague who needs help as safe.
                Some(person) if !needs_help && self.has_called_for_help(person).await => {
                    let response = HelpTexts::of(plan.language).cannot_cancel.replace("{name}", &person.name);
                    return self.say(call, &response, CORRECTION_PAUSE).await.map(Some);
                }
                Some(person) => (&person.user_id, format!("{}, {}", person.name, texts.recorded)),
                None if needs_help => return self.call_officers(call, people).await.map(Some),
                None => return self.say(call, texts.not_recorded, CORRECTION_PAUSE).await.map(Some),
            },
        };

        // The call may have been made for a colleague, and what follows has to come by phone for this person too.
        let mut further = Vec::new();
        if matches!(self.listeners, Listeners::Shared(_))
            && self.alerts.engine.feature_level().await.is_ok_and(|level| level >= FIFTH)
        {
            further.push(Fact::AlertProgress(AlertProgressFact::CalledBack {
                alert: self.alert.id.clone(),
                user: user.clone(),
            }));
        }

        // An answer is confirmed only when it is on the log.
        let answer = Answer { choice, way: AnswerWay::Voice, at: self.alerts.engine.now_ms(), by: None };
        let confirmation = Texts::of(plan.language).labelled(&label, text);
        let stored = answers::record(&self.alerts.engine, &self.alert.id, user, answer, further).await;
        *self.answered_by.lock() = stored.is_ok().then(|| user.clone());

        let response = match stored {
            Ok(()) if needs_help => format!("{confirmation}\n{}", HelpTexts::of(plan.language).waiting),
            Ok(()) => confirmation,
            Err(_) => texts.not_recorded.to_owned(),
        };
        self.say(call, &response, CORRECTION_PAUSE).await.map(Some)
    }

    async fn has_called_for_help(&self, person: &Person) -> bool {
        let id = self.alert.id.clone();
        let user = person.user_id.clone();
        let read = self.alerts.read(move |reader| {
            Ok(reader.recipient(&id, &user)?.is_some_and(|recipient| recipient.choice() == NEED_HELP))
        });
        self.alert.plan.check_in && read.await.unwrap_or(true)
    }

    /// Asks who is at a shared phone. Each person keeps their key, so pressing the same one again answers for nobody else.
    async fn identify<'p>(&self, call: &mut Call, people: &'p [Person]) -> Option<&'p Person> {
        let language = self.message.plan.language;
        let texts = PhoneTexts::of(language);

        let mut pages = people.chunks(NAMES_MAX).peekable();
        while let Some(page) = pages.next() {
            let names =
                page.iter().map(|person| person.name.as_str()).chain(pages.peek().map(|_| texts.more_names));
            let question = format!(
                "{}\n{}{}: {} 0!",
                texts.who,
                key_prompts(language, names),
                texts.somebody_else,
                texts.press
            );
            call.ignore_early_keys();
            let Ok(Reaction::Key(key)) = self.say(call, &question, KEY_PAUSE).await else { return None };

            let index = usize::from(key).checked_sub(1)?;
            if index != NAMES_MAX {
                return page.get(index);
            }
        }
        None
    }

    /// Somebody at a shared phone needs help, and has not said who they are. That is nobody's answer, but must not be lost.
    async fn call_officers(&self, call: &mut Call, people: &[Person]) -> Result<Reaction, ProviderError> {
        let language = self.message.plan.language;
        let result = crate::check_ins::alert_about_phone(self.alerts, self.alert, people).await;
        let response = if result.is_ok() {
            HelpTexts::of(language).waiting
        } else {
            PhoneTexts::of(language).not_recorded
        };
        self.say(call, response, CORRECTION_PAUSE).await
    }

    async fn note_heard(&self) {
        let Listeners::Owner(user) = &self.listeners else { return };
        let reached = AlertProgressFact::Reached {
            alert: self.alert.id.clone(),
            user: user.clone(),
            stage: Stage::Seen,
        };
        if let Err(error) = self.alerts.record(vec![reached]).await {
            tracing::warn!(%error, "could not record a key");
        }
    }

    async fn say(&self, call: &mut Call, text: &str, pause: Duration) -> Result<Reaction, ProviderError> {
        let plan = &self.message.plan;
        let text = if self.alert.drill {
            format!("{} - {text}", Texts::of(plan.language).drill)
        } else {
            text.to_owned()
        };
        let recording = self
            .alerts
            .settings
            .voice
            .speech
            .record(&passages(&[Line::Text(plan.language, text)], plan, &[]))
            .await?;
        call.say(&recording, pause).await
    }
}
