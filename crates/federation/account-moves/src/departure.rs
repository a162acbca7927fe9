//! The stages of the old account: the offer, the move, its cancellation, and the end.

use std::time::Duration;

use alphorn_domain::{MemberDetails, MembershipChange};
use alphorn_engine::{ReadError, RoomCommand, credentials_stamp, sign_out_facts};
use alphorn_model::{
    Aggregate, Fact, OwnedUserId, Refusal, RoomId,
    fact::{AccountFact, Actor},
    work_profile,
};
use alphorn_store::{Membership, Reader};

use crate::{
    Moves,
    account_data::{MOVED_TO, MOVED_TO_URL},
    audit, is_temporary, is_usable, refuse, server,
    state::{Arrival, Departure, DepartureStage, State as _, load, raw},
    tasks::Next,
};

/// How long the new account has to agree, and then to copy. Otherwise its site could use the old account indefinitely.
const OFFER_MS: u64 = 7 * 24 * 3_600_000;

/// The response to a site that asks about a move that the old account has not offered.
fn no_move() -> Refusal {
    Refusal::not_found("this account does not move to that one")
}

/// Returns the facts that show in a profile where an account has moved, or remove that.
fn forwarding_facts(
    reader: &Reader<'_>,
    user: &OwnedUserId,
    to: Option<&OwnedUserId>,
    url: Option<&String>,
) -> Result<Vec<Fact>, ReadError> {
    let fields = [
        (MOVED_TO, to.map(raw).transpose()?),
        (MOVED_TO_URL, url.map(raw).transpose()?),
        // Other sites update their directories only if a field is set that they copy.
        (work_profile::SITE, reader.profile_field(user.as_str(), work_profile::SITE)?),
    ];
    Ok(fields
        .map(|(key, value)| Fact::Account(AccountFact::ProfileChanged { key: key.to_owned(), value }))
        .into())
}

impl Moves {
    /// Returns the departure of an account, unless it has expired or the credentials have changed.
    pub(crate) fn current_departure(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
    ) -> Result<Option<Departure>, ReadError> {
        let Some(departure) = Departure::read(self.engine(), reader, user)? else { return Ok(None) };
        let is_expired = departure.until <= self.engine().now_ms();
        let is_valid = departure.has_moved()
            || (!is_expired && departure.stamp == credentials_stamp(reader, user.as_str())?);
        Ok(is_valid.then_some(departure))
    }

    /// Checks that an account can offer to move.
    pub(crate) fn check_offer(&self, reader: &Reader<'_>, user: &OwnedUserId) -> Result<(), ReadError> {
        // Nobody could sign in to the last one.
        if reader.account(user.as_str())?.is_some_and(|account| account.admin) {
            return Err(refuse("administrator", "an administrator of the server cannot move").into());
        }
        let is_leaving =
            self.current_departure(reader, user)?.is_some_and(|old| old.stage != DepartureStage::Offered);
        if is_leaving
            || Arrival::read(self.engine(), reader, user)?.is_some_and(|arrival| arrival.is_running())
        {
            return Err(refuse("move_exists", "this account takes part in another move").into());
        }
        Ok(())
    }

    pub(crate) async fn offer(
        &self,
        actor: Actor,
        user: OwnedUserId,
        to: OwnedUserId,
    ) -> Result<(), Refusal> {
        let moves = self.clone();
        let decision = self.engine().decide(Aggregate::User(user.to_string()), move |reader| {
            moves.check_offer(reader, &user)?;
            let departure = Departure {
                to: to.clone(),
                stage: DepartureStage::Offered,
                until: moves.engine().now_ms() + OFFER_MS,
                stamp: credentials_stamp(reader, user.as_str())?,
            };
            let entry = audit(actor.clone(), "people.move_offer", &user, &to);
            Ok((vec![departure.fact(moves.engine(), &user)?, entry], ()))
        });
        decision.await
    }

    /// Ends a move. What the new account has got stays there. A completed move needs `is_confirmed`.
    pub(crate) async fn cancel_departure(
        &self,
        actor: Actor,
        user: OwnedUserId,
        is_confirmed: bool,
    ) -> Result<(), Refusal> {
        let engine = self.engine().clone();
        let decision = self.engine().decide(Aggregate::User(user.to_string()), move |reader| {
            let departure = Departure::read(&engine, reader, &user)?;
            let departure = departure.ok_or_else(|| Refusal::not_found("this account does not move"))?;
            let mut facts =
                vec![Departure::removal()?, audit(actor.clone(), "people.move_cancel", &user, &departure.to)];
            if departure.has_moved() {
                if !is_confirmed {
                    return Err(refuse("move_exists", "the move has just been completed").into());
                }
                facts.extend(forwarding_facts(reader, &user, None, None)?);
            }
            Ok((facts, ()))
        });
        decision.await
    }

    /// Returns the departure of an account if it names the new one.
    pub(crate) fn departure_to(
        &self,
        reader: &Reader<'_>,
        from: &OwnedUserId,
        to: &OwnedUserId,
    ) -> Result<Departure, ReadError> {
        let departure = self.current_departure(reader, from)?.filter(|departure| departure.to == *to);
        let is_admin = reader.account(from.as_str())?.is_some_and(|account| account.admin);
        match departure {
            Some(departure) if is_usable(reader, from)? && !is_admin => Ok(departure),
            _ => Err(no_move().into()),
        }
    }

