//! The steps of the new account. Each asks the old site for something, and stores it together with the next step.

use std::time::Duration;

use alphorn_engine::{ReadError, RoomCommand, budget::Subject, check_invite_permission, member_details};
use alphorn_http::federation::{FederationError, FederationRequest};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedRoomId, OwnedUserId, Refusal,
    fact::{Actor, KeysFact},
    ids::ID_BYTES_MAX,
};
use alphorn_store::{Membership, Reader};
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::{
    Moves, ROOMS_MAX,
    account_data::{data_facts, profile_facts},
    at_expense_of, audit, is_temporary, is_usable,
    protocol::{
        Action, DataPage, Handover, KEYS_PER_PAGE, KeysPage, PATH, Profile, ROOMS_PER_PAGE, Request,
        RoomsPage,
    },
    refuse, server,
    state::{Arrival, State as _, Step, global_data, load},
    tasks::Next,
};

/// The version under which the new account has the old key backup. Clients create only higher ones, so the copy does not
/// replace the account's own backup.
pub(crate) const COPIED_BACKUP: u64 = 0;

/// The account data with the part of the old secret storage that opens the copied backup.
const COPIED_STORAGE: &str = "io.alphorn.move.backup_key";

/// The limits of a key backup, as for clients.
const KEYS_MAX: u64 = 1_000_000;
const KEY_BYTES_MAX: usize = 16 << 10;
const AUTH_DATA_BYTES_MAX: usize = 64 << 10;

/// The most entries of account data in a record.
const ENTRIES_PER_RECORD: usize = 500;

/// The old site offers only rooms without an obstacle, so this many failures mean that it does not work properly.
const FAILED_ROOMS_MAX: u64 = 100;

/// If this site is in a room already, the invite counts only when it has arrived in a transaction. The pauses between
/// attempts double.
const JOIN_ATTEMPTS: u32 = 7;
const JOIN_PAUSE: Duration = Duration::from_millis(100);

fn keys_facts(reader: &Reader<'_>, user: &OwnedUserId, page: &KeysPage) -> Result<Vec<Fact>, ReadError> {
    let (version, mut facts) = (COPIED_BACKUP, Vec::new());
    let is_name = |name: &String| (1..=ID_BYTES_MAX).contains(&name.len());
    let is_valid = page.sessions.len() <= KEYS_PER_PAGE
        && page
            .sessions
            .iter()
            .all(|(room, id, data)| is_name(room) && is_name(id) && data.get().len() <= KEY_BYTES_MAX)
        && page
            .head
            .iter()
            .all(|head| is_name(&head.algorithm) && head.auth_data.get().len() <= AUTH_DATA_BYTES_MAX);
    let stored = reader.backup(user.as_str(), Some(version))?;
    if !is_valid || (page.head.is_none() && stored.as_ref().is_some_and(|stored| stored.count > KEYS_MAX)) {
        return Err(Refusal::bad_json("the old site has sent an invalid key backup").into());
    }
    if let Some(head) = &page.head {
        let (algorithm, auth_data) = (head.algorithm.clone(), head.auth_data.clone());
        facts.push(Fact::Keys(KeysFact::BackupCreated { version, algorithm, auth_data: auth_data.clone() }));
        if stored.is_some() {
            facts.push(Fact::Keys(KeysFact::BackupUpdated { version, auth_data }));
            facts.push(Fact::Keys(KeysFact::BackupKeysDeleted { version, room: None, session: None }));
        }
        facts.push(global_data(COPIED_STORAGE, &head.storage)?);
    } else if stored.is_none() && page.next.is_some() {
        return Err(Refusal::not_found("the copy of the key backup was deleted").into());
    }
    if !page.sessions.is_empty() {
        facts.push(Fact::Keys(KeysFact::BackupKeysStored { version, sessions: page.sessions.clone() }));
    }
    Ok(facts)
}

impl Moves {
    /// Asks the old site. Only `M_NOT_FOUND` is final: other errors can come from a proxy or the table of sites.
    async fn ask<T: DeserializeOwned>(
        &self,
        from: &OwnedUserId,
        to: &OwnedUserId,
        action: Action,
    ) -> Result<T, Refusal> {
        self.check_site(from.server_name())?;
        let body = Request { from: from.clone(), to: to.clone(), action };
        let response =
            self.federation.fetch(from.server_name(), FederationRequest::post(PATH.to_owned(), &body));
        response.await.map_err(|error| match error {
            FederationError::Refused { status: 404, .. } => {
                refuse("not_offered", "the old account has not offered to move to this one")
            }
            FederationError::InvalidResponse(..) => error.into_refusal(),
            error => {
                FederationError::Unreachable(from.server_name().to_owned(), error.to_string()).into_refusal()
            }
        })
    }

