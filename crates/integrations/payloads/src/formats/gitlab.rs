//! The events of GitLab.

use serde_json::Value;

use super::{field, push, result_symbol, sentence, string};
use crate::text::Text;

/// Describes an event. `None` if it is a minor one.
pub(super) fn describe(body: &Value) -> Option<Text> {
    let actor = field(body, &["/user/username", "/user_username", "/user_name"]);
    let (kind, object) = (field(body, &["/object_kind", "/event_name"]), &body["object_attributes"]);
    let url = string(object, "/url");
    let text = match kind.as_str() {
        "push" | "tag_push" => push(&actor, body),
        "issue" | "work_item" | "merge_request" => {
            let verb = match string(object, "/action") {
                // The test button sends no action.
                "open" | "" => "opened",
                "close" => "closed",
                "reopen" => "reopened",
                "merge" => "merged",
                "approved" => "approved",
                _ => return None,
            };
            about_issue(&actor, verb, kind == "merge_request", object, url)
        }
        "note" if object["action"] != "update" => {
            let heading = match ["merge_request", "issue"].into_iter().find(|name| body[*name].is_object()) {
                Some(name) => about_issue(&actor, "commented on", name == "merge_request", &body[name], url),
                None => sentence(&actor, "wrote", "a comment", url),
            };
            Text::lines([heading, Text::from(field(object, &["/note"])).quote()])
        }
        "pipeline" => {
            let result = string(object, "/status");
            let name = format!("#{} on {}", field(object, &["/id"]), field(object, &["/ref"]));
            sentence(result_symbol(result)?, "Pipeline", &name, url).then(": ").then(result)
        }
        "deployment" => {
            let (target, result) = (field(body, &["/environment"]), string(body, "/status"));
            sentence(result_symbol(result)?, "Deployment to", &target, string(body, "/deployable_url"))
                .then(": ")
                .then(result)
        }
        "release" if body["action"] == "create" => {
            sentence("", "Published release", &field(body, &["/name", "/tag"]), string(body, "/url"))
        }
        // The pipeline reports its jobs.
        "build" | "note" | "release" => return None,
        _ => Text::join([Text::from(kind.replace('_', " ")).link(url), actor.into()], " by "),
    };
    Some(Text::field(field(body, &["/project/path_with_namespace"]).into(), text))
}

fn about_issue(actor: &str, verb: &str, is_merge_request: bool, issue: &Value, url: &str) -> Text {
    let (kind, sign) = if is_merge_request { ("merge request", '!') } else { ("issue", '#') };
    let subject = format!("{sign}{} {}", field(issue, &["/iid"]), field(issue, &["/title"]));
    sentence(actor, &format!("{verb} {kind}"), &subject, url)
}
