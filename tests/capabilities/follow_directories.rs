//! People and groups come from the organisation's directory. `tests/clients/directory` uses real directories.

pub(crate) mod ldap;
pub(crate) mod ldap_server;
mod scim;

use alphorn_tests::server::SERVER_NAME;
use alphorn_tests::wait;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

const API: &str = "/_alphorn/admin/v1/directory";
const WHOAMI: &str = "/_matrix/client/v3/account/whoami";

fn user_id(name: &str) -> String {
    format!("@{name}:{SERVER_NAME}")
}

/// Repeats a request until its response satisfies a condition, for at most the minute in which leavers must be out.
async fn until(user: &User, path: &str, is_done: impl Fn(&Value) -> bool) -> Value {
    wait::for_value(path, async || user.get(path).await.json(), is_done).await
}

fn person_path(name: &str) -> String {
    format!("{ADMIN}/people/{}", segment(&user_id(name)))
}

async fn is_locked(root: &User, name: &str) -> bool {
    root.get(&person_path(name)).await.expect_ok()["person"]["locked"].as_bool().unwrap()
}

async fn members(root: &User, group: &str) -> Vec<String> {
    let page = root.get(&format!("{ADMIN}/groups/{group}/members")).await.expect_ok();
    let name =
        |person: &Value| person["user_id"].as_str().unwrap()[1..].split(':').next().unwrap().to_owned();
    page["entries"].as_array().unwrap().iter().map(name).collect()
}

async fn assign(root: &User, source: &str, kind: &str, name: &str, target: &str) {
    let assignment = json!({"source": source, "kind": kind, "name": name, "target": target});
    root.post(&format!("{API}/assignments"), json!({"assignments": [assignment]})).await.expect_ok();
}

#[tokio::test]
async fn the_api_is_documented_and_only_for_administrators() {
    let server = Server::start().await;
    let document = server.get(&format!("{API}/openapi.json")).await.expect_ok();
    let mallory = server.register("mallory").await;
    for (path, methods) in document["paths"].as_object().unwrap() {
        for method in methods.as_object().unwrap().keys() {
            let method = method.to_uppercase().parse().unwrap();
            mallory
                .raw(method, &path.replace(['{', '}'], ""), &[], "{}".into())
                .await
                .expect_error(403, "M_FORBIDDEN");
        }
    }
    administrator(&server)
        .await
        .post(&format!("{API}/run"), json!({}))
        .await
        .expect_error(404, "M_NOT_FOUND");
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/directory-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
