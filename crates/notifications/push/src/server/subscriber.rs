//! The messages of one connection, whatever its protocol: first those that it has missed, then new ones, in the order of
//! the log.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, VecDeque},
    net::IpAddr,
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};

use alphorn_engine::{
    Engine, ReadError,
    budget::{Caller, PoolShare, Subject, network},
    push::{Pusher, PusherKind, missed_notifications},
};
use alphorn_model::{ErrorCode, Position, Refusal, Seq};
use alphorn_store::Reader;
use futures_util::future::join_all;

use crate::alerts::AlertLookup;
use crate::server::{
    PushServer,
    hub::{Inbox, Task},
    message::{Message, MessageId},
};

/// Several accounts in one app share a topic, and all websites of a browser share its channel.
const PUSHERS_PER_CHANNEL_MAX: usize = 200;

/// After a gap, this many accounts of a connection are served, and this many pushers of each.
const MISSED_ACCOUNTS_MAX: usize = 16;
const MISSED_PUSHERS_MAX: usize = 8;

/// A connection with this many channels counts twice.
const CHANNELS_PER_SHARE: usize = 8;

/// How long a node waits for a record that the device has already heard of.
const LAG_TIMEOUT: Duration = Duration::from_secs(3);

/// What a device asks for.
pub(crate) struct Request {
    pub(crate) address: IpAddr,
    pub(crate) channels: Vec<String>,
    /// The last message that it has received.
    pub(crate) since: Option<MessageId>,
    /// Maximum number of missed messages of each pusher.
    pub(crate) missed_max: usize,
}

/// A connection in the hub. It leaves when this is dropped.
pub(crate) struct Subscriber {
    server: PushServer,
    request: Request,
    inbox: Arc<Inbox>,
    share: PoolShare<Subject>,
    /// The channels that have a pusher.
    known: Vec<String>,
    /// Messages up to this position were sent, or are in `missed`.
    position: Position,
    /// The position up to which the store was read. The hub's messages up to it are duplicates.
    caught_up_to: Position,
    /// The last message that came from another app.
    last_relayed: Option<MessageId>,
    missed: VecDeque<Arc<Message>>,
}

impl Subscriber {
    /// Joins the hub, and reads what the device has missed.
    pub(crate) async fn open(server: &PushServer, request: Request) -> Result<Self, Refusal> {
        let engine = server.engine();
        let mut since = request.since.and_then(|id| id.position(engine));
        let share = take_share(server, &Subject::address(request.address), &request)?;
        if let Some(seq) = since.map(Position::seq).filter(|seq| *seq > engine.notifier().applied()) {
            // The device comes from a node that was further.
            let applied = engine.notifier().wait_applied_after(seq - 1);
            if tokio::time::timeout(LAG_TIMEOUT, applied).await.is_err() {
                since = None;
            }
        }
        let mut subscriber = Self {
            server: server.clone(),
            inbox: server.hub.add(&request.channels, engine.notifier().applied()),
            share,
            known: Vec::new(),
            // Another channel may have missed its message for the same event.
            position: since.map_or(Position::START, |since| Position((since.0 - 1).max(0))),
            caught_up_to: Position::START,
            last_relayed: request.since,
            missed: VecDeque::new(),
            request,
        };
        subscriber.catch_up().await?;
        Ok(subscriber)
    }

    /// Waits for the next task. Nothing is lost if the future is dropped.
    pub(crate) async fn wait(&mut self) -> Task {
        if let Some(message) = self.take_missed() {
            return Task::Send(message);
        }
        loop {
            let task = tokio::select! {
                task = self.inbox.next() => task,
                () = self.share.revoked() => Task::Close,
                () = self.server.app.shutdown().stopping() => Task::Close,
            };
            let Task::Send(message) = task else { return task };
            match message.id.position(self.server.engine()) {
                Some(position) if position <= self.caught_up_to => continue,
                // Other channels can still have a message with the same position.
                Some(position) => self.position = Position(position.0 - 1),
                None if self.last_relayed == Some(message.id) => continue,
                None => self.last_relayed = Some(message.id),
            }
            if let Some(message) = message.encrypt(self.server.engine()) {
                self.count(&message);
                return Task::Send(message);
            }
        }
    }

