//! Imports the export of another Alphorn server with the same name.

use std::{collections::BTreeSet, path::Path};

use super::layout::{
    self, ACCOUNTS, CONTENTS, FILES, FORMAT, GROUPS, MANIFEST, Manifest, ROOMS, SIGNING_KEY,
};
use crate::{
    Error, Result, Target,
    account::Account,
    archive::Archive,
    destination::{Group, MediaFile, Room, RoomWriter},
};

/// An export of Alphorn.
pub struct Export {
    /// The server name.
    pub server_name: String,
    /// The content of the signing key's file.
    pub signing_key: String,
    archive: Archive,
}

impl Export {
    /// Opens a folder, or a ZIP archive of its contents.
    ///
    /// # Errors
    /// If it is not a complete export, or has a newer format.
    pub async fn open(path: &Path) -> Result<Self> {
        let archive = Archive::open(path)?;
        let Some(Manifest { format, server_name }) = archive.json(MANIFEST).await? else {
            return Err(Error::Input(format!(
                "{} is not a complete export: it has no {MANIFEST}",
                path.display()
            )));
        };
        if format > FORMAT {
            return Err(Error::Input(format!(
                "the export has format {format}, but this version supports formats up to {FORMAT}: use a newer version \
                 of Alphorn"
            )));
        }
        let signing_key = String::from_utf8_lossy(&archive.read(SIGNING_KEY).await?).into_owned();
        Ok(Self { server_name, signing_key, archive })
    }

    /// Imports accounts, rooms, groups and files.
    ///
    /// # Errors
    /// If the export is damaged, an account of this server has the name of one of its users, or the log fails.
    pub async fn import(&self, target: &mut Target<'_>) -> Result<()> {
        let (mut lines, mut clashes) = (self.archive.lines(ACCOUNTS), Vec::new());
        while let Some(account) = lines.next::<Account>().await? {
            target.check_name(&account.user_id, &mut clashes)?;
        }
        Target::refuse_clashes(&clashes)?;
        let mut lines = self.archive.lines(ACCOUNTS);
        while let Some(account) = lines.next().await? {
            target.put_account(account).await?;
        }
        let (mut lines, mut number) = (self.archive.lines(ROOMS), 0);
        while let Some(room) = lines.next::<Room>().await? {
            number += 1;
            let mut writer = RoomWriter::open(target, room.room_id.clone())?;
            let mut events = self.archive.lines(&layout::events_of(number));
            while let Some(event) = events.next().await? {
                writer.add_event(target, &room.version, event).await?;
            }
            writer.finish(target, room).await?;
        }
        let (mut lines, mut ids) = (self.archive.lines(GROUPS), BTreeSet::new());
        while let Some(group) = lines.next::<Group>().await? {
            ids.insert(group.id);
        }
        // Deletions come first, because they free names.
        target.keep_groups(&ids).await?;
        let mut lines = self.archive.lines(GROUPS);
        while let Some(group) = lines.next().await? {
            target.put_group(group).await?;
        }
        let mut lines = self.archive.lines(CONTENTS);
        while let Some(contents) = lines.next().await? {
            target.put_contents(contents).await?;
        }
        let mut lines = self.archive.lines(FILES);
        while let Some(file) = lines.next::<MediaFile>().await? {
            let path = layout::content_of(&file.id);
            target.put_file(file, &self.archive, &path).await?;
        }
        Ok(())
    }
}
