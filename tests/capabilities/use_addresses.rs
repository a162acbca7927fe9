//! People add e-mail addresses to their accounts, and register and reset their passwords with them.

mod identity_servers;
pub(crate) mod service;

use std::sync::Arc;

use alphorn_tests::server::PASSWORD;
use alphorn_tests::smtp::SmtpServer;
use alphorn_tests::{Response, Server, User};
use serde_json::{Value, json};

use self::service::Service;
use crate::admin_api::{ADMIN, administrator};
use crate::manage_groups::{change_members, create_group};
use crate::sign_in_with_a_browser::browser::{PUBLIC, WHOAMI, start};

const CLIENT: &str = "/_matrix/client/v3";
const ACCOUNT: &str = "account/3pid";
const RESET: &str = "account/password";

struct Site {
    server: Server,
    mail: SmtpServer,
}

impl Site {
    async fn start(config: &str) -> Self {
        let mail = SmtpServer::start("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let email = format!("server = '127.0.0.1'\nport = {}\nencryption = 'none'", mail.address.port());
        let config =
            format!("[email]\n{email}\nsender = 'chat@example.org'\n[addresses]\nvalidate = true\n{config}");
        Self { server: start(&config).await, mail }
    }

    async fn request_token(&self, purpose: &str, address: &str, attempt: u64) -> Response {
        let body = json!({ "client_secret": "secret", "email": address, "send_attempt": attempt });
        self.server.post(&format!("{CLIENT}/{purpose}/email/requestToken"), body).await
    }

    /// Returns the credentials of a new session, and the link in its e-mail.
    async fn request(&self, purpose: &str, address: &str) -> (Value, String) {
        let sid = self.request_token(purpose, address, 1).await.expect_ok()["sid"].clone();
        (json!({ "sid": sid, "client_secret": "secret" }), self.last_link(address))
    }

    fn last_link(&self, address: &str) -> String {
        let mail = self.mail.mails().pop().unwrap();
        assert!(mail.recipient.contains(&address.to_lowercase()), "{mail:?}");
        let text = mail.text.replace("=\n", "").replace("=3D", "=");
        text.lines().find_map(|line| line.strip_prefix(PUBLIC)).unwrap().to_owned()
    }

    async fn validate(&self, purpose: &str, address: &str) -> Value {
        let (credentials, link) = self.request(purpose, address).await;
        assert_eq!(self.server.post(&link, json!({})).await.status, 200);
        credentials
    }

    async fn reset(&self, credentials: &Value, password: &str) -> Response {
        let auth = json!({ "type": "m.login.email.identity", "threepid_creds": credentials });
        self.server
            .post(&format!("{CLIENT}/{RESET}"), json!({ "new_password": password, "auth": auth }))
            .await
    }

    async fn login(&self, address: &str, password: &str) -> Response {
        let identifier = json!({ "type": "m.id.thirdparty", "medium": "email", "address": address });
        let body = json!({ "type": "m.login.password", "identifier": identifier, "password": password });
        self.server.post(&format!("{CLIENT}/login"), body).await
    }
}

async fn add(user: &User, credentials: &Value) -> Response {
    let mut body = credentials.clone();
    body["auth"] = json!({ "type": "m.login.password", "password": PASSWORD });
    user.post(&format!("{CLIENT}/{ACCOUNT}/add"), body).await
}

#[tokio::test]
async fn an_address_is_added_after_its_owner_has_pressed_the_button() {
    let site = Site::start("domains = ['example.org']").await;
    let (alice, bob) = (site.server.register("alice").await, site.server.register("bob").await);
    site.request_token(ACCOUNT, "a@elsewhere.org", 1).await.expect_error(403, "M_THREEPID_DENIED");
    site.request_token(RESET, "a@example.org", 1).await.expect_error(403, "M_THREEPID_DENIED");
    let (credentials, link) = site.request(ACCOUNT, "Alice@example.org").await;
    site.request_token(ACCOUNT, "alice@example.org", 1).await.expect_ok();
    assert_eq!(site.mail.mails().len(), 1, "a repeated attempt sends nothing");
    assert_eq!(site.server.get(&link).await.status, 200);
    add(&alice, &credentials).await.expect_error(400, "M_THREEPID_AUTH_FAILED");
    assert_eq!(site.server.post(&format!("{link}A"), json!({})).await.status, 400);
    assert_eq!(site.server.post(&link, json!({})).await.status, 200);
    let guessed = json!({ "sid": credentials["sid"], "client_secret": "guessed" });
    add(&bob, &guessed).await.expect_error(400, "M_THREEPID_AUTH_FAILED");
    let list = format!("{CLIENT}/{ACCOUNT}");
    alice.post(&list, json!({ "three_pid_creds": credentials })).await.expect_status(401);
    add(&alice, &credentials).await.expect_ok();
    add(&bob, &credentials).await.expect_error(400, "M_THREEPID_IN_USE");
    assert_eq!(alice.get(&list).await.expect_ok()["threepids"][0]["address"], "alice@example.org");
    assert_eq!(site.login("ALICE@example.org", PASSWORD).await.expect_ok()["user_id"], alice.user_id);
    let address = json!({ "medium": "email", "address": "Alice@example.org" });
    alice.post(&format!("{list}/delete"), address).await.expect_ok();
    site.login("alice@example.org", PASSWORD).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn a_password_is_reset_once_and_never_that_of_an_administrator() {
    let site = Site::start("password_reset = true").await;
    let (alice, root) = (site.server.register("alice").await, administrator(&site.server).await);
    let for_account = site.validate(ACCOUNT, "alice@example.org").await;
    add(&alice, &for_account).await.expect_ok();
    add(&root, &site.validate(ACCOUNT, "root@example.org").await).await.expect_ok();
    site.reset(&for_account, "another purpose").await.expect_status(401);
    let of_root = site.validate(RESET, "root@example.org").await;
    site.reset(&of_root, "a new password").await.expect_error(403, "M_THREEPID_DENIED");
    let of_nobody = site.validate(RESET, "nobody@example.org").await;
    site.reset(&of_nobody, "a new password").await.expect_error(400, "M_THREEPID_NOT_FOUND");
    let credentials = site.validate(RESET, "alice@example.org").await;
    site.reset(&credentials, "a new password").await.expect_ok();
    alice.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    site.reset(&credentials, "a third password").await.expect_error(403, "M_THREEPID_AUTH_FAILED");
    site.login("alice@example.org", "a new password").await.expect_ok();
    assert!(
        root.get(&format!("{ADMIN}/audit"))
            .await
            .expect_ok()
            .to_string()
            .contains("people.reset_password_by_mail")
    );
    site.request_token(RESET, "alice@example.org", 2).await.expect_ok();
    site.server.post(&site.last_link("alice@example.org"), json!({})).await;
    site.reset(&credentials, "a third password").await.expect_ok();
}

#[tokio::test]
async fn a_mailbox_resets_nothing_for_a_duty_officer_or_after_an_administrator() {
    let site = Site::start("password_reset = true\n[signin]\nduty_officers = ['Duty']").await;
    let root = administrator(&site.server).await;
    let (alice, olga) = (site.server.register("alice").await, site.server.register("olga").await);
    change_members(&root, &create_group(&root, "Duty").await.0, &[&olga], &[]).await;
    add(&olga, &site.validate(ACCOUNT, "olga@example.org").await).await.expect_ok();
    let of_officer = site.validate(RESET, "olga@example.org").await;
    site.reset(&of_officer, "a new password").await.expect_error(403, "M_THREEPID_DENIED");

    let for_account = site.validate(ACCOUNT, "alice@example.org").await;
    add(&alice, &for_account).await.expect_ok();
    root.put(&format!("{ADMIN}/people/{}/password", alice.user_id), json!({ "password": PASSWORD }))
        .await
        .expect_ok();
    let credentials = site.validate(RESET, "alice@example.org").await;
    site.reset(&credentials, "a new password").await.expect_error(403, "M_THREEPID_DENIED");
    add(&site.server.login("alice").await, &for_account).await.expect_ok();
    site.reset(&credentials, "a new password").await.expect_ok();
}

#[tokio::test]
async fn strangers_cannot_flood_a_mailbox() {
    let site = Site::start("[limits]\nrate_limits = true").await;
    for number in 0..5 {
        site.request_token(ACCOUNT, &format!("anna+{number}@example.org"), 1).await.expect_ok();
    }
    site.request_token(ACCOUNT, "an.na@example.org", 1).await.expect_error(429, "M_LIMIT_EXCEEDED");
    assert_eq!(site.mail.mails().len(), 5);
}

#[tokio::test]
async fn registration_requires_a_captcha_and_an_address() {
    let verify =
        |_: &str, _: &str, body: &str| json!({ "success": body.contains("response=solved&") }).to_string();
    let captcha = Service::start(false, Arc::new(verify)).await;
    let site = Site::start(&format!(
        "registration = 'required'\n[captcha]\nregistration = 'required'\npublic_key = 'key'\nsecret_file = {:?}\n\
         verify_url = 'http://{}/verify'",
        captcha.certificate_file, captcha.host
    ))
    .await;
    let register = async |auth: Value| {
        let body = json!({ "username": "anna", "password": PASSWORD, "auth": auth });
        site.server.post(&format!("{CLIENT}/register"), body).await
    };
    let challenge = register(json!({ "type": "m.login.dummy" })).await.expect_status(401);
    assert_eq!(challenge["flows"], json!([{ "stages": ["m.login.recaptcha", "m.login.email.identity"] }]));
    assert_eq!(challenge["params"]["m.login.recaptcha"]["public_key"], "key");
    let metadata = site.server.get("/_matrix/client/v1/auth_metadata").await.expect_ok();
    assert_eq!(metadata["prompt_values_supported"], json!(["login"]), "the pages are no way around it");
    let session = &challenge["session"];
    for (response, completed) in [("guessed", json!([])), ("solved", json!(["m.login.recaptcha"]))] {
        let auth = json!({ "type": "m.login.recaptcha", "response": response, "session": session });
        assert_eq!(register(auth).await.expect_status(401)["completed"], completed);
    }
    let (credentials, link) = site.request("register", "anna@example.org").await;
    let auth = json!({ "type": "m.login.email.identity", "threepid_creds": credentials, "session": session });
    register(auth.clone()).await.expect_status(401);
    site.server.post(&link, json!({})).await;
    register(auth).await.expect_ok();
    site.login("anna@example.org", PASSWORD).await.expect_ok();
}
