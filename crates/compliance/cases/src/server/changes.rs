//! Requesting, approving, rejecting and closing a case. A repeated command has no facts.

use alphorn_archive_tables::prelude::*;
use alphorn_archive_tables::room_name;
use alphorn_domain::jws::{ensure, only_signature, signer};
use alphorn_engine::{ReadError, check_identity_unexposed, key_chain, master_key};
use alphorn_model::{
    Fact, Refusal, TimestampMs,
    approval::{Jws, State},
    fact::ComplianceFact,
};
use alphorn_room_journal_format::ChainState;
use alphorn_store::Reader;

use super::principal::{Principal, can_approve, conflict, find_case, journal_failed, require_journal};
use crate::statements::{APPROVALS_NEEDED, Decision, Identity, Request};
use crate::tables::{CaseQueries as _, StoredCase};

/// The largest difference between the time in a signature and that of the server.
const CLOCK_TOLERANCE_MS: TimestampMs = 5 * 60_000;

/// Most cases of one reviewer whose time has not run out.
const CASES_PER_REVIEWER_MAX: usize = 100;

/// A request that is valid, if the journal has the rooms that are not archived now.
struct CheckedRequest {
    signed: Jws,
    expires_at: TimestampMs,
    other_rooms: Vec<String>,
}

/// Checks that somebody who has signed earlier still has a role.
fn check_role_of_signer(reader: &Reader<'_>, jws: &Jws) -> Result<(), ReadError> {
    let user = signer(only_signature(jws)?)?;
    if can_approve(reader, &user)? {
        return Ok(());
    }
    Err(conflict(format!("{user} has signed this case, and no longer has a role")).into())
}

impl Principal {
    /// Adds the keys of the calling device to its signature. Returns that, and the identity that it must match.
    fn with_chain(&self, reader: &Reader<'_>, jws: &Jws) -> Result<(Jws, [Identity; 1]), ReadError> {
        check_identity_unexposed(reader, &self.user)?;
        let chain = key_chain(reader, &self.user, self.actor.device.as_deref().unwrap_or_default())?;
        let (chain, key) = chain
            .zip(master_key(reader, &self.user)?)
            .ok_or_else(|| conflict("this device is not verified"))?;
        let mut signature = only_signature(jws)?.clone();
        signature.header = Some(chain);
        let signed = Jws { payload: jws.payload.clone(), signatures: vec![signature] };
        Ok((signed, [Identity { user_id: self.user.clone(), key }]))
    }

    fn check_time(&self, time: TimestampMs) -> Result<(), ReadError> {
        let is_close = time.abs_diff(self.engine.now_ms()) <= CLOCK_TOLERANCE_MS;
        Ok(ensure(is_close, "the clock of this device is more than five minutes off")?)
    }

    /// Returns `None` if the request was made already.
    fn check_request(
        &self,
        reader: &Reader<'_>,
        id: &str,
        jws: &Jws,
    ) -> Result<Option<CheckedRequest>, ReadError> {
        self.require_reviewer(reader)?;
        require_journal(reader)?;
        let (signed, identity) = self.with_chain(reader, jws)?;
        let request = Request::open(&signed, &identity)?;
        ensure(request.id == id, "the request has another id")?;
        ensure(request.server == self.engine.server_name().as_str(), "the request is for another server")?;
        match reader.case(id)? {
            Some(stored) if stored.request.payload == signed.payload => return Ok(None),
            Some(_) => return Err(conflict("another case has this id").into()),
            None => self.check_time(request.created_at)?,
        }
        if reader.unexpired_cases_count(&self.user, self.engine.now_ms())? >= CASES_PER_REVIEWER_MAX {
            return Err(
                conflict(format!("{CASES_PER_REVIEWER_MAX} of your cases have not expired yet")).into()
            );
        }
        let mut other_rooms = Vec::new();
        for room in request.rooms {
            let name = match reader.room(&room.room_id)? {
                Some(row) if reader.is_room_journalled(&row)? => room_name(reader, row.nid)?,
                _ => {
                    other_rooms.push(room.room_id);
                    String::new()
                }
            };
            // Approvers rely on the name.
            ensure(room.name.is_empty() || room.name == name, "a room has another name")?;
        }
        Ok(Some(CheckedRequest { signed, expires_at: request.expires_at, other_rooms }))
    }

