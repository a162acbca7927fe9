//! The events of Jira.

use alphorn_model::json::items;
use serde_json::Value;

use super::{field, sentence, string};
use crate::text::Text;

const CHANGES_MAX: usize = 10;

/// Describes an event.
pub(super) fn describe(body: &Value) -> Text {
    let (event, key) = (field(body, &["/webhookEvent"]), field(body, &["/issue/key"]));
    let actor = field(body, &["/comment/author/displayName", "/user/displayName"]);
    let other = event.trim_start_matches("jira:").replace('_', " ");
    let verb = match event.as_str() {
        "jira:issue_created" => "created",
        "jira:issue_deleted" => "deleted",
        "jira:issue_updated" | "comment_created" if body["comment"].is_object() => "commented on",
        "jira:issue_updated" => "changed",
        _ => &other,
    };
    let site = string(body, "/issue/self").split_once("/rest/");
    let url = site.map(|(site, _)| format!("{site}/browse/{key}")).unwrap_or_default();
    let title = field(body, &["/issue/fields/summary", "/sprint/name", "/version/name", "/project/name"]);
    let changes =
        items(&body["changelog"], "items").filter(|_| verb == "changed").take(CHANGES_MAX).map(|change| {
            let values = ["/fromString", "/toString"].map(|pointer| Text::from(field(change, &[pointer])));
            let [before, after] = values.map(|value| if value.is_blank() { "–".into() } else { value });
            Text::field(field(change, &["/field"]).into(), before.then(" → ").then(after))
        });
    let details = Text::lines(changes.chain([field(body, &["/comment/body"]).into()]));
    Text::lines([sentence(&actor, verb, &format!("{key} {title}"), &url), details.quote()])
}
