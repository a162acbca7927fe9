//! A telephone in the waiting room and in the call. Its sound is connected only after the admission.

use std::collections::VecDeque;
use std::time::Duration;

use alphorn_alert_channels::voice::SipCall;
use alphorn_alerts::conferences::Loan;
use alphorn_client_calls::internal::Ended;
use alphorn_model::telephone::TelephoneState;
use alphorn_model::{ErrorCode, Refusal};
use alphorn_phone_gateway::{PhoneState, Telephone};
use alphorn_sip::CallEvent;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

use super::{End, Line, RETRY_INTERVAL};
use crate::handle::Command;

const COMMANDS_MAX: usize = 16;
const KEYS_MAX: usize = 256;

/// How often a write is tried while the log is away, and how often the call is joined without success.
const WRITES_MAX: usize = 20;
const JOINS_MAX: usize = 3;

const TICK: Duration = Duration::from_secs(1);
const REMINDER_INTERVAL: Duration = Duration::from_secs(30);
const WAITING_TIME_MAX: Duration = Duration::from_secs(15 * 60);

/// A browser can be away for two minutes and come back.
const DIRECT_ALONE_TIME_MAX: Duration = Duration::from_secs(180);

/// A forgotten line: after so long alone, or without a key, somebody has to press one.
const ALONE_TIME_MAX: Duration = Duration::from_secs(10 * 60);
const UNATTENDED_TIME_MAX: Duration = Duration::from_secs(4 * 3_600);
const ANSWER_TIME: Duration = Duration::from_secs(60);

/// What time demands of a line.
#[derive(Debug, PartialEq, Eq)]
enum Due {
    Nothing,
    Question,
    HangUp,
}

/// `alone` and `unattended` are the times since somebody else was there, and since the last key.
fn due(is_direct: bool, alone: Duration, unattended: Duration) -> Due {
    let overdue =
        alone.min(unattended).checked_sub(ALONE_TIME_MAX).max(unattended.checked_sub(UNATTENDED_TIME_MAX));
    match overdue {
        _ if is_direct && alone >= DIRECT_ALONE_TIME_MAX => Due::HangUp,
        Some(time) if time >= ANSWER_TIME => Due::HangUp,
        Some(_) => Due::Question,
        None => Due::Nothing,
    }
}

struct Attendance<'a> {
    line: &'a Line,
    /// The participant of the call, once the telephone is admitted. It keeps running while an alert has the call.
    participant: JoinSet<Ended>,
    reports: watch::Sender<PhoneState>,
    /// What the person has been told.
    told: PhoneState,
    is_welcomed: bool,
    joins: usize,
    keys: VecDeque<u8>,
    company_at: Instant,
    key_at: Instant,
    reminded_at: Option<Instant>,
}

/// Repeats a write during an election of the log's leader.
async fn patiently<T, F: Future<Output = Result<T, Refusal>>>(write: impl Fn() -> F) -> Result<T, Refusal> {
    for _ in 1..WRITES_MAX {
        match Box::pin(write()).await {
            Err(refusal) if matches!(refusal.code, ErrorCode::WritesUnavailable | ErrorCode::NodeBehind) => {
                sleep(RETRY_INTERVAL).await;
            }
            result => return result,
        }
    }
    Box::pin(write()).await
}

fn refused(refusal: Refusal) -> End {
    if refusal.extra.contains_key("reason") {
        End::State(TelephoneState::Closed)
    } else {
        End::Failed(refusal.message)
    }
}

impl Line {
    pub(super) async fn attend(&self, call: &mut Option<SipCall>) -> End {
        let added =
            patiently(|| self.service.meetings.add_telephone(&self.account, &self.telephone, &self.meeting));
        if let Err(refusal) = added.await {
            return refused(refusal);
        }

        if let Some(dialog) = call.as_mut().and_then(|call| call.session().dialog())
            && let Err(refusal) = patiently(|| self.service.save_dialog(&self.account, dialog)).await
        {
            return refused(refusal);
        }

        let attendance = Attendance {
            line: self,
            participant: JoinSet::new(),
            reports: watch::Sender::default(),
            told: PhoneState::default(),
            is_welcomed: self.is_direct(),
            joins: 0,
            keys: VecDeque::new(),
            company_at: Instant::now(),
            key_at: Instant::now(),
            reminded_at: None,
        };
        attendance.run(call).await
    }