    /// Refuses a room that was never archived, whose export would look as if nobody had written anything.
    async fn check_formerly_archived(&self, room_id: &str) -> Result<(), Refusal> {
        let journal = &self.services.journal;
        let key = journal.public_key().await.map_err(journal_failed)?;
        let state = ChainState::open(&journal.chain_state(room_id).await.map_err(journal_failed)?, &key);
        if state.is_ok_and(|state| state.entries > 0) {
            return Ok(());
        }
        Err(Refusal::invalid_param(format!("{room_id} is not an archived room")))
    }

    pub(super) async fn request(&self, id: String, jws: Jws) -> Result<(), Refusal> {
        self.engine.read_barrier().await?;
        let trial = (id.clone(), jws.clone());
        let checked = self.read(move |this, reader| this.check_request(reader, &trial.0, &trial.1)).await?;
        for room_id in checked.map(|checked| checked.other_rooms).unwrap_or_default() {
            self.check_formerly_archived(&room_id).await?;
        }
        self.change(move |this, reader| {
            let Some(CheckedRequest { signed, expires_at, .. }) = this.check_request(reader, &id, &jws)?
            else {
                return Ok((Vec::new(), ()));
            };
            let by = this.user.clone();
            let fact = ComplianceFact::CaseRequested { id: id.clone(), by, expires_at, request: signed };
            Ok((vec![Fact::Compliance(fact), this.audit("cases.request", &id)], ()))
        })
        .await
    }

    fn decision_facts(
        &self,
        reader: &Reader<'_>,
        case: StoredCase,
        jws: &Jws,
    ) -> Result<Vec<Fact>, ReadError> {
        let (signed, identity) = self.with_chain(reader, jws)?;
        let (_, decision) = Decision::open(&signed, &case.request, &identity)?;
        let is_own =
            |earlier: &&Jws| only_signature(earlier).and_then(signer).is_ok_and(|user| user == self.user);
        match case.decisions.iter().find(is_own) {
            Some(earlier) if earlier.payload == signed.payload => return Ok(Vec::new()),
            Some(_) => return Err(conflict("you have decided already").into()),
            None if self.state(&case) != State::Open => {
                return Err(conflict("the case is no longer open").into());
            }
            None => {}
        }
        let (state, action) = if decision.approves {
            self.check_time(decision.signed_at)?;
            case.decisions
                .iter()
                .chain([&case.request])
                .try_for_each(|jws| check_role_of_signer(reader, jws))?;
            let is_last = case.decisions.len() + 1 == APPROVALS_NEEDED;
            (if is_last { State::Approved } else { State::Open }, "cases.approve")
        } else {
            (State::Declined, "cases.reject")
        };
        let audit = self.audit(action, &case.id);
        Ok(vec![
            Fact::Compliance(ComplianceFact::CaseAdvanced { id: case.id, decision: Some(signed), state }),
            audit,
        ])
    }

    pub(super) async fn decide(&self, id: String, jws: Jws) -> Result<(), Refusal> {
        self.change(move |this, reader| Ok((this.decision_facts(reader, find_case(reader, &id)?, &jws)?, ())))
            .await
    }

    /// One person is enough, because a closed case opens nothing.
    pub(super) async fn close(&self, id: String) -> Result<(), Refusal> {
        self.change(move |this, reader| {
            if !matches!(this.state(&find_case(reader, &id)?), State::Open | State::Approved) {
                return Ok((Vec::new(), ()));
            }
            let fact =
                ComplianceFact::CaseAdvanced { id: id.clone(), decision: None, state: State::Withdrawn };
            Ok((vec![Fact::Compliance(fact), this.audit("cases.close", &id)], ()))
        })
        .await
    }
}
