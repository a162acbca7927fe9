//! JSON objects whose values are serialised already, so that events are not parsed again.

use std::{borrow::Cow, collections::BTreeMap};

use alphorn_store::StoreError;
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};

use crate::context::ReadResult;

/// A serialised part of a response. Unlike `RawJson` it is not checked again, because the events in it have been.
pub(super) type JsonPart = Box<RawValue>;

/// A JSON object with serialised values.
pub(super) type JsonObject = BTreeMap<Cow<'static, str>, JsonPart>;

/// Serialises a part of a response.
pub(super) fn to_part(value: &impl Serialize) -> ReadResult<JsonPart> {
    to_raw_value(value).map_err(|error| StoreError::Inconsistent(error.to_string()).into())
}

/// Adds `{"events": [...]}` with a name, unless the list is empty.
pub(super) fn put_events(
    object: &mut JsonObject,
    name: &'static str,
    events: &[impl Serialize],
) -> ReadResult<()> {
    if !events.is_empty() {
        object.insert(name.into(), event_list(events)?);
    }
    Ok(())
}

/// Serialises `{"events": [...]}`.
pub(super) fn event_list(events: &[impl Serialize]) -> ReadResult<JsonPart> {
    #[derive(Serialize)]
    struct Events<'a, T> {
        events: &'a [T],
    }
    to_part(&Events { events })
}
