//! `GET /people`.

use alphorn_engine::ReadError;
use alphorn_http::{Json, Result};
use alphorn_store::{Account, AccountKind, Reader, words};
use schemars::JsonSchema;
use serde::Deserialize;

use super::show::{PersonState, state_of};
use crate::queries::Queries as _;
use crate::{
    api::AdminRequest,
    page::{self, Page, SCANNED_MAX, bad_cursor},
};

/// Which people to list.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(super) enum PersonKind {
    /// All.
    #[default]
    Any,
    /// Administrators of the server.
    Administrators,
    /// Locked or suspended accounts.
    KeptOut,
    /// Deactivated accounts.
    Deactivated,
    /// Guests.
    Guests,
    /// People who have not chosen a password yet.
    WithoutPassword,
}

impl PersonKind {
    const fn accounts(self) -> AccountKind {
        match self {
            Self::Any => AccountKind::Any,
            Self::Administrators => AccountKind::Administrator,
            Self::KeptOut => AccountKind::Restricted,
            Self::Deactivated => AccountKind::Deactivated,
            Self::Guests => AccountKind::Guest,
            Self::WithoutPassword => AccountKind::WithoutPassword,
        }
    }
}

/// Filters for people, and the requested page.
#[derive(Debug, Deserialize, JsonSchema)]
pub(super) struct PeopleQuery {
    /// The beginning of a user id, or of words of the display name.
    search: Option<String>,
    /// Which people to list.
    #[serde(default)]
    kind: PersonKind,
    /// `next` of the previous page.
    from: Option<String>,
    /// Maximum number of entries, from 1 to 200. Default: 50.
    limit: Option<usize>,
}

/// The position of a search: first among matching user ids, then among matching words of display names.
enum SearchCursor {
    Ids(String),
    Words(String, String),
}

impl SearchCursor {
    fn parse(from: Option<&str>) -> Result<Self> {
        let Some(from) = from else { return Ok(Self::Ids(String::new())) };
        match (from.strip_prefix('i'), from.strip_prefix('w').and_then(|from| from.split_once(' '))) {
            (Some(user), _) => Ok(Self::Ids(user.to_owned())),
            (_, Some((word, user))) => Ok(Self::Words(word.to_owned(), user.to_owned())),
            _ => Err(bad_cursor().into()),
        }
    }
}

pub(super) async fn list(call: AdminRequest<(), PeopleQuery>) -> Result<Json<Page<PersonState>>> {
    let PeopleQuery { search, kind, from, limit } = call.query;
    let (limit, kind) = (page::limit(limit), kind.accounts());
    let now = call.app.engine().now_ms();
    let Some(search) = page::search(search.as_deref())? else {
        let after = from.unwrap_or_default();
        let page = call.app.engine().read(move |reader| {
            let accounts = reader.accounts_of_kind(kind, &after, limit + 1)?;
            let page = Page::cut(accounts, limit, |account| account.user.clone());
            person_page(reader, page, now)
        });
        return Ok(Json(page.await?));
    };
    let cursor = SearchCursor::parse(from.as_deref())?;
    let page = call.app.engine().read(move |reader| {
        let page = find(reader, &search, kind, &cursor, limit)?;
        person_page(reader, page, now)
    });
    Ok(Json(page.await?))
}

fn person_page(
    reader: &Reader<'_>,
    page: Page<Account>,
    now: u64,
) -> std::result::Result<Page<PersonState>, ReadError> {
    let entries = page.entries.into_iter().map(|account| state_of(reader, account, now));
    Ok(Page { entries: entries.collect::<std::result::Result<_, _>>()?, next: page.next })
}

/// Finds people whose user id starts with the search term, then those with a matching word in the display name.
fn find(
    reader: &Reader<'_>,
    search: &str,
    kind: AccountKind,
    cursor: &SearchCursor,
    limit: usize,
) -> std::result::Result<Page<Account>, ReadError> {
    // Only the local part of a user id is searched.
    let name = search.strip_prefix('@').unwrap_or(search).split(':').next().unwrap_or_default();
    let prefix = format!("@{name}");
    let (mut page, after) = match cursor {
        SearchCursor::Ids(user) => {
            let page = by_id(reader, &prefix, kind, user, limit)?;
            if page.next.is_some() {
                return Ok(page);
            }
            (page, (String::new(), String::new()))
        }
        SearchCursor::Words(word, user) => {
            (Page { entries: Vec::new(), next: None }, (word.clone(), user.clone()))
        }
    };
    let wanted = words(name);
    // The longest word has the fewest matches.
    let Some(longest) = wanted.iter().max_by_key(|word| word.len()) else { return Ok(page) };
    let found = reader.people_after(longest, (&after.0, &after.1), SCANNED_MAX)?;
    let (examined, mut last) = (found.len(), None);
    for (word, user) in found {
        if page.entries.len() == limit {
            page.next = last.or_else(|| Some("w ".to_owned()));
            return Ok(page);
        }
        last = Some(format!("w{word} {user}"));
        // They were found by user id.
        if user.starts_with(&prefix) || !has_words(reader, &user, &wanted)? {
            continue;
        }
        page.entries.extend(reader.account(&user)?.filter(|account| kind.matches(account)));
    }
    page.next = last.filter(|_| examined == SCANNED_MAX);
    Ok(page)
}

fn by_id(
    reader: &Reader<'_>,
    prefix: &str,
    kind: AccountKind,
    after: &str,
    limit: usize,
) -> std::result::Result<Page<Account>, ReadError> {
    let found = reader.accounts_with_prefix(prefix, after, SCANNED_MAX)?;
    let (examined, mut last) = (found.len(), None);
    let mut page = Page { entries: Vec::new(), next: None };
    for account in found {
        if page.entries.len() == limit {
            page.next = last;
            return Ok(page);
        }
        last = Some(format!("i{}", account.user));
        if kind.matches(&account) {
            page.entries.push(account);
        }
    }
    page.next = last.filter(|_| examined == SCANNED_MAX);
    Ok(page)
}

/// Returns true if each of the words is the beginning of a word in the person's name.
fn has_words(reader: &Reader<'_>, user: &str, wanted: &[String]) -> std::result::Result<bool, ReadError> {
    if wanted.len() == 1 {
        return Ok(true);
    }
    let words = reader.words_of(user)?;
    Ok(wanted.iter().all(|wanted| words.iter().any(|word| word.starts_with(wanted.as_str()))))
}
