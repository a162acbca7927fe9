//! The server's side of the desktop program. `tests/clients/ringing` runs the program itself.

use alphorn_tests::alerts::{ALERTS, plan, raise, recipient};
use alphorn_tests::{Response, Server, User};
use http::Method;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::hospital;

struct Desktop<'a>(&'a Server, String);

impl<'a> Desktop<'a> {
    async fn pair(server: &'a Server, owner: &User, secret: &str) -> Self {
        let desktop = Self(server, secret.to_owned());
        owner.put(&desktop.path(), json!({ "name": secret })).await.expect_ok();
        desktop
    }

    fn path(&self) -> String {
        format!("{ALERTS}/desktops/{}", hex::encode(Sha256::digest(&self.1)))
    }

    async fn post(&self, path: &str, body: Value) -> Response {
        self.0
            .client()
            .json(Method::POST, Some(&self.1), &format!("{ALERTS}/desktop/{path}"), &body)
            .await
            .unwrap()
    }

    async fn sync(&self, known: &Value) -> Response {
        self.post(
            "sync",
            json!({ "can_sound": true, "known": known["version"].as_str().unwrap_or_default() }),
        )
        .await
    }

    /// Returns the state with which a waiting request is answered after `change`.
    async fn after(&self, change: impl Future) -> Value {
        let known = self.sync(&Value::Null).await.expect_ok();
        tokio::join!(self.sync(&known), change).0.expect_ok()["state"].clone()
    }
}

fn to_everybody(title: &str) -> Value {
    let mut plan = plan(title);
    plan["steps"][0]["audience"] = json!([{ "kind": "everybody" }]);
    plan
}

#[tokio::test]
async fn each_computer_has_its_own_link_which_opens_only_alerts() {
    let (server, _providers, officer, [anna, ben]) = hospital("").await;
    let (office, laptop) =
        (Desktop::pair(&server, &anna, "office").await, Desktop::pair(&server, &anna, "laptop").await);
    ben.put(&office.path(), json!({ "name": "mine" })).await.expect_status(409);
    ben.delete(&office.path()).await.expect_ok();
    server.client().get(Some("office"), "/_matrix/client/v3/sync").await.unwrap().expect_status(401);

    let shown = office.after(raise(&officer, to_everybody("Fire"))).await;
    let id = shown["alerts"][0]["id"].as_str().unwrap();
    assert_eq!(
        office.after(laptop.post(&format!("answers/{id}"), json!({ "choice": 2 }))).await["alerts"],
        json!([])
    );
    let shown =
        office.after(officer.post(&format!("{ALERTS}/{id}/withdraw"), json!({ "note": "Toast" }))).await;
    assert_eq!(
        (&shown["alerts"][0]["withdrawn"], &shown["alerts"][0]["text"]),
        (&json!(true), &json!("Toast"))
    );

    anna.delete(&laptop.path()).await.expect_ok();
    laptop.sync(&Value::Null).await.expect_status(401);
    anna.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    office.sync(&Value::Null).await.expect_ok();
    server
        .login(anna.user_id.as_str())
        .await
        .post("/_matrix/client/v3/logout/all", json!({}))
        .await
        .expect_ok();
    office.sync(&Value::Null).await.expect_status(401);
}

#[tokio::test]
async fn a_first_call_rings_until_it_is_picked_up_and_never_for_the_caller() {
    let (server, _providers, _officer, [anna, ben]) = hospital("").await;
    let (annas, bens) = (Desktop::pair(&server, &anna, "a").await, Desktop::pair(&server, &ben, "b").await);
    let room = ben.create_room(json!({ "invite": [anna.user_id], "preset": "trusted_private_chat" })).await;
    let join = async |user: &User| {
        user.send_state(
            &room,
            "org.matrix.msc3401.call.member",
            &format!("_{}", user.user_id),
            json!({ "application": "m.call" }),
        )
        .await
    };
    assert_eq!(annas.after(join(&ben)).await["call"]["room_id"], room);
    anna.join(&room).await;
    assert_eq!(annas.after(join(&anna)).await["call"], Value::Null);
    assert_eq!(bens.sync(&Value::Null).await.expect_ok()["state"]["call"], Value::Null);
}

#[tokio::test]
async fn a_place_is_on_the_board_as_itself_and_calls_for_help_once() {
    let (server, _providers, officer, [anna]) = hospital("").await;
    let (path, template) = (format!("{ALERTS}/places/desk"), format!("{ALERTS}/templates/help"));
    let place = json!({ "name": "Ward 4B, desk", "help_template": "help" });
    officer.put(&template, to_everybody("Help")).await.expect_ok();
    officer.put(&path, place.clone()).await.expect_status(403);
    for user in [&officer, &anna] {
        assert!(server.run_async(&["user", "admin", &user.user_id]).await.status.success());
    }
    anna.put(&path, place.clone()).await.expect_status(403);
    officer.put(&path, place).await.expect_ok();
    officer.delete(&template).await.expect_status(409);
    let desk = Desktop(
        &server,
        officer.post(&format!("{path}/link"), json!({})).await.expect_ok()["key"]
            .as_str()
            .unwrap()
            .to_owned(),
    );

    let mut evacuation = to_everybody("Evacuate");
    evacuation["check_in"] = json!(true);
    evacuation["answers"] = json!(["I am safe", "I need help", "I am not there"]);
    let alert = raise(&officer, evacuation).await;
    assert_eq!(
        recipient(&officer, &alert, "place:desk").await["obstacles"],
        json!([{ "channel": "chat", "cause": "not_connected" }])
    );
    desk.post(&alert.replace(ALERTS, "answers"), json!({ "choice": 1 })).await.expect_ok();
    for id in ["1", "1", "2"] {
        desk.post("help", json!({ "transaction_id": id })).await.expect_ok();
    }
    let open = officer.get(ALERTS).await.expect_ok()["alerts"].clone();
    assert_eq!((open.as_array().unwrap().len(), &open[0]["title"]), (2, &json!("Ward 4B, desk: Help")));
    assert_eq!(desk.sync(&Value::Null).await.expect_ok()["state"]["alerts"], json!([]));

    officer.delete(&path).await.expect_ok();
    desk.sync(&Value::Null).await.expect_status(401);
    let row = recipient(&officer, &alert, "place:desk").await;
    assert_eq!((&row["person"]["name"], &row["answer"]["choice"]), (&json!("Ward 4B, desk"), &json!(1)));
}

#[tokio::test]
async fn a_desktop_shows_the_update_and_the_all_clear_and_a_locked_one_is_not_ready() {
    let (server, _providers, officer, [anna]) = hospital("").await;
    let office = Desktop::pair(&server, &anna, "office").await;
    let alert = raise(&officer, plan("Fire")).await;

    let update = json!({ "transaction_id": "1", "text": "North exit" });
    let shown = office.after(officer.post(&format!("{alert}/updates"), update)).await;
    assert_eq!(shown["alerts"][0]["text"], "UPDATE: North exit");
    let shown = office.after(officer.post(&format!("{alert}/end"), json!({ "note": "Out" }))).await;
    assert_eq!([&shown["notices"][0]["kind"], &shown["notices"][0]["text"]], ["ended", "Out"]);

    for (instance, can_show, status) in
        [("a", true, "connected"), ("b", false, "connected"), ("a", false, "no_screen")]
    {
        office
            .post("sync", json!({ "can_sound": true, "can_show": can_show, "instance": instance }))
            .await
            .expect_ok();
        assert_eq!(
            anna.get(&format!("{ALERTS}/desktops")).await.expect_ok()["desktops"][0]["status"],
            status
        );
    }
}
