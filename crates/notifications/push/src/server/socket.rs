//! WebSockets that need little memory and few packets.

use std::time::Duration;

use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use bytes::Bytes;
use tokio::time::{Instant, sleep_until};

/// The time that a device has to answer a ping. Phones can be asleep for a part of it.
const PONG_TIMEOUT: Duration = Duration::from_secs(180);

/// A device can send one frame in this time, and as many at once as fit into `FRAME_CREDIT`.
const FRAME_INTERVAL: Duration = Duration::from_millis(50);
const FRAME_CREDIT: Duration = Duration::from_secs(5);

const MESSAGE_BYTES_MAX: usize = 4_096;

pub(crate) fn with_small_buffers(upgrade: WebSocketUpgrade) -> WebSocketUpgrade {
    upgrade
        .read_buffer_size(256)
        .write_buffer_size(0)
        .max_write_buffer_size(64 * 1024)
        .max_message_size(MESSAGE_BYTES_MAX)
        .max_frame_size(MESSAGE_BYTES_MAX)
}

/// A WebSocket. It ends without a close frame, because the ntfy app does not connect again after an orderly close.
pub(crate) struct Socket {
    inner: WebSocket,
    keepalive: Duration,
    heard_at: Instant,
    has_pinged: bool,
    /// Runs ahead of the time if the device sends too many frames.
    throttle: Instant,
}

impl Socket {
    pub(crate) fn new(inner: WebSocket, keepalive: Duration) -> Self {
        Self { inner, keepalive, heard_at: Instant::now(), has_pinged: false, throttle: Instant::now() }
    }

    /// Sends a text; `None` if the connection has ended.
    pub(crate) async fn send(&mut self, text: String) -> Option<()> {
        self.inner.send(Message::Text(text.into())).await.ok()
    }

    /// Waits for a text; `None` if the connection has ended. No text is lost if the future is dropped.
    pub(crate) async fn receive(&mut self) -> Option<String> {
        loop {
            if let Some(next) = self.throttle.checked_sub(FRAME_CREDIT).filter(|next| *next > Instant::now())
            {
                sleep_until(next).await;
            }
            let patience = if self.has_pinged { self.keepalive + PONG_TIMEOUT } else { self.keepalive };
            let Ok(frame) = tokio::time::timeout_at(self.heard_at + patience, self.inner.recv()).await else {
                if std::mem::replace(&mut self.has_pinged, true) {
                    return None;
                }
                self.inner.send(Message::Ping(Bytes::new())).await.ok()?;
                continue;
            };
            (self.heard_at, self.has_pinged) = (Instant::now(), false);
            self.throttle = self.throttle.max(self.heard_at) + FRAME_INTERVAL;
            match frame?.ok()? {
                Message::Text(text) => return Some(text.as_str().to_owned()),
                Message::Close(_) => return None,
                Message::Binary(_) | Message::Ping(_) | Message::Pong(_) => {}
            }
        }
    }
}
