//! Proxies between sites. They have the certificates of both sides, so they can record, delay, double and lose requests.

use std::{
    collections::BTreeSet,
    error::Error,
    sync::{Arc, Mutex, MutexGuard},
    time::{Duration, Instant},
};

use alphorn_tests::{
    binary::environment,
    sites::{Peer, Sites, SitesBuilder},
};
use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full};
use hyper::{body::Incoming, service::service_fn};
use hyper_util::rt::TokioIo;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _};
use tokio::{
    net::{TcpListener, TcpStream},
    time::sleep,
};
use tokio_rustls::{TlsAcceptor, TlsConnector};

type Outcome<T> = Result<T, Box<dyn Error + Send + Sync>>;

/// Returns the source of all choices of a test.
pub(super) fn seeded() -> StdRng {
    let seed: u64 = environment("ALPHORN_TEST_SEED").map_or_else(rand::random, |seed| seed.parse().unwrap());
    println!("ALPHORN_TEST_SEED={seed}");
    StdRng::seed_from_u64(seed)
}

/// A request that was passed on to a site.
#[derive(Clone, Debug)]
pub(super) struct Exchange {
    pub(super) from: usize,
    pub(super) to: usize,
    /// The path and the body.
    pub(super) request: String,
    pub(super) response: String,
    pub(super) sent_at: Instant,
    /// When the site responded with success.
    pub(super) accepted_at: Option<Instant>,
}

impl Exchange {
    /// Returns true for a transaction to a site that contains a text.
    pub(super) fn delivers(&self, site: usize, text: &str) -> bool {
        self.to == site
            && self.request.starts_with("/_matrix/federation/v1/send/")
            && self.request.contains(text)
    }
}

#[derive(Default)]
struct State {
    has_faults: bool,
    /// The pairs of sites whose first cannot reach the second.
    cuts: BTreeSet<[usize; 2]>,
    exchanges: Vec<Exchange>,
}

/// The links between all sites. They work until faults are started.
#[derive(Clone)]
pub(super) struct Network {
    count: usize,
    state: Arc<Mutex<State>>,
}

impl Network {
    pub(super) async fn start(
        count: usize,
        configure: fn(SitesBuilder) -> SitesBuilder,
        random: &mut StdRng,
    ) -> (Sites, Self) {
        let (mut builder, mut listeners) = (configure(Sites::builder(count)), Vec::new());
        for from in 0..count {
            for to in (0..count).filter(|to| *to != from) {
                let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
                let (name, address) = (Sites::name(to), listener.local_addr().unwrap());
                builder = builder
                    .site_config(from, &format!("federation.sites.'{name}'.addresses = ['{address}']"));
                listeners.push((from, to, listener));
            }
        }
        let (sites, network) = (builder.start().await, Self { count, state: Arc::default() });
        for (from, to, listener) in listeners {
            let (target, random) =
                (sites.peer_named(to, &Sites::name(from)), StdRng::seed_from_u64(random.random()));
            let link = Link { from, to, target, random: Mutex::new(random), network: network.clone() };
            tokio::spawn(Arc::new(link).serve(listener, acceptor(&sites, to).unwrap()));
        }
        (sites, network)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub(super) fn start_faults(&self) {
        self.state().has_faults = true;
    }

    /// Cuts one direction of a link, or restores it if it is cut.
    pub(super) fn toggle_cut(&self, random: &mut StdRng) {
        let from = random.random_range(0..self.count);
        let (link, mut state) =
            ([from, (from + random.random_range(1..self.count)) % self.count], self.state());
        if !state.cuts.remove(&link) {
            state.cuts.insert(link);
        }
    }

    pub(super) fn end_cuts(&self) {
        self.state().cuts.clear();
    }

    pub(super) fn end_faults(&self) {
        self.end_cuts();
        self.state().has_faults = false;
    }

    /// Returns all requests that were passed on, in that order.
    pub(super) fn exchanges(&self) -> Vec<Exchange> {
        self.state().exchanges.clone()
    }
}

fn acceptor(sites: &Sites, site: usize) -> Outcome<TlsAcceptor> {
    let [_, cert, key] = sites.certificate(&Sites::name(site));
    let config = rustls::ServerConfig::builder_with_provider(alphorn_egress::tls_provider().into())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![CertificateDer::from_pem_file(cert)?], PrivateKeyDer::from_pem_file(key)?)?;
    Ok(Arc::new(config).into())
}

