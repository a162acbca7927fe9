//! The tables of approvals: policies, key officers, confirmed keys, and requests with their decisions.

mod schema;

use alphorn_model::feature_level::THIRD;
use alphorn_model::{
    Fact, Record, Role,
    approval::{State, Submission},
    fact::ApprovalFact,
    holding::HoldingKind,
};
use alphorn_store::{Held, Holder, Reader, Result, Schema, TableSet, Write, sql::to_json};

use crate::{
    everyday::is_everyday,
    jws::decode,
    policy::{OFFICERS, OfficerList, Policy, key_of},
    queries::Queries as _,
};

fn apply(write: &Write<'_>, fact: &ApprovalFact) -> Result<()> {
    let (subject, pos) = (write.subject, write.pos.0);
    match fact {
        ApprovalFact::ProposalChanged(proposal) => {
            let sql = "INSERT INTO approval_documents VALUES (?1, 0, 0, ?2) ON CONFLICT (id) DO UPDATE SET proposal = ?2";
            write.run(sql, (subject, to_json(proposal)?))?;
            write.run(
                "DELETE FROM approval_documents WHERE id = ?1 AND version = 0 AND proposal = 'null'",
                [subject],
            )?;
        }
        ApprovalFact::Enacted { version, document } => {
            write.run(
                "INSERT OR REPLACE INTO approval_documents VALUES (?1, ?2, 0, 'null')",
                (subject, version),
            )?;
            let sql = "INSERT OR REPLACE INTO approval_versions VALUES (?1, ?2, ?3, ?4)";
            write.run(sql, (subject, version, to_json(document)?, write.feature_level()?.max(THIRD)))?;
            cancel_open(write)?;
        }
        ApprovalFact::Suspended {} => {
            write.run(
                "UPDATE approval_documents SET suspended = 1, proposal = 'null' WHERE id = ?1",
                [subject],
            )?;
            cancel_open(write)?;
        }
        ApprovalFact::KeyConfirmed { user, confirmation } => {
            write.run(
                "INSERT OR REPLACE INTO approval_keys VALUES (?1, ?2)",
                (user, to_json(confirmation)?),
            )?;
        }
        ApprovalFact::Requested { submission, people } => {
            let Submission { id, owner, expires_at, .. } = &**submission;
            write.run(
                "INSERT OR REPLACE INTO approvals VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
                (id, pos, subject, owner, expires_at, to_json(&State::Open)?, to_json(submission)?),
            )?;
            for user in people {
                write.run("INSERT OR REPLACE INTO approval_people VALUES (?1, ?2, ?3)", (user, pos, id))?;
            }
        }
        ApprovalFact::Decided { id, decision } => {
            write.run(
                "INSERT OR REPLACE INTO approval_decisions VALUES (?1, ?2, ?3)",
                (id, pos, to_json(decision)?),
            )?;
        }
        ApprovalFact::Advanced { id, state, turn } => advance(write, id, *state, turn)?,
    }
    Ok(())
}

fn advance(write: &Write<'_>, id: &str, state: State, turn: &[String]) -> Result<()> {
    if state != State::Open {
        write.run("UPDATE approvals SET state = ?2, open_until = 0 WHERE id = ?1", (id, to_json(&state)?))?;
    }
    write.run("DELETE FROM approval_turns WHERE id = ?1", [id])?;
    let sql = "INSERT OR REPLACE INTO approval_turns SELECT id, ?2, open_until FROM approvals WHERE id = ?1";
    turn.iter().try_for_each(|user| write.run(sql, (id, user)).map(drop))
}

fn cancel_open(write: &Write<'_>) -> Result<()> {
    let sql = "SELECT id FROM approvals WHERE policy = ?1 AND open_until > ?2";
    let open: Vec<String> = write.reader().all(sql, (write.subject, write.time), |row| row.get(0))?;
    open.iter().try_for_each(|id| advance(write, id, State::Cancelled, &[]))
}

/// The tables, for the store.
pub struct ApprovalTables;

impl TableSet for ApprovalTables {
    fn schema(&self) -> Schema {
        schema::SCHEMA
    }

    fn apply(&self, write: &Write<'_>, _: &Record, fact: &Fact) -> Result<()> {
        match fact {
            Fact::Approval(fact) => apply(write, fact),
            _ => Ok(()),
        }
    }

    fn held(&self, reader: &Reader<'_>, kind: HoldingKind, id: &str) -> Result<Option<Held>> {
        if kind != HoldingKind::Policy || is_everyday(id) {
            return Ok(None);
        }
        let stored = reader.approval_document(id)?;
        let Some(document) = stored.current.filter(|_| !stored.is_suspended) else { return Ok(None) };

        if id == OFFICERS {
            let list: OfficerList = decode(&document.payload).unwrap_or_default();
            let people = list.officers.into_iter().map(|officer| officer.user_id).chain(list.auditors);
            return Ok(Some(Held::new(id, people.map(Holder::named))));
        }
        let policy = decode::<Policy>(&document.payload).ok();
        Ok(policy.map(|policy| Held::new(&policy.name, policy.people().map(Holder::named))))
    }

    fn roles(&self, reader: &Reader<'_>, user: &str) -> Result<Vec<Role>> {
        let stored = reader.approval_document(OFFICERS)?;
        let list = stored.current.filter(|_| !stored.is_suspended);
        let list: OfficerList = list.and_then(|jws| decode(&jws.payload).ok()).unwrap_or_default();

        let officer = key_of(&list.officers, user).map(|_| Role::KeyOfficer);
        let auditor = list.auditors.iter().any(|auditor| auditor == user).then_some(Role::ApprovalAuditor);
        Ok(officer.into_iter().chain(auditor).collect())
    }
}
