//! Opens the port of a call's stream, and connects it with the other side.

use std::{
    io,
    net::{IpAddr, SocketAddr},
    ops::RangeInclusive,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use parking_lot::Mutex;
use tokio::{
    net::UdpSocket,
    time::{Interval, timeout},
};

use crate::{
    agent::Agent,
    dialog::Dialog,
    owner::Owner,
    rtp::{PACKET_SAMPLES, Packetizer},
    sdp::RemoteAudio,
    stream::{Stream, Trouble},
};

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
const ODD_PORTS_MAX: usize = 32;
/// How often the task looks at a stream that a conference drives.
const LIVE_CHECK_INTERVAL: Duration = Duration::from_millis(200);

pub(crate) struct Media {
    agent: Arc<Agent>,
    pub(crate) local: SocketAddr,
    system: IpAddr,
    pub(crate) stream: Arc<Mutex<Stream>>,
}

impl Media {
    pub(crate) async fn open(dialog: &Dialog, owner: Owner, packets: Packetizer) -> io::Result<Self> {
        let agent = Arc::clone(&dialog.agent);
        let ip = dialog.link.local.ip();
        let socket = match agent.account.media_ports.clone() {
            Some(ports) => bind_within(ip, ports, agent.media_turn.fetch_add(1, Ordering::Relaxed)).await?,
            None => bind_even(ip).await?,
        };

        let local = socket.local_addr()?;
        let system = dialog.flow.remote.ip();
        let stream = Stream::new(owner, socket.into_std()?, system, packets);
        Ok(Self { agent, local, system, stream: Arc::new(Mutex::new(stream)) })
    }

    /// Follows a description. A name that is unknown here is most likely the system's own.
    pub(crate) async fn connect(&self, mut audio: RemoteAudio) {
        if let Some(host) = &audio.host {
            let found = timeout(LOOKUP_TIMEOUT, self.agent.egress.resolve(host, audio.address.port())).await;
            let ips = found.into_iter().flatten().flatten().map(|address| address.ip());
            let best =
                ips.filter(|ip| ip.is_ipv4() == self.local.is_ipv4()).min_by_key(|ip| *ip != self.system);
            audio.address.set_ip(best.unwrap_or(self.system));
        }
        self.stream.lock().remote = Some(audio);
    }

    /// Drives the stream whenever no conference does, until there is trouble. Cancel safe.
    pub(crate) async fn run(&self, clock: &mut Interval) -> Trouble {
        loop {
            clock.tick().await;
            let mut stream = self.stream.lock();
            if stream.live.is_some() {
                clock.reset_after(LIVE_CHECK_INTERVAL);
            } else {
                stream.advance([0; PACKET_SAMPLES]);
            }

            if let Some(trouble) = stream.trouble.take() {
                return trouble;
            }
        }
    }
}

/// Some phones expect an even port.
async fn bind_even(ip: IpAddr) -> io::Result<UdpSocket> {
    let mut odd = Vec::new();
    loop {
        let socket = UdpSocket::bind((ip, 0)).await?;
        if socket.local_addr()?.port().is_multiple_of(2) || odd.len() == ODD_PORTS_MAX {
            return Ok(socket);
        }
        odd.push(socket);
    }
}

/// Ports are taken in turn, so that late packets of one call do not reach the next.
async fn bind_within(ip: IpAddr, ports: RangeInclusive<u16>, turn: usize) -> io::Result<UdpSocket> {
    let (mut even, odd): (Vec<u16>, Vec<u16>) =
        ports.filter(|port| *port != 0).partition(|port| port.is_multiple_of(2));
    let first = turn.checked_rem(even.len()).unwrap_or(0);
    even.rotate_left(first);

    for port in even.into_iter().chain(odd) {
        match UdpSocket::bind((ip, port)).await {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {}
            result => return result,
        }
    }
    Err(io::Error::other("all ports for speech are in use"))
}
