//! Reads an export of Slack or of `slackdump`.

use std::{collections::BTreeSet, path::Path};

use serde::Deserialize;
use serde_json::{Value, value::RawValue};

use crate::{
    Error, Report, Result, Target, WorkspaceOptions,
    archive::Archive,
    fields::{each, text},
    workspace::{
        self, Attachment, Channel, ChannelKind, Dialect, Message, Person, Reaction, Status, Workspace,
    },
};

/// The id of the space that stands for the workspace.
const SPACE: &str = "workspace";
/// The subtypes of messages that somebody wrote. The others describe changes of the channel.
const SUBTYPES: [&str; 7] =
    ["", "bot_message", "me_message", "thread_broadcast", "reply_broadcast", "file_share", "file_comment"];
/// The largest message, user or channel in bytes. Each is parsed alone.
const ENTRY_BYTES_MAX: usize = 4 << 20;

/// A list whose entries are not parsed yet.
#[derive(Default, Deserialize)]
struct List(Vec<Box<RawValue>>);

impl List {
    fn entries(&self) -> impl Iterator<Item = Result<Value>> {
        self.0.iter().map(|entry| match entry.get() {
            text if text.len() > ENTRY_BYTES_MAX => {
                Err(Error::Input(format!("an entry of the export exceeds {ENTRY_BYTES_MAX} bytes")))
            }
            text => Ok(serde_json::from_str(text)?),
        })
    }
}

/// Returns the first text that is not empty.
fn first<'a>(values: &[&'a Value]) -> &'a str {
    values.iter().map(|value| text(value)).find(|text| !text.is_empty()).unwrap_or_default()
}

/// Imports a ZIP archive or folder.
///
/// # Errors
/// If the export cannot be read, a username is taken and not in the list, or the log fails.
pub async fn import(target: &mut Target<'_>, path: &Path, options: &WorkspaceOptions) -> Result<()> {
    let archive = Archive::open(path)?;
    let mut workspace = Workspace::new(Dialect::Slack, options)?;
    let users = match archive.json::<List>("users.json").await? {
        None => archive.json("org_users.json").await?,
        users => users,
    };
    let users =
        users.ok_or_else(|| Error::Input(format!("{} has no users.json at its top", path.display())))?;
    let mut space = Channel { id: SPACE.to_owned(), kind: ChannelKind::Space, ..Channel::default() };
    space.name.clone_from(&options.source);
    for user in users.entries() {
        add_user(&mut workspace, &mut space, &user?);
    }
    let names = archive.names()?;
    let lists = [
        ("channels.json", ChannelKind::Public),
        ("groups.json", ChannelKind::Private),
        ("mpims.json", ChannelKind::Direct),
        ("dms.json", ChannelKind::Direct),
    ];
    let mut folders = BTreeSet::new();
    for (list, kind) in lists {
        for entry in archive.json::<List>(list).await?.unwrap_or_default().entries() {
            let entry = entry?;
            let (id, folder) = (text(&entry["id"]), format!("{}/", first(&[&entry["name"], &entry["id"]])));
            // Otherwise the members of one channel would get the messages of another.
            if !folders.insert(folder.clone()) || id == SPACE || workspace.channels.contains_key(id) {
                return Err(Error::Input(format!("the export lists the channel {folder:?} twice")));
            }
            workspace.add_channel(channel(&entry, kind, &space));
            let days = names.iter().skip(names.partition_point(|name| *name < folder));
            for day in
                days.take_while(|name| name.starts_with(&folder)).filter(|name| name.ends_with(".json"))
            {
                for message in archive.json::<List>(day).await?.unwrap_or_default().entries() {
                    add_message(&mut workspace, &mut target.report, &archive, (id, &folder), &message?)?;
                }
            }
        }
    }
    workspace.add_channel(space);
    Box::pin(workspace::import(target, &workspace, &archive, options)).await
}

fn add_user(workspace: &mut Workspace, space: &mut Channel, user: &Value) {
    let (id, profile) = (text(&user["id"]).to_owned(), &user["profile"]);
    let status = if user["is_bot"] == true || user["is_app_user"] == true || id == "USLACKBOT" {
        Status::Bot
    } else if user["deleted"] == true || user["is_stranger"] == true {
        Status::Former
    } else if user["is_restricted"] == true || user["is_ultra_restricted"] == true {
        Status::Guest
    } else {
        space.members.insert(id.clone());
        Status::Member
    };
    if user["is_admin"] == true || user["is_owner"] == true {
        space.admins.insert(id.clone());
    }
    let person = Person {
        username: text(&user["name"]).to_owned(),
        name: first(&[&profile["real_name"], &user["real_name"], &profile["display_name"], &user["name"]])
            .to_owned(),
        email: text(&profile["email"]).to_owned(),
        title: text(&profile["title"]).to_owned(),
        status,
    };
    workspace.people.insert(id, person);
}

