//! What records managers and auditors see of the archive.

use std::{cmp::Reverse, collections::BTreeMap};

use alphorn_archive_tables::{ARCHIVE_BACKUP_VERSION, prelude::*};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{Fact, Position, Refusal, TimestampMs, fact::RoomFact};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::queries::Queries as _;
use crate::{
    SILENCE_MS,
    completeness::{Origin, original_event},
    earlier::{self, EarlierMessages},
    find_archive,
    review::{SupervisionStatus, supervision_status},
    shares::{ShareStatus, share_status},
};

/// The latest messages without a key that are listed.
const GAPS_LISTED_MAX: usize = 500;

/// The rooms of a class that are examined for the archive's membership.
const ROOMS_COUNTED_MAX: u64 = 10_000;

/// The state of the sealed archive.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct ArchiveStatus {
    /// The archive, or null if none is installed.
    archive: Option<InstalledArchive>,
    /// The classes that are archived, or were.
    classes: Vec<ClassCompleteness>,
    /// The latest 500 messages without a key, grouped by device and room, newest first.
    gaps: Vec<GapGroup>,
    /// Up to 100 rooms with encrypted messages from before they were archived, starting with those that lack the most keys.
    earlier: Vec<EarlierMessages>,
    /// The supervision, or null if the server has no supervisor.
    supervision: Option<SupervisionStatus>,
}

/// The archive's key and archivers.
#[derive(Debug, Serialize, JsonSchema)]
struct InstalledArchive {
    /// The archive's account.
    user_id: String,
    /// Identifies the result of the key ceremony. The ceremony and the shares show the same text.
    fingerprint: String,
    /// The number of officers who can open the archive together.
    officers_needed: u8,
    /// The shares of the key.
    shares: Vec<ShareStatus>,
    /// The keys that the archive had before, starting with the latest. The current key opens what they have sealed.
    earlier_keys: Vec<ReplacedKey>,
    /// Whether more shares were proved in the last year than are needed.
    has_spare_share: bool,
    /// The archivers, starting with the one that was seen last.
    archivers: Vec<ArchiverStatus>,
    /// Whether no archiver has made a request for 15 minutes.
    is_archiver_silent: bool,
    /// The number of sealed room keys.
    keys: u64,
}

/// A key that was replaced. Its shares still open what was sealed with it.
#[derive(Debug, Serialize, JsonSchema)]
struct ReplacedKey {
    /// The fingerprint that its shares show.
    fingerprint: String,
    /// When the ceremony that replaced it was held.
    replaced_at_ms: TimestampMs,
}

/// A device of the archive.
#[derive(Debug, Serialize, JsonSchema)]
struct ArchiverStatus {
    /// The device id.
    device_id: String,
    /// Its last request, to five minutes.
    seen_at_ms: TimestampMs,
}

/// How many encrypted messages of a class could be opened. Messages are counted within a minute.
#[derive(Debug, Serialize, JsonSchema)]
struct ClassCompleteness {
    /// The id of the class.
    class_id: String,
    /// Its name.
    name: String,
    /// Whether it is archived now.
    is_archived: bool,
    /// The encrypted messages that were sent while it was archived.
    messages: u64,
    /// Those whose key is not in the archive.
    missing: u64,
    /// Its rooms that accept no messages, because the archive could not join them.
    rooms_without_archive: u64,
}

/// Messages of one device in one room that lack a key.
#[derive(Debug, Serialize, JsonSchema)]
struct GapGroup {
    /// The sender.
    sender: String,
    /// The sender's device, if it is known.
    device_id: Option<String>,
    /// The name that the device has now.
    device_name: Option<String>,
    /// The room.
    room_id: String,
    /// The number of messages.
    messages: u64,
    /// When the latest one was sent.
    last_sent_at_ms: TimestampMs,
}

