//! Tests of the responses to browsers, with and without a build of the client.

use axum::body::Body;
use http::{Request, StatusCode, header};
use http_body_util::BodyExt as _;
use tokio::sync::watch;
use tower::ServiceExt as _;

use super::{CLIENT_PATHS, files, headers, router};

async fn fetch(path: &str) -> axum::response::Response {
    router(None, Vec::new()).oneshot(Request::get(path).body(Body::empty()).unwrap()).await.unwrap()
}

#[tokio::test]
async fn pages_have_a_strict_content_security_policy() {
    for path in ["/", "/chats/!room:example.org/details", "/settings"] {
        let response = fetch(path).await;
        assert_eq!(response.status(), StatusCode::OK, "{path}");
        let policy = response.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap().to_owned();
        assert!(policy.contains("default-src 'none'") && !policy.contains("unsafe-inline"), "{policy}");
        assert_eq!(response.headers()[header::X_CONTENT_TYPE_OPTIONS], "nosniff");
        let body = response.into_body().collect().await.unwrap().to_bytes();
        assert!(body.starts_with(b"<!doctype html>"));
    }
}

#[tokio::test]
async fn only_pages_of_the_same_origin_can_clear_browser_data() {
    for (from, status) in [
        (Some("same-origin"), StatusCode::NO_CONTENT),
        (Some("cross-site"), StatusCode::FORBIDDEN),
        (Some("same-site"), StatusCode::FORBIDDEN),
        (Some("none"), StatusCode::FORBIDDEN),
        (None, StatusCode::FORBIDDEN),
    ] {
        let mut request = Request::post("/_alphorn/v1/clear-browser-data");
        if let Some(from) = from {
            request = request.header("sec-fetch-site", from);
        }
        let response = router(None, Vec::new()).oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
        assert_eq!(response.status(), status, "{from:?}");
        let cleared = response.headers().get("clear-site-data").map(|value| value.to_str().unwrap());
        assert_eq!(cleared, (from == Some("same-origin")).then_some(r#""cache", "storage""#), "{from:?}");
    }
}

#[tokio::test]
async fn clearing_the_cache_leaves_the_storage() {
    let request = Request::post("/_alphorn/v1/clear-browser-cache").header("sec-fetch-site", "same-origin");
    let response = router(None, Vec::new()).oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    assert_eq!(response.headers()["clear-site-data"], r#""cache""#);
}

#[tokio::test]
async fn other_paths_are_not_found() {
    assert_eq!(fetch("/nonsense").await.status(), StatusCode::NOT_FOUND);
    assert_eq!(fetch("/assets/../Cargo.toml").await.status(), StatusCode::NOT_FOUND);
    assert_eq!(fetch("/_matrix/client/versions").await.status(), StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn hashed_files_are_cached_and_others_revalidated() {
    for file in &files::FILES {
        let path = if file.path == "/index.html" { "/" } else { file.path };
        let response = fetch(path).await;
        let caching = response.headers()[header::CACHE_CONTROL].to_str().unwrap().to_owned();
        assert_eq!(caching.contains("immutable"), path.starts_with("/assets/"), "{path}: {caching}");
        let tag = response.headers()[header::ETAG].clone();
        let again = Request::get(path).header(header::IF_NONE_MATCH, tag).body(Body::empty()).unwrap();
        let again = router(None, Vec::new()).oneshot(again).await.unwrap();
        assert_eq!(again.status(), StatusCode::NOT_MODIFIED, "{path}");
    }
}

#[tokio::test]
async fn browsers_receive_a_supported_encoding() {
    for file in files::FILES.iter().filter(|file| file.is_packed).take(30) {
        let path = if file.path == "/index.html" { "/" } else { file.path };
        let request =
            Request::get(path).header(header::ACCEPT_ENCODING, "br;q=0, gzip").body(Body::empty()).unwrap();
        let response = router(None, Vec::new()).oneshot(request).await.unwrap();
        assert_eq!(response.headers()[header::CONTENT_ENCODING], "gzip", "{path}");
        let plain = fetch(path).await;
        assert!(!plain.headers().contains_key(header::CONTENT_ENCODING), "{path}");
        let built =
            std::fs::read(format!("{}/../../../web/dist{}", env!("CARGO_MANIFEST_DIR"), file.path)).unwrap();
        let (gzip, mut unpacked) = (response.into_body().collect().await.unwrap().to_bytes(), Vec::new());
        std::io::copy(&mut flate2::read::GzDecoder::new(&*gzip), &mut unpacked).unwrap();
        assert!(
            unpacked == built && plain.into_body().collect().await.unwrap().to_bytes() == built,
            "{path}"
        );
    }
}

#[tokio::test]
async fn pages_can_access_only_the_nodes() {
    let (_hold, nodes) =
        watch::channel(vec!["https://b.example.org:8448/".to_owned(), "https://x; script-src *".to_owned()]);
    let response = router(Some(nodes), Vec::new())
        .oneshot(Request::get("/").body(Body::empty()).unwrap())
        .await
        .unwrap();
    let policy = response.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap().to_owned();
    assert!(
        policy.contains("connect-src 'self' https://b.example.org:8448 wss://b.example.org:8448;"),
        "{policy}"
    );
    assert!(!policy.contains('*'), "{policy}");
    assert_eq!(headers::content_security_policy(&[]).matches("connect-src 'self';").count(), 1);
}

#[test]
fn the_client_paths_match_the_web_clients_routes() {
    let routes = include_str!("../../../../web/src/model/route.ts");
    let list = routes.split_once("export const CLIENT_PATHS").unwrap().1.split_once(';').unwrap().0;
    let listed: Vec<&str> = list.split('"').skip(1).step_by(2).collect();
    assert_eq!(listed, CLIENT_PATHS);
}
