//! Layer 4: moves accounts from one site to another (`docs/decisions/0077`). The old account has a *departure* and the
//! new one an *arrival*, each of which names the other account. The new site then asks the old one for everything, step
//! by step, and stores its progress together with what it has copied.

mod account_data;
mod api;
mod arrival;
mod departure;
mod old_site;
mod protocol;
mod rooms;
pub mod start;
mod state;
mod tasks;

use std::{collections::BTreeMap, net::Ipv4Addr, ops::Deref, sync::Arc};

use alphorn_engine::{Engine, ReadError, budget::Caller};
use alphorn_http::{App, federation::Federation};
use alphorn_model::{
    ErrorCode, Fact, OwnedServerName, OwnedUserId, Refusal, ServerName,
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_store::Reader;
use axum::{Extension, Router};

/// The field of a refusal that says why a move is not possible.
const REASON: &str = "io.alphorn.reason";

/// The most rooms with which an account can move.
const ROOMS_MAX: usize = 5_000;

/// The settings of moves.
#[derive(Debug, Clone)]
pub struct Options {
    /// Whether accounts can move to and from this site.
    pub is_allowed: bool,
    /// How long an account that has moved stays in its rooms.
    pub leave_after_ms: u64,
    /// The addresses of the sites' web clients.
    pub site_urls: BTreeMap<OwnedServerName, String>,
}

/// The parts of [`Moves`].
pub struct Shared {
    app: App,
    federation: Arc<dyn Federation>,
    options: Options,
    changes: Arc<tasks::Changes>,
}

/// Moves accounts. Cheap to clone.
#[derive(Clone)]
pub struct Moves(Arc<Shared>);

impl Deref for Moves {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl Moves {
    /// Starts to follow the log. Each node creates one.
    #[must_use]
    pub fn new(app: App, federation: Arc<dyn Federation>, options: Options) -> Self {
        let changes = tasks::Changes::follow(app.engine());
        Self(Arc::new(Shared { app, federation, options, changes }))
    }

    /// Returns the routes for clients and for other sites.
    pub fn routes(&self) -> Router<App> {
        api::routes().merge(old_site::routes()).layer(Extension(self.clone()))
    }

    fn engine(&self) -> &Engine {
        self.app.engine()
    }

    /// Checks that accounts can move between this site and another server.
    fn check_site(&self, server: &ServerName) -> Result<(), Refusal> {
        if !self.options.is_allowed {
            return Err(refuse("moves_disabled", "the administrators of this site do not allow moves"));
        }
        match self.federation.site(server) {
            Some(_) => Ok(()),
            None => Err(refuse("not_a_site", "the other account must be on another site")),
        }
    }
}

fn refuse(reason: &str, message: &str) -> Refusal {
    Refusal::forbidden(message).with(REASON, reason)
}

/// Returns true if the same request can succeed later without anybody's help.
fn is_temporary(refusal: &Refusal) -> bool {
    matches!(refusal.code, ErrorCode::WritesUnavailable | ErrorCode::NodeBehind | ErrorCode::LimitExceeded)
        || refusal.extra.get(REASON).is_some_and(|reason| reason == "server_unreachable")
}

/// Returns true if an account exists, and no administrator has restricted it.
fn is_usable(reader: &Reader<'_>, user: &OwnedUserId) -> Result<bool, ReadError> {
    let account = reader.account(user.as_str())?;
    Ok(account.is_some_and(|account| !account.deactivated && !account.locked && !account.suspended))
}

/// Lets an account pay for work as for its own requests, or it could fill the log by moving again and again.
async fn at_expense_of<T>(user: &OwnedUserId, work: impl Future<Output = T>) -> T {
    let charged = async {
        Caller::identify(user.as_str());
        work.await
    };
    Caller::scope(Ipv4Addr::UNSPECIFIED.into(), charged).await
}

/// The server, as the one who acts in the audit log.
fn server() -> Actor {
    Actor { via: "server".to_owned(), user: None, device: None }
}

/// An entry of the audit log about a local account and its counterpart at another site.
fn audit(actor: Actor, action: &str, user: &OwnedUserId, other: &OwnedUserId) -> Fact {
    let action =
        AuditAction::new(actor, action).on_target(user.as_str()).with("other_account", other.as_str());
    Fact::Administration(AdministrationFact::Acted(action))
}
