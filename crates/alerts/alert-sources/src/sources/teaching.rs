//! Proposes, previews, saves and deletes the rules of a source. A rule applies only to messages that arrive after it.

use alphorn_alert_tables::StoredSourceMessage;
use alphorn_alerts::{
    access::{needs, require},
    commands::{audit, conflict},
    link::short_hash,
    plan::check_id,
    principal::Principal,
};
use alphorn_model::{
    Aggregate, Fact, Refusal,
    fact::SourceFact,
    source_inbox::{MessageReason, MessageState, RuleMeaning, SourceRule},
};
use alphorn_payloads::rules::{Rule, check_rule, propose_ending, propose_raising, propose_routine, replay};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::inbox::{MessageOutcome, SourceInboxEntry, can_teach, readable_source};
use crate::queries::inbox::InboxQueries as _;

const RULES_MAX: usize = 100;
const RULE_ID_CHARS: usize = 8;

/// A message of the inbox, and what it means.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct RuleExample {
    /// The id of the message.
    pub(crate) message: i64,
    pub(crate) meaning: RuleMeaning,
    /// For `ends`: the id of the message with the problem.
    pub(crate) problem: Option<i64>,
}

/// A rule that is not saved yet.
#[derive(Serialize, JsonSchema)]
pub(crate) struct RuleProposal {
    /// An id for it. The same example has the same id, so teaching it again replaces its rule.
    pub(crate) id: String,
    pub(crate) rule: SourceRule,
}

/// What a rule would have done with a message.
#[derive(Serialize, JsonSchema)]
struct RuleEffect {
    /// The message, with the outcome that it has with the rule.
    entry: SourceInboxEntry,
    /// Its outcome with the present rules.
    before: MessageOutcome,
}

/// What a rule would have done with the inbox, if nobody had ended an alert.
#[derive(Serialize, JsonSchema)]
pub(crate) struct RulePreview {
    /// The messages that it decides, or whose outcome it changes, newest first.
    effects: Vec<RuleEffect>,
    /// The number of other messages.
    unaffected: usize,
}

pub(crate) async fn propose(
    principal: &Principal,
    source: String,
    example: RuleExample,
) -> Result<RuleProposal, Refusal> {
    let read = principal.read(move |reader, context| {
        readable_source(reader, &context.access, &source)?;
        Ok(reader.source_messages(&source)?)
    });
    let messages = read.await?;
    let find = |id| match messages.iter().find(|stored| stored.position.0 == id) {
        Some(stored) if stored.message.state != MessageState::Recovery => Ok(&stored.message),
        Some(_) => Err(Refusal::invalid_param("rules do not apply to the recoveries of a monitoring system")),
        None => Err(Refusal::not_found("this message is not in the inbox")),
    };

    let message = find(example.message)?;
    let rule = match (example.meaning, example.problem) {
        (RuleMeaning::Raises, None) => {
            propose_raising(message, messages.iter().map(|stored| &stored.message))
        }
        (RuleMeaning::Routine, None) => propose_routine(message),
        (RuleMeaning::Ends, Some(problem)) => propose_ending(message, find(problem)?),
        _ => {
            return Err(Refusal::invalid_param(
                "expected `problem` with the meaning `ends`, and with no other",
            ));
        }
    };
    let id = short_hash(&format!("{} {:?}", example.message, example.problem), RULE_ID_CHARS);
    Ok(RuleProposal { id, rule })
}

pub(crate) async fn preview(
    principal: &Principal,
    source: String,
    id: String,
    rule: SourceRule,
) -> Result<RulePreview, Refusal> {
    let read = principal.read(move |reader, context| {
        let stored = readable_source(reader, &context.access, &source)?;
        Ok((stored.source, reader.source_rules(&source)?, reader.source_messages(&source)?))
    });
    let (source, present, mut messages) = read.await?;
    check_id(&id)?;
    check_rule(&rule)?;

    let total = messages.len();
    messages.retain(|stored| stored.verdict.reason != MessageReason::Flood);
    let sequence: Vec<_> = messages.iter().rev().map(|stored| (stored.time, &stored.message)).collect();
    let present = || present.iter().map(|stored| (&stored.id, &stored.rule));
    let changed = [(&id, &rule)].into_iter().chain(present().filter(|(other, _)| **other != id));
    let versions: [Vec<_>; 2] = [present().collect(), changed.collect()];

    let _turn = principal.engine.wait_for_body_turn().await?;
    let [before, after] = tokio::task::block_in_place(|| {
        versions.map(|rules| {
            let rules: Vec<_> = rules.into_iter().map(|(id, rule)| Rule::new(id, rule)).collect();
            replay(&source, &rules, &sequence)
        })
    });

    let mut effects = Vec::new();
    for (stored, (before, verdict)) in messages.into_iter().zip(before.into_iter().zip(after).rev()) {
        let before = MessageOutcome::of(before.reason);
        if verdict.rule.as_ref() == Some(&id) || before != MessageOutcome::of(verdict.reason) {
            effects.push(RuleEffect {
                entry: SourceInboxEntry::of(StoredSourceMessage { verdict, ..stored }),
                before,
            });
        }
    }
    Ok(RulePreview { unaffected: total - effects.len(), effects })
}

pub(crate) async fn save(
    principal: &Principal,
    source: String,
    id: String,
    rule: SourceRule,
) -> Result<(), Refusal> {
    check_id(&id)?;
    check_rule(&rule)?;

    let decision = principal.change(Aggregate::Source(source.clone()), move |reader, context| {
        require(
            can_teach(reader, &context.access, &readable_source(reader, &context.access, &source)?),
            needs::SOURCE_TEACHER,
        )?;
        if reader.source_rules(&source)?.iter().filter(|other| other.id != id).count() >= RULES_MAX {
            return Err(conflict("this source has too many rules: delete some of them").into());
        }

        let action = context.action("alerts.save_source", &source).with("saved_rule", id.as_str());
        let saved = SourceFact::RuleSaved(id.clone(), Box::new(rule.clone()));
        Ok(vec![Fact::Source(saved), audit(action.with("meaning", json!(rule.meaning)))])
    });
    decision.await
}

pub(crate) async fn delete(principal: &Principal, source: String, id: String) -> Result<(), Refusal> {
    let decision = principal.change(Aggregate::Source(source.clone()), move |reader, context| {
        require(
            can_teach(reader, &context.access, &readable_source(reader, &context.access, &source)?),
            needs::SOURCE_TEACHER,
        )?;
        if reader.source_rules(&source)?.iter().all(|other| other.id != id) {
            return Err(Refusal::not_found("rule not found").into());
        }

        let action = context.action("alerts.save_source", &source).with("deleted_rule", id.as_str());
        Ok(vec![Fact::Source(SourceFact::RuleDeleted(id.clone())), audit(action)])
    });
    decision.await
}
