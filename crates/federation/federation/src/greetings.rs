//! Sites are witnesses of each other (`docs/decisions/0167-sites-are-witnesses.md`).
//!
//! The sites of an organisation greet each other regularly. A greeting states the addresses of the sender's nodes, also at its standby
//! sites, and its *history*: the epochs of its log. Each node remembers the newest statement of every other site, connects to the
//! active nodes first, and repeats the history in its own greetings. A server that is shown a history which continues its own has been
//! replaced, and fences itself. Only the site itself can create the proof of a history, so no witness can stop another site.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alphorn_cluster::Members;
use alphorn_http::federation::{FederationRequest, SignedRequest};
use alphorn_http::{App, JsonResponse};
use alphorn_model::Refusal;
use alphorn_model::fact::Actor;
use alphorn_worker::{Backoff, NextRound, Outcome, Worker, clock::Instant};
use axum::{Extension, extract::State};
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};

use crate::connection::{Route, SLOW_LINK_FACTOR};
use crate::organisation::{self, Member, Organisation};
use crate::site_memory::{History, Statement};
use crate::witness::Witness;
use crate::{SiteSettings, Transport};

pub(crate) const PATH: &str = "/_alphorn/federation/v1/greeting";

const TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_BYTES_MAX: usize = 1 << 20;
const RETRY: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(10));
/// The pause for a site with an older version.
const LONG_PAUSE: Duration = Duration::from_secs(600);
/// How often a node of a cluster looks at the others.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// How often the standby nodes of other sites are tried.
const STANDBY_INTERVAL: Duration = Duration::from_secs(300);

/// The request and its response.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Greeting {
    statement: Option<Statement>,
    /// The newest history of the receiver that the sender knows.
    witnessed: Option<History>,
    /// Whether the sender's own requests get through.
    reaches_you: Option<bool>,
    /// Between sites that have joined with a token: all of them.
    members: BTreeMap<String, Member>,
}

impl Transport {
    fn history(&self) -> History {
        let epochs =
            Vec::from_iter(self.engine.epochs().all().iter().map(|epoch| (epoch.number, epoch.first)));
        let site = self.witness.members.as_ref().map(|members| members.cluster().site().to_owned());
        History { proof: self.witness.proof(&epochs, site.as_deref()), epochs, site }
    }

    /// Returns the history of the server that has replaced this one, if another site has shown it.
    pub(crate) fn successor(&self) -> Option<History> {
        let shown = self.client.memory.history(self.engine.server_name())?;
        (shown.continues(&self.history()) && !self.witness.is_standby()).then_some(shown)
    }

    /// A single server is never fenced, because its successor may be a restore that somebody only tries out.
    fn yield_to_successor(&self) {
        if let Some((members, site)) =
            self.witness.members.as_ref().zip(self.successor().and_then(|successor| successor.site))
        {
            members.yield_to(&site);
        }
    }

    async fn update_statement(&self) -> Outcome {
        self.yield_to_successor();

        let Witness { members, addresses, statement, .. } = &self.witness;
        let mut new = Statement::new(None, self.engine.read(organisation::edges).await?);
        match members {
            None => new.add_node(0, addresses.clone(), false),
            Some(members) => {
                for node in members.nodes().into_iter().filter(|node| node.ready || node.standby.is_some()) {
                    new.add_node(node.node, node.site_addresses, node.standby.is_some());
                }
            }
        }
        // Only the active site speaks for the log.
        new.history = members.as_ref().is_none_or(Members::is_active).then(|| self.history());

        statement.send_if_modified(|old| old.replace(new.clone()) != Some(new));
        Ok(if members.is_some() { NextRound::Every(LOOK_INTERVAL) } else { NextRound::OnTrigger })
    }

    /// A site that only shares rooms learns nothing but what concerns itself.
    async fn greeting_for(&self, entry: &SiteSettings) -> Result<Greeting, Refusal> {
        let server = &entry.site.server;
        let health = self.client.health(server);
        let has_tried = health.last_response_at.is_some() || health.unreachable_since.is_some();
        let mut greeting = Greeting {
            statement: self.witness.statement.borrow().clone().filter(|_| entry.site.can_alert),
            witnessed: self.client.memory.history(server),
            reaches_you: (has_tried && !self.witness.is_standby()).then(|| health.is_up()),
            members: BTreeMap::new(),
        };

        if entry.fingerprint.is_some() {
            greeting.members = self.engine.read(Organisation::read).await?.members;
        }
        Ok(greeting)
    }

