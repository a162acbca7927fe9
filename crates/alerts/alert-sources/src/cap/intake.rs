//! Storing CAP messages, and the decisions of officers.

use std::collections::BTreeSet;

use alphorn_alert_tables::{StoredCapSource, prelude::*};
use alphorn_alerts::{
    access::{needs, require},
    commands::{audit, conflict},
    link::{ID_CHARS, short_hash},
    principal::Principal,
    queries::Queries as _,
};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, DAY_MS, ErrorCode, Fact, Position, Refusal, TimestampMs,
    cap::{CapSeverity, CapSource, Warning, WarningState},
    fact::CapFact,
    text::{fold, is_in_word},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::parse::{Info, Kind, Message, Reference};
use crate::queries::cap::CapQueries as _;
use crate::{sources::shorten, texts::SourceTexts};

const HOUR_MS: TimestampMs = 3_600_000;

/// Most messages of one source that are stored within an hour.
const HOURLY_MESSAGES_MAX: u32 = 600;

/// Most warnings of one source that its rule releases within an hour. Drills can use only half of that.
const HOURLY_RELEASES_MAX: u32 = 10;

/// Most alerts that one message ends.
const EARLIER_ALERTS_MAX: usize = 50;

const PAGE_WARNINGS: usize = 50;

/// The result of sending a CAP message.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CapReceipt {
    warning: Warning,
    /// Whether the message was already stored.
    duplicate: bool,
}

/// Drills have ids of their own, so that an exercise never cancels a real warning.
fn warning_id(source: &str, drill: bool, sender: &str, reference: &Reference) -> String {
    short_hash(&format!("{source}\n{drill}\n{sender}\n{}\n{}", reference.identifier, reference.sent_at), 24)
}

/// Returns true if a description names an area: "Kanton Uri" names Uri, but neither "Zürich" nor "Uri-Rotstock" does.
fn names_area(description: &str, area: &str) -> bool {
    let words = |text: &str| -> Vec<String> {
        let text = fold(text);
        let words = text.split(|character| !is_in_word(character) && !matches!(character, '-' | '\u{2010}'));
        words.filter(|word| word.contains(is_in_word)).map(|word| word.replace('\u{2010}', "-")).collect()
    };
    let name = words(area);
    !name.is_empty()
        && description.split(';').any(|part| words(part).windows(name.len()).any(|found| found == name))
}

fn is_in_area(source: &CapSource, info: &Info) -> bool {
    let has_code = |area: &str| {
        info.geocodes
            .split(|c: char| c.is_whitespace() || c == ',')
            .any(|code| code.eq_ignore_ascii_case(area))
    };
    source.areas.is_empty() || source.areas.iter().any(|area| has_code(area) || names_area(&info.area, area))
}

/// The ids of the messages that one updates or cancels. Some authorities abbreviate their own name in references.
fn named_ids(source: &str, message: &Message) -> BTreeSet<String> {
    let ids = |named: &Reference| {
        [&named.sender, &message.own.sender].map(|sender| warning_id(source, message.drill, sender, named))
    };
    message.references.iter().flat_map(ids).collect()
}

/// Marks the messages that others among them update or cancel, so that they raise no alert.
pub(super) fn mark_replaced(stored: &StoredCapSource, messages: Vec<&mut Message>) {
    let own_id = |message: &Message| warning_id(&stored.id, message.drill, &message.own.sender, &message.own);
    let mut named = BTreeSet::new();
    for message in &messages {
        if message.kind == Kind::Cancel || message.infos.iter().any(|info| is_in_area(&stored.source, info)) {
            let own = own_id(message);
            named.extend(named_ids(&stored.id, message).into_iter().filter(|id| *id != own));
        }
    }
    for message in messages {
        message.is_replaced = named.contains(&own_id(message));
    }
}

