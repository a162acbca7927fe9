//! Serves the web client: the files from `web/`, which are embedded in the program, with strict security headers.
//!
//! The names of files below `/assets/` contain a hash of their content, so browsers cache them permanently. Other files
//! have an `ETag` and are revalidated each time. The paths of the client's own pages return `index.html`. Other paths
//! are not found, so that the client hides no endpoint of the API. If `web/dist` was missing in a debug
//! build, the page explains how to build it.

mod files;
mod headers;

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::response::Response;
use axum::routing::{get, post};
use http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use tokio::sync::watch;

use crate::files::{File, find};

/// The first segments of the client's own paths, the same as `CLIENT_PATHS` in `web/src/model/route.ts`.
const CLIENT_PATHS: &[&str] =
    &["chats", "alerts", "approvals", "calls", "people", "records", "settings", "admin", "help", "invite"];

/// The page of the first start, which also explains how to trust the server's certificate.
const SETUP_PAGE: &str = "/setup.html";

const MISSING_CLIENT_PAGE: &str = "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>Alphorn</title>\
<h1>Alphorn is running without its web client</h1>\
<p>The program was built without <code>web/dist</code>. In the checkout, <code>./run</code> builds both; \
<code>web/build.sh</code> builds the client alone. Other Matrix clients work with this address.</p>";

/// The servers that pages can access in addition to their own: the other nodes, and other sites for calls.
#[derive(Clone)]
struct OtherNodes {
    nodes: Option<Arc<watch::Receiver<Vec<String>>>>,
    sites: Arc<[String]>,
}

impl OtherNodes {
    fn nodes(&self) -> Vec<String> {
        let mut all = self.nodes.as_ref().map(|nodes| nodes.borrow().clone()).unwrap_or_default();
        all.extend_from_slice(&self.sites);
        all
    }
}

/// Returns the routes of the client. `nodes` contains the URLs of all nodes of a cluster, and `sites` those of other sites.
pub fn router(nodes: Option<watch::Receiver<Vec<String>>>, sites: Vec<String>) -> Router {
    let mut router = Router::new().route("/", get(page)).route("/assets/{*path}", get(file));
    for path in CLIENT_PATHS {
        router = router.route(&format!("/{path}"), get(page)).route(&format!("/{path}/{{*rest}}"), get(page));
    }
    for found in files::FILES.iter().filter(|file| is_loose(file)) {
        router = router.route(found.path, get(file));
    }
    router = router.route("/certificate", get(setup_page));
    router = router.route("/_alphorn/v1/clear-browser-data", post(clear_browser_data));
    router = router.route("/_alphorn/v1/clear-browser-cache", post(clear_browser_cache));
    router.with_state(OtherNodes { nodes: nodes.map(Arc::new), sites: sites.into() })
}

/// Returns the routes of the page that asks for the server's name and address before its first start.
pub fn setup_router() -> Router {
    let mut router = Router::new().route("/", get(setup_page)).route("/assets/{*path}", get(file));
    for found in files::FILES.iter().filter(|file| is_loose(file)) {
        router = router.route(found.path, get(file));
    }
    router.with_state(OtherNodes { nodes: None, sites: Arc::default() })
}

/// Returns true for files that have a route of their own.
fn is_loose(file: &File) -> bool {
    file.path != "/index.html" && !file.path.starts_with("/assets/")
}

async fn setup_page(State(other_nodes): State<OtherNodes>, headers: HeaderMap) -> Response {
    match find(SETUP_PAGE) {
        Some(file) => file_response(file, &headers, &other_nodes).await,
        None => missing_client_page(&other_nodes),
    }
}

async fn page(State(other_nodes): State<OtherNodes>, headers: HeaderMap) -> Response {
    match find("/index.html") {
        Some(file) => file_response(file, &headers, &other_nodes).await,
        None => missing_client_page(&other_nodes),
    }
}

async fn file(State(other_nodes): State<OtherNodes>, uri: Uri, headers: HeaderMap) -> Response {
    match find(uri.path()) {
        Some(file) => file_response(file, &headers, &other_nodes).await,
        None => respond(StatusCode::NOT_FOUND, Body::empty(), &other_nodes),
    }
}

/// Makes the browser delete everything that it stores for this origin. The client calls it after signing out. Only
/// pages of the same origin are allowed, because otherwise any page could sign users out and delete their keys.
async fn clear_browser_data(State(other_nodes): State<OtherNodes>, request: Request) -> Response {
    clear_site_data(r#""cache", "storage""#, &request, &other_nodes)
}

/// Empties only the HTTP cache, in which the client of version 1.2 has left the files of messages.
async fn clear_browser_cache(State(other_nodes): State<OtherNodes>, request: Request) -> Response {
    clear_site_data(r#""cache""#, &request, &other_nodes)
}

fn clear_site_data(what: &'static str, request: &Request, other_nodes: &OtherNodes) -> Response {
    let is_same_origin = request.headers().get("sec-fetch-site").is_some_and(|from| from == "same-origin");
    if !is_same_origin {
        return respond(StatusCode::FORBIDDEN, Body::empty(), other_nodes);
    }
    let mut response = respond(StatusCode::NO_CONTENT, Body::empty(), other_nodes);
    let headers = response.headers_mut();
    headers.insert("clear-site-data", HeaderValue::from_static(what));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

fn missing_client_page(other_nodes: &OtherNodes) -> Response {
    let mut response = respond(StatusCode::OK, Body::from(MISSING_CLIENT_PAGE), other_nodes);
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

async fn file_response(file: &'static File, asked: &HeaderMap, other_nodes: &OtherNodes) -> Response {
    let tag = file.etag();
    let unchanged = asked
        .get(header::IF_NONE_MATCH)
        .and_then(|value| value.to_str().ok())
        .is_some_and(|known| known.split(',').any(|one| one.trim().trim_start_matches("W/") == tag));
    let encoded = file
        .encoded(asked)
        .await
        .inspect_err(|error| tracing::error!(%error, "cannot unpack a file of the web client"));
    let Ok((bytes, encoding)) = encoded else {
        return respond(StatusCode::INTERNAL_SERVER_ERROR, Body::empty(), other_nodes);
    };
    let mut response = if unchanged {
        respond(StatusCode::NOT_MODIFIED, Body::empty(), other_nodes)
    } else {
        respond(StatusCode::OK, Body::from(bytes), other_nodes)
    };
    let headers = response.headers_mut();
    if let Ok(tag) = HeaderValue::from_str(&tag) {
        headers.insert(header::ETAG, tag);
    }
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(file.cache_control()));
    headers.insert(header::VARY, HeaderValue::from_static("Accept-Encoding"));
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(file.content_type()));
    if let Some(encoding) = encoding.filter(|_| !unchanged) {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static(encoding));
    }
    response
}

fn respond(status: StatusCode, body: Body, other_nodes: &OtherNodes) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    headers::add_security_headers(response.headers_mut(), &other_nodes.nodes());
    response
}

#[cfg(test)]
mod tests;
