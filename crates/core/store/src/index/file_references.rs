//! The files to which the content of an event refers.

use std::collections::BTreeSet;

use alphorn_model::fact::EventFact;
use serde_json::Value;

use super::timeline::Head;

/// Most files of one event. An event of 65,536 bytes cannot contain more URIs, so none is missed: its file could
/// otherwise be deleted too early.
const FILES_PER_EVENT_MAX: usize = 8_000;

pub(super) const ENCRYPTED: &str = "m.room.encrypted";

/// The field next to the ciphertext in which a client lists the files that it has uploaded for an encrypted message.
const DECLARED_FILES: &str = "io.alphorn.files";

/// Returns the files to which an event refers. Membership events are left out, because most of them contain the avatar
/// of the user's profile.
pub(super) fn files(kind: &str, content: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    // A URI may be escaped. So if there is a backslash, the JSON is parsed, too.
    if kind != "m.room.member"
        && (content.contains("mxc:") || content.contains('\\'))
        && let Ok(content) = serde_json::from_str::<Value>(content)
    {
        collect_files(&content, &mut found);
    }
    found
}

/// Returns the avatar of a membership event as `server/id`.
pub(super) fn avatar_of(content: &str) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct Member {
        avatar_url: Option<String>,
    }
    let member: Member = serde_json::from_str(content).ok()?;
    member.avatar_url?.strip_prefix("mxc://").map(str::to_owned)
}

/// Returns the attachments of a message with their thumbnails. Other images, such as custom emoji in the text, may be
/// part of a collection and are not deleted with the message.
pub(super) fn attachments(kind: &str, content: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    if kind == "m.room.message"
        && let Ok(content) = serde_json::from_str::<Value>(content)
    {
        for part in [&content, &content["m.new_content"]] {
            collect_files(&part["url"], &mut found);
            collect_files(&part["info"]["thumbnail_url"], &mut found);
        }
    }
    if kind == ENCRYPTED
        && let Ok(content) = serde_json::from_str::<Value>(content)
    {
        collect_files(&content[DECLARED_FILES], &mut found);
    }
    found
}

/// Collects the files whose `mxc` URIs are in any string of a content, including formatted text.
fn collect_files(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::String(text) => {
            for address in text.split("mxc://").skip(1) {
                let end = address.find(|c: char| !(c.is_ascii_alphanumeric() || "-_.:/[]".contains(c)));
                let media = address.get(..end.unwrap_or(address.len())).unwrap_or_default();
                if found.len() < FILES_PER_EVENT_MAX && media.len() <= 255 && media.contains('/') {
                    found.insert(media.to_owned());
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect_files(item, found)),
        Value::Object(fields) => fields.values().for_each(|field| collect_files(field, found)),
        _ => {}
    }
}

/// Returns the files to which an event refers, as `server/id`.
#[must_use]
pub fn files_of(event: &EventFact) -> Vec<String> {
    Head::parse(event).map(|head| files(&head.kind, head.raw_content())).into_iter().flatten().collect()
}
