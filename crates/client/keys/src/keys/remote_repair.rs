//! Fetches stale device lists until they are current, and the lists of other sites' users before anybody asks for them, so
//! that people can encrypt for each other while the sites are cut off.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use alphorn_engine::ReadError;
use alphorn_http::{App, federation::Federation};
use alphorn_model::{
    Aggregate, Fact, OwnedServerName, Position, Record, Refusal, ServerName, UserId,
    fact::{RemoteKeysFact, RoomFact},
};
use alphorn_store::{Membership, Reader, server_of};
use alphorn_worker::{
    Backoff, NextRound, Worker,
    clock::{self, Instant},
};
use futures_util::future::try_join_all;
use parking_lot::Mutex;
use tokio::{
    sync::{Notify, Semaphore},
    task::JoinSet,
};

use super::remote_lists::{self, RefreshError};

/// The wait after a failure doubles between these limits.
const RETRY_MIN: Duration = Duration::from_secs(1);
const SITE_RETRY_MAX: Duration = Duration::from_secs(60);
const RETRY_MAX: Duration = Duration::from_secs(60 * 60);

/// The shortest time between two looks at what has changed.
const PAUSE: Duration = Duration::from_millis(50);

/// Most lists that are fetched at a time from servers that are not sites.
const FETCHES_MAX: usize = 32;

/// Most users or rooms of one read.
const PAGE_MAX: usize = 100;

/// Most changed rooms that wait to be examined. The others are found when all are examined again.
const ROOMS_MAX: usize = 10_000;
const SWEEP_INTERVAL: Duration = Duration::from_secs(60 * 60);

/// What the log has changed.
#[derive(Default)]
struct Changes {
    stale: Notify,
    rooms: Mutex<BTreeSet<String>>,
    rooms_added: Notify,
}

impl Changes {
    fn note(&self, record: &Record) {
        let may_add_members = |fact: &Fact| match fact {
            Fact::Room(RoomFact::Event(event)) => event.pdu.get().contains("\"state_key\""),
            _ => true,
        };
        match &record.aggregate {
            Aggregate::Room(room) if record.facts.iter().any(may_add_members) => {
                let mut rooms = self.rooms.lock();
                if rooms.len() < ROOMS_MAX {
                    rooms.insert(room.clone());
                    self.rooms_added.notify_one();
                }
            }
            _ if record
                .facts
                .iter()
                .any(|fact| matches!(fact, Fact::RemoteKeys(RemoteKeysFact::ListBecameStale {}))) =>
            {
                self.stale.notify_one();
            }
            _ => {}
        }
    }
}

/// Keeps the stored device lists of remote users current.
pub struct RemoteDeviceLists {
    app: App,
    federation: Arc<dyn Federation>,
    changes: Arc<Changes>,
    fetches: Semaphore,
}

impl RemoteDeviceLists {
    /// Starts to follow the log. Call this once.
    #[must_use]
    pub fn new(app: App, federation: Arc<dyn Federation>) -> Arc<Self> {
        let changes = Arc::new(Changes::default());
        let noted = Arc::clone(&changes);
        app.engine().notifier().add_record_hook(move |record| noted.note(record));
        Arc::new(Self { app, federation, changes, fetches: Semaphore::new(FETCHES_MAX) })
    }

    /// Fetches lists until it is dropped. In a cluster, one node at a time runs this.
    pub async fn run(self: Arc<Self>) {
        tokio::join!(self.repair(), self.follow_sites());
    }

    /// Runs a task for each server with stale lists.
    async fn repair(self: &Arc<Self>) {
        let running = Arc::new(Mutex::new(HashMap::<OwnedServerName, Arc<Notify>>::new()));

        let worker =
            Worker::new("device lists of other servers").on_notify(&self.changes.stale).gather(PAUSE);
        worker
            .run_with((self, running, JoinSet::new()), |(lists, running, tasks)| {
                Box::pin(async move {
                    while tasks.try_join_next().is_some() {}

                    let servers = lists.app.engine().read(servers_with_stale_lists).await?;
                    for server in servers.into_iter().filter(|server| lists.federation.is_allowed(server)) {
                        let mut wakes = running.lock();
                        let wake = wakes.entry(server.clone()).or_insert_with(|| {
                            let wake = Arc::new(Notify::new());
                            let (lists, running, woken) =
                                (Arc::clone(lists), Arc::clone(running), Arc::clone(&wake));
                            tasks.spawn(async move {
                                lists.repair_server(&server, &woken).await;

                                // A list can have become stale after the last fetch.
                                running.lock().remove(&server);
                                lists.changes.stale.notify_one();
                            });
                            wake
                        });
                        wake.notify_one();
                    }
                    Ok(NextRound::OnTrigger)
                })
            })
            .await;
    }

