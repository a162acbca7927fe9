//! A call to an alarm number: the PIN, the caller's words, the alert, and who answers it.

use std::{collections::HashSet, sync::Arc, time::Duration};

use alphorn_alert_channels::voice::{AlarmNumber, Reaction, Recording, SipCall, SipSettings};
use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::{Plan, Stage},
    fact::AlertFact,
    place::is_place,
    secret,
    work_profile::DEPARTMENT,
};
use alphorn_sip::IncomingCall;
use alphorn_store::Reader;
use anyhow::{Context as _, ensure};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use tokio::time::Instant;

use super::{CONFERENCE_KEY, Caller, Switchboard, call_back};
use crate::{
    access::duty_officer_of,
    automatic::raising,
    conferences::DialIn,
    conversation::{KEY_PAUSE, passages},
    link::{ID_CHARS, short_hash, token_hash},
    message::{Line, answer_text, closure_lines},
    people::{PHONE_PREFIX, Person, profile_text},
    plan::at_place,
    queries::Queries as _,
    texts::{PhoneTexts, Texts},
};

const HASH_KEY: u8 = 11;
const RAISE_KEY: u8 = 9;
const PIN_ATTEMPTS_MAX: usize = 3;
const PIN_KEYS_MAX: usize = 20;

/// How long the caller hears who answers, and how often that is looked up.
const REPORT_TIME: Duration = Duration::from_secs(120);
const REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// After this many names, only the number of answers is spoken.
const NAMES_MAX: usize = 20;

struct AlarmCall<'a> {
    switchboard: &'a Switchboard,
    caller: &'a Caller,
    call: SipCall,
    sender: String,
    /// With the caller's place in its blanks.
    plan: Plan,
}

/// Takes the call. An error says why it has raised no alert.
pub(super) async fn take(
    switchboard: &Switchboard,
    settings: &SipSettings,
    alarm: &AlarmNumber,
    caller: &Caller,
    call: IncomingCall,
) -> anyhow::Result<()> {
    let alerts = &switchboard.alerts;
    let (sender, plan) = {
        let alarm = alarm.clone();
        let caller = Caller { number: caller.number.clone(), owners: caller.owners.clone() };
        alerts.read(move |reader| alert_of(reader, &alarm, &caller)).await?
    };
    let texts = PhoneTexts::of(plan.language);
    let mut own = AlarmCall { switchboard, caller, call: SipCall::answer(call).await?, sender, plan };

    // Phones show this server's own number, and calling that back must raise nothing.
    if alarm.number == settings.user {
        let mut menu = format!("{}\n{}: {} {RAISE_KEY}!", own.plan.title, texts.raise, texts.press);
        if settings.call_back {
            menu += &format!("\n{}: {} 1!", texts.hear_alerts, texts.press);
        }
        let has_dial_in = settings.dial_in() == Some(&settings.user);
        if has_dial_in {
            menu += &format!("\n{}: {} {CONFERENCE_KEY}!", texts.join_conference, texts.press);
        }

        match own.say(&menu, 2 * KEY_PAUSE).await {
            Reaction::Key(RAISE_KEY) => {}
            Reaction::Key(CONFERENCE_KEY) if has_dial_in => {
                switchboard.dial_in(DialIn::Answered(own.call), &caller.number);
                return Ok(());
            }
            Reaction::Key(_) | Reaction::Silence if settings.call_back => {
                return call_back::tell(alerts, caller, own.call).await;
            }
            _ => {
                own.say(texts.not_raised, Duration::ZERO).await;
                return Ok(());
            }
        }
    }

    match Box::pin(own.raise(alarm)).await {
        Ok(id) => {
            own.report(id).await;
            Ok(())
        }
        Err(error) => {
            own.say(texts.not_raised, Duration::ZERO).await;
            Err(error)
        }
    }
}

/// Returns the sender and the plan. The caller is the place with that number, or else its only person, or else the number.
fn alert_of(
    reader: &Reader<'_>,
    alarm: &AlarmNumber,
    Caller { number, owners }: &Caller,
) -> Result<(String, Plan), ReadError> {
    let places = Vec::from_iter(owners.iter().filter(|owner| is_place(owner)).cloned());
    let (sender, whereabouts) = match (places.as_slice(), owners.as_slice()) {
        ([place], _) => (format!("{PHONE_PREFIX}{place}"), Person::find(reader, place)?.name),
        (_, [user]) => {
            let details = profile_text(reader, user, DEPARTMENT)?.into_iter().chain([number.clone()]);
            (
                format!("{PHONE_PREFIX}{number}"),
                format!("{} ({})", Person::find(reader, user)?.name, Vec::from_iter(details).join(", ")),
            )
        }
        _ => (format!("{PHONE_PREFIX}{number}"), number.clone()),
    };

    let mut plan =
        reader.alert_template(&alarm.template)?.ok_or_else(|| Refusal::not_found("template not found"))?;
    plan.duty_officer = Some(duty_officer_of(reader, &plan, &alarm.saved_by)?);
    Ok((sender, at_place(plan, &whereabouts)))
}

