//! Reads a bulk export of Mattermost: one JSON document in each line, and attachments in the folder `data`.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use alphorn_payloads::{Markup, slack};
use serde_json::{Value, json};

use crate::{
    Error, Report, Result, Target, WorkspaceOptions,
    archive::{
        Archive,
        names::{Names, comparable, split},
    },
    fields::{each, text},
    report::{NO_CONTENT, NO_MESSAGE, OTHER_DATA},
    workspace::{
        self, Attachment, Card, Channel, ChannelKind, Dialect, Message, Person, Reaction, Status, Workspace,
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
    let (archive, name, files) = open(path)?;
    let data = format!("{}data/", split(&name.replace('\\', "/")).0);
    let mut reader = ExportReader {
        workspace: Workspace::new(Dialect::Mattermost, options)?,
        report: &mut target.report,
        uploads: Uploads::new(data, &files),
    };
    reader.report.found(0, 0);
    let mut lines = archive.lines(&name);
    if lines.next::<Value>().await?.is_none_or(|line| line["type"] != "version" || line["version"] != 1) {
        return Err(Error::Input(format!("{} is not a bulk export of version 1", path.display())));
    }
    while let Some(line) = lines.next::<Value>().await? {
        let kind = text(&line["type"]);
        reader.add(kind, &line[kind])?;
    }
    for stored in files.values().filter(|stored| **stored != name && !reader.uploads.used.contains(stored)) {
        reader.report.skip_file(NO_MESSAGE, stored);
    }
    let workspace = reader.workspace;
    Box::pin(workspace::import(target, &workspace, &archive, options)).await
}

/// Returns the archive, the name of the file of lines, and the files that belong to the export.
fn open(path: &Path) -> Result<(Archive, String, Names)> {
    if path.extension().is_some_and(|extension| extension == "jsonl" || extension == "json") {
        let path = path.canonicalize().map_err(Error::input(format!("cannot read {}", path.display())))?;
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let archive = Archive::folder(path.parent().unwrap_or(&path));
        let files = archive.files("data/")?;
        return Ok((archive, name, files));
    }
    let archive = Archive::open(path)?;
    let files = archive.files("")?;
    // An export that was unpacked and packed again is usually inside another folder.
    let lines = files.iter().filter(|(path, _)| path.ends_with(".jsonl"));
    let lines = lines.min_by_key(|(path, _)| (path.matches('/').count(), split(path).1 != "import.jsonl"));
    let name = lines.ok_or_else(|| Error::Input(format!("{} has no .jsonl file", path.display())))?.1.clone();
    Ok((archive, name, files))
}

/// Finds the files of posts, which are always in the folder `data`.
struct Uploads<'a> {
    folder: String,
    files: &'a Names,
    /// By the comparable form of their paths. `None` if several files have it.
    similar: BTreeMap<String, Option<&'a String>>,
    used: BTreeSet<&'a String>,
}

impl<'a> Uploads<'a> {
    fn new(folder: String, files: &'a Names) -> Self {
        let mut similar = BTreeMap::new();
        for (path, stored) in files.iter().filter(|(path, _)| !path.is_ascii()) {
            if let Some(path) = path.strip_prefix(&folder) {
                similar.entry(comparable(path)).and_modify(|known| *known = None).or_insert(Some(stored));
            }
        }
        Self { folder, files, similar, used: BTreeSet::new() }
    }

    fn find(&mut self, path: &str) -> Attachment {
        let path = path.replace('\\', "/");
        // Converters and servers with local storage also write the folder itself.
        let inner = path.split_once("data/").map(|(_, inner)| inner);
        let stored = [path.as_str()].into_iter().chain(inner).find_map(|path| {
            self.files
                .get(&format!("{}{path}", self.folder))
                .or_else(|| *self.similar.get(&comparable(path))?)
        });
        self.used.extend(stored);
        let name = split(&path).1.to_owned();
        let path = stored.cloned().unwrap_or_else(|| format!("{}{path}", self.folder));
        Attachment { name, path, content_type: None, link: None }
    }
}

