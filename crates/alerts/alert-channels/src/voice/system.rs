//! What both kinds of phone system have in common.

use std::{sync::Arc, time::Duration};

use alphorn_sip::Dialling;
use futures_util::future::BoxFuture;
use tokio::sync::oneshot;

use super::speech::Passage;
use super::{
    asterisk::{Asterisk, unavailable},
    call::{self, NO_AUDIO, Reaction},
    sip::{Sip, SipCall},
    speech::{Recording, Speech},
};
use crate::phone_numbers::is_emergency_number;
use crate::{
    phone_numbers::AllowedNumbers,
    provider::{Envelope, Provider, ProviderError},
    texts::Texts,
};

/// The time for a key after the message of a test call.
const TEST_PAUSE: Duration = Duration::from_secs(4);

/// A phone system.
#[derive(Clone)]
pub enum PhoneSystem {
    /// Asterisk with its REST interface, and the numbers that it may call.
    Asterisk(Asterisk, Arc<AllowedNumbers>),
    /// Any system, by SIP.
    Sip(Arc<Sip>),
}

/// A call.
pub enum Call {
    /// Through the REST interface of Asterisk.
    Asterisk(call::Call),
    /// By SIP.
    Sip(SipCall),
}

impl Call {
    /// [`Reaction::Silence`] means that somebody listens.
    pub async fn wait_for_pickup(
        &mut self,
        ringing: Option<oneshot::Sender<()>>,
    ) -> Result<Reaction, ProviderError> {
        match self {
            Self::Asterisk(call) => call.wait_for_pickup(ringing).await,
            Self::Sip(call) => call.wait_for_pickup(ringing).await,
        }
    }

    /// Plays a recording instead of the current one, and then waits for a key. Without a `pause`, keys are ignored.
    pub async fn say(&mut self, recording: &Recording, pause: Duration) -> Result<Reaction, ProviderError> {
        match self {
            Self::Asterisk(call) => call.say(recording, pause).await,
            Self::Sip(call) => call.say(recording, pause).await,
        }
    }

    /// Ignores the keys before the next word, such as the second one of a double press. Only SIP can tell that.
    pub const fn ignore_early_keys(&mut self) {
        if let Self::Sip(call) = self {
            call.ignore_early_keys();
        }
    }

    /// Ends the call.
    pub async fn hang_up(self) {
        if let Self::Asterisk(call) = self {
            call.hang_up().await;
        }
    }
}

impl PhoneSystem {
    fn speech(&self) -> &Arc<Speech> {
        match self {
            Self::Asterisk(system, _) => &system.settings.speech,
            Self::Sip(system) => &system.speech,
        }
    }

    /// Returns true if it may call a number.
    pub fn allows(&self, number: &str) -> bool {
        match self {
            Self::Asterisk(system, numbers) => {
                numbers.contains(number) && !is_emergency_number(number, system.settings.country.code(), "")
            }
            Self::Sip(system) => system.allows(number),
        }
    }

    /// Starts a call. All attempts at one call have the same id.
    pub async fn dial(&self, id: &str, to: Dialling<'_>) -> Result<Call, ProviderError> {
        if matches!(self, Self::Asterisk(system, _) if is_emergency_number(to.number, system.settings.country.code(), ""))
        {
            return Err(ProviderError::Refused("emergency services are never called".to_owned()));
        }

        match self {
            Self::Asterisk(system, _) => system.dial(id, to).await.map(Call::Asterisk),
            Self::Sip(system) => system.dial(to).await.map(Call::Sip),
        }
    }

    /// Returns a call that has outlived its node. One by SIP does not, and is made again.
    pub async fn resume(&self, id: &str) -> Option<Call> {
        match self {
            Self::Asterisk(system, _) => system.resume(id).await.ok().flatten().map(Call::Asterisk),
            Self::Sip(_) => None,
        }
    }

    /// Makes a test call, and returns when it has ended. `ringing` is notified before that.
    pub async fn announce(
        &self,
        envelope: &Envelope,
        ringing: Option<oneshot::Sender<()>>,
    ) -> Result<(), ProviderError> {
        let (speech, language) = (self.speech(), self.speech().language);
        let recording = speech.record_test().await?;
        let mut call = self
            .dial(&envelope.id, Dialling { number: &envelope.to, display: "Alphorn", is_alarm: true })
            .await?;
        // Asterisk cannot fetch further speech from the command line.
        let pause = if matches!(self, Self::Sip(_)) { TEST_PAUSE } else { Duration::ZERO };
        let conversation = Box::pin(async {
            let reaction = match call.wait_for_pickup(ringing).await? {
                Reaction::Silence => call.say(&recording, pause).await?,
                other => other,
            };
            match reaction {
                Reaction::NoAudio => Err(unavailable(NO_AUDIO)),
                Reaction::Busy => Err(ProviderError::Refused("the phone is busy or switched off".to_owned())),
                Reaction::Key(key) => {
                    let echo = Texts::of(language).echo.replace("{key}", &key.to_string());
                    call.say(&*speech.record(&[Passage::Text(language, echo)]).await?, Duration::ZERO)
                        .await
                        .map(drop)
                }
                Reaction::Silence | Reaction::HungUp | Reaction::NoAnswer => Ok(()),
            }
        });
        let result = conversation.await;
        call.hang_up().await;
        result
    }
}

impl Provider for PhoneSystem {
    fn host(&self) -> String {
        match self {
            Self::Asterisk(system, _) => alphorn_egress::host_of(&system.settings.url),
            Self::Sip(system) => system.current().map(|line| line.host.clone()).unwrap_or_default(),
        }
    }

    fn name(&self) -> &str {
        match self {
            Self::Asterisk(system, _) => &system.settings.name,
            Self::Sip(_) => "PBX (SIP)",
        }
    }

    fn is_set_up(&self) -> bool {
        !matches!(self, Self::Sip(system) if system.current().is_none())
    }

    /// Returns when the phone rings, because the call takes longer than a request may.
    fn send<'a>(&'a self, envelope: &'a Envelope) -> BoxFuture<'a, Result<(), ProviderError>> {
        let (system, envelope, (ringing, rings)) = (self.clone(), envelope.clone(), oneshot::channel());
        Box::pin(async move {
            let call = tokio::spawn(async move { system.announce(&envelope, Some(ringing)).await });
            if rings.await.is_ok() { Ok(()) } else { call.await.map_err(unavailable)? }
        })
    }

    fn reconnect(&self, _error: Option<&str>) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        self.check().filter(|_| matches!(self, Self::Sip(_)))
    }

    fn check(&self) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        let speech = self.speech();
        Some(Box::pin(async move {
            speech.record_test().await?;
            match self {
                Self::Asterisk(system, _) => system.check().await,
                Self::Sip(system) => system.line()?.trunk.check().await.map_err(unavailable),
            }
        }))
    }
}
