//! Sends and handles the messages between nodes.

use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use crate::handle::Command;
use crate::peers::Message;
use crate::service::Conferences;

const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

impl Conferences {
    pub(crate) async fn send_heartbeats(&self) {
        loop {
            if self.line_count() > 0 {
                let process = self.peers.process.clone();
                self.peers.publish(Message::Heartbeat { process, reserved: self.peers.reserved_here() });
            }
            sleep(HEARTBEAT_INTERVAL).await;

            // A node that is cut off itself must declare nobody dead.
            if !self.peers.is_anybody_late()
                || timeout(HEARTBEAT_INTERVAL, self.engine.read_barrier())
                    .await
                    .is_ok_and(|read| read.is_ok())
            {
                self.peers.note_interval();
            }
        }
    }

    pub(crate) fn receive(&self, message: Message) {
        match message {
            Message::Heartbeat { process, reserved } => self.peers.note_heartbeat(process, reserved),
            Message::Release { telephone } => {
                if let Some(handle) = self.handle(&telephone) {
                    handle.release.notify_one();
                }
            }
            Message::Keys { request, telephone, keys } => {
                if self.handle(&telephone).is_some_and(|handle| handle.send(Command::Keys(keys))) {
                    self.peers.publish(Message::KeysSent { request });
                }
            }
            Message::KeysSent { request } => {
                let _too_late = self.peers.requests.lock().remove(&request).map(|waiting| waiting.send(()));
            }
        }
    }

    /// Asks the process that has the call of a telephone to end it, so that an alert can call.
    pub(crate) fn release(&self, telephone: String) {
        match self.handle(&telephone) {
            Some(handle) => handle.release.notify_one(),
            None => self.peers.publish(Message::Release { telephone }),
        }
    }

    /// Returns true if the call of a telephone has taken the keys.
    pub(crate) async fn send_keys(&self, telephone: String, keys: Vec<u8>) -> bool {
        if let Some(handle) = self.handle(&telephone) {
            return handle.send(Command::Keys(keys));
        }

        let request = self.random_id();
        let (waiting, reply) = oneshot::channel();
        self.peers.requests.lock().retain(|_, other| !other.is_closed());
        self.peers.requests.lock().insert(request.clone(), waiting);

        self.peers.publish(Message::Keys { request, telephone, keys });
        matches!(timeout(REPLY_TIMEOUT, reply).await, Ok(Ok(())))
    }
}
