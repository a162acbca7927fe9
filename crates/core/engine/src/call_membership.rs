//! Recognises the events with which participants enter and leave calls. Specification: MSC4143.

use std::collections::BTreeMap;

use alphorn_model::RawJson;
use serde_json::Value;

/// The maximum size of the content of such an event in bytes.
const CONTENT_BYTES_MAX: usize = 512;

/// Returns true if an event only ends the user's participation in a call.
pub(crate) fn ends_call(event_type: &str, content: &RawJson) -> bool {
    let permitted: &[&str] = match event_type {
        "org.matrix.msc3401.call.member" => &["leave_reason"],
        "org.matrix.msc4143.rtc.member" => &["slot_id", "msc4354_sticky_key"],
        _ => return false,
    };
    content.get().len() <= CONTENT_BYTES_MAX
        && serde_json::from_str::<BTreeMap<String, String>>(content.get())
            .is_ok_and(|fields| fields.keys().all(|key| permitted.contains(&key.as_str())))
}

/// Returns true if an event starts a call, invites to one or joins one, in any version of the protocols.
pub(crate) fn enters_call(event_type: &str, content: &RawJson) -> bool {
    match event_type {
        "m.call.invite"
        | "m.call.answer"
        | "m.rtc.notification"
        | "org.matrix.msc4075.rtc.notification"
        | "org.matrix.msc4075.call.notify" => true,
        "m.call.member"
        | "m.rtc.member"
        | "org.matrix.msc3401.call.member"
        | "org.matrix.msc4143.rtc.member" => {
            let content: Value = serde_json::from_str(content.get()).unwrap_or_default();
            ["/application", "/memberships/0", "/m.calls/0"]
                .iter()
                .any(|path| content.pointer(path).is_some())
        }
        _ => false,
    }
}
