//! Turns one channel into a room.

use std::collections::BTreeSet;

use alphorn_domain::{NewEvent, NewRoom, choose_room_id};
use alphorn_engine::token_hash;
use alphorn_model::{Aggregate, OwnedRoomId, OwnedUserId, RawJson, RoomId, RoomVersionId, text::shorten};
use serde_json::{Value, json};

use super::{
    emoji,
    message::{Attachment, Message},
    model::{Channel, ChannelKind, Workspace},
    people::{Member, People},
    room::ImportedRoom,
    text,
};
use crate::queries::Queries as _;
use crate::{
    Error, Result, Target,
    archive::Archive,
    destination::{MediaFile, RoomWriter, marked},
    report::{FILE_DAMAGED, FILE_MISSING, Outcome, REFUSED, printable},
};

/// Most administrators of a room. All must fit into one event.
const ADMINS_MAX: usize = 100;
const TOPIC_CHARS_MAX: usize = 2_000;
const MEDIA_ID_CHARS: usize = 24;
const LINK_CHARS_MAX: usize = 2_000;

/// An event of a message.
struct Part {
    mark: String,
    content: Value,
    is_file: bool,
}

/// A channel with everything that its import needs.
pub(super) struct Replay<'a> {
    pub(super) workspace: &'a Workspace,
    pub(super) archive: &'a Archive,
    pub(super) source: &'a str,
    pub(super) people: &'a People,
    pub(super) channel: &'a Channel,
}

