//! A browser without scripts, and an app that uses the OAuth 2.0 API as Element X does.

use alphorn_tests::server::PASSWORD;
use alphorn_tests::{Client, Response, Server, User, segment};
use http::Method;
use serde_json::{Value, json};

pub(crate) const PUBLIC: &str = "https://chat.example.org";
pub(crate) const REDIRECT: &str = "org.example.app:/";
pub(crate) const WHOAMI: &str = "/_matrix/client/v3/account/whoami";

/// The example of RFC 7636.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

pub(crate) async fn start(config: &str) -> Server {
    Server::builder().config(&format!("public_base_url = '{PUBLIC}'\n{config}")).start().await
}

pub(crate) fn encode(fields: &[(&str, &str)]) -> String {
    fields.iter().map(|(name, value)| format!("{name}={}", segment(value))).collect::<Vec<_>>().join("&")
}

/// Returns a parameter of a URL's query or fragment.
pub(crate) fn parameter<'a>(url: &'a str, name: &str) -> &'a str {
    let found = url.split(['?', '#', '&']).find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
    assert!(found.is_some(), "no {name} in {url}");
    found.unwrap()
}

pub(crate) async fn post_form(client: &Client, path: &str, fields: &[(&str, &str)]) -> Response {
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    client.send(Method::POST, path, None, &headers, encode(fields).into()).await.unwrap()
}

#[derive(Clone)]
pub(crate) struct Browser {
    /// Each request goes to the next of these nodes.
    nodes: Vec<Client>,
    pub(crate) cookie: String,
    /// The HTML of the last page.
    pub(crate) page: String,
    /// The address elsewhere to which the last response has led, or nothing.
    pub(crate) left_for: String,
}

impl Browser {
    pub(crate) fn new(nodes: Vec<Client>) -> Self {
        Self { nodes, cookie: String::new(), page: String::new(), left_for: String::new() }
    }

    pub(crate) async fn at(server: &Server, url: &str) -> Self {
        let mut browser = Self::new(vec![server.client().clone()]);
        browser.open(url).await;
        browser
    }

    pub(crate) async fn open(&mut self, url: &str) {
        self.request(Method::GET, url.trim_start_matches(PUBLIC).to_owned(), String::new()).await;
    }

    pub(crate) async fn submit(&mut self, action: &str, fields: &[(&str, &str)]) {
        let flow = self.between("name=\"flow\" value=\"", "\"");
        let body = encode(&[&[("flow", flow), ("action", action)], fields].concat());
        self.request(Method::POST, "/sign-in".to_owned(), body).await;
    }

    pub(crate) async fn enter_password(&mut self, name: &str) {
        self.submit("password", &[("username", name), ("password", PASSWORD)]).await;
    }

    async fn request(&mut self, mut method: Method, mut path: String, mut body: String) {
        loop {
            self.nodes.rotate_left(1);
            let headers = [("cookie", self.cookie.as_str())];
            let response = self.nodes[0].send(method, &path, None, &headers, body.into()).await.unwrap();
            if let Some(cookie) = response.header("set-cookie") {
                assert!(cookie.contains("HttpOnly") && cookie.len() < 4_096, "{cookie}");
                cookie.split(';').next().unwrap().clone_into(&mut self.cookie);
            }
            self.left_for = response.header("location").unwrap_or_default().to_owned();
            if !self.left_for.starts_with('/') {
                if self.left_for.is_empty() {
                    assert_eq!(response.header("x-frame-options"), Some("DENY"), "{}", response.summary());
                    self.page = String::from_utf8_lossy(&response.bytes).into_owned();
                }
                return;
            }
            (method, path, body) = (Method::GET, self.left_for.clone(), String::new());
        }
    }

    /// The page without its style and script.
    fn content(&self) -> &str {
        self.between("<main>", "</main>")
    }

    pub(crate) fn between(&self, before: &str, after: &str) -> &str {
        let found = self.page.split_once(before).and_then(|(_, rest)| rest.split_once(after));
        assert!(found.is_some(), "no {before} in {}", self.page);
        found.unwrap().0
    }

    #[track_caller]
    pub(crate) fn expect(&self, text: &str) {
        assert_eq!(self.left_for, "", "the browser has left, but should show {text}");
        assert!(self.content().contains(text), "no {text} in {}", self.content());
    }
}

