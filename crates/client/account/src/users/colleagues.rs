//! `GET /_alphorn/v1/people`: the people of this server and then those of other sites, page by page, with presence and
//! the public part of their profiles. The user directory of the specification can only be searched, not listed.
//!
//! Every new device stores the whole list. So a page is read once for everybody, until an account or a profile changes.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use alphorn_engine::{PresenceState, ReadError};
use alphorn_http::{App, Client, JsonResponse, NonGuestClient, Query, federation::Site};
use alphorn_model::{
    RawJson, Refusal, Seq,
    work_profile::{DEPARTMENT, EMAIL, EXTENSION, PHONE, ROLE, SITE},
};
use alphorn_store::{Account, Reader, server_of};
use axum::{Extension, extract::State};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::{fingerprint::Fingerprint, search::is_visible};

/// The number of accounts to read for one page.
const PAGE_MAX: usize = 500;

/// Enough pages for 16,000 people.
pub(super) const CACHED_PAGES_MAX: usize = 32;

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

pub(super) struct Person {
    pub(super) user_id: String,
    pub(super) profile: RawJson,
    pub(super) fingerprint: Fingerprint,
}

impl Person {
    fn new(user_id: String, profile: &BTreeMap<&str, RawJson>) -> Result<Self, ReadError> {
        let profile = RawJson::of(profile).map_err(|error| Refusal::caused_by(&error))?;
        Ok(Self { fingerprint: Fingerprint::of(&user_id, &profile), user_id, profile })
    }
}

#[derive(Clone)]
pub(super) struct Page {
    pub(super) people: Arc<[Person]>,
    pub(super) next_batch: Option<String>,
}

/// Pages of this server's people by their token, each with the last record of the snapshot that it was read from.
#[derive(Clone, Default)]
pub(super) struct PageCache(Arc<Mutex<HashMap<String, (Seq, Page)>>>);

impl PageCache {
    fn read(&self, reader: &Reader<'_>, from: &str) -> Result<Page, ReadError> {
        let cached = self.0.lock().get(from).cloned();
        if let Some((read_at, page)) = cached
            && reader.are_people_unchanged(read_at)?
        {
            return Ok(page);
        }

        let read_at = reader.applied()?;
        let page = read_page(reader, from, None)?;

        // New accounts shift the tokens, so a full cache has mostly pages that nobody asks for.
        let mut pages = self.0.lock();
        if pages.len() >= CACHED_PAGES_MAX {
            pages.clear();
        }
        pages.insert(from.to_owned(), (read_at, page.clone()));
        Ok(page)
    }
}

/// The list as one user sees it.
pub(super) struct Pages {
    app: App,
    cache: PageCache,
    user: String,
}

impl Pages {
    pub(super) fn new(app: &App, cache: PageCache, client: &Client) -> Self {
        Self { app: app.clone(), cache, user: client.user.to_string() }
    }

    /// `from` is empty for the first page.
    pub(super) fn read(&self, reader: &Reader<'_>, from: &str) -> Result<Page, ReadError> {
        if !self.app.finds_everyone() {
            return read_page(reader, from, Some(&self.user));
        }

        let Some(federation) = self.app.federation() else { return self.cache.read(reader, from) };
        if let Some(after) = from.strip_prefix(OTHER_SITES) {
            return read_page_of_sites(reader, federation.sites(), after);
        }

        let mut page = self.cache.read(reader, from)?;
        if page.next_batch.is_none() && !reader.site_people_after("", 1)?.is_empty() {
            page.next_batch = Some(OTHER_SITES.to_owned());
        }
        Ok(page)
    }
}

#[derive(Serialize)]
struct ListedPerson<'a> {
    user_id: &'a str,
    profile: &'a RawJson,
    #[serde(skip_serializing_if = "Option::is_none")]
    presence: Option<&'static str>,
}

#[derive(Serialize)]
struct PeopleResponse<'a> {
    people: Vec<ListedPerson<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_batch: Option<String>,
}

/// Lists everybody whom the user can find, by user id.
pub(super) async fn get(
    State(app): State<App>,
    Extension(cache): Extension<PageCache>,
    NonGuestClient(client): NonGuestClient,
    Query(params): Query<Params>,
) -> alphorn_http::Result {
    let pages = Pages::new(&app, cache, &client);
    let from = params.from.unwrap_or_default();
    let page = app.engine().read(move |reader| pages.read(reader, &from)).await?;

    let has_presence = app.config().presence;
    let presence_of = |user: &str| {
        let presence = app.engine().ephemeral().presence(user);
        presence.map_or(PresenceState::Offline, |presence| presence.state).as_str()
    };
    let people = page.people.iter().map(|Person { user_id, profile, .. }| ListedPerson {
        user_id,
        profile,
        presence: has_presence.then(|| presence_of(user_id)),
    });
    JsonResponse::from_value(&PeopleResponse { people: people.collect(), next_batch: page.next_batch })
}

/// Reads all people, or only those whom a `viewer` can find.
fn read_page(reader: &Reader<'_>, from: &str, viewer: Option<&str>) -> Result<Page, ReadError> {
    let accounts = reader.accounts_after(from, PAGE_MAX)?;
    let next_batch = accounts.get(PAGE_MAX - 1).map(|last| last.user.clone());

    let mut people = Vec::new();
    for account in accounts.into_iter().filter(is_person) {
        let is_found = match viewer {
            Some(viewer) => account.user == viewer || is_visible(reader, viewer, &account.user)?,
            None => true,
        };
        if is_found && !crate::moved::has_moved(reader, &account.user)? {
            let profile = public_profile(reader, &account.user)?;
            people.push(Person::new(account.user, &profile)?);
        }
    }
    Ok(Page { people: people.into(), next_batch })
}

/// People without a place of work have the name of their site instead.
fn read_page_of_sites(reader: &Reader<'_>, sites: &[Site], after: &str) -> Result<Page, ReadError> {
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
        people.push(Person::new(person.user, &profile)?);
    }
    Ok(Page { people: people.into(), next_batch })
}

/// Returns true if somebody can be reached with this account.
pub(super) fn is_person(account: &Account) -> bool {
    !account.deactivated && !account.locked && !account.guest && account.appservice.is_none()
}

fn public_profile(reader: &Reader<'_>, user: &str) -> Result<BTreeMap<&'static str, RawJson>, ReadError> {
    let public = reader.profile(user)?.into_iter().filter_map(|(key, value)| {
        let field = FIELDS.into_iter().find(|field| *field == key)?;
        (value.get().len() <= FIELD_BYTES_MAX).then_some((field, value))
    });
    Ok(public.collect())
}
