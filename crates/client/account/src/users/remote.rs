//! What the store knows about users of other servers: their entry in the directory of their site, and their membership
//! events. A name that a user has in one room is shown only to those who can see that room.

use std::collections::{BTreeMap, HashSet};

use alphorn_engine::{ReadError, view::EventHead};
use alphorn_http::App;
use alphorn_store::Reader;
use serde_json::Value;

/// The maximum number of names to examine in a search.
const CANDIDATES_MAX: usize = 1_000;

/// Returns the profile of a remote user as far as `viewer` can see it in the store.
pub(crate) fn remote_profile(
    reader: &Reader<'_>,
    app: &App,
    viewer: &str,
    user: &str,
) -> Result<Option<BTreeMap<String, String>>, ReadError> {
    let rooms = reader.rooms_showing(user, viewer, app.engine().server_name().as_str())?;
    if let Some(person) = reader.site_person(user)?.filter(|_| app.finds_everyone() || !rooms.is_empty()) {
        return Ok(Some(person.profile));
    }
    let Some(room) = rooms.first() else { return Ok(None) };
    let event = reader.state_event(*room, "m.room.member", user)?.filter(|event| event.redacted_by.is_none());
    let Some(event) = event else { return Ok(Some(BTreeMap::new())) };
    let content: Value = serde_json::from_str(EventHead::parse(&event)?.content.get()).unwrap_or_default();
    let field = |key: &str| Some((key.to_owned(), content.get(key)?.as_str()?.to_owned()));
    Ok(Some(["displayname", "avatar_url"].into_iter().filter_map(field).collect()))
}

/// Returns at most `limit` remote users whom `viewer` finds with these words, and whether there may be more.
pub(super) fn search(
    reader: &Reader<'_>,
    app: &App,
    viewer: &str,
    search_words: &[String],
    limit: usize,
) -> Result<(Vec<String>, bool), ReadError> {
    let Some(longest) = search_words.iter().max_by_key(|word| word.len()) else {
        return Ok((Vec::new(), false));
    };
    let names = reader.remote_names(longest, CANDIDATES_MAX)?;
    let is_limited = names.len() == CANDIDATES_MAX;
    let (mut users, mut found) = (Vec::new(), HashSet::new());
    // Anybody can fill a public room with names, which must not hide the people of sites.
    for name in reader.site_names(longest, CANDIDATES_MAX)?.into_iter().chain(names) {
        if found.contains(&name.user) {
            continue;
        }
        let words = reader.words_of_remote(&name)?;
        if !search_words.iter().all(|typed| words.iter().any(|word| word.starts_with(typed.as_str()))) {
            continue;
        }
        let rooms = reader.rooms_showing(&name.user, viewer, app.engine().server_name().as_str())?;
        if !name.room.map_or(app.finds_everyone() || !rooms.is_empty(), |room| rooms.contains(&room)) {
            continue;
        }
        if users.len() == limit {
            return Ok((users, true));
        }
        found.insert(name.user.clone());
        users.push(name.user);
    }
    Ok((users, is_limited))
}