#[derive(Clone)]
pub(crate) struct OAuthApp {
    pub(crate) client: Client,
    pub(crate) id: String,
}

pub(crate) fn metadata(redirect: &str) -> Value {
    json!({
        "client_name": "App <b>",
        "client_uri": "https://example.org",
        "application_type": "native",
        "redirect_uris": [redirect],
        "grant_types": ["authorization_code", "refresh_token", "urn:ietf:params:oauth:grant-type:device_code"],
    })
}

pub(crate) fn scope(device: &str) -> String {
    format!("urn:matrix:org.matrix.msc2967.client:api:* urn:matrix:org.matrix.msc2967.client:device:{device}")
}

impl OAuthApp {
    pub(crate) async fn register(client: &Client) -> Self {
        let response =
            client.json(Method::POST, None, "/oauth2/register", &metadata(REDIRECT)).await.unwrap();
        Self {
            client: client.clone(),
            id: response.expect_status(201)["client_id"].as_str().unwrap().to_owned(),
        }
    }

    pub(crate) fn url(&self, device: &str) -> String {
        let request = [
            ("client_id", &*self.id),
            ("redirect_uri", REDIRECT),
            ("scope", &scope(device)),
            ("state", "st"),
        ];
        format!(
            "/oauth2/authorize?{}&response_type=code&code_challenge_method=S256&code_challenge={CHALLENGE}",
            encode(&request)
        )
    }

    /// Consents, and returns the code.
    pub(crate) async fn consent(browser: &mut Browser) -> String {
        browser.expect("org.example.app");
        browser.submit("allow", &[]).await;
        assert!(browser.left_for.starts_with(&format!("{REDIRECT}?state=st&")), "{}", browser.left_for);
        parameter(&browser.left_for, "code").to_owned()
    }

    pub(crate) async fn token(&self, fields: &[(&str, &str)]) -> Response {
        post_form(&self.client, "/oauth2/token", &[&[("client_id", self.id.as_str())], fields].concat()).await
    }

    pub(crate) async fn exchange(&self, code: &str) -> Response {
        self.exchange_at(code, REDIRECT).await
    }

    pub(crate) async fn exchange_at(&self, code: &str, redirect: &str) -> Response {
        let grant = ("grant_type", "authorization_code");
        self.token(&[grant, ("code", code), ("redirect_uri", redirect), ("code_verifier", VERIFIER)]).await
    }

    /// Consents, and returns the tokens.
    pub(crate) async fn finish(&self, browser: &mut Browser) -> Value {
        self.exchange(&Self::consent(browser).await).await.expect_ok()
    }

    pub(crate) async fn sign_in(&self, name: &str, device: &str) -> Value {
        let mut browser = Browser::new(vec![self.client.clone()]);
        browser.open(&self.url(device)).await;
        browser.enter_password(name).await;
        self.finish(&mut browser).await
    }

    pub(crate) async fn refresh(&self, tokens: &Value) -> Response {
        self.token(&[
            ("grant_type", "refresh_token"),
            ("refresh_token", tokens["refresh_token"].as_str().unwrap()),
        ])
        .await
    }

    pub(crate) async fn whoami(&self, tokens: &Value) -> Response {
        self.client.get(tokens["access_token"].as_str(), WHOAMI).await.unwrap()
    }

    pub(crate) async fn user(&self, tokens: &Value) -> User {
        let mut login = self.whoami(tokens).await.expect_ok();
        login["access_token"] = tokens["access_token"].clone();
        User::from_login(&self.client, &login).unwrap()
    }

    pub(crate) async fn request_for_device(&self, device: &str) -> Value {
        post_form(&self.client, "/oauth2/device", &[("client_id", &self.id), ("scope", &scope(device))])
            .await
            .expect_ok()
    }

    pub(crate) async fn poll(&self, request: &Value) -> Response {
        let grant = ("grant_type", "urn:ietf:params:oauth:grant-type:device_code");
        self.token(&[grant, ("device_code", request["device_code"].as_str().unwrap())]).await
    }
}

#[track_caller]
pub(crate) fn expect_oauth_error(response: &Response, error: &str) {
    assert_eq!(response.expect_status(400)["error"], error);
}

pub(crate) async fn password_login(server: &Server, name: &str) -> Response {
    server
        .post(
            "/_matrix/client/v3/login",
            json!({ "type": "m.login.password", "user": name, "password": PASSWORD }),
        )
        .await
}
