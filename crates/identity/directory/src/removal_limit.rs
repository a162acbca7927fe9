//! The limit on how many people a directory can lock or remove from groups without a confirmation.

use alphorn_engine::ReadError;
use alphorn_model::{TimestampMs, provisioning::DirectorySource};
use alphorn_store::Reader;

use crate::queries::Queries as _;

/// Fewer people never need a confirmation.
const PEOPLE_MIN: usize = 10;

/// Locks within this time count together, so that an accident is also stopped if it removes people one by one. A
/// confirmation is valid for as long.
pub(crate) const fn window_ms(source: DirectorySource) -> u64 {
    match source {
        DirectorySource::Ldap => 3_600_000,
        // Refused requests do not add up as the changes in LDAP do: each window would let further people be locked.
        DirectorySource::Scim => 24 * 3_600_000,
    }
}

/// Returns true if `count` is more than 5 % of `people`, and at least 10.
const fn is_too_many(count: usize, people: usize) -> bool {
    count >= PEOPLE_MIN && count * 20 > people
}

/// Returns until when SCIM has no limit.
pub(crate) fn scim_unlimited_until(reader: &Reader<'_>) -> Result<TimestampMs, ReadError> {
    Ok(reader.directory_state(DirectorySource::Scim)?.confirmed_at + window_ms(DirectorySource::Scim))
}

/// Returns true if a directory can lock `locks` people, and remove `removals` others from groups.
pub(crate) fn allows(
    reader: &Reader<'_>,
    source: DirectorySource,
    (locks, removals): (usize, usize),
    now: TimestampMs,
) -> Result<bool, ReadError> {
    let confirmed_until = match source {
        DirectorySource::Ldap => reader.directory_state(source)?.confirmed_at,
        DirectorySource::Scim => scim_unlimited_until(reader)?,
    };
    if source == DirectorySource::Scim && now < confirmed_until {
        return Ok(true);
    }
    let since = confirmed_until.max(now.saturating_sub(window_ms(source)));
    let recent = if locks > 0 { reader.count_leavers_since(source, since)? } else { 0 };
    let count = recent + locks + removals;
    Ok(count < PEOPLE_MIN || !is_too_many(count, reader.count_linked_people(source)?.1 + recent))
}

#[cfg(test)]
mod tests {
    use super::is_too_many;

    #[test]
    fn the_limit_is_five_percent_and_at_least_ten_people() {
        for (count, people, expected) in [(9, 9, false), (10, 199, true), (10, 200, false), (51, 1_000, true)]
        {
            assert_eq!(is_too_many(count, people), expected, "{count} of {people}");
        }
    }
}
