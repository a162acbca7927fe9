//! The phone system that is connected by SIP, and its calls. Its settings are on the log, so they can change at any time.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use alphorn_egress::{Destinations, Egress};
use alphorn_engine::Engine;
use alphorn_http::settings::Settings;
use alphorn_model::SystemEntropy;
use alphorn_sip::{Call, CallEvent, SipError, Trunk};
use alphorn_sip::{Dialling, IncomingCall};
use parking_lot::Mutex;
use tokio::{
    sync::oneshot,
    time::{Instant, timeout_at},
};

use super::{
    asterisk::unavailable,
    call::{ANNOUNCEMENT, GRACE, Reaction},
    sip_settings::SipSettings,
    speech::{Recording, Speech},
};
use crate::phone_numbers::is_emergency_number;
use crate::{country::Country, phone_numbers::AllowedNumbers, provider::ProviderError};

/// The name of the setting, and the purpose under which it is sealed.
pub const SETTING: &str = "phone_system";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(7);

/// Some systems report a ring before they know that the phone is busy. Nobody declines a call this fast.
const RING_TIME_MIN: Duration = Duration::from_secs(1);

/// Every recording begins with at least this much silence.
const FIRST_WORD: Duration = Duration::from_millis(900);

/// How long a caller can speak.
const WORDS_TIME_MAX: Duration = Duration::from_secs(15);

/// The system with one version of its settings.
pub struct Line {
    sealed: String,
    /// The form, with its secrets.
    pub settings: SipSettings,
    pub(super) host: String,
    pub(super) numbers: AllowedNumbers,
    excluded: AllowedNumbers,
    /// Its connection.
    pub trunk: Trunk,
}

impl Line {
    pub(super) fn allows(&self, number: &str, country_code: Option<u16>) -> bool {
        // A call to an alarm number would raise another alert.
        let is_own = self.settings.alarm_numbers.iter().any(|alarm| alarm.number == number);
        self.numbers.contains(number)
            && !is_own
            && self.settings.dial_in() != Some(number)
            && !self.excluded.contains(number)
            && !is_emergency_number(number, country_code, &self.settings.outside_prefix)
    }
}

/// The phone system that is connected by SIP.
pub struct Sip {
    pub(super) speech: Arc<Speech>,
    ring_time: Duration,
    country: Country,
    /// The command line has no log.
    source: OnceLock<(Engine, Settings)>,
    line: Mutex<Option<Arc<Line>>>,
}

impl Sip {
    /// It has no settings until it follows the log.
    pub const fn new(speech: Arc<Speech>, ring_time: Duration, country: Country) -> Self {
        Self { speech, ring_time, country, source: OnceLock::new(), line: Mutex::new(None) }
    }

    /// Takes its settings from the log.
    pub fn follow(&self, engine: &Engine) {
        self.source.get_or_init(|| (engine.clone(), Settings::follow(engine)));
    }

    /// Returns it with its present settings, if it has any.
    pub fn current(&self) -> Option<Arc<Line>> {
        let ((engine, settings), mut line) = (self.source.get()?, self.line.lock());
        let sealed = settings.string(SETTING);
        if line.as_ref().map(|line| &line.sealed) != sealed.as_ref() {
            if let Some(outdated) = &*line {
                outdated.trunk.close();
            }
            *line = sealed.and_then(|sealed| open(engine, sealed)).map(Arc::new);
        }
        line.clone()
    }

    pub(super) fn line(&self) -> Result<Arc<Line>, ProviderError> {
        self.current().ok_or_else(|| unavailable("the phone system was removed"))
    }

    /// Returns true if it may call a number.
    pub fn allows(&self, number: &str) -> bool {
        self.current().is_some_and(|line| line.allows(number, self.country.code()))
    }

    /// Calls a number, which the caller has checked.
    pub async fn dial(&self, to: Dialling<'_>) -> Result<SipCall, ProviderError> {
        let line = self.line()?;
        let plus =
            Some(line.settings.outside_prefix.as_str()).filter(|digits| !digits.is_empty()).unwrap_or("+");
        let number = &to.number.replace('+', plus);
        let call = line.trunk.dial(Dialling { number, ..to }, &SystemEntropy).await.map_err(unavailable)?;
        Ok(SipCall { call, ring_time: self.ring_time, ignores_early_keys: true })
    }
}

fn open(engine: &Engine, sealed: String) -> Option<Line> {
    let settings: SipSettings =
        serde_json::from_slice(&engine.signer().secrets().open(SETTING, &sealed)?).ok()?;
    let (account, numbers) =
        (settings.account().ok()?, AllowedNumbers::new(&settings.prefixes, &settings.extensions));
    let egress = Egress::new(Destinations::All, CONNECT_TIMEOUT, Some(settings.authority.as_bytes())).ok()?;
    Some(Line {
        sealed,
        excluded: AllowedNumbers::of(&settings.excluded),
        settings,
        numbers,
        host: account.host.clone(),
        trunk: Trunk::new(account, egress),
    })
}

/// A call by SIP, in either direction.
pub struct SipCall {
    call: Call,
    ring_time: Duration,
    /// Whether a key counts only from the next word on.
    ignores_early_keys: bool,
}

impl SipCall {
    /// Picks up an incoming call.
    pub async fn answer(call: IncomingCall) -> Result<Self, ProviderError> {
        let call = call.answer(&SystemEntropy).await.map_err(unavailable)?;
        Ok(Self { call, ring_time: Duration::ZERO, ignores_early_keys: false })
    }

    /// Returns the call itself, with its events and its sound.
    pub const fn session(&mut self) -> &mut Call {
        &mut self.call
    }

