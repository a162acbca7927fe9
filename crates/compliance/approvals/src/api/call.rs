//! Calls of the approvals API.

use alphorn_engine::budget::Subject;
use alphorn_http::{Admit, Admitted, App, Client, Result, openapi::Empty};
use alphorn_model::{Refusal, fact::Actor};
use http::{Method, request::Parts};

use crate::context::Principal;

/// Charges an authenticated caller for a call, and returns them as its principal.
pub(super) fn admit(parts: &Parts, app: &App, actor: Actor, caller: String) -> Result<Principal> {
    let action = if parts.method == Method::GET { "approval query" } else { "approval change" };
    app.limits().check(action, Subject::User(caller.clone()))?;
    // `routes` adds a layer that sets it.
    let settings = parts.extensions.get().cloned().ok_or_else(|| Refusal::internal())?;
    Ok(Principal { engine: app.engine().clone(), settings, actor, caller })
}

/// A person who is signed in, and the parameters of the path.
pub(super) type Person<P = String> = Admitted<Principal, P>;

impl Admit for Principal {
    async fn admit(client: Client, parts: &Parts, app: &App) -> Result<Self> {
        client.require_not_guest()?;
        let actor = Actor::person(client.user.clone(), &client.device);
        admit(parts, app, actor, client.user.to_string())
    }
}

/// The response to a command.
pub(super) fn done(result: Result<(), Refusal>) -> Result<Empty> {
    Ok(result.map(|()| Empty {})?)
}
