//! Reads an export of Slack or of `slackdump`.

use std::{collections::BTreeSet, path::Path};

use serde::Deserialize;
use serde_json::{Value, value::RawValue};

use super::{
    layout::{CONVERT, Folders, Layout, USER_LISTS},
    messages::MessageReader,
};
use crate::{
    Error, Report, Result, Target, WorkspaceOptions,
    archive::{Archive, names::split},
    fields::{each, first, text},
    report::{NO_MESSAGE, OTHER_DATA, printable},
    workspace::{self, Channel, ChannelKind, Dialect, Person, Status, Workspace},
};

/// The id of the space that stands for the workspace.
const SPACE: &str = "workspace";
const CHANNEL_LISTS: [(&str, ChannelKind); 4] = [
    ("channels.json", ChannelKind::Public),
    ("groups.json", ChannelKind::Private),
    ("mpims.json", ChannelKind::Direct),
    ("dms.json", ChannelKind::Direct),
];
/// The largest message, user or channel in bytes. Each is parsed alone.
const ENTRY_BYTES_MAX: usize = 4 << 20;

/// A list whose entries are not parsed yet.
#[derive(Default, Deserialize)]
struct List(Vec<Box<RawValue>>);

impl List {
    /// Reads a file. Programs in Go write `null` for an empty list.
    async fn read(archive: &Archive, name: &str) -> Result<Self> {
        let list = archive.json::<Option<Self>>(name).await?;
        let missing =
            || Error::Input(format!("cannot read {}: it is not a file of the export", printable(name)));
        Ok(list.ok_or_else(missing)?.unwrap_or_default())
    }

    fn entries(&self) -> impl Iterator<Item = Result<Value>> {
        self.0.iter().map(|entry| match entry.get() {
            text if text.len() > ENTRY_BYTES_MAX => {
                Err(Error::Input(format!("an entry of the export exceeds {ENTRY_BYTES_MAX} bytes")))
            }
            text => Ok(serde_json::from_str(text)?),
        })
    }
}

/// Imports a ZIP archive or folder.
///
/// # Errors
/// If the export cannot be read, a username is taken and not in the list, or the log fails.
pub async fn import(target: &mut Target<'_>, path: &Path, options: &WorkspaceOptions) -> Result<()> {
    let archive = Archive::open(path)?;
    let mut workspace = Workspace::new(Dialect::Slack, options)?;
    let mut layout = Layout::new(&archive.files("")?)
        .map_err(Error::input(format!("cannot import {}", path.display())))?;
    let mut folders = Folders::default();
    for top in [String::new()].into_iter().chain(layout.teams()) {
        let (id, name) = match split(top.trim_end_matches('/')).1 {
            "" => (SPACE.to_owned(), options.source.clone()),
            team => (format!("{SPACE} {team}"), team.to_owned()),
        };
        let mut space = Channel { id, name, kind: ChannelKind::Space, ..Channel::default() };
        if let Some(list) = USER_LISTS.into_iter().find_map(|list| layout.take(&top, list)) {
            for user in List::read(&archive, &list).await?.entries() {
                add_user(&mut workspace, &mut space, &user?);
            }
        }
        for (list, kind) in CHANNEL_LISTS {
            let Some(list) = layout.take(&top, list) else { continue };
            for entry in List::read(&archive, &list).await?.entries() {
                add_channel(&mut workspace, &mut folders, &top, channel(&entry?, kind, &space))?;
            }
        }
        workspace.add_channel(space);
    }
    let has_channels = workspace.channels.values().any(|channel| channel.kind != ChannelKind::Space);
    if !has_channels && layout.documents.iter().any(|(folder, names)| !folder.is_empty() && !names.is_empty())
    {
        return Err(Error::Input(format!(
            "{} lists no channels in channels.json; {CONVERT}",
            path.display()
        )));
    }
    add_messages(&mut workspace, &mut target.report, &archive, &layout, &folders).await?;
    Box::pin(workspace::import(target, &workspace, &archive, options)).await
}

fn add_channel(workspace: &mut Workspace, folders: &mut Folders, top: &str, channel: Channel) -> Result<()> {
    let known = workspace.channels.get(&channel.id);
    let is_other = known.is_some_and(|known| known.kind != channel.kind || known.name != channel.name);
    // Otherwise the members of one channel would get the messages of another.
    if is_other || channel.id.starts_with(SPACE) || !folders.add(top, &channel.name, &channel.id) {
        return Err(Error::Input(format!("the export lists the channel {:?} twice", channel.name)));
    }
    if known.is_none() {
        workspace.add_channel(channel);
    }
    Ok(())
}

/// Reads all folders, also those of no channel, and reports the files that remain.
async fn add_messages(
    workspace: &mut Workspace,
    report: &mut Report,
    archive: &Archive,
    layout: &Layout,
    folders: &Folders,
) -> Result<()> {
    report.found(0, 0);
    let (mut reader, teams) =
        (MessageReader { workspace, report, layout, used: BTreeSet::new() }, layout.teams());
    for (folder, names) in &layout.documents {
        let channel = folders.channel(folder).map(String::as_str);
        for (name, stored) in names {
            let is_day = name.starts_with(|first: char| first.is_ascii_digit());
            let is_top = folder.is_empty() || teams.contains(folder);
            let list = if is_top { None } else { Some(List::read(archive, stored).await) };
            match list {
                Some(Ok(list)) => {
                    list.entries().try_for_each(|entry| reader.add(channel, folder, &entry?))?;
                }
                Some(Err(error)) if is_day && channel.is_some() => return Err(error),
                _ => reader.report.note(OTHER_DATA, stored),
            }
        }
    }
    for stored in layout.uploads.values().flatten().chain(&layout.others) {
        if !reader.used.contains(stored) {
            reader.report.skip_file(NO_MESSAGE, stored);
        }
    }
    Ok(())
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
    workspace.people.entry(id).or_insert(person);
}

fn channel(entry: &Value, kind: ChannelKind, space: &Channel) -> Channel {
    let kind =
        if kind == ChannelKind::Public && entry["is_private"] == true { ChannelKind::Private } else { kind };
    let is_direct = kind == ChannelKind::Direct;
    let mut admins = space.admins.clone();
    admins.insert(text(&entry["creator"]).to_owned());
    Channel {
        id: first(&[&entry["id"], &entry["name"]]).to_owned(),
        kind,
        space: (!is_direct).then(|| space.id.clone()),
        name: first(&[&entry["name"], &entry["id"]]).to_owned(),
        topic: if is_direct { "" } else { first(&[&entry["topic"]["value"], &entry["purpose"]["value"]]) }
            .to_owned(),
        created_at: entry["created"].as_u64().map(|seconds| seconds.saturating_mul(1_000)),
        members: each(&entry["members"]).map(|member| text(member).to_owned()).collect(),
        admins,
    }
}
