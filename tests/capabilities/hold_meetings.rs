//! People meet by link. Guests wait for a host, and see nothing else of the organisation.

mod alerts;
mod guests;
mod invitations;
mod order;

use alphorn_tests::user::{new_transaction_id, room_path};
use alphorn_tests::{Response, Server, User, segment};
use serde_json::{Value, json};

const API: &str = "/_alphorn/v1/meetings";
const RULES: &str = "io.alphorn.call.rules";
const WHOAMI: &str = "/_matrix/client/v3/account/whoami";

struct Meeting {
    /// Its path in the API.
    path: String,
    room: String,
    code: String,
}

impl Meeting {
    async fn create(host: &User, mut body: Value) -> Self {
        body["transaction_id"] = new_transaction_id().into();
        Self::of(&host.post(API, body).await.expect_ok())
    }

    fn of(details: &Value) -> Self {
        let text = |name: &str| details["meeting"][name].as_str().unwrap().to_owned();
        Self { path: format!("{API}/{}", text("id")), room: text("room_id"), code: code_of(&text("link")) }
    }

    async fn door(&self, server: &Server) -> Value {
        describe(server, &self.code).await.expect_ok()["door"].clone()
    }

    async fn try_knock(&self, server: &Server, name: &str) -> Response {
        let secret = format!("{:032x}", rand::random::<u128>());
        let guest = json!({ "code": self.code, "name": name, "transaction_id": secret });
        server.post(&format!("{API}/links/guests"), guest).await
    }

    async fn knock(&self, server: &Server, name: &str) -> User {
        User::from_login(server.client(), &self.try_knock(server, name).await.expect_ok()).unwrap()
    }

    async fn admit(&self, host: &User, guest: &User) {
        host.post(&format!("{}/admit", self.path), json!({ "users": [guest.user_id] })).await.expect_ok();
        guest.post(&room_path(&self.room, "join"), json!({})).await.expect_ok();
    }

    async fn guest(&self, server: &Server, host: &User, name: &str) -> User {
        let guest = self.knock(server, name).await;
        self.admit(host, &guest).await;
        guest
    }

    async fn enter(&self, user: &User) -> Response {
        user.post(&format!("{API}/links/enter"), json!({ "code": self.code })).await
    }

    /// Asks for a token of the call.
    async fn try_call(&self, user: &User) -> Response {
        let path = format!("/_matrix/client/v3/user/{}/openid/request_token", segment(&user.user_id));
        let openid = user.post(&path, json!({})).await.expect_ok();
        let body = json!({ "room": self.room, "openid_token": openid, "device_id": user.device_id });
        user.post("/_alphorn/v1/calls/sfu/get", body).await
    }
}

fn code_of(link: &str) -> String {
    link.split_once("/#/meet/").unwrap().1.split_whitespace().next().unwrap().to_owned()
}

async fn describe(server: &Server, code: &str) -> Response {
    server.post(&format!("{API}/links/describe"), json!({ "code": code })).await
}

async fn start(config: &str) -> (Server, User) {
    let server = Server::builder().config("[calls]\nlisten = '127.0.0.1:0'").config(config).start().await;
    let host = server.register("hanna").await;
    (server, host)
}

async fn change_settings(root: &User, change: Value) {
    let path = format!("{}/settings", crate::admin_api::ADMIN);
    root.raw(http::Method::PATCH, &path, &[], change.to_string().into()).await.expect_ok();
}

async fn until_ended(guest: &User) {
    alphorn_tests::alerts::until("the end of the account", async || guest.get(WHOAMI).await.status == 401)
        .await;
}

