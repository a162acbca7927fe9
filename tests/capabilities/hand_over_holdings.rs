//! People leave or move, and nothing that they held outlives them unnoticed.

mod movers;
mod own_account;
mod phones;
mod upgrade;
mod wards;

use std::collections::BTreeSet;

use alphorn_tests::alerts::{ALERTS, Providers, chat_messages, plan, raise, recipient, until};
use alphorn_tests::holdings::{CONFIG, CONTINUING, HOLDINGS, Issued, STOPPING, empower, kinds, person_path};
use alphorn_tests::server::PASSWORD;
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, segment};
use http::Method;
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

const WHOAMI: &str = "/_matrix/client/v3/account/whoami";

/// Lena has issued one of everything. Root has the same roles, and Ben is her colleague.
struct Office {
    server: Server,
    root: User,
    lena: User,
    ben: User,
    issued: Issued,
}

impl Office {
    async fn open() -> Self {
        Self::in_server(Server::builder().config(CONFIG).start().await).await
    }

    async fn in_server(server: Server) -> Self {
        let [root, lena, ben] =
            [server.register("root").await, server.register("lena").await, server.register("ben").await];
        for name in ["root", "lena"] {
            empower(&server, name).await;
        }
        let settings = json!({ "registration_mode": "token" }).to_string();
        root.raw(Method::PATCH, &format!("{ADMIN}/settings"), &[], settings.into()).await.expect_ok();

        let issued = Issued::create(&lena, &ben).await;
        let office = Self { server, root, lena, ben, issued };
        assert_eq!(office.working().await, everything());
        office
    }

    async fn working(&self) -> BTreeSet<&'static str> {
        self.issued.working(&self.server, &self.root).await
    }

    async fn preview(&self) -> Value {
        self.root.get(&person_path(&self.lena)).await.expect_ok()
    }

    async fn leave(&self, body: Value) -> Value {
        self.root.post(&format!("{}/leave", person_path(&self.lena)), body).await.expect_ok()
    }

    async fn former_holders(&self) -> Value {
        self.root.get(HOLDINGS).await.expect_ok()["holders"].take()
    }

    async fn dismiss(&self, step: &str, body: Value) {
        self.root
            .put(&account_path(&self.lena, "administrator"), json!({ "administrator": false }))
            .await
            .expect_ok();
        let method = if step == "deactivate" { Method::POST } else { Method::PUT };
        self.root
            .raw(method, &account_path(&self.lena, step), &[], body.to_string().into())
            .await
            .expect_ok();
    }
}

fn everything() -> BTreeSet<&'static str> {
    STOPPING.into_iter().chain(CONTINUING).collect()
}

fn account_path(person: &User, rest: &str) -> String {
    format!("{ADMIN}/people/{}/{rest}", segment(&person.user_id))
}

/// Decides the same about every kind that has a secret.
fn decisions(action: &str) -> Vec<Value> {
    everything()
        .into_iter()
        .chain(["administrator"])
        .map(|kind| json!({ "kind": kind, "action": action }))
        .collect()
}

fn errors(departure: &Value) -> Vec<&Value> {
    departure["outcomes"].as_array().unwrap().iter().filter(|outcome| !outcome["error"].is_null()).collect()
}

async fn audit_entries(root: &User, action: &str) -> Vec<Value> {
    let mut page = root.get(&format!("{ADMIN}/audit?limit=200")).await.expect_ok();
    let mut entries = page["entries"].as_array_mut().unwrap().split_off(0);
    entries.retain(|entry| entry["action"] == action);
    entries
}

/// Returns true if somebody can rename a room.
async fn leads(user: &User, room: &str) -> bool {
    user.put(&room_path(room, "state/m.room.name"), json!({ "name": "Renamed" })).await.status == 200
}

