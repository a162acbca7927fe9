//! Executes the requests of `alphorn source`, `alphorn webhook` and `alphorn cap`.

use alphorn_alerts::control::names::{author, observer};
use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_model::{
    Refusal,
    cap::CapSource,
    fact::Actor,
    integration::{Mapping, Source},
    source_inbox::RuleMeaning,
};
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::arguments::{CapRequest, Lesson, SourceRequest, WebhookRequest};
use crate::mail_port::{self, MailSettings};
use crate::sources::{
    inbox,
    teaching::{self, RuleExample, RuleProposal},
};
use crate::{cap, sources, webhooks};

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Shows or changes CAP sources and warnings.
    Cap {
        /// What is requested.
        request: CapRequest,
    },
    /// Shows or changes sources.
    Source {
        /// What is requested.
        request: SourceRequest,
    },
    /// Shows or changes webhooks.
    Webhook {
        /// What is requested.
        request: WebhookRequest,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, _config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        match self {
            Self::Cap { request } => Box::pin(cap(engine, request)),
            Self::Source { request } => Box::pin(source(engine, request)),
            Self::Webhook { request } => Box::pin(webhook(engine, request)),
        }
    }
}

fn mapping(parts: Vec<(String, String)>) -> Result<Option<Mapping>, Refusal> {
    let mut result: Option<Mapping> = None;
    for (part, value) in parts {
        let mapping = result.get_or_insert_default();
        match part.as_str() {
            "title" => mapping.title = value,
            "text" => mapping.text = value,
            "key" => mapping.key = value,
            "status" => mapping.status = value,
            "resolved" => mapping.resolved = value,
            _ => return Err(Refusal::invalid_param("expected title, text, key, status or resolved")),
        }
    }
    Ok(result)
}

async fn source(engine: &Engine, request: SourceRequest) -> Result<Value, Refusal> {
    match request {
        SourceRequest::List => Ok(json!(sources::list(&observer(engine)).await?)),
        SourceRequest::Save { change, template, format, name, map, heartbeat, repeat, renew } => {
            let (name, mapping) = (name.unwrap_or_else(|| change.id.clone()), mapping(map)?);
            let source = Source {
                name,
                template,
                format,
                mapping,
                heartbeat_seconds: heartbeat,
                repeat_seconds: repeat,
            };
            Ok(json!(sources::save(&author(engine, &change)?, change.id, source, renew).await?))
        }
        SourceRequest::Mail { listen, allow, off } => mail_port::save(
            engine,
            Actor::command_line(),
            (!off).then_some(MailSettings { listen, networks: allow }),
        )
        .await
        .map(|()| json!({})),
        SourceRequest::Inbox { id } | SourceRequest::Rules { id } => {
            Ok(json!(inbox::read(&observer(engine), id).await?))
        }
        SourceRequest::Teach(lesson) => teach(engine, *lesson).await,
        SourceRequest::Forget { change, rule } => {
            teaching::delete(&author(engine, &change)?, change.id, rule).await.map(|()| json!({}))
        }
        SourceRequest::Delete(change) => {
            sources::delete(&author(engine, &change)?, change.id).await.map(|()| json!({}))
        }
    }
}

async fn teach(engine: &Engine, lesson: Lesson) -> Result<Value, Refusal> {
    let principal = author(engine, &lesson.change)?;
    let source = lesson.change.id;
    let meaning = match lesson.ends {
        Some(_) => RuleMeaning::Ends,
        None if lesson.routine => RuleMeaning::Routine,
        None => RuleMeaning::Raises,
    };

    let example = RuleExample { message: lesson.message, meaning, problem: lesson.ends };
    let RuleProposal { id, mut rule } = teaching::propose(&principal, source.clone(), example).await?;
    rule.expected_seconds = lesson.expect;
    for (part, value) in lesson.part {
        match (part.as_str(), &mut rule.problem) {
            ("subject", _) => rule.pattern.subject = value,
            ("text", _) => rule.pattern.text = value,
            ("problem-subject", Some(problem)) => problem.subject = value,
            ("problem-text", Some(problem)) => problem.text = value,
            ("sender", _) => rule.sender = Some(value).filter(|sender| !sender.is_empty()),
            _ => {
                return Err(Refusal::invalid_param(
                    "expected subject, text or sender, or with --ends problem-subject or problem-text",
                ));
            }
        }
    }

    let preview = teaching::preview(&principal, source.clone(), id.clone(), rule.clone()).await?;
    if lesson.save {
        teaching::save(&principal, source, id.clone(), rule.clone()).await?;
    }
    Ok(json!({ "id": id, "rule": rule, "preview": preview }))
}

async fn webhook(engine: &Engine, request: WebhookRequest) -> Result<Value, Refusal> {
    match request {
        WebhookRequest::List => return Ok(json!(webhooks::list(&observer(engine)).await?)),
        WebhookRequest::Test(change) => webhooks::test(&author(engine, &change)?, change.id).await?,
        WebhookRequest::Delete(change) => webhooks::delete(&author(engine, &change)?, change.id).await?,
    }
    Ok(json!({}))
}

async fn cap(engine: &Engine, request: CapRequest) -> Result<Value, Refusal> {
    let reader = observer(engine);
    match request {
        CapRequest::Sources => return Ok(json!(cap::list(&reader).await?)),
        CapRequest::Warnings => return Ok(json!(cap::warnings(&reader, None).await?)),
        CapRequest::Export { id, cancel } => {
            return Ok(json!({ "file": cap::export(&reader, id, cancel).await? }));
        }
        CapRequest::Feed => return Ok(json!({ "file": cap::atom_feed(&reader).await? })),
        CapRequest::Save { change, template, name, feed, poll, area, automatic, renew } => {
            let name = name.unwrap_or_else(|| change.id.clone());
            let source = CapSource {
                name,
                template,
                feed_url: feed,
                poll_seconds: poll,
                areas: area,
                automatic_from: automatic,
            };
            return Ok(json!(cap::save(&author(engine, &change)?, change.id, source, renew).await?));
        }
        CapRequest::Delete(change) => cap::delete(&author(engine, &change)?, change.id).await?,
        CapRequest::Release(change) => cap::decide(&author(engine, &change)?, change.id, true).await?,
        CapRequest::Dismiss(change) => cap::decide(&author(engine, &change)?, change.id, false).await?,
    }
    Ok(json!({}))
}