    /// Fetches the stale lists of a server until there are none.
    async fn repair_server(&self, server: &ServerName, wake: &Notify) {
        let delay_max = if self.federation.site(server).is_some() { SITE_RETRY_MAX } else { RETRY_MAX };
        let backoff = Backoff::new(RETRY_MIN, delay_max);
        let contact =
            || async { tokio::join!(self.federation.next_contact(server), clock::sleep(RETRY_MIN)) };
        let worker =
            Worker::new("device lists of other servers").on_notify(wake).backoff(backoff).retry_on(contact);

        // A list that fails must not delay the others: they are fetched at once, and it when the delay is over.
        let state = (self, server, BTreeSet::new(), backoff, Instant::now());
        worker
            .run_with(state, |(lists, server, failed, backoff, retry_at)| {
                Box::pin(async move {
                    let is_retry = Instant::now() >= *retry_at;
                    if is_retry {
                        failed.clear();
                    }
                    if lists.fetch_stale(server, failed).await.is_err() {
                        return Ok(NextRound::BackOff);
                    }
                    if failed.is_empty() {
                        return Ok(NextRound::Never);
                    }

                    if is_retry {
                        *retry_at = Instant::now() + backoff.next_pause();
                    }
                    Ok(NextRound::Within(*retry_at - Instant::now()))
                })
            })
            .await;
    }

    /// Fetches each stale list of a server once, except those that failed.
    async fn fetch_stale(
        &self,
        server: &ServerName,
        failed: &mut BTreeSet<String>,
    ) -> Result<(), RefreshError> {
        let mut after = String::new();
        loop {
            let name = server.to_string();
            let page = self
                .app
                .engine()
                .read(move |reader| Ok(reader.users_with_stale_lists(&name, &after, PAGE_MAX)?));
            let page = page.await.map_err(|_| RefreshError::Failed)?;
            let Some(last) = page.last() else { return Ok(()) };
            after = last.clone();
            for user in page {
                if failed.contains(&user) {
                    continue;
                }
                match Box::pin(self.fetch(server, &user)).await {
                    Ok(()) => {}
                    Err(RefreshError::Failed) => drop(failed.insert(user)),
                    Err(error) => return Err(error),
                }
            }
        }
    }

    /// Fetches a list, or stops following it if the user shares no room with this server any more.
    async fn fetch(&self, server: &ServerName, user: &str) -> Result<(), RefreshError> {
        let (app, owner) = (self.app.clone(), user.to_owned());
        let is_needed = self.app.engine().decide(Aggregate::User(user.to_owned()), move |reader| {
            if remote_lists::shares_room(&app, reader, &owner, Position::END)? {
                return Ok((Vec::new(), reader.remote_device_list(&owner)?.is_stale));
            }
            Ok((
                vec![Fact::RemoteKeys(RemoteKeysFact::ListUpdated { stream_id: 0, fetched_after: Some(0) })],
                false,
            ))
        });
        if !is_needed.await.map_err(|_| RefreshError::Failed)? {
            return Ok(());
        }
        let _permit =
            if self.federation.site(server).is_some() { None } else { self.fetches.acquire().await.ok() };
        let user = UserId::parse(user).map_err(|_| RefreshError::Failed)?;
        remote_lists::refresh(&self.app, &*self.federation, &user).await
    }

    /// Marks the missing lists of sites' users in encrypted rooms as stale.
    async fn follow_sites(self: &Arc<Self>) {
        if self.federation.sites().is_empty() {
            return;
        }
        let worker = Worker::new("device lists of sites").on_notify(&self.changes.rooms_added).gather(PAUSE);
        let worker = worker.error_backoff(Backoff::new(RETRY_MIN, SITE_RETRY_MAX));

        // For each room, `examined` has the last member event that was examined. All rooms are examined after a failure.
        worker
            .run_with((self, HashMap::new(), None), |(lists, examined, next_sweep)| {
                Box::pin(async move {
                    let sweep_at = match next_sweep.take().filter(|at| Instant::now() < *at) {
                        Some(at) => lists.examine_changed_rooms(examined).await.map(|()| at)?,
                        None => {
                            examined.clear();
                            lists
                                .examine_all_rooms(examined)
                                .await
                                .map(|()| Instant::now() + SWEEP_INTERVAL)?
                        }
                    };
                    *next_sweep = Some(sweep_at);
                    Ok(NextRound::Within(sweep_at - Instant::now()))
                })
            })
            .await;
    }

