//! Reads what an import needs from Synapse's configuration.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use serde_json::{Map, Value};

use super::database::Location;
use crate::{Error, Result};

/// The settings of a Synapse homeserver.
pub struct SynapseConfig {
    /// The server name.
    pub server_name: String,
    /// The current signing key, as a line of its file.
    pub signing_key: String,
    /// The folder with uploaded files.
    pub media_store: PathBuf,
    pub(super) database: Location,
    pub(super) pepper: String,
    /// The issuers of OpenID providers, by the names that they have in the database.
    pub(super) issuers: BTreeMap<String, String>,
    pub(super) authentication: Authentication,
    pub(super) enforces_retention: bool,
    pub(super) expires_accounts: bool,
}

/// What Synapse checks when somebody signs in. Its database keeps the passwords and tokens of earlier times.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Authentication {
    /// The passwords in its database.
    Passwords,
    /// Only single sign-on or a directory. The sessions are its own.
    Provider,
    /// Nothing: Matrix Authentication Service has the passwords and the sessions.
    Delegated,
}

impl SynapseConfig {
    /// Reads files and folders as Synapse does: later sections replace earlier ones. Relative paths start at the first
    /// file. `database` replaces the configured one: a file of SQLite, or a URL of PostgreSQL.
    ///
    /// # Errors
    /// If a file cannot be read, or a required setting is missing.
    pub fn read(paths: &[PathBuf], database: Option<&str>) -> Result<Self> {
        let files = yaml_files(paths)?;
        let folder = files.first().and_then(|file| file.parent()).unwrap_or_else(|| Path::new("."));
        let mut sections = Map::new();
        for file in &files {
            let parsed: Option<Map<String, Value>> =
                serde_saphyr::from_str(&read(file)?).map_err(|error| {
                    // The further lines quote the file, which contains secrets.
                    let reason = error.to_string().lines().next().unwrap_or_default().to_owned();
                    Error::Input(format!("{} is not valid YAML: {reason}", file.display()))
                })?;
            sections.extend(parsed.unwrap_or_default());
        }
        let config = Value::Object(sections);
        let server_name = text(&config["server_name"]).ok_or_else(|| {
            Error::Input(
                "Synapse's configuration has no `server_name`: name all of its files and folders".to_owned(),
            )
        })?;
        let key_file =
            text(&config["signing_key_path"]).unwrap_or_else(|| format!("{server_name}.signing.key"));
        let keys = text(&config["signing_key"]).map_or_else(|| read(&folder.join(key_file)), Ok)?;
        Ok(Self {
            signing_key: format!("{}\n", keys.trim().lines().next().unwrap_or_default()),
            media_store: folder
                .join(text(&config["media_store_path"]).unwrap_or_else(|| "media_store".to_owned())),
            database: match database {
                Some(url) if url.starts_with("postgres://") || url.starts_with("postgresql://") => {
                    Location::Postgres(Box::new(
                        url.parse().map_err(Error::input("invalid URL of the database"))?,
                    ))
                }
                Some(file) => Location::Sqlite(file.into()),
                None => location(&config["database"], folder)?,
            },
            pepper: text(&config["password_config"]["pepper"]).unwrap_or_default(),
            issuers: issuers(&config),
            authentication: authentication(&config),
            expires_accounts: is_on(&config["account_validity"]),
            enforces_retention: is_on(&config["retention"]),
            server_name,
        })
    }
}

fn is_on(section: &Value) -> bool {
    section["enabled"] == true
}

fn authentication(config: &Value) -> Authentication {
    let is_unchanged = |name: &str| config["password_config"].get(name).is_none_or(|value| value == true);
    if is_on(&config["matrix_authentication_service"]) || is_on(&config["experimental_features"]["msc3861"]) {
        Authentication::Delegated
    } else if is_unchanged("enabled") && is_unchanged("localdb_enabled") {
        Authentication::Passwords
    } else {
        Authentication::Provider
    }
}

fn read(file: &Path) -> Result<String> {
    std::fs::read_to_string(file).map_err(Error::input(format!("cannot read {}", file.display())))
}

fn yaml_files(paths: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for path in paths {
        if !path.is_dir() {
            files.push(path.clone());
            continue;
        }
        let entries =
            std::fs::read_dir(path).map_err(Error::input(format!("cannot read {}", path.display())))?;
        let mut found: Vec<_> = entries.flatten().map(|entry| entry.path()).collect();
        found.retain(|file| file.extension().is_some_and(|extension| extension == "yaml"));
        found.sort();
        files.extend(found);
    }
    Ok(files)
}

/// Returns a setting as text. Passwords and ports can be written as numbers.
fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned).or_else(|| value.as_number().map(ToString::to_string))
}

fn location(section: &Value, folder: &Path) -> Result<Location> {
    let argument = |name: &str| text(&section["args"][name]);
    if section["name"] != "psycopg2" {
        let missing = || Error::Input("Synapse's configuration names no database: use --database".to_owned());
        return Ok(Location::Sqlite(folder.join(argument("database").ok_or_else(missing)?)));
    }
    let mut postgres = tokio_postgres::Config::new();
    postgres.host(argument("host").unwrap_or_else(|| "/var/run/postgresql".to_owned()));
    postgres.port(argument("port").and_then(|port| port.parse().ok()).unwrap_or(5432));
    if let Some(user) = argument("user") {
        postgres.user(user);
    }
    if let Some(password) = argument("password") {
        postgres.password(password);
    }
    if let Some(name) = argument("dbname").or_else(|| argument("database")) {
        postgres.dbname(name);
    }
    if argument("sslmode").is_some_and(|mode| mode == "require" || mode.starts_with("verify")) {
        let message = "the import cannot connect to PostgreSQL with TLS: use --database with a local socket or a tunnel";
        return Err(Error::Input(message.to_owned()));
    }
    Ok(Location::Postgres(Box::new(postgres)))
}

/// Returns the providers whose users Synapse identifies by the claim `sub`, as this server does.
fn issuers(config: &Value) -> BTreeMap<String, String> {
    let providers = config["oidc_providers"].as_array().into_iter().flatten().chain([&config["oidc_config"]]);
    let issuer = |provider: &Value| {
        let mapping = &provider["user_mapping_provider"];
        let uses_subject = mapping["module"].is_null()
            && mapping["config"]["subject_template"].is_null()
            && text(&mapping["config"]["subject_claim"]).is_none_or(|claim| claim == "sub");
        let id = text(&provider["idp_id"]).filter(|id| id != "oidc");
        let name = id.map_or_else(|| "oidc".to_owned(), |id| format!("oidc-{id}"));
        Some((name, text(&provider["issuer"]).filter(|_| uses_subject)?))
    };
    providers.filter_map(issuer).collect()
}
