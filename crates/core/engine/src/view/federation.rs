//! Events in the federation format, for clients that request it. Specification: Client-Server API, "Filtering"
//! (`event_format`).

use std::collections::BTreeMap;

use alphorn_model::RawJson;
use serde_json::value::RawValue;

use super::{EventSummary, UnsignedFields, View, VisibleEvent, invalid_event};
use crate::ReadError;

impl View<'_> {
    /// Returns an event in the federation format, with its event id. `unsigned` is the same as in the client format.
    ///
    /// # Errors
    /// If the store fails.
    pub fn federation_event(
        &self,
        event: &VisibleEvent,
        detail: UnsignedFields,
    ) -> Result<RawJson, ReadError> {
        let pruned = self.pruned(event)?;
        let pdu = pruned.as_deref().unwrap_or(&event.pdu);
        let unsigned = self.unsigned(event, &EventSummary::parse(event)?, detail)?;
        let serialize = || -> serde_json::Result<RawJson> {
            let (id, unsigned) = (RawJson::of(&event.event_id)?, RawJson::from_text(unsigned)?);
            let mut fields: BTreeMap<String, &RawValue> = serde_json::from_str(pdu.get())?;
            fields.insert("event_id".to_owned(), &id);
            fields.insert("unsigned".to_owned(), &unsigned);
            RawJson::of(&fields)
        };
        serialize().map_err(|error| invalid_event(event, &error))
    }
}
