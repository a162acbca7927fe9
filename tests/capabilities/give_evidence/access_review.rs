//! Administrators confirm or remove every role once a quarter.

use alphorn_tests::{Response, User};
use serde_json::{Value, json};

use super::{API, check_store, evidence, line, run};
use crate::admin_api::{ADMIN, administrator};

async fn decide(by: &User, decisions: &[(&User, &str, bool)]) -> Response {
    let decision = |(user, role, keep): &(&User, &str, bool)| json!({ "user_id": user.user_id, "role": role, "keep": keep });
    let decisions: Vec<_> = decisions.iter().map(decision).collect();
    by.post(&format!("{API}/access-review"), json!({ "decisions": decisions })).await
}

/// Returns the roles for which a field is true or present, as `name role`.
async fn roles_with(reader: &User, field: &str) -> Vec<String> {
    let review = reader.get(&format!("{API}/access-review")).await.expect_ok();
    let name = |role: &Value| {
        let user = role["user_id"].as_str().unwrap().split(':').next().unwrap();
        format!("{user} {}", role["role"].as_str().unwrap())
    };
    let all = review["roles"].as_array().unwrap().iter();
    all.filter(|role| !matches!(role[field], Value::Null | Value::Bool(false))).map(name).collect()
}

#[tokio::test]
async fn each_role_is_confirmed_or_lost_and_the_last_administrator_stays() {
    let mut server = super::start("").await;
    let (root, rita, adam) =
        (administrator(&server).await, server.register("rita").await, server.register("adam").await);
    for command in
        ["user admin adam", "role set rita --records-manager --privacy-officer", "alert roles rita --officer"]
    {
        run(&server, command).await;
    }
    let hold = json!({ "name": "Meier", "people": [adam.user_id] });
    rita.put("/_alphorn/v1/compliance/holds/meier", hold).await.expect_ok();
    let unused = ["@adam administrator", "@rita privacy_officer", "@root administrator"];
    assert_eq!(roles_with(&root, "is_unused").await, unused);

    decide(&rita, &[(&rita, "records_manager", true)]).await.expect_status(403);
    decide(&root, &[(&root, "administrator", true)]).await.expect_status(403);
    let decisions =
        [(&rita, "records_manager", true), (&rita, "privacy_officer", false), (&rita, "alerts", false)];
    for _ in 0..2 {
        decide(&root, &decisions).await.expect_ok();
    }
    let own = rita.get("/_alphorn/v1/compliance/me").await.expect_ok();
    assert_eq!((&own["records_manager"], &own["privacy_officer"]), (&json!(true), &json!(false)));
    assert_eq!(line(&evidence(&server).await, "access_review")["basis"], "unchecked");

    decide(&root, &[(&adam, "administrator", false)]).await.expect_ok();
    adam.get(&format!("{ADMIN}/people")).await.expect_status(403);
    decide(&root, &[(&root, "administrator", false)]).await.expect_status(403);
    decide(&root, &[(&root, "administrator", true)]).await.expect_ok();
    assert_eq!(roles_with(&root, "role").await, ["@rita records_manager", "@root administrator"]);
    let report = evidence(&server).await;
    let review = line(&report, "access_review");
    assert_eq!((&review["basis"], &review["people"]), (&json!("declared"), &json!([root.user_id])));
    assert_eq!(review["values"], json!({ "confirmed": 2, "removed": 3, "self_confirmed": 1 }));
    check_store(&mut server).await;
}
