//! Lists in the responses of other servers. An entry of two bytes takes about fifty in memory, so the size of a response does
//! not limit them enough.

use std::{fmt, marker::PhantomData};

use serde::{
    Deserialize, Deserializer,
    de::{Error as _, SeqAccess, Visitor},
};

/// About as many events as fit into the largest response.
const ENTRIES_MAX: usize = 500_000;

struct ListVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for ListVisitor<T> {
    type Value = Vec<T>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "a list of at most {ENTRIES_MAX} entries")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<T>, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = list.next_element::<T>()? {
            if entries.len() == ENTRIES_MAX {
                return Err(A::Error::invalid_length(ENTRIES_MAX + 1, &self));
            }
            entries.push(entry);
        }
        Ok(entries)
    }
}

/// Reads a list, and fails as soon as it has too many entries.
pub(crate) fn deserialize<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    deserializer.deserialize_seq(ListVisitor::<T>(PhantomData))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::ENTRIES_MAX;
    use crate::rooms::{fetch::Events, join_state::JoinResponse};

    #[test]
    fn a_response_with_too_many_entries_is_refused() {
        for (count, is_valid) in [(3, true), (ENTRIES_MAX + 1, false)] {
            let list = "0,".repeat(count - 1);
            let body = Bytes::from(format!(r#"{{"state":[],"auth_chain":[{list}0]}}"#));
            assert_eq!(JoinResponse::parse(&body, false).is_ok(), is_valid);
            assert_eq!(serde_json::from_slice::<Events>(&body).is_ok(), is_valid);
        }
    }
}
