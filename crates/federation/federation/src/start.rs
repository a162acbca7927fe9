//! Starts federation: the transport, the rooms that servers share, and the transactions to other servers.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use crate::rooms::{Options, SharedRooms};
use crate::sender::{Sender, send_transactions};
use alphorn_client_keys::RemoteDeviceLists;
use alphorn_cluster::Members;
use alphorn_config::Config;
use alphorn_egress::Egress;
use alphorn_engine::Engine;
use alphorn_engine::budget::Rate;
use alphorn_host::control::Operation as _;
use alphorn_host::identity::SigningKey;
use alphorn_host::node;
use alphorn_host::node::Node;
use alphorn_http::App;
use alphorn_http::federation::{EduReceiver, Site};
use alphorn_model::fact::Actor;
use alphorn_model::{
    Clock as _, OwnedRoomId, OwnedServerName, Refusal, ServerName, SystemClock, TimestampMs,
};
use alphorn_worker::{NextRound, Worker, supervise};
use anyhow::Context as _;
use axum::Router;
use futures_util::future::BoxFuture;
use parking_lot::RwLock;
use rustls_pki_types::CertificateDer;
use serde_json::{Value, json};
use tokio::sync::Notify;
use tokio_rustls::TlsAcceptor;
use zeroize::Zeroizing;

use crate::config::{FederationConfig, Link, host_and_port, own_addresses, trusted_authorities};
use crate::control::ControlRequest;
use crate::metrics::register_sender;
use crate::organisation::{self, Organisation, joining::OwnSite};
use crate::pinning::{PinnedKey, fingerprint};
use crate::site_memory::Memory;
use crate::tls::names_server;
use crate::witness::Witness;
use crate::{
    Backlog, Client, Difference, Operations, Settings, SiteSettings, SiteTls, Transport, normalise_key,
};

/// The rate limits of federation.
pub const RATES: [(&str, Rate); 3] = [
    ("invite from server", Rate { per_second: 10.0 / 3_600.0, burst: 10.0 }),
    ("invite to user", Rate { per_second: 3.0 / 3_600.0, burst: 3.0 }),
    ("key query", Rate { per_second: 10.0, burst: 1_000.0 }),
];
/// The names of leases. The first is also that of the folder with the cursors of a single server.
const SENDER: &str = "federation-sender";
const DEVICE_LISTS: &str = "remote-device-lists";

/// The request that has changed the sites gets its response first.
const RESTART_DELAY: Duration = Duration::from_secs(1);
/// How long a node of a cluster has for its restart before the next one begins.
const RESTART_TURN: Duration = Duration::from_secs(20);

/// What listeners and the control socket need from federation.
pub struct Federation {
    site_tls: Option<Arc<SiteTls>>,
    /// The key by which sites that have joined with a token, and edges, recognise this one.
    pub key: PinnedKey,
    /// Notified when the server has to restart, because a site has joined or was removed.
    pub restart: Notify,
    seed: Zeroizing<Vec<u8>>,
    /// As it was when the server started.
    organisation: Organisation,
    /// The fingerprints that the listener for sites admits, and until when.
    admitted: Arc<RwLock<BTreeMap<String, TimestampMs>>>,
    members: OnceLock<Members>,
    transport: OnceLock<Arc<Transport>>,
    operations: OnceLock<Arc<dyn Operations>>,
}

impl Federation {
    /// Checks the server's name and reads the certificates, before anything starts. `config` includes the organisation.
    pub fn prepare(
        config: &Config,
        name: &ServerName,
        key: &SigningKey,
        organisation: Organisation,
    ) -> anyhow::Result<Self> {
        let (section, mut site_tls) = (config.section::<FederationConfig>(), None);
        if section.enabled {
            anyhow::ensure!(
                !name.as_str().eq_ignore_ascii_case("localhost"),
                "a server named `localhost` cannot federate, because other servers cannot tell it from themselves, and \
                 the name cannot change; set `federation.enabled = false`, or move to a new server with a real name"
            );
            if let (Some(ca), Some(cert), Some(key)) =
                (&section.site_ca_file, &section.site_cert_file, &section.site_key_file)
            {
                site_tls = Some(SiteTls::load(name, ca, cert, key)?);
            }
        }
        Ok(Self {
            site_tls,
            key: PinnedKey::derive(key.seed.as_slice())?,
            restart: Notify::new(),
            seed: Zeroizing::new(key.seed.to_vec()),
            admitted: Arc::new(RwLock::new(admitted(&organisation))),
            organisation,
            members: OnceLock::new(),
            transport: OnceLock::new(),
            operations: OnceLock::new(),
        })
    }

