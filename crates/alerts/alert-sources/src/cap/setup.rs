//! Listing, creating, changing and deleting CAP sources.

use alphorn_alert_tables::prelude::*;
use alphorn_alerts::{
    access::{Access, needs, require},
    commands::{audit, conflict},
    link::token_hash,
    plan::check_id,
    principal::Principal,
    queries::Queries as _,
};
use alphorn_engine::ReadError;
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Refusal, alert::Severity, cap::CapSource, fact::CapFact, integration::SourceGrant,
    secret,
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

const SOURCES_MAX: usize = 20;

fn check(source: &CapSource) -> Result<(), Refusal> {
    check_line("the name", &source.name, 1..=60)?;
    check_range("`poll_seconds`", source.poll_seconds, 2..=3_600)?;
    if let Some(url) = &source.feed_url {
        check_line("the URL", url, 1..=1_000)?;
        if !url.parse::<http::Uri>().is_ok_and(|url| matches!(url.scheme_str(), Some("http" | "https"))) {
            return Err(Refusal::invalid_param("expected a URL that starts with https:// or http://"));
        }
    }
    check_range("the number of areas", source.areas.len(), 0..=50)?;
    source.areas.iter().try_for_each(|area| check_line("an area", area, 1..=100))
}

fn can_edit(reader: &Reader<'_>, access: &Access, source: &CapSource) -> Result<bool, ReadError> {
    let plan = reader.alert_template(&source.template)?;
    let severity = plan.as_ref().map_or(Severity::Information, |plan| plan.severity);
    Ok(access.can_edit_cap_source(&source.template, severity)
        && plan.is_none_or(|plan| access.check_sites(&plan).is_ok()))
}

/// The result of saving a CAP source.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CapToken {
    /// The token, if it is new. It is returned only once.
    token: Option<String>,
}

/// Creates or changes a CAP source. With `renew`, its token is replaced.
///
/// # Errors
/// If the person lacks permission, the source is invalid, or nothing can be written now.
pub async fn save(
    principal: &Principal,
    id: String,
    source: CapSource,
    renew: bool,
) -> Result<CapToken, Refusal> {
    check_id(&id)?;
    check(&source)?;
    let token = secret::alphanumeric(principal.engine.entropy(), 40);
    let decision = principal.decide(Aggregate::CapSource(id.clone()), move |reader, context| {
        let (access, before) = (&context.access, reader.cap_source(&id)?);
        require(can_edit(reader, access, &source)?, needs::SOURCE_EDITOR)?;
        let template = reader
            .alert_template(&source.template)?
            .ok_or_else(|| Refusal::invalid_param("unknown template"))?;
        if let Some(before) = &before {
            require(can_edit(reader, access, &before.source)?, needs::SOURCE_EDITOR)?;
        } else if reader.cap_sources()?.len() >= SOURCES_MAX {
            return Err(conflict("there are too many sources: delete some of them").into());
        }
        let kept = before.filter(|_| !renew).map(|before| before.grant.token_hash);
        let result = CapToken { token: kept.is_none().then(|| token.clone()) };
        let action = context
            .action("alerts.save_source", &format!("cap:{id}"))
            .with("template", source.template.as_str());
        let action =
            action.with("renewed", kept.is_none()).with("automatic", source.automatic_from.is_some());
        let grant = SourceGrant {
            mailbox_hash: None,
            by: access.user.clone(),
            severity_max: access.roles.sender.unwrap_or(template.severity),
            token_hash: kept.unwrap_or_else(|| token_hash(&token)),
        };
        Ok((vec![Fact::Cap(CapFact::Saved(Box::new(source.clone()), grant)), audit(action)], result))
    });
    decision.await
}

/// Deletes a CAP source with its warnings.
///
/// # Errors
/// If the person lacks permission, the source is unknown, or nothing can be written now.
pub async fn delete(principal: &Principal, id: String) -> Result<(), Refusal> {
    let decision = principal.change(Aggregate::CapSource(id.clone()), move |reader, context| {
        require(context.access.can_see_setup(), needs::SETUP_READER)?;
        let stored = reader.cap_source(&id)?.ok_or_else(|| Refusal::not_found("source not found"))?;
        require(can_edit(reader, &context.access, &stored.source)?, needs::SOURCE_EDITOR)?;
        Ok(vec![
            Fact::Cap(CapFact::Deleted {}),
            audit(context.action("alerts.delete_source", &format!("cap:{id}"))),
        ])
    });
    decision.await
}

/// A CAP source and its state.
#[derive(Debug, Serialize, JsonSchema)]
struct CapSourceStatus {
    id: String,
    source: CapSource,
    /// Why its feed, or an entry of it, cannot be read.
    error: Option<String>,
    /// Whether you can change it. Otherwise, you see only the host of its feed, because URLs can contain secrets.
    can_edit: bool,
}

/// CAP sources, ordered by id.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CapSourceList {
    sources: Vec<CapSourceStatus>,
}

/// Lists the CAP sources.
///
/// # Errors
/// If the person lacks permission.
pub async fn list(principal: &Principal) -> Result<CapSourceList, Refusal> {
    let read = principal.read(|reader, context| {
        require(context.access.can_see_setup(), needs::SETUP_READER)?;
        let mut sources = Vec::new();
        for stored in reader.cap_sources()? {
            let mut source = stored.source;
            let can_edit = can_edit(reader, &context.access, &source)?;
            if !can_edit {
                source.feed_url =
                    source.feed_url.and_then(|url| Some(url.parse::<http::Uri>().ok()?.host()?.to_owned()));
            }
            sources.push(CapSourceStatus { id: stored.id, source, error: stored.error, can_edit });
        }
        Ok(CapSourceList { sources })
    });
    read.await
}
