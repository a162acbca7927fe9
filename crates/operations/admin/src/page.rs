//! Pagination of lists.

use alphorn_http::Result;
use alphorn_model::Refusal;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The default number of entries on a page.
const PAGE: usize = 50;

/// The maximum number of entries on a page.
const PAGE_MAX: usize = 200;

/// The maximum number of entries that a search examines for one page.
pub(crate) const SCANNED_MAX: usize = 1_000;

/// The maximum length of a search term in bytes.
const SEARCH_BYTES_MAX: usize = 255;

/// The requested page.
#[derive(Debug, Default, Deserialize, JsonSchema)]
pub(crate) struct Paging {
    /// `next` of the previous page.
    pub(crate) from: Option<String>,
    /// Maximum number of entries, from 1 to 200. Default: 50.
    pub(crate) limit: Option<usize>,
}

/// Returns the number of entries on a page.
pub(crate) fn limit(wanted: Option<usize>) -> usize {
    wanted.unwrap_or(PAGE).clamp(1, PAGE_MAX)
}

/// A page of a list.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "{T}Page")]
pub(crate) struct Page<T> {
    /// The entries.
    pub(crate) entries: Vec<T>,
    /// The `from` of the next page, or null if this is the last page.
    pub(crate) next: Option<String>,
}

impl<T> Page<T> {
    /// Creates a page from up to `limit` + 1 entries. An additional entry shows that there is a next page.
    pub(crate) fn cut(mut entries: Vec<T>, limit: usize, name: impl Fn(&T) -> String) -> Self {
        let more = entries.len() > limit;
        entries.truncate(limit);
        let next = entries.last().filter(|_| more).map(name);
        Self { entries, next }
    }
}

/// Normalises a search term.
pub(crate) fn search(text: Option<&str>) -> Result<Option<String>> {
    let text = text.unwrap_or_default().trim();
    if text.len() > SEARCH_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("`search` exceeds {SEARCH_BYTES_MAX} bytes")).into());
    }
    Ok(Some(text.to_lowercase()).filter(|text| !text.is_empty()))
}

/// The refusal of an invalid `from`.
pub(crate) fn bad_cursor() -> Refusal {
    Refusal::invalid_param("invalid `from` token")
}