pub(crate) fn is_archiver_silent(reader: &Reader<'_>, now: TimestampMs) -> Result<bool, ReadError> {
    Ok(reader.archivers()?.iter().all(|archiver| now.saturating_sub(archiver.seen_at) > SILENCE_MS))
}

/// Returns the state of the archive. The caller checks who may see it.
///
/// # Errors
/// If the store fails.
pub async fn status(engine: &Engine) -> Result<ArchiveStatus, Refusal> {
    let now = engine.now_ms();
    let status = engine.read(move |reader| {
        let Some((setup, manifest)) = find_archive(reader)? else { return Ok(ArchiveStatus::default()) };
        let shares = share_status(reader, &manifest, now)?;
        let archivers = reader.archivers()?.into_iter();
        let earlier_keys = manifest.earlier_keys.iter().rev();
        let archive = InstalledArchive {
            earlier_keys: earlier_keys
                .map(|key| ReplacedKey {
                    fingerprint: key.fingerprint.clone(),
                    replaced_at_ms: key.replaced_ms,
                })
                .collect(),
            fingerprint: manifest.fingerprint(),
            officers_needed: manifest.threshold,
            has_spare_share: shares.iter().filter(|share| share.is_current).count()
                > usize::from(manifest.threshold),
            shares,
            archivers: archivers
                .map(|seen| ArchiverStatus { device_id: seen.device, seen_at_ms: seen.seen_at })
                .collect(),
            is_archiver_silent: is_archiver_silent(reader, now)?,
            keys: reader
                .backup(&setup.user_id, Some(ARCHIVE_BACKUP_VERSION))?
                .map_or(0, |backup| backup.count),
            user_id: setup.user_id,
        };
        let supervision = supervision_status(reader, None, now)?;
        Ok(ArchiveStatus {
            archive: Some(archive),
            classes: classes(reader)?,
            gaps: gaps(reader)?,
            earlier: earlier::list(reader)?,
            supervision,
        })
    });
    status.await
}

fn classes(reader: &Reader<'_>) -> Result<Vec<ClassCompleteness>, ReadError> {
    let (counts, mut classes) = (reader.archive_counts()?, Vec::new());
    for stored in reader.classes()? {
        let (count, is_archived) =
            (counts.iter().find(|count| count.class == stored.id), !stored.class.archive.is_none());
        if count.is_none() && !is_archived {
            continue;
        }
        classes.push(ClassCompleteness {
            rooms_without_archive: match is_archived {
                true => reader.rooms_without_archive(&stored.id, ROOMS_COUNTED_MAX)?,
                false => 0,
            },
            class_id: stored.id,
            name: stored.class.name,
            is_archived,
            messages: count.map_or(0, |count| count.messages),
            missing: count.map_or(0, |count| count.missing),
        });
    }
    Ok(classes)
}

fn gaps(reader: &Reader<'_>) -> Result<Vec<GapGroup>, ReadError> {
    let mut groups = BTreeMap::<(Origin, String), (u64, TimestampMs)>::new();
    for gap in reader.key_gaps(Position(i64::MAX), GAPS_LISTED_MAX)? {
        let Some(record) = reader.record(gap.position.seq())? else { continue };
        let Some(Fact::Room(RoomFact::Event(fact))) = record.facts.get(gap.position.index()) else {
            continue;
        };
        groups.entry((Origin::of(fact, &original_event(fact)), gap.room)).or_insert((0, record.time)).0 += 1;
    }
    let mut gaps = Vec::new();
    for ((Origin { sender, device: device_id }, room_id), (messages, last_sent_at_ms)) in groups {
        let device = device_id.as_ref().map(|id| reader.device(&sender, id)).transpose()?.flatten();
        let device_name = device.and_then(|device| device.display_name);
        gaps.push(GapGroup { sender, device_id, device_name, room_id, messages, last_sent_at_ms });
    }
    gaps.sort_by_key(|group| Reverse(group.last_sent_at_ms));
    Ok(gaps)
}
