//! Listing, creating, changing and deleting sources.

use alphorn_alert_tables::{StoredSignal, prelude::*};
use alphorn_alerts::{
    access::{Access, needs, require},
    commands::{audit, conflict},
    link::token_hash,
    people::Person,
    plan::check_id,
    principal::Principal,
    queries::Queries as _,
};
use alphorn_engine::ReadError;
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    alert::Severity,
    fact::SourceFact,
    feature_level::FOURTH,
    integration::{RefusedRequest, RequestReading, Signal, Source, SourceFormat, SourceGrant},
    secret,
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    SIGNALS_MAX,
    secrets::{MAILBOX_CHARS, TOKEN_CHARS},
    silence::Expectation,
};
use crate::queries::inbox::InboxQueries as _;

const SOURCES_MAX: usize = 200;
const INTERVAL_SECONDS_MAX: u32 = 32 * 24 * 3_600;

fn check(source: &Source) -> Result<(), Refusal> {
    check_line("the name", &source.name, 1..=60)?;
    check_range("`repeat_seconds`", source.repeat_seconds, 1..=INTERVAL_SECONDS_MAX)?;
    match (source.heartbeat_seconds, source.format) {
        (Some(seconds), _) => check_range("`heartbeat_seconds`", seconds, 2..=INTERVAL_SECONDS_MAX)?,
        (None, SourceFormat::Heartbeat | SourceFormat::Watcher) => {
            return Err(Refusal::missing_param("this format needs `heartbeat_seconds`"));
        }
        (None, _) => {}
    }
    let mapping = source.mapping.clone().unwrap_or_default();
    if source.format == SourceFormat::Json && mapping.title.is_empty() {
        return Err(Refusal::missing_param("this format needs a mapping with a title"));
    }
    for pointer in [&mapping.title, &mapping.text, &mapping.key, &mapping.status] {
        check_line("a pointer", pointer, 0..=100)?;
        if !pointer.is_empty() && !pointer.starts_with('/') {
            return Err(Refusal::invalid_param("expected a JSON pointer such as /event/name"));
        }
    }
    check_line("`resolved`", &mapping.resolved, usize::from(!mapping.status.is_empty())..=100)
}

/// Returns the highest severity that a person can grant. A token sends, so only those who can send its template have one.
pub(super) fn authorise(
    reader: &Reader<'_>,
    access: &Access,
    source: &Source,
) -> Result<Severity, ReadError> {
    let plan = reader.alert_template(&source.template)?;
    let severity = plan.as_ref().map_or(Severity::Information, |plan| plan.severity);
    require(access.can_edit_source(source, severity), needs::SOURCE_EDITOR)?;
    plan.iter().try_for_each(|plan| access.check_sites(plan))?;
    Ok(access.roles.sender.unwrap_or(severity))
}

/// The result of saving a source.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SourceToken {
    /// The token, if it is new. It is returned only once.
    token: Option<String>,
    /// The secret part before the `@` of its e-mail address. It is new and returned together with the token.
    mailbox: Option<String>,
}

/// Creates or changes a source. With `renew`, its token is replaced.
///
/// # Errors
/// If the person lacks permission, the source is invalid, or nothing can be written now.
pub async fn save(
    principal: &Principal,
    id: String,
    source: Source,
    renew: bool,
) -> Result<SourceToken, Refusal> {
    check_id(&id)?;
    check(&source)?;
    let token = secret::alphanumeric(principal.engine.entropy(), TOKEN_CHARS);
    // Devices change the case of addresses.
    let mailbox = secret::alphanumeric(principal.engine.entropy(), MAILBOX_CHARS).to_ascii_lowercase();
    let decision = principal.decide(Aggregate::Source(id.clone()), move |reader, context| {
        let severity_max = authorise(reader, &context.access, &source)?;
        if reader.alert_template(&source.template)?.is_none() {
            return Err(Refusal::invalid_param("unknown template").into());
        }
        let before = reader.alert_source(&id)?;
        if let Some(before) = &before {
            authorise(reader, &context.access, &before.source)?;
            // Otherwise, a token that was handed out for less could read addresses.
            if !renew && source.format == SourceFormat::Watcher && before.source.format != source.format {
                return Err(conflict("a source that becomes a watcher needs a new token").into());
            }
        } else if reader.alert_sources()?.len() >= SOURCES_MAX {
            return Err(conflict("there are too many sources: delete some of them").into());
        }
        let kept = before.filter(|_| !renew).map(|before| before.grant);
        let has_mailbox =
            kept.is_none() && source.format != SourceFormat::Watcher && reader.feature_level()? >= FOURTH;
        let result = SourceToken {
            token: kept.is_none().then(|| token.clone()),
            mailbox: has_mailbox.then(|| mailbox.clone()),
        };
        let action = context.action("alerts.save_source", &id).with("template", source.template.as_str());
        let action = action.with("renewed", kept.is_none());
        let (token_hash, mailbox_hash) = match kept {
            Some(grant) => (grant.token_hash, grant.mailbox_hash),
            None => (token_hash(&token), result.mailbox.as_deref().map(token_hash)),
        };
        let grant = SourceGrant { by: context.access.user.clone(), severity_max, token_hash, mailbox_hash };
        Ok((vec![Fact::Source(SourceFact::Saved(Box::new(source.clone()), grant)), audit(action)], result))
    });
    decision.await
}