    fn has_listeners(&self) -> bool {
        self.site_tls.is_some() || self.organisation.current().next().is_some()
    }

    /// Returns the TLS of the listeners for sites, if there are any.
    pub fn acceptor(&self, config: &Config) -> anyhow::Result<Option<TlsAcceptor>> {
        if !self.has_listeners() {
            return Ok(None);
        }

        // A certificate that no authority has issued must not claim the name of a site that needs one.
        let configured = config
            .section::<FederationConfig>()
            .sites
            .iter()
            .filter(|(_, entry)| entry.fingerprint.is_none());
        let configured = Vec::from_iter(configured.filter_map(|(name, _)| ServerName::parse(name).ok()));
        let admitted = Arc::clone(&self.admitted);
        let admits = move |certificate: &CertificateDer<'_>| {
            fingerprint(certificate).is_some_and(|found| {
                admitted.read().get(&found).is_some_and(|end| *end > SystemClock.now_ms())
            }) && !configured.iter().any(|name| names_server(certificate, name))
        };
        Ok(Some(Arc::new(self.key.server_config(admits, self.site_tls.clone())?).into()))
    }

    /// Admits new invitations, and returns true if the sites differ from those with which the server has started.
    async fn awaits_restart(&self, engine: &Engine) -> Result<bool, Refusal> {
        let organisation = engine.read(Organisation::read).await?;
        // Until the restart, a new site would be refused as a stranger, and so delete what it has of this one.
        let mut known = organisation.clone();
        known.members.retain(|server, _| self.organisation.current().any(|(name, _)| name == server));
        *self.admitted.write() = admitted(&known);
        Ok(!organisation.current().eq(self.organisation.current()))
    }

    /// Asks for a restart when the sites have changed. The nodes of a cluster take turns.
    pub fn follow_organisation(self: &Arc<Self>, node: &Node) {
        let federation = Arc::clone(self);
        let engine = node.engine.clone();
        let members = node.members.clone().inspect(|members| drop(self.members.set(members.clone())));
        tokio::spawn(async move {
            let round = || async {
                if federation.awaits_restart(&engine).await? {
                    let turn = members.as_ref().map_or(0, Members::rank_at_site);
                    tracing::info!("the sites of the organisation have changed: the server restarts");
                    tokio::time::sleep(RESTART_DELAY + RESTART_TURN * turn).await;
                    federation.restart.notify_one();
                }
                Ok(NextRound::OnTrigger)
            };
            Worker::new("sites of the organisation")
                .on_change(&engine.changes(organisation::is_change))
                .run(round)
                .await;
        });
    }

    /// Creates the client for other servers.
    pub fn client(&self, config: &Config, name: &ServerName) -> anyhow::Result<Client> {
        let destinations = config.egress.destinations();
        let authorities = trusted_authorities(config)?;
        let tls = Egress::new(destinations.clone(), Duration::ZERO, authorities.as_deref())
            .context("cannot create the HTTP client for other servers")?
            .tls_config();
        Ok(Client::new(
            settings(config, name),
            (self.site_tls.clone(), &self.key),
            Memory::open(&config.data_dir),
            &tls,
            destinations,
            Arc::new(SystemClock),
        )?)
    }

    /// Starts federation, if it is enabled, and returns its routes.
    pub fn start(&self, node: &Node, app: &App) -> anyhow::Result<Router<App>> {
        let config = &node.config;
        if !config.section::<FederationConfig>().enabled {
            return Ok(crate::routes(None));
        }
        let engine = app.engine();
        let client = self.client(config, engine.server_name())?;
        client.memory.keep_only(|server| {
            server == engine.server_name().as_str()
                || client.settings.sites.iter().any(|entry| entry.site.server == server)
        });
        let addresses = if self.has_listeners() { own_addresses(config) } else { Vec::new() };
        let witness = Witness::new(&self.seed, node.members.clone(), addresses);
        let transport = Transport::new(engine.clone(), client, witness);
        app.set_federation(transport.clone());
        let probes = Arc::clone(&transport);
        tokio::spawn(async move { supervise("sites", || Arc::clone(&probes).run()).await });

        let (sender, receive_edus) = start_sender(node, app, transport.clone());
        let (counted, sent) = (Arc::downgrade(&transport), sender.statistics());
        node.metrics.collect(move |registry| {
            if let Some(transport) = counted.upgrade() {
                crate::metrics::register(registry, &transport.statistics());
            }
            register_sender(registry, &sent);
        });

        let options =
            Options { invites_from_strangers: config.section::<FederationConfig>().invites_from_strangers };
        let rooms = SharedRooms::start(app.clone(), transport.clone(), options, receive_edus);
        // The minute in which a restored server waits for the other sites starts when it may ask them.
        tokio::spawn(node::after_unmute(rooms.clone().run()));
        let routes = rooms.routes();

        self.transport.get_or_init(|| Arc::clone(&transport));
        let operations = self.operations.get_or_init(|| Arc::new(Subsystems { rooms, sender }));
        Ok(routes.merge(crate::routes(Some((transport, Arc::clone(operations))))))
    }

    /// Executes a request of the command line on the running server.
    pub async fn handle(
        &self,
        engine: &Engine,
        config: &Config,
        request: ControlRequest,
    ) -> Result<Value, Refusal> {
        let nodes = self.members.get().map(Members::nodes).unwrap_or_default();
        let node_urls = nodes.into_iter().filter_map(|node| node.url).collect();
        let own = OwnSite { engine, config, key: &self.key, node_urls };
        match request {
            ControlRequest::FederationStatus => self.status(engine).await,
            ControlRequest::SiteInvite { description } => {
                own.invite(description).await.map(|token| json!(token))
            }
            ControlRequest::SiteJoin { token, description } => {
                own.join(&token, description).await.map(|()| json!({}))
            }
            ControlRequest::SiteUpdate { description } => own.update(description).await.map(|()| json!({})),
            ControlRequest::SiteRemove { server } => own.remove(server).await.map(|()| json!({})),
            ControlRequest::RoomRepair { room } => self.repair_room(engine, &room).await,
            request => request.handle(engine, config).await,
        }
    }

    /// `alphorn federation status`
    async fn status(&self, engine: &Engine) -> Result<Value, Refusal> {
        let (Some(transport), Some(operations)) = (self.transport.get(), self.operations.get()) else {
            return Err(Refusal::forbidden(
                "the server runs without federation; enable it, and restart the server",
            ));
        };
        let sites = crate::site_statuses(transport, &**operations).await?;
        let awaits_restart = self.awaits_restart(engine).await?;
        Ok(
            json!({ "sites": sites, "awaits_restart": awaits_restart, "is_replaced": transport.successor().is_some() }),
        )
    }

    /// `alphorn room repair`
    async fn repair_room(&self, engine: &Engine, room: &str) -> Result<Value, Refusal> {
        let operations = self.operations.get().ok_or_else(|| Refusal::forbidden("federation is disabled"))?;
        let room = OwnedRoomId::try_from(room).map_err(|_| Refusal::invalid_param("expected a room id"))?;
        let changed = crate::repair_room(engine, &**operations, Actor::command_line(), &room).await?;
        Ok(json!({ "changed": changed }))
    }
}

