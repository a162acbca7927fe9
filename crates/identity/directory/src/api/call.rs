//! Calls of administrators.

use alphorn_engine::Admin;
use alphorn_http::{Admit, App, Client, Result, service};
use alphorn_model::{Refusal, fact::Actor};
use http::request::Parts;

use crate::service::Directory;

const REASON_BYTES_MAX: usize = 1_000;

/// A request of an administrator.
pub(super) struct Call {
    pub(super) directory: Directory,
    actor: Actor,
}

impl Call {
    /// The actions of the administrator, with a reason for the audit log.
    pub(super) fn admin(&self, reason: Option<String>) -> Result<Admin> {
        if reason.as_ref().is_some_and(|reason| reason.len() > REASON_BYTES_MAX) {
            return Err(Refusal::invalid_param(format!("`reason` exceeds {REASON_BYTES_MAX} bytes")).into());
        }
        Ok(self.directory.engine().admin(self.actor.clone()).with_reason(reason))
    }
}

impl Admit for Call {
    async fn admit(client: Client, parts: &Parts, _app: &App) -> Result<Self> {
        client.require_admin()?;
        let directory = service(parts)?;
        Ok(Self { directory, actor: Actor::person(client.user.clone(), &client.device) })
    }
}
