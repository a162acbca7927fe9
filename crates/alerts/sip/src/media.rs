//! The speech and the keys of one call.

use std::{
    io,
    net::{IpAddr, SocketAddr},
    ops::RangeInclusive,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use bytes::Bytes;
use tokio::{
    net::UdpSocket,
    time::{Instant, Interval, timeout},
};

use crate::{
    account::SipError,
    agent::Agent,
    call::{CallEvent, Owner},
    dialog::Dialog,
    recorder::Recorder,
    rtp::{KeyReader, PACKET_SAMPLES, Packet, Packetizer},
    sdp::{KEYS, RemoteAudio},
};

/// Some phones report a key both in the stream and with a request.
const ECHO_TIME: Duration = Duration::from_millis(500);
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
const PACKET_BYTES_MAX: usize = 2_048;
const ODD_PORTS_MAX: usize = 32;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum KeySource {
    Stream,
    Request,
}

pub(crate) struct Media {
    agent: Arc<Agent>,
    owner: Owner,
    socket: UdpSocket,
    pub(crate) local: SocketAddr,
    system: IpAddr,
    pub(crate) remote: Option<RemoteAudio>,
    packets: Packetizer,
    /// The number of the speech, and what is left of it.
    speech: (u32, Bytes),
    keys: KeyReader,
    last_key: Option<(u8, KeySource, Instant)>,
    buffer: Vec<u8>,
}

impl Media {
    pub(crate) async fn open(dialog: &Dialog, owner: Owner, packets: Packetizer) -> io::Result<Self> {
        let agent = Arc::clone(&dialog.agent);
        let ip = dialog.link.local.ip();
        let socket = match agent.account.media_ports.clone() {
            Some(ports) => bind_within(ip, ports, agent.media_turn.fetch_add(1, Ordering::Relaxed)).await?,
            None => bind_even(ip).await?,
        };
        socket.writable().await?;

        Ok(Self {
            agent,
            owner,
            local: socket.local_addr()?,
            socket,
            system: dialog.flow.remote.ip(),
            remote: None,
            packets,
            speech: (0, Bytes::new()),
            keys: KeyReader::default(),
            last_key: None,
            buffer: vec![0; PACKET_BYTES_MAX],
        })
    }

    /// Follows a description. A name that is unknown here is most likely the system's own.
    pub(crate) async fn connect(&mut self, mut audio: RemoteAudio) {
        if let Some(host) = &audio.host {
            let found = timeout(LOOKUP_TIMEOUT, self.agent.egress.resolve(host, audio.address.port())).await;
            let ips = found.into_iter().flatten().flatten().map(|address| address.ip());
            let best =
                ips.filter(|ip| ip.is_ipv4() == self.local.is_ipv4()).min_by_key(|ip| *ip != self.system);
            audio.address.set_ip(best.unwrap_or(self.system));
        }
        self.remote = Some(audio);
    }

    /// Sends and receives until that fails. Cancel safe.
    pub(crate) async fn run(&mut self, clock: &mut Interval) -> SipError {
        loop {
            tokio::select! {
                biased;
                Ok(()) = self.owner.speech.changed() => self.speech = self.owner.speech.borrow_and_update().clone(),
                _ = clock.tick() => {
                    if let Err(error) = self.send() && error.kind() != io::ErrorKind::WouldBlock {
                        return SipError::connection(format!("cannot send speech: {error}"));
                    }
                    if self.owner.recorder.lock().as_mut().is_some_and(Recorder::end_if_due) {
                        self.owner.report(CallEvent::RecordingEnded);
                    }
                }
                Ok((length, from)) = self.socket.recv_from(&mut self.buffer) => self.receive(length, from.ip()),
            }
        }
    }

    fn send(&mut self) -> io::Result<()> {
        // On hold, the speech waits.
        let Some(audio) = self.remote.as_ref().filter(|audio| audio.listens) else {
            self.packets.skip();
            return Ok(());
        };

        let (number, samples) = &mut self.speech;
        let part = samples.split_to(samples.len().min(size_of::<i16>() * PACKET_SAMPLES));
        let sent = self.socket.try_send_to(&self.packets.packet(audio.codec, &part), audio.address);
        if samples.is_empty() && !part.is_empty() {
            self.owner.report(CallEvent::Played(*number));
        }
        sent.map(drop)
    }

    fn receive(&mut self, length: usize, from: IpAddr) {
        let Some(audio) =
            self.remote.as_ref().filter(|audio| [audio.address.ip(), self.system].contains(&from))
        else {
            return;
        };

        let bytes = &self.buffer[..length];
        if let Some(key) = self.keys.read(bytes, [KEYS, audio.keys.unwrap_or(KEYS)]) {
            self.report_key(key, KeySource::Stream);
        } else if let Some(recorder) = self.owner.recorder.lock().as_mut()
            && let Some(packet) = Packet::parse(bytes)
        {
            recorder.add(&packet);
        }
    }

    /// The same key from the same source was pressed again, as in a PIN.
    pub(crate) fn report_key(&mut self, key: u8, source: KeySource) {
        let is_echo = self
            .last_key
            .is_some_and(|(last, from, at)| last == key && from != source && at.elapsed() <= ECHO_TIME);
        if !is_echo {
            self.last_key = Some((key, source, Instant::now()));
            self.owner.report(CallEvent::Key(key));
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
