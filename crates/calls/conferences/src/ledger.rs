//! Which telephones have a line. All changes share one aggregate, so two nodes cannot give away the same line.

use std::sync::Arc;

use alphorn_alerts::commands::audit;
use alphorn_engine::ReadError;
use alphorn_meetings::telephones::{meeting, refusal, unavailable};
use alphorn_model::fact::{Actor, AuditAction, MeetingFact};
use alphorn_model::telephone::{Telephone, TelephoneOrigin, TelephoneState};
use alphorn_model::{Aggregate, Fact, Refusal};
use alphorn_store::Reader;

use crate::peers::Reservation;
use crate::queries::{Queries as _, StoredTelephone};
use crate::service::Conferences;

/// The next state of a telephone, and the process that has its call from then on.
pub(crate) type Change = (TelephoneState, Option<String>);

/// Returns true if this server chose the number, so that it is certain.
pub(crate) const fn is_dialled(origin: TelephoneOrigin) -> bool {
    !matches!(origin, TelephoneOrigin::CallBack | TelephoneOrigin::DialIn)
}

/// The number for hosts and the audit log. An outside one that an alert has used can be a private mobile number.
pub(crate) fn visible_number(telephone: &Telephone) -> &str {
    let is_from_alert = matches!(telephone.origin, TelephoneOrigin::Alert | TelephoneOrigin::CallBack);
    if is_from_alert && telephone.number.starts_with('+') { "" } else { &telephone.number }
}

fn changed(id: &str, (state, process): Change) -> Fact {
    Fact::Meeting(MeetingFact::TelephoneChanged { id: id.to_owned(), state, process })
}

fn no_line() -> Refusal {
    refusal("no_line", "all lines for conferences are in use").with_status(409)
}

impl Conferences {
    pub(crate) fn free_lines(&self, reader: &Reader<'_>) -> Result<usize, ReadError> {
        Ok(self.line_count().saturating_sub(reader.telephones_with_line()?.len() + self.peers.reserved()))
    }

    /// Reserves a line for a call that has no meeting yet. A phone that is being called back has one already.
    pub(crate) async fn reserve_line(&self, number: &str) -> Option<Reservation> {
        let others = self.engine.read(|reader| Ok(reader.telephones_with_line()?)).await.ok()?;
        let used = others.iter().filter(|other| !is_replaced(other, number)).count();

        let reservation = self.peers.reserve_within(self.line_count().saturating_sub(used));
        if reservation.is_none() {
            self.metrics.without_line.inc();
        }
        reservation
    }

    /// Refuses to call a telephone for which there is no line.
    pub(crate) fn check_line(&self, reader: &Reader<'_>, new: &Telephone) -> Result<(), ReadError> {
        if self.line_count() == 0 {
            return Err(unavailable().into());
        }

        let others = Vec::from_iter(reader.telephones_with_line()?.into_iter().map(|other| other.telephone));
        if others.iter().any(|other| other.number == new.number && is_dialled(other.origin)) {
            return Err(refusal("busy", "this telephone is in a call already").with_status(409).into());
        }

        // Everyday calls must leave lines for a crisis.
        let direct = others.iter().filter(|other| other.origin == TelephoneOrigin::Direct).count();
        let is_over_share = new.origin == TelephoneOrigin::Direct && direct >= self.line_count().div_ceil(2);
        if is_over_share || self.free_lines(reader)? == 0 {
            self.metrics.without_line.inc();
            return Err(no_line().into());
        }
        Ok(())
    }

    /// Gives a telephone a line, unless it is known. Without a `caller`, its call is up, and this process has reserved the line.
    pub(crate) async fn add(
        self: &Arc<Self>,
        telephone: Telephone,
        caller: Option<Actor>,
    ) -> Result<(), Refusal> {
        let service = Arc::clone(self);

        let decision = self.engine.decide(Aggregate::Telephones, move |reader| {
            if reader.telephone(&telephone.id)?.is_some() {
                return Ok((Vec::new(), ()));
            }
            let meeting = meeting(reader, &telephone.meeting)?;
            service.meetings.check_open_to_telephones(reader, &meeting)?;

            let mut facts =
                vec![Fact::Meeting(MeetingFact::TelephoneAdded { telephone: Box::new(telephone.clone()) })];
            let action = if let Some(caller) = &caller {
                service.check_line(reader, &telephone)?;
                AuditAction::new(caller.clone(), "calls.dial")
            } else {
                facts.extend(service.take_reserved_line(reader, &telephone)?);
                AuditAction::new(Actor::server(), "calls.connect_telephone")
                    .with("dialled", is_dialled(telephone.origin))
            };

            facts.push(audit(
                action.on_target(meeting.room.as_str()).with("number", visible_number(&telephone)),
            ));
            Ok((facts, ()))
        });
        decision.await
    }

    fn take_reserved_line(&self, reader: &Reader<'_>, new: &Telephone) -> Result<Vec<Fact>, ReadError> {
        // A number that can be forged has no effect on other meetings.
        let (replaced, others): (Vec<_>, Vec<_>) =
            reader.telephones_with_line()?.into_iter().partition(|other| {
                is_replaced(other, &new.number)
                    && (is_dialled(new.origin) || other.telephone.meeting == new.meeting)
            });
        if others.len() >= self.line_count() {
            return Err(no_line().into());
        }

        let cancelled =
            replaced.iter().map(|old| changed(&old.telephone.id, (TelephoneState::Cancelled, None)));
        let taken = changed(&new.id, (TelephoneState::Confirming, Some(self.peers.process.clone())));
        Ok(cancelled.chain([taken]).collect())
    }

    /// Changes a telephone. Returns false if it is unknown, or `decide` leaves it as it is.
    pub(crate) async fn change(
        &self,
        id: &str,
        decide: impl Fn(&StoredTelephone) -> Option<Change> + Send + Sync + 'static,
    ) -> Result<bool, Refusal> {
        let id = id.to_owned();
        let decision = self.engine.decide(Aggregate::Telephones, move |reader| {
            let change = reader.telephone(&id)?.as_ref().and_then(&decide);
            let state = change.as_ref().map(|(state, _)| *state);
            Ok((Vec::from_iter(change.map(|change| changed(&id, change))), state))
        });

        let state = decision.await?;
        if let Some(state) = state.filter(|state| !state.has_line()) {
            self.metrics.count_end(state);
        }
        Ok(state.is_some())
    }
}

/// A phone that comes back by itself need not be called back.
fn is_replaced(old: &StoredTelephone, number: &str) -> bool {
    old.state == TelephoneState::CallingBack && old.telephone.number == number
}