struct ExportReader<'a> {
    workspace: Workspace,
    report: &'a mut Report,
    uploads: Uploads<'a>,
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
                let channel = self.direct_channel(entry);
                self.add_thread(&channel, entry)?;
            }
            // A direct channel is created with its first message.
            "direct_channel" => {}
            other => self.report.note(OTHER_DATA, other),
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

    /// Direct chats are identified only by their members, which some versions of Mattermost leave out. A thread then
    /// goes to those who wrote in it, because anybody else might read what was not meant for them.
    fn direct_channel(&mut self, post: &Value) -> String {
        let listed = each(&post["channel_members"]).map(text).filter(|member| !member.is_empty());
        let mut members: BTreeSet<String> = listed.map(str::to_owned).collect();
        let count = members.len();
        let is_bot =
            |name: &str| self.workspace.people.get(name).is_some_and(|person| person.status == Status::Bot);
        let senders = [post].into_iter().chain(each(&post["replies"])).map(|post| text(&post["user"]));
        // With two members or more, the list tells the chats apart, and others can be integrations.
        members.extend(
            senders
                .filter(|name| count < 2 && !name.is_empty() && (count == 0 || !is_bot(name)))
                .map(str::to_owned),
        );
        if members.len() > count {
            let what = "Direct messages with an incomplete list of members, which go to a room of those who are known";
            self.report.note(what, text(&post["user"]));
        }
        let name = members.iter().map(String::as_str).collect::<Vec<_>>().join(" ");
        let id = format!("direct {name}");
        if !self.workspace.channels.contains_key(&id) {
            let kind = ChannelKind::Direct;
            self.workspace.add_channel(Channel { id: id.clone(), kind, name, members, ..Channel::default() });
        }
        id
    }

    fn add_thread(&mut self, channel: &str, post: &Value) -> Result<()> {
        let root = self.add_post(channel, post, None)?;
        for reply in each(&post["replies"]) {
            self.add_post(channel, reply, root.as_ref())?;
        }
        Ok(())
    }

    /// Adds a post, or reports why it is left out.
    fn add_post(&mut self, channel: &str, post: &Value, root: Option<&Message>) -> Result<Option<Message>> {
        let (sender, kind, time) = (text(&post["user"]), text(&post["type"]), post["create_at"].as_u64());
        let reaction = |reaction: &Value| {
            let (sender, emoji) =
                (reaction["user"].as_str()?.to_owned(), text(&reaction["emoji_name"]).to_owned());
            Some(Reaction { sender, emoji })
        };
        let props = &post["props"];
        let cards = json!([{ "attachments": props["attachments"] }, { "text": props["card"] }]);
        let id = self.free_id(channel, time.unwrap_or(0), sender)?;
        let message = Message {
            id: id.unwrap_or_default(),
            time_us: time
                .unwrap_or(0)
                .saturating_mul(1_000)
                .max(root.map_or(0, |root| root.time_us.saturating_add(1))),
            sender: sender.to_owned(),
            text: text(&post["message"]).to_owned(),
            card: Card::of(&slack::whole_message(&cards, Markup::Markdown)),
            is_emote: false,
            thread: root.map(|root| root.id.clone()),
            files: each(&post["attachments"]).map(|file| self.uploads.find(text(&file["path"]))).collect(),
            reactions: each(&post["reactions"]).filter_map(reaction).collect(),
        };
        self.report.found(1, message.files.len());
        let (reason, example) = if !self.workspace.channels.contains_key(channel) {
            ("Not imported: posts of channels that the export does not describe", channel)
        } else if kind.starts_with("system_") {
            ("Not imported: notices about changes of channels", kind)
        } else if time.is_none() || sender.is_empty() || message.id.is_empty() {
            ("Not imported: posts without a time or sender", channel)
        } else if message.is_empty() {
            (NO_CONTENT, channel)
        } else {
            self.workspace.add_message(channel, &message)?;
            return Ok(Some(message));
        };
        self.report.skip_message(reason, example, message.files.len());
        Ok(None)
    }

    /// Posts have no id in an export.
    fn free_id(&self, channel: &str, time: u64, sender: &str) -> Result<Option<String>> {
        for number in 0..SIMULTANEOUS_MAX {
            let id = format!("{time} {sender} {number}");
            if self.workspace.messages.get(channel, &id)?.is_none() {
                return Ok(Some(id));
            }
        }
        Ok(None)
    }
}
