//! The follower that turns messages, reactions and read receipts in alert rooms into answers, remarks and proof that an
//! alert was seen.

use std::collections::BTreeSet;

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::{ReadError, view::EventHead};
use alphorn_model::alert::NEED_HELP;
use alphorn_model::{
    OwnedRoomId, Position, Refusal,
    alert::{Answer, AnswerWay, Severity, Stage},
    fact::AlertProgressFact,
};
use alphorn_store::{Reader, StoredEvent};
use alphorn_worker::NextRound;
use futures_util::future::join_all;
use serde_json::{Value, json};

use crate::queries::Queries as _;
use crate::queries::Reply;
use crate::texts::HelpTexts;
use crate::{
    answers::{parse_choice, says_more, without_quotation},
    plan::NOTE_CHARS_MAX,
    rooms::{self, ALERT_FIELD},
    service::Alerts,
    texts::Texts,
};

/// Replies that are processed in one round.
const REPLIES_MAX: usize = 100;

/// The events before a read receipt that count as seen.
const SEEN_EVENTS_MAX: usize = 30;

/// The open alerts of a person that are considered.
const OPEN_ALERTS_MAX: usize = 20;

/// What follows from a reply.
#[derive(Default)]
struct Effect {
    facts: Vec<AlertProgressFact>,
    /// Explains to the person that the reply is not an answer.
    hint: Option<&'static str>,
}

pub(crate) async fn process(alerts: &Alerts) -> Result<NextRound, Refusal> {
    let service = alerts.clone();
    let read = alerts.read(move |reader| {
        let (replies, mut facts, mut hints) = (reader.alert_replies(REPLIES_MAX)?, Vec::new(), Vec::new());
        for reply in replies.iter().filter(|reply| !is_superseded(reply, &replies)) {
            let context = Context { reader, alerts: &service, reply };
            let effect = reply.read_up_to.map_or_else(|| context.event(), |up_to| context.receipt(up_to))?;
            facts.extend(effect.facts);
            if let Some(hint) = effect.hint
                && let Some(room) = rooms::find(reader, &service.user, &reply.user)?
            {
                hints.push((room.id, reply.position, hint));
            }
        }
        facts.extend(replies.last().map(|last| AlertProgressFact::RepliesProcessed { up_to: last.position }));
        Ok((facts, hints))
    });
    let (facts, hints) = read.await?;
    if facts.is_empty() {
        return Ok(NextRound::OnTrigger);
    }
    join_all(hints.into_iter().map(|(room, reply, hint)| send_hint(alerts, room, reply, hint))).await;
    alerts.record(facts).await?;
    Ok(NextRound::Now)
}

/// Only the furthest receipt of each person is examined, so that a flood of receipts does not delay the answers of others.
fn is_superseded(reply: &Reply, all: &[Reply]) -> bool {
    let order = |reply: &Reply| (reply.read_up_to, reply.position);
    reply.read_up_to.is_some()
        && all.iter().any(|other| other.user == reply.user && order(other) > order(reply))
}

async fn send_hint(alerts: &Alerts, room: OwnedRoomId, reply: Position, hint: &str) {
    let content = json!({ "msgtype": "m.notice", "body": hint, "m.mentions": {} });
    if let Err(error) =
        rooms::send(alerts, &room, "m.room.message", format!("hint {}", reply.0), &content).await
    {
        tracing::warn!(%error, "could not respond in an alert room");
    }
}

struct Context<'a> {
    reader: &'a Reader<'a>,
    alerts: &'a Alerts,
    reply: &'a Reply,
}

fn content_of(head: &EventHead<'_>) -> Value {
    serde_json::from_str(head.content.get()).unwrap_or_default()
}