#[derive(PartialEq)]
enum Fault {
    None,
    Delay(Duration),
    /// A copy arrives after this time, often behind later requests.
    Double(Duration),
    LostRequest,
    LostResponse,
}

/// One direction between two sites.
struct Link {
    from: usize,
    to: usize,
    target: Peer,
    random: Mutex<StdRng>,
    network: Network,
}

impl Link {
    async fn serve(self: Arc<Self>, listener: TcpListener, acceptor: TlsAcceptor) {
        while let Ok((stream, _)) = listener.accept().await {
            let _only_slower = stream.set_nodelay(true);
            let (link, handshake) = (Arc::clone(&self), acceptor.accept(stream));
            tokio::spawn(async move {
                let Ok(stream) = handshake.await else { return };
                let service = service_fn(move |request| Box::pin(Arc::clone(&link).handle(request)));
                let builder = hyper::server::conn::http1::Builder::new();
                let _closed = builder.serve_connection(TokioIo::new(stream), service).await;
            });
        }
    }

    fn next_fault(&self) -> Fault {
        let (state, mut random) = (self.network.state(), self.random.lock().unwrap());
        if state.cuts.contains(&[self.from, self.to]) {
            return Fault::LostRequest;
        }
        if !state.has_faults {
            return Fault::None;
        }
        let time = Duration::from_millis(random.random_range(0..200));
        match random.random_range(0..10) {
            0 => Fault::LostRequest,
            1 => Fault::LostResponse,
            2 | 3 => Fault::Double(time),
            4 | 5 => Fault::Delay(time),
            _ => Fault::None,
        }
    }

    /// An error closes the connection.
    async fn handle(self: Arc<Self>, request: Request<Incoming>) -> std::io::Result<Response<Full<Bytes>>> {
        let (head, body) = request.into_parts();
        let request =
            Request::from_parts(head, body.collect().await.map_err(std::io::Error::other)?.to_bytes());
        let fault = self.next_fault();
        match fault {
            Fault::LostRequest => return Err(std::io::Error::other("the request is lost")),
            Fault::Delay(time) => sleep(time).await,
            Fault::Double(time) => {
                let (link, copy) = (Arc::clone(&self), request.clone());
                tokio::spawn(async move {
                    sleep(time).await;
                    link.forward(copy).await.is_ok()
                });
            }
            Fault::None | Fault::LostResponse => {}
        }
        let response = self.forward(request).await.map_err(std::io::Error::other)?;
        if fault == Fault::LostResponse {
            Err(std::io::Error::other("the response is lost"))
        } else {
            Ok(response)
        }
    }

    async fn forward(&self, request: Request<Bytes>) -> Outcome<Response<Full<Bytes>>> {
        let (name, config) = self.target.tls.clone().unwrap();
        let name = rustls::pki_types::ServerName::try_from(name)?;
        let stream = TcpStream::connect(self.target.address).await?;
        stream.set_nodelay(true)?;
        let stream = TlsConnector::from(config).connect(name, stream).await?;
        let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        let number = self.record(&request);
        let (head, body) = sender.send_request(request.map(Full::new)).await?.into_parts();
        let body = body.collect().await?.to_bytes();
        let mut state = self.network.state();
        state.exchanges[number].response = String::from_utf8_lossy(&body).into_owned();
        state.exchanges[number].accepted_at = head.status.is_success().then(Instant::now);
        Ok(Response::from_parts(head, Full::new(body)))
    }

    fn record(&self, request: &Request<Bytes>) -> usize {
        let mut state = self.network.state();
        state.exchanges.push(Exchange {
            from: self.from,
            to: self.to,
            request: format!("{} {}", request.uri(), String::from_utf8_lossy(request.body())),
            response: String::new(),
            sent_at: Instant::now(),
            accepted_at: None,
        });
        state.exchanges.len() - 1
    }
}
