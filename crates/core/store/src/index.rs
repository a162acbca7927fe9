//! The derived tables: one file per subject, with the code that derives the tables from facts, and the queries.
//! Deriving is deterministic: the same log results in the same tables.

pub(crate) mod access_keys;
pub mod account_data;
pub mod accounts;
pub(crate) mod announcements;
pub mod appservices;
pub mod archive;
pub mod audit;
mod awaited;
pub mod backups;
mod bindings;
pub mod changes;
pub mod classes;
pub mod compliance;
pub mod delayed_events;
pub mod device_lists;
pub mod devices;
pub mod directory;
pub mod entered_rooms;
pub mod epochs;
mod event_sequence;
mod events;
pub(crate) mod exposure;
pub mod file_references;
mod filters;
pub mod follow_ups;
pub mod graph;
pub mod groups;
pub mod history_purges;
pub mod holdings;
pub mod holds;
pub mod holes;
pub mod hooks;
pub mod identities;
pub mod invitation_mails;
pub mod invitations;
pub mod keys;
pub mod media;
mod meetings;
pub mod members;
mod membership;
pub mod migration;
pub mod outgoing;
mod peeks;
pub mod privacy;
mod protection;
pub mod provisioning;
mod purged_history;
pub mod pushers;
pub mod queued_invites;
pub mod receipts;
pub mod recovery;
mod redactions;
pub mod relations;
pub mod remote_devices;
pub mod remote_people;
pub mod retention;
mod room_guests;
pub mod room_servers;
pub mod rooms;
pub mod search;
mod self_destructs;
mod server_keys;
pub mod settings;
pub mod shutdowns;
pub mod sign_in;
mod standing;
pub mod state;
pub mod state_lines;
pub mod sticky_events;
pub mod timeline;
pub mod to_device;
pub mod transactions;
pub mod user_directory;
pub mod words;

use alphorn_model::{
    Aggregate, Fact, Position, Record, Seq,
    fact::{AdministrationFact, RoomFact},
};
use rusqlite::Connection;

use crate::{Origin, Result, StoreError, Write, table_set, transaction_filter::TransactionFilter};
use event_sequence::EventSequence;

/// Returns the id of an aggregate, or an empty text if its facts need none.
fn subject_of(aggregate: &Aggregate) -> &str {
    match aggregate {
        Aggregate::Room(id)
        | Aggregate::User(id)
        | Aggregate::Alias(id)
        | Aggregate::Approvals(id)
        | Aggregate::Hooks(id)
        | Aggregate::Media(id)
        | Aggregate::Incident(id)
        | Aggregate::CapSource(id)
        | Aggregate::Alert(id)
        | Aggregate::Meeting(id)
        | Aggregate::Rota(id)
        | Aggregate::Source(id) => id.as_str(),
        Aggregate::Server
        | Aggregate::ServerKeys
        | Aggregate::Journal
        | Aggregate::Telephones
        | Aggregate::Node(_)
        | Aggregate::AlertProgress => "",
    }
}

/// Returns the context of the first fact of a record.
fn write_of<'a>(connection: &'a Connection, seq: Seq, record: &'a Record) -> Write<'a> {
    let (pos, time, node, subject) =
        (Position::new(seq, 0), record.time, record.node, subject_of(&record.aggregate));
    Write { connection, seq, pos, time, node, subject, origin: Origin::Log, transactions: None }
}

