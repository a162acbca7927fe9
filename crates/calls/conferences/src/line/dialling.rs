//! Calling a telephone, until a person is there.

use std::time::Duration;

use alphorn_alert_channels::provider::ProviderError;
use alphorn_alert_channels::voice::{Reaction, SipCall};
use alphorn_alerts::people::Person;
use alphorn_model::telephone::TelephoneState;
use alphorn_sip::Dialling;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

use super::{Line, RETRY_INTERVAL};
use crate::ledger::is_dialled;

/// After the death of a node, a phone can be busy until the person ends the silent call.
const CALL_BACK_TIME: Duration = Duration::from_secs(180);
const CALL_BACK_PAUSE: Duration = Duration::from_secs(3);

/// How often a call back can ring in vain, or reach voicemail.
const RINGS_MAX: usize = 2;

impl Line {
    /// Returns the call, or the state in which the telephone ends.
    pub(super) async fn reach(&self) -> Result<SipCall, TelephoneState> {
        if *self.state.borrow() != TelephoneState::CallingBack {
            return self.dial(self.texts.invitation).await;
        }

        let deadline = Instant::now() + CALL_BACK_TIME;
        let mut rings = 0;
        self.service.metrics.call_backs.inc();

        while rings < RINGS_MAX && Instant::now() < deadline {
            while self.service.is_claimed(&self.telephone.number) {
                sleep(RETRY_INTERVAL).await;
            }
            match self.dial(self.texts.rejoin).await {
                Ok(call) => return Ok(call),
                Err(TelephoneState::UnknownNumber) => break,
                Err(TelephoneState::NoAnswer | TelephoneState::Unconfirmed) => rings += 1,
                Err(_) => {}
            }
            sleep(CALL_BACK_PAUSE).await;
        }
        Err(TelephoneState::Lost)
    }

    async fn dial(&self, question: &str) -> Result<SipCall, TelephoneState> {
        let service = &self.service;
        let number = &self.telephone.number;
        if !service.sip().allows(number) {
            return Err(TelephoneState::UnknownNumber);
        }
        if service.is_claimed(number) {
            return Err(TelephoneState::Busy);
        }

        let language = self.telephone.language;
        service.prepare(language, question);
        let display = self.display().await;
        let dialled = service.sip().dial(Dialling { number, display: &display, is_alarm: false }).await;
        let mut call = dialled.map_err(|error| self.judge(&error))?;

        let (ringing, rings) = oneshot::channel();
        let report_ring = async {
            if rings.await.is_ok() {
                self.progress(TelephoneState::Ringing);
            }
        };
        let (pickup, ()) = tokio::join!(call.wait_for_pickup(Some(ringing)), report_ring);
        match pickup.map_err(|error| self.judge(&error))? {
            Reaction::Silence => self.progress(TelephoneState::Confirming),
            Reaction::Busy => return Err(TelephoneState::Busy),
            _ => return Err(TelephoneState::NoAnswer),
        }

        let is_confirmed = self.is_direct() || service.ask_to_join(&mut call, language, question).await;
        is_confirmed.then_some(call).ok_or(TelephoneState::Unconfirmed)
    }

    /// A call back keeps its state until it has succeeded.
    fn progress(&self, state: TelephoneState) {
        if *self.state.borrow() != TelephoneState::CallingBack {
            self.state.send_replace(state);
        }
    }

    /// A title can name a patient, so it is not sent outside, or to a number that a caller may have forged.
    async fn display(&self) -> String {
        if !self.is_direct() && is_dialled(self.telephone.origin) && !self.telephone.number.starts_with('+') {
            return self.meeting.title.clone();
        }

        let organiser = self.meeting.organiser.clone();
        let read = self.service.engine.read(move |reader| Ok(Person::find(reader, &organiser)?.name));
        read.await.unwrap_or_default()
    }

    fn judge(&self, error: &ProviderError) -> TelephoneState {
        match error {
            ProviderError::Refused(_) => return TelephoneState::UnknownNumber,
            ProviderError::Unavailable(_) => self.service.note_failure(&error.to_string()),
            _ => tracing::info!(%error, "could not call a telephone"),
        }
        TelephoneState::Failed
    }
}
