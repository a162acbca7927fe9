//! Follows the typing and presence of this server's users. Specification: Server-Server API, "Typing Notifications",
//! "Presence".

use std::{
    collections::{BTreeSet, HashMap},
    time::Duration,
};

use alphorn_engine::PresenceState;
use alphorn_model::{OwnedUserId, Refusal};
use alphorn_store::server_of;
use alphorn_worker::{NextRound, Outcome, Worker, clock::Instant};

use crate::sender::{dispatcher::destination, queues::Queues};

/// The shortest time between two looks at what has changed.
const PAUSE: Duration = Duration::from_millis(50);

/// Typing and presence are repeated before other servers let them expire.
const TYPING_REPEAT: Duration = Duration::from_secs(20);
const PRESENCE_REPEAT: Duration = Duration::from_secs(20 * 60);

/// Most users whose servers are found in one read.
const USERS_PER_READ_MAX: usize = 100;

/// The local users who were last sent as typing, by room id.
type Typing = HashMap<String, BTreeSet<OwnedUserId>>;

pub(crate) async fn follow(queues: &Queues) {
    let now = Instant::now();
    let follower = Follower {
        queues,
        typing: Typing::new(),
        position: 0,
        repeat_typing: now,
        repeat_presence: now + PRESENCE_REPEAT,
    };

    let worker = Worker::new("typing and presence for other servers")
        .on(|| queues.sender.engine.next_ephemeral_change());
    worker.gather(PAUSE).run_with(follower, |follower| Box::pin(follower.round())).await;
}

struct Follower<'a> {
    queues: &'a Queues,
    typing: Typing,
    /// The last change that was queued.
    position: u64,
    repeat_typing: Instant,
    repeat_presence: Instant,
}

impl Follower<'_> {
    async fn round(&mut self) -> Outcome {
        let state = self.queues.sender.engine.ephemeral();
        let since = std::mem::replace(&mut self.position, state.position());
        let now = Instant::now();
        let (repeats_typing, repeats_presence) = (now >= self.repeat_typing, now >= self.repeat_presence);

        let mut rooms: BTreeSet<String> = state.typing_rooms_since(since, usize::MAX).into_iter().collect();
        if repeats_typing {
            rooms.extend(self.typing.keys().cloned());
            self.repeat_typing = now + TYPING_REPEAT;
        }
        if repeats_presence {
            self.repeat_presence = now + PRESENCE_REPEAT;
        }

        for room in rooms {
            queue_typing(self.queues, &mut self.typing, room, repeats_typing).await?;
        }
        queue_presence(self.queues, since, repeats_presence).await?;
        Ok(NextRound::Within(self.repeat_typing - Instant::now()))
    }
}

async fn queue_typing(
    queues: &Queues,
    sent: &mut Typing,
    room: String,
    repeats: bool,
) -> Result<(), Refusal> {
    let engine = &queues.sender.engine;
    let users = engine.ephemeral().typing(&room).map(|(users, _)| users).unwrap_or_default();
    let now: BTreeSet<_> =
        users.into_iter().filter(|user| user.server_name() == engine.server_name()).collect();
    let before = sent.remove(&room).unwrap_or_default();
    let started =
        now.iter().filter(|user| repeats || !before.contains(*user)).map(|user| (user.clone(), true));
    let changes: Vec<_> = started.chain(before.difference(&now).map(|user| (user.clone(), false))).collect();
    if !now.is_empty() {
        sent.insert(room.clone(), now);
    }
    if changes.is_empty() {
        return Ok(());
    }
    let room_id = room.clone();
    let servers = queues.read(move |reader| {
        Ok(reader.room(&room_id)?.map(|row| reader.room_servers(row.nid)).transpose()?.unwrap_or_default())
    });
    for server in servers.await?.iter().filter_map(|server| destination(&queues.sender, server)) {
        changes.iter().for_each(|(user, is_typing)| queues.add_typing(&server, &room, user, *is_typing));
    }
    Ok(())
}

async fn queue_presence(queues: &Queues, since: u64, repeats: bool) -> Result<(), Refusal> {
    let engine = &queues.sender.engine;
    let mut changes = engine.ephemeral().presence_since(if repeats { 0 } else { since }, usize::MAX);
    changes.retain(|(user, presence)| {
        server_of(user) == engine.server_name().as_str()
            && (presence.version > since || presence.state != PresenceState::Offline)
    });
    for chunk in changes.chunks(USERS_PER_READ_MAX) {
        let users: Vec<String> = chunk.iter().map(|(user, _)| user.clone()).collect();
        let servers = queues.read(move |reader| {
            Ok(users.iter().map(|user| reader.servers_of_user(user)).collect::<Result<Vec<_>, _>>()?)
        });
        for ((user, _), servers) in chunk.iter().zip(servers.await?) {
            for server in servers.iter().filter_map(|server| destination(&queues.sender, server)) {
                queues.add_presence(&server, user);
            }
        }
        tokio::task::yield_now().await;
    }
    Ok(())
}
