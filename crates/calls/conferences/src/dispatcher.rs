//! Dials the telephones that have no living process, and cleans up after those that have ended. It works on the node that sends
//! alerts, because only that one may register with the phone system.

use std::sync::Arc;
use std::time::Duration;

use alphorn_meetings::{membership, telephones::meeting};
use alphorn_model::fact::AccountFact;
use alphorn_model::telephone::{Telephone, TelephoneOrigin, TelephoneState};
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs};
use alphorn_store::Membership;
use alphorn_worker::NextRound;

use crate::line::Line;
use crate::queries::{Queries as _, StoredTelephone};
use crate::service::Conferences;

const INTERVAL: Duration = Duration::from_secs(1);

/// After a long outage or a restore, nobody expects these calls any more: one that a host has asked for, and a call back.
const DIAL_WITHIN_MS: TimestampMs = 60_000;
const CALL_BACK_WITHIN_MS: TimestampMs = 15 * 60_000;

/// For this time after the end of a call, its remains are looked for. What a longer outage leaves expires with its account.
const CLEAN_UP_WITHIN_MS: TimestampMs = 5 * 60_000;

/// Returns the state in which a telephone without a process goes on.
const fn next_state(state: TelephoneState, age_ms: TimestampMs, is_allowed: bool) -> TelephoneState {
    match state {
        TelephoneState::Dialling | TelephoneState::Ringing | TelephoneState::Confirming => {
            if is_allowed && age_ms < DIAL_WITHIN_MS {
                TelephoneState::Dialling
            } else {
                TelephoneState::Failed
            }
        }
        _ if is_allowed && age_ms < CALL_BACK_WITHIN_MS => TelephoneState::CallingBack,
        _ => TelephoneState::Lost,
    }
}

impl Conferences {
    pub(crate) async fn dispatch(self: &Arc<Self>) -> Result<NextRound, Refusal> {
        let since = self.engine.now_ms().saturating_sub(CLEAN_UP_WITHIN_MS);
        let read = self
            .engine
            .read(move |reader| Ok((reader.telephones_with_line()?, reader.telephones_ended_after(since)?)));
        let (running, ended) = read.await?;
        if running.is_empty() && ended.is_empty() {
            return Ok(NextRound::OnTrigger);
        }

        for stored in running {
            if self.is_orphan(&stored) {
                self.adopt(stored).await?;
            }
        }

        self.clean_up(ended.into_iter().map(|stored| stored.telephone).collect()).await?;
        Ok(NextRound::Within(INTERVAL))
    }

    fn is_orphan(&self, stored: &StoredTelephone) -> bool {
        let other = stored.process.as_ref().filter(|process| **process != self.peers.process);
        self.handle(&stored.telephone.id).is_none()
            && other.is_none_or(|process| self.line_count() == 0 || !self.peers.is_alive(process))
    }

    async fn adopt(self: &Arc<Self>, seen: StoredTelephone) -> Result<(), Refusal> {
        let StoredTelephone { telephone, state, process, seen_at, .. } = seen;
        let next = if self.line_count() == 0 {
            TelephoneState::Closed
        } else {
            next_state(
                state,
                self.engine.now_ms().saturating_sub(seen_at),
                self.sip().allows(&telephone.number),
            )
        };

        let id = telephone.id.clone();
        let silent_call = self.saved_dialog(&id).await?.filter(|_| process.is_some());
        let own = next.has_line().then(|| self.peers.process.clone());
        let line = Line::new(self, telephone, next).await?;
        let change = self.change(&id, move |now| {
            (now.state == state && now.process == process).then(|| (next, own.clone()))
        });
        if !change.await? {
            return Ok(());
        }

        let service = Arc::clone(self);
        tokio::spawn(async move {
            if let Some(dialog) = silent_call {
                service.end_silent_call(dialog).await;
            }
            if next.has_line() {
                line.start(None);
            }
        });
        Ok(())
    }

    /// Ends the accounts of telephones that have no line any more, and the meetings that existed only for them.
    pub(crate) async fn clean_up(self: &Arc<Self>, ended: Vec<Telephone>) -> Result<(), Refusal> {
        let service = Arc::clone(self);
        let read = self.engine.read(move |reader| {
            let mut accounts = Vec::new();
            let mut unlisted = Vec::new();

            for telephone in ended {
                let account = reader.account(service.account_of(&telephone.id)?.as_str())?;
                accounts.extend(account.filter(|account| !account.deactivated).map(|account| account.user));

                if telephone.origin == TelephoneOrigin::Direct {
                    let meeting = meeting(reader, &telephone.meeting)?;
                    let is_open =
                        membership(reader, &meeting.room, &meeting.organiser)? == Some(Membership::Join);
                    unlisted.extend(is_open.then_some(meeting));
                }
            }
            Ok((accounts, unlisted))
        });
        let (accounts, unlisted) = read.await?;

        for user in accounts {
            let facts = vec![Fact::Account(AccountFact::Deactivated { erase: false })];
            self.engine.append_facts(Aggregate::User(user), facts).await?;
        }
        for meeting in unlisted {
            // One room that refuses must not hold up the others.
            if let Err(error) = self.meetings.close_unlisted(&meeting).await {
                tracing::debug!(%error, "could not end the call to a telephone, retrying");
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_recent_calls_to_allowed_numbers_are_made_again() {
        use TelephoneState::{CallingBack, Connected, Dialling, Failed, Lost, Ringing, Waiting};

        for (state, age_ms, is_allowed, expected) in [
            (Ringing, 0, true, Dialling),
            (Dialling, DIAL_WITHIN_MS, true, Failed),
            (Dialling, 0, false, Failed),
            (Waiting, 0, true, CallingBack),
            (Connected, DIAL_WITHIN_MS, true, CallingBack),
            (Connected, CALL_BACK_WITHIN_MS, true, Lost),
            (Connected, 0, false, Lost),
        ] {
            assert_eq!(next_state(state, age_ms, is_allowed), expected, "{state:?} {age_ms}");
        }
    }
}