    async fn hear(&self, entry: &SiteSettings, greeting: Greeting) -> Result<(), Refusal> {
        let memory = &self.client.memory;
        let own = self.history();
        if let Some(shown) =
            greeting.witnessed.filter(|shown| shown.continues(&own) && self.witness.is_genuine(shown))
        {
            memory.note(self.engine.server_name(), Statement::new(Some(shown), Vec::new()));
            self.yield_to_successor();
        }

        let peer = self.client.peer(&entry.site.server);
        if greeting.reaches_you.is_some() {
            peer.health.lock().reaches_us = greeting.reaches_you;
        }
        let stated = greeting.statement.as_ref().and_then(|statement| statement.history.clone());
        if greeting.statement.is_some_and(|statement| memory.note(&entry.site.server, statement)) {
            peer.start_afresh();
        }

        // A server that was replaced, or a standby site, may have an outdated entry of its site.
        let server = entry.site.server.to_string();
        let is_current = stated.is_some() && stated == memory.history(&entry.site.server);
        let learn = move |organisation: &mut Organisation| {
            organisation.introduce(&greeting.members);
            if let Some(own) = greeting.members.get(&server).filter(|_| is_current) {
                organisation.update(&server, own);
            }
            Ok(())
        };

        let known = self.engine.read(Organisation::read).await?;
        let mut extended = known.clone();
        learn(&mut extended)?;
        let can_write = self.witness.members.as_ref().is_none_or(Members::is_active);
        if entry.fingerprint.is_some() && extended != known && can_write {
            Organisation::change(&self.engine, (Actor::server(), "sites.introduce"), learn).await?;
        }
        Ok(())
    }

    async fn greet(&self, entry: &SiteSettings, tried_standby_at: &mut Option<Instant>) -> Outcome {
        let request = FederationRequest::post(PATH.to_owned(), &self.greeting_for(entry).await?);
        let request =
            FederationRequest { timeout: TIMEOUT, response_bytes_max: RESPONSE_BYTES_MAX, ..request };
        let response = match self.client.fetch_json(self.engine.signer(), &entry.site.server, request).await {
            Ok(response) => response,
            Err(error) if error.is_unsupported() => return Ok(NextRound::After(LONG_PAUSE)),
            // The probe reports a site that is cut off.
            Err(_) => return Ok(NextRound::BackOff),
        };

        let greeting: Greeting = alphorn_model::json::parse(response.get().as_bytes())?;
        let is_mutual = greeting.reaches_you == Some(true);
        self.hear(entry, greeting).await?;

        if tried_standby_at.is_none_or(|at| at.elapsed() > STANDBY_INTERVAL)
            && self.try_standby_nodes(entry).await
        {
            *tried_standby_at = Some(Instant::now());
        }
        let factor = if entry.site.is_slow { SLOW_LINK_FACTOR } else { 1 };
        let interval = Duration::from_secs(self.client.settings.probe_seconds) * factor;
        Ok(if is_mutual || entry.site.is_slow { NextRound::After(interval) } else { NextRound::BackOff })
    }

    /// Finds out before a promotion whether this node would reach the other site after it. Returns true if it would.
    async fn try_standby_nodes(&self, entry: &SiteSettings) -> bool {
        let targets = self.client.memory.standby_addresses(entry);
        let is_needed = !targets.is_empty();
        let route = Route { targets, ..self.client.route_of(entry) };
        let problem = match self.client.connector_of(entry) {
            Ok(connector) if is_needed => connector.connect(&route, &[], entry.site.is_slow).await.err(),
            _ => None,
        };

        let is_reached = is_needed && problem.is_none();
        self.client.peer(&entry.site.server).health.lock().standby_problem = problem;
        is_reached
    }

    /// Greets the sites of the organisation without end. Each node runs it.
    pub(crate) async fn bear_witness(self: Arc<Self>) {
        let transport = &*self;
        let changes = self.engine.changes(organisation::is_change);
        let statements = self.witness.statement.subscribe();
        let stating =
            Worker::new("addresses of this site").on_change(&changes).run(|| transport.update_statement());

        let greetings = self.client.settings.sites.iter().filter(|entry| entry.site.can_alert).map(|entry| {
            let worker =
                Worker::new("greetings to sites").waits_for_others().backoff(RETRY).on_change(&statements);
            let greeting = worker.run_with((transport, entry, None), |(transport, entry, tried_at)| {
                Box::pin(transport.greet(entry, tried_at))
            });
            alphorn_host::node::after_unmute(greeting)
        });
        tokio::join!(stating, join_all(greetings));
    }
}

/// Responds to the greeting of another site.
pub(crate) async fn respond(
    State(app): State<App>,
    Extension(transport): Extension<Arc<Transport>>,
    request: SignedRequest,
) -> alphorn_http::Result {
    let entry = transport.client.settings.site(&request.origin);
    let entry = entry.ok_or_else(|| Refusal::forbidden("your server is not a site"))?;

    transport.hear(entry, request.json(&app).await?).await?;
    JsonResponse::from_value(&transport.greeting_for(entry).await?)
}