    /// Takes the next message that the device has missed.
    pub(crate) fn take_missed(&mut self) -> Option<Arc<Message>> {
        let message = self.missed.pop_front()?;
        if self.missed.is_empty() {
            self.missed.shrink_to_fit();
        }
        self.count(&message);
        Some(message)
    }

    fn count(&mut self, message: &Message) {
        self.request.since = Some(message.id);
        self.server.message_count.fetch_add(1, Relaxed);
        if let Some((user, device)) = &message.rings {
            self.server.statuses.expect_activity(
                &message.channel,
                user,
                device,
                self.server.engine().now_ms(),
            );
        }
    }

    /// Reads the pushers of the channels, and the messages after the last one that was sent.
    pub(crate) async fn catch_up(&mut self) -> Result<(), Refusal> {
        let (engine, channels) = (self.server.engine().clone(), self.request.channels.clone());
        let lookup = engine.read_short(move |reader| Ok((pushers_of(reader, &channels)?, reader.applied()?)));
        let (pushers, mut applied) = self.charged_to_network(lookup).await?;
        let mut missed = Vec::new();
        if !pushers.is_empty() {
            if self.known.is_empty() {
                // If no account has a share left, the connection keeps that of its network.
                let take = |pusher: &Pusher| {
                    take_share(&self.server, &Subject::User(pusher.user.clone()), &self.request).ok()
                };
                if let Some(share) = pushers.iter().find_map(take) {
                    self.share = share;
                    self.share.set_busy(true);
                }
            }
            self.known = pushers.iter().filter_map(|pusher| pusher.channel.clone()).collect();
            (missed, applied) = self.read_missed(&pushers).await?;
        }
        missed.retain(|message| Some(message.id) != self.request.since);
        let relayed = self.server.mailboxes.after(&self.request.channels, self.last_relayed, engine.now_ms());
        self.last_relayed = relayed.last().map(|message| message.id).or(self.last_relayed);
        // Relayed messages come first, so that the device continues after a position of the log.
        self.missed.extend(relayed.into_iter().chain(missed));
        self.caught_up_to = Position::end_of(applied);
        self.position = self.caught_up_to;
        Ok(())
    }

    /// Reads the missed messages, and the record up to which they are complete. Each account pays for its own pushers.
    async fn read_missed(&self, pushers: &[Pusher]) -> Result<(Vec<Arc<Message>>, Seq), Refusal> {
        let mut accounts = BTreeMap::<&str, Vec<&str>>::new();
        for pusher in pushers {
            if accounts.len() < MISSED_ACCOUNTS_MAX || accounts.contains_key(pusher.user.as_str()) {
                accounts.entry(&pusher.user).or_default().extend(pusher.channel.as_deref());
            }
        }
        let alerts = self.server.alerts.lookup();
        let last = self.request.since.and_then(|id| id.position(self.server.engine()));
        let received = last.filter(|last| last.0 - 1 == self.position.0).unwrap_or(self.position);
        let mut reads = Vec::new();
        for (user, channels) in accounts {
            let (engine, name) = (self.server.engine().clone(), user.to_owned());
            let channels: Vec<_> = channels.into_iter().map(str::to_owned).collect();
            let (after, limit) = ((self.position, received), self.request.missed_max);
            let read = self.server.engine().read(move |reader| {
                Ok((
                    missed_messages(&engine, alerts, reader, &name, &channels, after, limit)?,
                    reader.applied()?,
                ))
            });
            reads.push(self.charged(user, read));
        }
        // Any website can add the pushers of its own account to a browser. Its failures must not end the connection.
        let is_browser = pushers.iter().any(|pusher| pusher.subscription.is_some());
        let mut results = join_all(reads).await;
        if is_browser && results.iter().any(Result::is_ok) {
            results.retain(Result::is_ok);
        }
        let results = results.into_iter().collect::<Result<Vec<_>, _>>()?;
        let applied = results.iter().map(|(_, applied)| *applied).min().unwrap_or_default();
        let mut missed: Vec<_> = results.into_iter().flat_map(|(missed, _)| missed).collect();
        // The hub delivers the later ones.
        missed.retain(|(position, _)| *position <= Position::end_of(applied));
        missed.sort_by_key(|(position, _)| *position);
        Ok((missed.into_iter().map(|(_, message)| message).collect(), applied))
    }