impl Replay<'_> {
    fn with_access<'a>(&'a self, ids: &'a BTreeSet<String>) -> impl Iterator<Item = &'a Member> {
        ids.iter().filter_map(|id| self.people.get(id)).filter(|member| member.has_access)
    }

    fn admins(&self) -> impl Iterator<Item = &Member> {
        let channel = self.channel;
        let ids = if channel.kind == ChannelKind::Direct { &channel.members } else { &channel.admins };
        let ids = ids.intersection(&channel.members);
        ids.filter_map(|id| self.people.get(id)).filter(|member| member.has_access).take(ADMINS_MAX)
    }

    /// Creates or loads the room. Returns `None` if there is nothing to import.
    pub(super) async fn open(
        &self,
        target: &mut Target<'_>,
        space: Option<&OwnedRoomId>,
    ) -> Result<Option<ImportedRoom>> {
        let (channel, key) = (self.channel, format!("{} channel {}", self.source, self.channel.id));
        let appearances = self.workspace.appearances(&channel.id);
        let senders = || appearances.into_iter().flatten().filter_map(|(id, _)| self.people.get(id));
        // The creator stays until the end, and so should not be somebody who must not read everything.
        let creator = self.admins().chain(self.with_access(&channel.members)).next();
        let creator = creator.or_else(|| senders().min_by_key(|member| member.has_access));
        let Some(creator) = creator.filter(|_| channel.kind != ChannelKind::Direct || appearances.is_some())
        else {
            return Ok(None);
        };
        let mut known = target.mark(&Aggregate::Server, &key)?.and_then(|id| RoomId::parse(id).ok());
        if let Some(id) = &known
            && self.is_room_of_namesake(target, id)?
        {
            let what =
                "Channels that get a new room, because an earlier one with their name had other messages";
            target.report.note(what, &channel.name);
            known = None;
        }
        let id = match known {
            Some(id) => id,
            None => {
                let id = choose_room_id(&target.engine.context()).map_err(Error::Log)?;
                target.append(Aggregate::Server, vec![marked(&key, Some(id.as_str()))]).await?;
                id
            }
        };
        let writer = RoomWriter::open(target, id)?;
        if !writer.exists {
            target
                .report
                .count(if channel.kind == ChannelKind::Space { "spaces" } else { "rooms, not encrypted" }, 1);
            if self.with_access(&channel.members).next().is_none() {
                target
                    .report
                    .note("Channels without active members, which nobody can open here", &channel.name);
            }
            let (now, room) = (target.engine.now_ms(), self.new_room(target, creator, space)?);
            return ImportedRoom::create(target, writer, room, channel.created_at.unwrap_or(now).min(now))
                .await
                .map(Some);
        }
        let is_closed =
            target.read(|reader| reader.room(writer.id.as_str()))?.is_some_and(|room| room.closed);
        let room = ImportedRoom::load(target, writer)?;
        if is_closed || room.is_encrypted() {
            target.report.note("Not updated: channels whose room is closed or encrypted now", &channel.name);
            self.skip_messages(target, &room)?;
            return Ok(None);
        }
        Ok(Some(room))
    }

    /// Accounts for the messages of a room that takes no more.
    fn skip_messages(&self, target: &mut Target<'_>, room: &ImportedRoom) -> Result<()> {
        let outcome = |target: &Target<'_>, key: &str| {
            let skipped =
                Outcome::Skipped("Not imported: new messages of rooms that are closed or encrypted now");
            room.writer.mark(target, key).map(|mark| mark.map_or(skipped, |_| Outcome::ImportedEarlier))
        };
        let mut next = self.workspace.messages.next(&self.channel.id, None)?;
        while let Some(message) = next {
            let key = format!("message {}", message.id);
            for index in 0..message.files.len() {
                let outcome = outcome(target, &format!("{key} file {index}"))?;
                target.report.balance().files.add(outcome);
            }
            let outcome = outcome(target, &key)?;
            target.report.balance().messages.add(outcome);
            next = self.workspace.messages.next(&self.channel.id, Some(&message))?;
        }
        Ok(())
    }

    /// Mattermost's exports identify channels by their names, which can pass to another channel. Returns true if a room
    /// has imported messages, and this channel has none of them.
    fn is_room_of_namesake(&self, target: &Target<'_>, room: &OwnedRoomId) -> Result<bool> {
        let has_name = matches!(self.channel.kind, ChannelKind::Public | ChannelKind::Private);
        if !has_name || !matches!(self.workspace.dialect, text::Dialect::Mattermost) {
            return Ok(false);
        }
        let (room, messages) = (Aggregate::Room(room.to_string()), &self.workspace.messages);
        let mut next = messages.next(&self.channel.id, None)?;
        while let Some(message) = next {
            if target.mark(&room, &format!("message {}", message.id))?.is_some() {
                return Ok(false);
            }
            next = messages.next(&self.channel.id, Some(&message))?;
        }
        Ok(!target.read(|reader| reader.import_marks(&room, "message "))?.is_empty())
    }

    fn new_room(
        &self,
        target: &Target<'_>,
        creator: &Member,
        space: Option<&OwnedRoomId>,
    ) -> Result<NewRoom> {
        let channel = self.channel;
        // In later versions, the creator could never lose their power.
        let mut room = NewRoom::new(creator.user.clone(), RoomVersionId::V11);
        room.creator_profile.displayname = Some(creator.name.clone());
        room.creation_content.insert("io.alphorn.imported_from".to_owned(), printable(self.source).into());
        if channel.kind != ChannelKind::Direct {
            room.name = Some(printable(&channel.name));
        }
        let topic: String = channel.topic.chars().take(TOPIC_CHARS_MAX).collect();
        room.topic = Some(text::convert(&topic, self.workspace.dialect, &|id| self.find(id)).0)
            .filter(|topic| !topic.is_empty());
        let admins = self.admins().chain([creator]).map(|admin| (admin.user.to_string(), json!(100)));
        room.power_level_content_override.insert("users".to_owned(), admins.collect());
        let mut state = vec![("m.room.guest_access", "", json!({ "guest_access": "forbidden" }))];
        if channel.kind == ChannelKind::Space {
            room.creation_content.insert("type".to_owned(), "m.space".into());
            room.power_level_content_override.insert("events_default".to_owned(), 100.into());
        }
        if let Some(space) = space {
            let parent = json!({ "via": [target.engine.server_name()], "canonical": true });
            state.push(("m.space.parent", space.as_str(), parent));
            if channel.kind == ChannelKind::Public {
                let allow = json!([{ "type": "m.room_membership", "room_id": space }]);
                state.push(("m.room.join_rules", "", json!({ "join_rule": "restricted", "allow": allow })));
            }
        }
        for (kind, key, content) in state {
            room.initial_state.push((kind.to_owned(), key.to_owned(), RawJson::of(&content)?));
        }
        Ok(room)
    }

    /// Adds the members and messages. Senders who are no longer members leave after their last message.
    pub(super) async fn send_messages(&self, target: &mut Target<'_>, room: &mut ImportedRoom) -> Result<()> {
        let (channel, messages) = (self.channel, &self.workspace.messages);
        let members: BTreeSet<&OwnedUserId> =
            self.with_access(&channel.members).map(|member| &member.user).collect();
        let earlier: BTreeSet<OwnedUserId> = room.joined().into_iter().collect();
        // Sources remove people from their channels when they leave, as everybody does after the move.
        let stays = |member: &Member| {
            members.contains(&member.user)
                || (member.has_access && !member.is_current && earlier.contains(&member.user))
        };
        for member in self.with_access(&channel.members) {
            room.join(target, member).await?;
        }
        let mut next = messages.next(&channel.id, None)?;
        while let Some(message) = next {
            room.time = (message.time_us / 1_000).min(target.engine.now_ms());
            Box::pin(self.send_message(target, room, &message)).await?;
            for id in message.reactions.iter().map(|reaction| &reaction.sender).chain([&message.sender]) {
                let last = self.workspace.appearances(&channel.id).and_then(|people| people.get(id));
                if let Some(member) = self.people.get(id).filter(|member| !stays(member))
                    && last == Some(&message.time_us)
                    && room.host.as_ref() != Some(&member.user)
                {
                    room.leave(target, member).await?;
                }
            }
            next = messages.next(&channel.id, Some(&message))?;
        }
        for member in self.people.values().filter(|member| !stays(member)) {
            room.leave(target, member).await?;
        }
        Ok(())
    }

    async fn send_message(
        &self,
        target: &mut Target<'_>,
        room: &mut ImportedRoom,
        message: &Message,
    ) -> Result<()> {
        let Some(sender) = self.people.get(&message.sender) else { return Ok(()) };
        let key = format!("message {}", message.id);
        let root = message.thread.as_ref().map(|root| room.writer.mark(target, &format!("message {root}")));
        let root = root.transpose()?.flatten();
        let mut first = room.writer.mark(target, &key)?;
        let mut outcome = if first.is_some() { Outcome::ImportedEarlier } else { Outcome::Skipped(REFUSED) };
        for Part { mark: part, mut content, is_file } in self.parts(target, room, message, sender).await? {
            content["m.mentions"] = json!({});
            if let Some(root) = &root {
                content["m.relates_to"] = json!({
                    "rel_type": "m.thread", "event_id": root, "is_falling_back": true, "m.in_reply_to": { "event_id": root },
                });
            }
            // The first event stands for the message, whichever part it is.
            let is_first = first.is_none();
            let id = send(target, room, sender, ("m.room.message", "messages"), &content, &part).await?;
            if is_file {
                target.report.balance().files.add(if id.is_some() {
                    Outcome::Imported
                } else {
                    Outcome::Skipped(REFUSED)
                });
            }
            if let Some(id) = id.filter(|_| is_first) {
                outcome = Outcome::Imported;
                if part != key {
                    room.writer.add_to_last(&key, &id);
                }
                first = Some(id);
            }
        }
        target.report.balance().messages.add(outcome);
        let Some(first) = first else { return Ok(()) };
        for reaction in &message.reactions {
            let Some(sender) = self.people.get(&reaction.sender) else { continue };
            let symbol =
                emoji::symbol(&reaction.emoji).unwrap_or_else(|| format!(":{}:", printable(&reaction.emoji)));
            let mark = format!("{key} reaction {} {symbol}", sender.user);
            if room.writer.mark(target, &mark)?.is_none() {
                let content = json!({ "m.relates_to": { "rel_type": "m.annotation", "event_id": first, "key": symbol } });
                send(target, room, sender, ("m.reaction", "reactions"), &content, &mark).await?;
            }
        }
        Ok(())
    }

    /// Returns the events of a message that are not imported yet, and accounts for the files that get none.
    async fn parts(
        &self,
        target: &mut Target<'_>,
        room: &ImportedRoom,
        message: &Message,
        sender: &Member,
    ) -> Result<Vec<Part>> {
        let (key, mut parts) = (format!("message {}", message.id), Vec::new());
        let bodies =
            text::bodies(&message.text, message.card.as_ref(), self.workspace.dialect, &|id| self.find(id));
        for (index, (body, html)) in bodies.into_iter().enumerate() {
            let part = if index == 0 { key.clone() } else { format!("{key} text {index}") };
            if room.writer.mark(target, &part)?.is_none() {
                let mut content =
                    json!({ "msgtype": if message.is_emote { "m.emote" } else { "m.text" }, "body": body });
                if let Some(html) = html {
                    content["format"] = "org.matrix.custom.html".into();
                    content["formatted_body"] = html.into();
                }
                parts.push(Part { mark: part, content, is_file: false });
            }
        }
        for (index, file) in message.files.iter().enumerate() {
            let (part, gap) = (format!("{key} file {index}"), format!("{key} gap {index}"));
            if room.writer.mark(target, &part)?.is_some() {
                target.report.balance().files.add(Outcome::ImportedEarlier);
                continue;
            }
            let name = printable(&file.name);
            let (reason, body) = if let Some(link) = &file.link {
                let reason = "Not imported: files in other services, to which their messages link";
                target.report.note(reason, &name);
                (reason, format!("{name}: {}", shorten(link, LINK_CHARS_MAX)))
            } else if let Some(content) = self.upload(target, file, &part, sender, room.time).await? {
                parts.push(Part { mark: part, content, is_file: true });
                continue;
            } else {
                let reason = self.archive.size_bytes(&file.path)?.map_or(FILE_MISSING, |_| FILE_DAMAGED);
                (reason, format!("The export did not contain the file {name}."))
            };
            target.report.balance().files.add(Outcome::Skipped(reason));
            if room.writer.mark(target, &gap)?.is_none() {
                parts.push(Part {
                    mark: gap,
                    content: json!({ "msgtype": "m.notice", "body": body }),
                    is_file: false,
                });
            }
        }
        Ok(parts)
    }

    /// Stores a file, and returns the content of its message.
    async fn upload(
        &self,
        target: &mut Target<'_>,
        file: &Attachment,
        part: &str,
        sender: &Member,
        created_at: u64,
    ) -> Result<Option<Value>> {
        // The id is the same in a repetition, but cannot be guessed.
        let secret = target.engine.signer().secrets().derive("imported media ids");
        let name = serde_json::to_string(&(secret.as_slice(), self.source, &self.channel.id, part))?;
        let id: String = token_hash(&name).chars().take(MEDIA_ID_CHARS).collect();
        let content_type =
            file.content_type.as_deref().map_or_else(|| content_type_of(&file.name).to_owned(), printable);
        let msgtype = match content_type.split('/').next() {
            Some("image") => "m.image",
            Some("video") => "m.video",
            Some("audio") => "m.audio",
            _ => "m.file",
        };
        let content = json!({
            "msgtype": msgtype,
            "body": printable(&file.name),
            "url": format!("mxc://{}/{id}", target.engine.server_name()),
            "info": { "mimetype": content_type, "size": self.archive.size_bytes(&file.path)?.unwrap_or(0) },
        });
        let (content_type, file_name) = (Some(content_type), Some(file.name.clone()));
        let user_id = sender.user.clone();
        let media =
            MediaFile { id, user_id, created_at, content_type, file_name, quarantined: false, sha256: None };
        Ok(target.put_file(media, self.archive, &file.path).await?.then_some(content))
    }

    /// Returns the user id and name of a person.
    fn find(&self, id: &str) -> Option<(&str, &str)> {
        self.people.get(id).map(|member| (member.user.as_str(), member.name.as_str()))
    }
}

/// Sends an event of a type, counts it under a name, and returns its id.
async fn send(
    target: &mut Target<'_>,
    room: &mut ImportedRoom,
    sender: &Member,
    (kind, counted_as): (&str, &'static str),
    content: &Value,
    mark: &str,
) -> Result<Option<String>> {
    room.join(target, sender).await?;
    let id = room
        .send(target, NewEvent::new(sender.user.clone(), kind, None, RawJson::of(content)?), Some(mark))
        .await?;
    target.report.count(counted_as, usize::from(id.is_some()));
    Ok(id.map(|id| id.to_string()))
}

/// Mattermost's exports have no content types.
fn content_type_of(name: &str) -> &'static str {
    match name.rsplit('.').next().unwrap_or_default().to_ascii_lowercase().as_str() {
        "jpg" | "jpeg" => "image/jpeg",
        "png" => "image/png",
        "gif" => "image/gif",
        "webp" => "image/webp",
        "mp4" => "video/mp4",
        "webm" => "video/webm",
        "mp3" => "audio/mpeg",
        "ogg" => "audio/ogg",
        "pdf" => "application/pdf",
        "txt" | "log" | "md" => "text/plain",
        _ => "application/octet-stream",
    }
}
