//! The check of bridges and other application services.

use std::sync::Arc;

use alphorn_host::doctor::Finding;
use alphorn_model::Refusal;

use crate::{Registry, cursor::Progress};

pub(crate) async fn check(registry: Arc<Registry>) -> Result<Vec<Finding>, Refusal> {
    let mut findings = Vec::new();
    for service in registry
        .services()
        .iter()
        .filter(|service| !service.stored.paused && service.registration.url().is_some())
    {
        let (saved, _) = Progress::load(&*registry.cursors, service.id())
            .await
            .map_err(|error| Refusal::caused_by(&error))?;
        findings.extend(saved.and_then(|progress| progress.failure).map(|failure| {
            let found = format!("messages for {} wait: {failure}", service.id());
            Finding::fault("bridges", found, "start it, or pause it on the page \"Bridges\"")
                .about(service.id())
        }));
    }
    Ok(findings)
}
