//! Reads a bulk export of Mattermost: one JSON document in each line, and attachments in the folder `data`.

use std::{collections::BTreeSet, path::Path};

use serde_json::Value;

use crate::{
    Error, Report, Result, Target, WorkspaceOptions,
    archive::Archive,
    fields::{each, text},
    workspace::{
        self, Attachment, Channel, ChannelKind, Dialect, Message, Person, Reaction, Status, Workspace,
    },
};

/// Most messages of one sender in the same millisecond.
const SIMULTANEOUS_MAX: usize = 1_000;

fn has_role(entry: &Value, role: &str) -> bool {
    text(&entry["roles"]).split(' ').any(|name| name == role)
}

/// Imports a ZIP archive, a folder, or a file of lines with the folder `data` next to it.
///
/// # Errors
/// If the export cannot be read, a username is taken and not in the list, or the log fails.
pub async fn import(target: &mut Target<'_>, path: &Path, options: &WorkspaceOptions) -> Result<()> {
    let (archive, name) = open(path)?;
    let mut reader =
        ExportReader { workspace: Workspace::new(Dialect::Mattermost, options)?, report: &mut target.report };
    let mut lines = archive.lines(&name);
    if lines.next::<Value>().await?.is_none_or(|line| line["type"] != "version" || line["version"] != 1) {
        return Err(Error::Input(format!("{} is not a bulk export of version 1", path.display())));
    }
    while let Some(line) = lines.next::<Value>().await? {
        let kind = text(&line["type"]);
        reader.add(kind, &line[kind])?;
    }
    let workspace = reader.workspace;
    Box::pin(workspace::import(target, &workspace, &archive, options)).await
}

fn open(path: &Path) -> Result<(Archive, String)> {
    if path.extension().is_some_and(|extension| extension == "jsonl" || extension == "json") {
        let path = path.canonicalize().map_err(Error::input(format!("cannot read {}", path.display())))?;
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        return Ok((Archive::folder(path.parent().unwrap_or(&path)), name));
    }
    let archive = Archive::open(path)?;
    let name = archive.names()?.into_iter().find(|name| name.ends_with(".jsonl") && !name.contains('/'));
    Ok((
        archive,
        name.ok_or_else(|| Error::Input(format!("{} has no .jsonl file at its top", path.display())))?,
    ))
}

struct ExportReader<'a> {
    workspace: Workspace,
    report: &'a mut Report,
}

fn team_id(team: &Value) -> String {
    format!("team {}", text(team))
}

fn channel_id(team: &Value, channel: &Value) -> String {
    format!("channel {} {}", text(team), text(channel))
}