fn admitted(organisation: &Organisation) -> BTreeMap<String, TimestampMs> {
    let invited = organisation
        .invitations
        .iter()
        .map(|(fingerprint, invitation)| (fingerprint.clone(), invitation.expires_at));
    invited
        .chain(organisation.current().map(|(_, member)| (member.fingerprint.clone(), TimestampMs::MAX)))
        .collect()
}

/// Adds compression to all routes if a site has a slow link.
pub fn with_compression(config: &Config, routes: Router<App>) -> Router<App> {
    let section = config.section::<FederationConfig>();
    match section.enabled && section.sites.values().any(|site| site.link == Link::Slow) {
        true => crate::with_compression(routes),
        false => routes,
    }
}

/// The sender and the shared rooms, as the administration sees them.
struct Subsystems {
    rooms: SharedRooms,
    sender: Arc<Sender>,
}

impl Operations for Subsystems {
    fn backlog<'a>(&'a self, site: &'a ServerName) -> BoxFuture<'a, Result<Backlog, Refusal>> {
        Box::pin(async move {
            let backlog = self.sender.backlog(site).await?;
            Ok(Backlog { events: backlog.events, oldest_at: backlog.oldest })
        })
    }

    fn differences(&self, site: &ServerName) -> Vec<Difference> {
        let convert = |found: crate::rooms::Difference| Difference {
            room_id: found.room_id,
            found_at: found.found_at,
            missing_events: found.missing_events,
            is_repaired: found.is_repaired,
        };
        self.rooms.differences(site).into_iter().map(convert).collect()
    }

