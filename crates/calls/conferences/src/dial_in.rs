//! Somebody dials in and enters a PIN. That only leads to the waiting room, and the caller's number proves nothing.

use std::sync::Arc;
use std::time::Duration;

use alphorn_alert_channels::voice::{Reaction, SipCall};
use alphorn_alerts::conferences::DialIn;
use alphorn_meetings::telephones::PIN_DIGITS;
use alphorn_model::meeting::Meeting;
use alphorn_model::telephone::{Telephone, TelephoneOrigin};
use alphorn_model::{Refusal, phone::extension};
use tokio::time::{Instant, timeout};

use crate::service::Conferences;
use crate::texts::Texts;

const BUSY: u16 = 486;
const HASH_KEY: u8 = 11;
const TRIES_MAX: usize = 3;

/// The time for each digit, and for all tries.
const DIGIT_PAUSE: Duration = Duration::from_secs(8);
const ENTRY_TIME_MAX: Duration = Duration::from_secs(120);

/// The other participants see only the end of an outside number.
const SHOWN_DIGITS: usize = 3;

fn name_of(number: &str, texts: &Texts) -> String {
    if number.is_empty() {
        return texts.unknown_caller.to_owned();
    }

    let end = number.get(number.len().saturating_sub(SHOWN_DIGITS)..).unwrap_or_default();
    texts.caller.replace("{number}", &extension(number).unwrap_or_else(|| format!("…{end}")))
}

impl Conferences {
    pub(crate) async fn take_call(self: Arc<Self>, call: DialIn, mut number: String) {
        // A caller can put any name in place of the number.
        if !number.trim_start_matches('+').bytes().all(|byte| byte.is_ascii_digit()) {
            number.clear();
        }

        let language = self.alerts.settings.language;
        let texts = Texts::of(language);
        let reservation = self.reserve_line(&number).await;
        let mut call = match call {
            DialIn::Answered(call) => call,
            DialIn::Ringing(call) if reservation.is_none() => return call.refuse(BUSY).await,
            DialIn::Ringing(call) => match SipCall::answer(call).await {
                Ok(call) => call,
                Err(error) => return tracing::info!(%error, "could not pick up a call to the dial-in number"),
            },
        };
        let Some(reservation) = reservation else {
            self.say(&mut call, language, texts.full, Duration::ZERO).await;
            return;
        };

        match timeout(ENTRY_TIME_MAX, self.ask_for_pin(&mut call, &number)).await.unwrap_or(Err(texts.no_pin))
        {
            Ok((id, meeting)) => {
                let telephone = Telephone {
                    id: self.random_id(),
                    meeting: id,
                    origin: TelephoneOrigin::DialIn,
                    name: name_of(&number, Texts::of(meeting.language)),
                    number,
                    person: None,
                    language: meeting.language,
                    needs_admission: true,
                };
                self.connect(call, telephone, reservation).await;
            }
            Err(farewell) => {
                self.say(&mut call, language, farewell, Duration::ZERO).await;
            }
        }
    }

    /// Returns the meeting with its id, or the last words of the call.
    async fn ask_for_pin(&self, call: &mut SipCall, number: &str) -> Result<(String, Meeting), &'static str> {
        let texts = Texts::of(self.alerts.settings.language);
        let mut prompt = texts.enter_pin;

        for _ in 0..TRIES_MAX {
            let pin = self.read_digits(call, prompt).await.ok_or(texts.no_pin)?;
            if pin.is_empty() {
                continue;
            }
            if self.pin_budget.lock().is_exhausted(number, Instant::now()) {
                return Err(texts.too_many_pins);
            }
            if let Some(found) = self.find(pin).await.map_err(|refusal| self.explain(&refusal, texts))? {
                return Ok(found);
            }

            self.pin_budget.lock().count(number, Instant::now());
            self.metrics.wrong_pins.inc();
            prompt = texts.wrong_pin;
        }
        Err(texts.no_pin)
    }

    async fn find(&self, pin: String) -> Result<Option<(String, Meeting)>, Refusal> {
        // Another node may have made or replaced the link a moment ago.
        self.engine.read_barrier().await?;

        let meetings = self.meetings.clone();
        self.engine.read(move |reader| meetings.find_by_pin(reader, &pin)).await
    }

    /// Returns a whole PIN, or the digits up to the hash key or a pause. `None` if the caller has hung up.
    async fn read_digits(&self, call: &mut SipCall, prompt: &str) -> Option<String> {
        // The hash key after the previous PIN must neither cut the prompt short nor cost a try.
        let mut reaction = Reaction::Key(HASH_KEY);
        while reaction == Reaction::Key(HASH_KEY) {
            reaction = self.say(call, self.alerts.settings.language, prompt, DIGIT_PAUSE).await;
        }

        let mut digits = String::new();
        while let Reaction::Key(key) = reaction
            && key != HASH_KEY
        {
            digits.extend(char::from_digit(key.into(), 10));
            if digits.len() == PIN_DIGITS {
                break;
            }
            reaction = call.listen(DIGIT_PAUSE).await;
        }
        (reaction != Reaction::HungUp).then_some(digits)
    }
}
