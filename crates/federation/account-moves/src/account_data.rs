//! Which account data and profile fields move, and how they are combined with those of the new account.

use alphorn_engine::{IGNORED_MAX, ReadError};
use alphorn_model::{Fact, OwnedUserId, RawJson, fact::AccountFact, ids::ID_BYTES_MAX, work_profile};
use alphorn_store::Reader;
use serde_json::{Map, Value};

use crate::{
    protocol::{DataEntry, Profile},
    state::{RESERVED_PREFIX, raw},
};

/// The profile fields of an account that has moved: the new id, and the address of its web client.
pub(crate) const MOVED_TO: &str = "io.alphorn.moved_to";
pub(crate) const MOVED_TO_URL: &str = "io.alphorn.moved_to_url";

/// The limits that the endpoints for clients have, too.
const ENTRIES_MAX: u64 = 20_000;
const PUSH_RULES_BYTES_MAX: usize = 512 << 10;
const PROFILE_BYTES_MAX: usize = 65_536;
const NAME_BYTES_MAX: usize = 1_024;

/// How the types start that belong to the identity or the devices of one account.
const STAYING: [&str; 9] = [
    RESERVED_PREFIX,
    "io.alphorn.keyring.",
    "io.alphorn.recovery",
    "m.secret_storage.",
    "m.cross_signing.",
    "m.megolm_backup.",
    "m.local_notification_settings.",
    "org.matrix.msc3890.",
    "org.matrix.msc3814",
];

/// Returns true if account data of this type moves.
pub(crate) fn is_portable(kind: &str) -> bool {
    kind.len() <= ID_BYTES_MAX && !STAYING.iter().any(|start| kind.starts_with(start))
}

/// Returns the facts that add the old account's data to the new one. Lists of people are joined, and everything else is
/// replaced.
pub(crate) fn data_facts(
    reader: &Reader<'_>,
    (from, to): (&OwnedUserId, &OwnedUserId),
    entries: &[DataEntry],
) -> Result<Vec<Fact>, ReadError> {
    let (mut facts, mut count) = (Vec::new(), reader.account_data_count(to.as_str(), ENTRIES_MAX)?);
    for DataEntry { room, kind, content } in entries.iter().filter(|entry| is_portable(&entry.kind)) {
        let Ok(mut copy) = serde_json::from_str::<Map<String, Value>>(content.get()) else { continue };
        let stored =
            reader.account_datum(to.as_str(), room.as_ref().map_or("", |room| room.as_str()), kind)?;
        count += u64::from(stored.is_none());
        if stored.is_none() && count > ENTRIES_MAX {
            continue;
        }
        let own = stored.and_then(|stored| serde_json::from_str(stored.get()).ok()).unwrap_or_default();
        match (room, kind.as_str()) {
            (None, "m.direct") => add_direct_chats(&mut copy, own),
            (None, "m.ignored_user_list") => add_ignored_users(&mut copy, own),
            (None, "m.push_rules") if content.get().len() > PUSH_RULES_BYTES_MAX => continue,
            (None, "m.push_rules") => copy.values_mut().for_each(|rules| rename(rules, from, to)),
            _ => {}
        }
        facts.push(Fact::Account(AccountFact::AccountDataSet {
            room: room.clone(),
            kind: kind.clone(),
            content: raw(&copy)?,
        }));
    }
    Ok(facts)
}

fn add_direct_chats(copy: &mut Map<String, Value>, own: Map<String, Value>) {
    for (user, rooms) in own {
        match (copy.get_mut(&user), rooms) {
            (Some(Value::Array(copied)), Value::Array(mut rooms)) => {
                rooms.retain(|room| !copied.contains(room));
                copied.append(&mut rooms);
            }
            (_, rooms) => drop(copy.insert(user, rooms)),
        }
    }
}

fn add_ignored_users(copy: &mut Map<String, Value>, mut own: Map<String, Value>) {
    const KEY: &str = "ignored_users";
    let users = |content: &mut Map<String, Value>| match content.remove(KEY) {
        Some(Value::Object(users)) => users,
        _ => Map::new(),
    };
    let all: Map<_, _> = users(&mut own).into_iter().chain(users(copy)).take(IGNORED_MAX).collect();
    copy.insert(KEY.to_owned(), all.into());
}

/// Replaces the old id, with which push rules recognise mentions and invites.
fn rename(value: &mut Value, from: &OwnedUserId, to: &OwnedUserId) {
    match value {
        Value::String(text) if text == from.as_str() => *text = to.to_string(),
        Value::Array(items) => items.iter_mut().for_each(|item| rename(item, from, to)),
        Value::Object(fields) => fields.values_mut().for_each(|field| rename(field, from, to)),
        _ => {}
    }
}

/// Returns the facts that fill the empty fields of the new profile. What the new site's administrators or directory have
/// set remains.
pub(crate) fn profile_facts(
    reader: &Reader<'_>,
    to: &OwnedUserId,
    profile: &Profile,
) -> Result<Vec<Fact>, ReadError> {
    let size = |key: &str, value: &RawJson| key.len() + value.get().len() + 6;
    let mut own: Profile = reader.profile(to.as_str())?.into_iter().collect();
    let default_name = raw(&to.localpart())?;
    own.retain(|key, value| key != "displayname" || value.get() != default_name.get());
    let (mut facts, mut size_bytes) =
        (Vec::new(), own.iter().map(|(key, value)| size(key, value)).sum::<usize>());
    for (key, value) in profile {
        let is_valid = match key.as_str() {
            "displayname" | "avatar_url" => {
                value.get().starts_with('"') && value.get().len() <= NAME_BYTES_MAX
            }
            work_profile::SITE => false,
            _ => key.len() <= ID_BYTES_MAX && !key.starts_with(MOVED_TO),
        };
        if is_valid && !own.contains_key(key) && size_bytes + size(key, value) <= PROFILE_BYTES_MAX {
            size_bytes += size(key, value);
            facts.push(Fact::Account(AccountFact::ProfileChanged {
                key: key.clone(),
                value: Some(value.clone()),
            }));
        }
    }
    Ok(facts)
}
