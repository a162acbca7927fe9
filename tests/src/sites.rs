//! Several servers that federate as sites: each has its own name and key, they use mutual TLS with a private authority,
//! and each direction of each link passes through a proxy that can be cut.
//!
//! ```no_run
//! # async fn example() {
//! let mut sites = alphorn_tests::sites::Sites::start(2).await;
//! let (alice, bob) = (sites[0].register("alice").await, sites[1].register("bob").await);
//! sites.cut(0, 1);
//! sites[1].kill();
//! sites[1].start_again().await;
//! sites.heal(0, 1);
//! # }
//! ```

mod peer;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::{Index, IndexMut};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use base64::{Engine as _, engine::general_purpose::STANDARD_NO_PAD};
use ed25519_dalek::SigningKey;
use futures_util::future::join_all;
use tempfile::TempDir;

use crate::failure::fail;
use crate::tcp_proxy::TcpProxy;
use crate::{Server, binary, ports};

pub use peer::Peer;

/// The id of the signing key of all sites, and of the peer.
pub const KEY_ID: &str = "ed25519:test";

/// The name of the site that [`Sites::peer`] plays.
pub const PEER_NAME: &str = "peer.test";

fn expect<T>(outcome: Result<T, impl std::fmt::Display>) -> T {
    outcome.unwrap_or_else(|error| fail(&format!("cannot set up the sites: {error}")))
}

/// Builder for [`Sites`].
#[derive(Debug, Default)]
pub struct SitesBuilder {
    count: usize,
    fragments: Vec<(Option<usize>, String)>,
    missing_links: Vec<[usize; 2]>,
    is_slow: bool,
    has_peer: bool,
}

impl SitesBuilder {
    /// Merges TOML into the configuration of all sites. Their tables of sites contain their own entries, too.
    #[must_use]
    pub fn config(mut self, fragment: &str) -> Self {
        self.fragments.push((None, fragment.to_owned()));
        self
    }

    /// Merges TOML into the configuration of one site.
    #[must_use]
    pub fn site_config(mut self, site: usize, fragment: &str) -> Self {
        self.fragments.push((Some(site), fragment.to_owned()));
        self
    }

    /// Gives a site residency labels, in the tables of all sites.
    #[must_use]
    pub fn labels(self, site: usize, labels: &[&str]) -> Self {
        self.config(&format!("federation.sites.'{}'.labels = {labels:?}", Sites::name(site)))
    }

    /// Leaves two sites out of each other's tables.
    #[must_use]
    pub fn without_link(mut self, one: usize, other: usize) -> Self {
        self.missing_links.extend([[one, other], [other, one]]);
        self
    }

    /// Marks all links as slow. Their real speed does not change.
    #[must_use]
    pub fn slow_links(self) -> Self {
        Self { is_slow: true, ..self }
    }

    /// Adds [`PEER_NAME`] to all tables.
    #[must_use]
    pub fn with_peer(self) -> Self {
        Self { has_peer: true, ..self }
    }

    /// Starts the sites and waits until they respond.
    pub async fn start(self) -> Sites {
        let home = expect(tempfile::Builder::new().prefix("alphorn-sites-").tempdir());
        let listeners: Vec<_> = (0..self.count).map(|_| expect(ports::find_free::<1>())[0]).collect();
        let mut sites = Sites { servers: Vec::new(), links: BTreeMap::new(), listeners, home };
        sites.run_on_authority("authority", None);
        let mut builders = Vec::new();
        for site in 0..self.count {
            let mut builder =
                Server::builder().home(&sites.create_home(site)).config(&sites.own_config(site));
            for other in (0..self.count).filter(|other| !self.missing_links.contains(&[site, *other])) {
                let proxy = expect(TcpProxy::start(sites.listeners[other]));
                builder = builder.config(&self.entry(&Sites::name(other), proxy.address()));
                sites.links.insert([site, other], proxy);
            }
            if self.has_peer {
                builder = builder.config(&self.entry(PEER_NAME, expect(ports::find_free::<1>())[0]));
            }
            for (_, fragment) in
                self.fragments.iter().filter(|(only, _)| only.is_none_or(|only| only == site))
            {
                builder = builder.config(fragment);
            }
            builders.push(builder);
        }
        // The first probes wait until all sites listen.
        sites.links.values().for_each(TcpProxy::block);
        sites.servers = join_all(builders.into_iter().map(crate::ServerBuilder::start)).await;
        sites.links.values().for_each(TcpProxy::unblock);
        sites
    }

    fn entry(&self, name: &str, address: SocketAddr) -> String {
        let key = STANDARD_NO_PAD.encode(Sites::signing_key(name).verifying_key().as_bytes());
        let link = if self.is_slow { "slow" } else { "normal" };
        format!(
            "[federation.sites.'{name}']\naddresses = ['{address}']\nkeys = {{ '{KEY_ID}' = '{key}' }}\nlink = '{link}'"
        )
    }
}

/// Running sites. `sites[0]` is the first server.
#[derive(Debug)]
pub struct Sites {
    servers: Vec<Server>,
    /// The proxy for the connections that one site opens to another.
    links: BTreeMap<[usize; 2], TcpProxy>,
    listeners: Vec<SocketAddr>,
    home: TempDir,
}

impl Sites {
    /// Starts sites that all know each other.
    pub async fn start(count: usize) -> Self {
        Self::builder(count).start().await
    }

