//! A stream with timeouts: it fails if the client does not send anything at first, or does not read the response.

use std::future::Future as _;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

use crate::http_server::connection_slot::ConnectionSlot;

/// Adds timeouts to a stream. The HTTP server handles the timeout between requests.
pub(super) struct IdleTimeoutStream<S> {
    inner: S,
    /// Bytes that are read before those of `inner`.
    unread: Bytes,
    first_byte_timeout: Option<Pin<Box<Sleep>>>,
    write_timeout: Duration,
    writing: Option<Pin<Box<Sleep>>>,
    /// Counts the bytes of request headers, if set.
    slot: Option<Arc<ConnectionSlot>>,
}

impl<S> IdleTimeoutStream<S> {
    /// Wraps a stream. Must be called within a Tokio runtime.
    pub(super) fn new(
        inner: S,
        first_byte_timeout: Duration,
        write_timeout: Duration,
        slot: Option<Arc<ConnectionSlot>>,
    ) -> Self {
        Self {
            inner,
            unread: Bytes::new(),
            first_byte_timeout: Some(Box::pin(sleep(first_byte_timeout))),
            write_timeout,
            writing: None,
            slot,
        }
    }

    /// Lets the next reads return these bytes first.
    pub(super) fn put_back(&mut self, mut bytes: Vec<u8>) {
        bytes.extend_from_slice(&self.unread);
        self.unread = bytes.into();
    }

    /// Returns true if the last write has to wait for the client.
    pub(super) const fn is_write_blocked(&self) -> bool {
        self.writing.is_some()
    }

    fn check_write_timeout<T>(
        &mut self,
        context: &mut Context<'_>,
        outcome: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if outcome.is_ready() {
            self.writing = None;
            return outcome;
        }
        let write_timeout = self.write_timeout;
        let writing = self.writing.get_or_insert_with(|| Box::pin(sleep(write_timeout)));
        writing.as_mut().poll(context).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for IdleTimeoutStream<S> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if !this.unread.is_empty() {
            buffer.put_slice(&this.unread.split_to(this.unread.len().min(buffer.remaining())));
            return Poll::Ready(Ok(()));
        }
        let before = buffer.filled().len();
        let outcome = Pin::new(&mut this.inner).poll_read(context, buffer);
        if let Some(slot) = &this.slot
            && slot.count_header_bytes(buffer.filled().len() - before).is_err()
        {
            return Poll::Ready(Err(io::ErrorKind::OutOfMemory.into()));
        }
        let Some(first_byte_timeout) = &mut this.first_byte_timeout else { return outcome };
        if outcome.is_ready() {
            this.first_byte_timeout = None;
            return outcome;
        }
        first_byte_timeout.as_mut().poll(context).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for IdleTimeoutStream<S> {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let outcome = Pin::new(&mut this.inner).poll_write(context, bytes);
        this.check_write_timeout(context, outcome)
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let outcome = Pin::new(&mut this.inner).poll_flush(context);
        this.check_write_timeout(context, outcome)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let outcome = Pin::new(&mut this.inner).poll_shutdown(context);
        this.check_write_timeout(context, outcome)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let outcome = Pin::new(&mut this.inner).poll_write_vectored(context, slices);
        this.check_write_timeout(context, outcome)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }
}
