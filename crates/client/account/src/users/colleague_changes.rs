//! `GET /_alphorn/v1/people/changes`: what a device's copy of the list of people lacks.
//!
//! The list has a fixed number of *parts*, to which people belong by a hash of their user id. A device sends the digests of
//! its parts, and receives the parts whose digest differs. No node remembers anything about it, so this also holds after a
//! restart, a restored backup, or a change of whom the user can find.

use std::collections::BTreeMap;

use alphorn_engine::{PresenceState, ReadError};
use alphorn_http::{App, JsonResponse, NonGuestClient, Query, Result};
use alphorn_model::{RawJson, Refusal};
use alphorn_store::Reader;
use axum::{Extension, extract::State};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde::{Deserialize, Serialize};

use super::colleagues::{CACHED_PAGES_MAX, Page, PageCache, Pages, Person};
use super::fingerprint::PARTS;

/// A response takes no further part once it has this many people.
const PEOPLE_PER_RESPONSE: usize = 4_000;

type Digest = [u8; 4];

#[derive(Deserialize)]
pub(super) struct Params {
    /// That of the previous response.
    #[serde(default)]
    known: String,
}

#[derive(Serialize)]
struct Entry<'a> {
    user_id: &'a str,
    profile: &'a RawJson,
}

#[derive(Serialize)]
struct Changes<'a> {
    parts: BTreeMap<usize, Vec<Entry<'a>>>,
    known: String,
    /// False if further parts differ.
    complete: bool,
    /// A letter for each person, in the order of the parts and their entries.
    #[serde(skip_serializing_if = "Option::is_none")]
    presence: Option<String>,
}

pub(super) async fn get(
    State(app): State<App>,
    Extension(cache): Extension<PageCache>,
    NonGuestClient(client): NonGuestClient,
    Query(params): Query<Params>,
) -> Result {
    let mut known = parse_digests(&params.known)?;
    let list = Pages::new(&app, cache, &client);
    let pages = app.engine().read(move |reader| read_all(&list, reader)).await?;

    let mut parts: Vec<Vec<&Person>> = vec![Vec::new(); PARTS];
    for person in pages.iter().flat_map(|page| page.people.iter()) {
        parts[person.fingerprint.part].push(person);
    }

    let mut changed = BTreeMap::new();
    let mut listed = 0;
    let mut complete = true;
    for (number, (people, known)) in parts.iter().zip(&mut known).enumerate() {
        let digest = people.iter().fold(0, |digest, person| digest ^ person.fingerprint.digest).to_be_bytes();
        if digest == *known {
            continue;
        }
        if listed >= PEOPLE_PER_RESPONSE {
            complete = false;
            break;
        }

        *known = digest;
        listed += people.len();
        let entries =
            people.iter().map(|person| Entry { user_id: &person.user_id, profile: &person.profile });
        changed.insert(number, entries.collect());
    }

    let letters = || parts.iter().flatten().map(|person| presence_letter(&app, &person.user_id)).collect();
    let presence = (complete && app.config().presence).then(letters);
    let known = URL_SAFE_NO_PAD.encode(known.as_flattened());
    JsonResponse::from_value(&Changes { parts: changed, known, complete, presence })
}

/// An empty token stands for an empty list.
fn parse_digests(token: &str) -> Result<[Digest; PARTS], Refusal> {
    let mut digests = [Digest::default(); PARTS];
    let bytes = digests.as_flattened_mut();

    match URL_SAFE_NO_PAD.decode(token) {
        Ok(decoded) if decoded.is_empty() => {}
        Ok(decoded) if decoded.len() == bytes.len() => bytes.copy_from_slice(&decoded),
        _ => return Err(Refusal::invalid_param("`known` must be empty, or come from an earlier response")),
    }
    Ok(digests)
}

fn read_all(list: &Pages, reader: &Reader<'_>) -> Result<Vec<Page>, ReadError> {
    let mut pages = Vec::new();
    let mut next = Some(String::new());

    while let Some(from) = next.filter(|_| pages.len() < CACHED_PAGES_MAX) {
        let page = list.read(reader, &from)?;
        next = page.next_batch.clone();
        pages.push(page);
    }
    Ok(pages)
}

fn presence_letter(app: &App, user: &str) -> char {
    match app.engine().ephemeral().presence(user).map(|presence| presence.state) {
        Some(PresenceState::Online) => 'o',
        Some(PresenceState::Unavailable) => 'u',
        _ => '-',
    }
}