#[tokio::test]
async fn a_link_works_until_it_is_replaced_or_the_meeting_is_cancelled() {
    let (mut server, host) = start("").await;
    let body = json!({ "transaction_id": "once", "title": "  Ward\nround " });
    let details = host.post(API, body.clone()).await.expect_ok();
    assert_eq!(host.post(API, body).await.expect_ok(), details);
    let meeting = Meeting::of(&details);
    let info = describe(&server, &meeting.code.to_uppercase()).await.expect_ok();
    assert_eq!((&info["title"], &info["door"]), (&json!("Ward round"), &json!("open")));
    for wrong in [&meeting.code[..meeting.code.len() - 1], "", "ü", &format!("{}a", meeting.code)] {
        describe(&server, wrong).await.expect_error(404, "M_NOT_FOUND");
    }
    let stranger = server.register("sam").await;
    stranger.get(&meeting.path).await.expect_error(404, "M_NOT_FOUND");
    assert_eq!(stranger.get(API).await.expect_ok()["meetings"], json!([]));

    let (admitted, waiting) =
        (meeting.guest(&server, &host, "Ada").await, meeting.knock(&server, "Bo").await);
    server.kill();
    server.start_again().await;
    let renewed = Meeting::of(&host.post(&format!("{}/link", meeting.path), json!({})).await.expect_ok());
    describe(&server, &meeting.code).await.expect_error(404, "M_NOT_FOUND");
    until_ended(&waiting).await;
    admitted.get(WHOAMI).await.expect_ok();

    host.delete(&meeting.path).await.expect_ok();
    assert_eq!(renewed.door(&server).await, "over");
    renewed.try_knock(&server, "Cy").await.expect_error(403, "M_FORBIDDEN");
    until_ended(&admitted).await;
    for code in [&meeting.code, &renewed.code] {
        assert!(!server.log_text().contains(code));
    }
    assert!(server.run_async(&["store", "check"]).await.status.success());
}

#[tokio::test]
async fn colleagues_wait_only_where_anybody_can_register() {
    let (server, host) = start("").await;
    let (meeting, root) =
        (Meeting::create(&host, json!({})).await, crate::admin_api::administrator(&server).await);
    let [ben, cleo, dora] =
        [server.register("ben").await, server.register("cleo").await, server.register("dora").await];
    assert_eq!(meeting.enter(&ben).await.expect_ok()["waits"], true);
    change_settings(&root, json!({ "registration_mode": "token" })).await;
    assert_eq!(meeting.enter(&cleo).await.expect_ok()["waits"], false);
    assert_eq!(cleo.get(API).await.expect_ok()["meetings"][0]["room_id"], meeting.room);
    cleo.delete(&meeting.path).await.expect_error(403, "M_FORBIDDEN");
    let admission = json!({ "users": [ben.user_id] });
    cleo.post(&format!("{}/admit", meeting.path), admission).await.expect_error(403, "M_FORBIDDEN");

    host.send_state(&meeting.room, "m.room.join_rules", "", json!({ "join_rule": "invite" })).await;
    assert_eq!(meeting.door(&server).await, "locked");
    meeting.enter(&dora).await.expect_error(403, "M_FORBIDDEN");
    meeting.try_knock(&server, "Ada").await.expect_error(403, "M_FORBIDDEN");
    host.post(&room_path(&meeting.room, "ban"), json!({ "user_id": cleo.user_id })).await.expect_ok();
    host.send_state(&meeting.room, "m.room.join_rules", "", json!({ "join_rule": "knock" })).await;
    meeting.enter(&cleo).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn the_documents_of_the_apis_are_up_to_date() {
    let server = Server::start().await;
    for (base, name) in [("", "meetings"), ("/telephones", "conferences")] {
        let document = server.get(&format!("{API}{base}/openapi.json")).await.expect_ok();
        let document = serde_json::to_string_pretty(&document).unwrap() + "\n";

        let path = format!("{}/../docs/openapi/{name}-api.openapi.json", env!("CARGO_MANIFEST_DIR"));
        if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
            std::fs::write(&path, &document).unwrap();
        }
        assert!(
            std::fs::read_to_string(path).unwrap() == document,
            "run this test with ALPHORN_WRITE_DOCS=1"
        );
    }
}