impl ExportReader<'_> {
    fn add(&mut self, kind: &str, entry: &Value) -> Result<()> {
        let name = entry["display_name"].as_str().filter(|name| !name.is_empty());
        let name = name.unwrap_or_else(|| text(&entry["name"])).to_owned();
        match kind {
            "team" => {
                let (id, topic) = (team_id(&entry["name"]), text(&entry["description"]).to_owned());
                self.workspace.add_channel(Channel {
                    id,
                    kind: ChannelKind::Space,
                    name,
                    topic,
                    ..Channel::default()
                });
            }
            "channel" => self.workspace.add_channel(Channel {
                id: channel_id(&entry["team"], &entry["name"]),
                kind: if entry["type"] == "O" { ChannelKind::Public } else { ChannelKind::Private },
                space: Some(team_id(&entry["team"])),
                name,
                topic: format!("{}\n{}", text(&entry["purpose"]), text(&entry["header"])).trim().to_owned(),
                ..Channel::default()
            }),
            "user" => self.add_user(entry),
            "bot" => {
                let username = text(&entry["username"]);
                self.workspace.people.insert(username.to_owned(), Person::named(username, Status::Bot));
            }
            "post" => self.add_thread(&channel_id(&entry["team"], &entry["channel"]), entry)?,
            "direct_post" => {
                let channel = self.direct_channel(&entry["channel_members"]);
                self.add_thread(&channel, entry)?;
            }
            // A direct channel is created with its first message.
            "direct_channel" => {}
            other => self.report.note("Not imported: other kinds of data", other),
        }
        Ok(())
    }

    fn add_user(&mut self, user: &Value) {
        let username = text(&user["username"]);
        let status = if user["delete_at"].as_u64().is_some_and(|time| time > 0) {
            Status::Former
        } else if has_role(user, "system_guest") {
            Status::Guest
        } else {
            Status::Member
        };
        let mut person = Person::named(username, status);
        let name = format!("{} {}", text(&user["first_name"]), text(&user["last_name"]));
        if !name.trim().is_empty() {
            person.name = name.trim().to_owned();
        }
        (person.email, person.title) = (text(&user["email"]).to_owned(), text(&user["position"]).to_owned());
        self.workspace.people.insert(username.to_owned(), person);
        let mut join = |id: String, is_admin: bool| {
            if let Some(channel) = self.workspace.channels.get_mut(&id) {
                channel.members.insert(username.to_owned());
                channel.admins.extend(is_admin.then(|| username.to_owned()));
            }
        };
        for team in each(&user["teams"]) {
            let is_admin = has_role(team, "team_admin") || has_role(user, "system_admin");
            // Members of a space can join its public channels, which guests must not.
            if status == Status::Member {
                join(team_id(&team["name"]), is_admin);
            }
            for channel in each(&team["channels"]) {
                join(
                    channel_id(&team["name"], &channel["name"]),
                    is_admin || has_role(channel, "channel_admin"),
                );
            }
        }
    }

    fn direct_channel(&mut self, members: &Value) -> String {
        let members: BTreeSet<String> = each(members).map(|member| text(member).to_owned()).collect();
        let name = members.iter().map(String::as_str).collect::<Vec<_>>().join(" ");
        let id = format!("direct {name}");
        if !self.workspace.channels.contains_key(&id) {
            let kind = ChannelKind::Direct;
            self.workspace.add_channel(Channel { id: id.clone(), kind, name, members, ..Channel::default() });
        }
        id
    }

    fn add_thread(&mut self, channel: &str, post: &Value) -> Result<()> {
        if !self.workspace.channels.contains_key(channel) {
            self.report.note("Not imported: posts of channels that the export does not describe", channel);
            return Ok(());
        }
        let root = self.add_post(channel, post, None)?;
        for reply in each(&post["replies"]) {
            self.add_post(channel, reply, root.as_ref())?;
        }
        Ok(())
    }

    fn add_post(&mut self, channel: &str, post: &Value, root: Option<&Message>) -> Result<Option<Message>> {
        let (sender, kind) = (text(&post["user"]), text(&post["type"]));
        if kind.starts_with("system_") {
            self.report.note("Not imported: notices about changes of channels", kind);
            return Ok(None);
        }
        // Posts have no id in an export.
        let (time, mut id) = (post["create_at"].as_u64(), None);
        for number in 0..SIMULTANEOUS_MAX {
            let candidate = format!("{} {sender} {number}", time.unwrap_or(0));
            if self.workspace.messages.get(channel, &candidate)?.is_none() {
                id = Some(candidate);
                break;
            }
        }
        let Some((id, time)) = id.zip(time).filter(|_| !sender.is_empty()) else {
            self.report.note("Not imported: posts without a time or sender", channel);
            return Ok(None);
        };
        let mut lines = vec![text(&post["message"])];
        for attachment in each(&post["props"]["attachments"]) {
            lines.extend(["pretext", "title", "text"].map(|key| text(&attachment[key])));
        }
        lines.retain(|line| !line.is_empty());
        let file = |attachment: &Value| {
            let path = text(&attachment["path"]);
            let name = path.rsplit('/').next().unwrap_or_default().to_owned();
            Attachment { name, path: format!("data/{path}"), content_type: None }
        };
        let reaction = |reaction: &Value| {
            let (sender, emoji) =
                (reaction["user"].as_str()?.to_owned(), text(&reaction["emoji_name"]).to_owned());
            Some(Reaction { sender, emoji })
        };
        let message = Message {
            id,
            time_us: time.saturating_mul(1_000).max(root.map_or(0, |root| root.time_us.saturating_add(1))),
            sender: sender.to_owned(),
            text: lines.join("\n"),
            is_emote: false,
            thread: root.map(|root| root.id.clone()),
            files: each(&post["attachments"]).map(file).collect(),
            reactions: each(&post["reactions"]).filter_map(reaction).collect(),
        };
        self.workspace.add_message(channel, &message)?;
        Ok(Some(message))
    }
}