impl Context<'_> {
    /// Returns the id of the alert about which the service sent an event to this room.
    fn alert_of(&self, event: &StoredEvent) -> Result<Option<String>, ReadError> {
        let head = EventHead::parse(event)?;
        if event.room != self.reply.room || head.sender != self.alerts.user.as_str() {
            return Ok(None);
        }
        Ok(content_of(&head)[ALERT_FIELD]["id"].as_str().map(str::to_owned))
    }

    fn stage(&self, alert: &str) -> Result<Option<Stage>, ReadError> {
        Ok(self.reader.recipient(alert, &self.reply.user)?.map(|recipient| recipient.stage))
    }

    fn seen(&self, alert: String) -> AlertProgressFact {
        AlertProgressFact::Reached { alert, user: self.reply.user.clone(), stage: Stage::Seen }
    }

    /// Returns true if an alert was open when the reply was sent.
    fn was_open(&self, alert: &Alert) -> bool {
        let lifetime = alert.position..alert.closed_position.unwrap_or(Position::END);
        lifetime.contains(&self.reply.position) && self.reply.time < alert.expires_at()
    }

    fn receipt(&self, up_to: Position) -> Result<Effect, ReadError> {
        let mut unseen = BTreeSet::new();
        for alert in self.reader.open_alerts_to(&self.reply.user, OPEN_ALERTS_MAX)? {
            if self.stage(&alert.id)? < Some(Stage::Seen) {
                unseen.insert(alert.id);
            }
        }
        let mut effect = Effect::default();
        let limit = if unseen.is_empty() { 0 } else { SEEN_EVENTS_MAX };
        for event in self.reader.timeline_backwards(self.reply.room, Position::START, up_to, limit)? {
            effect
                .facts
                .extend(self.alert_of(&event?)?.and_then(|id| unseen.take(&id)).map(|id| self.seen(id)));
        }
        Ok(effect)
    }

    /// Returns the alert whose message an event refers to. An edit refers to that of the edited message.
    fn referenced_alert(&self, content: &Value, follows_edit: bool) -> Result<Option<String>, ReadError> {
        let relation = &content["m.relates_to"];
        for id in [&relation["event_id"], &relation["m.in_reply_to"]["event_id"]]
            .into_iter()
            .filter_map(Value::as_str)
        {
            let Some(event) = self.reader.event(id)?.filter(|event| event.room == self.reply.room) else {
                continue;
            };
            if let Some(alert) = self.alert_of(&event)? {
                return Ok(Some(alert));
            }
            if follows_edit && relation["rel_type"] == "m.replace" {
                return self.referenced_alert(&content_of(&EventHead::parse(&event)?), false);
            }
        }
        Ok(None)
    }

    /// Returns the alerts that a message without a reference can mean: the newest one, even if it was answered or has
    /// ended, and older ones that wait for an answer. Old information does not count next to a more serious alert.
    fn candidates(&self, written_at: Position) -> Result<Vec<Alert>, ReadError> {
        let is_serious = |alert: &Alert| alert.plan.severity != Severity::Information;
        let mut candidates: Vec<Alert> = Vec::new();
        for alert in self.reader.recent_alerts_to(&self.reply.user, OPEN_ALERTS_MAX)? {
            let is_candidate = match candidates.first() {
                None => alert.position < written_at,
                Some(_) if !self.was_open(&alert) => false,
                Some(newest) if !self.was_open(newest) => true,
                Some(newest) => {
                    (is_serious(&alert) || !is_serious(newest))
                        && self.stage(&alert.id)? != Some(Stage::Answered)
                }
            };
            candidates.extend(is_candidate.then_some(alert));
        }
        Ok(candidates)
    }

    /// The position of the reply, or of the message that it edits: that one cannot have meant a later alert.
    fn written_at(&self, content: &Value) -> Result<Position, ReadError> {
        let relation = &content["m.relates_to"];
        if relation["rel_type"] != "m.replace" {
            return Ok(self.reply.position);
        }
        let edited = self.reader.event_position(relation["event_id"].as_str().unwrap_or_default())?;
        Ok(edited.map_or(Position::START, |(_, position)| position))
    }

    fn event(&self) -> Result<Effect, ReadError> {
        let Some(event) = self.reader.event_at(self.reply.position)? else { return Ok(Effect::default()) };
        let head = EventHead::parse(&event)?;
        let (content, is_reaction) = (content_of(&head), head.event_type == "m.reaction");
        let text = match &*head.event_type {
            "m.reaction" => &content["m.relates_to"]["key"],
            // Bots send notices, and must not be answered.
            "m.room.message" if content["msgtype"] != "m.notice" => {
                &content.get("m.new_content").unwrap_or(&content)["body"]
            }
            _ => return Ok(Effect::default()),
        };
        let alerts = match self.referenced_alert(&content, true)? {
            Some(id) if self.stage(&id)?.is_none() => Vec::new(),
            Some(id) => self.reader.alert(&id)?.into_iter().collect(),
            None if is_reaction => return Ok(Effect::default()),
            None => self.candidates(self.written_at(&content)?)?,
        };
        let hint = match alerts.as_slice() {
            [alert] if self.was_open(alert) => {
                let alert = self.reader.translate(alert.clone(), &self.reply.user)?;
                let recipient = self.reader.recipient(&alert.id, &self.reply.user)?.unwrap_or_default();
                let mut effect = self.interpret(&alert, text.as_str().unwrap_or_default(), is_reaction);
                if !is_reaction && alert.plan.check_in && recipient.choice() == NEED_HELP {
                    effect.hint = effect.hint.and(Some(HelpTexts::of(alert.plan.language).passed_on));
                }
                return Ok(effect);
            }
            [] | [_] => Texts::of(self.alerts.settings.language).no_open_alert,
            [newest, ..] => Texts::of(newest.plan.language).ambiguous,
        };
        Ok(Effect { facts: Vec::new(), hint: Some(hint) })
    }

    fn interpret(&self, alert: &Alert, text: &str, is_reaction: bool) -> Effect {
        let (id, user, texts) = (alert.id.clone(), self.reply.user.clone(), Texts::of(alert.plan.language));
        let line =
            without_quotation(text).replace(char::is_control, " ").chars().take(NOTE_CHARS_MAX).collect();
        let remark = AlertProgressFact::Remarked { alert: id.clone(), user: user.clone(), text: line };
        if let Some(choice) = parse_choice(text, &alert.plan.answers) {
            let answer = Answer { choice, way: AnswerWay::Chat, at: self.reply.time, by: None };
            let answered =
                AlertProgressFact::Answered { alert: id, user, answer, event: Some(self.reply.position) };
            let remark = says_more(text, choice, &alert.plan.answers).then_some(remark);
            return Effect { facts: [answered].into_iter().chain(remark).collect(), hint: None };
        }
        if is_reaction {
            return Effect { facts: vec![self.seen(id)], hint: Some(texts.not_an_answer) };
        }
        Effect { facts: vec![self.seen(id), remark], hint: Some(texts.remark_noted) }
    }
}
