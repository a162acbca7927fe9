//! `GET /_matrix/client/v1/media/preview_url`: returns what a web page says about itself, if the administrator allows
//! link previews. Otherwise the endpoint does not exist, as in servers without previews.
//! Specification: Client-Server API, "Content repository"; MSC4452.

use std::sync::Arc;

use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, JsonResponse, Query, Result};
use alphorn_model::{ErrorCode, Refusal};
use axum::{Extension, extract::State};
use serde::Deserialize;

use crate::{LinkPreviews, Repository};

#[derive(Deserialize)]
pub(crate) struct PreviewQuery {
    url: String,
}

pub(crate) async fn preview_url(
    State(app): State<App>,
    media: Repository,
    Extension(previews): Extension<Arc<LinkPreviews>>,
    client: Client,
    Query(query): Query<PreviewQuery>,
) -> Result {
    if !app.link_previews() {
        return Err(Refusal::new(ErrorCode::Unrecognized, "link previews are disabled").into());
    }
    client.require_not_guest()?;
    client.require_not_suspended()?;
    app.limits().check("link preview", Subject::User(client.user.to_string()))?;
    JsonResponse::from_value(&previews.preview(&app, &media, &client, &query.url).await?)
}