fn new_warning(
    reader: &Reader<'_>,
    stored: &StoredCapSource,
    message: &Message,
    now: TimestampMs,
) -> Result<Warning, ReadError> {
    let (own, source) = (&message.own, &stored.source);
    let language = reader.alert_template(&source.template)?.map(|plan| plan.language).unwrap_or_default();
    let info = message.infos.iter().rev().filter(|info| is_in_area(source, info)).max_by_key(|info| {
        let languages =
            [SourceTexts::of(language).language_tag, "en"].map(|tag| info.language.starts_with(tag));
        (info.expires_at.is_none_or(|at| at > now), info.severity, languages)
    });
    let id = warning_id(&stored.id, message.drill, &own.sender, own);
    // A warning expires before the store forgets it, so a message that is sent again cannot raise a second alert.
    let expires_at =
        info.and_then(|info| info.expires_at).unwrap_or(own.sent_at + DAY_MS).min(own.sent_at + 30 * DAY_MS);
    let severity = info.map_or(CapSeverity::Unknown, |info| info.severity);
    let is_automatic = source.automatic_from.is_some_and(|least| severity >= least)
        && reader.warning_counts(&stored.id, now.saturating_sub(HOUR_MS))?.1
            < HOURLY_RELEASES_MAX / if message.drill { 2 } else { 1 };
    let state = match (message.kind, info) {
        (Kind::Cancel, _) => WarningState::Cancellation,
        (Kind::Other, _) | (_, None) => WarningState::Ignored,
        _ if expires_at <= now => WarningState::Expired,
        _ if message.is_replaced || reader.is_warning_referenced(&id)? => WarningState::Replaced,
        _ if is_automatic => WarningState::Released,
        _ => WarningState::Waiting,
    };
    let shown = info.or_else(|| message.infos.first());
    Ok(Warning {
        alert: short_hash(&format!("{} {id}", stored.grant.token_hash), ID_CHARS),
        id,
        source: stored.id.clone(),
        sender: own.sender.clone(),
        identifier: own.identifier.clone(),
        sent_at: own.sent_at,
        expires_at,
        drill: message.drill,
        severity,
        title: shown.map_or(&own.identifier, |info| &info.title).clone(),
        text: shown.map(|info| info.text.clone()).unwrap_or_default(),
        area: shown.map(|info| shorten(&info.area, 200)).unwrap_or_default(),
        state,
        earlier_alerts: Vec::new(),
    })
}

/// Returns the facts that store a message and apply it to those that it names.
fn store(reader: &Reader<'_>, message: &Message, warning: &mut Warning) -> Result<Vec<Fact>, ReadError> {
    let (ids, mut facts) = (named_ids(&warning.source, message), Vec::new());
    for id in &ids {
        let Some(named) = reader.warning(id)? else { continue };
        // The alert of an earlier version stays open while its update waits, so the next message has to know it.
        let alerts = if named.state == WarningState::Released { vec![named.alert] } else { Vec::new() };
        for alert in alerts.into_iter().chain(named.earlier_alerts) {
            let earlier = &mut warning.earlier_alerts;
            if earlier.len() < EARLIER_ALERTS_MAX
                && !earlier.contains(&alert)
                && reader.alert(&alert)?.is_none_or(|alert| alert.closure.is_none())
            {
                earlier.push(alert);
            }
        }
        let state = match (message.kind, named.state) {
            (Kind::Cancel, WarningState::Waiting | WarningState::Released) => WarningState::Cancelled,
            (_, WarningState::Waiting) => WarningState::Replaced,
            _ => continue,
        };
        facts.push(Fact::Cap(CapFact::StateChanged(named.id, state)));
    }
    facts.push(Fact::Cap(CapFact::Received(Box::new(warning.clone()), ids.into_iter().collect())));
    Ok(facts)
}

/// Stores a message, unless it is known or has no effect.
pub(crate) async fn receive(
    engine: &Engine,
    source: String,
    message: Message,
) -> Result<CapReceipt, Refusal> {
    let now = engine.now_ms();
    if message.own.sent_at > now + DAY_MS {
        return Err(Refusal::invalid_param("`sent` is more than a day in the future"));
    }
    let decision = engine.decide(Aggregate::CapSource(source.clone()), move |reader| {
        let stored = reader.cap_source(&source)?.ok_or_else(|| Refusal::not_found("source not found"))?;
        let mut warning = new_warning(reader, &stored, &message, now)?;
        if let Some(warning) = reader.warning(&warning.id)?.filter(|_| message.kind != Kind::Other) {
            return Ok((Vec::new(), CapReceipt { warning, duplicate: true }));
        }
        let facts = match (warning.state, message.kind) {
            (WarningState::Ignored, _) | (WarningState::Expired, Kind::Alert) => Vec::new(),
            _ => store(reader, &message, &mut warning)?,
        };
        // A cancellation that changes a warning is taken in a flood, too.
        let is_exempt = facts.is_empty() || (message.kind == Kind::Cancel && facts.len() > 1);
        if !is_exempt && reader.warning_counts(&source, now.saturating_sub(HOUR_MS))?.0 >= HOURLY_MESSAGES_MAX
        {
            return Err(Refusal::new(
                ErrorCode::LimitExceeded,
                "this source has sent too many messages within an hour",
            )
            .into());
        }
        Ok((facts, CapReceipt { warning, duplicate: false }))
    });
    decision.await
}

