//! Writes an export. The same data always results in the same bytes.

use std::{
    collections::BTreeSet,
    fs::File,
    io::{BufWriter, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
};

use alphorn_domain::prune;
use alphorn_engine::view::EventHead;
use alphorn_media::MediaId;
use alphorn_model::{RoomVersionId, fact::Placement};
use alphorn_store::{Purge, Reader, RoomRow};
use serde::Serialize;

use super::{
    accounts::{self, id},
    layout::{
        self, ACCOUNTS, CONTENTS, FILES, FORMAT, GROUPS, MANIFEST, Manifest, ROOMS, SCIM_USERS, SIGNING_KEY,
    },
};
use crate::queries::Queries as _;
use crate::{
    Error, Report, Result, Source,
    destination::{Event, Group, MediaFile, Room, event_fact},
    source::PAGE,
};

const WITHOUT_FACTORS: &str =
    "Passkeys and second factors are not exported; after an import, the password is enough for";

/// A file with one JSON document in each line.
struct LineWriter {
    path: PathBuf,
    file: BufWriter<File>,
}

/// Creates a file that only its owner can read.
fn create(path: &Path) -> Result<File> {
    let folder = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    let file = folder.and_then(|()| File::options().write(true).create_new(true).mode(0o600).open(path));
    file.map_err(Error::writing(path.display()))
}

impl LineWriter {
    fn create(path: PathBuf) -> Result<Self> {
        Ok(Self { file: BufWriter::new(create(&path)?), path })
    }

    fn write(&mut self, value: &impl Serialize) -> Result<()> {
        // JSON that is stored as clients sent it can have line breaks between its tokens.
        let line = serde_json::to_string(value)?.replace(['\n', '\r'], " ");
        writeln!(self.file, "{line}").map_err(Error::writing(self.path.display()))
    }

    fn finish(mut self) -> Result<()> {
        self.file
            .flush()
            .and_then(|()| self.file.get_ref().sync_all())
            .map_err(Error::writing(self.path.display()))
    }
}

/// Writes accounts, rooms, groups, files and the signing key to an empty folder.
///
/// # Errors
/// If the store cannot be read, or the folder cannot be written.
pub async fn export(source: &Source<'_>, signing_key: &str, folder: &Path) -> Result<Report> {
    let mut report = Report::default();
    let mut accounts = LineWriter::create(folder.join(ACCOUNTS))?;
    let mut contents = LineWriter::create(folder.join(CONTENTS))?;
    let mut scim = LineWriter::create(folder.join(SCIM_USERS))?;
    source.each_account(|reader, account| {
        report.count("accounts", 1);
        if !reader.factors(&account.user)?.is_empty() {
            report.note(WITHOUT_FACTORS, &account.user);
        }
        accounts.write(&accounts::read(reader, source.signer, &account)?)?;
        scim.write(&accounts::scim_user(reader, &account)?)?;
        accounts::each_content(reader, &account.user, &mut |content| contents.write(&content))
    })?;
    let mut rooms = LineWriter::create(folder.join(ROOMS))?;
    for (index, room) in source.rooms()?.iter().enumerate() {
        report.count("rooms", 1);
        rooms.write(&source.read(|reader| describe(reader, room))?)?;
        report.count("events", write_events(source, room, folder.join(layout::events_of(index + 1)))?);
    }
    source.read(|reader| write_groups(reader, folder, &mut report))?;
    write_files(source, folder, &mut report).await?;
    let mut key = LineWriter::create(folder.join(SIGNING_KEY))?;
    key.file.write_all(signing_key.as_bytes()).map_err(Error::writing(SIGNING_KEY))?;
    [accounts, contents, scim, rooms, key].into_iter().try_for_each(LineWriter::finish)?;
    let mut manifest = LineWriter::create(folder.join(MANIFEST))?;
    manifest.write(&Manifest { format: FORMAT, server_name: source.signer.server_name().to_string() })?;
    manifest.finish()?;
    Ok(report)
}

fn describe(reader: &Reader<'_>, room: &RoomRow) -> Result<Room> {
    let mut aliases = Vec::new();
    for alias in reader.aliases_of(&room.room_id)? {
        if let Some((_, creator)) = reader.alias(&alias)? {
            aliases.push((id(&alias)?, id(&creator)?));
        }
    }
    Ok(Room {
        room_id: id(&room.room_id)?,
        version: room.version.clone(),
        public: room.public,
        closed: room.closed,
        remove_members: reader.is_room_emptied(room.nid)?,
        aliases,
    })
}

/// Writes the events of a room, without the contents of deleted ones. Returns their number.
fn write_events(source: &Source<'_>, room: &RoomRow, path: PathBuf) -> Result<usize> {
    let rules = id::<RoomVersionId>(&room.version)?.rules();
    let rules = rules.ok_or_else(|| Error::Input(format!("{} has an unsupported version", room.room_id)))?;
    let (mut lines, mut count) = (LineWriter::create(path)?, 0);
    source.each_event(room, |reader, event| {
        let Some((fact, time)) = event_fact(reader, event.position)? else { return Ok(()) };
        // An import continues the room from its last event, and nothing may follow the redaction of somebody who has left.
        if fact.placement == Placement::Missed
            && EventHead::parse(&event).is_ok_and(|head| head.is_redaction())
        {
            return Ok(());
        }
        let pdu = if event.redacted_by.is_some() { prune(&event.pdu, &rules)? } else { event.pdu };
        count += 1;
        lines.write(&Event { event_id: event.event_id, time, pdu, resolved: fact.resolved })
    })?;
    lines.finish().map(|()| count)
}

fn write_groups(reader: &Reader<'_>, folder: &Path, report: &mut Report) -> Result<()> {
    let (mut lines, all) = (LineWriter::create(folder.join(GROUPS))?, u32::MAX as usize);
    for group in reader.groups_after("", "", all)? {
        let mut local = Vec::new();
        for user in reader.group_members(&group.id, "", all)? {
            local.extend(reader.account(&user)?.map(|account| account.user));
        }
        let members = local.iter().map(|user| id(user)).collect::<Result<_>>()?;
        let mut rooms = BTreeSet::new();
        for room in reader.group_rooms(&group.id)? {
            if reader.room(&room)?.is_some_and(|room| matches!(room.purge, Purge::None)) {
                rooms.insert(id(&room)?);
            }
        }
        let entry = reader.linked_group(&group.id)?.map(|linked| linked.entry);
        report.count("groups", 1);
        lines.write(&Group { id: group.id, name: group.name, members, rooms, entry })?;
    }
    lines.finish()
}

async fn write_files(source: &Source<'_>, folder: &Path, report: &mut Report) -> Result<()> {
    let (mut lines, mut after) = (LineWriter::create(folder.join(FILES))?, String::new());
    loop {
        let page = source.read(|reader| Ok(reader.media_after(&after, PAGE)?))?;
        let Some(last) = page.last() else { return lines.finish() };
        after.clone_from(&last.id);
        for file in
            page.into_iter().filter(|file| file.object.is_some() && !file.deleted && !file.is_remote())
        {
            let path = folder.join(layout::content_of(&file.id));
            if MediaId::parse(&file.id).is_err() || !source.copy_file(&file, || create(&path)).await? {
                report.note("Not exported: files that are missing", &file.id);
                continue;
            }
            File::open(&path).and_then(|file| file.sync_all()).map_err(Error::writing(path.display()))?;
            report.count("files", 1);
            lines.write(&MediaFile {
                user_id: id(&file.user)?,
                id: file.id,
                created_at: file.created_at,
                content_type: file.content_type,
                file_name: file.file_name,
                quarantined: file.quarantined,
                sha256: file.sha256,
            })?;
        }
    }
}
