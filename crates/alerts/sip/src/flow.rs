//! Sends messages over a socket or a connection.

use std::{net::SocketAddr, sync::Weak};

use tokio::{net::UdpSocket, sync::mpsc};
use tokio_util::sync::CancellationToken;

use crate::message::Message;

#[derive(Clone)]
pub(crate) enum Carrier {
    Datagrams(Weak<UdpSocket>),
    Stream(mpsc::Sender<Vec<u8>>),
}

/// A way to send to one address. It does not keep its socket open.
#[derive(Clone)]
pub(crate) struct Flow {
    pub(crate) carrier: Carrier,
    pub(crate) remote: SocketAddr,
    pub(crate) lost: CancellationToken,
}

impl Flow {
    pub(crate) const fn is_reliable(&self) -> bool {
        matches!(self.carrier, Carrier::Stream(_))
    }

    /// A failure is like a loss on the way: the transaction notices it.
    pub(crate) fn send(&self, message: &Message) {
        match &self.carrier {
            Carrier::Datagrams(socket) => {
                drop(socket.upgrade().map(|socket| socket.try_send_to(&message.to_bytes(), self.remote)));
            }
            Carrier::Stream(sender) => drop(sender.try_send(message.to_bytes())),
        }
    }
}
