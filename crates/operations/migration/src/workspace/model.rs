//! What Slack and Mattermost have in common.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

use alphorn_model::TimestampMs;

use super::{message::Message, staging::Staging, text::Dialect};
use crate::Result;

/// How an export of Slack or Mattermost is imported.
#[derive(Debug)]
pub struct WorkspaceOptions {
    /// The name of the workspace. A later import with the same name adds to the same rooms.
    pub source: String,
    /// The administrator's list. Each line has an id, username or e-mail address at the source, a comma, and the
    /// username here.
    pub people: String,
    /// The path of a temporary file, which needs about as much space as the messages.
    pub temporary_file: PathBuf,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Status {
    Member,
    /// Somebody who can only use the channels to which they were added.
    Guest,
    /// Somebody who has left, or whom the export does not describe.
    Former,
    Bot,
}

pub(crate) struct Person {
    pub(crate) username: String,
    pub(crate) name: String,
    pub(crate) email: String,
    pub(crate) title: String,
    pub(crate) status: Status,
}

impl Person {
    /// Somebody of whom only a name is known.
    pub(crate) fn named(name: &str, status: Status) -> Self {
        Self {
            username: name.to_owned(),
            name: name.to_owned(),
            email: String::new(),
            title: String::new(),
            status,
        }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum ChannelKind {
    /// A workspace or team.
    Space,
    /// A channel that all members of its space can join.
    Public,
    #[default]
    Private,
    Direct,
}

#[derive(Default)]
pub(crate) struct Channel {
    pub(crate) id: String,
    pub(crate) kind: ChannelKind,
    pub(crate) space: Option<String>,
    pub(crate) name: String,
    pub(crate) topic: String,
    pub(crate) created_at: Option<TimestampMs>,
    pub(crate) members: BTreeSet<String>,
    pub(crate) admins: BTreeSet<String>,
}

/// The contents of an export. People and channels are in memory, by their ids, and messages on the disk.
pub(crate) struct Workspace {
    pub(crate) dialect: Dialect,
    pub(crate) people: BTreeMap<String, Person>,
    pub(crate) channels: BTreeMap<String, Channel>,
    pub(crate) messages: Staging,
    /// By channel and person, the time of the last message that the person sent or reacted to.
    appearances: BTreeMap<String, BTreeMap<String, u64>>,
}

impl Workspace {
    pub(crate) fn new(dialect: Dialect, options: &WorkspaceOptions) -> Result<Self> {
        let (people, channels, appearances) = Default::default();
        Ok(Self {
            dialect,
            people,
            channels,
            messages: Staging::create(&options.temporary_file)?,
            appearances,
        })
    }

    pub(crate) fn add_channel(&mut self, channel: Channel) {
        self.channels.insert(channel.id.clone(), channel);
    }

    pub(crate) fn add_message(&mut self, channel: &str, message: &Message) -> Result<()> {
        let appearances = self.appearances.entry(channel.to_owned()).or_default();
        for person in message.reactions.iter().map(|reaction| &reaction.sender).chain([&message.sender]) {
            self.people.entry(person.clone()).or_insert_with(|| Person::named(person, Status::Former));
            let last = appearances.entry(person.clone()).or_default();
            *last = message.time_us.max(*last);
        }
        if let Some(channel) = self.channels.get_mut(channel) {
            let time = message.time_us / 1_000;
            channel.created_at = Some(channel.created_at.map_or(time, |created_at| created_at.min(time)));
        }
        self.messages.put(channel, message)
    }

    /// Returns the people who appear in a channel, with the time of their last appearance.
    pub(super) fn appearances(&self, channel: &str) -> Option<&BTreeMap<String, u64>> {
        self.appearances.get(channel)
    }

    pub(super) fn last_time_us(&self, channel: &str) -> Option<u64> {
        self.appearances(channel)?.values().copied().max()
    }
}
