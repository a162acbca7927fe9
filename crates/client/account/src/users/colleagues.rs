//! `GET /_alphorn/v1/people`: the people of this server and then those of other sites, page by page, with presence and
//! the public part of their profiles. The user directory of the specification can only be searched, not listed.

use std::collections::BTreeMap;

use alphorn_engine::{PresenceState, ReadError};
use alphorn_http::{App, JsonResponse, NonGuestClient, Query, Result, federation::Site};
use alphorn_model::{
    RawJson,
    work_profile::{DEPARTMENT, EMAIL, EXTENSION, PHONE, ROLE, SITE},
};
use alphorn_store::{Account, Reader, server_of};
use axum::extract::State;
use serde::{Deserialize, Serialize};

use super::search::is_visible;

/// The number of accounts to read for one page.
const PAGE_MAX: usize = 500;

/// The beginning of tokens for pages with the people of other sites.
const OTHER_SITES: &str = "sites";

/// Larger profile fields are left out.
const FIELD_BYTES_MAX: usize = 1_000;

/// The profile fields in the list.
const FIELDS: [&str; 9] = [
    "displayname",
    "avatar_url",
    DEPARTMENT,
    ROLE,
    SITE,
    PHONE,
    EXTENSION,
    EMAIL,
    "org.matrix.msc4426.status",
];

#[derive(Deserialize)]
pub(super) struct Params {
    /// The `next_batch` of the previous page.
    from: Option<String>,
}

#[derive(Serialize)]
struct Person {
    user_id: String,
    profile: BTreeMap<&'static str, RawJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    presence: Option<&'static str>,
}

#[derive(Serialize)]
struct PeopleResponse {
    people: Vec<Person>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_batch: Option<String>,
}

/// Lists everybody whom the user can find, by user id.
pub(super) async fn get(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Query(params): Query<Params>,
) -> Result {
    let user = client.user.to_string();
    let from = params.from.unwrap_or_default();
    let find_everyone = app.finds_everyone();
    let federation = app.federation().filter(|_| find_everyone).cloned();
    let page = app.engine().read(move |reader| {
        let Some(federation) = federation else { return read_page(reader, &user, &from, find_everyone) };
        if let Some(after) = from.strip_prefix(OTHER_SITES) {
            return read_page_of_sites(reader, federation.sites(), after);
        }
        let mut page = read_page(reader, &user, &from, find_everyone)?;
        if page.next_batch.is_none() && !reader.site_people_after("", 1)?.is_empty() {
            page.next_batch = Some(OTHER_SITES.to_owned());
        }
        Ok(page)
    });
    let mut page = page.await?;
    if app.config().presence {
        for person in &mut page.people {
            let presence = app.engine().ephemeral().presence(&person.user_id);
            let state = presence.map_or(PresenceState::Offline, |presence| presence.state);
            person.presence = Some(state.as_str());
        }
    }
    JsonResponse::from_value(&page)
}

fn read_page(
    reader: &Reader<'_>,
    user: &str,
    from: &str,
    find_everyone: bool,
) -> std::result::Result<PeopleResponse, ReadError> {
    let accounts = reader.accounts_after(from, PAGE_MAX)?;
    let next_batch = accounts.get(PAGE_MAX - 1).map(|last| last.user.clone());
    let mut people = Vec::new();
    for account in accounts.into_iter().filter(is_person) {
        let is_found = find_everyone || account.user == user || is_visible(reader, user, &account.user)?;
        if is_found && !crate::moved::has_moved(reader, &account.user)? {
            let profile = public_profile(reader, &account.user)?;
            people.push(Person { user_id: account.user, profile, presence: None });
        }
    }
    Ok(PeopleResponse { people, next_batch })
}

/// People without a place of work have the name of their site instead.
fn read_page_of_sites(
    reader: &Reader<'_>,
    sites: &[Site],
    after: &str,
) -> std::result::Result<PeopleResponse, ReadError> {
    let copied = reader.site_people_after(after, PAGE_MAX)?;
    let next_batch = copied.get(PAGE_MAX - 1).map(|last| format!("{OTHER_SITES}{}", last.user));
    let mut people = Vec::new();
    for mut person in copied {
        let Some(site) = sites.iter().find(|site| site.server.as_str() == server_of(&person.user)) else {
            continue;
        };
        person.profile.entry(SITE.to_owned()).or_insert_with(|| site.name.clone());
        let field = |key: &'static str| Some((key, RawJson::of(person.profile.get(key)?).ok()?));
        let profile = FIELDS.into_iter().filter_map(field).collect();
        people.push(Person { user_id: person.user, profile, presence: None });
    }
    Ok(PeopleResponse { people, next_batch })
}

/// Returns true if somebody can be reached with this account.
pub(super) fn is_person(account: &Account) -> bool {
    !account.deactivated && !account.locked && !account.guest && account.appservice.is_none()
}

fn public_profile(
    reader: &Reader<'_>,
    user: &str,
) -> std::result::Result<BTreeMap<&'static str, RawJson>, ReadError> {
    let mut profile = BTreeMap::new();
    for field in FIELDS {
        let value = reader.profile_field(user, field)?;
        if let Some(value) = value.filter(|value| value.get().len() <= FIELD_BYTES_MAX) {
            profile.insert(field, value);
        }
    }
    Ok(profile)
}