/// Deletes a source.
///
/// # Errors
/// If the person lacks permission, the source is unknown, or nothing can be written now.
pub async fn delete(principal: &Principal, id: String) -> Result<(), Refusal> {
    let decision = principal.change(Aggregate::Source(id.clone()), move |reader, context| {
        require(context.access.can_see_setup(), needs::SETUP_READER)?;
        let stored = reader.alert_source(&id)?.ok_or_else(|| Refusal::not_found("source not found"))?;
        authorise(reader, &context.access, &stored.source)?;
        // Deleting has to work during a flood, too.
        let dropped = reader.waiting_signals(&id, 2 * SIGNALS_MAX)?.len();
        let action = context.action("alerts.delete_source", &id).with("dropped_signals", dropped);
        Ok(vec![Fact::Source(SourceFact::Deleted {}), audit(action)])
    });
    decision.await
}

/// A source and its state.
#[derive(Debug, Serialize, JsonSchema)]
struct SourceStatus {
    id: String,
    source: Source,
    /// Who saved it last.
    saved_by: Person,
    /// Its last call, up to five minutes too early, in milliseconds since the Unix epoch.
    called_at: Option<TimestampMs>,
    /// Whether its heartbeat or an expected report is missing.
    silent: bool,
    /// Its last refused requests, newest first.
    refused: Vec<RefusedRequest>,
    /// How its last request was understood, if you can change it or see all alerts.
    last_request: Option<RequestReading>,
    /// Whether you can change it.
    can_edit: bool,
    /// The end of its pause, in milliseconds since the Unix epoch.
    paused_until: Option<TimestampMs>,
}

/// Sources, ordered by id.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SourceList {
    sources: Vec<SourceStatus>,
}

/// Lists the sources.
///
/// # Errors
/// If the person lacks permission.
pub async fn list(principal: &Principal) -> Result<SourceList, Refusal> {
    let read = principal.read(|reader, context| {
        require(context.access.can_see_setup(), needs::SETUP_READER)?;
        let mut sources = Vec::new();
        for stored in reader.alert_sources()? {
            let overdue = reader.overdue_rules(&stored.id, context.now)?;
            let mut expectations =
                overdue.iter().map(Expectation::report).chain([Expectation::heartbeat(&stored)]);
            let can_edit = authorise(reader, &context.access, &stored.source).is_ok();
            sources.push(SourceStatus {
                saved_by: Person::find(reader, &stored.owner(reader)?)?,
                called_at: stored.called_at,
                paused_until: stored.pause_at(context.now),
                silent: expectations.any(|expectation| expectation.is_missing(context.now)),
                can_edit,
                last_request: stored.last_request.filter(|_| can_edit || context.access.can_see_all_alerts()),
                refused: stored.refused,
                id: stored.id,
                source: stored.source,
            });
        }
        Ok(SourceList { sources })
    });
    read.await
}

/// A signal that was received.
#[derive(Serialize, JsonSchema)]
struct ReceivedSignal {
    signal: Signal,
    /// When it was received, in milliseconds since the Unix epoch.
    at: TimestampMs,
    /// The id of its alert.
    alert: Option<String>,
    /// False if it is resolved, or its alert is over.
    active: bool,
}

/// Signals, newest first.
#[derive(Serialize, JsonSchema)]
pub(crate) struct SignalList {
    signals: Vec<ReceivedSignal>,
}

impl SignalList {
    fn of(signals: Vec<StoredSignal>) -> Self {
        let signals = signals.into_iter().map(|stored| ReceivedSignal {
            signal: stored.signal,
            at: stored.time,
            alert: stored.alert,
            active: stored.is_active,
        });
        Self { signals: signals.collect() }
    }
}

pub(crate) async fn signals(principal: &Principal, id: String) -> Result<SignalList, Refusal> {
    let read = principal.read(move |reader, context| {
        require(context.access.can_see_all_alerts(), needs::OFFICER_OR_AUDITOR)?;
        Ok(SignalList::of(reader.recent_signals(&id, SIGNALS_MAX)?))
    });
    read.await
}

pub(crate) async fn signals_of_alert(principal: &Principal, id: String) -> Result<SignalList, Refusal> {
    let read = principal.read(move |reader, context| {
        if reader.recipient(&id, &context.access.user)?.is_none() {
            context.access.visible_alert(reader, &id)?;
        }
        Ok(SignalList::of(reader.signals_of_alert(&id)?))
    });
    read.await
}
