//! The events of GitHub. Gitea and Forgejo send most of them in the same format.

use serde_json::Value;

use super::{field, push, result_symbol, sentence, string};
use crate::text::Text;

/// Describes an event. `None` if it is a minor one.
pub(super) fn describe(event: &str, body: &Value) -> Option<Text> {
    let (actor, action) = (field(body, &["/sender/login"]), field(body, &["/action"]));
    let text = match event {
        "ping" => "GitHub is connected.".into(),
        "push" => push(&actor, body),
        "issues" | "pull_request" => {
            let verb = match action.as_str() {
                "closed" if body["pull_request"]["merged"] == true => "merged",
                "ready_for_review" => "asks for a review of",
                verb @ ("opened" | "closed" | "reopened") => verb,
                _ => return None,
            };
            about_issue(&actor, verb, body, &field(body, &["/pull_request/html_url", "/issue/html_url"]))
        }
        "issue_comment" | "pull_request_review_comment" if action == "created" => {
            let heading = about_issue(&actor, "commented on", body, string(body, "/comment/html_url"));
            Text::lines([heading, Text::from(field(body, &["/comment/body"])).quote()])
        }
        "pull_request_review" if action == "submitted" => {
            let verb = match string(body, "/review/state") {
                "approved" => "approved",
                "changes_requested" => "requested changes to",
                _ => "reviewed",
            };
            let heading = about_issue(&actor, verb, body, string(body, "/review/html_url"));
            Text::lines([heading, Text::from(field(body, &["/review/body"])).quote()])
        }
        "release" if action == "published" => {
            let name = field(body, &["/release/name", "/release/tag_name"]);
            sentence(&actor, "published release", &name, string(body, "/release/html_url"))
        }
        "workflow_run" => {
            let (run, result) = (&body["workflow_run"], string(body, "/workflow_run/conclusion"));
            let name = format!("{} on {}", field(run, &["/name"]), field(run, &["/head_branch"]));
            sentence(result_symbol(result)?, "Workflow", &name, string(run, "/html_url"))
                .then(": ")
                .then(result)
        }
        "deployment_status" => {
            let (target, result) =
                (field(body, &["/deployment/environment"]), string(body, "/deployment_status/state"));
            let url = string(body, "/deployment_status/target_url");
            sentence(result_symbol(result)?, "Deployment to", &target, url).then(": ").then(result)
        }
        // The push reports branches and tags, and the workflow reports its jobs and checks.
        "create"
        | "delete"
        | "check_run"
        | "check_suite"
        | "workflow_job"
        | "status"
        | "issue_comment"
        | "pull_request_review_comment"
        | "pull_request_review"
        | "release" => return None,
        _ => {
            let what = Text::from(format!("{event} {action}").trim().replace('_', " "));
            Text::join([what.link(string(body, "/alert/html_url")), actor.into()], " by ")
        }
    };
    let name = field(body, &["/repository/full_name", "/organization/login"]);
    Some(Text::field(name.into(), text))
}

fn about_issue(actor: &str, verb: &str, body: &Value, url: &str) -> Text {
    let issue = if body["pull_request"].is_object() { &body["pull_request"] } else { &body["issue"] };
    let is_pull_request = body["pull_request"].is_object() || issue["pull_request"].is_object();
    let verb = format!("{verb} {}", if is_pull_request { "pull request" } else { "issue" });
    sentence(actor, &verb, &format!("#{} {}", field(issue, &["/number"]), field(issue, &["/title"])), url)
}
