//! Writes the messages that are not encrypted in the format of Slack's exports, with files as `slackdump` adds them.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::File,
    io::{BufWriter, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
};

use alphorn_engine::token_hash;
use alphorn_model::work_profile;
use alphorn_store::{Membership, Reader, RoomRow, StoredEvent};
use serde_json::{Value, json};
use zip::{ZipWriter, write::SimpleFileOptions};

use crate::{
    Error, Report, Result, Source,
    fields::text,
    workspace::{Attachment, Message, Reaction, Staging, short_name},
};

const WHAT: &str = "the archive";

struct Exporter<'a> {
    source: &'a Source<'a>,
    zip: ZipWriter<BufWriter<File>>,
    staging: Staging,
    report: Report,
    /// The entries of `channels.json` and the other lists.
    lists: BTreeMap<&'static str, Vec<Value>>,
    folders: BTreeSet<String>,
    /// The names of files in the archive, with their media ids.
    files: BTreeMap<String, String>,
    senders: BTreeSet<String>,
}

/// Writes a ZIP archive, which must not exist. `temporary_file` needs about as much space as the messages.
///
/// # Errors
/// If the store cannot be read, or the files cannot be written.
pub async fn export(source: &Source<'_>, path: &Path, temporary_file: &Path) -> Result<Report> {
    let file = File::options().write(true).create_new(true).mode(0o600).open(path);
    let mut exporter = Exporter {
        source,
        zip: ZipWriter::new(BufWriter::new(file.map_err(Error::writing(path.display()))?)),
        staging: Staging::create(temporary_file)?,
        report: Report::default(),
        lists: ["channels.json", "groups.json", "dms.json", "mpims.json"]
            .map(|name| (name, Vec::new()))
            .into(),
        folders: BTreeSet::new(),
        files: BTreeMap::new(),
        senders: BTreeSet::new(),
    };
    for room in source.rooms()? {
        exporter.add_room(&room)?;
    }
    exporter.add_users()?;
    exporter.add_files().await?;
    for (name, list) in std::mem::take(&mut exporter.lists) {
        exporter.start(name)?;
        exporter.write(&Value::from(list).to_string())?;
    }
    let file =
        exporter.zip.finish().map_err(Error::writing(WHAT))?.into_inner().map_err(Error::writing(WHAT))?;
    file.sync_all().map_err(Error::writing(WHAT))?;
    Ok(exporter.report)
}

/// Returns an id as Slack has them: a letter for the kind, and upper-case letters and digits.
fn slack_id(kind: char, id: &str) -> String {
    let hash = token_hash(id).to_ascii_uppercase();
    std::iter::once(kind).chain(hash.chars().filter(char::is_ascii_alphanumeric).take(14)).collect()
}

fn timestamp(message: &Message) -> String {
    format!("{}.{:06}", message.time_us / 1_000_000, message.time_us % 1_000_000)
}

fn state(reader: &Reader<'_>, room: &RoomRow, kind: &str) -> Result<Value> {
    let event = reader.state_event(room.nid, kind, "")?.filter(|event| event.redacted_by.is_none());
    Ok(event.map(|event| serde_json::from_str(event.pdu.get())).transpose()?.unwrap_or_default())
}

