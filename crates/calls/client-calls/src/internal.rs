//! Lets a part of this program take part in a call, without a WebSocket or a media connection. The rules of the room apply to it.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use alphorn_engine::{Engine, Topic, check_class_allows_calls};
use alphorn_model::{OwnedRoomId, OwnedUserId, Refusal};
use alphorn_sfu::{
    InternalClient, InternalStatus, Join, JoinError, ParticipantId, ReceivedFrame, SentFrame, Voice,
};
use alphorn_store::Membership;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{sleep, timeout};

use crate::access::{ROOM_CALL, hash, is_active_device};
use crate::calls::Calls;
use crate::media_thread::{Action, Command};
use crate::rules::{Role, Rules};

/// The interval at which permission is checked even if nothing has changed.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
const REJOIN_PAUSE: Duration = Duration::from_millis(200);

/// A local device in a room.
#[derive(Clone)]
pub struct RoomDevice {
    /// The account.
    pub user: OwnedUserId,
    /// Its device.
    pub device: String,
    /// The room.
    pub room: OwnedRoomId,
}

/// Why an internal participant is out of the call.
#[derive(Debug, thiserror::Error)]
pub enum Ended {
    /// The user is out of the room, the account or the device has ended, or a host has ended the call.
    #[error("removed from the call")]
    Removed,
    /// The call or this node has no free place.
    #[error("the call is full")]
    Full,
    /// This node is about to stop.
    #[error("this node is stopping")]
    Moved,
    /// Something does not work.
    #[error("{0}")]
    Failed(String),
}

impl From<Refusal> for Ended {
    fn from(refusal: Refusal) -> Self {
        Self::Failed(refusal.to_string())
    }
}

/// A participant within this program.
pub struct InternalParticipant {
    calls: Calls,
    own: RoomDevice,
    frames: mpsc::Sender<ReceivedFrame>,
    /// `None` while it is not connected.
    connection: Mutex<Option<(ParticipantId, watch::Receiver<Option<InternalStatus>>)>>,
}

struct Channels {
    frames: mpsc::Sender<ReceivedFrame>,
    status: watch::Sender<Option<InternalStatus>>,
}

impl InternalClient for Channels {
    fn receive(&self, frame: ReceivedFrame) {
        let _too_late_to_play = self.frames.try_send(frame);
    }

    fn update(&self, status: InternalStatus) {
        self.status.send_if_modified(|known| known.replace(status) != Some(status));
    }

    fn has_left(&self) -> bool {
        self.status.is_closed()
    }
}

impl InternalParticipant {
    /// Prepares a participant, which receives the sound of others in `frames`. Dropping it leaves the call.
    #[must_use]
    pub const fn new(calls: Calls, own: RoomDevice, frames: mpsc::Sender<ReceivedFrame>) -> Self {
        Self { calls, own, frames, connection: Mutex::new(None) }
    }

    /// Returns `None` while it is not connected.
    #[must_use]
    pub fn status(&self) -> Option<InternalStatus> {
        self.connection.lock().as_ref().and_then(|(_, status)| *status.borrow())
    }

    /// Sends a frame without waiting.
    pub fn send(&self, frame: SentFrame) {
        let Some((id, _)) = *self.connection.lock() else { return };
        let action: Action = Box::new(move |sfu, now| sfu.send_internal(now, id, frame));
        let _too_late_to_play = self.calls.commands.try_send(Command::Internal(action));
    }

    /// Takes part for as long as that is allowed.
    pub fn run<'a>(&'a self, engine: &'a Engine) -> Pin<Box<dyn Future<Output = Ended> + Send + 'a>> {
        Box::pin(async move {
            let ended = tokio::select! {
                Err(ended) = self.stay_connected(engine) => ended,
                () = self.lose_permission(engine) => Ended::Removed,
            };
            self.connection.lock().take();
            ended
        })
    }

    /// Joins, and does so again when it becomes a listener or a speaker, or the media server has started again.
    async fn stay_connected(&self, engine: &Engine) -> Result<(), Ended> {
        let user = self.own.user.as_str();
        let mut rules = self.calls.rules.follow(engine, self.own.room.clone()).await?;
        loop {
            let first = Arc::clone(&rules.borrow_and_update());
            if !first.admits(user, engine.now_ms()) || !self.may_take_part(engine).await? {
                return Err(Ended::Removed);
            }

            let (id, mut status) = self.join(&first).await?;
            *self.connection.lock() = Some((id, status.clone()));
            loop {
                tokio::select! {
                    changed = status.changed() => if changed.is_err() { break },
                    Ok(()) = rules.changed() => {
                        let current = Arc::clone(&rules.borrow_and_update());
                        let role = current.role(user);
                        if current.admits(user, engine.now_ms()) && role.is_listener == first.role(user).is_listener {
                            self.calls.set_voice(id, voice_of(role)).await;
                        } else {
                            self.calls.leave(id).await;
                        }
                    }
                }
            }

            self.connection.lock().take();
            if status.borrow().is_some_and(|last| last.is_draining) {
                return Err(Ended::Moved);
            }
            sleep(REJOIN_PAUSE).await;
        }
    }

    async fn join(
        &self,
        rules: &Rules,
    ) -> Result<(ParticipantId, watch::Receiver<Option<InternalStatus>>), Ended> {
        let RoomDevice { user, device, room } = &self.own;
        let role = rules.role(user.as_str());
        let join = Join {
            conference: hash(&[room.as_str(), ROOM_CALL]),
            identity: format!("{user}:{device}"),
            owner: user.to_string(),
            can_publish: true,
            is_listener: role.is_listener,
            may_listen: rules.has_hosts(),
            voice: voice_of(role),
            ..Join::default()
        };

        let (sender, status) = watch::channel(None);
        let client = Box::new(Channels { frames: self.frames.clone(), status: sender });
        let (answer, joined) = oneshot::channel::<Result<_, JoinError>>();
        let action: Action = Box::new(move |sfu, now| {
            let _gone = answer.send(sfu.join_internal(now, join, client));
        });
        self.calls.commands.send(Command::Internal(action)).await.unwrap_or_default();

        let joined = joined.await.map_err(|_| Ended::Failed("the media server has stopped".to_owned()))?;
        Ok((joined.map_err(|_| Ended::Full)?, status))
    }

    async fn lose_permission(&self, engine: &Engine) {
        let changes = engine.notifier().subscribe(vec![Topic::user(self.own.user.as_str())]);
        // A failed read ends no call.
        while self.may_take_part(engine).await.unwrap_or(true) {
            let _elapsed = timeout(CHECK_INTERVAL, changes.changed()).await;
        }
    }

    async fn may_take_part(&self, engine: &Engine) -> Result<bool, Refusal> {
        let RoomDevice { user, device, room } = self.own.clone();
        let read = engine.read(move |reader| {
            let Some(room) = reader.room(room.as_str())? else { return Ok(false) };
            let user = user.as_str();
            Ok(reader.member(room.nid, user)?.is_some_and(|member| member.membership == Membership::Join)
                && is_active_device(reader, user, Some(&device))?
                && reader
                    .room_class(room.nid)?
                    .is_none_or(|stored| check_class_allows_calls(&stored.class).is_ok()))
        });
        read.await
    }
}

/// With push-to-talk, a microphone that is always open would keep the others from their turn.
fn voice_of(role: Role) -> Voice {
    if role.voice == Voice::Free { Voice::Free } else { Voice::Muted }
}