fn current(mut warning: Warning, now: TimestampMs) -> Warning {
    if warning.state == WarningState::Waiting && warning.expires_at <= now {
        warning.state = WarningState::Expired;
    }
    warning
}

/// Releases a warning as an alert, or dismisses it. A dismissed warning cannot be released later.
///
/// # Errors
/// If the person is no officer, the warning no longer waits, or nothing can be written now.
pub async fn decide(principal: &Principal, id: String, release: bool) -> Result<(), Refusal> {
    let find = move |reader: &Reader<'_>, context: &alphorn_alerts::principal::Context| {
        require(context.access.can_decide_warnings(), needs::OFFICER)?;
        Ok(current(reader.warning(&id)?.ok_or_else(|| Refusal::not_found("warning not found"))?, context.now))
    };
    let source = principal.read(find.clone()).await?.source;
    let (state, name) = if release {
        (WarningState::Released, "alerts.release_warning")
    } else {
        (WarningState::Dismissed, "alerts.dismiss_warning")
    };
    let decision = principal.change(Aggregate::CapSource(source), move |reader, context| {
        let warning = find(reader, context)?;
        if warning.state == state {
            return Ok(Vec::new());
        }
        if warning.state != WarningState::Waiting {
            return Err(conflict("the warning no longer waits for a decision").into());
        }
        let action = context
            .action(name, &warning.id)
            .with("source", warning.source)
            .with("identifier", warning.identifier);
        Ok(vec![Fact::Cap(CapFact::StateChanged(warning.id, state)), audit(action)])
    });
    decision.await
}

/// CAP messages of the last 32 days.
#[derive(Debug, Serialize, JsonSchema)]
pub struct WarningList {
    /// Those that wait for an officer, the most serious first; at most 50 of each source.
    waiting: Vec<Warning>,
    /// A page of the others, newest first.
    warnings: Vec<Warning>,
    next: Option<i64>,
}

/// Lists warnings.
///
/// # Errors
/// If the person lacks permission.
pub async fn warnings(principal: &Principal, from: Option<i64>) -> Result<WarningList, Refusal> {
    let read = principal.read(move |reader, context| {
        require(context.access.can_see_all_alerts(), needs::OFFICER_OR_AUDITOR)?;
        let mut waiting = Vec::new();
        for stored in reader.cap_sources()? {
            waiting.extend(reader.waiting_warnings(&stored.id, context.now, PAGE_WARNINGS)?);
        }
        waiting.sort_by_key(|warning| std::cmp::Reverse(warning.severity));
        let page = reader.warnings(from.map_or(Position::END, Position), PAGE_WARNINGS)?;
        let next = page.get(PAGE_WARNINGS - 1).map(|(position, _)| position.0);
        let all = page.into_iter().map(|(_, warning)| current(warning, context.now));
        Ok(WarningList {
            waiting,
            warnings: all.filter(|warning| warning.state != WarningState::Waiting).collect(),
            next,
        })
    });
    read.await
}

#[cfg(test)]
mod tests {
    use super::names_area;

    #[test]
    fn only_whole_names_match() {
        for (description, area, is_named) in [
            ("Zürich", "Uri", false),
            ("Berninapass", "Bern", false),
            ("Bragança", "Braga", false),
            ("Sachsen-Anhalt", "Sachsen", false),
            ("St. Moritz; Gallen", "Moritz Gallen", false),
            ("Kanton URI, Schwyz", "Uri", true),
            ("Luzern; Zürich (See)", "Zurich", true),
            ("Kreis Harz - Bergland", "Kreis Harz", true),
            ("St.Gallen", "St. Gallen", true),
            ("Val-d’Oise", "Val-d'Oise", true),
        ] {
            assert_eq!(names_area(description, area), is_named, "{area} in {description}");
        }
    }
}