    /// Checks that the new account can copy from the old one now.
    pub(crate) fn check_copying(
        &self,
        reader: &Reader<'_>,
        from: &OwnedUserId,
        to: &OwnedUserId,
    ) -> Result<(), ReadError> {
        match self.departure_to(reader, from, to)?.stage {
            DepartureStage::Copying => Ok(()),
            _ => Err(no_move().into()),
        }
    }

    pub(crate) async fn start_departure(&self, from: OwnedUserId, to: OwnedUserId) -> Result<(), Refusal> {
        let moves = self.clone();
        let decision = self.engine().decide(Aggregate::User(from.to_string()), move |reader| {
            let departure = moves.departure_to(reader, &from, &to)?;
            let until = moves.engine().now_ms() + OFFER_MS;
            let facts = match departure.stage {
                DepartureStage::Offered => vec![
                    Departure { stage: DepartureStage::Copying, until, ..departure }
                        .fact(moves.engine(), &from)?,
                    audit(server(), "people.move_start", &from, &to),
                ],
                DepartureStage::Copying => Vec::new(),
                _ => return Err(no_move().into()),
            };
            Ok((facts, ()))
        });
        decision.await
    }

    pub(crate) async fn finish_departure(&self, from: OwnedUserId, to: OwnedUserId) -> Result<(), Refusal> {
        let moves = self.clone();
        let decision = self.engine().decide(Aggregate::User(from.to_string()), move |reader| {
            let earlier = Departure::read(moves.engine(), reader, &from)?;
            let Some(departure) = earlier.filter(|earlier| earlier.to == to) else {
                return Err(no_move().into());
            };
            if departure.has_moved() {
                return Ok((Vec::new(), ()));
            }
            moves.check_copying(reader, &from, &to)?;
            let until = moves.engine().now_ms().saturating_add(moves.options.leave_after_ms);
            let mut facts =
                forwarding_facts(reader, &from, Some(&to), moves.options.site_urls.get(to.server_name()))?;
            facts.push(
                Departure { stage: DepartureStage::Moved, until, ..departure }.fact(moves.engine(), &from)?,
            );
            facts.push(audit(server(), "people.move_out", &from, &to));
            Ok((facts, ()))
        });
        decision.await
    }

    /// Locks an account that has moved when its time is over, and removes it from its rooms. It is not deactivated,
    /// because its password and profile still lead to the new account.
    pub(crate) async fn advance_departure(&self, user: &OwnedUserId) -> Result<Next, Refusal> {
        let Some(departure) = load::<Departure>(self.engine(), user).await? else { return Ok(Next::End) };
        let stage = match (departure.stage, departure.until.saturating_sub(self.engine().now_ms())) {
            (DepartureStage::Moved, 0) => DepartureStage::Leaving,
            (DepartureStage::Moved, left_ms) => return Ok(Next::Wait(Duration::from_millis(left_ms))),
            (DepartureStage::Leaving, _) => self.leave_rooms(user).await.map(|()| DepartureStage::Ended)?,
            _ => return Ok(Next::End),
        };
        let (engine, user) = (self.engine().clone(), user.clone());
        let decision = self.engine().decide(Aggregate::User(user.to_string()), move |reader| {
            if Departure::read(&engine, reader, &user)?.as_ref() != Some(&departure) {
                return Ok((Vec::new(), Next::Continue));
            }
            let mut facts = vec![Departure { stage, ..departure.clone() }.fact(&engine, &user)?];
            if stage == DepartureStage::Leaving {
                // Somebody has made it an administrator since, and administrators cannot be locked.
                if reader.account(user.as_str())?.is_some_and(|account| account.admin) {
                    return Ok((Vec::new(), Next::Wait(Duration::MAX)));
                }
                facts.extend(sign_out_facts(reader, user.as_str(), |_| true)?);
                facts.push(Fact::Account(AccountFact::LockChanged { locked: true }));
                facts.push(audit(server(), "people.move_end", &user, &departure.to));
            }
            Ok((facts, Next::Continue))
        });
        decision.await
    }

    async fn leave_rooms(&self, user: &OwnedUserId) -> Result<(), Refusal> {
        for membership in [Membership::Join, Membership::Invite, Membership::Knock] {
            let name = user.to_string();
            let rooms =
                self.engine().read(move |reader| Ok(reader.room_ids_with_membership(&name, membership)?));
            for room in rooms.await?.into_iter().filter_map(|room| RoomId::parse(room).ok()) {
                let leave = MembershipChange::Leave { user: user.clone(), details: MemberDetails::default() };
                match Box::pin(self.engine().room(&room).execute(RoomCommand::Membership(leave))).await {
                    Err(refusal) if is_temporary(&refusal) => return Err(refusal),
                    Err(refusal) => {
                        tracing::info!(%room, %refusal, "an account that has moved could not leave a room");
                    }
                    Ok(_) => {}
                }
            }
        }
        Ok(())
    }
}