impl Exporter<'_> {
    fn start(&mut self, name: &str) -> Result<()> {
        self.zip.start_file(name, SimpleFileOptions::default()).map_err(Error::writing(WHAT))
    }

    fn write(&mut self, text: &str) -> Result<()> {
        self.zip.write_all(text.as_bytes()).map_err(Error::writing(WHAT))
    }

    fn add_room(&mut self, room: &RoomRow) -> Result<()> {
        let source = self.source;
        let state = |kind| source.read(|reader| state(reader, room, kind));
        let create = state("m.room.create")?;
        let mut time_us = 0;
        source.each_event(room, |reader, event| self.stage(reader, room, &event, &mut time_us))?;
        let is_empty = self.staging.next(&room.room_id, None)?.is_none();
        if is_empty && (create["content"]["type"] == "m.space" || !state("m.room.encryption")?.is_null()) {
            return Ok(());
        }
        let members = source
            .read(|reader| Ok(reader.members_with_membership(room.nid, Membership::Join, 1 << 30)?))?;
        let members: Vec<String> = members.iter().map(|member| slack_id('U', &member.user)).collect();
        let name = state("m.room.name")?["content"]["name"].as_str().unwrap_or_default().to_lowercase();
        let is_public = state("m.room.join_rules")?["content"]["join_rule"] == "public";
        let is_direct = name.is_empty() && members.len() == 2 && !is_public;
        let id = slack_id(if is_direct { 'D' } else { 'C' }, &room.room_id);
        let created = create["origin_server_ts"].as_u64().unwrap_or(0) / 1_000;
        let mut entry = json!({ "id": id, "created": created, "members": members });
        let words: Vec<&str> =
            name.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
        let mut folder: String = words.join("-").chars().take(60).collect();
        if is_direct {
            folder = id;
        } else {
            if folder.is_empty() || !self.folders.insert(folder.clone()) {
                folder = format!("{folder}_{}", id.to_lowercase());
            }
            entry["name"] = folder.as_str().into();
            entry["creator"] = slack_id('U', text(&create["sender"])).into();
            entry["is_archived"] = room.closed.into();
            entry["topic"] = json!({ "value": text(&state("m.room.topic")?["content"]["topic"]) });
            entry["purpose"] = json!({ "value": "" });
        }
        let list = match (is_direct, is_public) {
            (true, _) => "dms.json",
            (false, true) => "channels.json",
            (false, false) => "groups.json",
        };
        self.lists.entry(list).or_default().push(entry);
        self.report.count("rooms", 1);
        self.write_messages(&room.room_id, &folder)
    }

    /// Adds a message, or applies an edit or reaction to an earlier one.
    fn stage(
        &mut self,
        reader: &Reader<'_>,
        room: &RoomRow,
        event: &StoredEvent,
        time_us: &mut u64,
    ) -> Result<()> {
        let pdu: Value = serde_json::from_str(event.pdu.get())?;
        let (kind, sender, content) = (text(&pdu["type"]), text(&pdu["sender"]), &pdu["content"]);
        if event.redacted_by.is_some() || reader.account(sender)?.is_some_and(|account| account.erased) {
            return Ok(());
        }
        let relation = &content["m.relates_to"];
        let related = self.staging.get(&room.room_id, text(&relation["event_id"]))?;
        let message = match (kind, text(&relation["rel_type"]), related) {
            ("m.reaction", "m.annotation", Some(mut message)) => {
                let emoji = short_name(text(&relation["key"])).to_owned();
                message.reactions.push(Reaction { sender: sender.to_owned(), emoji });
                message
            }
            ("m.room.message", "m.replace", Some(message)) if message.sender == sender => {
                self.with_content(reader, message, &content["m.new_content"])?
            }
            ("m.room.message", rel_type, root) if rel_type != "m.replace" => {
                // The time identifies a message in its channel.
                let sent = pdu["origin_server_ts"].as_u64().unwrap_or(0).min(self.source.now);
                *time_us = (sent * 1_000).max(*time_us + 1);
                let thread =
                    root.filter(|root| rel_type == "m.thread" && root.thread.is_none()).map(|root| root.id);
                let (id, sender) = (event.event_id.to_string(), sender.to_owned());
                self.with_content(
                    reader,
                    Message { id, time_us: *time_us, sender, thread, ..Message::default() },
                    content,
                )?
            }
            ("m.room.encrypted", ..) => {
                self.report
                    .note("Not exported: encrypted messages, which the server cannot read", &room.room_id);
                return Ok(());
            }
            _ => return Ok(()),
        };
        self.senders.insert(sender.to_owned());
        self.staging.put(&room.room_id, &message)
    }

    fn with_content(&self, reader: &Reader<'_>, message: Message, content: &Value) -> Result<Message> {
        let (body, mut files) = (text(&content["body"]), Vec::new());
        let local = format!("mxc://{}/", self.source.signer.server_name());
        let media =
            text(&content["url"]).strip_prefix(&local).map(|id| reader.media_row(id)).transpose()?.flatten();
        let name = content["filename"].as_str().unwrap_or(body);
        if let Some(media) = media.filter(|media| !media.quarantined && !media.deleted) {
            let name = alphorn_media::file_name::sanitize(name).unwrap_or_default().replace(['/', '\\'], "_");
            let name = if name.trim_matches('.').is_empty() { "file".to_owned() } else { name };
            files.push(Attachment { name, path: media.id, content_type: media.content_type, link: None });
        }
        let text = if files.is_empty() || name != body { body } else { "" };
        let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
        Ok(Message { text, files, is_emote: content["msgtype"] == "m.emote", ..message })
    }

    fn write_messages(&mut self, room: &str, folder: &str) -> Result<()> {
        let (mut next, mut open_day) = (self.staging.next(room, None)?, None);
        while let Some(message) = next {
            let seconds = i64::try_from(message.time_us / 1_000_000).unwrap_or(0);
            let day = time::OffsetDateTime::from_unix_timestamp(seconds)
                .map_err(Error::input("invalid time"))?
                .date();
            if open_day == Some(day) {
                self.write(",\n")?;
            } else {
                if open_day.is_some() {
                    self.write("]\n")?;
                }
                self.start(&format!("{folder}/{day}.json"))?;
                self.write("[")?;
            }
            open_day = Some(day);
            let entry = self.entry(room, &message)?;
            self.write(&entry.to_string())?;
            self.report.count("messages", 1);
            next = self.staging.next(room, Some(&message))?;
        }
        open_day.map_or(Ok(()), |_| self.write("]\n"))
    }

    fn entry(&mut self, room: &str, message: &Message) -> Result<Value> {
        let reference =
            |message: &Message| json!({ "user": slack_id('U', &message.sender), "ts": timestamp(message) });
        let mut entry = reference(message);
        entry["type"] = "message".into();
        entry["text"] = message.text.as_str().into();
        if message.is_emote {
            entry["subtype"] = "me_message".into();
        }
        let replies = self.staging.replies(room, &message.id)?;
        if let Some(root) =
            message.thread.as_ref().map(|root| self.staging.get(room, root)).transpose()?.flatten()
        {
            entry["thread_ts"] = timestamp(&root).into();
            entry["parent_user_id"] = slack_id('U', &root.sender).into();
        } else if !replies.is_empty() {
            entry["thread_ts"] = timestamp(message).into();
            entry["reply_count"] = replies.len().into();
            entry["replies"] = replies.iter().map(reference).collect();
        }
        let mut reactions: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
        for reaction in &message.reactions {
            reactions.entry(&reaction.emoji).or_default().insert(slack_id('U', &reaction.sender));
        }
        if !reactions.is_empty() {
            let reactions = reactions
                .iter()
                .map(|(name, users)| json!({ "name": name, "users": users, "count": users.len() }));
            entry["reactions"] = reactions.collect();
        }
        if let Some(file) = message.files.first() {
            let id = slack_id('F', &file.path);
            let path = format!("__uploads/{id}/{}", file.name);
            entry["files"] = json!([{
                "id": id, "name": file.name, "title": file.name, "mimetype": file.content_type, "url_private": path,
            }]);
            self.files.insert(path, file.path.clone());
        }
        Ok(entry)
    }

    fn add_users(&mut self) -> Result<()> {
        let (source, mut users) = (self.source, Vec::new());
        let mut senders = std::mem::take(&mut self.senders);
        source.each_account(|reader, account| {
            senders.remove(&account.user);
            let profile: BTreeMap<String, _> = reader.profile(&account.user)?.into_iter().collect();
            let field = |key: &str| {
                profile.get(key).and_then(|value| serde_json::from_str::<String>(value.get()).ok())
            };
            let mut user = user(&account.user, field("displayname"), account.deactivated);
            user["profile"]["email"] = field(work_profile::EMAIL).unwrap_or_default().into();
            user["profile"]["title"] = field(work_profile::ROLE).unwrap_or_default().into();
            user["is_admin"] = account.admin.into();
            user["is_restricted"] = account.guest.into();
            users.push(user);
            Ok(())
        })?;
        self.report.count("accounts", users.len());
        users.extend(senders.iter().map(|sender| user(sender, None, true)));
        self.lists.insert("users.json", users);
        Ok(())
    }

    async fn add_files(&mut self) -> Result<()> {
        for (path, id) in std::mem::take(&mut self.files) {
            let Some(file) = self.source.read(|reader| Ok(reader.media_row(&id)?))? else { continue };
            let is_large = file.size_bytes.is_some_and(|bytes| bytes > 1 << 31);
            let options = SimpleFileOptions::default().compression_method(zip::CompressionMethod::Stored);
            let zip = &mut self.zip;
            let open = move || {
                zip.start_file(path, options.large_file(is_large)).map_err(Error::writing(WHAT))?;
                Ok(zip)
            };
            if self.source.copy_file(&file, open).await? {
                self.report.count("files", 1);
            } else {
                self.report.note("Not exported: files that are missing", &id);
            }
        }
        Ok(())
    }
}

fn user(id: &str, name: Option<String>, has_left: bool) -> Value {
    let username = id.trim_start_matches('@').split(':').next().unwrap_or_default();
    let name = name.unwrap_or_else(|| username.to_owned());
    json!({
        "id": slack_id('U', id), "name": username, "real_name": name, "deleted": has_left, "is_bot": false,
        "profile": { "real_name": name, "display_name": name, "image_72": "", "image_512": "" },
    })
}
