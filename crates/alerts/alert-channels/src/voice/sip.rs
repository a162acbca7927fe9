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
use crate::{phone_numbers::AllowedNumbers, provider::ProviderError};

/// The name of the setting, and the purpose under which it is sealed.
pub const SETTING: &str = "phone_system";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(7);

/// The system with one version of its settings.
pub struct Line {
    sealed: String,
    pub settings: SipSettings,
    pub(super) host: String,
    pub(super) numbers: AllowedNumbers,
    pub(super) trunk: Trunk,
}

/// The phone system that is connected by SIP.
pub struct Sip {
    pub(super) speech: Arc<Speech>,
    ring_time: Duration,
    /// The command line has no log.
    source: OnceLock<(Engine, Settings)>,
    line: Mutex<Option<Arc<Line>>>,
}

impl Sip {
    /// It has no settings until it follows the log.
    pub const fn new(speech: Arc<Speech>, ring_time: Duration) -> Self {
        Self { speech, ring_time, source: OnceLock::new(), line: Mutex::new(None) }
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
            *line = sealed.and_then(|sealed| open(engine, sealed)).map(Arc::new);
        }
        line.clone()
    }

    pub(super) fn line(&self) -> Result<Arc<Line>, ProviderError> {
        self.current().ok_or_else(|| unavailable("the phone system was removed"))
    }

    pub(super) async fn dial(&self, to: &str) -> Result<SipCall, ProviderError> {
        let line = self.line()?;
        let plus =
            Some(line.settings.outside_prefix.as_str()).filter(|digits| !digits.is_empty()).unwrap_or("+");
        let call = line
            .trunk
            .dial(
                alphorn_sip::Dialling { number: &to.replace('+', plus), display: "Alphorn", is_alarm: false },
                &SystemEntropy,
            )
            .await
            .map_err(unavailable)?;
        Ok(SipCall { call, ring_time: self.ring_time })
    }
}

fn open(engine: &Engine, sealed: String) -> Option<Line> {
    let settings: SipSettings =
        serde_json::from_slice(&engine.signer().secrets().open(SETTING, &sealed)?).ok()?;
    let (account, numbers) =
        (settings.account().ok()?, AllowedNumbers::new(&settings.prefixes, &settings.extensions));
    let egress = Egress::new(Destinations::All, CONNECT_TIMEOUT, Some(settings.authority.as_bytes())).ok()?;
    Some(Line { sealed, settings, numbers, host: account.host.clone(), trunk: Trunk::new(account, egress) })
}

pub struct SipCall {
    call: Call,
    ring_time: Duration,
}

impl SipCall {
    pub(super) async fn wait_for_pickup(
        &mut self,
        mut ringing: Option<oneshot::Sender<()>>,
    ) -> Result<Reaction, ProviderError> {
        let (deadline, mut has_rung, mut tone_at) = (Instant::now() + self.ring_time, false, None);
        loop {
            let test_at = tone_at.filter(|_| ringing.is_some());
            match timeout_at(test_at.unwrap_or(deadline), self.call.next_event()).await {
                Err(_) if test_at.is_some() => {}
                Err(_) if has_rung || tone_at.is_some() => return Ok(Reaction::HungUp),
                Err(_) => return Err(ProviderError::Deferred("the phone did not ring".to_owned(), None)),
                Ok(CallEvent::Ringing) => has_rung = true,
                Ok(CallEvent::PickedUp) => {
                    let _nobody_waits = ringing.map(|ringing| ringing.send(()));
                    return Ok(Reaction::Silence);
                }
                Ok(CallEvent::Failed(error)) => return judge(&error, has_rung),
                Ok(CallEvent::HungUp) => return Err(unavailable(SipError::Protocol)),
                Ok(_) => {
                    tone_at.get_or_insert(Instant::now() + ANNOUNCEMENT);
                    continue;
                }
            }
            let _nobody_waits = ringing.take().map(|ringing| ringing.send(()));
        }
    }

    pub(super) async fn say(
        &mut self,
        recording: &Recording,
        pause: Duration,
    ) -> Result<Reaction, ProviderError> {
        let playback = self.call.play(recording.samples());
        // The speech does not end while the call is on hold.
        let (mut deadline, mut otherwise) = (Instant::now() + recording.duration() + GRACE, Reaction::HungUp);
        loop {
            match timeout_at(deadline, self.call.next_event()).await {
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
        SipError::Status(403 | 408 | 480 | 486 | 487 | 600 | 603) if has_rung => Ok(Reaction::HungUp),
        SipError::Status(480 | 486 | 600 | 603) => Ok(Reaction::Busy),
        SipError::Status(300..400 | 403 | 404 | 410 | 484 | 604) | SipError::Audio => {
            Err(ProviderError::Refused(error.to_string()))
        }
        SipError::Status(_) => Err(ProviderError::Deferred(error.to_string(), None)),
        _ => Err(unavailable(error)),
    }
}