/// Updates the derived tables with one record.
pub(crate) fn apply(
    connection: &Connection,
    seq: Seq,
    record: &Record,
    transactions: Option<&TransactionFilter>,
) -> Result<()> {
    let first = Write { transactions, ..write_of(connection, seq, record) };
    if table_set::any(|set| set.take_record(&first, record))? {
        return Ok(());
    }
    // Removing expired contents is no activity in the room.
    let (mut room, mut bumped, mut told) = (None, None, false);
    let mut sequence = EventSequence::default();
    for (index, fact) in record.facts.iter().enumerate() {
        let write = Write { pos: Position::new(seq, index), ..first };
        if !matches!(fact, Fact::Room(RoomFact::Event(_))) {
            sequence.finish(connection)?;
        }
        table_set::each(|set| set.prepare(&write, fact))?;
        outgoing::add_key_change(&write, fact)?;
        if let Fact::Room(fact) = fact {
            let nid = match room {
                Some(nid) => nid,
                None => *room.insert(rooms::nid_for_write(&write, fact)?),
            };
            told |= !fact.is_removal();
            if rooms::apply(&write, nid, fact, &mut sequence)? {
                bumped = Some(write.pos.0);
            }
            if let RoomFact::Event(event) = fact {
                outgoing::add_event(&write, nid, event, &mut sequence)?;
            }
        } else {
            apply_other_fact(&write, record, fact)?;
        }
        table_set::each(|set| set.apply(&write, record, fact))?;
    }
    sequence.finish(connection)?;
    holdings::follow(&first, record)?;
    // This also sets the change marker for the new events of the timeline.
    if let Some(nid) = room.filter(|_| told) {
        let sql = "UPDATE rooms SET head = ?2, bumped = coalesce(?3, bumped) WHERE nid = ?1";
        connection.prepare_cached(sql)?.execute((nid, Position::end_of(seq).0, bumped))?;
    }
    Ok(())
}

/// Applies a fact that is not a [`RoomFact`].
fn apply_other_fact(write: &Write<'_>, record: &Record, fact: &Fact) -> Result<()> {
    match fact {
        Fact::Account(fact) => accounts::apply(write, fact)?,
        Fact::SignIn(fact) => sign_in::apply(write, fact)?,
        Fact::Keys(fact) => keys::apply(write, fact)?,
        Fact::RemoteKeys(fact) => remote_devices::apply(write, fact)?,
        Fact::Directory(fact) => directory::apply(write, fact)?,
        Fact::Media(fact) => media::apply(write, fact)?,
        Fact::Log(fact) => epochs::apply(write, fact)?,
        Fact::Recovery(fact) => recovery::apply(write, fact)?,
        Fact::DelayedEvent(fact) => delayed_events::apply(write, fact)?,
        Fact::Appservice(fact) => appservices::apply(write, fact)?,
        Fact::ServerKeys(fact) => server_keys::apply(write, fact)?,
        Fact::Group(fact) => groups::apply(write, fact)?,
        Fact::Provisioning(fact) => provisioning::apply(write, fact)?,
        Fact::Privacy(fact) => privacy::apply(write, fact)?,
        Fact::Import(fact) => migration::apply(write, &record.aggregate, fact)?,
        Fact::Push(fact) => pushers::apply_backlog(write, fact)?,
        Fact::Hook(fact) => hooks::apply(write, fact)?,
        Fact::Identity(fact) => identities::apply(write, fact)?,
        Fact::Compliance(fact) => compliance::apply(write, fact)?,
        Fact::Archive(fact) => archive::apply(write, fact)?,
        Fact::Meeting(fact) => meetings::apply(write, fact)?,
        Fact::Mail(fact) => invitation_mails::apply(write, fact)?,
        Fact::Administration(AdministrationFact::Acted(act)) => audit::append(write, act)?,
        Fact::Administration(AdministrationFact::SettingsChanged { changes }) => {
            settings::change(write, changes)?;
        }
        // Only the tables of features follow from the others.
        Fact::Room(_)
        | Fact::Alert(_)
        | Fact::AlertProgress(_)
        | Fact::AlertSetup(_)
        | Fact::Approval(_)
        | Fact::Cap(_)
        | Fact::Evidence(_)
        | Fact::Incident(_)
        | Fact::Journal(_)
        | Fact::Rota(_)
        | Fact::Source(_)
        | Fact::Webhook(_) => {}
    }
    Ok(())
}

/// Parses stored JSON.
pub(crate) fn raw(text: String) -> Result<alphorn_model::RawJson> {
    alphorn_model::RawJson::from_text(text)
        .map_err(|error| StoreError::Inconsistent(format!("stored JSON does not parse: {error}")))
}