#[tokio::test]
async fn the_api_is_documented() {
    let document = Server::start().await.get(&format!("{HOLDINGS}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/holdings-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}

#[tokio::test]
async fn what_lets_a_locked_person_in_or_reaches_them_stops_and_the_rest_is_listed() {
    let mut office = Office::open().await;
    let held = BTreeSet::from_iter(everything().into_iter().chain(["administrator", "meeting", "room"]));
    assert_eq!(kinds(&office.preview().await), held);
    assert_eq!(office.former_holders().await, json!([]));

    office.dismiss("lock", json!({ "locked": true })).await;
    assert_eq!(office.working().await, BTreeSet::from(CONTINUING));
    let tokens = office.root.get(&format!("{ADMIN}/registration_tokens")).await.expect_ok();
    assert_eq!(tokens["entries"][0]["valid"], false);
    let holders = office.former_holders().await;
    assert_eq!(holders[0]["person"]["user_id"], office.lena.user_id);
    assert_eq!(holders[0]["counts"].as_array().unwrap().len(), held.len());

    let doctor = String::from_utf8(office.server.run_async(&["doctor"]).await.stdout).unwrap();
    assert!(
        doctor.contains("has left, and still holds") && doctor.contains("1 alert webhook (stopped)"),
        "{doctor}"
    );

    // The register is derived from the log.
    office.server.stop().await;
    assert!(office.server.run(&["store", "rebuild"]).status.success());
    office.server.start_again().await;
    assert_eq!(office.former_holders().await, holders);
    assert_eq!(office.working().await, BTreeSet::from(CONTINUING));
}

#[tokio::test]
async fn a_webhook_gets_no_alert_after_its_owner_has_lost_her_role() {
    let office = Office::open().await;
    let mut template = plan("");
    template["steps"] =
        json!([{ "audience": [{ "kind": "person", "id": office.ben.user_id }], "wait_seconds": 3_600 }]);
    let send = async |title: &str| {
        let mut plan = template.clone();
        plan["title"] = title.into();
        raise(&office.root, plan).await
    };
    send("Before the move").await;
    until("the first alert", async || office.issued.receiver.has_accepted("Before the move")).await;

    assert!(office.server.run(&["alert", "roles", "lena", "--sender", "critical"]).status.success());
    send("After the move").await;
    let working = office.working().await;
    assert_eq!(Vec::from_iter(everything().difference(&working).copied()), ["watcher", "webhook"]);

    let decision = json!({ "kind": "webhook", "action": "hand_over" });
    let refused = office.leave(json!({ "successor": office.ben.user_id, "decisions": [decision] })).await;
    assert_eq!(errors(&refused).iter().map(|outcome| &outcome["cause"]).collect::<Vec<_>>(), ["lacks_role"]);
    office.leave(json!({ "successor": office.root.user_id, "decisions": [decision] })).await;
    send("After the hand-over").await;
    until("the last alert", async || office.issued.receiver.has_accepted("After the hand-over")).await;
    assert!(office.issued.receiver.calls("After the move").is_empty());
}

#[tokio::test]
async fn a_removal_that_ends_everything_leaves_no_way_in_and_a_record() {
    let office = Office::open().await;
    let Office { root, lena, ben, issued, .. } = &office;

    let body = json!({ "account": "remove", "successor": ben.user_id, "decisions": decisions("end"), "reason": "Dismissed" });
    let departure = office.leave(body.clone()).await;
    assert_eq!((&departure["state"], errors(&departure)), (&json!("removed"), vec![]));
    assert_eq!(office.working().await, BTreeSet::new());
    assert_eq!(office.former_holders().await, json!([]));
    assert_eq!(lena.get(WHOAMI).await.status, 401);

    assert!(leads(ben, &issued.room).await);
    assert_eq!(ben.get(&issued.meeting).await.expect_ok()["meeting"]["organiser"], "ben");
    ben.delete(&issued.meeting).await.expect_ok();

    let record = audit_entries(root, "people.leave").await.remove(0);
    assert_eq!((&record["target"], &record["reason"]), (&json!(lena.user_id), &json!("Dismissed")));
    let counts =
        ["handed_over_count", "ended_count", "still_held_count"].map(|key| record["details"][key].clone());
    assert_eq!(counts, [2, 13, 0]);
    assert!(!record.to_string().contains("code-lena"), "the audit log must not reveal a registration token");
    assert_eq!(office.leave(body).await["outcomes"], json!([]));
}

#[tokio::test]
async fn a_successor_adopts_what_a_removal_has_orphaned() {
    let office = Office::open().await;
    let Office { server, root, ben, issued, .. } = &office;
    office.dismiss("deactivate", json!({})).await;
    until("her leaving the room", async || {
        ben.state(&issued.room, "m.room.member", &office.lena.user_id).await["membership"] == "leave"
    })
    .await;

    let first = office.leave(json!({ "successor": root.user_id, "decisions": decisions("hand_over") })).await;
    assert_eq!(Vec::from_iter(errors(&first).iter().map(|outcome| &outcome["cause"])), ["not_a_member"]);
    assert_eq!(kinds(&office.preview().await), BTreeSet::from(["room"]));
    root.delete(&issued.meeting).await.expect_ok();

    let output = server.run_async(&["user", "leave", "lena", "--successor", "ben", "--yes"]).await;
    assert!(output.status.success(), "{output:?}");
    assert!(leads(ben, &issued.room).await);
    assert_eq!(office.former_holders().await, json!([]));
    assert!(
        office
            .working()
            .await
            .is_superset(&everything().into_iter().filter(|kind| *kind != "room_hook").collect())
    );
}

#[tokio::test]
async fn a_mistake_in_the_request_changes_nothing() {
    let office = Office::open().await;
    let Office { root, lena, ben, .. } = &office;
    let path = format!("{}/leave", person_path(lena));
    for (body, cause) in [
        (json!({ "account": "remove", "successor": lena.user_id }), "another active member"),
        (json!({ "account": "remove", "successor": "@nobody:example.org" }), "another active member"),
        (
            json!({ "account": "lock", "decisions": [{ "kind": "rota", "action": "end" }] }),
            "not possible for the kind rota",
        ),
        (json!({ "account": "lock", "succesor": ben.user_id }), "succesor"),
    ] {
        let refusal = root.post(&path, body).await.expect_status(400);
        assert!(refusal["error"].as_str().unwrap().contains(cause), "{refusal}");
    }
    let mistyped =
        json!({ "account": "lock", "decisions": [{ "kind": "room", "id": "!mistyped", "action": "later" }] });
    root.post(&path, mistyped).await.expect_error(404, "M_NOT_FOUND");
    lena.post(&path, json!({ "account": "lock" })).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(office.working().await, everything());
}

#[tokio::test]
async fn an_unused_password_stops_with_the_administrator_who_has_set_it() {
    let server = Server::start().await;
    let (root, lena) = (administrator(&server).await, server.register("lena").await);
    empower(&server, "lena").await;
    let login = async |name: &str| {
        let identifier = json!({ "type": "m.id.user", "user": name });
        let body = json!({ "type": "m.login.password", "identifier": identifier, "password": PASSWORD });
        server.post("/_matrix/client/v3/login", body).await
    };
    for name in ["cara", "dave"] {
        let person = root.post(&format!("{ADMIN}/people"), json!({ "username": name })).await.expect_ok();
        let path = format!("{ADMIN}/people/{}/password", segment(person["user_id"].as_str().unwrap()));
        lena.put(&path, json!({ "password": PASSWORD })).await.expect_ok();
    }
    let at_shared_computer = User::from_login(server.client(), &login("dave").await.expect_ok()).unwrap();
    at_shared_computer.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();

    root.post(&format!("{}/leave", person_path(&lena)), json!({ "account": "lock" })).await.expect_ok();
    assert_eq!(login("cara").await.expect_status(403)["io.alphorn.reason"], "password_stopped");
    let session = User::from_login(server.client(), &login("dave").await.expect_ok()).unwrap();
    assert_eq!(root.get(&person_path(&lena)).await.expect_ok()["holdings"][0]["count"], 2);

    let end = json!({ "decisions": [{ "kind": "password", "action": "end" }] });
    root.post(&format!("{}/leave", person_path(&lena)), end).await.expect_ok();
    session.get(WHOAMI).await.expect_status(401);
}

#[tokio::test]
async fn an_alert_skips_a_step_whose_people_have_left() {
    let server = Server::start().await;
    let [root, lena, ben] =
        [server.register("root").await, server.register("lena").await, server.register("ben").await];
    empower(&server, "root").await;
    let step = |person: &User| json!({ "audience": [{ "kind": "person", "id": person.user_id }], "wait_seconds": 3_600 });
    let mut template = plan("Blood fridge");
    template["steps"] = json!([step(&lena), step(&ben)]);
    root.put(&format!("{ALERTS}/templates/fridge"), template.clone()).await.expect_ok();

    root.put(&account_path(&lena, "lock"), json!({ "locked": true })).await.expect_ok();
    let alert = raise(&root, template).await;
    until("the alert to Ben", async || !recipient(&root, &alert, &ben.user_id).await.is_null()).await;
    assert_eq!(kinds(&root.get(&person_path(&lena)).await.expect_ok()), BTreeSet::from(["template"]));
}

#[tokio::test]
async fn an_invitation_that_a_leaver_has_had_mailed_stops() {
    let providers = Providers::start().await;
    let config = format!("[email]\nport = {}", providers.smtp.address.port());
    let server = Server::builder().config(&providers.config).config(&config).start().await;
    let (root, lena) = (administrator(&server).await, server.register("lena").await);
    empower(&server, "lena").await;
    let people = json!({ "people": [{ "username": "spare", "display_name": "Spare", "email": "lena@private.example" }] });
    let spare =
        lena.post(&format!("{ADMIN}/people/import"), people).await.expect_ok()["people"][0]["user_id"].take();
    lena.post(&format!("{ADMIN}/people/invitation_mails"), json!({ "user_ids": [spare] })).await.expect_ok();
    until("the e-mail", async || !providers.smtp.mails().is_empty()).await;

    let mail = providers.smtp.mails().remove(0).text;
    let code =
        mail.split_whitespace().find(|word| word.starts_with("https://")).unwrap().rsplit(['/', '#']).next();
    let describe = async || server.post("/_alphorn/v1/invitation", json!({ "code": code })).await.status;
    assert_eq!(describe().await, 200);
    root.put(&account_path(&lena, "administrator"), json!({ "administrator": false })).await.expect_ok();
    assert!(describe().await.is_client_error());
}

#[tokio::test]
async fn the_administrators_are_told_when_a_webhook_stops() {
    let server = Server::builder().moving_clock().config(CONFIG).start().await;
    let office = Office::in_server(server).await;
    office.dismiss("lock", json!({ "locked": true })).await;

    let is_told = async || !chat_messages(&office.root, "1 alert webhook (stopped)").await.is_empty();
    office.server.pass_until("the message", is_told).await;
}
