//! Validation of search requests.

use alphorn_http::filter::RoomEventFilter;
use alphorn_model::{Position, Refusal};
use alphorn_store::SearchKey;
use serde::Deserialize;

/// The default and maximum number of results in a response.
const LIMIT: u64 = 10;
const LIMIT_MAX: u64 = 50;

/// The default and maximum number of events before and after a result.
pub(super) const CONTEXT: usize = 5;
pub(super) const CONTEXT_MAX: usize = 20;

/// The maximum length of a search term in bytes.
const TERM_BYTES_MAX: usize = 1_024;

/// The maximum offset in a token. No search has more results.
const OFFSET_MAX: usize = 1 << 20;

#[derive(Deserialize)]
pub(super) struct Body {
    pub(super) search_categories: Categories,
}

#[derive(Deserialize)]
pub(super) struct Categories {
    #[serde(default)]
    pub(super) room_events: Option<Criteria>,
}

#[derive(Deserialize)]
pub(super) struct Criteria {
    pub(super) search_term: String,
    #[serde(default)]
    pub(super) keys: Option<Vec<String>>,
    #[serde(default)]
    pub(super) filter: RoomEventFilter,
    #[serde(default)]
    pub(super) order_by: Option<String>,
    #[serde(default)]
    pub(super) event_context: Option<Context>,
    #[serde(default)]
    pub(super) include_state: bool,
    #[serde(default)]
    pub(super) groupings: Groupings,
}

#[derive(Deserialize)]
pub(super) struct Context {
    #[serde(default)]
    pub(super) before_limit: Option<usize>,
    #[serde(default)]
    pub(super) after_limit: Option<usize>,
    #[serde(default)]
    pub(super) include_profile: bool,
}

#[derive(Deserialize, Default)]
pub(super) struct Groupings {
    #[serde(default)]
    pub(super) group_by: Vec<Group>,
}

#[derive(Deserialize)]
pub(super) struct Group {
    pub(super) key: String,
}

/// A validated search request.
pub(super) struct SearchQuery {
    pub(super) term: String,
    pub(super) keys: Vec<SearchKey>,
    pub(super) filter: RoomEventFilter,
    pub(super) recent: bool,
    pub(super) context: Option<Context>,
    pub(super) include_state: bool,
    pub(super) groups: Vec<String>,
    pub(super) start: Option<Start>,
    pub(super) limit: usize,
}

impl SearchQuery {
    pub(super) fn check(criteria: Criteria, next_batch: Option<&str>) -> Result<Self, Refusal> {
        if criteria.search_term.len() > TERM_BYTES_MAX {
            return Err(Refusal::invalid_param(format!("`search_term` exceeds {TERM_BYTES_MAX} bytes")));
        }
        let recent = match criteria.order_by.as_deref() {
            Some("recent") => true,
            None | Some("rank") => false,
            Some(other) => return Err(Refusal::invalid_param(format!("invalid `order_by` '{other}'"))),
        };
        let keys = match criteria.keys {
            None => SearchKey::ALL.to_vec(),
            Some(names) => names.iter().map(|name| key(name)).collect::<Result<_, _>>()?,
        };
        let groups: Vec<_> = criteria.groupings.group_by.into_iter().map(|group| group.key).collect();
        if let Some(other) = groups.iter().find(|group| !matches!(group.as_str(), "room_id" | "sender")) {
            return Err(Refusal::invalid_param(format!("invalid grouping key '{other}'")));
        }
        let limit = criteria.filter.event.limit.unwrap_or(LIMIT).clamp(1, LIMIT_MAX);
        Ok(Self {
            term: criteria.search_term,
            keys,
            filter: criteria.filter,
            recent,
            context: criteria.event_context,
            include_state: criteria.include_state,
            groups,
            start: next_batch
                .filter(|token| !token.is_empty())
                .map(|token| Start::parse(token, recent))
                .transpose()?,
            limit: usize::try_from(limit).unwrap_or(1),
        })
    }
}

fn key(name: &str) -> Result<SearchKey, Refusal> {
    match name {
        "content.body" => Ok(SearchKey::Body),
        "content.name" => Ok(SearchKey::Name),
        "content.topic" => Ok(SearchKey::Topic),
        other => Err(Refusal::invalid_param(format!("unsupported search key '{other}'"))),
    }
}

/// Where a page of results starts.
#[derive(Debug, Clone, Copy)]
pub(super) enum Start {
    /// Before this position, newest first. The second field is the total number of results.
    Before(Position, usize),
    /// After this number of results, best match first.
    After(usize),
}

impl Start {
    pub(super) fn parse(token: &str, recent: bool) -> Result<Self, Refusal> {
        let start = if recent {
            token
                .strip_prefix('s')
                .and_then(|token| token.split_once('-'))
                .and_then(|(at, count)| Some(Self::Before(Position(at.parse().ok()?), count.parse().ok()?)))
        } else {
            let count = token.strip_prefix('r').and_then(|number| number.parse().ok());
            count.filter(|count| *count <= OFFSET_MAX).map(Self::After)
        };
        start.ok_or_else(|| Refusal::invalid_param("invalid `next_batch` token"))
    }

    pub(super) fn token(self) -> String {
        match self {
            Self::Before(position, count) => format!("s{}-{count}", position.0),
            Self::After(count) => format!("r{count}"),
        }
    }
}