    /// Ignores the keys before the next word, such as the second one of a double press.
    pub const fn ignore_early_keys(&mut self) {
        self.ignores_early_keys = true;
    }

    /// Starts a recording instead of the current one, or with `None` only stops that.
    pub fn play(&self, recording: Option<&Recording>) {
        let _playback = self.call.play(recording.map(Recording::samples).unwrap_or_default());
    }

    /// Waits in silence for a key.
    pub async fn listen(&mut self, time_max: Duration) -> Reaction {
        self.play(None);
        self.next_reaction(Instant::now() + time_max).await
    }

    /// Waits for a key, or for the end of the call or of a recording.
    async fn next_reaction(&mut self, deadline: Instant) -> Reaction {
        loop {
            match timeout_at(deadline, self.call.next_event()).await {
                Ok(CallEvent::Key(key)) => return Reaction::Key(key),
                Ok(CallEvent::HungUp | CallEvent::Failed(_)) => return Reaction::HungUp,
                Ok(CallEvent::RecordingEnded) | Err(_) => return Reaction::Silence,
                Ok(_) => {}
            }
        }
    }

    /// Plays a prompt, and returns what the caller says as A-law samples. People in a hurry do not wait for the prompt.
    pub async fn take_words(&mut self, prompt: &Recording) -> Vec<u8> {
        let _playback = self.call.play(prompt.samples());
        let prompt_end = Instant::now() + prompt.duration().min(WORDS_TIME_MAX);
        let mut words = Vec::new();

        // A pause ends the recording only after the prompt, and the caller gets the full time to begin.
        for (deadline, is_prompt) in [(prompt_end, true), (prompt_end + WORDS_TIME_MAX, false)] {
            loop {
                self.call.start_recording(WORDS_TIME_MAX);
                let reaction = self.next_reaction(deadline).await;
                words.extend(self.call.take_recording());
                if reaction != Reaction::Silence {
                    return words;
                }
                if !is_prompt || Instant::now() >= deadline {
                    break;
                }
            }
        }
        words
    }

    /// [`Reaction::Silence`] means that somebody listens.
    pub async fn wait_for_pickup(
        &mut self,
        mut ringing: Option<oneshot::Sender<()>>,
    ) -> Result<Reaction, ProviderError> {
        let deadline = Instant::now() + self.ring_time;
        let mut rang_at: Option<Instant> = None;
        let mut tone_at = None;

        loop {
            let test_at = tone_at.filter(|_| ringing.is_some());
            match timeout_at(test_at.unwrap_or(deadline), self.call.next_event()).await {
                Err(_) if test_at.is_some() => {}
                Err(_) if rang_at.or(tone_at).is_some() => return Ok(Reaction::NoAnswer),
                Err(_) => return Err(ProviderError::Deferred("the phone did not ring".to_owned(), None)),
                Ok(CallEvent::Ringing) => rang_at = rang_at.or(Some(Instant::now())),
                Ok(CallEvent::PickedUp) => {
                    let _nobody_waits = ringing.map(|ringing| ringing.send(()));
                    return Ok(Reaction::Silence);
                }
                Ok(CallEvent::Failed(SipError::Status(603))) if rang_at.or(tone_at).is_some() => {
                    return Ok(Reaction::NoAnswer);
                }
                Ok(CallEvent::Failed(error)) => {
                    return judge(&error, rang_at.is_some_and(|at| at.elapsed() >= RING_TIME_MIN));
                }
                Ok(CallEvent::HungUp) => return Err(unavailable(SipError::Protocol)),
                Ok(_) => {
                    tone_at.get_or_insert(Instant::now() + ANNOUNCEMENT);
                    continue;
                }
            }
            let _nobody_waits = ringing.take().map(|ringing| ringing.send(()));
        }
    }

    /// Plays a recording, and then waits for a key. Without a `pause`, keys are ignored.
    pub async fn say(&mut self, recording: &Recording, pause: Duration) -> Result<Reaction, ProviderError> {
        let playback = self.call.play(recording.samples());
        let first_word_at = std::mem::take(&mut self.ignores_early_keys).then(|| Instant::now() + FIRST_WORD);

        // The speech does not end while the call is on hold.
        let (mut deadline, mut otherwise) = (Instant::now() + recording.duration() + GRACE, Reaction::HungUp);
        loop {
            match timeout_at(deadline, self.call.next_event()).await {
                Ok(CallEvent::Key(_)) if Some(Instant::now()) < first_word_at => {}
                Ok(CallEvent::Key(key)) if !pause.is_zero() => return Ok(Reaction::Key(key)),
                Ok(CallEvent::Played(number)) if number == playback => {
                    (deadline, otherwise) = (Instant::now() + pause, Reaction::Silence);
                }
                Ok(CallEvent::HungUp) => return Ok(Reaction::HungUp),
                Ok(CallEvent::Failed(error)) => return Err(unavailable(error)),
                Ok(_) => {}
                Err(_) => return Ok(otherwise),
            }
        }
    }
}

/// Judges a call that nobody has picked up. One number must not make the whole system count as failing.
fn judge(error: &SipError, has_rung: bool) -> Result<Reaction, ProviderError> {
    match error {
        SipError::Status(403 | 408 | 480 | 486 | 487 | 600 | 603) if has_rung => Ok(Reaction::NoAnswer),
        SipError::Status(480 | 486 | 600 | 603) => Ok(Reaction::Busy),
        SipError::Status(300..400 | 403 | 404 | 410 | 484 | 604) | SipError::Audio => {
            Err(ProviderError::Refused(error.to_string()))
        }
        SipError::Status(_) => Err(ProviderError::Deferred(error.to_string(), None)),
        _ => Err(unavailable(error)),
    }
}