    async fn examine_all_rooms(
        self: &Arc<Self>,
        examined: &mut HashMap<i64, Position>,
    ) -> Result<(), Refusal> {
        for site in self.federation.sites() {
            let mut after = 0;
            loop {
                let server = site.server.to_string();
                let rooms = self
                    .app
                    .engine()
                    .read(move |reader| Ok(reader.rooms_of_server(&server, after, PAGE_MAX)?));
                let rooms = rooms.await?;
                let Some(last) = rooms.last() else { break };
                after = *last;
                for room in rooms {
                    self.examine_room(room, examined).await?;
                }
            }
        }
        Ok(())
    }

    async fn examine_changed_rooms(
        self: &Arc<Self>,
        examined: &mut HashMap<i64, Position>,
    ) -> Result<(), Refusal> {
        let (changed, lists) = (std::mem::take(&mut *self.changes.rooms.lock()), Arc::clone(self));
        let rooms = self.app.engine().read(move |reader| {
            let mut rooms = Vec::new();
            for room in changed {
                if let Some(row) = reader.room(&room)? {
                    rooms.push((row.nid, lists.is_followed(reader, row.nid)?));
                }
            }
            Ok(rooms)
        });
        for (room, is_followed) in rooms.await? {
            if is_followed {
                self.examine_room(room, examined).await?;
            } else {
                examined.remove(&room);
            }
        }
        Ok(())
    }

    fn is_other_site(&self, server: &str) -> bool {
        self.app.engine().server_name() != server
            && self.federation.sites().iter().any(|site| site.server == server)
    }

    /// Returns true if a room is encrypted, and this server shares it with a site.
    fn is_followed(&self, reader: &Reader<'_>, room: i64) -> Result<bool, ReadError> {
        let servers = reader.room_servers(room)?;
        Ok(servers.iter().any(|server| self.is_other_site(server))
            && servers.iter().any(|server| server == self.app.engine().server_name().as_str())
            && reader.state_position(room, "m.room.encryption", "")?.is_some())
    }

    async fn examine_room(
        self: &Arc<Self>,
        room: i64,
        examined: &mut HashMap<i64, Position>,
    ) -> Result<(), Refusal> {
        loop {
            let (lists, after) = (Arc::clone(self), examined.get(&room).copied().unwrap_or_default());
            let page = self.app.engine().read(move |reader| lists.missing_lists(reader, room, after));
            let Some((last, missing)) = page.await? else { return Ok(()) };
            let marks = missing.into_iter().map(|user| remote_lists::request_refresh(&self.app, user));
            try_join_all(marks).await?;
            examined.insert(room, last);
        }
    }

    /// Examines the next members after a position. Returns the position of the last one, and those whose lists are missing.
    fn missing_lists(
        &self,
        reader: &Reader<'_>,
        room: i64,
        after: Position,
    ) -> Result<Option<(Position, Vec<String>)>, ReadError> {
        if !self.is_followed(reader, room)? {
            return Ok(None);
        }
        let members = reader.members_after(room, Membership::Join, after, PAGE_MAX)?;
        let Some(last) = members.last().map(|member| member.position) else { return Ok(None) };
        let mut missing = Vec::new();
        for user in members.into_iter().map(|member| member.user) {
            if self.is_other_site(server_of(&user)) {
                let list = reader.remote_device_list(&user)?;
                if !list.is_stale && !remote_lists::is_current(&self.app, reader, &user, list)? {
                    missing.push(user);
                }
            }
        }
        Ok(Some((last, missing)))
    }
}

fn servers_with_stale_lists(reader: &Reader<'_>) -> Result<Vec<OwnedServerName>, ReadError> {
    let (mut servers, mut after) = (Vec::new(), String::new());
    while let Some(server) = reader.next_server_with_stale_lists(&after)? {
        servers.extend(ServerName::parse(&server).ok());
        after = server;
    }
    Ok(servers)
}
