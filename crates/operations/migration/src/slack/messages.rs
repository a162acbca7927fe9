//! Reads the messages of a channel. Each is added to the workspace, or reported with the reason why it is not.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{content, layout::Layout};
use crate::{
    Report, Result,
    fields::{each, first, text},
    report::{NO_CONTENT, NO_TIME_OR_SENDER},
    workspace::{Attachment, Card, ChannelKind, Message, Person, Reaction, Status, Workspace},
};

/// The starts of the subtypes that describe changes of a channel. Any other subtype may be something that somebody wrote.
const NOTICES: [&str; 11] = [
    "channel_",
    "group_",
    "bot_add",
    "bot_remove",
    "bot_enable",
    "bot_disable",
    "pinned_item",
    "unpinned_item",
    "app_conversation_",
    "tombstone",
    "message_deleted",
];
/// Most messages of a channel with the same time. Slack has only one, but programs that write its format have more.
const SIMULTANEOUS_MAX: usize = 1_000;

pub(super) struct MessageReader<'a> {
    pub(super) workspace: &'a mut Workspace,
    pub(super) report: &'a mut Report,
    pub(super) layout: &'a Layout,
    /// The stored names of the uploads that messages refer to.
    pub(super) used: BTreeSet<&'a String>,
}

/// Parses a timestamp such as `1700000000.000100` to microseconds.
fn time_us(ts: &str) -> Option<u64> {
    let (seconds, fraction) = ts.split_once('.').unwrap_or((ts, ""));
    let fraction: u64 = format!("{fraction:0<6.6}").parse().ok()?;
    seconds.parse::<u64>().ok()?.checked_mul(1_000_000)?.checked_add(fraction)
}

fn timestamp(value: &Value) -> String {
    value.as_number().map_or_else(|| text(value).to_owned(), ToString::to_string)
}

impl MessageReader<'_> {
    /// Adds an entry of a folder, whose channel is `None` if no list has it.
    pub(super) fn add(&mut self, channel: Option<&str>, folder: &str, entry: &Value) -> Result<()> {
        let (ts, subtype) = (timestamp(&entry["ts"]), text(&entry["subtype"]));
        let place = format!("{folder}{ts}");
        let sender =
            first(&[&entry["user"], &entry["comment"]["user"], &entry["bot_id"], &entry["username"]]);
        let mut message = Message {
            time_us: time_us(&ts).unwrap_or(0),
            sender: sender.to_owned(),
            is_emote: subtype == "me_message",
            thread: Some(timestamp(&entry["thread_ts"])).filter(|root| !root.is_empty() && *root != ts),
            files: self.files(entry, &place),
            reactions: reactions(entry),
            ..Message::default()
        };
        self.report.found(1, message.files.len());
        let (reason, example) = match channel {
            None => ("Not imported: messages in folders that belong to no listed channel", folder),
            Some(_) if NOTICES.iter().any(|start| subtype.starts_with(start)) => {
                ("Not imported: notices about changes of channels, and deleted messages", subtype)
            }
            Some(_) if ["message_changed", "message_replied"].contains(&subtype) => {
                ("Not imported: records of changes to messages", subtype)
            }
            Some(_) if sender.is_empty() || time_us(&ts).is_none() => (NO_TIME_OR_SENDER, place.as_str()),
            Some(channel) => {
                self.add_sender(sender, entry);
                self.add_content(&mut message, entry, &place);
                match self.stage(channel, &ts, &mut message)? {
                    Some(reason) => (reason, place.as_str()),
                    None => return Ok(()),
                }
            }
        };
        self.report.skip_message(reason, example, message.files.len());
        Ok(())
    }

    /// People of other organisations and bots are only described in their messages.
    fn add_sender(&mut self, sender: &str, entry: &Value) {
        let name =
            first(&[&entry["user_profile"]["real_name"], &entry["username"], &entry["bot_profile"]["name"]]);
        if !name.is_empty() && !self.workspace.people.contains_key(sender) {
            let status = if entry["bot_id"].is_string() { Status::Bot } else { Status::Former };
            self.workspace.people.insert(sender.to_owned(), Person::named(name, status));
        }
    }

    fn add_content(&mut self, message: &mut Message, entry: &Value, place: &str) {
        let workspace = &*self.workspace;
        let find = |reference: &str| match reference.split_at_checked(1)? {
            ("@", id) => workspace.people.get(id).map(|person| person.name.as_str()),
            // Slack shows the names of other channels only to their members.
            ("#", id) => {
                let channel =
                    workspace.channels.get(id).filter(|channel| channel.kind == ChannelKind::Public);
                channel.map(|channel| channel.name.as_str())
            }
            _ => None,
        };
        let content = content::read(entry, &find);
        (message.text, message.card) = (content.text, Card::of(&content.card));
        if message.text.is_empty() {
            text(&entry["comment"]["comment"]).clone_into(&mut message.text);
        }
        if content.has_preview {
            self.report.note("Not imported: previews of links, although their messages are", place);
        }
    }

    /// Gives a message its id and adds it, or returns why it is left out.
    fn stage(&mut self, channel: &str, ts: &str, message: &mut Message) -> Result<Option<&'static str>> {
        if message.is_empty() {
            return Ok(Some(NO_CONTENT));
        }
        for number in 0..SIMULTANEOUS_MAX {
            message.id = if number == 0 { ts.to_owned() } else { format!("{ts} {number}") };
            match self.workspace.messages.get(channel, &message.id)? {
                None => return self.workspace.add_message(channel, message).map(|()| None),
                Some(known) if known.says_the_same(message) => {
                    return Ok(Some("Not imported: second copies of messages"));
                }
                Some(_) => {}
            }
        }
        Ok(Some(NO_TIME_OR_SENDER))
    }

    fn files(&mut self, entry: &Value, place: &str) -> Vec<Attachment> {
        // A comment repeats the description of a file that another message has shared.
        let single = [&entry["file"]].into_iter().filter(|_| entry["subtype"] != "file_comment");
        let forwarded = each(&entry["attachments"]).flat_map(|attachment| each(&attachment["files"]));
        let mut files = Vec::new();
        for file in each(&entry["files"]).chain(single).chain(forwarded).filter(|file| file.is_object()) {
            let (id, name) = (text(&file["id"]), first(&[&file["name"], &file["title"], &file["id"]]));
            let stored = self.layout.upload(id, name);
            self.used.extend(stored);
            if file["mode"] == "tombstone" {
                self.report.skip_file("Not imported: files that were deleted in Slack", place);
                continue;
            }
            // The addresses of Slack's own files contain a secret token.
            let is_external = file["is_external"] == true || file["mode"] == "external";
            let link = Some(first(&[&file["external_url"], &file["url_private"]]))
                .filter(|link| is_external && stored.is_none() && !link.is_empty() && !link.contains("xox"));
            files.push(Attachment {
                name: name.to_owned(),
                path: stored.cloned().unwrap_or_else(|| format!("__uploads/{id}/{name}")),
                content_type: file["mimetype"].as_str().filter(|kind| !kind.is_empty()).map(str::to_owned),
                link: link.map(str::to_owned),
            });
        }
        files
    }
}

fn reactions(entry: &Value) -> Vec<Reaction> {
    let reactions = each(&entry["reactions"]).flat_map(|reaction| {
        let emoji: String = text(&reaction["name"]).chars().take(100).collect();
        let users = each(&reaction["users"]).filter_map(Value::as_str);
        users.map(move |user| Reaction { sender: user.to_owned(), emoji: emoji.clone() })
    });
    reactions.collect()
}
