//! Calls of the integrations API.

use alphorn_http::{Admit, Admitted, App, Client, Result, service};
use http::{Method, request::Parts};

use crate::{service::Hooks, setup::Principal};

/// The path of all endpoints.
pub(super) const BASE: &str = "/_alphorn/v1/integrations";

/// A caller who is signed in, and the parameters of the path.
pub(super) type Call<P> = Admitted<Principal, P>;

impl Admit for Principal {
    async fn admit(client: Client, parts: &Parts, app: &App) -> Result<Self> {
        client.require_not_guest()?;
        let hooks: Hooks = service(parts)?;
        // Commands and messages have limits of their own.
        let is_setup =
            parts.method != Method::GET && !parts.uri.path().starts_with(&format!("{BASE}/rooms/"));
        // Each change stays in the audit log, and every account moderates the rooms that it creates.
        let action = if !is_setup {
            "hook query"
        } else if client.admin || parts.method == Method::DELETE {
            "hook setup"
        } else {
            "hook setup by moderator"
        };
        hooks.check_rate(action, client.user.as_str())?;
        if parts.method != Method::GET {
            client.require_not_suspended()?;
            // Permissions must not rest on outdated tables.
            app.engine().read_barrier().await?;
        }
        Ok(Self { hooks, client })
    }
}
