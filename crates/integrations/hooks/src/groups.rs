//! One message for each group of Alertmanager's alerts, which is edited until the group is resolved.

use alphorn_engine::token_hash;
use alphorn_model::{DAY_MS, Refusal, fact::HookFact};
use alphorn_payloads::Text;
use alphorn_store::StoredHook;
use serde_json::{Value, json};

use crate::service::{Hooks, content_of, parse_room};

/// The number of alerts by which the next notification is recognised as being about the same outage.
const REMEMBERED_ALERTS_MAX: usize = 20;

/// Returns the hash of the text, followed by short hashes of some alerts.
fn digest(text: &Text, alerts: &[String]) -> String {
    let mut hashes: Vec<String> =
        alerts.iter().map(|alert| token_hash(alert).chars().take(8).collect()).collect();
    hashes.sort_unstable();
    hashes.truncate(REMEMBERED_ALERTS_MAX);
    format!("{} {}", token_hash(&text.body()), hashes.join(" "))
}

fn share_an_alert(digest: &str, other: &str) -> bool {
    digest.split(' ').skip(1).any(|alert| other.split(' ').any(|known| known == alert))
}

/// Returns the original text of a message, unless it was redacted or has expired.
async fn body_of(hooks: &Hooks, event: String) -> Result<Value, Refusal> {
    let read = hooks.engine().read(move |reader| reader.event(&event)?.as_ref().map(content_of).transpose());
    Ok(read.await?.unwrap_or_default()["body"].clone())
}

/// Posts or edits the message. Transaction ids depend on the stored state of the group, so that a retry after a crash, or
/// the same notification at another node, posts nothing twice.
pub(crate) async fn show(
    hooks: &Hooks,
    stored: &StoredHook,
    key: &str,
    alerts: &[String],
    text: &Text,
    is_resolved: bool,
) -> Result<(), Refusal> {
    let (key, digest) = (token_hash(key), digest(text, alerts));
    let (id, group) = (stored.id.clone(), key.clone());
    let before = hooks.engine().read(move |reader| Ok(reader.hook_group(&id, &group)?)).await?;
    if before.as_ref().is_some_and(|before| before.digest == digest) {
        return Ok(());
    }
    let version = match &before {
        Some(before) => format!("{key} after {}", before.position.0),
        None => format!("{key} on day {}", hooks.engine().now_ms() / DAY_MS),
    };
    // If the end of an outage was never reported, the next one still needs a message that notifies people.
    let mut open =
        before.filter(|before| share_an_alert(&digest, &before.digest)).and_then(|before| before.event);
    if let Some(event) = &open
        && body_of(hooks, event.clone()).await?.is_null()
    {
        open = None;
    }
    let (user, room, content) =
        (hooks.user(&stored.id)?, parse_room(&stored.hook.room)?, text.content(false));
    let (event, is_outdated) = match open {
        Some(event) => (event, true),
        None => {
            let event = hooks.send(&user, &room, Some(&version), &content).await?.to_string();
            // An earlier attempt may have posted another text.
            let is_outdated = body_of(hooks, event.clone()).await? != content["body"];
            (event, is_outdated)
        }
    };
    if is_outdated {
        let heading: String = text.body().chars().take_while(|character| *character != '\n').collect();
        let edit = json!({
            "msgtype": "m.text", "body": format!("* {heading}"), "m.mentions": {}, "m.new_content": content,
            "m.relates_to": { "rel_type": "m.replace", "event_id": event },
        });
        hooks.send(&user, &room, Some(&format!("{version} {digest}")), &edit).await?;
    }
    let event = (!is_resolved).then_some(event);
    hooks.append(stored, vec![HookFact::GroupShown { id: stored.id.clone(), key, event, digest }]).await
}
