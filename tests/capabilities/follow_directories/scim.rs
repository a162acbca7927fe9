//! A directory sends its people and groups with SCIM.

use alphorn_tests::nodes::Nodes;
use alphorn_tests::server::PASSWORD;
use alphorn_tests::{Client, Response, Server, User, segment};
use futures_util::future::join_all;
use serde_json::{Value, json};

use super::{API, WHOAMI, assign, is_locked, members, person_path, until, user_id};
use crate::admin_api::{ADMIN, administrator};

const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";

struct Scim {
    client: Client,
    token: String,
}

impl Scim {
    async fn new(root: &User) -> Self {
        let created = root.post(&format!("{API}/tokens"), json!({"name": "Entra ID"})).await.expect_ok();
        Self { client: root.client().clone(), token: created["token"].as_str().unwrap().to_owned() }
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Response {
        let path = format!("/_alphorn/scim/v2{path}");
        self.client.json(method.parse().unwrap(), Some(&self.token), &path, &body).await.unwrap()
    }

    async fn create(&self, path: &str, body: Value) -> String {
        self.send("POST", path, body).await.expect_status(201)["id"].as_str().unwrap().to_owned()
    }

    async fn patch(&self, path: &str, operations: Value) -> Response {
        self.send("PATCH", path, json!({"Operations": operations})).await
    }

    async fn disable(&self, id: &str) -> Response {
        self.patch(&format!("/Users/{id}"), json!([{"op": "Replace", "path": "active", "value": "False"}]))
            .await
    }

    async fn find(&self, path: &str, filter: &str) -> Response {
        self.send("GET", &format!("{path}?filter={}", segment(filter)), json!({})).await
    }
}

#[tokio::test]
async fn people_are_created_and_changed_as_entra_id_and_okta_do_it() {
    let server = Server::builder().config("people.directory = 'everybody'").start().await;
    let root = administrator(&server).await;
    let scim = Scim::new(&root).await;
    let anna = json!({"userName": "Anna@example.org", "externalId": "e1", "password": PASSWORD, "name": {"givenName": "Anna"}});
    let id = scim.create("/Users", anna.clone()).await;
    assert_eq!(scim.send("POST", "/Users", anna.clone()).await.expect_status(409)["scimType"], "uniqueness");
    let operations = json!([
        {"op": "Add", "path": "emails[type eq \"work\"].value", "value": "anna@example.org"},
        {"op": "Replace", "value": {"name.familyName": "Meier", format!("{ENTERPRISE}:department"): "Surgery"}},
        {"op": "Add", "path": format!("{ENTERPRISE}:manager"), "value": "not stored"},
    ]);
    let path = format!("/Users/{id}");
    let user = scim.patch(&path, operations).await.expect_ok();
    assert!(!user.to_string().contains(PASSWORD));
    let profile =
        root.get(&format!("/_matrix/client/v3/profile/{}", segment(&user_id("anna")))).await.expect_ok();
    let expected = json!({"displayname": "Anna Meier", "io.alphorn.email": "anna@example.org", "io.alphorn.department": "Surgery"});
    assert_eq!(profile, expected);
    // A request is applied completely or not at all.
    let invalid = json!([{"op": "add", "path": "title", "value": "Nurse"}, {"op": "add", "path": "active", "value": 3}]);
    assert_eq!(scim.patch(&path, invalid).await.expect_status(400)["scimType"], "invalidValue");
    for filter in [
        "userName eq \"ANNA@example.org\"",
        "externalId eq \"e1\" and active eq true",
        "emails[type eq \"work\"].value eq \"Anna@example.org\"",
    ] {
        assert_eq!(scim.find("/Users", filter).await.expect_ok()["Resources"], json!([user]));
    }
    assert_eq!(scim.find("/Users", "externalId eq \"E1\"").await.expect_ok()["totalResults"], 0);
    assert_eq!(scim.find("/Users", "title co \"a\"").await.expect_status(400)["scimType"], "invalidFilter");

    // Somebody who gets the name of a leaver does not get the account.
    assert_eq!(scim.send("DELETE", &path, json!({})).await.status, 204);
    scim.send("GET", &path, json!({})).await.expect_status(404);
    scim.create("/Users", anna).await;
    assert!(is_locked(&root, "anna").await && !is_locked(&root, "anna2").await);

    let state = root.get(API).await.expect_ok();
    assert!(!format!("{state}{}", server.log_text()).contains(&scim.token));
    let token = state["scim"]["tokens"][0]["token_id"].as_str().unwrap();
    root.delete(&format!("{API}/tokens/{token}")).await.expect_ok();
    scim.send("GET", "/Users", json!({})).await.expect_status(401);
    Scim { token: root.access_token.clone(), ..scim }
        .send("GET", "/Users", json!({}))
        .await
        .expect_status(401);
}

#[tokio::test]
async fn a_leaver_is_out_immediately_and_names_take_no_account_over() {
    let server = Server::start().await;
    let (root, anna) = (administrator(&server).await, server.register("anna").await);
    let scim = Scim::new(&root).await;
    scim.send("POST", "/Users", json!({"userName": "anna@example.org"})).await.expect_status(409);
    assert_eq!(root.get(API).await.expect_ok()["scim"]["problems"][0]["existing"], anna.user_id);
    assign(&root, "scim", "person", "anna@example.org", &anna.user_id).await;
    let id = scim.create("/Users", json!({"userName": "anna@example.org"})).await;
    assert_eq!(root.get(API).await.expect_ok()["scim"]["problems"], json!([]));
    anna.get(WHOAMI).await.expect_ok();

    scim.disable(&id).await.expect_ok();
    anna.get(WHOAMI).await.expect_error(401, "M_USER_LOCKED");
    scim.send("PUT", &format!("/Users/{id}"), json!({"userName": "anna@example.org"})).await.expect_ok();
    anna.get(WHOAMI).await.expect_error(401, "M_USER_LOCKED");
    scim.patch(&format!("/Users/{id}"), json!([{"op": "replace", "value": {"active": true}}]))
        .await
        .expect_ok();
    anna.get(WHOAMI).await.expect_ok();

    // A leaver is locked although the rest of the request is invalid.
    scim.send("PUT", &format!("/Users/{id}"), json!({"userName": 7, "active": false}))
        .await
        .expect_status(400);
    anna.get(WHOAMI).await.expect_error(401, "M_USER_LOCKED");
    let long = json!({"userName": "anna@example.org", "title": "ü".repeat(200)});
    scim.send("PUT", &format!("/Users/{id}"), long).await.expect_ok();
    // An assignment for somebody who has an account would wait for the next person with this name.
    assign(&root, "scim", "person", "anna@example.org", &anna.user_id).await;
    assert_eq!(root.get(&format!("{API}/assignments")).await.expect_ok()["assignments"], json!([]));

    assign(&root, "scim", "person", "boss", &root.user_id).await;
    let boss = scim.create("/Users", json!({"userName": "boss"})).await;
    scim.disable(&boss).await.expect_status(409);
    root.get(&person_path("root")).await.expect_ok();
    let audit = root.get(&format!("{ADMIN}/audit")).await.expect_ok();
    let is_lock = |entry: &&Value| entry["action"] == "people.lock" && entry["via"] == "directory";
    assert_eq!(audit["entries"].as_array().unwrap().iter().filter(is_lock).count(), 3, "{audit}");
}

#[tokio::test]
async fn groups_follow_and_many_removals_wait_for_an_administrator() {
    let mut server = Server::start().await;
    let root = administrator(&server).await;
    let scim = Scim::new(&root).await;
    let mut ids = Vec::new();
    for number in 10..22 {
        ids.push(scim.create("/Users", json!({"userName": format!("p{number}")})).await);
    }
    let page = scim.send("GET", "/Users?startIndex=11&count=5", json!({})).await.expect_ok();
    assert_eq!((&page["totalResults"], &page["itemsPerPage"]), (&json!(12), &json!(2)));
    let all: Vec<Value> = ids.iter().map(|id| json!({"value": id})).collect();
    let existing = root.post(&format!("{ADMIN}/groups"), json!({"name": "Ward"})).await.expect_ok();
    let ward = json!({"displayName": "Ward", "members": all});
    scim.send("POST", "/Groups", ward.clone()).await.expect_status(409);
    assign(&root, "scim", "group", "Ward", existing["group"]["group_id"].as_str().unwrap()).await;
    let group = scim.create("/Groups", ward).await;
    let path = format!("/Groups/{group}");
    let removals = json!([
        {"op": "Remove", "path": "members", "value": [{"value": ids[0]}]},
        {"op": "remove", "path": format!("members[value eq \"{}\"]", ids[1])},
        {"op": "replace", "value": {"id": group, "displayName": "Ward 4"}},
    ]);
    assert_eq!(scim.patch(&path, removals).await.status, 204);
    for (index, expected) in [(1, 0), (2, 1)] {
        let filter = format!("displayName eq \"ward 4 \" and members[value eq \"{}\"]", ids[index]);
        assert_eq!(scim.find("/Groups", &filter).await.expect_ok()["totalResults"], expected);
    }
    scim.patch(&path, json!([{"op": "add", "path": "members", "value": [{"value": "nobody"}]}]))
        .await
        .expect_status(400);

    scim.send("PUT", &path, json!({"displayName": "Ward 4", "members": []})).await.expect_status(429);
    scim.send("DELETE", &path, json!({})).await.expect_status(429);
    assert_eq!(members(&root, &group).await.len(), 10);
    for id in &ids[..9] {
        scim.disable(id).await.expect_ok();
    }
    scim.disable(&ids[9]).await.expect_status(429);
    assert!(!is_locked(&root, "p19").await);
    root.post(&format!("{API}/confirm"), json!({"source": "scim"})).await.expect_ok();
    assert!(is_locked(&root, "p19").await);
    scim.disable(&ids[9]).await.expect_ok();
    assert_eq!(scim.send("DELETE", &path, json!({})).await.status, 204);
    root.get(&format!("{ADMIN}/groups/{group}")).await.expect_error(404, "M_NOT_FOUND");
    server.stop().await;
    assert!(server.run(&["store", "check"]).status.success());
}

#[tokio::test]
async fn people_have_the_identity_of_their_external_id_at_the_openid_provider() {
    let issuer = "https://127.0.0.1:1";
    let config = format!(
        "public_base_url = 'https://chat.example.org'\n[directory]\nopenid_issuer = '{issuer}'\n\
         [[signin.providers]]\nname = 'Staff'\nissuer = '{issuer}'\nclient_id = 'chat'"
    );
    let server = Server::builder().config(&config).config("people.directory = 'everybody'").start().await;
    let root = administrator(&server).await;
    let scim = Scim::new(&root).await;
    let subjects = async |name: &str| -> Vec<Value> {
        let ways =
            root.get(&format!("/_alphorn/v1/sign-in/people/{}", segment(&user_id(name)))).await.expect_ok();
        ways["identities"].as_array().unwrap().iter().map(|identity| identity["subject"].clone()).collect()
    };
    let path =
        format!("/Users/{}", scim.create("/Users", json!({"userName": "anna", "externalId": "1"})).await);
    assert_eq!(subjects("anna").await, ["1"]);
    // Okta leaves `externalId` out of a replacement.
    let replacement = json!({"userName": "anna", "phoneNumbers": [{"value": "tel:41795550102"}]});
    assert_eq!(scim.send("PUT", &path, replacement).await.expect_ok()["externalId"], "1");
    let profile = format!("/_matrix/client/v3/profile/{}", segment(&user_id("anna")));
    assert_eq!(root.get(&profile).await.expect_ok()["io.alphorn.phone"], "+41795550102");
    // A token cannot give her account to somebody else, neither at once nor in two steps.
    let replace = json!([{"op": "replace", "path": "externalId", "value": "2"}]);
    for change in [replace.clone(), json!([{"op": "remove", "path": "externalId"}])] {
        assert_eq!(scim.patch(&path, change).await.expect_status(400)["scimType"], "mutability");
    }
    assert_eq!(subjects("anna").await, ["1"]);
    assert_eq!(root.get(API).await.expect_ok()["scim"]["problems"][0]["kind"], "identity_changed");
    let unlink = async |user: &str, subject: &str| {
        let body =
            json!({"issuer": issuer, "unlink": true, "links": [{"user_id": user, "subject": subject}]});
        root.post("/_alphorn/v1/sign-in/identities", body).await.expect_ok();
    };
    unlink(&user_id("anna"), "1").await;
    scim.patch(&path, replace).await.expect_ok();
    let ben = json!({"userName": "ben", "externalId": "2"});
    scim.send("POST", "/Users", ben.clone()).await.expect_status(409);
    scim.send("DELETE", &path, json!({})).await;
    assert_eq!(subjects("anna").await, ["2"]);
    scim.create("/Users", ben).await;
    assert_eq!((subjects("anna").await, subjects("ben").await), (vec![], vec![json!("2")]));

    // A token cannot give an administrator's account to another identity.
    assign(&root, "scim", "person", "boss", &root.user_id).await;
    let boss = scim.create("/Users", json!({"userName": "boss", "externalId": "3"})).await;
    unlink(&root.user_id, "3").await;
    scim.patch(&format!("/Users/{boss}"), json!([{"op": "replace", "path": "externalId", "value": "4"}]))
        .await
        .expect_ok();
    assert!(!subjects("root").await.contains(&json!("4")));
    assert_eq!(root.get(API).await.expect_ok()["scim"]["problems"][0]["kind"], "administrator_identity");
}

#[tokio::test]
async fn a_leaver_is_out_on_all_nodes() {
    let nodes = Nodes::start().await;
    let root = administrator(nodes.node(0)).await;
    let anna = nodes.node(0).register("anna").await;
    nodes.wait_for_all_nodes(&anna, WHOAMI).await;
    assign(&root, "scim", "person", "anna", &anna.user_id).await;
    let token = Scim::new(&root).await.token;
    let scims = [0, 1, 2].map(|index| Scim { client: nodes.client(index), token: token.clone() });
    // Of three simultaneous requests for one name, one creates a user.
    let responses =
        join_all(scims.iter().map(|scim| scim.send("POST", "/Users", json!({"userName": "ben"})))).await;
    assert_eq!(responses.iter().filter(|response| response.status == 201).count(), 1);
    let id = scims[1].create("/Users", json!({"userName": "anna"})).await;
    scims[2].disable(&id).await.expect_ok();
    for client in nodes.clients() {
        until(&anna.with_client(client), WHOAMI, |body| body["errcode"] == "M_USER_LOCKED").await;
    }
}
