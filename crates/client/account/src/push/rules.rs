//! `/_matrix/client/v3/pushrules/` and below. Specification: "Push Rules: API".

use alphorn_http::{App, Client, JsonBody, JsonResponse, NonGuestClient, Path, Query, Result, empty_object};
use alphorn_model::{Aggregate, Fact, Refusal, fact::AccountFact};
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Value, json};

use super::ruleset::{Kind, NewRule, Rules, check_actions};

async fn load(app: &App, client: &Client) -> Result<Rules> {
    let user = client.user.clone();
    let has_legacy_mentions = app.engine().unread().has_legacy_mentions();
    Ok(app.engine().read(move |reader| Rules::load(reader, &user, has_legacy_mentions)).await?)
}

/// Changes the push rules, and stores them if anything changed.
async fn change(
    app: &App,
    client: &Client,
    change: impl Fn(&mut Rules) -> std::result::Result<(), Refusal> + Send + Sync + 'static,
) -> Result {
    let user = client.user.clone();
    let has_legacy_mentions = app.engine().unread().has_legacy_mentions();
    app.engine()
        .decide(Aggregate::User(user.to_string()), move |reader| {
            let before = Rules::load(reader, &user, has_legacy_mentions)?;
            let mut rules = before.clone();
            change(&mut rules)?;
            if rules == before {
                return Ok((Vec::new(), ()));
            }
            let content = rules.content()?;
            let fact = AccountFact::AccountDataSet { room: None, kind: "m.push_rules".to_owned(), content };
            Ok((vec![Fact::Account(fact)], ()))
        })
        .await?;
    empty_object()
}

/// `GET /pushrules/`: returns all rules.
pub(super) async fn all(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    JsonResponse::from_value(&json!({ "global": load(&app, &client).await? }))
}

/// `GET /pushrules/global/`: returns the same without the outer object.
pub(super) async fn global(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    JsonResponse::from_value(&load(&app, &client).await?)
}

/// `GET /pushrules/global/{kind}/`: returns the rules of one kind, for older clients.
pub(super) async fn of_kind(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path(kind): Path<String>,
) -> Result {
    let kind = Kind::parse(&kind)?;
    JsonResponse::from_value(&load(&app, &client).await?.of(kind))
}

/// `GET /pushrules/global/{kind}/{ruleId}`: returns one rule.
pub(super) async fn one(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((kind, rule)): Path<(String, String)>,
) -> Result {
    let kind = Kind::parse(&kind)?;
    JsonResponse::from_value(load(&app, &client).await?.get(kind, &rule)?)
}

#[derive(Deserialize)]
pub(super) struct RulePosition {
    before: Option<String>,
    after: Option<String>,
}

/// `PUT /pushrules/global/{kind}/{ruleId}`: adds or changes a rule.
pub(super) async fn put(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((kind, rule)): Path<(String, String)>,
    Query(position): Query<RulePosition>,
    JsonBody(body): JsonBody<NewRule>,
) -> Result {
    let kind = Kind::parse(&kind)?;
    let rule = body.into_rule(kind, rule, app.config().mark_unread)?;
    change(&app, &client, move |rules| {
        rules.put(kind, rule.clone(), position.before.as_deref(), position.after.as_deref())
    })
    .await
}

/// `PUT /pushrules/global/{kind}/` with an empty rule id.
pub(super) async fn without_id(Path(kind): Path<String>, _: NonGuestClient) -> Result {
    Kind::parse(&kind)?;
    Err(Refusal::invalid_param("the rule id must be 1 to 255 bytes without slashes").into())
}

/// Paths that name no rule, or a scope other than `global`.
pub(super) async fn invalid_path(_: NonGuestClient) -> Result {
    let message =
        "the path must be /pushrules/global/{kind}/{ruleId}, with /enabled or /actions after it if necessary";
    Err(Refusal::invalid_param(message).into())
}

/// `DELETE /pushrules/global/{kind}/{ruleId}`: removes a rule.
pub(super) async fn delete(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((kind, rule)): Path<(String, String)>,
) -> Result {
    let kind = Kind::parse(&kind)?;
    change(&app, &client, move |rules| rules.remove(kind, &rule)).await
}

/// `GET /pushrules/global/{kind}/{ruleId}/enabled`.
pub(super) async fn enabled(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((kind, rule)): Path<(String, String)>,
) -> Result {
    let kind = Kind::parse(&kind)?;
    JsonResponse::from_value(&json!({ "enabled": load(&app, &client).await?.get(kind, &rule)?.enabled }))
}

#[derive(Deserialize)]
pub(super) struct Enabled {
    enabled: bool,
}

/// `PUT /pushrules/global/{kind}/{ruleId}/enabled`.
pub(super) async fn enable(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((kind, rule)): Path<(String, String)>,
    JsonBody(body): JsonBody<Enabled>,
) -> Result {
    let kind = Kind::parse(&kind)?;
    change(&app, &client, move |rules| {
        rules.get_mut(kind, &rule)?.enabled = body.enabled;
        Ok(())
    })
    .await
}

/// `GET /pushrules/global/{kind}/{ruleId}/actions`.
pub(super) async fn actions(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((kind, rule)): Path<(String, String)>,
) -> Result {
    let kind = Kind::parse(&kind)?;
    JsonResponse::from_value(&json!({ "actions": load(&app, &client).await?.get(kind, &rule)?.actions }))
}

#[derive(Deserialize)]
pub(super) struct Actions {
    actions: Vec<Value>,
}

/// `PUT /pushrules/global/{kind}/{ruleId}/actions`.
pub(super) async fn set_actions(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((kind, rule)): Path<(String, String)>,
    JsonBody(body): JsonBody<Actions>,
) -> Result {
    let kind = Kind::parse(&kind)?;
    check_actions(&body.actions, app.config().mark_unread)?;
    change(&app, &client, move |rules| {
        rules.get_mut(kind, &rule)?.actions.clone_from(&body.actions);
        Ok(())
    })
    .await
}
