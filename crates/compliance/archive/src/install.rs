//! Gives the server the public result of a key ceremony, and creates the archive's account.

use alphorn_archive_keys::{BACKUP_ALGORITHM, Manifest};
use alphorn_archive_tables::ARCHIVE_BACKUP_VERSION;
use alphorn_engine::Engine;
use alphorn_model::{
    Aggregate, Fact, OwnedUserId, Refusal, TimestampMs,
    alert::{Language, is_service},
    fact::{AccountFact, Actor, ArchiveFact, KeysFact},
};
use serde_json::json;

use crate::{conflict, find_archive, raw_json, require_archive, texts::Texts};

/// Marks the account as that of a program, which lists of people leave out.
const OWNER: &str = "io.alphorn.archive";

/// The choices of an installation. Only the manifest can be replaced afterwards.
#[derive(Debug, Clone)]
pub struct Installation {
    /// The content of `archive.json`.
    pub manifest: String,
    /// The archive's account, which must not exist.
    pub user: OwnedUserId,
    /// The language of its name and messages.
    pub language: Language,
    /// How long after a message its key must have arrived.
    pub grace_ms: TimestampMs,
}

/// Installs the archive. Repeating it with the same manifest changes nothing.
///
/// # Errors
/// `M_INVALID_PARAM` if the manifest is invalid, another one is installed, or somebody has the account's name.
pub async fn install(engine: &Engine, installation: Installation) -> Result<(), Refusal> {
    let manifest = Manifest::parse(installation.manifest.as_bytes())
        .map_err(|error| Refusal::invalid_param(error.to_string()))?;
    let (facts, user) = (facts(&installation, &manifest)?, installation.user.to_string());
    let admin = engine.admin(Actor::command_line());
    let action = admin.action("archive.install").on_target(&user).with("fingerprint", manifest.fingerprint());
    engine.read_barrier().await?;
    let decision =
        admin.execute(Aggregate::User(user.clone()), action, move |reader| match find_archive(reader)? {
            Some((_, installed)) if installed == manifest => Ok((Vec::new(), ())),
            Some(_) => Err(conflict(
                "another key is installed. To replace it, run `alphorn archive replace-key` with its officers, and give \
                 the new archive.json to the archiver",
            ).into()),
            None if reader.account(&user)?.is_some() || is_service(&user, &user) => Err(conflict(format!(
                "{user} exists already and is not the archive: choose another with --username"
            ))
            .into()),
            None => Ok((facts.clone(), ())),
        });
    decision.await
}

/// Creates the supervisor: the account with which the archiver reads supervised rooms. Repeating it changes nothing.
///
/// # Errors
/// If no archive is installed, another account is the supervisor, or somebody has the name.
pub async fn add_supervisor(engine: &Engine, user: OwnedUserId) -> Result<(), Refusal> {
    let (admin, user) = (engine.admin(Actor::command_line()), user.to_string());
    let action = admin.action("archive.add_supervisor").on_target(&user);
    engine.read_barrier().await?;
    let decision = admin.execute(Aggregate::User(user.clone()), action, move |reader| {
        let texts = Texts::of(require_archive(reader)?.0.language);
        match reader.supervisor_user()? {
            Some(installed) if installed == user => Ok((Vec::new(), ())),
            Some(installed) => Err(conflict(format!("{installed} is the supervisor already")).into()),
            None if reader.account(&user)?.is_some() || is_service(&user, &user) => {
                Err(conflict(format!("{user} exists already: choose another name with --username")).into())
            }
            None => {
                let [registered, named] = account_facts(texts.supervisor_name)?;
                let installed = ArchiveFact::SupervisorInstalled { notice: texts.supervised.to_owned() };
                Ok((vec![registered, named, Fact::Archive(installed)], ()))
            }
        }
    });
    decision.await
}

/// Creates an account without a password.
fn account_facts(name: &str) -> Result<[Fact; 2], Refusal> {
    let appservice = Some(OWNER.to_owned());
    Ok([
        Fact::Account(AccountFact::Registered {
            password_hash: None,
            admin: false,
            guest: false,
            appservice,
        }),
        Fact::Account(AccountFact::ProfileChanged {
            key: "displayname".to_owned(),
            value: Some(raw_json(&name)?),
        }),
    ])
}

fn facts(installation: &Installation, manifest: &Manifest) -> Result<Vec<Fact>, Refusal> {
    let texts = Texts::of(installation.language);
    let [registered, named] = account_facts(texts.name)?;
    Ok(vec![
        registered,
        named,
        Fact::Keys(KeysFact::BackupCreated {
            version: ARCHIVE_BACKUP_VERSION,
            algorithm: BACKUP_ALGORITHM.to_owned(),
            auth_data: raw_json(&json!({ "public_key": manifest.public_key }))?,
        }),
        Fact::Archive(ArchiveFact::Installed {
            manifest: raw_json(manifest)?,
            grace_ms: installation.grace_ms,
            language: installation.language,
            notice: texts.joined.replace("{officers}", &manifest.threshold.to_string()),
        }),
    ])
}
