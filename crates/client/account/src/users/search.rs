//! `POST /_matrix/client/v3/user_directory/search`. An index of the words in names provides a limited number of
//! candidates. Specification: "User Directory".

use alphorn_engine::ReadError;
use alphorn_http::{App, JsonBody, JsonResponse, NonGuestClient, Result};
use alphorn_store::{Reader, words};
use axum::extract::State;
use serde::{Deserialize, Serialize};

use super::remote;
use crate::moved::has_moved;

/// The maximum and default number of results.
const RESULTS_MAX: usize = 50;
const RESULTS_DEFAULT: usize = 10;

/// The maximum number of candidates to examine.
const CANDIDATES_MAX: usize = 1_000;

#[derive(Deserialize)]
pub(super) struct Body {
    search_term: String,
    limit: Option<u64>,
    /// Also finds the user with exactly this username. Their profile says the same, but has the name in its address.
    #[serde(default, rename = "io.alphorn.by_username")]
    by_username: bool,
}

#[derive(Serialize)]
struct SearchResult {
    user_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    display_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    avatar_url: Option<String>,
}

#[derive(Serialize)]
struct SearchResponse {
    results: Vec<SearchResult>,
    limited: bool,
}

/// Finds users by the beginnings of the words in their names.
pub(super) async fn post(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let limit = body.limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(RESULTS_DEFAULT);
    let limit = limit.min(RESULTS_MAX);
    // Only the localpart of a user id is searched.
    let term = body.search_term.trim();
    let term = term.strip_prefix('@').map_or(term, |id| id.split(':').next().unwrap_or_default());
    let search_words = words(term);
    let find_everyone = app.finds_everyone();
    let user = client.user.to_string();
    let engine = app.engine().clone();
    let named = format!("@{}:{}", term.to_lowercase(), engine.server_name());
    let is_elsewhere =
        body.search_term.contains(':') && !body.search_term.trim().eq_ignore_ascii_case(&named);
    let named = (body.by_username && !is_elsewhere).then_some(named);
    let response = engine.read(move |reader| {
        let mut response = search(reader, &user, &search_words, limit, find_everyone)?;
        if let Some(named) = named
            && reader.account(&named)?.is_some_and(|account| !account.deactivated)
            && !has_moved(reader, &named)?
        {
            response.results.retain(|found| found.user_id != named);
            response.results.insert(0, search_result(reader, named)?);
            response.limited |= response.results.len() > limit;
            response.results.truncate(limit);
        }
        if app.federation().is_some() {
            let (users, is_limited) =
                remote::search(reader, &app, &user, &search_words, limit - response.results.len())?;
            response.limited |= is_limited;
            for user_id in users {
                let mut profile = remote::remote_profile(reader, &app, &user, &user_id)?.unwrap_or_default();
                let (display_name, avatar_url) =
                    (profile.remove("displayname"), profile.remove("avatar_url"));
                response.results.push(SearchResult { user_id, display_name, avatar_url });
            }
        }
        Ok(response)
    });
    JsonResponse::from_value(&response.await?)
}

/// Searches the users of this server.
fn search(
    reader: &Reader<'_>,
    user: &str,
    search_words: &[String],
    limit: usize,
    find_everyone: bool,
) -> std::result::Result<SearchResponse, ReadError> {
    let mut response = SearchResponse { results: Vec::new(), limited: false };
    // The longest word has the fewest matches.
    let Some(longest) = search_words.iter().max_by_key(|word| word.len()) else { return Ok(response) };
    let candidates = reader.people(longest, CANDIDATES_MAX)?;
    response.limited = candidates.len() == CANDIDATES_MAX;
    for candidate in candidates {
        let visible = find_everyone || is_visible(reader, user, &candidate)?;
        if !visible || !has_words(reader, &candidate, search_words)? || has_moved(reader, &candidate)? {
            continue;
        }
        if response.results.len() == limit {
            response.limited = true;
            break;
        }
        response.results.push(search_result(reader, candidate)?);
    }
    Ok(response)
}

/// Returns true if each search word is the beginning of a word in the candidate's name.
fn has_words(
    reader: &Reader<'_>,
    candidate: &str,
    search_words: &[String],
) -> std::result::Result<bool, ReadError> {
    if search_words.len() == 1 {
        return Ok(true);
    }
    let words = reader.words_of(candidate)?;
    Ok(search_words
        .iter()
        .all(|search_words| words.iter().any(|word| word.starts_with(search_words.as_str()))))
}

/// Returns true if the candidate shares a room with the user, or is a member of a public room. The specification
/// requires that at least these users are found.
pub(crate) fn is_visible(
    reader: &Reader<'_>,
    user: &str,
    candidate: &str,
) -> std::result::Result<bool, ReadError> {
    Ok((user != candidate && reader.share_room(user, candidate)?) || reader.in_open_room(candidate)?)
}

fn search_result(reader: &Reader<'_>, user_id: String) -> std::result::Result<SearchResult, ReadError> {
    let text = |key: &str| -> std::result::Result<Option<String>, ReadError> {
        let value = reader.profile_field(&user_id, key)?;
        Ok(value.and_then(|value| serde_json::from_str(value.get()).ok()))
    };
    let (display_name, avatar_url) = (text("displayname")?, text("avatar_url")?);
    Ok(SearchResult { user_id, display_name, avatar_url })
}