    /// Charges a read to the network of the device.
    pub(crate) async fn charged_to_network<T>(&self, read: impl Future<Output = T>) -> T {
        self.charged(&format!("push {}", network(self.request.address)), read).await
    }

    /// Charges a read to an account or network, so that strangers cannot use up the share of phones.
    async fn charged<T>(&self, name: &str, read: impl Future<Output = T>) -> T {
        Box::pin(Caller::scope(self.request.address, async {
            Caller::identify(name);
            read.await
        }))
        .await
    }

    /// Returns true if a channel of this connection has a pusher.
    pub(crate) fn has_pusher(&self) -> bool {
        !self.known.is_empty()
    }
}

impl Drop for Subscriber {
    fn drop(&mut self) {
        self.server.hub.remove(&self.request.channels, &self.inbox);
        let now = self.server.engine().now_ms();
        for channel in &self.known {
            self.server.statuses.change(channel, |status| status.connected_ms = Some(now));
        }
    }
}

fn take_share(
    server: &PushServer,
    holder: &Subject,
    request: &Request,
) -> Result<PoolShare<Subject>, Refusal> {
    let amount = u64::try_from(1 + request.channels.len() / CHANNELS_PER_SHARE).unwrap_or(u64::MAX);
    server.connections.take(holder, amount).map_err(|_| {
        Refusal::new(ErrorCode::LimitExceeded, "too many connections to the push server")
            .with("retry_after_ms", 30_000)
    })
}

pub(crate) fn pushers_of(reader: &Reader<'_>, channels: &[String]) -> Result<Vec<Pusher>, ReadError> {
    let mut pushers = Vec::new();
    for channel in channels {
        pushers.extend(
            reader
                .pushers_of_channel(channel, PUSHERS_PER_CHANNEL_MAX)?
                .into_iter()
                .filter_map(Pusher::parse),
        );
    }
    Ok(pushers)
}

/// Returns what the pushers of one account have missed. Messages in the alert room are the last to be left out for
/// `limit`, and other priority messages come next.
///
/// `received` follows `after` if the device has the message at that position. Other apps may have missed theirs for the same
/// event. The web client is alone in its channel, and what it shows decides which changes it has to learn.
fn missed_messages(
    engine: &Engine,
    alerts: &'static dyn AlertLookup,
    reader: &Reader<'_>,
    user: &str,
    channels: &[String],
    (after, received): (Position, Position),
    limit: usize,
) -> Result<Vec<(Position, Arc<Message>)>, ReadError> {
    let alert_room = alerts.room(reader, user)?.map(|nid| reader.room_by_nid(nid)).transpose()?.flatten();
    let mut pushers = Pusher::of_user(reader, user)?;
    pushers.retain(|pusher| pusher.channel.as_ref().is_some_and(|channel| channels.contains(channel)));
    pushers.sort_by_key(|pusher| Reverse((pusher.kind == PusherKind::AlertTopic, pusher.position)));
    let mut messages = Vec::new();
    for pusher in pushers.into_iter().take(MISSED_PUSHERS_MAX) {
        let after = if pusher.follows_changes() { received } else { after };
        let mut missed = missed_notifications(
            engine,
            reader,
            &Arc::new(pusher),
            alert_room.as_ref().map(|room| room.nid),
            after,
            usize::MAX,
        )?;
        missed.sort_by_key(|found| {
            let is_alert =
                alert_room.as_ref().is_some_and(|room| found.fields["room_id"] == room.room_id.as_str());
            Reverse((is_alert, found.is_priority, found.position))
        });
        // Alerts that are over have no message, and do not count.
        let end = messages.len() + limit;
        for found in missed {
            if messages.len() >= end {
                break;
            }
            let message = Message::of(engine, alerts, reader, &found)?
                .and_then(|message| Arc::new(message).encrypt(engine));
            messages.extend(message.map(|message| (found.position, message)));
        }
    }
    Ok(messages)
}