    fn repair<'a>(&'a self, room: &'a OwnedRoomId) -> BoxFuture<'a, Result<usize, Refusal>> {
        Box::pin(self.rooms.repair(room))
    }
}

/// Converts the validated configuration. It may contain this server, so that all sites can use the same table.
fn settings(config: &Config, own: &ServerName) -> Settings {
    let section = config.section::<FederationConfig>();
    let names = |list: &[String]| list.iter().filter_map(|name| ServerName::parse(name).ok()).collect();
    let own_entry = section.sites.get(own.as_str());
    let others = section.sites.iter().filter(|(name, _)| *name != own.as_str());
    let public_url = config.public_base_url.as_ref().and_then(|url| url.parse::<http::Uri>().ok());
    let public_address = public_url
        .filter(|url| url.scheme_str() == Some("https"))
        .and_then(|url| Some(format!("{}:{}", url.host()?, url.port_u16().unwrap_or(443))));
    Settings {
        mode: section.mode,
        allowed_servers: names(&section.allowed_servers),
        blocked_servers: names(&section.blocked_servers),
        notaries: names(&section.notaries),
        sites: others.filter_map(|(name, entry)| Some(site(ServerName::parse(name).ok()?, entry))).collect(),
        name: section.name.clone().or_else(|| own_entry?.name.clone()).unwrap_or_else(|| own.to_string()),
        labels: own_entry
            .filter(|_| section.labels.is_empty())
            .map_or(&section.labels, |entry| &entry.labels)
            .clone(),
        delegation: section.public_address.clone().or(public_address),
        probe_seconds: section.probe_seconds,
        has_rate_limits: config.limits.rate_limits,
    }
}

fn site(server: OwnedServerName, entry: &crate::config::Site) -> SiteSettings {
    let name = entry.name.clone().unwrap_or_else(|| server.to_string());
    SiteSettings {
        site: Site {
            server,
            name,
            labels: entry.labels.clone(),
            is_slow: entry.link == Link::Slow,
            can_alert: entry.accept_alerts,
        },
        addresses: entry.addresses.iter().filter_map(|address| host_and_port(address)).collect(),
        keys: entry.keys.iter().filter_map(|(id, key)| Some((id.clone(), normalise_key(id, key)?))).collect(),
        has_mutual_tls: entry.mutual_tls,
        fingerprint: entry.fingerprint.clone(),
        urls: entry.origins().collect(),
    }
}

/// Returns the sender, and the receiver of the EDUs of other servers.
pub(crate) fn start_sender(
    node: &Node,
    app: &App,
    federation: Arc<dyn alphorn_http::federation::Federation>,
) -> (Arc<Sender>, EduReceiver) {
    let sender = Sender::new(app, Arc::clone(&federation), node.cursors(SENDER));
    let running = Arc::clone(&sender);
    node.start_on_one_node(SENDER, move |_| send_transactions(Arc::clone(&running)));
    let lists = RemoteDeviceLists::new(app.clone(), Arc::clone(&federation));
    node.start_on_one_node(DEVICE_LISTS, move |_| Arc::clone(&lists).run());
    let keys = alphorn_client_keys::edu_receiver(app.clone());
    (sender, crate::sender::edu_receiver(app.clone(), federation, keys))
}
