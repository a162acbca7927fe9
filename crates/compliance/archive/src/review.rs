//! The server's part of the review queue (`docs/records/set-up-supervision.md`). It gives the archiver the events of
//! supervised rooms, stores what that selects, and records the decisions of reviewers. It can read neither keys, nor
//! reasons, nor notes.

mod api;
mod batch;
mod queue;
mod status;

use alphorn_archive_keys::review::{ReviewRequest, Selection};
use alphorn_archive_tables::{Supervision, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    Fact, Position, Refusal,
    fact::{Actor, AdministrationFact, ArchiveFact, AuditAction},
    review::{ReviewExcerpt, ReviewItem, ReviewRules},
};
use alphorn_store::Reader;
use serde_json::{Value, json};

pub(crate) use api::add_routes;
pub(crate) use batch::read_batch;
pub(crate) use status::{SupervisionStatus, supervision_status};

use crate::raw_json;

/// From this number of open items on, the archiver gets no messages. They wait in the log.
const OPEN_ITEMS_MAX: u64 = 10_000;

pub(crate) fn require_supervision(reader: &Reader<'_>) -> Result<Supervision, ReadError> {
    let missing =
        || Refusal::not_found("this server has no supervisor: see `alphorn archive add-supervisor`");
    Ok(reader.supervision()?.ok_or_else(missing)?)
}

fn parse_event(pdu: &str) -> Value {
    serde_json::from_str(pdu).unwrap_or_default()
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Returns the facts that a request of the archiver results in.
pub(crate) fn request_facts(reader: &Reader<'_>, request: &ReviewRequest) -> Result<Vec<Fact>, ReadError> {
    let supervision = require_supervision(reader)?;
    match request {
        ReviewRequest::Fetch { .. } => Ok(Vec::new()),
        ReviewRequest::Announce { reviewers, words, sample_per_million } => {
            let rules = ReviewRules {
                reviewers: reviewers.clone().into_iter().collect(),
                words: *words,
                sample_per_million: *sample_per_million,
            };
            if rules == supervision.rules {
                return Ok(Vec::new());
            }
            let action = AuditAction::new(Actor::server(), "review.change_rules")
                .with("reviewers", json!(reviewers))
                .with("words", *words)
                .with("sample_per_million", *sample_per_million);
            Ok(vec![
                Fact::Archive(ArchiveFact::ReviewRulesChanged { rules }),
                Fact::Administration(AdministrationFact::Acted(action)),
            ])
        }
        ReviewRequest::Submit(selection) => {
            // Otherwise this is a repetition, or another archiver was faster.
            let is_next = selection.after == supervision.read_up_to.0
                && selection.after < selection.up_to
                && Position(selection.up_to) <= Position::end_of(reader.applied()?);
            Ok(if is_next { selection_facts(selection)? } else { Vec::new() })
        }
    }
}

fn selection_facts(selection: &Selection) -> Result<Vec<Fact>, Refusal> {
    let Selection { up_to, messages, unreadable, .. } = *selection;
    let mut facts =
        vec![Fact::Archive(ArchiveFact::MessagesRead { up_to: Position(up_to), messages, unreadable })];
    if selection.excerpts.is_empty() && selection.left_out.is_empty() {
        return Ok(facts);
    }
    let mut excerpts = Vec::new();
    for (position, (room, excerpt)) in &selection.excerpts {
        excerpts.push(ReviewExcerpt {
            position: Position(*position),
            room: room.clone(),
            sealed: raw_json(excerpt)?,
        });
    }
    let items = selection.items.iter().map(|item| ReviewItem {
        position: Position(item.position),
        sender: item.sender.clone(),
        source: item.source.clone(),
        is_readable: item.is_readable,
    });
    let left_out = selection.left_out.clone().into_iter().collect();
    facts.push(Fact::Archive(ArchiveFact::MessagesSelected { excerpts, items: items.collect(), left_out }));
    Ok(facts)
}