impl AlarmCall<'_> {
    /// Raises the alert, also if the caller says nothing or hangs up, and returns its id.
    async fn raise(&mut self, alarm: &AlarmNumber) -> anyhow::Result<String> {
        let Switchboard { alerts, raised, .. } = self.switchboard;
        ensure!(
            !raised.is_exhausted(&self.caller.number),
            "this phone has raised five alerts within ten minutes"
        );
        if let Some(pin) = alarm.pin.as_deref().filter(|pin| !pin.is_empty()) {
            self.check_pin(pin).await?;
        }
        raised.count(&self.caller.number);

        let prompt =
            self.speak(&format!("{}\n{}", self.plan.title, PhoneTexts::of(self.plan.language).speak)).await;
        let audio = STANDARD.encode(self.call.take_words(&prompt).await);

        let id = short_hash(&secret::token(alerts.engine.entropy(), 16), ID_CHARS);
        let sender = self.sender.clone();
        let plan = self.plan.clone();
        let now = alerts.engine.now_ms();
        let decision = alerts.engine.decide(Aggregate::Alert(id.clone()), move |reader| {
            let mut facts = Vec::new();
            if reader.alert(&id)?.is_none() {
                facts = raising(reader, &id, sender.clone(), plan.clone(), false, now)?;
                facts.extend(
                    (!audio.is_empty())
                        .then(|| Fact::Alert(AlertFact::WordsRecorded { audio: audio.clone() })),
                );
            }
            Ok((facts, id.clone()))
        });
        Ok(decision.await?)
    }

    async fn check_pin(&mut self, pin: &str) -> anyhow::Result<()> {
        let wrong = &self.switchboard.wrong_pins;
        let texts = PhoneTexts::of(self.plan.language);

        let mut prompt = texts.enter_pin.to_owned();
        for _ in 0..PIN_ATTEMPTS_MAX {
            let entered = self.read_digits(&prompt).await.context("no valid PIN was entered")?;
            ensure!(
                !wrong.is_exhausted(&self.caller.number),
                "this phone is locked for ten minutes after five wrong PINs"
            );
            if token_hash(&entered) == token_hash(pin) {
                return Ok(());
            }
            wrong.count(&self.caller.number);
            prompt = format!("{}\n{}", texts.wrong_pin, texts.enter_pin);
        }
        anyhow::bail!("the PIN was wrong")
    }

    /// Returns the keys up to the hash key or a pause.
    async fn read_digits(&mut self, prompt: &str) -> Option<String> {
        let mut digits = String::new();
        let mut reaction = self.say(prompt, 3 * KEY_PAUSE).await;
        while let Reaction::Key(key) = reaction
            && key != HASH_KEY
            && digits.len() < PIN_KEYS_MAX
        {
            digits.push(char::from_digit(key.into(), 10).unwrap_or('*'));
            reaction = self.call.listen(KEY_PAUSE).await;
        }
        Some(digits).filter(|digits| !digits.is_empty())
    }

    /// Tells the caller who answers, until they hang up or the alert ends.
    async fn report(&mut self, id: String) {
        let mut reaction = self.say(PhoneTexts::of(self.plan.language).raised, Duration::ZERO).await;
        let mut spoken = HashSet::new();
        let end = Instant::now() + REPORT_TIME;

        while reaction != Reaction::HungUp {
            let id = id.clone();
            let is_last = Instant::now() >= end;
            let read = self.switchboard.alerts.read(move |reader| progress(reader, &id, is_last));
            let (mut lines, is_over) = read.await.unwrap_or((Vec::new(), is_last));

            lines.retain(|line| spoken.insert(line.clone()));
            reaction = if lines.is_empty() {
                self.call.listen(REPORT_INTERVAL).await
            } else {
                self.say(&lines.join("\n"), Duration::ZERO).await
            };
            if is_over {
                return;
            }
        }
    }

    async fn speak(&self, text: &str) -> Arc<Recording> {
        let speech = &self.switchboard.alerts.settings.voice.speech;
        let passages = passages(&[Line::Text(self.plan.language, text.to_owned())], &self.plan, &[]);
        speech.record(&passages).await.unwrap_or_else(|_| speech.tones())
    }

    async fn say(&mut self, text: &str, pause: Duration) -> Reaction {
        let recording = self.speak(text).await;
        self.call.say(&recording, pause).await.unwrap_or(Reaction::HungUp)
    }
}

/// Returns what there is to say about an alert, and whether nothing will follow.
fn progress(reader: &Reader<'_>, id: &str, is_last: bool) -> Result<(Vec<String>, bool), ReadError> {
    let alert = reader.alert(id)?.ok_or_else(Refusal::node_behind)?;
    let texts = Texts::of(alert.plan.language);
    let are_many = alert.answered as usize > NAMES_MAX;

    let mut lines = Vec::new();
    for recipient in reader.recipients(id, Stage::Answered, "", if are_many { 0 } else { NAMES_MAX })? {
        let name = Person::of_recipient(reader, &recipient)?.name;
        lines.push(texts.labelled(&name, answer_text(&alert, &recipient).unwrap_or_default()));
    }
    if are_many || is_last {
        lines.push(texts.labelled(texts.answered, &alert.answered.to_string()));
    }
    for update in &alert.updates {
        lines.push(update.content.text.clone());
    }
    if alert.closure.is_some() {
        let (label, notes) = closure_lines(texts, &alert);
        lines.extend([label.to_owned()].into_iter().chain(notes));
    }
    Ok((lines, is_last || alert.closure.is_some()))
}