    /// Returns a builder for other sites than those of [`Sites::start`].
    #[must_use]
    pub fn builder(count: usize) -> SitesBuilder {
        SitesBuilder { count, ..SitesBuilder::default() }
    }

    /// Returns the server name of a site: `site0.test`, `site1.test` and so on.
    #[must_use]
    pub fn name(site: usize) -> String {
        format!("site{site}.test")
    }

    /// Returns the signing key of a site or of the peer, by server name.
    #[must_use]
    pub fn signing_key(name: &str) -> SigningKey {
        let mut bytes = name.bytes();
        SigningKey::from_bytes(&std::array::from_fn(|_| bytes.next().unwrap_or(0)))
    }

    /// Returns the address at which a site listens for mutual TLS.
    #[must_use]
    pub fn listener(&self, site: usize) -> SocketAddr {
        self.listeners[site]
    }

    /// Returns the proxy for the connections that one site opens to another.
    #[must_use]
    pub fn link(&self, from: usize, to: usize) -> &TcpProxy {
        &self.links[&[from, to]]
    }

    /// Cuts the link between two sites. Requests fail at once.
    pub fn cut(&self, one: usize, other: usize) {
        self.link(one, other).disconnect();
        self.link(other, one).disconnect();
    }

    /// Stalls the link between two sites. Connections stay open, and requests time out.
    pub fn stall(&self, one: usize, other: usize) {
        self.link(one, other).block();
        self.link(other, one).block();
    }

    /// Restores the link between two sites.
    pub fn heal(&self, one: usize, other: usize) {
        self.link(one, other).unblock();
        self.link(other, one).unblock();
    }

    /// Returns the client that plays the site [`PEER_NAME`] towards a site. See [`SitesBuilder::with_peer`].
    #[must_use]
    pub fn peer(&self, site: usize) -> Peer {
        self.peer_named(site, PEER_NAME)
    }

    /// Returns a client with the name, key and certificate of any server, also of a running site.
    #[must_use]
    pub fn peer_named(&self, site: usize, name: &str) -> Peer {
        Peer {
            origin: name.to_owned(),
            key: Self::signing_key(name),
            destination: Self::name(site),
            address: self.listeners[site],
            tls: Some((Self::name(site), expect(peer::tls_config(&self.certificate(name))))),
        }
    }

    /// Starts a server in the mode `open` that is no site, and returns it with its name, `localhost:PORT`. Such servers
    /// find each other by their names.
    pub async fn start_stranger(&self) -> (Server, String) {
        let [plain, encrypted] = expect(ports::find_free());
        let (name, files) = (format!("localhost:{}", encrypted.port()), self.certificate("localhost"));
        let [ca, cert, key] = files.each_ref().map(|path| Path::display(path));
        let config = format!(
            "server_name = '{name}'\ntls = {{ cert_file = '{cert}', key_file = '{key}' }}\n\
             listeners = [{{ address = '{plain}' }}, {{ address = '{encrypted}', tls = true }}]\n\
             egress.allow_private_addresses = true\n[federation]\nenabled = true\nmode = 'open'\n\
             invites_from_strangers = true\ntrusted_ca_file = '{ca}'"
        );
        (Server::builder().address(plain).config(&config).start().await, name)
    }

    /// Issues a certificate, unless there is one. Returns the files of the authority, the certificate and its key.
    #[must_use]
    pub fn certificate(&self, host: &str) -> [PathBuf; 3] {
        let names = ["ca.pem".to_owned(), format!("site-{host}.pem"), format!("site-{host}.key")];
        let files = names.map(|name| self.home.path().join("authority").join(name));
        if !files[1].exists() {
            self.run_on_authority("certificate", Some(host));
        }
        files
    }

    fn run_on_authority(&self, command: &str, host: Option<&str>) {
        let mut program = Command::new(expect(binary::alphorn()));
        program.args(["federation", command]).arg(self.home.path().join("authority")).args(host);
        let output = expect(program.output());
        if !output.status.success() {
            fail(&String::from_utf8_lossy(&output.stderr));
        }
    }

    /// Creates the folder of a site, with its signing key.
    fn create_home(&self, site: usize) -> PathBuf {
        let name = Self::name(site);
        let home = self.home.path().join(&name);
        expect(std::fs::DirBuilder::new().recursive(true).mode(0o700).create(home.join("data")));
        let seed = STANDARD_NO_PAD.encode(Self::signing_key(&name).as_bytes());
        expect(std::fs::write(
            home.join("data/signing.key"),
            format!("{} {seed}\n", KEY_ID.replace(':', " ")),
        ));
        home
    }

    fn own_config(&self, site: usize) -> String {
        let (name, listener) = (Self::name(site), self.listeners[site]);
        let files = self.certificate(&name);
        let [ca, cert, key] = files.each_ref().map(|path| Path::display(path));
        format!(
            "server_name = '{name}'\n[federation]\nenabled = true\nname = 'Site {site}'\nprobe_seconds = 1\ntrusted_ca_file = '{ca}'\n\
             site_ca_file = '{ca}'\nsite_cert_file = '{cert}'\nsite_key_file = '{key}'\nsite_listeners = ['{listener}']"
        )
    }
}

impl Index<usize> for Sites {
    type Output = Server;

    fn index(&self, site: usize) -> &Server {
        &self.servers[site]
    }
}

impl IndexMut<usize> for Sites {
    fn index_mut(&mut self, site: usize) -> &mut Server {
        &mut self.servers[site]
    }
}