    /// Checks that an account can take over another one.
    pub(crate) fn check_arrival(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
        from: &OwnedUserId,
    ) -> Result<(), ReadError> {
        let earlier = Arrival::read(self.engine(), reader, user)?;
        // There is one place for a copied key backup, so only the same account can arrive again.
        let has_copy = reader.backup(user.as_str(), Some(COPIED_BACKUP))?.is_some();
        let is_taken =
            earlier.is_some_and(|earlier| earlier.is_running() || (has_copy && earlier.from != *from));
        if is_taken || self.current_departure(reader, user)?.is_some() {
            return Err(refuse("move_exists", "this account takes part in another move").into());
        }
        check_invite_permission(reader, user).map_err(|error| match error {
            ReadError::Refused(_) => refuse("invites_blocked", "this account has to accept invites").into(),
            error => error,
        })
    }

    /// Tells the old site that the new account agrees, and starts to copy.
    pub(crate) async fn accept(
        &self,
        actor: Actor,
        user: OwnedUserId,
        from: OwnedUserId,
    ) -> Result<(), Refusal> {
        self.ask::<IgnoredAny>(&from, &user, Action::Start).await?;
        let moves = self.clone();
        let decision = self.engine().decide(Aggregate::User(user.to_string()), move |reader| {
            moves.check_arrival(reader, &user, &from)?;
            let arrival =
                Arrival { from: from.clone(), step: Step::Profile, rooms_joined: 0, rooms_failed: 0 };
            let entry = audit(actor.clone(), "people.move_accept", &user, &from);
            Ok((vec![arrival.fact(moves.engine(), &user)?, entry], ()))
        });
        decision.await
    }

    /// Stops copying.
    pub(crate) async fn cancel_arrival(&self, actor: Actor, user: OwnedUserId) -> Result<(), Refusal> {
        let engine = self.engine().clone();
        let decision = self.engine().decide(Aggregate::User(user.to_string()), move |reader| {
            let arrival = Arrival::read(&engine, reader, &user)?.filter(Arrival::is_running);
            let arrival = arrival.ok_or_else(|| Refusal::not_found("no account is moving to this one"))?;
            let entry = audit(actor.clone(), "people.move_cancel", &user, &arrival.from);
            Ok((vec![Arrival { step: Step::Failed, ..arrival }.fact(&engine, &user)?, entry], ()))
        });
        decision.await
    }

    /// Takes the next step of an arrival.
    pub(crate) async fn advance_arrival(&self, user: &OwnedUserId) -> Result<Next, Refusal> {
        let Some(arrival) = load::<Arrival>(self.engine(), user).await?.filter(Arrival::is_running) else {
            return Ok(Next::End);
        };
        match self.take_step(user, &arrival).await {
            Err(refusal) if !is_temporary(&refusal) => {
                tracing::warn!(%user, %refusal, "the move of an account to this site has failed");
                let entry = audit(server(), "people.move_fail", user, &arrival.from);
                let failed = Arrival { step: Step::Failed, ..arrival.clone() };
                self.store(user, &arrival, failed, move |_| Ok(vec![entry.clone()])).await?;
            }
            result => result?,
        }
        Ok(Next::Continue)
    }

    async fn take_step(&self, user: &OwnedUserId, arrival: &Arrival) -> Result<(), Refusal> {
        let (from, to) = (arrival.from.clone(), user.clone());
        if !self.engine().read(move |reader| is_usable(reader, &to)).await? {
            return Err(Refusal::new(ErrorCode::UserLocked, "the new account is locked or suspended"));
        }
        let (to, at) = (user.clone(), |step| Arrival { step, ..arrival.clone() });
        match arrival.step.clone() {
            Step::Rooms { after } => {
                let next = Box::pin(self.join_page(user, arrival, after)).await?;
                self.store(user, arrival, next, |_| Ok(Vec::new())).await
            }
            Step::Profile => {
                let profile: Profile = self.ask(&from, user, Action::Profile).await?;
                let next = at(Step::Rooms { after: String::new() });
                self.store(user, arrival, next, move |reader| profile_facts(reader, &to, &profile)).await
            }
            Step::Data { after } => {
                let page: DataPage = self.ask(&from, user, Action::Data { after }).await?;
                for entries in page.entries.chunks(ENTRIES_PER_RECORD).map(<[_]>::to_vec) {
                    let (from, to) = (from.clone(), to.clone());
                    let facts = move |reader: &Reader<'_>| data_facts(reader, (&from, &to), &entries);
                    self.store(user, arrival, arrival.clone(), facts).await?;
                }
                let next = page.next.filter(|next| *next > after);
                let step = next.map_or(Step::Keys { cursor: None }, |after| Step::Data { after });
                self.store(user, arrival, at(step), |_| Ok(Vec::new())).await
            }
            Step::Keys { cursor } => {
                let page: KeysPage = self.ask(&from, user, Action::Keys { cursor }).await?;
                let step = page.next.clone().map_or(Step::Finish, |next| Step::Keys { cursor: Some(next) });
                self.store(user, arrival, at(step), move |reader| keys_facts(reader, &to, &page)).await
            }
            Step::Finish => {
                self.ask::<IgnoredAny>(&from, user, Action::Finish).await?;
                let entry = audit(server(), "people.move_in", user, &from);
                self.store(user, arrival, at(Step::Done), move |_| Ok(vec![entry.clone()])).await
            }
            Step::Done | Step::Failed => Ok(()),
        }
    }