fn channel(entry: &Value, kind: ChannelKind, space: &Channel) -> Channel {
    let kind =
        if kind == ChannelKind::Public && entry["is_private"] == true { ChannelKind::Private } else { kind };
    let is_direct = kind == ChannelKind::Direct;
    let mut admins = space.admins.clone();
    admins.insert(text(&entry["creator"]).to_owned());
    Channel {
        id: text(&entry["id"]).to_owned(),
        kind,
        space: (!is_direct).then(|| SPACE.to_owned()),
        name: first(&[&entry["name"], &entry["id"]]).to_owned(),
        topic: if is_direct { "" } else { first(&[&entry["topic"]["value"], &entry["purpose"]["value"]]) }
            .to_owned(),
        created_at: entry["created"].as_u64().map(|seconds| seconds.saturating_mul(1_000)),
        members: each(&entry["members"]).map(|member| text(member).to_owned()).collect(),
        admins,
    }
}

/// Parses a timestamp such as `1700000000.000100` to microseconds.
fn time_us(ts: &str) -> Option<u64> {
    let (seconds, fraction) = ts.split_once('.').unwrap_or((ts, ""));
    let fraction: u64 = format!("{fraction:0<6.6}").parse().ok()?;
    seconds.parse::<u64>().ok()?.checked_mul(1_000_000)?.checked_add(fraction)
}

fn add_message(
    workspace: &mut Workspace,
    report: &mut Report,
    archive: &Archive,
    (channel, folder): (&str, &str),
    entry: &Value,
) -> Result<()> {
    let (id, subtype) = (text(&entry["ts"]), text(&entry["subtype"]));
    if !SUBTYPES.contains(&subtype) {
        report.note("Not imported: notices about changes of channels, and deleted messages", subtype);
        return Ok(());
    }
    let sender = first(&[&entry["user"], &entry["bot_id"], &entry["username"]]);
    let Some(time_us) = time_us(id).filter(|_| !sender.is_empty()) else {
        report.note("Not imported: messages without a time or sender", format!("{folder}{id}"));
        return Ok(());
    };
    // People of other organisations and bots are only described in their messages.
    let names = [&entry["user_profile"]["real_name"], &entry["username"], &entry["bot_profile"]["name"]];
    if !first(&names).is_empty() && !workspace.people.contains_key(sender) {
        let status = if entry["bot_id"].is_string() { Status::Bot } else { Status::Former };
        workspace.people.insert(sender.to_owned(), Person::named(first(&names), status));
    }
    let mut lines = vec![text(&entry["text"])];
    // Previews of links have `from_url`. Other attachments are what integrations have to say.
    for attachment in each(&entry["attachments"]).filter(|attachment| attachment["from_url"].is_null()) {
        let body = first(&[&attachment["text"], &attachment["fallback"]]);
        lines.extend([text(&attachment["pretext"]), text(&attachment["title"]), body]);
    }
    lines.retain(|line| !line.is_empty());
    let mut message = Message {
        id: id.to_owned(),
        time_us,
        sender: sender.to_owned(),
        text: lines.join("\n"),
        is_emote: subtype == "me_message",
        thread: entry["thread_ts"].as_str().filter(|root| *root != id).map(str::to_owned),
        ..Message::default()
    };
    for file in each(&entry["files"])
        .chain([&entry["file"]])
        .filter(|file| file.is_object() && file["mode"] != "tombstone")
    {
        let (id, name) = (text(&file["id"]), first(&[&file["name"], &file["title"], &file["id"]]));
        // `slackdump` has two layouts.
        let path = format!("{folder}attachments/{id}-{name}");
        let path = if archive.size_bytes(&path)?.is_some() { path } else { format!("__uploads/{id}/{name}") };
        let content_type = file["mimetype"].as_str().map(str::to_owned);
        message.files.push(Attachment { name: name.to_owned(), path, content_type });
    }
    for reaction in each(&entry["reactions"]) {
        let emoji: String = text(&reaction["name"]).chars().take(100).collect();
        let users = each(&reaction["users"]).filter_map(Value::as_str);
        message
            .reactions
            .extend(users.map(|user| Reaction { sender: user.to_owned(), emoji: emoji.clone() }));
    }
    if message.text.is_empty() && message.files.is_empty() {
        report.note("Not imported: messages without text or files", format!("{folder}{id}"));
        return Ok(());
    }
    workspace.add_message(channel, &message)
}
