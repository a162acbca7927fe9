//! Senders add previews of links to their messages.

use std::collections::HashMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use alphorn_tests::{Server, User, segment};
use http::Method;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use crate::admin_api::{ADMIN, administrator};

const PREVIEW: &str = "/_matrix/client/v1/media/preview_url";
const INTRANET: &str = "[link_previews]\nenabled = true\ninternal_hosts = [\"127.0.0.1\"]\n";

/// A website on loopback with some fixed responses.
struct Website {
    address: SocketAddr,
    requests: Arc<AtomicUsize>,
}

impl Website {
    /// `pages`: the head and body of the response for each path.
    async fn start(pages: Vec<(&'static str, String, Vec<u8>)>) -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let address = listener.local_addr().unwrap();
        let requests = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&requests);
        let pages: HashMap<_, _> = pages.into_iter().map(|(path, head, body)| (path, (head, body))).collect();
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                counter.fetch_add(1, Ordering::SeqCst);
                let mut request = vec![0; 4_096];
                let length = stream.read(&mut request).await.unwrap_or(0);
                let request = String::from_utf8_lossy(&request[..length]).into_owned();
                let path = request.split(' ').nth(1).unwrap_or_default();
                let (head, body) =
                    pages.get(path).cloned().unwrap_or(("404 Not Found".to_owned(), Vec::new()));
                let head =
                    format!("HTTP/1.1 {head}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", body.len());
                let _closed = stream.write_all(&[head.into_bytes(), body].concat()).await;
            }
        });
        Self { address, requests }
    }

    fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    fn requests(&self) -> usize {
        self.requests.load(Ordering::SeqCst)
    }
}

fn html(text: &str) -> (String, Vec<u8>) {
    ("200 OK\r\nContent-Type: text/html; charset=utf-8".to_owned(), text.as_bytes().to_vec())
}

async fn preview(user: &User, url: &str) -> Value {
    user.get(&format!("{PREVIEW}?url={}", segment(url))).await.expect_ok()
}

async fn canteen() -> Website {
    let (page, body) = html(
        "<title>Canteen</title><meta property='og:title' content='Menu &amp; prices'>\
         <meta property=og:type content=article><meta property=og:url content='https://example.org/menu'>\
         <meta name=description content='Soup'><meta property=og:image content=/soup.png>",
    );
    let mut image = std::io::Cursor::new(Vec::new());
    image::RgbImage::new(4, 3).write_to(&mut image, image::ImageFormat::Png).unwrap();
    let png = "200 OK\r\nContent-Type: image/png".to_owned();
    let (endless, _) = html("");
    Website::start(vec![
        ("/menu", page, body),
        ("/soup.png", png, image.into_inner()),
        ("/moved", "302 Found\r\nLocation: menu".to_owned(), Vec::new()),
        ("/circle", "302 Found\r\nLocation: /circle".to_owned(), Vec::new()),
        ("/endless", endless, [b"<title>Long</title>".to_vec(), vec![b' '; 3_000_000]].concat()),
        (
            "/secret.json",
            "200 OK\r\nContent-Type: application/json".to_owned(),
            b"<title>Key</title>".to_vec(),
        ),
    ])
    .await
}

#[tokio::test]
async fn a_preview_contains_what_the_page_says_about_itself() {
    let website = canteen().await;
    let server = Server::builder().config(INTRANET).start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);

    let menu = preview(&alice, &website.url("/menu")).await;
    let image = menu["og:image"].as_str().unwrap().to_owned();
    let size = menu["matrix:image:size"].clone();
    let expected = json!({
        "og:title": "Menu & prices", "og:description": "Soup", "og:image": image, "og:image:type": "image/png",
        "og:type": "article", "og:url": "https://example.org/menu",
        "og:image:width": 4, "og:image:height": 3, "matrix:image:size": size,
    });
    assert_eq!(menu, expected);
    let path = format!("/_matrix/client/v1/media/download/{}", image.strip_prefix("mxc://").unwrap());
    assert_eq!(bob.get(&path).await.status.as_u16(), 200);

    // The second request does not reach the website.
    let requests = website.requests();
    assert_eq!(preview(&bob, &website.url("/menu")).await, expected);
    assert_eq!(website.requests(), requests);

    assert_eq!(preview(&alice, &website.url("/moved")).await["og:title"], "Menu & prices");
    assert_eq!(preview(&alice, &website.url("/endless")).await, json!({"og:title": "Long"}));
    for path in ["/circle", "/secret.json", "/nothing"] {
        assert_eq!(preview(&alice, &website.url(path)).await, json!({}), "{path}");
    }
    for url in ["", "file:///etc/passwd", "https://"] {
        assert_eq!(preview(&alice, url).await, json!({}), "{url}");
    }
    server.get(&format!("{PREVIEW}?url=x")).await.expect_error(401, "M_MISSING_TOKEN");
    alice.get(PREVIEW).await.expect_error(400, "M_MISSING_PARAM");
}

#[tokio::test]
async fn private_addresses_are_never_requested() {
    let website = canteen().await;
    // This setting is meant for push gateways.
    let config = "[link_previews]\nenabled = true\n[egress]\nallow_private_addresses = true\n";
    let server = Server::builder().config(config).start().await;
    let alice = server.register("alice").await;
    for host in ["127.0.0.1", "localhost", "[::ffff:127.0.0.1]", "0.0.0.0", "2130706433"] {
        let url = format!("http://{host}:{}/menu", website.address.port());
        assert_eq!(preview(&alice, &url).await, json!({}), "{url}");
    }
    assert_eq!(website.requests(), 0);
}

#[tokio::test]
async fn administrators_decide_whether_there_are_previews() {
    let website = canteen().await;
    let config = "[link_previews]\ninternal_hosts = [\"127.0.0.1\"]\n";
    let server = Server::builder().config(config).start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let enabled = async || {
        let answer = alice.get("/_matrix/client/v3/capabilities").await.expect_ok();
        answer["capabilities"]["m.preview_url"]["enabled"].clone()
    };
    let path = format!("{PREVIEW}?url={}", segment(&website.url("/menu")));

    assert_eq!(enabled().await, false);
    alice.get(&path).await.expect_error(404, "M_UNRECOGNIZED");
    assert_eq!(website.requests(), 0);

    let body = json!({"link_previews": true}).to_string();
    let changed = root.raw(Method::PATCH, &format!("{ADMIN}/settings"), &[], body.into()).await.expect_ok();
    assert_eq!(changed["link_previews"], true);
    assert_eq!(enabled().await, true);
    assert_eq!(alice.get(&path).await.expect_ok()["og:title"], "Menu & prices");
}
