//! Imports a Synapse homeserver with the same server name from its database and media store.

mod accounts;
mod config;
mod database;
mod push_rules;
mod rooms;

use alphorn_model::{OwnedUserId, UserId};

use crate::{Error, Result, Target, archive::Archive, destination::MediaFile};

use config::Authentication;
pub use config::SynapseConfig;
use database::{Database, Row};

/// The oldest version of Synapse's schema that has all columns that are read, and the newest one that was tested.
const SCHEMA_VERSION_MIN: i64 = 84;
const SCHEMA_VERSION_TESTED: i64 = 94;

/// Imports accounts, rooms and files. Rooms with members of other servers are imported only `with_federated_rooms`.
///
/// # Errors
/// If Synapse's data cannot be read, an account of this server has the name of one of its users, or the log fails.
pub async fn import(
    target: &mut Target<'_>,
    config: &SynapseConfig,
    with_federated_rooms: bool,
) -> Result<()> {
    let database = Database::open(&config.database).await?;
    let version = database.rows("SELECT version FROM schema_version", &[]).await?;
    let version = version.first().and_then(|row| row.integer("version")).unwrap_or(0);
    if version < SCHEMA_VERSION_MIN {
        return Err(Error::Input(format!(
            "the database has schema version {version}, but at least {SCHEMA_VERSION_MIN} is needed: upgrade Synapse first"
        )));
    }
    if version > SCHEMA_VERSION_TESTED {
        target
            .report
            .note("Check the result carefully: this version of Synapse's schema was not tested", version);
    }
    if config.authentication == Authentication::Delegated {
        let what = "Not imported: passwords and sessions, because another service has them; everybody must sign in again";
        target.report.note(what, "Matrix Authentication Service");
    }
    let (mut users, mut clashes) = (Users::default(), Vec::new());
    while let Some((user, _)) = users.next(&database).await? {
        target.check_name(&user, &mut clashes)?;
    }
    Target::refuse_clashes(&clashes)?;
    // Accounts come before rooms, so that nobody can register the name of a member after an interruption.
    let mut users = Users::default();
    while let Some((user, row)) = users.next(&database).await? {
        let account = accounts::read(&database, config, target, user, &row).await?;
        target.put_account(account).await?;
    }
    rooms::import(&database, config, target, with_federated_rooms).await?;
    let mut users = Users::default();
    while let Some((user, _)) = users.next(&database).await? {
        accounts::import_contents(&database, target, &user).await?;
    }
    // Files come last. Otherwise a redaction would delete one that a room which is imported later still uses.
    import_files(&database, config, target).await
}

/// Reads all users, page by page.
#[derive(Default)]
struct Users {
    page: std::vec::IntoIter<Row>,
    after: String,
}

impl Users {
    async fn next(&mut self, database: &Database) -> Result<Option<(OwnedUserId, Row)>> {
        if self.page.len() == 0 {
            let sql = "SELECT * FROM users WHERE name > $1 ORDER BY name LIMIT 500";
            self.page = database.rows(sql, &[self.after.as_str().into()]).await?.into_iter();
        }
        let Some(row) = self.page.next() else { return Ok(None) };
        self.after = row.text("name");
        let user =
            UserId::parse(&self.after).map_err(Error::input(format!("invalid user id {:?}", self.after)))?;
        Ok(Some((user, row)))
    }
}

async fn import_files(database: &Database, config: &SynapseConfig, target: &mut Target<'_>) -> Result<()> {
    let store = Archive::folder(&config.media_store.join("local_content"));
    let nobody =
        UserId::parse(format!("@_:{}", config.server_name)).map_err(Error::input("invalid server name"))?;
    let mut after = String::new();
    loop {
        let sql = "SELECT * FROM local_media_repository WHERE media_id > $1 AND url_cache IS NULL \
                   AND media_length IS NOT NULL ORDER BY media_id LIMIT 500";
        let rows = database.rows(sql, &[after.as_str().into()]).await?;
        if rows.is_empty() {
            return Ok(());
        }
        for row in rows {
            after = row.text("media_id");
            let path =
                [after.get(..2), after.get(2..4), after.get(4..)].map(Option::unwrap_or_default).join("/");
            let file = MediaFile {
                id: after.clone(),
                user_id: row.id("user_id").unwrap_or_else(|| nobody.clone()),
                created_at: row.time("created_ts").unwrap_or(0),
                content_type: row.optional("media_type"),
                file_name: row.optional("upload_name"),
                quarantined: row.optional("quarantined_by").is_some(),
                sha256: row.optional("sha256"),
            };
            target.put_file(file, &store, &path).await?;
        }
    }
}
