//! One call through Asterisk. Dropping it does not hang up, so that the node which sends next can continue it.

use std::{sync::Arc, time::Duration};

use alphorn_model::secret;
use http::Method;
use serde_json::json;
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, timeout_at},
};

use super::{
    Asterisk, Recording,
    asterisk::unavailable,
    events::{Event, Events},
};
use crate::provider::ProviderError;

/// The error if a person has picked up and heard nothing.
pub const NO_AUDIO: &str = "Asterisk cannot play the speech: check that it reaches `alerts.voice.audio_url`";

/// How much later than expected an event of Asterisk can arrive.
pub(super) const GRACE: Duration = Duration::from_secs(20);

/// A playback also fails when the person hangs up. The end of the call is reported within this time.
const HANGUP_DELAY: Duration = Duration::from_secs(3);

/// A test call takes a carrier's sound for a ringing tone if it lasts this long.
pub(super) const ANNOUNCEMENT: Duration = Duration::from_secs(6);

/// What followed a recording.
#[derive(Debug, PartialEq, Eq)]
pub enum Reaction {
    /// A key was pressed.
    Key(u8),
    /// Nothing happened.
    Silence,
    /// The call has ended.
    HungUp,
    /// Asterisk could not play it.
    NoAudio,
    /// The phone is busy or switched off, and has not rung.
    Busy,
    /// The phone has rung, and nobody has picked up.
    NoAnswer,
}

pub struct Call {
    system: Asterisk,
    id: String,
    events: mpsc::Receiver<Event>,
    _connection: Arc<Events>,
    /// The id of the current playback.
    playback: Option<String>,
    has_rung: bool,
    is_picked_up: bool,
}

impl Call {
    pub(super) fn new(system: Asterisk, connection: Arc<Events>, id: &str) -> Self {
        let (events, id) = (connection.listen(id), id.to_owned());
        Self {
            system,
            id,
            events,
            _connection: connection,
            playback: None,
            has_rung: false,
            is_picked_up: false,
        }
    }

    /// Continues from the state that Asterisk reports.
    pub(super) fn in_state(self, state: &str) -> Self {
        Self { has_rung: state == "Ringing", is_picked_up: state == "Up", ..self }
    }

    /// `None` at the deadline.
    async fn next_event(&mut self, deadline: Instant) -> Result<Option<Event>, ProviderError> {
        let event = timeout_at(deadline, self.events.recv()).await.ok();
        event.map(|event| event.ok_or_else(|| unavailable("the connection to Asterisk was lost"))).transpose()
    }

    /// [`Reaction::Silence`] means that somebody listens.
    pub(crate) async fn wait_for_pickup(
        &mut self,
        mut ringing: Option<oneshot::Sender<()>>,
    ) -> Result<Reaction, ProviderError> {
        let deadline = Instant::now() + Duration::from_secs(self.system.settings.ring_seconds.into()) + GRACE;
        let mut progress_at: Option<Instant> = None;
        while !self.is_picked_up {
            let tone_at = progress_at.filter(|_| ringing.is_some()).map(|at| at + ANNOUNCEMENT);
            match self.next_event(tone_at.unwrap_or(deadline)).await? {
                None if tone_at.is_some() => {}
                Some(Event::Progress) => {
                    progress_at.get_or_insert_with(Instant::now);
                    continue;
                }
                Some(Event::Ringing) => self.has_rung = true,
                Some(Event::PickedUp) => self.is_picked_up = true,
                // From 34 to 63, the network lacks a line or a service.
                Some(Event::HungUp(..34 | 64..)) if self.has_rung => return Ok(Reaction::NoAnswer),
                // The time for ringing is over.
                Some(Event::HungUp(0 | 16 | 18)) if progress_at.is_some() => return Ok(Reaction::NoAnswer),
                Some(Event::HungUp(cause)) => return check_cause(cause).map(|()| Reaction::Busy),
                Some(_) => continue,
                None => return Err(unavailable("Asterisk did not report the result of a call")),
            }
            let _nobody_waits = ringing.take().map(|ringing| ringing.send(()));
        }
        Ok(Reaction::Silence)
    }

    /// Plays a recording instead of the current one, and then waits for a key. Without a `pause`, keys are ignored.
    pub(crate) async fn say(
        &mut self,
        recording: &Recording,
        pause: Duration,
    ) -> Result<Reaction, ProviderError> {
        let playback = secret::alphanumeric(&*self.system.settings.entropy, 20);
        if let Some(previous) = self.playback.replace(playback.clone()) {
            self.system.request(Method::DELETE, &format!("playbacks/{previous}"), None).await?;
        }
        let (path, media) =
            (format!("channels/{}/play/{playback}", self.id), format!("sound:{}", recording.url));
        let started = self.system.request(Method::POST, &path, Some(json!({ "media": media }))).await?;
        let (mut deadline, mut otherwise) = match started {
            // After a crash, the recording of the previous process is played to its end first.
            Some(_) => (Instant::now() + 2 * recording.duration() + GRACE, Reaction::NoAudio),
            // The person may have pressed a key before hanging up.
            None => (Instant::now() + HANGUP_DELAY, Reaction::HungUp),
        };
        loop {
            match self.next_event(deadline).await? {
                Some(Event::Key(key)) if !pause.is_zero() => return Ok(Reaction::Key(key)),
                Some(Event::PlaybackEnded { id, failed: false }) if id == playback => {
                    (deadline, otherwise) = (Instant::now() + pause, Reaction::Silence);
                }
                Some(Event::PlaybackEnded { id, .. }) if id == playback => {
                    deadline = Instant::now() + HANGUP_DELAY;
                }
                Some(Event::HungUp(_)) => return Ok(Reaction::HungUp),
                Some(_) => {}
                None => return Ok(otherwise),
            }
        }
    }

    pub(crate) async fn hang_up(self) {
        if let Err(error) = self.system.request(Method::DELETE, &format!("channels/{}", self.id), None).await
        {
            tracing::debug!(%error, "could not end a call");
        }
    }
}

/// Judges a call that ended before the phone rang. One number must not make the whole system count as failing.
fn check_cause(cause: u64) -> Result<(), ProviderError> {
    let problem = format!("the call failed with cause {cause}");
    match cause {
        // The phone is busy, or switched off.
        17 | 19 | 20 => Ok(()),
        // The number does not exist, or the call is not permitted.
        1 | 21 | 22 | 28 => Err(ProviderError::Refused(problem)),
        _ => Err(ProviderError::Deferred(problem, None)),
    }
}
