//! The derived tables: one file per subject, with the code that derives the tables from facts, and the queries.
//! Deriving is deterministic: the same log results in the same tables.

pub mod account_data;
pub mod accounts;
pub mod alerts;
pub mod approvals;
pub mod appservices;
pub mod archive;
pub mod audit;
pub mod backups;
mod bindings;
pub mod cases;
pub mod classes;
pub mod compliance;
pub mod content_checks;
pub mod delayed_events;
pub mod device_lists;
pub mod devices;
pub mod directory;
pub mod earlier_messages;
pub mod entered_rooms;
pub mod epochs;
mod event_sequence;
mod events;
pub mod evidence;
mod file_references;
mod filters;
pub mod follow_ups;
pub mod graph;
pub mod groups;
pub mod history_purges;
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
pub mod review;
pub mod room_journal;
pub mod room_servers;
pub mod rooms;
pub mod search;
pub mod security_log;
mod self_destructs;
mod server_keys;
pub mod settings;
pub mod shutdowns;
pub mod sign_in;
pub mod state;
pub mod state_lines;
pub mod sticky_events;
pub mod timeline;
pub mod to_device;
pub mod transactions;
pub mod user_directory;
pub mod words;

use alphorn_model::{
    Aggregate, Fact, Position, Record, Seq, TimestampMs,
    fact::{AdministrationFact, RoomFact},
};
use rusqlite::{Connection, ErrorCode, Params};

use crate::{Result, StoreError, transaction_filter::TransactionFilter};
use event_sequence::EventSequence;

/// Where a fact comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// It was decided against the log.
    Log,
    /// It was transferred from an emergency journal to the log.
    Journal,
    /// It is in the emergency journal, and applied to an overlay.
    Overlay,
}

/// The context in which a fact is applied.
pub(crate) struct Write<'a> {
    pub(crate) connection: &'a Connection,
    pub(crate) seq: Seq,
    pub(crate) pos: Position,
    pub(crate) time: TimestampMs,
    /// The node that wrote the record.
    pub(crate) node: u32,
    /// The id of the record's aggregate, such as the room or user.
    pub(crate) subject: &'a str,
    pub(crate) origin: Origin,
    /// The filter that readers use. It is absent during a rebuild, and for facts of an emergency journal.
    pub(crate) transactions: Option<&'a TransactionFilter>,
}

impl Write<'_> {
    /// Executes one prepared statement.
    pub(crate) fn run(&self, sql: &str, params: impl Params) -> Result<usize> {
        match self.connection.prepare_cached(sql)?.execute(params) {
            // Tables that an overlay has not copied, such as the outbox of webhooks, change when the fact is on the log.
            Err(error)
                if self.origin == Origin::Overlay
                    && error.sqlite_error_code() == Some(ErrorCode::ReadOnly) =>
            {
                Ok(0)
            }
            changed => Ok(changed?),
        }
    }

    /// Returns a reader of the same transaction.
    pub(crate) fn reader(&self) -> crate::Reader<'_> {
        crate::Reader::new(self.connection, None)
    }
}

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
        | Aggregate::Node(_)
        | Aggregate::AlertProgress => "",
    }
}

/// Updates the derived tables with one record.
pub(crate) fn apply(
    connection: &Connection,
    seq: Seq,
    record: &Record,
    transactions: Option<&TransactionFilter>,
) -> Result<()> {
    let subject = match &record.aggregate {
        Aggregate::Journal => return alerts::apply_journal(connection, seq, record),
        Aggregate::Alert(_) | Aggregate::AlertProgress if !alerts::note_record(connection, &record.id.0)? => {
            return Ok(());
        }
        aggregate => subject_of(aggregate),
    };
    // Removing expired contents is no activity in the room.
    let (mut room, mut bumped, mut told) = (None, None, false);
    let mut sequence = EventSequence::default();
    for (index, fact) in record.facts.iter().enumerate() {
        let (pos, time, node) = (Position::new(seq, index), record.time, record.node);
        let write = Write { connection, seq, pos, time, node, subject, origin: Origin::Log, transactions };
        if !matches!(fact, Fact::Room(RoomFact::Event(_))) {
            sequence.finish(connection)?;
        }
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
        security_log::add(&write, record, fact)?;
    }
    sequence.finish(connection)?;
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
        Fact::Approval(fact) => approvals::apply(write, fact)?,
        Fact::Appservice(fact) => appservices::apply(write, fact)?,
        Fact::ServerKeys(fact) => server_keys::apply(write, fact)?,
        Fact::Group(fact) => groups::apply(write, fact)?,
        Fact::Provisioning(fact) => provisioning::apply(write, fact)?,
        Fact::Alert(fact) => alerts::apply_alert(write, fact)?,
        Fact::AlertProgress(fact) => alerts::apply_progress(write, fact)?,
        Fact::AlertSetup(fact) => alerts::apply_setup(write, fact)?,
        Fact::Room(_) | Fact::Journal(_) => {}
        Fact::Evidence(fact) => evidence::apply(write, fact)?,
        Fact::Privacy(fact) => privacy::apply(write, fact)?,
        Fact::Import(fact) => migration::apply(write, &record.aggregate, fact)?,
        Fact::Incident(fact) => alerts::apply_incident(write, fact)?,
        Fact::Cap(fact) => alerts::apply_cap(write, fact)?,
        Fact::Rota(fact) => alerts::apply_rota(write, fact)?,
        Fact::Source(fact) => alerts::apply_source(write, fact)?,
        Fact::Push(fact) => pushers::apply_backlog(write, fact)?,
        Fact::Hook(fact) => hooks::apply(write, fact)?,
        Fact::Webhook(fact) => alerts::apply_webhook(write, fact)?,
        Fact::Identity(fact) => identities::apply(write, fact)?,
        Fact::Compliance(fact) => compliance::apply(write, fact)?,
        Fact::Archive(fact) => archive::apply(write, fact)?,
        Fact::Meeting(fact) => meetings::apply(write, fact)?,
        Fact::Mail(fact) => invitation_mails::apply(write, fact)?,
        Fact::Administration(AdministrationFact::Acted(act)) => audit::append(write, act)?,
        Fact::Administration(AdministrationFact::SettingsChanged { changes }) => {
            settings::change(write, changes)?;
        }
    }
    Ok(())
}

/// Parses stored JSON.
pub(crate) fn raw(text: String) -> Result<alphorn_model::RawJson> {
    alphorn_model::RawJson::from_text(text)
        .map_err(|error| StoreError::Inconsistent(format!("stored JSON does not parse: {error}")))
}
