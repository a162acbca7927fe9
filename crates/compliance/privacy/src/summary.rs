//! How much the server has about a person. It shows nothing of legal holds, because the person can read it.

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Refusal, TimestampMs,
    data_map::{Category, Description},
};
use alphorn_store::{Account, Reader};
use schemars::JsonSchema;
use serde::Serialize;

/// What the server has about a person.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Summary {
    /// The user id.
    pub user_id: String,
    /// The name in the profile.
    pub display_name: Option<String>,
    /// When the account was created, in milliseconds since the Unix epoch.
    pub created_at_ms: TimestampMs,
    /// The categories of the person file, including empty ones.
    pub categories: Vec<CategoryCount>,
    /// After how many days continuous backups no longer have what was deleted; `null` if the server makes none.
    pub backup_days: Option<u64>,
}

/// A category of a person file.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CategoryCount {
    /// The category.
    pub id: Category,
    /// The number of its entries in the person file. An entry remains when its content is removed.
    pub entries: u64,
    /// What is declared about it.
    #[serde(flatten)]
    pub description: Description,
}

/// Returns what the server has about a person.
///
/// # Errors
/// `M_NOT_FOUND` for an unknown account.
pub async fn summary(engine: &Engine, user: String) -> Result<Summary, Refusal> {
    engine.read(move |reader| Summary::read(reader, &user)).await
}

impl Summary {
    pub(crate) fn read(reader: &Reader<'_>, user: &str) -> Result<Self, ReadError> {
        let account = find_account(reader, user)?;
        let mut categories = Vec::new();
        for id in Category::ALL.into_iter().filter(|category| category.is_in_person_files()) {
            categories.push(CategoryCount {
                id,
                entries: reader.person_count(user, id)?,
                description: id.description(),
            });
        }
        let settings = reader.settings()?;
        Ok(Self {
            user_id: account.user,
            display_name: display_name(reader, user)?,
            created_at_ms: account.created_at,
            categories,
            backup_days: settings.get("backup_plan").and_then(|plan| plan["keep_days"].as_u64()),
        })
    }
}

pub(crate) fn find_account(reader: &Reader<'_>, user: &str) -> Result<Account, ReadError> {
    Ok(reader.account(user)?.ok_or_else(|| Refusal::not_found("account not found"))?)
}

pub(crate) fn display_name(reader: &Reader<'_>, user: &str) -> Result<Option<String>, ReadError> {
    Ok(reader.profile_field(user, "displayname")?.and_then(|name| serde_json::from_str(name.get()).ok()))
}
