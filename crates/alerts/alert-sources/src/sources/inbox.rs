//! Shows what a source has sent, how each message was treated, and the rules of the source.

use alphorn_alert_tables::{StoredSource, StoredSourceMessage, prelude::*};
use alphorn_alerts::{
    access::{Access, needs, require},
    principal::Principal,
};
use alphorn_engine::ReadError;
use alphorn_model::{
    Refusal, TimestampMs,
    feature_level::FIFTH,
    integration::RefusedRequest,
    source_inbox::{MessageReason, MessageVerdict, SourceMessage, SourceRule},
};
use alphorn_payloads::rules::{raises, standard_rules};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::{setup::authorise, silence::Expectation};
use crate::queries::inbox::InboxQueries as _;

/// What a message did.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum MessageOutcome {
    /// It raised an alert, or waits for one.
    Raised,
    /// It ended a problem.
    Ended,
    /// It changed nothing.
    NoAlert,
    /// Its sender was asked to send it again later.
    Refused,
}

impl MessageOutcome {
    pub(super) const fn of(reason: MessageReason) -> Self {
        match reason {
            MessageReason::Recovery => Self::Ended,
            MessageReason::Flood => Self::Refused,
            _ if raises(reason) => Self::Raised,
            _ => Self::NoAlert,
        }
    }
}

/// A message in the inbox of a source.
#[derive(Serialize, JsonSchema)]
pub(super) struct SourceInboxEntry {
    id: i64,
    /// When it was received, in milliseconds since the Unix epoch.
    at: TimestampMs,
    message: SourceMessage,
    outcome: MessageOutcome,
    verdict: MessageVerdict,
}

impl SourceInboxEntry {
    pub(super) fn of(StoredSourceMessage { position, time, message, verdict }: StoredSourceMessage) -> Self {
        Self { id: position.0, at: time, message, outcome: MessageOutcome::of(verdict.reason), verdict }
    }
}

/// A rule and its state.
#[derive(Serialize, JsonSchema)]
struct SourceRuleStatus {
    id: String,
    rule: SourceRule,
    /// Whether the message that it expects is missing.
    silent: bool,
}

/// What a source has sent, and its rules.
#[derive(Serialize, JsonSchema)]
pub(crate) struct SourceInbox {
    /// Its last 200 recorded messages, newest first.
    messages: Vec<SourceInboxEntry>,
    /// Its last refused requests, newest first. They have their own limit, because strangers can cause some.
    refused: Vec<RefusedRequest>,
    /// What people have taught it, ordered by id.
    rules: Vec<SourceRuleStatus>,
    /// The rules that every source has.
    standard_rules: Vec<SourceRuleStatus>,
    /// Whether you can change its rules.
    can_teach: bool,
    /// If true, neither messages nor rules are stored until the upgrade of the server is finalised.
    awaits_upgrade: bool,
}

/// Officers can end any alert, and those who can change a source can delete it.
pub(super) fn can_teach(reader: &Reader<'_>, access: &Access, stored: &StoredSource) -> bool {
    access.roles.officer || authorise(reader, access, &stored.source).is_ok()
}

/// Returns a source whose messages a person can read.
pub(super) fn readable_source(
    reader: &Reader<'_>,
    access: &Access,
    id: &str,
) -> Result<StoredSource, ReadError> {
    require(access.can_see_setup(), needs::SETUP_READER)?;
    let stored = reader.alert_source(id)?.ok_or_else(|| Refusal::not_found("source not found"))?;

    require(access.can_see_all_alerts() || can_teach(reader, access, &stored), needs::SOURCE_READER)?;
    Ok(stored)
}

pub(crate) async fn read(principal: &Principal, id: String) -> Result<SourceInbox, Refusal> {
    let read = principal.read(move |reader, context| {
        let stored = readable_source(reader, &context.access, &id)?;
        let rules = reader.source_rules(&id)?.into_iter().map(|stored| SourceRuleStatus {
            silent: Expectation::report(&stored).is_missing(context.now),
            id: stored.id,
            rule: stored.rule,
        });
        let standard =
            standard_rules().map(|(id, rule)| SourceRuleStatus { id: id.to_owned(), rule, silent: false });

        Ok(SourceInbox {
            messages: reader.source_messages(&id)?.into_iter().map(SourceInboxEntry::of).collect(),
            rules: rules.collect(),
            standard_rules: standard.collect(),
            can_teach: can_teach(reader, &context.access, &stored),
            awaits_upgrade: reader.feature_level()? < FIFTH,
            refused: stored.refused,
        })
    });
    read.await
}
