//! Verifies a whole journal with nothing but its target and its public key.

use std::collections::HashMap;

use alphorn_object_storage::S3Access;
use alphorn_room_journal_format::{
    ChainEnd, FileContent, Hash, Hasher, HeadFile, Kind, PublicKey, Segment, timestamp,
};
use serde::Serialize;

use crate::{
    error::{JournalError, Result},
    objects::{HEADS, MARKER, Objects, file_name, head_name, segment_name, token_name},
};

/// What a valid journal has.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Verification {
    /// The number of heads.
    pub segments: u64,
    /// The number of segments that the server has disposed of.
    pub disposed: u64,
    /// The number of entries in the other segments.
    pub entries: u64,
    /// The number of their files.
    pub files: u64,
    /// The number of files that the server had lost before it could copy them.
    pub lost_files: u64,
    /// The number of heads without a timestamp.
    pub without_timestamp: u64,
    /// The hash of the last head.
    pub last_head: Option<Hash>,
}

/// Verifies every head, entry, file and timestamp of a journal. Only heads that are known from elsewhere, `expected`, show
/// that the end of the journal was not removed.
///
/// # Errors
/// For the first object that is missing or invalid, and if the target fails.
pub async fn verify(
    location: &str,
    access: Option<&S3Access>,
    key: PublicKey,
    mut expected: Vec<Hash>,
) -> Result<Verification> {
    let objects = Objects::new(location, access, key)?;
    objects.target.get(MARKER).await?.ok_or_else(|| JournalError::Missing(MARKER.to_owned()))?;
    let names = objects.target.list(HEADS).await?;
    let last = names.iter().filter_map(|name| name.split('.').next()?.parse::<u64>().ok()).max();
    let (mut found, mut ends) = (Verification::default(), HashMap::new());
    for number in 1..=last.unwrap_or(0) {
        let head = objects.head(number).await?.ok_or_else(|| JournalError::Missing(head_name(number)))?;
        check_order(&head, found.last_head, &mut ends)?;
        match objects.segment(number).await? {
            Some(segment) if segment.head == head => check_files(&objects, &segment, &mut found).await?,
            Some(_) => return Err(JournalError::invalid(&segment_name(number), "it has another head")),
            None => {
                objects.check_disposal(&head).await?;
                found.disposed += 1;
            }
        }
        let (name, hash) = (token_name(number), head.signed.hash());
        let token = objects.target.get(&name).await?.map(|token| timestamp::read(&token, &hash));
        let time = token.transpose().map_err(|error| JournalError::invalid(&name, error))?;
        found.without_timestamp += u64::from(time.is_none());
        (found.segments, found.last_head) = (number, Some(hash));
        expected.retain(|expected| *expected != hash);
    }
    expected.first().map_or(Ok(found), |head| Err(JournalError::Missing(format!("the head {head}"))))
}

/// Checks that a head follows the previous one, and continues each of its chains.
fn check_order(head: &HeadFile, previous: Option<Hash>, ends: &mut HashMap<String, ChainEnd>) -> Result<()> {
    let name = head_name(head.head.number);
    if head.head.previous != previous {
        return Err(JournalError::invalid(&name, "it does not follow the previous head"));
    }
    for part in &head.summary.parts {
        if !part.follows(&ends.insert(part.chain.clone(), part.end()).unwrap_or_default()) {
            return Err(JournalError::invalid(
                &name,
                format!("it does not continue the chain {}", part.chain),
            ));
        }
    }
    Ok(())
}

async fn check_files(objects: &Objects, segment: &Segment, found: &mut Verification) -> Result<()> {
    let number = segment.head.head.number;
    found.entries += segment.head.head.entries;
    for (entry, content) in segment.entries() {
        if entry.kind != Kind::File {
            continue;
        }
        let file = FileContent::parse(content)?;
        if file.is_lost {
            found.lost_files += 1;
            continue;
        }
        let (sha256, mut hasher) = (file.sha256.parse::<Hash>()?, Hasher::default());
        for part in 0..file.parts() {
            let name = file_name(number, &sha256, part);
            hasher.update(
                &objects.target.get(&name).await?.ok_or_else(|| JournalError::Missing(name.clone()))?,
            );
        }
        if hasher.finish() != sha256 {
            return Err(JournalError::invalid(
                &file_name(number, &sha256, 0),
                "the file does not match its hash",
            ));
        }
        found.files += 1;
    }
    Ok(())
}
