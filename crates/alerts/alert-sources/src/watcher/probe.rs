//! The requests of the watcher, and what their results prove.

use alphorn_model::json;
use futures_util::future::{join_all, select_ok};
use http::{Method, Request, header};
use serde_json::Value;

use super::{Problem, WatchSettings};
use crate::call_list::CallList;

/// Returns the status and the body.
async fn call(
    settings: &WatchSettings,
    method: Method,
    node: &str,
    endpoint: &str,
) -> Option<(u16, Vec<u8>)> {
    let url =
        format!("{}/_alphorn/v1/alerts/sources/{}/{endpoint}", node.trim_end_matches('/'), settings.source);
    let request = Request::builder().method(method).uri(url).header(header::CONTENT_LENGTH, 0);
    let request = request.header(header::AUTHORIZATION, format!("Bearer {}", settings.token));
    let response = settings.egress.exchange(request.body(Vec::new().into()).ok()?).await;
    let response =
        response.inspect_err(|error| tracing::info!(node, %error, "a node does not respond")).ok()?;
    Some((response.status().as_u16(), response.into_body().to_vec()))
}

/// The page of a proxy or a captive portal proves nothing about a node, whatever its status.
async fn heartbeat<'a>(settings: &WatchSettings, node: &'a str) -> Result<&'a str, Problem> {
    let (status, body) = call(settings, Method::POST, node, "signals").await.ok_or(Problem::NoContact)?;
    let is_refusal = json::parse::<Value>(&body).is_ok_and(|body| body["errcode"].is_string());
    match status {
        200 if body == b"ok" => Ok(node),
        400..500 if is_refusal => Err(Problem::Refused),
        500.. if is_refusal => Err(Problem::NotWorking),
        _ => Err(Problem::NoContact),
    }
}

/// Returns a node that works.
pub(super) async fn find_node(settings: &WatchSettings) -> Result<&str, Problem> {
    let results = join_all(settings.nodes.iter().map(|node| heartbeat(settings, node))).await;
    results.into_iter().min().unwrap_or(Err(Problem::NoContact))
}

/// Returns true if another machine at the site of the server responds in any way.
pub(super) async fn reaches_site(settings: &WatchSettings) -> bool {
    let requests =
        settings.reference_urls.iter().filter_map(|url| Request::head(url).body(Vec::new().into()).ok());
    let responses: Vec<_> = requests.map(|request| Box::pin(settings.egress.exchange(request))).collect();
    !responses.is_empty() && select_ok(responses).await.is_ok()
}

pub(super) async fn call_list(settings: &WatchSettings, node: &str) -> Option<CallList> {
    let (_, body) =
        call(settings, Method::GET, node, "call_list").await.filter(|(status, _)| *status == 200)?;
    json::parse(&body).ok()
}