    /// Appends facts together with the next state, unless the arrival was cancelled or has advanced meanwhile.
    async fn store(
        &self,
        user: &OwnedUserId,
        before: &Arrival,
        after: Arrival,
        facts: impl Fn(&Reader<'_>) -> Result<Vec<Fact>, ReadError> + Send + Sync + 'static,
    ) -> Result<(), Refusal> {
        let (engine, payer, user, before) = (self.engine().clone(), user, user.clone(), before.clone());
        let decision = self.engine().decide(Aggregate::User(user.to_string()), move |reader| {
            if Arrival::read(&engine, reader, &user)?.as_ref() != Some(&before) {
                return Ok((Vec::new(), ()));
            }
            let mut facts = facts(reader)?;
            if after != before {
                facts.push(after.fact(&engine, &user)?);
            }
            Ok((facts, ()))
        });
        at_expense_of(payer, Box::pin(decision)).await
    }

    /// Joins the next rooms, and returns the state afterwards.
    async fn join_page(
        &self,
        user: &OwnedUserId,
        arrival: &Arrival,
        after: String,
    ) -> Result<Arrival, Refusal> {
        if arrival.rooms_joined > ROOMS_MAX as u64 || arrival.rooms_failed > FAILED_ROOMS_MAX {
            return Err(Refusal::new(ErrorCode::TooLarge, "the old site has sent too many rooms"));
        }
        let page: RoomsPage = self.ask(&arrival.from, user, Action::Rooms { after: after.clone() }).await?;
        let next = page.next.filter(|next| *next > after && next.len() <= ID_BYTES_MAX);
        let step = next.map_or(Step::Data { after: 0 }, |after| Step::Rooms { after });
        let mut arrival = Arrival { step, ..arrival.clone() };
        for room in page.rooms.iter().take(ROOMS_PER_PAGE) {
            match self.join(room, &arrival.from, user).await? {
                true => arrival.rooms_joined += 1,
                false => arrival.rooms_failed += 1,
            }
        }
        Ok(arrival)
    }

    /// Returns true if the new account is in the room afterwards.
    async fn join(
        &self,
        room: &OwnedRoomId,
        from: &OwnedUserId,
        user: &OwnedUserId,
    ) -> Result<bool, Refusal> {
        for attempt in 0..JOIN_ATTEMPTS {
            tokio::time::sleep(JOIN_PAUSE * ((1 << attempt) - 1)).await;
            if !self.ask::<Handover>(from, user, Action::HandOver { room: room.clone() }).await?.may_join {
                continue;
            }
            let (id, name) = (room.clone(), user.to_string());
            let read = self.engine().read(move |reader| {
                let member =
                    reader.room(id.as_str())?.map(|row| reader.member(row.nid, &name)).transpose()?;
                let is_joined = member.flatten().is_some_and(|member| member.membership == Membership::Join);
                Ok((is_joined, member_details(reader, &name)?))
            });
            let (false, details) = read.await? else { return Ok(true) };
            let (join, via) =
                (RoomCommand::Join { user: user.clone(), details }, from.server_name().to_owned());
            self.app.limits().check("move join", Subject::User(user.to_string())).map_err(|error| error.0)?;
            match at_expense_of(user, Box::pin(self.engine().room(room).execute_via(join, vec![via]))).await {
                Ok(_) => return Ok(true),
                Err(refusal) if is_temporary(&refusal) => return Err(refusal),
                Err(refusal) => {
                    tracing::info!(%room, %refusal, attempt, "an account that moves here could not join a room yet");
                }
            }
        }
        Ok(false)
    }
}