    /// Starts a prompt, which only this telephone hears.
    async fn announce(&self, call: &SipCall, text: &str) {
        call.play(self.service.speak(self.telephone.language, text).await.as_deref());
    }

    /// Lets an alert speak in the call, and offers its conference if that is another one.
    async fn lend(&self, slot: &mut Option<SipCall>, borrower: oneshot::Sender<Loan>) -> Option<End> {
        let (back, returned) = oneshot::channel();
        if let Err(unwanted) = borrower.send(Loan { call: slot.take()?, back }) {
            *slot = Some(unwanted.call);
            return None;
        }

        let (call, offer) = returned.await.ok()?;
        let call = slot.insert(call);
        call.play(None);

        let other = self
            .service
            .telephone_for(offer?)
            .await
            .ok()
            .filter(|other| other.meeting != self.telephone.meeting)?;
        let moves =
            self.service.ask_to_join(call, self.telephone.language, self.texts.other_conference).await;
        moves.then(|| End::Moved(Box::new(other)))
    }
}

impl Attendance<'_> {
    async fn run(mut self, slot: &mut Option<SipCall>) -> End {
        let line = self.line;
        let (sender, mut commands) = mpsc::channel(COMMANDS_MAX);
        *line.handle.commands.lock() = Some(sender);

        let mut reports = self.reports.subscribe();
        let mut admission = line.is_admitted.subscribe();
        let mut tick_at = Instant::now();

        while let Some(call) = slot {
            let admitted = async { admission.wait_for(|is_admitted| *is_admitted).await.is_ok() };
            let end = tokio::select! {
                biased;
                event = call.session().next_event() => self.on_event(&event),
                true = admitted, if self.participant.is_empty() => self.join(call).await,
                Some(ended) = self.participant.join_next() => {
                    self.on_departure(ended.unwrap_or_else(|error| Ended::Failed(error.to_string()))).await
                }
                Ok(()) = reports.changed() => {
                    self.tell_news(call).await;
                    None
                }
                Some(command) = commands.recv() => match command {
                    Command::Lend(borrower) => Box::pin(line.lend(slot, borrower)).await,
                    Command::Keys(keys) => {
                        self.keys.extend(keys);
                        self.send_keys(call);
                        None
                    }
                },
                () = sleep_until(tick_at) => {
                    tick_at = Instant::now() + TICK;
                    self.on_tick(call).await
                }
            };

            if let Some(end) = end {
                return end;
            }
        }

        // The alert that had the call has lost it.
        End::State(TelephoneState::CallingBack)
    }

    fn on_event(&mut self, event: &CallEvent) -> Option<End> {
        match event {
            CallEvent::HungUp => return Some(End::State(TelephoneState::HungUp)),
            // Voicemail can pick up and send no packets, and would be called again and again for a caller who has gone.
            CallEvent::Failed(_) if self.line.is_direct() && self.told.is_alone => {
                return Some(End::State(TelephoneState::TimedOut));
            }
            CallEvent::Failed(_) => return Some(End::State(TelephoneState::CallingBack)),
            CallEvent::Key(_) => self.key_at = Instant::now(),
            _ => {}
        }
        None
    }

    async fn join(&mut self, call: &mut SipCall) -> Option<End> {
        let Line { service, account, meeting, .. } = self.line;
        let Some(gateway) = &service.gateway else { return Some(End::State(TelephoneState::Closed)) };
        let device = match patiently(|| service.meetings.join_as_telephone(account, meeting)).await {
            Ok(device) => device,
            Err(refusal) => return Some(refused(refusal)),
        };

        let telephone = Telephone {
            user: account.clone(),
            device,
            room: meeting.room.clone(),
            audio: call.session().open_audio(),
        };
        self.reports.send_replace(PhoneState::default());
        self.participant.spawn(gateway.take_part(telephone, self.reports.clone()));
        self.joins += 1;
        self.company_at = Instant::now();
        None
    }

    /// Without an end, the telephone joins again.
    async fn on_departure(&self, ended: Ended) -> Option<End> {
        match ended {
            Ended::Removed => Some(End::State(TelephoneState::Removed)),
            Ended::Moved => Some(End::State(TelephoneState::CallingBack)),
            Ended::Failed(_) if self.joins < JOINS_MAX => {
                sleep(RETRY_INTERVAL).await;
                None
            }
            Ended::Failed(_) | Ended::Full => Some(End::Failed(ended.to_string())),
        }
    }

    async fn tell_news(&mut self, call: &SipCall) {
        let now = *self.reports.borrow();
        if !now.is_connected {
            return;
        }

        let line = self.line;
        let before = std::mem::replace(&mut self.told, now);
        self.joins = 0;
        if !before.is_connected {
            line.state.send_replace(TelephoneState::Connected);
            line.service.note_success();
        }

        let news = [
            (!std::mem::replace(&mut self.is_welcomed, true), line.texts.welcome),
            (now.is_alone && !before.is_alone && !line.is_direct(), line.texts.alone),
            (now.is_muted && !before.is_muted, line.texts.muted),
            (!now.is_muted && before.is_muted, line.texts.unmuted),
            (now.cannot_decrypt && !before.cannot_decrypt, line.texts.cannot_hear),
        ];
        let news = Vec::from_iter(news.into_iter().filter_map(|(applies, text)| applies.then_some(text)));
        if !news.is_empty() {
            line.announce(call, &news.join("\n")).await;
        }
    }

    /// Those for which the call has no room yet follow with the next tick.
    fn send_keys(&mut self, call: &mut SipCall) {
        while self.keys.front().is_some_and(|key| call.session().send_key(*key).is_ok()) {
            self.keys.pop_front();
        }
        self.keys.truncate(KEYS_MAX);
    }

    async fn on_tick(&mut self, call: &mut SipCall) -> Option<End> {
        let line = self.line;
        self.send_keys(call);
        if self.told.is_connected && !self.told.is_alone {
            self.company_at = Instant::now();
        }

        let reminder = if line.telephone.needs_admission && !*line.is_admitted.borrow() {
            if self.company_at.elapsed() >= WAITING_TIME_MAX {
                return Some(End::State(TelephoneState::TimedOut));
            }
            if self.reminded_at.is_none() {
                line.state.send_replace(TelephoneState::Waiting);
            }
            line.texts.waiting
        } else {
            match due(line.is_direct(), self.company_at.elapsed(), self.key_at.elapsed()) {
                Due::Nothing => return None,
                Due::Question => line.texts.still_there,
                Due::HangUp => return Some(End::State(TelephoneState::TimedOut)),
            }
        };

        if self.reminded_at.is_none_or(|at| at.elapsed() >= REMINDER_INTERVAL) {
            self.reminded_at = Some(Instant::now());
            line.announce(call, reminder).await;
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forgotten_line_is_asked_for_a_key_and_then_ends() {
        for (is_direct, alone, unattended, expected) in [
            (false, 9, 200, Due::Nothing),
            (false, 10, 10, Due::Question),
            (false, 11, 11, Due::HangUp),
            (false, 11, 1, Due::Nothing),
            (false, 0, 240, Due::Question),
            (false, 0, 241, Due::HangUp),
            (true, 2, 100, Due::Nothing),
            (true, 3, 0, Due::HangUp),
        ] {
            let found = due(is_direct, Duration::from_mins(alone), Duration::from_mins(unattended));
            assert_eq!(found, expected, "{alone} {unattended}");
        }
    }
}
