//! The emergency folder: which items a person receives, and which devices have them.
//!
//! Each person's folder has a version, which is a hash of their items. A device reports the version that it has stored, so a change for one
//! site leaves the devices of the others current. See `docs/decisions/0143-devices-store-an-emergency-folder.md`.

pub(crate) mod publishing;

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_model::{
    TimestampMs,
    alert::Target,
    folder::{FolderCopy, FolderFile, FolderItem, OfflineProblem},
    work_profile::{DEPARTMENT, ROLE, SITE},
};
use alphorn_store::{MediaRow, Reader, sql::from_json};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    audience::resolve,
    link::{ID_CHARS, short_hash},
    people::Person,
    service::Alerts,
};

const NAMES_MAX: usize = 100;

/// An item as it is published.
#[derive(Serialize, JsonSchema)]
pub(crate) struct PublishedItem {
    pub(crate) id: String,
    pub(crate) item: FolderItem,
    pub(crate) published_at: TimestampMs,
    /// The size of its file.
    pub(crate) size_bytes: u64,
    /// Whether its file was deleted or quarantined on the server.
    pub(crate) file_missing: bool,
    /// Set if another site has published it.
    #[serde(skip_serializing_if = "Option::is_none")]
    origin: Option<ItemOrigin>,
}

/// The site that has published an item.
#[derive(Serialize, JsonSchema)]
struct ItemOrigin {
    /// The name that people see.
    name: String,
    /// When that site last confirmed this site's copy.
    copied_at: TimestampMs,
}

/// Returns the items of all audiences, and then those that other sites have published for everybody.
pub(crate) fn with_copied_items(
    reader: &Reader<'_>,
    alerts: &Alerts,
) -> Result<Vec<PublishedItem>, ReadError> {
    let mut items = all_items(reader)?;
    for (server, (copy, copied_at)) in alerts.settings.copies.all() {
        items.extend(copy.folder.iter().map(|(id, copied)| PublishedItem {
            id: format!("{server} {id}"),
            item: copied.item.clone(),
            published_at: copied.published_at,
            size_bytes: copied.size_bytes,
            file_missing: false,
            origin: Some(ItemOrigin { name: alerts.name_of_site(&server), copied_at }),
        }));
    }
    Ok(items)
}

fn media_id(file: &FolderFile) -> &str {
    file.url.rsplit('/').next().unwrap_or_default()
}

/// Returns the upload of a file, if it can be downloaded.
fn upload_of(reader: &Reader<'_>, file: &FolderFile) -> Result<Option<MediaRow>, ReadError> {
    Ok(reader
        .media_row(media_id(file))?
        .filter(|row| row.object.is_some() && !row.deleted && !row.quarantined))
}

/// Returns the items of all audiences.
pub(crate) fn all_items(reader: &Reader<'_>) -> Result<Vec<PublishedItem>, ReadError> {
    let sql = "SELECT id, published_at, item FROM folder_items ORDER BY id";
    let rows = reader.all(sql, [], |row| Ok((row.get(0)?, row.get(1)?, from_json::<FolderItem>(row, 2)?)))?;

    let mut items = Vec::new();
    for (id, published_at, item) in rows {
        let upload = item.file.as_ref().map(|file| upload_of(reader, file)).transpose()?.flatten();
        let file_missing = item.file.is_some() && upload.is_none();
        let size_bytes = upload.and_then(|upload| upload.size_bytes).unwrap_or(0);
        items.push(PublishedItem { id, item, published_at, size_bytes, file_missing, origin: None });
    }
    Ok(items)
}

/// The audiences to which a person belongs.
pub(crate) struct Audiences(Vec<Target>);

impl Audiences {
    pub(crate) fn of(reader: &Reader<'_>, user: &str) -> Result<Self, ReadError> {
        let field = |key| -> Result<Option<String>, ReadError> {
            Ok(reader.profile_field(user, key)?.and_then(|value| serde_json::from_str(value.get()).ok()))
        };

        let mut targets = vec![Target::Everybody];
        targets.extend(field(SITE)?.map(Target::Site));
        targets.extend(field(DEPARTMENT)?.map(Target::Department));
        targets.extend(field(ROLE)?.map(Target::Role));
        targets.extend(reader.groups_of(user)?.into_iter().map(|group| Target::Group(group.id)));
        Ok(Self(targets))
    }

    pub(crate) fn receive(&self, published: &PublishedItem) -> bool {
        published.item.audience.iter().any(|target| self.0.contains(target))
    }

    /// Returns the version of the person's folder.
    pub(crate) fn version(&self, items: &[PublishedItem]) -> String {
        let own = items.iter().filter(|published| self.receive(published));
        let marks =
            Vec::from_iter(own.map(|published| format!("{} {}", published.id, published.published_at)));
        short_hash(&marks.join(" "), ID_CHARS)
    }
}

/// Returns what a person's signed-in devices have reported, by device id.
pub(crate) fn copies(reader: &Reader<'_>, user: &str) -> Result<BTreeMap<String, FolderCopy>, ReadError> {
    let sql = "SELECT device, copy FROM folder_copies JOIN devices USING (user, device) WHERE user = ?1";
    Ok(reader.all(sql, [user], |row| Ok((row.get(0)?, from_json(row, 1)?)))?.into_iter().collect())
}

/// Who could open the folder without a server, by the last report of each device. Shared computers and other apps do not store it.
#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct FolderCoverage {
    items: usize,
    /// The titles of the items whose file is missing on the server.
    incomplete: Vec<String>,
    /// The people with an active account.
    people: u32,
    /// Those with the current version on at least one device.
    people_covered: u32,
    /// The first 100 of the others.
    uncovered: Vec<Person>,
    devices_current: u32,
    devices_outdated: u32,
    /// The devices that cannot work offline because they do not trust the certificate.
    devices_without_certificate: u32,
    /// Those that cannot because of their browser, or for lack of space.
    devices_unable: u32,
}

impl FolderCoverage {
    pub(crate) fn read(reader: &Reader<'_>, alerts: &Alerts) -> Result<Self, ReadError> {
        let items = with_copied_items(reader, alerts)?;
        let incomplete =
            items.iter().filter(|one| one.file_missing).map(|one| one.item.title.clone()).collect();
        let mut coverage = Self {
            items: items.iter().filter(|one| one.origin.is_none()).count(),
            incomplete,
            ..Self::default()
        };

        for user in resolve(reader, &[Target::Everybody], alerts.engine.now_ms())? {
            let version = Some(Audiences::of(reader, &user)?.version(&items));
            let current_before = coverage.devices_current;
            for copy in copies(reader, &user)?.into_values() {
                *match copy.problem {
                    Some(OfflineProblem::Certificate) => &mut coverage.devices_without_certificate,
                    Some(_) => &mut coverage.devices_unable,
                    None if copy.version == version => &mut coverage.devices_current,
                    None => &mut coverage.devices_outdated,
                } += 1;
            }

            coverage.people += 1;
            if coverage.devices_current > current_before {
                coverage.people_covered += 1;
            } else if coverage.uncovered.len() < NAMES_MAX {
                coverage.uncovered.push(Person::find(reader, &user)?);
            }
        }
        Ok(coverage)
    }
}
