//! Publishes and withdraws items. Their files belong to the alert service, so that they remain when the uploader's account is deleted.

use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, Fact, OwnedUserId, Refusal,
    alert::Target,
    fact::{AlertSetupFact, MediaFact},
    folder::{FolderFile, FolderItem},
    form::{check_line, check_range},
};
use alphorn_store::Reader;

use super::{all_items, media_id, upload_of};
use crate::{
    access::{needs, require},
    audience::check_target,
    commands::{audit, conflict},
    plan::{TARGETS_MAX, check_id},
    principal::{Context, Principal},
};

const ITEMS_MAX: usize = 100;
const TITLE_CHARS_MAX: usize = 100;
const TEXT_CHARS_MAX: usize = 10_000;
const NAME_CHARS_MAX: usize = 255;
const FILE_BYTES_MAX: u64 = 10 << 20;
pub(crate) const FOLDER_BYTES_MAX: u64 = 50 << 20;

/// What every device can show by itself.
const FILE_TYPES: [&str; 5] = ["application/pdf", "image/png", "image/jpeg", "image/webp", "image/gif"];

/// A change of one item.
#[derive(Clone)]
pub(crate) struct Change {
    pub(crate) id: String,
    /// `None` withdraws it.
    pub(crate) item: Option<FolderItem>,
    /// The account of the alert service.
    pub(crate) service: OwnedUserId,
}

impl Change {
    pub(crate) async fn apply(self, principal: &Principal) -> Result<(), Refusal> {
        if let Some(file) = self.file().cloned() {
            let change = self.clone();
            let adoption =
                principal.change(Aggregate::Media(media_id(&file).to_owned()), move |reader, context| {
                    change.check(reader, context)?;
                    // A hold finds a file by its uploader.
                    if reader.media_removal(media_id(&file))?.object.is_none() {
                        return Ok(Vec::new());
                    }
                    let sha256 =
                        upload_of(reader, &file)?.filter(|row| !row.is_adopted()).and_then(|row| row.sha256);
                    Ok(Vec::from_iter(sha256.map(|sha256| {
                        Fact::Media(MediaFact::Adopted { owner: change.service.clone(), sha256 })
                    })))
                });
            adoption.await?;
        }

        let replaced =
            principal.decide(Aggregate::Server, move |reader, context| self.decide(reader, context));
        let Some(unused) = replaced.await? else { return Ok(()) };

        // The daily clean-up deletes the content.
        principal
            .change(Aggregate::Media(unused.clone()), move |reader, _| {
                Ok(reader.media_removal(&unused)?.facts)
            })
            .await
    }

    fn file(&self) -> Option<&FolderFile> {
        self.item.as_ref()?.file.as_ref()
    }

    /// Also returns the id of the file that is no longer needed.
    fn decide(
        &self,
        reader: &Reader<'_>,
        context: &Context,
    ) -> Result<(Vec<Fact>, Option<String>), ReadError> {
        self.check(reader, context)?;
        let before = all_items(reader)?.into_iter().find(|one| one.id == self.id).map(|one| one.item);
        if before == self.item {
            return Ok((Vec::new(), None));
        }

        let name =
            if self.item.is_some() { "alerts.publish_folder_item" } else { "alerts.withdraw_folder_item" };
        let title = self.item.as_ref().or(before.as_ref()).map(|item| item.title.clone());
        let fact =
            AlertSetupFact::FolderChanged { id: self.id.clone(), item: self.item.clone().map(Box::new) };
        let facts = vec![Fact::AlertSetup(fact), audit(context.action(name, &self.id).with("title", title))];

        let unused =
            before.and_then(|item| item.file).filter(|old| self.file().is_none_or(|new| new.url != old.url));
        Ok((facts, unused.map(|file| media_id(&file).to_owned())))
    }

    fn check(&self, reader: &Reader<'_>, context: &Context) -> Result<(), ReadError> {
        require(context.access.can_publish(), needs::PUBLISHER)?;
        check_id(&self.id)?;
        let Some(item) = &self.item else { return Ok(()) };
        check_item(reader, &context.access.user, item)?;

        let mut others = all_items(reader)?;
        let published = others.iter().find(|one| one.id == self.id).and_then(|one| one.item.file.clone());
        others.retain(|other| other.id != self.id);
        if others.len() >= ITEMS_MAX {
            return Err(conflict(&format!("the folder has {ITEMS_MAX} items already")).into());
        }

        let Some(file) = item.file.as_ref().filter(|_| item.file != published) else { return Ok(()) };
        if others.iter().filter_map(|other| other.item.file.as_ref()).any(|other| other.url == file.url) {
            return Err(conflict("another item has this file: upload it again").into());
        }
        let size_bytes = self.check_file(reader, &context.access.user, file)?;
        if others.iter().map(|other| other.size_bytes).sum::<u64>() + size_bytes > FOLDER_BYTES_MAX {
            return Err(conflict(&format!("the folder would exceed {} MiB", FOLDER_BYTES_MAX >> 20)).into());
        }
        Ok(())
    }

    /// Returns its size.
    fn check_file(&self, reader: &Reader<'_>, user: &str, file: &FolderFile) -> Result<u64, ReadError> {
        check_line("the name of the file", &file.name, 1..=NAME_CHARS_MAX)?;
        let is_local = file.url == format!("mxc://{}/{}", self.service.server_name(), media_id(file));
        let upload = upload_of(reader, file)?
            .filter(|row| is_local && [user, self.service.as_str()].contains(&&*row.user));
        let upload = upload
            .ok_or_else(|| Refusal::invalid_param("the file is not one of your uploads: upload it again"))?;

        if !FILE_TYPES.contains(&upload.content_type.as_deref().unwrap_or_default()) {
            return Err(Refusal::invalid_param(
                "the file must be a PDF or a picture (PNG, JPEG, WebP or GIF)",
            )
            .into());
        }
        let size_bytes = upload.size_bytes.unwrap_or(0);
        check_range("the size of the file in bytes", size_bytes, 1..=FILE_BYTES_MAX)?;
        Ok(size_bytes)
    }
}

fn check_item(reader: &Reader<'_>, user: &str, item: &FolderItem) -> Result<(), ReadError> {
    check_line("the title", &item.title, 1..=TITLE_CHARS_MAX)?;
    let text = item.text.replace(char::is_whitespace, " ");
    check_line("the text", &text, usize::from(item.file.is_none())..=TEXT_CHARS_MAX)?;

    check_range("the number of audiences", item.audience.len(), 1..=TARGETS_MAX)?;
    for target in &item.audience {
        if !matches!(
            target,
            Target::Everybody | Target::Site(_) | Target::Department(_) | Target::Role(_) | Target::Group(_)
        ) {
            return Err(Refusal::invalid_param(
                "an item is for everybody, or for sites, departments, roles and groups",
            )
            .into());
        }
        check_target(reader, user, target)?;
    }
    Ok(())
}
