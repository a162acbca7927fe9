//! The bodies of SCIM's `PATCH`, with their paths and filters.

use alphorn_directory::patch_user;
use serde_json::{Map, Value, json};

use super::{Target, label};

pub(super) const TARGET: Target = Target {
    name: "scim",
    about: "changes of users that a directory sends",
    run,
    tokens: &[
        "\"remove\"",
        "\"add\"",
        "emails",
        "[",
        "]",
        " eq ",
        " pr",
        " or ",
        "not (",
        ".value",
        "null",
        "\"False\"",
    ],
};

fn run(input: &[u8]) -> String {
    let Ok(body) = alphorn_model::json::parse::<Map<String, Value>>(input) else {
        return "no object".to_owned();
    };
    let emails = json!([{ "type": "work", "value": "anna@example.org", "primary": true }]);
    let user = Map::from_iter([("userName".to_owned(), json!("anna")), ("emails".to_owned(), emails)]);
    match patch_user(&user, &body) {
        Ok(user) => {
            assert!(user["userName"].as_str().is_some_and(|name| !name.is_empty()), "{user:?}");
            // A valid user stays as it is without operations.
            let nothing = Map::from_iter([("Operations".to_owned(), json!([]))]);
            assert_eq!(patch_user(&user, &nothing).ok().as_ref(), Some(&user));
            format!("{} attributes", user.len())
        }
        Err(error) => label(&error),
    }
}
